#!/usr/bin/env python3
"""Committees of released builds are upgraded one host at a time, and switch to Simplex. Speaks TAP.

  test_upgrade_simplex.py PROGRAM FAULT_DISK

Clients of 0.4.0 and 0.5.0 write throughout. A step of the switch is a sync of the leader's disk.
"""
import contextlib
import itertools
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from subprocess import CompletedProcess, run
from typing import Any

from builds import built, date_of, must
from live_bed import PROGRAM, Up, agree, answered, ask, checked
from owners_bed import WAIT, Owners, refused
from program import use_program
from tap import PATIENCE, Missing, note, play, skip_all, until
from wire_bed import FaultDisk, isolate

FIRST, WITHOUT_TRUST, WITH_TRUST = 'ecab3b9', ('22289b03',), ('f1e0b37b', '12b695db', '40b40474')
CLIENTS = V4, V5 = WITH_TRUST[-2:]
HOSTS, TRUST, SIMPLEX_LEVEL = 'abcd', 'trust = "majority"\n', 7
SYNC_US = 40000  # long enough to cut the power between two


def program(release: str) -> str:
    return str(built(Path(release)))


def released(release: str, *words: Any) -> CompletedProcess[str]:
    return run([program(release), *words], capture_output=True, text=True, timeout=PATIENCE)


@contextlib.contextmanager
def committee(*releases: str, lines: str = TRUST) -> Iterator[tuple[Owners, dict[str, FaultDisk]]]:
    with tempfile.TemporaryDirectory(prefix='coalition-switch-') as folder, contextlib.ExitStack() as stack:
        o = Owners(folder, HOSTS, lines)
        disks = {host: stack.enter_context(contextlib.closing(FaultDisk(sys.argv[2], f'{folder}/{host}/state'))) for host in HOSTS}
        stack.callback(o.end)
        try:
            for host, release in zip(HOSTS, itertools.cycle(releases)):
                o.start(host, '--found', program=program(release))
            o.put('before', 'kept')
            yield o, disks
        except Exception:
            for host in HOSTS:
                for line in (o.folder / f'{host}.log').read_text().splitlines()[-12:]:
                    note(f'{host}: {line}')
            raise


class Writers:
    """One client of each release. It keeps a proof of each write that was certified."""

    def __init__(self, o: Owners) -> None:
        self.o, self.ending = o, threading.Event()
        self.certified: dict[str, list[str]] = {release: [] for release in CLIENTS}
        self.failures: list[str] = []
        self.threads = [threading.Thread(target=self.write, args=(release,)) for release in CLIENTS]

    def write(self, release: str) -> None:
        for key in (f'{release}-{n}' for n in itertools.count()):
            if (ran := released(release, 'put', self.o.file, key, key, *WAIT)).returncode == 0:
                ran = released(release, 'get', self.o.file, key, '--proof', self.o.folder / f'{key}.proof', *WAIT)
                self.certified[release].append(key)
            if ran.returncode != 0:
                self.failures.append(ran.stderr)
            if self.ending.wait(0.1):
                return

    def more(self) -> None:
        before = {release: len(keys) for release, keys in self.certified.items()}
        until(lambda: all(len(self.certified[release]) > n + 1 for release, n in before.items()), 'writes of both releases')

    def check(self) -> None:
        assert not self.failures, self.failures
        for release, keys in self.certified.items():
            for key in keys:
                assert released(release, 'get', self.o.file, key, *WAIT).stdout.strip() == key
                for verifier in program(release), PROGRAM:
                    must(verifier, 'check', 'proof', self.o.folder / f'{key}.proof', '--trust', self.o.file)
        self.o.shows('before', 'kept')


@contextlib.contextmanager
def writing(o: Owners) -> Iterator[Writers]:
    writers = Writers(o)
    for thread in writers.threads:
        thread.start()
    try:
        writers.more()
        yield writers
        writers.more()
    finally:
        writers.ending.set()
        for thread in writers.threads:
            thread.join()
    writers.check()


