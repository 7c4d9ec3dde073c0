"""Societies: observing members, clearing a lot, claiming tasks."""
import json
import signal
import subprocess
import time
from pathlib import Path

from harness import Bench, Figures
from servers import WARM_S, Committee, Servers, Up, wait_for

VOICES, ITEMS_EACH = 64, 100  # as in lib/span/bench/voices.c
EXHIBIT_BYTES = 512           # about what one observed forecast takes in the log
TASKS = ('[[surface]]\nkind = "map"\nname = "tasks"\nlayout = "id>Task{seq:u64,author:peer,state:(Open=0,'
         'Held=1{by:peer,until_ms:u64},Done=2{by:peer,result:id},Parked=3),fence:u32,lapsed:u8,strength:u64,at_ms:u64}"')


def organism(b: Bench, name: str, tables: str) -> Path:
    file = b.dir / f'{name}.toml'
    file.write_text(f'schema_version = 1\nkind = "organism"\nname = "{name}"\ntrust = "all"\n{tables}\n')
    return file


class Voices(Servers):
    def __init__(self, bench: Bench, observer: Up) -> None:
        super().__init__(bench)
        self.observer = observer

    def start(self) -> None:
        self.spawn(self.bench.command('voices_bench', self.observer.run, self.dir / 'voices'))
        wait_for('every voice to be observed', lambda: self.observed() == VOICES or None)
        self.processes[0].send_signal(signal.SIGINT)

    def observed(self) -> int:
        """By a majority of the committee."""
        out = subprocess.run([self.bench.coalition, 'status', str(self.observer.run), '--json', '--timeout=20'],
                             capture_output=True).stdout
        counts = [node['components'][0]['driver']['data'] for node in json.loads(out)['nodes']]
        return int(sorted(data['taken'] + data['flood'] for data in counts)[1])


def rows_observing(b: Bench) -> None:
    """The load is fixed, so the baseline is what raw commits carry of that same load."""
    file = organism(b, 'swarm', f'[content]\ntype = "swarm"\nenrol = "open"\nper_operator = {VOICES}')

    def observe() -> Figures:
        with Up(b, file) as up, Voices(b, up) as voices:
            time.sleep(WARM_S)
            before, began = voices.observed(), time.monotonic()
            time.sleep(b.seconds)
            return {'rate': (voices.observed() - before) / (time.monotonic() - began)}
    with Committee(b) as raw:
        rounds = b.alternate(observe, lambda: raw.load(VOICES, EXHIBIT_BYTES))
    b.row('observing 64 members at 100 items/s, against raw commits of that load',
          [(ours['rate'], min(peak['rate'], VOICES * ITEMS_EACH)) for ours, peak in rounds], '>= 0.5')
    b.compare('the same against the peak rate of raw commits (no target)', rounds, 'rate', '>= 0')


def rows_packages(b: Bench) -> None:
    b.limit('clearing 128 bids of packages over 64 units, ms',
            [b.run('market_clearing_bench')['Packages'] for _ in range(b.rounds)], 10)


def rows_claims(b: Bench) -> None:
    with Up(b, organism(b, 'board', '[content]\ntype = "board"\nopen = 5000\nclaims = 100')) as board, \
            Up(b, organism(b, 'map', TASKS)) as plain:
        rounds = b.alternate(lambda: b.run('claims_bench', board.run, 'board'),
                             lambda: b.run('claims_bench', plain.run, 'map'))
    b.compare('board: claims/s of 50 agents, against compare-and-set on the same map', rounds, 'rate', '>= 0.6')


def rows_withheld(b: Bench) -> None:
    content = '[content]\ntype = "board"\nopen = 16384'
    with Up(b, organism(b, 'stopped', content)) as stopped, Up(b, organism(b, 'plain', content)) as plain:
        b.run('withheld_bench', stopped.run, 'stopped')
        b.run('withheld_bench', plain.run, 'plain')
        rounds = b.alternate(lambda: b.run('withheld_bench', stopped.run, 'claim'),
                             lambda: b.run('withheld_bench', plain.run, 'claim'))
    b.compare('board: us of a claim past 16,000 withheld tasks, against as many ready ones', rounds, 'us', '<= 1.5')
