"""`backup` and `restore` of the directories that `host start` and `host join` make, after rotations.

The cases build on each other.
"""
import re
import shutil
import tomllib
import urllib.request
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from started_bed import address, agree, init, main, rotate, start, start_all
from rotation_bed import WAIT, fails, key
from tap import PATIENCE, until

HOSTS = 'north', 'south', 'west'


def post(body):
    checked('board', 'post', 'site', '--body', body, '--key', 'writer.key', *WAIT)


def files(name):
    """What a node needs besides its logs."""
    kept = 'node.toml', 'node.key', 'hosts', 'join.proposal', 'public/**/*', 'releases/**/*', 'state/proposals/**/*'
    return {path for pattern in kept for path in Path(name).glob(pattern) if path.is_file()}


def lose(name):
    checked('host', 'stop', name)
    shutil.rmtree(name)


def history():
    """a host is replaced, and a board admits a writer and keeps its tasks"""
    init('north', 'south', 'east')
    hosts = '--key', 'operator.key', '--hosts', 'north.host', 'south.host', 'east.host'
    key('operator')
    Path('author.toml').write_text('schema_version = 1\nkind = "organism"\nname = "work"\n[content]\ntype = "board"\n', encoding='utf-8')
    checked('compose', 'organism', 'work', 'author.toml', '--public', *hosts, '-o', 'work.toml')
    fix_writers('work.toml')
    checked('compose', 'coalition', 'harbour', 'work.toml', '--module', 'atlas', *hosts, '-o', 'harbour.json')
    start_all(('north', 'south', 'east'), 'harbour.json', '--dir')
    checked('committee', 'north', '--wait', *WAIT)
    checked('handshake', 'north', '-o', 'first')
    checked('board', 'post', 'first', '--body', 'before the rotation', '--key', 'operator.key', *WAIT)
    lose('east')
    joining = ask('host', 'join', 'first', '--at', address(), '--name', 'west', '--replaces', 'east', '--dir', 'west')
    start('west')
    for name in 'north', 'south':
        agree(name, joining['hash'])
    checked('committee', 'north', '--wait', *WAIT)
    rotate(HOSTS, 'north', '--component', 'work', '--admit', key('writer'), '--key', 'operator.key', '-o', 'june', '--grace', '1d')
    checked('handshake', 'north', '-o', 'site')
    post('after the rotation')
    assert 'before the rotation' in checked('board', 'list', 'site', *WAIT)


def one_at_a_time():
    """either kind of directory comes back whole, starts with `host start`, and is refilled"""
    for name, own in ('north', 'hosts'), ('west', 'join.proposal'):
        before = files(name)
        assert Path(name, own) in before and any('proposals' in path.parts for path in before), before
        checked('backup', name, '-o', f'{name}.1', '--with-key')
        lose(name)
        checked('restore', f'{name}.1', name)
        assert files(name) == before, files(name) ^ before
        start(name, '--wait')
        checked('committee', name, '--wait', *WAIT)


def all_at_once():
    """after a total loss, a retired log that the other members have dropped does not hold up the rest"""
    for name in 'south', 'west':
        node = Path(name, 'node.toml')
        text, n = re.subn(r'(?m)^ *\{ file = "[^"]*organism-1.toml".*\n', '', node.read_text(encoding='utf-8'))
        assert n == 1, text
        node.write_text(text, encoding='utf-8')
    for name in HOSTS:
        checked('backup', name, '-o', f'{name}.2', '--with-key')
    for name in HOSTS:
        lose(name)
    checked('restore', 'south.2', 'south')
    start('south')
    fails(3, 'may still have its log', 'restore', 'north.2', 'north', '--accept-loss', '--timeout', '1')
    checked('restore', 'west.2', 'west')
    start('west')
    # It waits for the host that was replaced as long as it may.
    said = until(lambda: (ran := run('restore', 'north.2', 'north', '--accept-loss', '--timeout', '2')).status != 3 and ran, 'answers').out
    assert said.count('back at entry') == 2 and 'work: retired' in said, said
    run('host', 'start', 'north', '--no-systemd', '--timeout', '1')  # it is not ready before the recovery
    for component in 'atlas', 'work':
        checked('committee', 'site', '--component', component, '--recover', '--accept-loss', *(f'--key={name}/node.key' for name in HOSTS), *WAIT)
    post('after the restore')
    assert len(re.findall('(before|after) the', checked('board', 'list', 'site', *WAIT))) == 3
    for name in HOSTS:
        start(name, '--wait')
    checked('status', 'north', *WAIT)
    until(lambda: 'still runs revision' not in checked('doctor', 'north'), 'doctor to pass over the retired deployment')
    http = tomllib.loads(Path('north/node.toml').read_text(encoding='utf-8'))['http']
    with urllib.request.urlopen(f'http://{http}/readyz', timeout=PATIENCE) as answer:
        assert answer.status == 200


def before_a_rotation():
    """a backup from before a rotation: the consent of its proposer comes back, and a host whose owner gave none follows the quorum"""
    for name in 'north', 'west':
        checked('backup', name, '-o', f'{name}.3', '--with-key')
    rotate(('north', 'south'), 'north', '--component', 'work', '--admit', key('second'), '--key', 'operator.key', '-o', 'july')
    for name in 'west', 'north':
        lose(name)
        checked('restore', f'{name}.3', name)
        start(name)
        until(lambda: run('handshake', name, '-o', 'site').status == 0 and run('committee', name).status == 0
              and len(list(Path(name, 'releases').glob('proposal-*'))) == 2, f'{name} to run the successor')


main([history, one_at_a_time, all_at_once, before_a_rotation])