def status(o: Owners, host: str) -> Any:
    return ask('status', '--node', f'{o.peer[host]}@{o.listen[host]}')['nodes'][0]['components'][0]


def upgrade(o: Owners, hosts: str) -> None:
    for host in hosts:
        o.healthy()
        o.stop(host)
        o.start(host)


def await_simplex(o: Owners) -> None:
    until(lambda: all(status(o, host)['ordering'] == 'simplex' for host in HOSTS), 'the switch')
    assert o.healthy()['epoch'] == 2


def older_host() -> None:
    """with one older host it stays on Raft and works; after the switch, 0.5.0 can neither open a store nor join"""
    with committee(V4, V5) as (o, _):
        with writing(o) as writers:
            upgrade(o, 'abc')
            for _ in range(5):
                writers.more()
            assert [status(o, host)['ordering'] for host in 'abc'] == ['raft'] * 3
            upgrade(o, 'd')
            await_simplex(o)
        o.stop('d')
        o.start('de', program=program(V5))
        until(lambda: 'start the build that wrote it' in (o.folder / 'd.log').read_text(), 'the refusal')
        assert o.running.pop('d').wait(PATIENCE) != 0
        o.start('d')
        await_simplex(o)
        refused('upgrade it first', *o.signed('abc', 'committee', o.file, '--add', o.peer['e']), *WAIT)


def first_release() -> None:
    """0.1.0 has no maps, so its Atlas takes the trust, and keeps its cards"""
    with tempfile.TemporaryDirectory(prefix='coalition-switch-') as folder:
        cards = []
        for build in program(FIRST), PROGRAM:
            use_program(build)
            up = Up(folder)
            try:
                up.wait(lambda up=up: up.ready, '`up` to be ready')
                agree(up)
                if build == PROGRAM:
                    checked('committee', up.file, '-c', 'atlas', '--trust', '--wait', '--key', up.key, *WAIT)
                    assert '"simplex"' in checked('status', up.file, '--json')
                cards.append(ask('atlas', 'list', up.file)['cards'])
            finally:
                up.stop()
        before, after = ([card['signature'] for card in listed] for listed in cards)
        assert before == after != []


def every_release() -> None:
    """the stores of every later release open, switch and replay; those from before the trust take it first"""
    for release in WITHOUT_TRUST + WITH_TRUST:
        with committee(release, lines=TRUST if release in WITH_TRUST else '') as (o, _):
            o.stop(HOSTS)
            o.start(HOSTS)
            if release in WITHOUT_TRUST:
                until(lambda: answered('committee', o.file, '--trust', '--message')[0] == 0, 'the newest protocol')
                checked('committee', o.file, '--trust', '--wait', *o.operator, *WAIT)
            await_simplex(o)
            o.put('after', 'written')
            o.shows('before', 'kept')
            o.stop(HOSTS)
            for host in HOSTS:
                checked('replay', o.folder / host)


def cut_at(step: int, on_all: bool) -> bool:
    """False: the switch had ended by then."""
    with committee(V4, V5) as (o, disks), writing(o):
        upgrade(o, HOSTS)
        o.healthy()
        leader = until(lambda: next((host for host in HOSTS if status(o, host)['state'] == 'leading'), None), 'a leader')
        for disk in disks.values():
            disk.tell(f'set sync delay={SYNC_US}')
        until(lambda: any(status(o, leader).get('optional_protocol') == SIMPLEX_LEVEL for _ in range(200)), 'the switch to begin')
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


CASES = [first_release, every_release, older_host, power_of_one, power_of_all]
try:
    isolate()
    for commit in FIRST, *WITHOUT_TRUST, *WITH_TRUST:
        date_of(Path(commit))
except Missing as e:
    skip_all(CASES, e)
sys.exit(1 if play(CASES) else 0)
