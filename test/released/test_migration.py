#!/usr/bin/env python3
"""Power fails at each step while two of the three members of an archive's board/ migrate. Speaks TAP.

  test_migration.py PROGRAM FAULT_DISK [COMMIT...]

A step is a sync of the first member's disk. The boards of later releases are at the floor, and have no such steps.
"""
import contextlib
import json
import shutil
import subprocess
import sys
import time

import board_bed
import coalition
from board_bed import ARCHIVES, BELOW_FLOOR, STOCK, Board, unpacked
from live_bed import PROGRAM
from tap import PATIENCE, Missing, note, play, skip_all, until
from wire_bed import FaultDisk, isolate

SYNC_US = 30000  # long enough to cut the power between two
POLL_S = SYNC_US / 10 / 1e6
STEPS_MAX = 60
QUORUM = 0, 1


@contextlib.contextmanager
def running(board, numbers):
    members = [subprocess.Popen([sys.executable, board_bed.__file__, board.folder, str(i)]) for i in numbers]
    try:
        yield
    finally:
        for member in members:
            member.kill()
        for member in members:
            member.wait()


def status(board, i):
    return until(lambda: board.status(PROGRAM, i), 'a status')


def cut_at(board, disks, step):
    """The last step may never come, if the disk is at rest by then."""
    first = disks[0].facts('show')['sync']
    for disk in disks:
        disk.tell(f'set sync delay={SYNC_US}')
    with running(board, QUORUM):
        deadline = time.monotonic() + PATIENCE
        while disks[0].facts('show')['sync'] < first + step and time.monotonic() < deadline:
            time.sleep(POLL_S)
    for disk in disks:
        disk.tell(f'cut {step}')
        disk.tell('set sync delay=0')


def goes_on(board, seen, last):
    """True: the first member's migration had ended before."""
    with running(board, QUORUM[:1]):
        had_ended = status(board, 0)['snapshot'] > last
        with running(board, QUORUM[1:]), board.bond(PATIENCE) as bond:
            stock = coalition.Map(bond, STOCK, timeout=PATIENCE)
            coalition.when.online(stock).wait(PATIENCE)
            until(lambda: dict(stock.items()) == seen['stock'], 'what the release saw')
            assert coalition.Transaction(bond).then(stock).insert('after', 1).commit(PATIENCE)
            until(lambda: all(status(board, i)['snapshot'] > last for i in QUORUM), 'the snapshots')
    return had_ended


def power_cuts(folder):
    """after each cut, the same two have the release's data, take a write, and store a state at the floor"""
    seen, board = json.loads((folder / 'seen.json').read_text()), Board(folder)
    stored = [shutil.copytree(board.directory(i), folder / f'stored-{i}') for i in QUORUM]
    with running(board, QUORUM[:1]):
        last = status(board, 0)['last']
    for step in range(1, STEPS_MAX):
        with contextlib.ExitStack() as stack:
            disks = [stack.enter_context(contextlib.closing(FaultDisk(sys.argv[2], str(board.directory(i))))) for i in QUORUM]
            for disk, source in zip(disks, stored, strict=True):
                disk.fill(source)
            cut_at(board, disks, step)
            if goes_on(board, seen, last):
                break
    note(f'{step} steps')
    assert 4 <= step < STEPS_MAX - 1


CHOSEN = sys.argv[3:] or BELOW_FLOOR
CASES = [unpacked(archive, power_cuts) for archive in ARCHIVES if archive.name.removesuffix('.tar.gz') in CHOSEN]
try:
    isolate()
except Missing as e:
    skip_all(CASES, e)
sys.exit(1 if play(CASES) else 0)
