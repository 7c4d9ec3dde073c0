"""Memory and CPU of nodes that have nothing to do."""
import time

from harness import Bench
from peers import Etcd
from servers import MEMBERS, Committee, Servers


def percent_of_core(servers: Servers, seconds: float) -> list[float]:
    before = servers.cpu_seconds()
    time.sleep(seconds)
    return [(now - then) / seconds * 100 for then, now in zip(before, servers.cpu_seconds())]


def at_rest(b: Bench, servers: Servers) -> tuple[list[float], list[float], list[float]]:
    """CPU, PSS and private memory of each process, once starting is over (a minute at most)."""
    with servers:
        for _ in range(30):
            if sum(percent_of_core(servers, 2)) < 5:
                break
        return percent_of_core(servers, b.rest), servers.mib('Pss'), servers.mib('Private_Dirty')


def rows_rest(b: Bench) -> None:
    cpu, pss, dirty = at_rest(b, Committee(b))
    b.limit('a node at rest: Private_Dirty (MiB)', [max(dirty)], 6)
    b.limit('a node at rest: PSS (MiB)', [max(pss)], 12)
    b.limit('a node at rest: percent of a core', [max(cpu)], 0.3)
    etcd_cpu, etcd_pss, _ = at_rest(b, Etcd(b))
    b.row('three nodes at rest: PSS against etcd (MiB)', [(sum(pss), sum(etcd_pss))], '<= 0.5')
    b.row('three nodes at rest: percent of a core against etcd', [(sum(cpu), sum(etcd_cpu))], '<= 0.2')


def rows_rest_many(b: Bench) -> None:
    for members in (1, MEMBERS):
        for thousands in (1, 10):
            cpu, pss, _ = at_rest(b, Committee(b, 1000 * thousands, members))
            name = f'{thousands},000 groups at rest, {members} process{"es" if members > 1 else ""}'
            b.limit(f'{name}: PSS of one (MiB)', [max(pss)], 64 * thousands)
            b.limit(f'{name}: percent of a core', [max(cpu)], 2 * thousands)
