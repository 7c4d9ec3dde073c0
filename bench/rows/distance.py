"""Three and five members that are far apart, and a client that is as far from each. These rows need root.

Measurements that mostly wait run side by side, each on hosts of its own. Those that move bulk run alone.
"""
import functools
import os
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from statistics import median
from typing import TypeVar

from far_servers import PATIENCE_S, Etcd, Ours, Side, measure, members, network
from harness import ROOT, Bench, Figures
from servers import wait_for
from wan import Wan
from wan_bed import PORT, Committee

SIZES = (3, 5)
RTT_MS = 160  # of the rows that name no other
NEAR_MS = 0  # while a map is filled
MIB = 1 << 20
BULK_PEER = (sys.executable, '-B', ROOT / 'bench' / 'bulk_peer.py')
BULK_ENV = {'PYTHONPATH': str(ROOT / 'python')}
BULK_PORT = PORT + 100
T = TypeVar('T')


def side_by_side(jobs: Sequence[Callable[[], T]]) -> list[T]:
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [future.result() for future in [pool.submit(job) for job in jobs]]


def seconds(b: Bench, full: float) -> float:
    return max(3, full / 30) if b.quick else full


def bulk_peer(wan: Wan, host: str, *words: object) -> Figures:
    return measure(wan, host, *BULK_PEER, *words, env=BULK_ENV)


def put(committee: Committee, value: str) -> float:
    ran = committee.run('desk', 'put', 'key', value, '--timeout', PATIENCE_S)
    if ran.status != 0:
        raise RuntimeError(f'put ended with {ran.status}: {ran.err.strip()}')
    return ran.seconds


# The leader stays

def new_terms(b: Bench, n: int, rtt_ms: int, length: float, outstanding: int, **weather: float) -> float:
    """From the founding to the end of a load in which no write may fail."""
    with network(b, n, rtt_ms, **weather) as wan:
        ours = Ours(b, wan, n, rtt_ms)
        ours.client('start')
        term = ours.term()
        ours.load(outstanding, max(seconds(b, length), 4 * rtt_ms / 1e3))
        return ours.term() - term


def new_terms_on_a_slow_line(b: Bench, n: int) -> float:
    with network(b, n, 80) as wan:
        wan.line('*', 10)
        committee = Committee(wan, b.coalition, ' '.join(members(n)))
        term = committee.status(committee.found())['term']
        bulk_peer(wan, 'desk', 'write', committee.file, seconds(b, 25))
        return float(max(committee.status(host)['term'] for host in members(n)) - term)


