"""Ordered maps: proven ranges against etcd's, and writes against the plain map."""
import shutil
from contextlib import ExitStack

import bounds
from harness import Bench, Figures
from peers import ETCD, Etcd, faster
from servers import MEMBERS, WARM_S, Committee

PLAIN = {'KV_COLLECTIONS': 'write'}
ORDERED = {**PLAIN, 'KV_ORDERED': '1'}
ETCD_READS: dict[str, dict[str, str]] = {'': {}, ', serializable': {'KV_SERIALIZABLE': '1'}}
VALUE_BYTES = 128
BYTES_MAX = 20_000
OUTSTANDING = 64


def size(b: Bench) -> int:
    return 20_000 if b.quick else 1_000_000


def fill(store: Committee | Etcd, keys: int) -> None:
    store.client('fill', 256, keys, VALUE_BYTES)


def ranges(b: Bench, keys: int) -> None:
    """Our client verifies each page. A page comes from one member, as etcd's does when it is serializable."""
    name = f'ten keys by prefix among {keys:,}'

    def read(store: Committee | Etcd, outstanding: int = OUTSTANDING, **env: str) -> Figures:
        return store.client('range', outstanding, WARM_S, b.seconds, KV_KEYS=str(keys), **env)

    with Committee(b, 1, MEMBERS, **ORDERED) as ours, ExitStack() as stack:
        etcds = {program: stack.enter_context(Etcd(b, program=program)) for program in ETCD if program == ETCD[0] or shutil.which(program)}
        fill(ours, keys)
        for each in etcds.values():
            fill(each, keys)
        alone = read(ours, 1)
        b.limit(f'{name}, with a proof (bytes)', [alone['bytes_per_op']], BYTES_MAX)
        b.limit(f'{name}, a new client with its handshakes (bytes)', [alone['first_bytes']], BYTES_MAX)
        etcd = etcds[faster(b, f'etcd, {name}', ETCD, lambda program: read(etcds[program])['rate'])]
        bound = bounds.echo(b, OUTSTANDING, value_bytes=10 * VALUE_BYTES)
        for kind, env in ETCD_READS.items():
            rounds = b.alternate(lambda: read(ours), lambda: read(etcd, OUTSTANDING, **env))
            b.compare(f'{name}: rate against etcd{kind}', rounds, 'rate', '>= 2')
            bounds.row(b, name + kind, rounds, bound)
            b.compare(f'{name}: server CPU against etcd{kind} (us)', rounds, 'srv_cpu_us_per_op', '')
        b.compare(f'{name}: bytes against etcd', rounds, 'bytes_per_op', '')


def rows_ranges(b: Bench) -> None:
    for keys in size(b) // 10, size(b):
        ranges(b, keys)


def rows_ordered_writes(b: Bench) -> None:
    """Both committees use the same ports, so each round fills a new one."""
    def write(env: dict[str, str], keys: int) -> Figures:
        with Committee(b, 1, MEMBERS, **env) as committee:
            fill(committee, keys)
            return committee.client('load', OUTSTANDING, WARM_S, b.seconds, KV_KEYS=str(keys), KV_SCATTERED='1')

    for keys in 10_000, size(b):
        rounds = b.alternate(lambda: write(ORDERED, keys), lambda: write(PLAIN, keys))
        b.compare(f'writes to an ordered map of {keys:,} keys: rate against a plain map', rounds, 'rate', '>= 0.7')
        b.compare(f'writes to an ordered map of {keys:,} keys: server CPU against it (us)', rounds, 'srv_cpu_us_per_op', '')
