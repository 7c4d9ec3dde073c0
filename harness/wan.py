"""Hosts that are far apart, on one machine. Each is a network namespace, and test/wire carries their IP packets, so
TCP's handshake, slow start and retransmission are the kernel's own. No host has a way to any other network.

    with Wan(wire, 'a b gateway desk', rtt_ms=160) as wan:       # wire: the path of test/wire/wire
        wan.path('a', '*', rtt_ms=400, jitter_ms=40, loss=0.01)  # both directions
        wan.line('desk', mbit=10)
        wan.behind('gateway', 'c')                               # NAT; later wan.forget('gateway')
        env = wan.proxy('gateway')                               # for a host behind(..., nat=False)
        wan.run('desk', program, 'get', 'far.toml', 'key')

Without root, /dev/net/tun, iproute2 or (for NAT) nftables it raises tap.Missing, and a test says "skipped".
"""
import contextlib
import ctypes
import os
import select
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple, Self

from apart import CLONE_NEWNET
from tap import PATIENCE, Missing
from wire_bed import Tool, Wire

PROXY_PORT = 3128
NAT = '''table ip nat {
    chain out { type nat hook postrouting priority srcnat; oifname wire masquerade; }
    chain into { type nat hook prerouting priority dstnat; }
    chain known { type filter hook forward priority filter; }
}'''


class Ran(NamedTuple):
    status: int
    out: str
    err: str
    seconds: float


def need(*programs: str) -> None:
    for program in programs:
        if not shutil.which(program):
            raise Missing(f'{program} is not installed (apt install iproute2 nftables util-linux)')


