"""A host that followed rotations by a quorum's decision loses its data, and is offered their proposals again."""
import os
import shutil
from pathlib import Path

from clocks import clock_variables, set_clock
from live_bed import ask, checked
from rotation_bed import key
from started_bed import init, main, rotate, start, start_all
from tap import until

OWNERS = 'north', 'south'
HOSTS = *OWNERS, 'east'


def completed() -> int:
    return Path('east/host.log').read_text(encoding='utf-8').count('the rotation is complete')


def followed() -> None:
    """a host follows two rotations of the Atlas and the Chronicle without its owner's decision"""
    os.environ.update(clock_variables('clock'))
    key('operator')
    checked('compose', 'coalition', 'harbour', '--module', 'atlas', '--module', 'chronicle', '--key', 'operator.key',
            '--hosts', *init(*HOSTS), '-o', 'harbour.toml')
    start_all(HOSTS, 'harbour.toml', '--wait', '--dir')
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                                'surface = [{ kind = "map", name = "ships", layout = "u16>str" }]\n', encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', '--key', 'operator.key', '--hosts', *init('west'), '-o', 'berths.toml')
    for number, change in enumerate((('--add', 'berths=berths.toml'), ('--remove', 'berths')), 1):
        rotate(OWNERS, 'north', *change, '--key', 'operator.key', '--window', '0', '--grace', '0', '-o', f'rotation{number}')
        until(lambda: completed() == number, 'east to follow')


def erased() -> None:
    """without its data, it ends both proposals again, although it no longer runs an Atlas that one of them retired"""
    set_clock('clock', ahead=660)
    until(lambda: all(len(ask('status', '--node', name)['nodes'][0].get('freed', ())) == 2 for name in HOSTS), 'the old Atlases to go')
    checked('host', 'stop', 'east')
    shutil.rmtree('east/state')
    start('east', '--wait')
    until(lambda: completed() == 4, 'east to end both proposals')
    assert not ask('status', '--node', 'east')['nodes'][0].get('proposals')


main([followed, erased])