def forgetting_seconds(b: Bench, n: int) -> float:
    """The longest of some rounds, from the NAT's restart to the end of a cold `put` that needs its member."""
    with network(b, n - 1, 80) as wan:
        wan.behind('gateway', 'hidden')
        committee = Committee(wan, b.coalition, ' '.join([*members(n - 1), 'hidden']),
                              address={'hidden': f'{wan.ip["gateway"]}:{PORT}'})
        committee.found()
        committee.lead('m0')
        for host in members(n - 1)[-(n // 2):]:
            committee.stop(host)
        times = []
        for i in range(b.rounds):
            put(committee, f'before {i}')
            wan.forget('gateway')
            times.append(put(committee, f'after {i}'))
        return max(times)


def rows_distance_leader(b: Bench) -> None:
    rows: list[tuple[str, Callable[[int], float], float, str]] = [
        ('2,000 ms: new terms in 2 minutes of writes', lambda n: new_terms(b, n, 2000, 120, 4), 1, '< 1'),
        ('600 ms, 1 % loss, 20 % jitter: new terms in 5 minutes',
         lambda n: new_terms(b, n, 600, 300, 64, jitter_ms=60, loss=0.01), 1, '<= 1'),
        ('80 ms, 10 Mbit/s: new terms in 25 s of 240 KB writes',
         lambda n: new_terms_on_a_slow_line(b, n), 1, '< 1'),
        ('80 ms: a write after a NAT forgets (s)', lambda n: forgetting_seconds(b, n), 5, '<= 1')]
    cases = [(n, *row) for row in rows for n in SIZES]
    for (n, name, _, most, needed), value in zip(cases, side_by_side([functools.partial(c[2], c[0]) for c in cases])):
        b.row(f'{n} members, {name}', [(value, most)], needed)


def failover_ms(b: Bench, side: type[Side], n: int, rtt_ms: int) -> float:
    with network(b, n, rtt_ms) as wan:
        servers = side(b, wan, n, rtt_ms)
        return median(servers.failover_ms() for _ in range(min(b.rounds, 3)))


def rows_distance_failover(b: Bench) -> None:
    for rtt_ms in (RTT_MS,) if b.quick else (80, RTT_MS, 250):
        times = side_by_side([functools.partial(failover_ms, b, side, n, rtt_ms) for n in SIZES for side in (Ours, Etcd)])
        for n, ours, etcd in zip(SIZES, times[::2], times[1::2]):
            name = f'{n} members, {rtt_ms} ms: fail-over (ms) against'
            b.row(f'{name} 300 ms + 10 round trips', [(ours, 300 + 10 * rtt_ms)], '<= 1')
            b.row(f'{name} etcd', [(ours, etcd)], '<= 1')


# Round trips

def write_rate(b: Bench, side: type[Side], n: int) -> float:
    """From the mean latency: a closed loop's answers come in waves, so a count depends on where it ends."""
    with network(b, n, RTT_MS) as wan:
        return 64e6 / side(b, wan, n, RTT_MS).load(64, seconds(b, 15))['mean_us']


def certified_trips(b: Bench, n: int) -> float:
    with network(b, n, RTT_MS) as wan:
        ours = Ours(b, wan, n, RTT_MS, KV_CERTIFIED='1')
        return ours.load(1, seconds(b, 10))['p50_us'] / 1e3 / RTT_MS


def cold_get_trips(b: Bench, n: int) -> float:
    """The whole run of the program, with a file that names an operator."""
    with network(b, n, RTT_MS) as wan:
        committee = Committee(wan, b.coalition, ' '.join(members(n)))
        committee.found()
        put(committee, 'value')
        runs = [committee.run('desk', 'get', 'key') for _ in range(b.rounds)]
        if any(ran.out != 'value\n' for ran in runs):
            raise RuntimeError(f'get failed: {runs}')
        return median(ran.seconds for ran in runs) * 1e3 / RTT_MS


def rows_distance_writes(b: Bench) -> None:
    for n in SIZES:
        ours, etcd = side_by_side([functools.partial(write_rate, b, side, n) for side in (Ours, Etcd)])
        b.row(f'{n} members, {RTT_MS} ms, 64 outstanding: commits/s against etcd', [(ours, etcd)], '')
        b.row('the same against two round trips for each write', [(ours, 64e3 / (2 * RTT_MS))], '>= 0.95')
    rows: list[tuple[str, Callable[[Bench, int], float], float]] = [
        ('a certified write', certified_trips, 3.2), ('a cold `get`', cold_get_trips, 5)]
    for name, trips, most in rows:
        for n, value in zip(SIZES, side_by_side([functools.partial(trips, b, n) for n in SIZES])):
            b.row(f'{n} members, {RTT_MS} ms: round trips of {name}', [(value, most)], '<= 1')


# Bulk

def bulk_mib(b: Bench) -> int:
    return 16 if b.quick else 128


def bulk_server(wan: Wan, *words: object) -> str:
    """Starts it on the first host, and returns its first line."""
    out = wan.start('m0', *BULK_PEER, *words, env=BULK_ENV, piped=True).stdout
    assert out is not None
    return out.readline().strip()


def plain_tcp(b: Bench, mode: str, *words: object) -> Figures:
    with network(b, 1, RTT_MS, offload=True) as wan:
        bulk_server(wan, 'tcp-send', BULK_PORT)
        return bulk_peer(wan, 'desk', mode, wan.ip['m0'], BULK_PORT, *words)


def rows_distance_stream(b: Bench) -> None:
    lengths = 4, seconds(b, 6)  # of the warm-up and of the measurement
    with network(b, 1, RTT_MS, offload=True) as wan:
        peer = bulk_server(wan, 'produce', BULK_PORT)
        ours = bulk_peer(wan, 'desk', 'consume', peer, f'{wan.ip["m0"]}:{BULK_PORT}', *lengths)
    b.compare(f'{RTT_MS} ms: a stream against plain TCP (MiB/s)', [(ours, plain_tcp(b, 'tcp-rate', *lengths))], 'rate',
              '>= 0.8')


def first_copy(b: Bench, n: int) -> tuple[float, float]:
    """MiB, and the seconds in which a bound reader has them."""
    with network(b, n, NEAR_MS, offload=True) as wan:
        committee = Committee(wan, b.coalition, ' '.join(members(n)))
        bulk_peer(wan, committee.found(), 'fill', committee.file, bulk_mib(b))
        wan.path('desk', '*', RTT_MS)
        return bulk_mib(b), bulk_peer(wan, 'desk', 'copy', committee.file)['seconds']


def snapshot(b: Bench, n: int) -> tuple[float, float]:
    """MiB, and the seconds from the start of a far member that has missed them until it has installed them."""
    keys = bulk_mib(b) * MIB // 4096
    with network(b, n, NEAR_MS, offload=True) as wan:
        ours = Ours(b, wan, n, NEAR_MS)
        far = (ours.leader() + 1) % n
        others = [i for i in range(n) if i != far]
        ours.processes[far].kill()
        ours.client('fill', 256, keys, 4096)

        def covered() -> bool | None:
            """The log must have dropped its start, too; else it is sent in place of a snapshot."""
            ours.client('fill', 64, 2000, 4096)
            return all(ours.status(i)['snapshot'] >= max(keys, 20000) for i in others) or None

        wait_for('snapshots of the whole map', covered, 300)
        wan.path(ours.hosts[far], '*', RTT_MS)
        began = time.monotonic()
        ours.start(far)
        wait_for('the snapshot', lambda: ours.status(far).get('snapshot', 0) >= keys or None, PATIENCE_S)
        took = time.monotonic() - began
        return max(map(os.path.getsize, (wan.dir / ours.hosts[far]).rglob('*.snap'))) / MIB, took


def rows_distance_copies(b: Bench) -> None:
    @functools.cache
    def plain(mib: int) -> float:
        return mib / plain_tcp(b, 'tcp-take', mib)['seconds']

    for name, copy in (("a reader's first copy", first_copy), ('a snapshot', snapshot)):
        for n in SIZES:
            mib, took = copy(b, n)
            b.row(f'{n} members, {RTT_MS} ms: {name} against plain TCP (MiB/s)', [(mib / took, plain(round(mib)))], '>= 0.8')