class Wan:
    """`hosts` are public, at most 16, and `ip` has their addresses. `dir` is the folder in which all commands run.

    offload: TCP hands over 64 KiB at once. Bulk above some 100 Mbit/s needs it; loss and lines are wrong with it."""

    def __init__(self, wire: str | Path, hosts: str, rtt_ms: float, jitter_ms: float = 0, loss: float = 0,
                 offload: bool = False, seed: int = 1) -> None:
        if os.geteuid() != 0:
            raise Missing('hosts in namespaces need root')
        need('ip', 'nsenter', 'setpriv', 'unshare')
        self.public = hosts.split()
        self.proxied: list[str] = []  # HOST:PORT of every request to a proxy
        self._children: list[subprocess.Popen[Any]] = []
        self._restarts: dict[str, int] = {}  # of each gateway
        with contextlib.ExitStack() as undo:
            self._wire = Wire(str(wire), len(self.public), seed, offload)
            undo.callback(self._wire.close)
            with contextlib.suppress(PermissionError):  # its lateness would count as delay
                os.setpriority(os.PRIO_PROCESS, self._wire.process.pid, -10)
            self.ip: dict[str, str] = {host: node[0] for host, node in zip(self.public, self._wire.nodes)}
            self._namespace: dict[str, str] = {host: node[1] for host, node in zip(self.public, self._wire.nodes)}
            memory = '/dev/shm' if os.access('/dev/shm', os.W_OK) else None  # the disk is not the subject
            self.dir = Path(undo.enter_context(tempfile.TemporaryDirectory(prefix='coalition-wan-', dir=memory)))
            for host in self.public:
                self.sh(host, 'ip link set wire txqueuelen 10000; ip route add default dev wire')
            self._wire.tell(f'set * * queue={256 << 20}')
            self.path('*', '*', rtt_ms, jitter_ms, loss)
            self._undo = undo.pop_all()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: Any) -> None:
        for child in self._children:
            child.kill()
            child.communicate()
        self._undo.__exit__(*error)  # close() would hide a Ctrl-C behind the failure of the wire, which it ends too

    # The network

    def _numbers(self, hosts: str) -> list[int]:
        return [self.public.index(host) for host in (self.public if hosts == '*' else hosts.split())]

    def _set(self, some: str, others: str, rule: str, both: bool) -> None:
        for a in self._numbers(some):
            for b in self._numbers(others):
                self._wire.tell(f'set {a} {b} {rule}')
                if both:
                    self._wire.tell(f'set {b} {a} {rule}')

    def path(self, some: str, others: str, rtt_ms: float, jitter_ms: float = 0, loss: float = 0) -> None:
        """Between public hosts; '*' is all. Each way a packet takes half of rtt_ms, give or take jitter_ms, and
        overtakes none; `loss` is the share that is dropped."""
        least_us = max(0, round((rtt_ms / 2 - jitter_ms) * 1e3))
        self._set(some, others, f'delay={least_us} jitter={round(jitter_ms * 2e3)} loss={round(loss * 1e6)}', True)

    def cut(self, some: str, others: str, cut: bool = True, both: bool = True) -> None:
        """Packets vanish without a reset, also those on their way. both=False: only those from `some`."""
        self._set(some, others, f'cut={cut:d}', both)

    def line(self, hosts: str, mbit: float, queue_ms: float = 100) -> None:
        """Each host's access line, in each direction; 0 lifts the limit."""
        for i in self._numbers(hosts):
            self._wire.tell(f'line {i} {round(mbit * 1e6 / 8)} {round(queue_ms * 1e3)}')

    def behind(self, gateway: str, host: str, nat: bool = True) -> None:
        """Adds a host to the private network of a public one. The gateway's first host decides whether it
        masquerades, or with nat=False forwards nothing."""
        lan = self._lan(gateway)
        if gateway not in self._restarts:
            self._restarts[gateway] = 0
            self.sh(gateway, f'ip link add lan up type bridge; ip address add {lan}.1/24 dev lan;'
                             f'echo {nat:d} >/proc/sys/net/ipv4/ip_forward')
            if nat:
                self._nft(gateway, NAT)
                self.forget(gateway)
        holder = Tool('unshare', '--net', 'sh', '-c', 'echo ready; exec cat')
        self._undo.callback(holder.close)
        number = len(self.ip) + 1
        self.ip[host], self._namespace[host] = f'{lan}.{number}', f'/proc/{holder.process.pid}/ns/net'
        self.sh(gateway, f'ip link add port{number} master lan up type veth peer name eth0 netns {holder.process.pid}')
        self.sh(host, f'ip link set lo up; ip link set eth0 up; ip address add {self.ip[host]}/24 dev eth0;'
                      f'ip route add default via {lan}.1')

    def _lan(self, gateway: str) -> str:
        return f'10.98.{self.public.index(gateway)}'

    def _nft(self, gateway: str, rules: str) -> None:
        need('nft')
        p = subprocess.run(self.command(gateway, 'nft', '-f', '-'), input=rules, capture_output=True, text=True)
        if p.returncode != 0:
            raise Missing(f'nftables cannot do NAT here: {p.stderr.strip()}')

    def forget(self, gateway: str) -> None:
        """The NAT drops the packets of all present connections without a word. New ones work."""
        self._restarts[gateway] += 1
        mark = self._restarts[gateway]
        self._nft(gateway, f'flush chain ip nat known; add rule ip nat known ct state new ct mark set {mark};'
                           f'add rule ip nat known ct mark != {mark} drop')

    def forward(self, gateway: str, port: int, host: str, to_port: int) -> None:
        """Forwards a public port to a host behind the NAT, for connections from outside only (no hairpin)."""
        self._nft(gateway, f'add rule ip nat into iifname wire tcp dport {port} dnat to {self.ip[host]}:{to_port}')

    def proxy(self, gateway: str) -> dict[str, str]:
        """Serves HTTP CONNECT to the gateway's private network. Returns the variables that name the proxy."""
        address = f'{self._lan(gateway)}.1'
        with self.inside(gateway):  # a thread stays in the namespace in which it was started
            listener = socket.create_server((address, PROXY_PORT))
            threading.Thread(target=self._accept, args=(listener,), daemon=True).start()
        self._undo.callback(listener.shutdown, socket.SHUT_RDWR)
        url = f'http://{address}:{PROXY_PORT}'
        names = {'https_proxy': url, 'all_proxy': url, 'no_proxy': ''}
        return names | {name.upper(): value for name, value in names.items()}

    def _accept(self, listener: socket.socket) -> None:
        with listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._tunnel, args=(listener.accept()[0],), daemon=True).start()

    def _tunnel(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError, ValueError), client.makefile('rb', buffering=0) as request:
            method, target, _ = request.readline().decode().split()
            while request.readline().strip():
                pass
            self.proxied.append(target)
            host, _, port = target.rpartition(':')
            if method != 'CONNECT' or host not in self.ip.values():
                client.sendall(b'HTTP/1.1 403 Forbidden\r\n\r\n')
                return
            with socket.create_connection((host, int(port))) as server:
                client.sendall(b'HTTP/1.1 200 OK\r\n\r\n')
                other = {client: server, server: client}
                for end in other:
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while True:
                    for end in select.select(list(other), [], [])[0]:
                        if not (data := end.recv(1 << 16)):
                            return
                        other[end].sendall(data)

    # Processes

    @contextlib.contextmanager
    def inside(self, host: str) -> Iterator[None]:
        """This thread is on that host for the time of a block. A socket that it makes stays there."""
        libc = ctypes.CDLL(None, use_errno=True)
        with open('/proc/thread-self/ns/net', 'rb') as here, open(self._namespace[host], 'rb') as there:
            if libc.setns(there.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), 'setns')
            try:
                yield
            finally:
                libc.setns(here.fileno(), CLONE_NEWNET)

    def command(self, host: str, *words: object) -> list[str]:
        return ['nsenter', f'--net={self._namespace[host]}', '--', *map(str, words)]

    @staticmethod
    def _environment(more: Mapping[str, str] | None) -> dict[str, str]:
        """This machine's own proxy is out of every host's reach."""
        return {name: value for name, value in os.environ.items() if not name.lower().endswith('_proxy')} | dict(more or {})

    def sh(self, host: str, script: str) -> None:
        subprocess.run(self.command(host, 'sh', '-ec', script), check=True)

    def run(self, host: str, *words: object, env: Mapping[str, str] | None = None, timeout: float = 2 * PATIENCE) -> Ran:
        """Runs a command to its end. It must not crash."""
        began = time.monotonic()
        p = subprocess.run(self.command(host, *words), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                           cwd=self.dir, env=self._environment(env), timeout=timeout)
        assert p.returncode >= 0 and 'Sanitizer' not in p.stderr, (words, p.returncode, p.stderr)
        return Ran(p.returncode, p.stdout, p.stderr, time.monotonic() - began)

    def start(self, host: str, *words: object, env: Mapping[str, str] | None = None,
              piped: bool = False) -> subprocess.Popen[str]:
        """Starts a process that ends with the block, or with this thread. Its output goes to log(host), except that
        `piped` gives its standard input and output to the caller."""
        with open(self.dir / f'{host}.log', 'ab') as log:
            child = subprocess.Popen(self.command(host, 'setpriv', '--pdeathsig', 'KILL', *words),
                                     stdin=subprocess.PIPE if piped else subprocess.DEVNULL,
                                     stdout=subprocess.PIPE if piped else log, stderr=log, text=True, cwd=self.dir,
                                     env=self._environment(env))
        self._children.append(child)
        return child

    def log(self, host: str) -> str:
        return (self.dir / f'{host}.log').read_text(errors='replace')
