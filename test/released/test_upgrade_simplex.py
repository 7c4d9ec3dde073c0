#!/usr/bin/env python3
"""Power fails at each step while a committee that release 0.4.0 left on Raft switches to Simplex. Speaks TAP.

  test_upgrade_simplex.py PROGRAM FAULT_DISK

The committee is `raft` of awkward.tar.gz. A client writes throughout. A step of the switch is a sync of the leader's disk.
"""
import contextlib
import itertools
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from awkward_bed import StoredOwners, unpack
from live_bed import ask, checked, run
from owners_bed import WAIT, Owners
from tap import Missing, note, play, skip_all, until
from wire_bed import FaultDisk, isolate

HOSTS = 'abcd'
SYNC_US = 40000  # long enough to cut the power between two


@contextlib.contextmanager
def committee() -> Iterator[tuple[StoredOwners, dict[str, FaultDisk]]]:
    with tempfile.TemporaryDirectory(prefix='coalition-switch-') as folder, contextlib.ExitStack() as stack:
        o, disks = StoredOwners(folder, unpack('raft', folder)), {}
        for host in HOSTS:
            stored = (state := Path(folder, host, 'state')).rename(Path(folder, host, 'stored'))
            disks[host] = stack.enter_context(contextlib.closing(FaultDisk(sys.argv[2], str(state))))
            disks[host].fill(stored)
        stack.callback(o.end)
        try:
            yield o, disks
        except Exception:
            for log in sorted(o.folder.glob('*.log')):
                for line in log.read_text().splitlines()[-12:]:
                    note(f'{log.stem}: {line}')
            raise


class Writer(threading.Thread):
    """It keeps a proof of each write that was certified."""

    def __init__(self, o: Owners) -> None:
        super().__init__()
        self.o, self.ending = o, threading.Event()
        self.certified: list[str] = []
        self.failures: list[str] = []

    def run(self) -> None:
        for key in (f'new-{n}' for n in itertools.count()):
            if (ran := run('put', self.o.file, key, key, *WAIT)).status == 0:
                ran = run('get', self.o.file, key, '--proof', self.o.folder / f'{key}.proof', *WAIT)
                self.certified.append(key)
            if ran.status != 0:
                self.failures.append(ran.err)
            if self.ending.wait(0.1):
                return

    def more(self) -> None:
        before = len(self.certified)
        until(lambda: len(self.certified) > before + 1, 'writes')


@contextlib.contextmanager
def writing(o: StoredOwners) -> Iterator[None]:
    writer = Writer(o)
    writer.start()
    try:
        writer.more()
        yield
        writer.more()
    finally:
        writer.ending.set()
        writer.join()
    assert not writer.failures, writer.failures
    for key in writer.certified:
        o.entries[key] = key
        checked('check', 'proof', o.folder / f'{key}.proof', '--trust', o.file)
    o.check_entries()


def status(o: Owners, host: str) -> Any:
    return ask('status', '--node', f'{o.peer[host]}@{o.listen[host]}')['nodes'][0]['components'][0]


def await_simplex(o: Owners) -> None:
    until(lambda: all(status(o, host)['ordering'] == 'simplex' for host in HOSTS), 'the switch')
    assert o.healthy()['epoch'] == 2


def cut_at(step: int, on_all: bool) -> bool:
    """False: the switch had ended by then."""
    with committee() as (o, disks), contextlib.ExitStack() as stack:
        o.start('abc')  # the switch waits a while for the last host
        stack.enter_context(writing(o))
        leader = until(lambda: next((host for host in 'abc' if status(o, host)['state'] == 'leading'), None), 'a leader')
        for disk in disks.values():
            disk.tell(f'set sync delay={SYNC_US}')
        o.start('d')
        until(lambda: any(x['step'] == 'proposed' for _ in range(200) for x in status(o, leader)['course']), 'the switch to begin')
        last = disks[leader].facts('show')['sync'] + step
        until(lambda: any(disks[leader].facts('show')['sync'] >= last for _ in range(100000)), 'that step')
        has_ended = any(x['step'] == 'certified' for x in status(o, leader)['course'])
        victims = HOSTS if on_all else HOSTS[HOSTS.index(leader) - step % 2]
        for host in victims:
            o.running[host].kill()
        for host in victims:
            o.running.pop(host).wait()
            disks[host].tell(f'cut {step}')
        for disk in disks.values():
            disk.tell('set sync delay=0')
        o.start(victims)
        await_simplex(o)
    return not has_ended


def cut_at_each_step(on_all: bool) -> None:
    steps = next(step for step in range(40) if not cut_at(step, on_all))
    note(f'{steps} steps')
    assert steps >= 5


def power_of_one() -> None:
    """power fails at each step, in turn on the leader and on a follower: no write fails or is lost, and all proofs verify"""
    cut_at_each_step(on_all=False)


def power_of_all() -> None:
    """the same on all members at once"""
    cut_at_each_step(on_all=True)


CASES = [power_of_one, power_of_all]
try:
    isolate()
except Missing as e:
    skip_all(CASES, e)
sys.exit(1 if play(CASES) else 0)
