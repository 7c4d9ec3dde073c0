"""Nodes free the copies that rotations have left, and everything that used those goes on."""
import json
import os
import shutil
import tempfile
from functools import partial
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import address, init, main, rotate, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'


def admission(name: str, grace: str = '') -> tuple[str, ...]:
    until(lambda: all('Complete' in p.read_text(encoding='utf-8') for p in Path('north/releases').glob('*/release.json')),
          'North to finish the last rotation')
    return 'north', '--component', 'berths', '--admit', key(name), *OPERATOR, '-o', name, *(('--grace', grace) if grace else ())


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
    checked('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--public', '--hosts', *(f'{name}.host' for name in OWNERS), '-o', 'berths.toml')
    fix_writers('berths.toml')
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
    """backups without running old copies restore the committee"""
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
    until(lambda: all(copies(name) == 1 for name in OWNERS), 'the blank old copies to go')


def kept_logs(name: str) -> list[str]:
    return list(ask('status', '--node', name)['nodes'][0].get('kept_logs', []))


def renew_handshake() -> None:
    shutil.rmtree('newest')
    checked('handshake', 'north', '-o', 'newest')


def forked_value(name: str, key: str) -> str:
    """In the newest retired log."""
    fork = tempfile.mktemp(dir='.', prefix='fork-')
    file = ask('fork', name, '--retired', '--at', address(), '-o', fork)['components'][0]['file']
    start(fork)
    value = checked('get', f'{fork}/{file}', key, *WAIT).strip()
    checked('host', 'stop', fork)
    return str(value)


def last_log_is_kept() -> None:
    """by default the last retired log stays on disk, for forks, replays and backups, until the next rotation"""
    earlier: list[str] = []
    for name in 'ann', 'bob':
        checked('put', 'site', '9', f'before {name}', '--key', 'may.key', *WAIT)
        words = admission(name)
        assert 'delete its old log after a day' in checked('rotate', *words, '--dry-run')
        rotate(OWNERS, *words)
        until(lambda e=earlier: all(copies(n) == 1 and len(kept_logs(n)) == 1 and kept_logs(n) != e for n in OWNERS), 'one kept log')
        earlier = kept_logs('north')
    checked('put', 'site', '9', 'afterwards', '--key', 'bob.key', *WAIT)
    checked('host', 'stop', 'east')
    start('east', '--wait')
    checked('doctor', 'east', *WAIT)
    checked('backup', 'east', '-o', 'kept.backup')
    assert copies('east') == 1 and kept_logs('east') == earlier and earlier[0] in checked('replay', 'east', '--json')
    assert forked_value('east', '9') == forked_value('kept.backup', '9') == 'before bob'
    assert 'another deployment' not in ''.join(log.read_text(encoding='utf-8') for log in Path('east').glob('*.log'))
    renew_handshake()


def kept_log_is_restored() -> None:
    """it comes back with the log of the backup, and `--grace 0` leaves none"""
    assert [len(kept_logs(name)) for name in OWNERS] == [1, 0, 0] and forked_value('north', '9') == 'before bob'
    rotate(OWNERS, *admission('eve', '0'))
    await_freed(*OWNERS)
    assert not kept_logs('north') and run('fork', 'north', '--retired', '--at', address(), '-o', 'none').status == 1
    renew_handshake()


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
    path = next(p for p in Path('north/releases').glob('*/grace') if int(p.read_text(encoding='utf-8')) > 1)
    manifest = json.loads(path.with_name('release.json').read_text(encoding='utf-8'))
    manifest['files'] = [file for file in manifest['files'] if file['name'] != 'grace']
    path.with_name('release.json').write_text(json.dumps(manifest), encoding='utf-8')
    path.write_text('0\n', encoding='utf-8')
    start('north', '--wait')
    rotate(OWNERS, *admission('september', '0'))
    until(lambda: len(ask('status', '--node', 'north')['nodes'][0]['freed']) >= 7, "August's copy to go")
    assert copies('north') == 2


main([founding, freed, restarted, early_backup, last_log_is_kept, all_disks_lost, kept_log_is_restored, grace, older_folder])
