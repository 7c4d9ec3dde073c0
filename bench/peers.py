"""Other systems' servers: Debian's builds, and the newest, which `tools/outside install etcd nats` builds."""
import json
import os
import shutil
import signal
import socket
import subprocess
from collections.abc import Callable

from harness import ROOT, Bench, Figures, Skip
from servers import MEMBERS, WARM_S, Servers, wait_for

OUTSIDE = ROOT / 'build-deps' / 'outside'
# Debian's nats-server is not on a user's PATH.
ETCD = ['etcd', str(OUTSIDE / 'etcd' / 'bin' / 'etcd')]
NATS = [shutil.which('nats-server') or '/usr/sbin/nats-server', str(OUTSIDE / 'nats' / 'bin' / 'nats-server')]


def faster(b: Bench, name: str, programs: list[str], rate: Callable[[str], float]) -> str:
    """Debian's program or the newest, whichever has the higher rate in one trial. The trial is a row."""
    debian, newest = programs
    if not shutil.which(newest):
        b.no_row(f"{name}: the newest against Debian's", 'skipped: needs `tools/outside install etcd nats`')
        return debian
    old, new = rate(debian), rate(newest)
    b.row(f"{name}: the newest against Debian's", [(new, old)], '')
    return newest if new > old else debian


class Etcd(Servers):
    """Three nodes with fsync and without TLS. A node's peer port follows its client port."""

    def __init__(self, bench: Bench, *options: str, program: str = ETCD[0]) -> None:
        super().__init__(bench)
        self.options, self.program = options, program
        self.ports = [12379 + 100 * ETCD.index(program) + 10 * i for i in range(MEMBERS)]

    def start(self) -> None:
        cluster = ','.join(f'e{port}=http://127.0.0.1:{port + 1}' for port in self.ports)
        for port in self.ports:
            client, peer = f'http://127.0.0.1:{port}', f'http://127.0.0.1:{port + 1}'
            self.spawn([self.program, '--name', f'e{port}', '--data-dir', str(self.dir / str(port)),
                        '--listen-client-urls', client, '--advertise-client-urls', client,
                        '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer,
                        '--initial-cluster', cluster, '--log-level', 'error', *self.options])
        self.leader_port = wait_for('a leader of etcd', self.find_leader)

    def find_leader(self) -> int | None:
        p = subprocess.run(['etcdctl', '--endpoints', ','.join(f'127.0.0.1:{port}' for port in self.ports),
                            'endpoint', 'status', '-w', 'json'], env={**os.environ, 'ETCDCTL_API': '3'},
                           capture_output=True, text=True, timeout=60)
        for node in json.loads(p.stdout) if p.returncode == 0 else []:
            if node['Status'].get('leader') == node['Status']['header']['member_id']:
                return int(node['Endpoint'].rpartition(':')[2])
        return None

    def client(self, mode: str, *args: object, **env: str) -> Figures:
        """All clients go to the leader, as ours do; watchers spread over the nodes, as ours do."""
        others = [port for port in self.ports if port != self.leader_port and mode == 'watch']
        return self.bench.run('etcd_load', mode, ','.join(map(str, [self.leader_port, *others])), *args, PIDS=self.pids(), **env)

    def load(self, outstanding: int) -> Figures:
        return self.client('load', outstanding, WARM_S, self.bench.seconds)

    def failover(self, signo: signal.Signals) -> Figures:
        survivors = ','.join(str(port) for port in self.ports if port != self.leader_port)
        leader = self.processes[self.ports.index(self.leader_port)]
        return self.bench.run('etcd_load', 'kill', survivors, int(signo), leader.pid)


class Nats(Servers):
    """One server of NATS core, with TLS."""
    PORT = 14222

    def __init__(self, bench: Bench, program: str) -> None:
        super().__init__(bench)
        self.program = program

    def start(self) -> None:
        cert, key = str(self.dir / 'cert.pem'), str(self.dir / 'key.pem')
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=localhost',
                        '-keyout', key, '-out', cert], capture_output=True, check=True)
        self.spawn([self.program, '-a', '127.0.0.1', '-p', str(self.PORT), '--tls', '--tlscert', cert, '--tlskey', key])
        wait_for('nats-server', lambda: self.listens() or None)

    def listens(self) -> bool:
        with socket.socket() as s:
            return s.connect_ex(('127.0.0.1', self.PORT)) == 0

    def fan(self, subscribers: int, *rate: int) -> Figures:
        return self.bench.run('nats_fan', self.PORT, subscribers, 128, self.bench.seconds, *rate, PIDS=self.pids())


class JetStream(Servers):
    """Three of the newest NATS servers with a key-value store that they sync on each write, without TLS."""
    PORTS = [14322 + 10 * i for i in range(MEMBERS)]
    STORE = {'name': 'KV_bench', 'subjects': ['$KV.bench.>'], 'storage': 'file', 'num_replicas': MEMBERS,
             'max_msgs_per_subject': 1, 'discard': 'new', 'allow_direct': True, 'deny_delete': True}

    def start(self) -> None:
        if not shutil.which(NATS[-1]):
            raise Skip('needs `tools/outside install nats`; the JetStream of Debian 12 cannot sync each write')
        routes = ', '.join(f'"nats://127.0.0.1:{port + 1}"' for port in self.PORTS)
        for port in self.PORTS:
            config = self.dir / f'{port}.conf'
            config.write_text(f'server_name: n{port}\nlisten: "127.0.0.1:{port}"\n'
                              f'jetstream {{ store_dir: {json.dumps(str(self.dir / str(port)))}, sync_interval: always }}\n'
                              f'cluster {{ name: bench, listen: "127.0.0.1:{port + 1}", routes: [{routes}] }}\n')
            self.spawn([NATS[-1], '-c', str(config)])
        self.leader_port = wait_for('a leader of the store', self.create)

    def create(self) -> int | None:
        """Creates the store unless it is there, and returns its leader's port once it has one."""
        body = json.dumps(self.STORE)
        try:
            with socket.create_connection(('127.0.0.1', self.PORTS[0]), timeout=2) as s, s.makefile() as lines:
                s.sendall(f'CONNECT {{"verbose":false}}\r\nSUB r 1\r\n'
                          f'PUB $JS.API.STREAM.CREATE.KV_bench r {len(body)}\r\n{body}\r\n'.encode())
                answer = json.loads(next((line for line in lines if line.startswith('{')), '{}'))
        except OSError:
            return None
        leader = answer.get('cluster', {}).get('leader')
        return int(leader.removeprefix('n')) if leader else None

    def client(self, mode: str, *args: object, **env: str) -> Figures:
        return self.bench.run('jetstream_load', mode, self.leader_port, *args, PIDS=self.pids(), **env)
