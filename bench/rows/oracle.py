"""A price oracle: the latency of a tick, and the CPU of a reader with 512 sources."""
import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from harness import ROOT, Bench, Figures, figures
from servers import BASE_PORT, MEMBERS, Committee, Servers

PAIRS, SOURCES, FRAMES_PER_S = 63, 512, 10
VENUES = 'binance', 'coinbase', 'kraken'


def oracle_file(folder: Path, pairs: list[list[str]], keys: str = '') -> str:
    path = folder / 'oracle.toml'
    path.write_text(f'schema_version = 1\nkind = "organism"\nname = "bench"\n{keys}\n'
                    '[content]\ntype = "price-oracle"\ncadence = "1s"\n' + ''.join(
                        f'[[content.pairs]]\nbase = "A{i}"\nquote = "B"\nscale = 8\nsources = [{", ".join(sources)}]\n'
                        for i, sources in enumerate(pairs)))
    return str(path)


class Members(Servers):
    """Three members that take their reader's lines from standard input."""

    def start(self) -> None:
        program = self.bench.coalition
        peers = [subprocess.check_output([program, 'key', 'new', f'{i}.key'], cwd=self.dir, text=True).strip()
                 for i in range(MEMBERS)]
        addresses = [f'127.0.0.1:{BASE_PORT + 100 + i}' for i in range(MEMBERS)]
        committee = json.dumps([f'{peer}@{address}' for peer, address in zip(peers, addresses)])
        self.file = oracle_file(self.dir, [[f'{{file = "{venue}"}}' for venue in VENUES]],
                                f'operator = "{peers[0]}"\ncommittee = {committee}\ntrust = "all"')
        for i, address in enumerate(addresses):
            (self.dir / f'{i}.toml').write_text(f'key = "{i}.key"\ndir = "data{i}"\nlisten = "{address}"\n'
                                                'components = [{file = "oracle.toml", source = "-"}]\n')
            self.processes.append(subprocess.Popen([program, 'host', 'start', '--unsupervised', f'{i}.toml', '--found'], cwd=self.dir,
                                                   stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                                                   stderr=subprocess.DEVNULL))

    def ticks(self) -> Figures:
        fds = [p.stdin.fileno() for p in self.processes if p.stdin]
        command = self.bench.command('oracle_tick_bench', self.file, self.bench.seconds, *fds)
        return figures(subprocess.check_output(command, pass_fds=fds, text=True, timeout=300))


def rows_oracle_tick(b: Bench) -> None:
    with Committee(b) as raw, Members(b) as members:
        def baseline() -> Figures:
            certified = raw.client('load', 1, 0.1, b.seconds, KV_CERTIFIED='1')
            return raw.load(1) | {'certified_us': certified['p50_us']}
        rounds = b.alternate(members.ticks, baseline)
    for name, ours, against in (('after the last quote, against a certified commit', 'last_us', 'certified_us'),
                                ('after the last quote, against an uncertified one', 'last_us', 'p50_us'),
                                ('of three at once, against a certified commit', 'together_us', 'certified_us')):
        b.compare(f'oracle tick {name}: p50 (us)', rounds, ours, '<= 1.5' if against == 'certified_us' else '', against)


class Reader(Servers):
    """`oracle read` and the replay server, which sends each frame in a TLS record of its own."""

    def start(self) -> None:
        self.follow(sys.executable, str(ROOT / 'harness/exchange_replay.py'))
        server = self.next_with('url')
        sources = [f'{{venue = "{VENUES[i % 3]}", symbol = "S{i}", url = "{server["url"]}/{VENUES[i % 3]}", '
                   f'pins = ["{server["pin"]}"]}}' for i in range(SOURCES)]
        file = oracle_file(self.dir, [sources[i::PAIRS] for i in range(PAIRS)])
        self.follow(self.bench.coalition, 'oracle', 'read', file, '--counts')
        if not any(len(self.next_with('quotes')['quotes']) == SOURCES for _ in range(60)):
            raise RuntimeError('the reader did not get all its sources')

    def follow(self, *command: str) -> None:
        self.processes.append(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))

    def next_with(self, key: str) -> Any:
        return next(line for line in map(json.loads, self.processes[-1].stdout or []) if key in line)

    def percent_of_a_core(self) -> float:
        """At the nominal rate of frames, in case the server falls behind."""
        first = last = self.next_with('counts')['counts']['quotes']
        before, end = self.cpu_seconds()[-1], time.monotonic() + max(self.bench.seconds, 2.5)
        while time.monotonic() < end:
            last = self.next_with('counts')['counts']['quotes']
        return 100 * (self.cpu_seconds()[-1] - before) / int(last - first) * SOURCES * FRAMES_PER_S


def rows_oracle_reader(b: Bench) -> None:
    with Reader(b) as reader:
        used = [reader.percent_of_a_core() for _ in range(b.rounds)]
    b.limit('oracle reader, 512 sources at 10 frames a second: % of a core', used, 10)
