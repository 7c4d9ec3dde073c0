"""Our servers that rows measure. Each runs on loopback for the length of a `with` block."""
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, TypeVar

from harness import Bench, Figures, Skip

MEMBERS = 3
BASE_PORT = 23700
WARM_S = 0.7
T = TypeVar('T')
S = TypeVar('S', bound='Servers')


def wait_for(what: str, condition: Callable[[], T | None], seconds: float = 60) -> T:
    """Polls until the condition returns something other than None."""
    deadline = time.monotonic() + seconds
    while (found := condition()) is None:
        if time.monotonic() > deadline:
            raise RuntimeError(f'waited {seconds} s for {what}')
        time.sleep(0.05)
    return found


class Servers:
    """The processes of one side, with a directory of their own."""

    def __init__(self, bench: Bench) -> None:
        self.bench = bench
        self.dir = Path(tempfile.mkdtemp(dir=bench.dir))
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self) -> None:
        raise NotImplementedError

    def __enter__(self: S) -> S:
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        for p in self.processes:
            p.kill()
        for p in self.processes:
            p.wait()
        shutil.rmtree(self.dir)

    def spawn(self, command: list[str], **env: str) -> None:
        if not shutil.which(command[0]):
            raise Skip(f'{command[0]} is missing; `make bench` provides it')
        with open(self.dir / 'log', 'ab') as log:
            self.processes.append(subprocess.Popen(command, env={**os.environ, **env}, stdin=subprocess.DEVNULL,
                                                   stdout=log, stderr=log))

    def pids(self) -> str:
        return ' '.join(str(p.pid) for p in self.processes)

    def cpu_seconds(self) -> list[float]:
        stats = [Path(f'/proc/{p.pid}/stat').read_text().rpartition(')')[2].split() for p in self.processes]
        return [(int(s[11]) + int(s[12])) / os.sysconf('SC_CLK_TCK') for s in stats]

    def mib(self, kind: str) -> list[float]:
        """Memory of each process: Pss or Private_Dirty."""
        texts = [Path(f'/proc/{p.pid}/smaps_rollup').read_text() for p in self.processes]
        return [int(re.findall(rf'^{kind}:\s+(\d+)', text, re.M)[0]) / 1024 for text in texts]


class Committee(Servers):
    """Members of kv_node: the substrate's raw commits."""

    program = 'kv_node'

    def __init__(self, bench: Bench, groups: int = 1, members: int = MEMBERS, **env: str) -> None:
        super().__init__(bench)
        self.groups, self.members, self.env = groups, members, env
        self.addresses = subprocess.check_output(bench.command('kv_load', 'addresses', members, BASE_PORT),
                                                 text=True).split()

    def start(self) -> None:
        for i in range(self.members):
            self.start_member(i)
        self.client('start')

    def start_member(self, i: int) -> None:
        self.spawn(self.bench.command(self.program, self.dir / f'n{i}', i, self.members, BASE_PORT, 'found',
                                      self.groups), **self.env)

    def client(self, mode: str, *args: object, **env: str) -> Figures:
        return self.bench.run('kv_load', mode, self.members, BASE_PORT, *args, PIDS=self.pids(), **self.env | env)

    def start_client(self, mode: str, *args: object, **env: str) -> subprocess.Popen[str]:
        """The same without waiting, and without its figures."""
        return subprocess.Popen(self.bench.command('kv_load', mode, self.members, BASE_PORT, *args),
                                env=os.environ | self.env | env, stdout=subprocess.DEVNULL, text=True)

    def load(self, outstanding: int, value_bytes: int = 128) -> Figures:
        """rate, p50_us, p99_us and srv_cpu_us_per_op of a closed loop."""
        return self.client('load', outstanding, WARM_S, self.bench.seconds, value_bytes, self.groups)

    def status(self, i: int) -> dict[str, Any]:
        """What member i says of its first component; empty if it does not answer."""
        out = subprocess.run([self.bench.coalition, 'status', '--node', self.addresses[i], '--json'],
                             capture_output=True, text=True, timeout=30).stdout
        nodes = json.loads(out).get('nodes', [])
        return next((component for node in nodes for component in node.get('components', [])), {})

    def leader(self) -> int:
        return wait_for('a leader', lambda: next(
            (i for i in range(self.members) if self.status(i).get('state') == 'leading'), None))

    def failover(self, signo: signal.Signals) -> Figures:
        return self.client('kill', int(signo), self.processes[self.leader()].pid)


def on_raft(bench: Bench, text: str) -> Path:
    """Writes the file of one organism or one module with trust = "all", as the raw committee has it."""
    stated, modules = re.subn(r'(?m)^\[(almanac|chronicle)\]$', r'\g<0>\ntrust = "all"', text)
    file = bench.dir / 'on-raft.toml'
    file.write_text(stated if modules else 'trust = "all"\n' + text)
    return file


class Up(Servers):
    """`coalition up` with these arguments, and no journal, whose cost has rows of its own.
    `run` is its directory, and `ready` the event of that name.
    `program` starts an organism's own program instead."""

    def __init__(self, bench: Bench, *args: object, program: Sequence[str] = ()) -> None:
        super().__init__(bench)
        self.args, self.run = args, self.dir / 'run'
        self.program = program or [bench.coalition]
        self.member_pids: list[int] = []

    def start(self) -> None:
        p = subprocess.Popen([*self.program, 'up', *map(str, self.args), '--no-journal', '--dir', str(self.run), '--json'],
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self.processes.append(p)
        for line in p.stdout or []:
            self.ready = json.loads(line)
            if self.ready.get('event') == 'started':
                self.member_pids.append(self.ready['pid'])
            elif self.ready.get('event') == 'ready':
                return
        raise RuntimeError(f'coalition up ended with {p.wait()}')

    def __exit__(self, *_: object) -> None:
        for p in self.processes:
            p.terminate()
            p.communicate(timeout=60)
        super().__exit__()
