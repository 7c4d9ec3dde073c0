"""Certified queries against one member's, and pages in a read transaction against plain ones.

Four members have trust = "majority". A built-in query is that of kv.c, and an author's that of kv_organism.c.
Members take turns to run an author's query if its arguments are new to them.
"""
import contextlib
import dataclasses
import functools
import subprocess
from collections.abc import Callable, Iterator

import wan_bed
from far_servers import Ours, measure, network
from far_servers import members as host_names
from harness import Bench, Figures
from rows.clients import KEYS, filled
from rows.distance import NEAR_MS
from rows.ordered import ORDERED, VALUE_BYTES
from servers import Committee, Up
from wan import Wan

MEMBERS = 4
CLIENTS = 64
RTT_MS = 80
WARM_S = 0.3
FAR_WARM_S = 1
STEADY_WRITES = 100  # a second
PAGES = 10  # of a short transaction
ENTRIES_PER_READ = 0.01  # clock readings go on
AUTHORED = 'kind = "organism"\nname = "kv"\nacl = []\ntrust = "majority"\n[content]\ntype = "kv"\n'
TRUST = {'KV_TRUST': '1'}
REPEATED = {'KV_REPEATED': '1'}
LONG = {'KV_PAGES': str(10**9)}

Client = Callable[..., Figures]  # takes a mode of workload.h, its arguments, and variables


def many(b: Bench, client: Client, mode: str, **env: str) -> Figures:
    return client(mode, CLIENTS, WARM_S, b.seconds / 2, KV_CLIENTS=str(CLIENTS), **env)


def query_rates(b: Bench, kind: str, client: Client) -> None:
    rounds = b.alternate(lambda: many(b, client, 'read', KV_QUERY='certified'),
                         lambda: many(b, client, 'read', KV_QUERY='one_member'))
    b.compare(f'{kind} query, {CLIENTS} clients: certified against one member (/s)', rounds, 'rate', '>= 0.4')
    b.compare(f'{kind} query, {CLIENTS} clients: server CPU for it (us)', rounds, 'srv_cpu_us_per_op', '')


def log_entries(b: Bench, name: str, committee: Committee, mode: str, **env: str) -> None:
    def entries_per_read() -> float:
        before = committee.status(0)['commit']
        done = committee.client(mode, CLIENTS, 0, b.seconds / 2, KV_CLIENTS=str(CLIENTS), **env)['done']
        return float(committee.status(0)['commit'] - before) / done

    b.limit(f'{CLIENTS} clients: entries of the log for each {name}', [entries_per_read() for _ in range(b.rounds)], ENTRIES_PER_READ)


def rows_queries_loopback(b: Bench) -> None:
    with filled(Committee(b, 1, MEMBERS, **TRUST), KEYS[0], VALUE_BYTES) as committee:
        query_rates(b, 'built-in', committee.client)
        log_entries(b, 'certified query', committee, 'read', KV_QUERY='certified')
    file = b.dir / 'kv.toml'
    file.write_text('schema_version = 1\n' + AUTHORED)
    with Up(b, file, program=b.command('kv_organism')) as up:
        client = functools.partial(b.run, 'organism_load', up.run, 'organism', PIDS=' '.join(map(str, up.member_pids)))
        client('fill', 256, KEYS[0], VALUE_BYTES)
        query_rates(b, "author's new", client)
        query_rates(b, "author's repeated", functools.partial(client, KV_KEYS='1', **REPEATED))


@contextlib.contextmanager
def beside(process: subprocess.Popen[str]) -> Iterator[None]:
    """The process must last as long as the block."""
    try:
        yield
        if process.poll() is not None:
            raise RuntimeError(f'{process.args!r} ended early, with {process.returncode}')
    finally:
        process.kill()
        process.wait()


