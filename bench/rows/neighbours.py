"""Two modules share four nodes. One is flooded with slow rules, and the other's writes are timed."""
import os
import re
import subprocess
from unittest import mock

from harness import ROOT, Bench, Figures, figures
from rows.organisms import build_module, installed_tools
from servers import BASE_PORT, Servers, wait_for

HOSTS, CALLERS, ENTRIES, FILL = 4, 64, 100_000, 10_000
RULES = {'succeed': 1, 'fail': 2, 'loop': 3}  # the commands of neighbour_organism.c; skips pause the others, so loops come last
SECONDS = 10


class Hosts(Servers):
    """Each runs the organisms `calm` and `flooded` in one node, with majority trust."""

    def __init__(self, bench: Bench) -> None:
        super().__init__(bench)
        self.started: list[str] = []

    def tool(self, *words: object, check: bool = True) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([self.bench.coalition, *map(str, words)], cwd=self.dir, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, check=False)
        if check and done.returncode != 0:
            raise RuntimeError(f'coalition {words[0]}: {done.stderr.strip()}')
        return done

    def await_organism(self, name: str) -> None:
        wait_for(name, lambda: self.tool('call', f'{name}.toml', 'put', '{"n": 0}', check=False).returncode == 0 or None)

    def start(self) -> None:
        code = build_module(self.bench, ROOT / 'bench/neighbour_organism.c').split('"')[1]
        module = (self.bench.dir / 'kv.wasm').rename(self.dir / 'neighbour.wasm')
        nodes = [f'n{i}' for i in range(HOSTS)]
        for i, node in enumerate(nodes):
            said = self.tool('host', 'init', f'127.0.0.1:{BASE_PORT + i}', '--name', node, '--dir', node).stdout
            (self.dir / f'{node}.host').write_text(re.findall(r'.*[0-9a-f]{64}@.*\n', said)[0])
        self.tool('key', 'new', 'operator.key')
        common = ['--key', 'operator.key', '--hosts', *(f'{node}.host' for node in nodes)]
        for name in 'calm', 'flooded':
            self.tool('compose', 'organism', name, module, '--admit', 'all', *common, '-o', f'{name}.toml')
            self.tool('deploy', f'{name}.toml', '--component', name, '--key', 'operator.key', '-o', f'{name}.deployment')
        self.tool('compose', 'coalition', 'all', 'calm.toml', 'flooded.toml', '--module', 'atlas', *common, '-o', 'all.json')
        for node in nodes:
            self.started.append(node)
            self.tool('host', 'start', 'all.json', '--dir', node, '--no-systemd', '--no-journal', '--timeout', 1, '--accept-code', code)
        self.await_organism('calm')
        self.await_organism('flooded')
        for _ in range(ENTRIES // FILL):
            self.tool('call', 'flooded.toml', 'fill', f'{{"n": {FILL}}}', '--timeout', 60)

    def __exit__(self, *_: object) -> None:
        for node in self.started:
            self.tool('host', 'stop', node, check=False)
        super().__exit__()

    def writes(self) -> Figures:
        found = self.bench.run('neighbour_load', self.dir / 'calm.toml', 0, 1, SECONDS)
        if found['errors']:
            raise RuntimeError('a write to the other organism failed')
        return found

    def writes_beside(self, rule: str) -> Figures:
        command = self.bench.command('neighbour_load', self.dir / 'flooded.toml', RULES[rule], CALLERS, SECONDS)
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as flood:
            if flood.stdout is None or not flood.stdout.readline():
                raise RuntimeError('the callers could not connect')
            found, calls = self.writes(), figures(flood.stdout.read())
        if flood.returncode != 0 or (calls['succeeded'] > 0) != (rule == 'succeed'):
            raise RuntimeError(f'the rules that should {rule} did not: {calls}')
        if rule != 'loop':
            self.await_organism('flooded')
        return found


@mock.patch.dict(os.environ, installed_tools())
def rows_neighbours(b: Bench) -> None:
    rounds: dict[str, list[tuple[Figures, Figures]]] = {rule: [] for rule in RULES}
    for _ in range(b.rounds):  # a committee remembers its skips, so each round has new hosts
        with Hosts(b) as hosts:
            at_rest = hosts.writes()
            for rule, measured in rounds.items():
                measured.append((hosts.writes_beside(rule), at_rest))
    for rule, measured in rounds.items():
        name = f'beside {CALLERS} callers whose rules {rule}'
        b.compare(f'{name}: slowest write against rest (ms)', measured, 'slowest_ms', '< 10')
        b.compare(f'{name}: mean write against rest (ms)', measured, 'mean_ms', '')
