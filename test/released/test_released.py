#!/usr/bin/env python3
"""The folders board/ and run/, which every release's archive has, open with this build and take writes. Speaks TAP.

  test_released.py PROGRAM

The archives name their ports, so run it through harness/apart.py.
"""
import contextlib
import functools
import json
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / 'python/tests'))
import coalition
from coalition import Surface, codec, id_of
from committee import Thread
from live_bed import FILE, Up, agree, ask, checked, run, unharmed
from tap import PATIENCE, play, until

ARCHIVES = sorted(path for path in Path(__file__).parent.glob('*.tar.gz') if re.match(r'[0-9a-f]+\.', path.name))
EXAMPLES = ROOT / 'examples'
CARDS = 4
# What `coalition replay run` of the released build prints: each hash covers a surface's history.
COMMITS = {'ecab3b9': {'cards': 'eb9d6ac3acd9ae42a613cf392c13e597469f28d422262fe0759a508440686a60',
                       'EUR/USD': 'be50085500b9059d377d8b713f18599094b7224a28c89a4b707dc5d8f7d81502'}}
BOARD = {'stable_id': id_of('released.board'), 'deployment': id_of('released.board 1'), 'content': id_of('released.board content')}
SURFACES = STOCK, STEPS, TAGS, LEADER, GENESIS, JOBS, NEWS = (
    Surface('map', 'stock', codec.U64, codec.STR), Surface('vec', 'steps', codec.STR), Surface('set', 'tags', codec.STR),
    Surface('cell', 'leader', codec.STR), Surface('once', 'genesis', codec.STR), Surface('queue', 'jobs', codec.STR, codec.STR),
    Surface('stream', 'news', codec.STR))


@contextlib.contextmanager
def serving_board(folder):
    """Gives a client's bond."""
    keys = [bytes.fromhex(key) for key in json.loads((folder / 'board/keys.json').read_text())]
    members = [f'{coalition.peer_of(key)}@127.0.0.1:{27821 + i}' for i, key in enumerate(keys)]

    def join(member):
        member.add_component('board', members=members, surfaces=SURFACES, found=False, **BOARD)

    with contextlib.ExitStack() as stack:
        for i, key in enumerate(keys):
            stack.callback(Thread({'key': key, 'dir': f'{folder}/board/m{i}', 'listen': members[i].split('@')[1], 'components': True}, join).stop)
        yield stack.enter_context(coalition.Agent()).bind('board', members=members, **BOARD).wait(PATIENCE)


def board(folder):
    """board/ has what its reader saw, and takes a transaction and a lease"""
    seen = json.loads((folder / 'seen.json').read_text())
    with serving_board(folder) as bond:
        copies = stock, steps, tags, leader, genesis, jobs = [shape(bond, surface, timeout=PATIENCE) for shape, surface in zip(
            (coalition.Map, coalition.Vec, coalition.Set, coalition.Cell, coalition.Once, coalition.PriorityQueue), SURFACES)]
        assert coalition.read(stock, 'item 9') == coalition.Entry(81, 302, 0)

        def shown():
            for copy in copies:
                coalition.when.online(copy).wait(PATIENCE)
            return {'stock': dict(stock.items()), 'steps': list(steps), 'jobs': [list(job) for job in jobs], 'tags': sorted(tags),
                    'leader': leader.get(), 'genesis': genesis.get()}
        until(lambda: shown() == seen, 'what the release saw')
        with coalition.Lease(bond, 10 * PATIENCE, timeout=PATIENCE) as lease:
            take = (coalition.Transaction(bond).if_version(stock, 'item 9', '==', 302).if_absent(stock, 'item 7')
                    .then(stock).insert('item 9', 80, lease=lease).then(NEWS).append('taken'))
            assert [step.version for step in take.commit(PATIENCE).steps] == [303, 51]
            assert not take.commit(PATIENCE)
        assert not coalition.read(stock, 'item 9')


