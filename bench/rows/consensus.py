"""Commits and fail-over, against etcd and against the floor of disk and network."""
import signal

import bounds
from harness import Bench, Figures
from peers import ETCD, Etcd, faster
from servers import WARM_S, Committee

CPU = 'srv_cpu_us_per_op'


def load(servers: Committee | Etcd, outstanding: int) -> Figures:
    with servers:
        return servers.load(outstanding)


def faster_etcd(b: Bench, outstanding: int) -> str:
    return faster(b, f'etcd, {outstanding} outstanding', ETCD, lambda program: load(Etcd(b, program=program), outstanding)['rate'])


def rows_commits(b: Bench) -> None:
    for n, rate, cpu in ((1, '>= 2', '<= 0.5'), (64, '>= 8', '<= 0.2'), (256, '>= 8', '<= 0.2')):
        etcd = faster_etcd(b, n)
        rounds = b.alternate(lambda: load(Committee(b), n), lambda: load(Etcd(b, program=etcd), n))
        b.compare(f'commits, {n} outstanding: rate against etcd', rounds, 'rate', rate)
        bounds.row(b, f'commits, {n} outstanding', rounds, bounds.writes(b, n))
        b.compare(f'commits, {n} outstanding: server CPU a write against etcd (us)', rounds, CPU, cpu)
        b.compare(f'commits, {n} outstanding: p99 against the p50 of etcd (us)', rounds, 'p99_us', '<= 1', 'p50_us')
    rounds = b.alternate(lambda: load(Committee(b), 1), lambda: b.run('floor', b.dir, 1, WARM_S, b.seconds))
    b.compare('commits, 1 outstanding: p50 against the floor (us)', rounds, 'p50_us', '<= 1.25')


def rows_floor(b: Bench) -> None:
    for n in (64, 256):
        rounds = b.alternate(lambda: load(Committee(b), n), lambda: b.run('floor', b.dir, n, WARM_S, b.seconds))
        b.compare(f'commits, {n} outstanding: rate against the floor', rounds, 'rate', '')


def rows_groups(b: Bench) -> None:
    etcd = faster_etcd(b, 256)
    rounds = b.alternate(lambda: load(Committee(b, groups=64), 256), lambda: load(Etcd(b, program=etcd), 256))
    b.compare('commits, 64 groups, 4 each: rate against etcd at 256', rounds, 'rate', '>= 6')
    bounds.row(b, 'commits, 64 groups, 4 each', rounds, bounds.writes(b, 256))
    b.compare('commits, 64 groups, 4 each: server CPU a write against etcd', rounds, CPU, '<= 0.167')


def rows_transactions(b: Bench) -> None:
    """Compare a key's version, then put, else get: against the plain put, on one committee."""
    with Committee(b, KV_COLLECTIONS='write') as committee:
        def send(kind: str, n: int) -> Figures:
            found = committee.client('load', n, 0.3, b.seconds / 2, KV_COLLECTIONS=kind)
            return dict(found, us_per_op=1e6 / found['rate'])

        send('write', 64)  # fills the map
        for n in (64, 1):
            rounds = b.alternate(lambda: send('transaction', n), lambda: send('write', n))
            b.compare(f'transaction, {n} outstanding: time against a write (us)', rounds, 'us_per_op', '<= 1.3')
            b.compare(f'transaction, {n} outstanding: CPU against a write (us)', rounds, CPU, '<= 1.3')


def fail_over(servers: Committee | Etcd, signo: signal.Signals) -> float:
    with servers:
        return servers.failover(signo)['failover_ms']


def rows_failover(b: Bench) -> None:
    for name, signo, most, needed in (('-9', signal.SIGKILL, 300, '<= 1'), ('SIGSTOP', signal.SIGSTOP, 600, '<= 2')):
        times = range(b.rounds + 4)  # election timers are random
        ours = sorted(fail_over(Committee(b), signo) for _ in times)
        b.limit(f'fail-over after {name}, defaults (ms)', ours, most)
        etcd = sorted(fail_over(Etcd(b, '--heartbeat-interval=10', '--election-timeout=100'), signo) for _ in times)
        b.row(f'fail-over after {name} against etcd, 10 ms beat, 100 ms election', list(zip(ours, etcd)), needed)
