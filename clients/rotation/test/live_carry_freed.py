"""Nodes free the copies that rotations have left, and everything that used those goes on."""
import json
import os
import shutil
import tempfile
from functools import partial
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import init, main, rotate, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'


def admission(name: str, grace: str) -> tuple[str, ...]:
    until(lambda: all('Complete' in p.read_text(encoding='utf-8') for p in Path('north/releases').glob('*/release.json')),
          'North to finish the last rotation')
    return 'north', '--component', 'berths', '--admit', key(name), *OPERATOR, '-o', name, '--grace', grace


def copies(name: str) -> int:
    return len(json.loads(run('status', '--node', name, '--json', *WAIT).out)['nodes'][0].get('components', []))


def await_freed(*names: str) -> None:
    until(lambda: all(copies(name) == 1 for name in names), 'the old copies to go')
    until(lambda: all(len({p.parent for p in Path(name).glob('state/snap/*/*')}) == 1 for name in names), 'their snapshots to go')


def first_handshake_works() -> None:
    """As a client that remembers nothing."""
    home = os.environ['HOME']
    os.environ['HOME'] = tempfile.mkdtemp(dir=home)
    try:
        site = shutil.copytree('site', Path.home() / 'site')
        assert checked('get', site, '7', *WAIT).strip() == 'Albatross'
        checked('put', site, '8', 'Petrel', '--key', 'may.key', *WAIT)
    finally:
        os.environ['HOME'] = home


def lose_disk(name: str) -> None:
    """The owner still has the key, which no backup contains."""
    Path(name, 'node.key').rename('kept.key')
    shutil.rmtree(name)
    Path(name).mkdir()
    Path('kept.key').rename(f'{name}/node.key')


def founding() -> None:
    """three hosts run a map"""
    init(*OWNERS)
    key('operator')
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                                'surface = [{ kind = "map", name = "ships", layout = "u16>str" }]\n', encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--hosts', *(f'{name}.host' for name in OWNERS), '-o', 'berths.toml')
    start_all(OWNERS, 'berths.toml', '--dir')
    checked('handshake', 'north', '-o', 'site')
    checked('put', 'berths.toml', '7', 'Albatross', *OPERATOR, *WAIT)
    checked('backup', 'east', '-o', 'early.backup')


def freed() -> None:
    """two rotations leave one copy, and an operator who crashed in the step `retire` can resume"""
    rotate(OWNERS, *admission('may', '0'))
    june = admission('june', '0')
    rotate(OWNERS, *june)
    await_freed(*OWNERS)
    first_handshake_works()
    journal = next(p for p in Path('june').glob('*.json') if 'steps_done' in p.read_text(encoding='utf-8'))
    done = json.loads(journal.read_text(encoding='utf-8'))
    journal.write_text(json.dumps({**done, 'steps_done': done['steps_done'] - 2}), encoding='utf-8')
    assert 'the rotation is complete' in checked('rotate', *june, *WAIT)


def restarted() -> None:
    """they stay away after a restart, and no command misses them"""
    checked('host', 'stop', 'north')
    start('north', '--wait')
    assert copies('north') == 1
    checked('committee', 'north', '--wait', *WAIT)
    checked('doctor', 'north', *WAIT)
    checked('status', 'north', *WAIT)
    checked('replay', 'north', '--snapshots')
    checked('handshake', 'north', '-o', 'newest')


def early_backup() -> None:
    """a host catches up from a backup that is older than both rotations"""
    checked('host', 'stop', 'east')
    lose_disk('east')
    checked('restore', 'early.backup', 'east', '--accept-loss', *WAIT)
    start('east')
    until(lambda: run('committee', 'newest', *WAIT).status == 0, 'East to vote')
    await_freed('east')


def all_disks_lost() -> None:
    """backups without the old copies restore the committee"""
    for name in OWNERS:
        checked('backup', name, '-o', f'{name}.backup')
    for name in OWNERS:
        checked('host', 'stop', name)
        lose_disk(name)
    for name in reversed(OWNERS):
        checked('restore', f'{name}.backup', name, *(('--accept-loss', *WAIT) if name == 'north' else ()))
        run('host', 'start', name, '--no-systemd', '--timeout', '1')  # it cannot be ready before the recovery
        until(partial(copies, name), name + ' to answer')
    checked('committee', 'newest', '--recover', '--accept-loss', *(f'--key={name}/node.key' for name in OWNERS), *WAIT)
    first_handshake_works()
    await_freed(*OWNERS)


def grace() -> None:
    """each copy has the grace of its own rotation"""
    rotate(OWNERS, *admission('july', '1h'))
    rotate(OWNERS, *admission('august', '0'))
    until(lambda: all(copies(name) == 2 for name in OWNERS), "July's copy to go")
    assert 'retired' in run('committee', 'newest', *WAIT).out
    first_handshake_works()


def older_folder() -> None:
    """a folder as release 0.5.0 wrote it states no grace, and frees nothing"""
    checked('host', 'stop', 'north')
    path = next(p for p in Path('north/releases').glob('*/grace') if int(p.read_text(encoding='utf-8')) > 0)
    manifest = json.loads(path.with_name('release.json').read_text(encoding='utf-8'))
    manifest['files'] = [file for file in manifest['files'] if file['name'] != 'grace']
    path.with_name('release.json').write_text(json.dumps(manifest), encoding='utf-8')
    path.write_text('0\n', encoding='utf-8')
    start('north', '--wait')
    rotate(OWNERS, *admission('september', '0'))
    until(lambda: len(ask('status', '--node', 'north')['nodes'][0]['freed']) >= 4, "August's copy to go")
    assert copies('north') == 2


main([founding, freed, restarted, early_backup, all_disks_lost, grace, older_folder])
