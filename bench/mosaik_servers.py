"""The two sides of rows/mosaik.py: processes that take commands, each of which may be a member or a subscriber."""
import dataclasses
import itertools
import multiprocessing
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import mosaik_bed
from apart import leave, loopback_up
from harness import Bench, Figures, Skip, figures
from mosaik_bed import Relay, Talker
from servers import BASE_PORT, MEMBERS, Committee, Servers, wait_for
from tap import Missing

TMPFS = Path('/dev/shm')
PORTS = itertools.count(24000, 100)  # a mosaik peer's key follows from its port, and no key is used twice


@dataclasses.dataclass
class Bed:
    """What a part gets. The two benches differ in where our members keep their state."""
    tmpfs: Bench
    disk: Bench
    relay: Relay

    @contextmanager
    def direct(self, share: float = 0.01) -> Iterator[None]:
        """Fails if the relay, which would slow mosaik down, carried more than that share of the block's traffic."""
        relayed, sent = self.relay.forwarded(), loopback_bytes()
        yield
        relayed, sent = self.relay.forwarded() - relayed, loopback_bytes() - sent
        if relayed > 65536 + sent * share:
            raise RuntimeError(f'{relayed} of {sent} bytes went through the relay')


def loopback_bytes() -> int:
    return int(Path('/proc/self/net/dev').read_text().partition('lo:')[2].split()[0])


def run_inside(b: Bench, part: Callable[[Bed], None]) -> None:
    if leave():
        loopback_up()
    try:
        mosaik_bed.program('mosaik-bench')
    except Missing as why:
        raise Skip(why) from None
    mosaik_bed.build()
    with Relay() as relay, tempfile.TemporaryDirectory(prefix='coalition-bench-', dir=TMPFS) as folder:
        try:
            part(Bed(dataclasses.replace(b, dir=Path(folder)), b, relay))
        finally:
            sys.stdout.flush()


def isolated(b: Bench, part: Callable[[Bed], None]) -> None:
    """Runs a part in a network namespace without a route out. That takes a child, since there is no way back."""
    with ProcessPoolExecutor(1, multiprocessing.get_context('fork')) as child:
        child.submit(run_inside, b, part).result()


class Talking(Servers):
    """Processes that answer commands with figures."""

    def __init__(self, bench: Bench) -> None:
        super().__init__(bench)
        self.talkers: list[Talker] = []

    def talk_to(self, command: list[str], **env: str) -> Talker:
        self.talkers.append(talker := Talker(command, **env))
        self.processes.append(talker)
        return talker

    def ask(self, member: int, *words: object, seconds: float = 60) -> Figures:
        return figures(self.talkers[member].ask(*words, seconds=seconds))

    def leader(self) -> int:
        raise NotImplementedError

    def measure(self, member: int, mode: str, outstanding: int, warm: float, seconds: float) -> Figures:
        """A closed loop of `load` or `read` inside that member."""
        raise NotImplementedError

    def follower(self) -> int:
        return (self.leader() + 1) % MEMBERS

    def crash(self) -> None:
        """Kills all at once, and starts them again."""
        for talker in self.talkers:
            talker.kill()
        for talker in self.talkers:
            talker.__exit__()
        self.talkers, self.processes = [], []
        self.start()


class Ours(Committee, Talking):
    """Three of kv_member, which have committed a write."""

    def __init__(self, bench: Bench, port: int = BASE_PORT, **env: str) -> None:
        super().__init__(bench)
        self.port, self.env = port, env
        self.addresses = subprocess.check_output(bench.command('kv_load', 'addresses', MEMBERS, port), text=True).split()

    def start(self) -> None:
        for i in range(MEMBERS):
            self.talk_to(self.bench.command('kv_member', self.dir / f'n{i}', i, MEMBERS, self.port), **self.env)
        for talker in self.talkers:
            talker.hear()
        self.ask(0, 'start')

    def measure(self, member: int, mode: str, outstanding: int, warm: float, seconds: float) -> Figures:
        self.ask(member, 'pids', self.pids())
        return self.ask(member, mode, outstanding, warm, seconds)


class Mosaik(Talking):
    """Peers of mosaik-bench that know of each other."""

    def __init__(self, bench: Bench, peers: int = MEMBERS) -> None:
        super().__init__(bench)
        self.peers = peers

    def start(self) -> None:
        self.first_port = next(PORTS)
        self.talk_to([str(mosaik_bed.program('mosaik-bench')), str(self.first_port)]).hear()
        for _ in range(1, self.peers):
            self.add_peer()

    def add_peer(self) -> Talker:
        talker = self.talk_to([str(mosaik_bed.program('mosaik-bench')), str(next(PORTS)), str(self.first_port)])
        talker.hear()
        return talker

    def measure(self, member: int, mode: str, outstanding: int, warm: float, seconds: float) -> Figures:
        return self.ask(member, mode, outstanding, warm, seconds, self.pids())


class MosaikMap(Mosaik):
    """Three writers of a map. A map does not tell who leads it, so the first founds it alone."""

    def start(self) -> None:
        super().start()
        for i in range(MEMBERS):
            self.ask(i, 'maps', 1)
        self.ask(0, 'fill', 64, 1000)
        wait_for('copies of the map', lambda: all(self.ask(i, 'size')['size'] == 1000 for i in range(MEMBERS)) or None)

    def leader(self) -> int:
        return 0


class MosaikMachine(Mosaik):
    """Three members of a group, which have committed a write. Timings of 0 are mosaik's own."""

    def __init__(self, bench: Bench, heartbeat_ms: int = 0, election_ms: int = 0) -> None:
        super().__init__(bench)
        self.timings = heartbeat_ms, election_ms

    def start(self) -> None:
        super().start()
        for talker in self.talkers:
            talker.tell('machine', *self.timings)
        for talker in self.talkers:
            talker.hear()
        self.ask(self.leader(), 'fill', 1, 1)

    def leader(self) -> int:
        def find() -> int | None:
            views = [self.ask(i, 'leads') for i in range(MEMBERS)]
            leaders = [i for i, view in enumerate(views) if view['leads'] and view['bonds'] == MEMBERS - 1]
            return leaders[0] if len(leaders) == 1 else None
        return wait_for('a leader of mosaik', find)