@contextlib.contextmanager
def coalition_up(folder):
    # The archived feed has a silent source.
    node, source = folder / 'run/price-feed.eur-1/node.toml', f'exec:{EXAMPLES / "prices"}'
    node.write_text(re.sub('exec:[^\'"]*', source, node.read_text()))
    up = Up(folder, FILE, name='run', more=('--with', EXAMPLES / 'price-feed.toml', '--source',
                                            f'price-feed.eur={source}'))
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        agree(up)
        yield up
    finally:
        status = up.stop()
    assert status == 0, up.said()
    unharmed(up)


def replayed(folder):
    """The newest commit of each surface in run/, by its name."""
    said = ask('replay', folder / 'run')
    assert said['ok'], said
    surfaces = [s for member in said['replays'] for s in member['surfaces']]
    return {s['name']: s for s in sorted(surfaces, key=lambda s: s['index'])}


def run_goes_on(folder):
    """`up` goes on with run/: the cards have their versions, the feed's seq goes on"""
    stored = b''.join(path.read_bytes() for path in folder.glob('run/*/state/log/*.seg'))
    before = replayed(folder)
    for name, commit in COMMITS.get(folder.name, {}).items():
        assert before[name]['commit'] == commit, before
    count, began_ms = before['EUR/USD']['index'] + 3, time.time() * 1000
    with coalition_up(folder) as up:
        cards = ask('atlas', 'list', up.file)['cards']
        lines = checked('stream', 'tail', up.file, 'oracle', 'EUR/USD', '--oldest', '-n', str(count),
                        '--json').splitlines()
    assert len(cards) == CARDS and all(bytes.fromhex(c['signature']) in stored for c in cards), cards
    assert replayed(folder)['cards'] == before['cards']
    ticks = [json.loads(line) for line in lines]
    assert [t['seq'] for t in ticks] == list(range(1, count + 1)), ticks
    assert all(t['pair'] == 'EUR/USD' and re.fullmatch(r'1\.\d{5}', t['price']) for t in ticks), ticks
    assert ticks[-4]['timestamp_ms'] < began_ms <= ticks[-3]['timestamp_ms'], ticks


def takes_trust(folder):
    """the Atlas of run/ takes majority trust, switches to Simplex and keeps its cards"""
    with coalition_up(folder) as up:
        cards = ask('atlas', 'list', up.file)['cards']
        checked('committee', up.file, '-c', 'atlas', '--trust', '--wait', '--key', up.key, '--timeout', str(PATIENCE))
        assert '"simplex"' in checked('status', up.file, '--json')
        assert [card['signature'] for card in ask('atlas', 'list', up.file)['cards']] == [card['signature'] for card in cards] != []


def states_trust(folder):
    """`doctor` fails for the Atlas of run/, whose file has no `trust`, until the file states it"""
    def doctor():
        ran = run('doctor', up.dir, '--json')
        return ran.status, {f['check'] for f in json.loads(ran.out)['findings'] if f['verdict'] == 'problem'}

    with coalition_up(folder) as up:
        until(lambda: doctor() == (1, {'liars'}), 'doctor to fail for the trust alone')
        Path(up.file).write_text(Path(up.file).read_text().replace('[atlas]\n', '[atlas]\ntrust = "all"\n'))
        until(lambda: doctor() == (0, set()), 'doctor to succeed')


def unpacked(archive, case):
    """The case, on a fresh copy of the archive without stored/."""
    @functools.wraps(case)
    def on_a_copy():
        with tempfile.TemporaryDirectory(prefix='coalition-released-') as parent:
            (folder := Path(parent, archive.name.removesuffix('.tar.gz'))).mkdir()
            subprocess.run(['tar', '--no-same-owner', '--anchored', '--exclude=./stored', '-xzf', archive, '-C', folder], check=True)
            case(folder)
    on_a_copy.__doc__ = f'{archive.name}: {case.__doc__}'
    return on_a_copy


CASES = [unpacked(archive, case) for archive in ARCHIVES for case in (board, run_goes_on)]
CASES += [unpacked(Path(__file__).with_name(f'{name}.tar.gz'), case) for name, case in (('ecab3b9', takes_trust), ('2ab77541c', states_trust))]
sys.exit(play(CASES) > 0)
