"""A raw committee and etcd on hosts that are far apart (harness/wan.py). The client is on the host `desk`."""
import json
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from harness import Bench, Figures, Skip, figures
from servers import wait_for
from tap import Missing
from wan import Wan
from wan_bed import PORT, component_status

PATIENCE_S = 120


def members(n: int) -> list[str]:
    return [f'm{i}' for i in range(n)]


@contextmanager
def network(b: Bench, n: int, rtt_ms: float, **options: Any) -> Iterator[Wan]:
    """Hosts for n members, a desk and a gateway."""
    try:
        with Wan(b.build / 'test/wire/wire', ' '.join([*members(n), 'desk', 'gateway']), rtt_ms, **options) as wan:
            yield wan
    except Missing as why:
        raise Skip(str(why)) from None


def measure(wan: Wan, host: str, *words: object, env: dict[str, str] | None = None) -> Figures:
    ran = wan.run(host, *words, env=env, timeout=600)
    if ran.status != 0:
        raise RuntimeError(f'{words[0]} {words[1]} ended with {ran.status}: {ran.err.strip() or ran.out.strip()}')
    return figures(ran.out)


class Side:
    """n servers, which have a leader when the constructor returns."""

    def __init__(self, b: Bench, wan: Wan, n: int, rtt_ms: float) -> None:
        self.b, self.wan, self.hosts, self.rtt_ms = b, wan, members(n), rtt_ms
        self.processes = [self.start(i) for i in range(n)]
        self.leader()

    def start(self, i: int) -> subprocess.Popen[str]:
        raise NotImplementedError

    def leads(self, i: int) -> bool:
        raise NotImplementedError

    def client(self, mode: str, *args: object, to: list[int]) -> Figures:
        """A mode of workload.h. `to` are the servers for a client that does not choose by itself."""
        raise NotImplementedError

    def leader(self) -> int:
        return wait_for('a leader', lambda: next((i for i in range(len(self.hosts)) if self.leads(i)), None), PATIENCE_S)

    def load(self, outstanding: int, seconds: float) -> Figures:
        warm = 1 + 12 * self.rtt_ms / 1e3  # TCP's slow start, and the first answers
        return self.client('load', outstanding, warm, seconds, to=[self.leader()])

    def failover_ms(self) -> float:
        """The leader is stopped, so that no connection breaks. Afterwards it goes on as a follower."""
        old = self.leader()
        try:
            return self.client('kill', int(signal.SIGSTOP), self.processes[old].pid,
                               to=[i for i in range(len(self.hosts)) if i != old])['failover_ms']
        finally:
            self.processes[old].send_signal(signal.SIGCONT)
            wait_for('the old leader to step down', lambda: not self.leads(old) or None)


class Ours(Side):
    """Members of kv_node."""

    def __init__(self, b: Bench, wan: Wan, n: int, rtt_ms: float, **env: str) -> None:
        self.env = {'KV_NET': wan.ip['m0'].rpartition('.')[0], **env}
        self.contacts = wan.run('desk', *b.command('kv_load', 'addresses', n, PORT), env=self.env).out.split()
        super().__init__(b, wan, n, rtt_ms)

    def start(self, i: int) -> subprocess.Popen[str]:
        host = self.hosts[i]
        return self.wan.start(host, *self.b.command('kv_node', host, i, len(self.hosts), PORT, 'found'), env=self.env)

    def status(self, i: int) -> dict[str, Any]:
        return component_status(self.wan, self.b.coalition, self.hosts[i], self.contacts[i])

    def leads(self, i: int) -> bool:
        status = self.status(i)
        return status.get('state') == 'leading' and bool(status['settled'])

    def term(self) -> int:
        return max(int(self.status(i)['term']) for i in range(len(self.hosts)))

    def client(self, mode: str, *args: object, to: list[int] | None = None, **env: str) -> Figures:
        return measure(self.wan, 'desk', *self.b.command('kv_load', mode, len(self.hosts), PORT, *args), env=self.env | env)


class Etcd(Side):
    """Without TLS, and tuned as its manual says: a heartbeat of one round trip, and an election timeout of ten."""

    def url(self, i: int, port: int) -> str:
        return f'http://{self.wan.ip[self.hosts[i]]}:{port}'

    def start(self, i: int) -> subprocess.Popen[str]:
        if not shutil.which('etcd'):
            raise Skip('etcd is missing; `make bench` provides it')
        host, client, peer, beat = self.hosts[i], self.url(i, PORT), self.url(i, PORT + 1), max(100, round(self.rtt_ms))
        cluster = ','.join(f'{name}={self.url(k, PORT + 1)}' for k, name in enumerate(self.hosts))
        return self.wan.start(host, 'etcd', '--name', host, '--data-dir', host, '--initial-cluster', cluster,
                              '--listen-client-urls', client, '--advertise-client-urls', client,
                              '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer,
                              '--heartbeat-interval', beat, '--election-timeout', 10 * beat, '--log-level', 'error')

    def leads(self, i: int) -> bool:
        ran = self.wan.run(self.hosts[i], 'etcdctl', '--endpoints', self.url(i, PORT), 'endpoint', 'status', '-w', 'json',
                           env={'ETCDCTL_API': '3'})
        return ran.status == 0 and any(node['Status'].get('leader') == node['Status']['header']['member_id']
                                       for node in json.loads(ran.out))

    def client(self, mode: str, *args: object, to: list[int]) -> Figures:
        servers = ','.join(f'{self.wan.ip[self.hosts[i]]}:{PORT}' for i in to)
        return measure(self.wan, 'desk', *self.b.command('etcd_load', mode, servers, *args))
