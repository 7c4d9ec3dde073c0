"""Ten writers are admitted by `rotate --admit`, and a host needs what it needed before, apart from the last retired log."""
import itertools
import os
from pathlib import Path

import coalition
from changing_bed import OPERATOR, await_complete, await_healthy, compose, found, newcomer, own_status, prepare, usage
from live_bed import checked
from rotation_bed import WAIT, key
from started_bed import main, rotate, start
from tap import PATIENCE, until

OWNERS = 'north', 'south', 'east'
BERTHS = '--component', 'berths'
before: list[tuple[float, float]] = []


def measure() -> list[tuple[float, float]]:
    """While North runs on, and after its restart."""
    running = until(lambda: usage('north'), 'its usage')
    checked('host', 'stop', 'north')
    start('north')
    await_healthy('north')
    both = [running, until(lambda: usage('north'), 'its usage')]
    print('# MiB of memory and disk, running and restarted:', *(f'{memory:.1f} {disk:.1f};' for memory, disk in both))
    print('# of which snapshots:', sum(p.stat().st_size for p in Path('north').glob('state/snap/*/*')) >> 20)
    return both


def filled() -> None:
    """three hosts hold a map of 30 MB, and have taken a snapshot"""
    prepare(OWNERS)
    found(OWNERS, [compose('berths', OWNERS)])
    with coalition.Agent(key=coalition.read_key('operator.key')) as agent:
        bond = agent.bind_file('berths.toml')
        for batch in itertools.count():  # a young host has only its log; a snapshot also holds the retained commits
            if batch >= 150 and any(p.stat().st_size > 30e6 for p in Path('north').glob('state/snap/*/*')):
                break
            entries = {batch % 150 * 10 + i: os.urandom(10000).hex() for i in range(10)}
            coalition.Transaction(bond).then(bond.surface('ships')).extend(entries).commit(PATIENCE)
    checked('get', 'first', '7', *BERTHS, '--proof', 'old.proof', *WAIT)
    before.extend(measure())


def admit(i: int, *options: str) -> None:
    rotate(OWNERS, 'north', *BERTHS, '--admit', key(f'writer-{i}'), *options, *OPERATOR, '-o', f'writer-{i}')
    await_complete(*OWNERS)


def assert_holds(copies: int) -> None:
    until(lambda: all(len(own_status(name)['components']) == 2 for name in OWNERS), 'the old copies to go')
    until(lambda: len(list(Path('north').glob('state/snap/*/*'))) <= 2 * copies, 'their snapshots to go')
    for (memory, disk), (old_memory, old_disk) in zip(measure(), before):
        assert memory < 1.1 * old_memory and disk < 1.1 * old_disk
        assert disk < 80 * copies  # each has one snapshot of 44 MiB, and a short log


def rotated() -> None:
    """after nine rotations, memory has grown by less than a tenth, and the disk holds only the last retired log"""
    for i in range(9):
        admit(i)
    assert_holds(copies=2)


def without_grace() -> None:
    """a tenth one with --grace 0 leaves no retired log"""
    admit(9, '--grace', '0')
    assert_holds(copies=1)


def proofs() -> None:
    """the first and the last handshake verify each other's proofs, which grow by one certificate a rotation"""
    checked('handshake', 'north', '-o', 'last')
    with newcomer() as site:
        checked('get', site, '7', *BERTHS, '--proof', 'new.proof', *WAIT)
    checked('check', 'proof', 'new.proof', '--trust', 'first')
    checked('check', 'proof', 'old.proof', '--trust', 'last')
    assert Path('new.proof').stat().st_size < Path('old.proof').stat().st_size + 10 * 2000


main([filled, rotated, without_grace, proofs])