def rows_read_transactions(b: Bench) -> None:
    with filled(Committee(b, 1, MEMBERS, **TRUST, **ORDERED), KEYS[0], VALUE_BYTES) as committee:
        def pages(**env: str) -> Figures:
            return many(b, committee.client, 'range', **env)

        def writes() -> Figures:
            return committee.client('load', CLIENTS, WARM_S, b.seconds / 2)

        def writes_beside_pages(**env: str) -> Figures:
            with beside(committee.start_client('range', 1, 0, 10 * b.seconds + 60, **env)):
                return writes()

        short = {'KV_PAGES': str(PAGES)}
        b.compare(f'{CLIENTS} clients: pages in one transaction against plain ones (/s)',
                  b.alternate(lambda: pages(**LONG), pages), 'rate', '>= 0.9')
        b.compare(f'{CLIENTS} clients: the same in transactions of {PAGES} pages (/s)',
                  b.alternate(lambda: pages(**short), pages), 'rate', '')
        log_entries(b, 'transaction', committee, 'range', KV_PAGES='1')
        for name, env in ('one transaction', LONG), (f'transactions of {PAGES} pages', short):
            b.compare(f'writes beside {name}, against beside plain pages (/s)',
                      b.alternate(functools.partial(writes_beside_pages, **env), writes_beside_pages), 'rate', '')
        b.compare(f'writes beside transactions of {PAGES} pages, against no reader (/s)',
                  b.alternate(lambda: writes_beside_pages(**short), writes), 'rate', '')


@dataclasses.dataclass
class FarClient:
    """Reads at the desk, while the host `gateway` may write."""
    b: Bench
    wan: Wan
    program: Callable[[str], list[str]]  # the command line up to a mode's arguments
    env: dict[str, str]

    def fill(self) -> None:
        """The hosts then move apart."""
        measure(self.wan, 'desk', *self.program('fill'), 1, self.env['KV_KEYS'], VALUE_BYTES, env=self.env)
        self.wan.path('*', '*', RTT_MS)

    def round_trips(self, mode: str, **env: str) -> float:
        found = measure(self.wan, 'desk', *self.program(mode), 1, FAR_WARM_S, self.b.seconds, env=self.env | env)
        return found['mean_us'] / 1e3 / RTT_MS  # a median would hide the queries that are repeated

    def states(self) -> Iterator[str]:
        """At rest, and then while the keys change in every block."""
        yield 'at rest'
        with beside(self.wan.start('gateway', *self.program('pace'), STEADY_WRITES, VALUE_BYTES, env=self.env)):
            yield 'changing'


def query_trips(client: FarClient, kinds: dict[str, dict[str, str]]) -> None:
    client.fill()
    for state in client.states():
        one = client.round_trips('read', KV_QUERY='one_member')
        for kind, env in kinds.items():
            client.b.row(f"{RTT_MS} ms, {kind} query, {state}: trips, against one member's + 1",
                         [(client.round_trips('read', KV_QUERY='certified', **env), one + 1)], '<= 1.02')


def transaction_trips(client: FarClient) -> None:
    client.fill()
    for state in client.states():
        plain = client.round_trips('range')
        client.b.row(f'{RTT_MS} ms, {state}: round trips of a beginning and a page, against a page',
                     [(client.round_trips('range', KV_PAGES='1'), plain)], '')
        client.b.row(f'{RTT_MS} ms, {state}: round trips of a further page, against a plain one',
                     [(client.round_trips('range', **LONG), plain)], '<= 1.05')


def raw_client(b: Bench, wan: Wan, **env: str) -> FarClient:
    ours = Ours(b, wan, MEMBERS, RTT_MS, **TRUST, **env)
    return FarClient(b, wan, lambda mode: b.command('kv_load', mode, MEMBERS, wan_bed.PORT), ours.env)


def authored_client(b: Bench, wan: Wan) -> FarClient:
    program = b.command('kv_organism')[0]
    committee = wan_bed.Committee(wan, program, ' '.join(host_names(MEMBERS)), organism=AUTHORED)
    committee.found()
    measure(wan, 'desk', program, 'handshake', committee.file)
    return FarClient(b, wan, functools.partial(b.command, 'organism_load', 'kv.json', 'organism'), {'KV_KEYS': '1'})


def rows_queries_apart(b: Bench) -> None:
    """All members and both clients' hosts are equally far apart. It measures once, and needs root."""
    with network(b, MEMBERS, NEAR_MS) as wan:
        query_trips(raw_client(b, wan, KV_KEYS='1'), {'built-in': {}})
    with network(b, MEMBERS, NEAR_MS) as wan:
        query_trips(authored_client(b, wan), {"author's new": {}, "author's repeated": REPEATED})
    with network(b, MEMBERS, NEAR_MS) as wan:
        transaction_trips(raw_client(b, wan, KV_KEYS='10', **ORDERED))
