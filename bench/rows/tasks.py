"""A society's backlog of 10,000 tasks: import, search, lists and the gateway's memory."""
import json
import random
import re
import socket
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import mcp_client
from harness import ROOT, Bench, Figures
from servers import Servers, wait_for

CALLS = 21
QUERIES = 'keystore', 'snapshot', 'certificate roster'


def backlog(count: int) -> Iterator[dict[str, Any]]:
    """Beads records cut from the manual. As in real backlogs the median text has 639 bytes and the 90th percentile 3,200;
    half have a parent, 40 % a blocker and a quarter a comment. Half are open, which is more than usual and costs more."""
    chance = random.Random(1)
    prose = ' '.join(page.read_text() for page in sorted((ROOT / 'docs').rglob('*.md')))

    def text(median: int, sigma: float = 1.26) -> str:
        start = chance.randrange(len(prose) - 40_000)
        return prose[start:start + min(39_106, 1 + int(median * chance.lognormvariate(0, sigma)))]

    for i in range(count):
        links = [(i - i % 10, 'parent-child')] * (i % 2) + [(i - 1, 'blocks')] * (i % 10 > 5)
        yield {'id': f'bd-{i}', 'title': ' '.join(['Fix', *text(50, 0.2).split()]), 'description': text(590),
               'status': 'open' if i // 10 % 2 else 'closed', 'priority': chance.choice([0, 1, 3, 4] + [2] * 8),
               'dependencies': [{'issue_id': f'bd-{i}', 'depends_on_id': f'bd-{to}', 'type': kind} for to, kind in links],
               'comments': [{'author': 'bench', 'text': 'See ' + text(200)}] * (i % 4 == 0)}


def elapsed_ms(work: Callable[[], object]) -> float:
    began = time.perf_counter()
    work()
    return 1000 * (time.perf_counter() - began)


class Society(Servers):
    """One host, and an agent that has imported a backlog and has an MCP client."""

    def __init__(self, bench: Bench, count: int) -> None:
        super().__init__(bench)
        self.count = count

    def run(self, *words: str) -> bytes:
        return subprocess.run([self.bench.coalition, *words], cwd=self.dir, check=True, stdin=subprocess.DEVNULL, capture_output=True).stdout

    def start(self) -> None:
        with socket.create_server(('127.0.0.1', 0)) as free:
            port = free.getsockname()[1]
        self.run('society', 'new', 'team', '--at', f'127.0.0.1:{port}')
        self.spawn([self.bench.coalition, 'host', 'start', '--unsupervised', str(self.dir / 'team')])
        wait_for('the host', lambda: 'ready' in (self.dir / 'log').read_text() or None)
        self.run('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann')
        (self.dir / 'ann/mandate.toml').write_text('[may]\nimport = "9/h"\npost_task = "9999/h"\ntake_task = "9/h"\n')
        self.spawn([self.bench.coalition, 'agent', 'run', str(self.dir / 'ann')])
        self.gateway = self.processes[-1]
        wait_for('the gateway', lambda: (self.dir / 'ann/door.sock').exists() or None)
        (self.dir / 'issues.jsonl').write_text(''.join(json.dumps(task) + '\n' for task in backlog(self.count)))
        self.import_s = elapsed_ms(lambda: self.run('agent', 'import', 'ann', 'issues.jsonl')) / 1000
        (self.dir / 'export.jsonl').write_bytes(self.run('agent', 'export', 'ann'))
        self.client = subprocess.Popen([self.bench.coalition, 'mcp', '--home', 'ann', '--timeout', '60'], cwd=self.dir,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.processes.append(self.client)
        self.call('take_task')
        if self.call('tasks', query='fix')['total'] != self.count:
            raise RuntimeError('a search for a word of every title missed some')

    def call(self, tool: str, **arguments: object) -> Any:
        return mcp_client.call(self.client, tool, **arguments)

    def lists(self) -> Figures:
        def post_and_list() -> None:
            self.call('post_task', text='One more')
            self.call('tasks')

        return {'list': statistics.median(elapsed_ms(lambda: self.call('tasks')) for _ in range(CALLS)),
                'busy': statistics.median(elapsed_ms(post_and_list) for _ in range(CALLS))}

    def searches(self) -> Figures:
        return {query: statistics.median(elapsed_ms(lambda: self.call('tasks', query=query)) for _ in range(CALLS)) for query in QUERIES}

    def greps(self) -> Figures:
        """grep at its fastest: in the C locale, only counting, and only the first word."""
        def grep(word: str) -> None:
            subprocess.run(['grep', '-ic', word, self.dir / 'export.jsonl'], env={'LC_ALL': 'C'}, check=True, capture_output=True)

        return {query: statistics.median(elapsed_ms(lambda: grep(query.split()[0])) for _ in range(CALLS)) for query in QUERIES}

    def peak_mb(self) -> float:
        return int(re.findall(r'VmHWM:\s*(\d+)', Path(f'/proc/{self.gateway.pid}/status').read_text())[0]) * 1024 / 1e6


def rows_tasks(b: Bench) -> None:
    with Society(b, 2000 if b.quick else 10_000) as large, Society(b, 1000) as small:
        b.limit('importing 10,000 tasks, s', [large.import_s], 60)
        rounds = b.alternate(large.searches, large.greps)
        for query in QUERIES:
            b.compare(f'ms to search them for "{query}", against grep -i', rounds, query, '<= 3')
        rounds = b.alternate(large.lists, small.lists)
        b.compare('ms to list the open ones, against a backlog of 1,000', rounds, 'list', '<= 2')
        b.compare('the same, ms to post one and list', rounds, 'busy', '<= 2')
        b.limit("the gateway's peak memory after all that and an export, MB", [large.peak_mb()], 100)
