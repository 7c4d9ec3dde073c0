"""What a claim and a host cost once a society has a long history."""
import itertools
import json
import os
import re
import socket
import subprocess
import time
from pathlib import Path
from typing import Any

import mcp_client
from harness import Bench, Figures
from rows.tasks import backlog
from servers import Servers, wait_for

OPEN = 1000
FILE_MB = 25


def loopback_bytes() -> int:
    return int(re.findall(r'lo:\s*(\d+)', Path('/proc/net/dev').read_text())[0])


def memory_mb(pid: int) -> float:
    return int(re.findall(r'RssAnon:\s*(\d+)', Path(f'/proc/{pid}/status').read_text())[0]) * 1024 / 1e6


class OldSociety(Servers):
    """One host with default settings."""

    def run(self, *words: str) -> bytes:
        return subprocess.run([self.bench.coalition, *words], cwd=self.dir, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL).stdout

    def start(self) -> None:
        with socket.create_server(('127.0.0.1', 0)) as free:
            port = free.getsockname()[1]
        self.run('society', 'new', 'team', '--at', f'127.0.0.1:{port}')
        self.spawn([self.bench.coalition, 'host', 'start', '--unsupervised', str(self.dir / 'team')])
        self.host, self.names = self.processes[-1], (f'agent{i}' for i in itertools.count())
        wait_for('the host', lambda: 'ready' in (self.dir / 'log').read_text() or None)
        self.importer = self.join()

    def join(self) -> str:
        name = next(self.names)
        self.run('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', name)
        mandate = self.dir / name / 'mandate.toml'
        mandate.write_text(re.sub(r'"\d+/h"', '"9999/h"', mandate.read_text()))
        return name

    def add_tasks(self, first: int, count: int, status: str) -> None:
        with (self.dir / 'issues.jsonl').open('w') as file:
            for task in itertools.islice(backlog(first + count), first, None):
                task.update(status=status, dependencies=[])
                print(json.dumps(task), file=file)
        self.run('agent', 'import', self.importer, 'issues.jsonl', '--yes')

    def attach(self, megabytes: int) -> None:
        name = self.join()
        (self.dir / name / 'outbox').mkdir(exist_ok=True)
        for _ in range(megabytes // FILE_MB):
            (self.dir / name / 'outbox/file.bin').write_bytes(os.urandom(FILE_MB * 1_000_000))
            self.run('agent', 'do', name, 'attach', '--path', 'file.bin', '--public', '--timeout', '120')
        self.run('agent', 'stop', name)

    def wait_until_idle(self) -> None:
        """The host archives in the background."""
        def is_idle() -> bool | None:
            before = self.cpu_seconds()[0]
            time.sleep(2)
            return self.cpu_seconds()[0] - before < 0.05 or None

        subprocess.run([self.bench.coalition, 'agent', 'stop', self.importer], cwd=self.dir, capture_output=True)
        wait_for('an idle host', is_idle, 600)

    def first_claim(self) -> Figures:
        """Of a new member, from the start of its gateway until the host is idle again."""
        name = self.join()
        self.wait_until_idle()
        before = loopback_bytes()
        gateway: subprocess.Popen[Any]
        with subprocess.Popen([self.bench.coalition, 'agent', 'run', name], cwd=self.dir, stderr=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL) as gateway:
            try:
                wait_for('the gateway', lambda: (self.dir / name / 'door.sock').exists() or None)
                with subprocess.Popen([self.bench.coalition, 'mcp', '--home', name, '--timeout', '60'], cwd=self.dir,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
                    mcp_client.call(client, 'take_task')
                    self.wait_until_idle()
                    return {'moved': (loopback_bytes() - before) / 1e6, 'gateway': memory_mb(gateway.pid), 'host': memory_mb(self.host.pid)}
            finally:
                gateway.terminate()


def rows_growth(b: Bench) -> None:
    """Nothing else may use the loopback device meanwhile."""
    ended, attached = (5000, 50) if b.quick else (40_000, 1000)
    more = ended if b.quick else 9 * ended
    with OldSociety(b) as society:
        society.add_tasks(0, OPEN, 'open')
        society.add_tasks(OPEN, ended, 'closed')
        society.attach(attached)
        first = society.first_claim()
        b.limit("a new gateway's first claim, 1,000 open and 40,000 ended tasks, MB moved", [first['moved']], 1)
        b.limit("that gateway's memory, MB", [first['gateway']], 25)
        b.limit("the host's memory with those tasks and 1 GB of attachments, MB", [first['host']], 150)
        society.add_tasks(OPEN + ended, more, 'closed')
        later = society.first_claim()
        b.limit('with 400,000 ended tasks: the first claim, MB moved', [later['moved']], 1)
        b.limit("that gateway's memory, MB", [later['gateway']], 25)
        b.limit("the host's memory for each further task, bytes", [(later['host'] - first['host']) * 1e6 / more], 250)
