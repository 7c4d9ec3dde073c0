#!/usr/bin/env python3
"""The folders board/ and run/, which every release's archive has, open with this build and take writes. Speaks TAP.

  test_released.py PROGRAM

The archives name their ports, so run it through harness/apart.py.
"""
import contextlib
import json
import re
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / 'python/tests'))
import coalition
from board_bed import ARCHIVES, BELOW_FLOOR, FLOOR, NEWS, SURFACES, Board, unpacked
from committee import Thread
from live_bed import FILE, PROGRAM, Up, agree, ask, checked, run, unharmed
from tap import PATIENCE, play, until

EXAMPLES = ROOT / 'examples'
CARDS = 4
# What `coalition replay run` of the released build prints: each hash covers a surface's history.
COMMITS = {'ecab3b9': {'cards': 'eb9d6ac3acd9ae42a613cf392c13e597469f28d422262fe0759a508440686a60',
                       'EUR/USD': 'be50085500b9059d377d8b713f18599094b7224a28c89a4b707dc5d8f7d81502'}}


@contextlib.contextmanager
def running(stored, numbers):
    with contextlib.ExitStack() as stack:
        for i in numbers:
            stack.callback(Thread(stored.options(i), stored.join).stop)
        yield


def board(folder):
    """with a host absent, board/ has what its reader saw, and takes a transaction and a lease; the next start is at the floor"""
    stored, is_old = Board(folder), folder.name in BELOW_FLOOR

    def status(i):
        return until(lambda: stored.status(PROGRAM, i), 'a status')

    def await_snapshot(i):
        until(lambda: not is_old or status(i)['snapshot'] > before['last'], 'its snapshot')

    with running(stored, [0]):
        before = status(0)
        assert not is_old or (before['protocol'] < FLOOR and before.get('migrating', False) == (before['applied'] > 0)), before
        with running(stored, [1]):
            serves(folder, stored)
            await_snapshot(0)
            with running(stored, [2]):
                until(lambda: status(2)['protocol'] == status(0)['protocol'] >= 8, 'the absent host to follow')
                await_snapshot(2)
    with running(stored, [0]):  # alone, it has only what its snapshot holds
        after = status(0)
    assert not is_old or after['snapshot'] == after['applied'] > before['last'], after
    assert 'migrating' not in after and (after['protocol'] >= FLOOR or after['applied'] == 0), after


def serves(folder, stored):
    seen = json.loads((folder / 'seen.json').read_text())
    with stored.bond(PATIENCE) as bond:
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
        lines = checked('get', up.file, '-c', 'oracle', '--stream', 'EUR/USD', '--oldest', '-n', str(count),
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


CASES = [unpacked(archive, case) for archive in ARCHIVES for case in (board, run_goes_on)]
CASES += [unpacked(Path(__file__).with_name(f'{name}.tar.gz'), case) for name, case in (('ecab3b9', takes_trust), ('2ab77541c', states_trust))]
sys.exit(play(CASES) > 0)
