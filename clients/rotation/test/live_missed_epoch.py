"""A host follows a rotation although it cannot reach the proposal's epoch, because the others have deleted the old copy."""
import shutil
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import address, agree, init, main, rotate, start, start_all
from tap import until

FIRST, LATER = ('north', 'south', 'east'), ('west', 'centre')
OTHERS = 'north', 'south', *LATER
OPERATOR = '--key', 'operator.key'


def await_one_copy(*names: str) -> None:
    until(lambda: all(len(ask('status', '--node', name)['nodes'][0]['components']) == 1 for name in names), 'the old copies to go')


def rotate_and_erase_east(owners: tuple[str, ...], name: str) -> None:
    rotate(owners, 'north', '--component', 'berths', '--admit', key(name), *OPERATOR, '-o', name)
    await_one_copy(*OTHERS)
    checked('host', 'stop', 'east')
    shutil.rmtree('east')


def east_returns() -> None:
    run('host', 'start', 'east', '--no-systemd', '--timeout', '1')
    checked('committee', 'north', '--wait', *WAIT)
    start('east', '--wait')


def founding() -> None:
    """three hosts run a map, and two join"""
    contacts = init(*FIRST)
    key('operator')
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                                'surface = [{ kind = "map", name = "ships", layout = "u16>str" }]\n', encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--public', '--quorum', 'majority', '--hosts', *contacts, '-o', 'berths.toml')
    fix_writers('berths.toml')
    start_all(FIRST, 'berths.toml', '--dir')
    for name in LATER:
        proposal = ask('host', 'join', 'berths.toml', '--at', address(), '--name', name, '--dir', name, *WAIT)['hash']
        start(name)
        for owner in FIRST:
            agree(owner, proposal)
        start(name, '--wait')


def restored() -> None:
    """a restored host knows only the first roster, of which a single member agreed"""
    checked('backup', 'east', '-o', 'backup', '--with-key')
    rotate_and_erase_east(('north', *LATER), 'may')
    checked('restore', 'backup', 'east')
    east_returns()


def behind() -> None:
    """a host has its data from before the last epoch, as after a long absence"""
    checked('host', 'stop', 'east')
    shutil.copytree('east', 'earlier/east')
    east_returns()
    proposal = ask('host', 'quorum', 'north', 'two-thirds')['hash']
    for owner in LATER:
        agree(owner, proposal)
    rotate_and_erase_east(OTHERS, 'june')
    Path('earlier/east').rename('east')
    east_returns()


main([founding, restored, behind])
