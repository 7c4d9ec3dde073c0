"""Lists and claims through the door, on a young board and on one in long use."""
import contextlib
import json
import statistics
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator

from harness import Bench, Figures
from servers import Up

CALLS, READY = 30, 100


class Door:
    """An MCP client on stdio, with a HOME of its own."""

    def __init__(self, b: Bench, run: Path) -> None:
        self.home, self.acts = run.parent / 'reader', 0
        subprocess.run([b.coalition, 'agent', 'new', 'reader', '-o', self.home], check=True, capture_output=True)
        (self.home / 'mandate.toml').write_text(
            'may = { take_task = "9999/h", finish_task = "9999/h", post_task = "9999/h" }\n')
        self.process = subprocess.Popen([b.coalition, 'mcp', run, '--home', self.home, '--timeout', '60'],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.rpc('initialize', protocolVersion='2025-11-25', capabilities={}, clientInfo={'name': 'bench', 'version': '1'})
        self.first_ms = self.timed('tasks', state='ready')[0]

    def rpc(self, method: str, **params: Any) -> Any:
        assert self.process.stdin and self.process.stdout
        print(json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params}), file=self.process.stdin, flush=True)
        return next(m['result'] for m in map(json.loads, self.process.stdout) if 'id' in m)

    def timed(self, tool: str, **arguments: Any) -> tuple[float, Any]:
        began = time.monotonic()
        answer = self.rpc('tools/call', name='coalition_' + tool, arguments=arguments)['structuredContent']
        if 'error' in answer:
            raise RuntimeError(f'{tool}: {answer["error"]}')
        return 1000 * (time.monotonic() - began), answer

    def list_ms(self, state: str) -> float:
        return statistics.median(self.timed('tasks', state=state)[0] for _ in range(CALLS))

    def claim_ms(self) -> float:
        """It then finishes the task and posts another, so the backlog keeps its size."""
        self.acts += 1
        ms, taken = self.timed('take_task', once=str(self.acts))
        self.timed('finish_task', once=str(self.acts), task=taken['task'], result='done')
        self.timed('post_task', once=str(self.acts), text=taken['untrusted'])
        return ms

    def measure(self) -> Figures:
        return {'ready': self.list_ms('ready'), 'done': self.list_ms('done'), 'first': self.first_ms,
                'claim': statistics.median(self.claim_ms() for _ in range(CALLS))}


@contextlib.contextmanager
def in_use(b: Bench, agents: int, finished: int) -> Iterator[Door]:
    """A door to a board whose agents stay linked, each holding a task."""
    file = b.dir / 'backlog.toml'
    file.write_text('schema_version = 1\nkind = "organism"\nname = "board"\ntrust = "all"\n[content]\ntype = "board"\n')
    with Up(b, file) as up, subprocess.Popen(b.command('backlog_bench', up.run, agents, finished, READY),
                                             stdout=subprocess.PIPE) as crowd:
        try:
            if not (crowd.stdout and crowd.stdout.readline()):
                raise RuntimeError('backlog_bench failed')
            door = Door(b, up.run)
            with door.process:
                yield door
        finally:
            crowd.terminate()


def rows_backlog(b: Bench) -> None:
    """A board keeps 65,536 tasks, so the oldest third of the 100,000 is forgotten."""
    with in_use(b, 200, 5000 if b.quick else 100_000) as old, in_use(b, 20, 1000) as young:
        rounds = b.alternate(old.measure, young.measure)
    b.compare('door, ms to list ready tasks: 100,000 done (65,000 kept), 200 agents; 1,000, 20', rounds, 'ready', '<= 2')
    b.compare('the same, ms to list done tasks', rounds, 'done', '<= 2')
    b.compare('the same, ms to claim a task', rounds, 'claim', '<= 2')
    b.compare("the same, ms of a new door's first list (no target)", rounds, 'first', '>= 0')
