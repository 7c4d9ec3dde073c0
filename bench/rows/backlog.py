"""Lists and claims through the door, on a young board and on one in long use."""
import json
import statistics
import subprocess
import time
from pathlib import Path
from typing import Any

from harness import Bench, Figures
from servers import Up

CALLS, READY = 40, 100


class Door:
    """An MCP client on stdio, with a HOME of its own."""

    def __init__(self, b: Bench, run: Path) -> None:
        self.b, self.home = b, run.parent / 'reader'
        subprocess.run([b.coalition, 'agent', 'new', 'reader', '-o', self.home], check=True, capture_output=True)
        (self.home / 'mandate.toml').write_text('may = { take_task = "9999/h", finish_task = "9999/h" }\n')
        self.process = subprocess.Popen([b.coalition, 'mcp', run, '--home', self.home, '--timeout', '60'],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.rpc('initialize', protocolVersion='2025-11-25', capabilities={}, clientInfo={'name': 'bench', 'version': '1'})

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
        times = []
        for i in range(CALLS):
            ms, taken = self.timed('take_task', once=f'take {i}')
            self.timed('finish_task', once=f'finish {i}', task=taken['task'], result='done')
            times.append(ms)
        return statistics.median(times)


def measure(b: Bench, agents: int, finished: int) -> Figures:
    file = b.dir / 'backlog.toml'
    file.write_text('schema_version = 1\nkind = "organism"\nname = "board"\n[content]\ntype = "board"\n')
    with Up(b, file) as up, subprocess.Popen(b.command('backlog_bench', up.run, agents, finished, READY),
                                             stdout=subprocess.PIPE) as crowd:
        try:
            if not (crowd.stdout and crowd.stdout.readline()):
                raise RuntimeError('backlog_bench failed')
            door = Door(b, up.run)
            with door.process:
                return {'first': door.timed('tasks', state='ready')[0], 'ready': door.list_ms('ready'),
                        'claim': door.claim_ms(), 'done': door.list_ms('done')}
        finally:
            crowd.terminate()


def rows_backlog(b: Bench) -> None:
    """A board keeps the newest 65,536 tasks, so of 100,000 that were finished about 65,200 are still there."""
    rounds = [(measure(b, 200, 5000 if b.quick else 100_000), measure(b, 20, 1000))]
    scale = 'after 100,000 finished tasks (the newest 65,536 are kept) of 200 agents, against 1,000 of 20'
    b.compare(f'door: ms to list ready tasks {scale}', rounds, 'ready', '<= 2')
    b.compare('door: ms to list done tasks, the same', rounds, 'done', '<= 2')
    b.compare('door: ms to claim a task, the same', rounds, 'claim', '<= 2')
    b.compare("door: ms of a new door's first list, the same (no target)", rounds, 'first', '>= 0')
