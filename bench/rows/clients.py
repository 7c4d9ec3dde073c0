"""What users meet: many clients, reads, certificates, large values and watchers, each at two numbers of keys."""
import shutil
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from typing import TypeVar

import bounds
from harness import Bench, Figures
from peers import ETCD, Etcd, JetStream, faster
from servers import WARM_S, Committee

Store = TypeVar('Store', Committee, Etcd, JetStream)
KEYS = (10000, 100000)
WATCHED_KEYS = (100, 1000)  # our watchers are in one process, and share a verified copy


@dataclass(frozen=True)
class Load:
    name: str
    mode: str  # of workload.h
    outstanding: int
    needed: str = ''
    clients: int = 1
    value_bytes: int = 128
    env: dict[str, str] = field(default_factory=dict)  # only our client heeds it

    def run(self, b: Bench, store: Committee | Etcd | JetStream, keys: int) -> Figures:
        return store.client(self.mode, self.outstanding, WARM_S, b.seconds, *([self.value_bytes] * (self.mode == 'load')),
                            KV_KEYS=str(keys), KV_CLIENTS=str(self.clients), **self.env)

    def bound(self, b: Bench) -> bounds.Bound:
        if self.mode == 'watch':
            return min(bounds.push(b, self.clients), bounds.writes(b, 1))
        if self.mode == 'load' and self.value_bytes == bounds.VALUE_BYTES:  # the floor has no other size
            return bounds.writes(b, self.outstanding, self.clients)
        return bounds.echo(b, self.outstanding, self.clients, self.value_bytes)


CERTIFIED = {'KV_CERTIFIED': '1'}
MANY = Load('256 clients, a write each', 'load', 256, '>= 3.5', clients=256)
WATCHERS = Load('writes that 1,000 watchers see', 'watch', 1000, '>= 1.5', clients=250)


@contextmanager
def filled(store: Store, keys: int, value_bytes: int) -> Iterator[Store]:
    with store:
        store.client('fill', 256, keys, value_bytes)
        yield store


def against_etcd(b: Bench, sizes: tuple[int, ...], *loads: Load) -> None:
    """The loads share the size of their values. Both etcds stay up, since either may be the faster for a load."""
    for keys in sizes:
        size = keys, loads[0].value_bytes
        with filled(Committee(b), *size) as ours, ExitStack() as stack:
            etcds = {program: stack.enter_context(filled(Etcd(b, program=program), *size))
                     for program in ETCD if program == ETCD[0] or shutil.which(program)}
            for load in loads:
                name = f'{load.name}, {keys:,} keys'
                etcd = etcds[faster(b, f'etcd, {name}', ETCD, lambda program: load.run(b, etcds[program], keys)['rate'])]
                rounds = b.alternate(lambda: load.run(b, ours, keys), lambda: load.run(b, etcd, keys))
                b.compare(f'{name}: rate against etcd', rounds, 'rate', load.needed)
                bounds.row(b, name, rounds, load.bound(b))
                b.compare(f'{name}: server CPU against etcd (us)', rounds, 'srv_cpu_us_per_op', '')


def rows_clients(b: Bench) -> None:
    against_etcd(b, KEYS, MANY,
                 Load('linearizable reads, 64 outstanding', 'read', 64, '>= 3'),
                 Load('256 clients, a linearizable read each', 'read', 256, '>= 3', clients=256),
                 Load('reads with a proof, 64 outstanding', 'read', 64, env=CERTIFIED),
                 Load('certified writes, 64 outstanding', 'load', 64, '>= 3', env=CERTIFIED))


def rows_large_values(b: Bench) -> None:
    against_etcd(b, KEYS, Load('writes of 4 KiB, 64 outstanding', 'load', 64, value_bytes=4096))


def rows_watchers(b: Bench) -> None:
    against_etcd(b, WATCHED_KEYS, WATCHERS)


def rows_jetstream(b: Bench) -> None:
    with JetStream(b) as peer, Committee(b) as ours:
        for load in (Load('1 outstanding', 'load', 1), Load('64 outstanding', 'load', 64), MANY):
            rounds = b.alternate(lambda: load.run(b, ours, KEYS[0]), lambda: load.run(b, peer, KEYS[0]))
            b.compare(f'{load.name}: rate against JetStream', rounds, 'rate', '>= 2')
            bounds.row(b, load.name, rounds, load.bound(b))
