"""What every file of rows uses: running a program, alternating two sides, printing a row."""
import json
import operator
import os
import re
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import median

Figures = dict[str, float]  # what one measurement printed, by name
Round = tuple[Figures, Figures]  # ours, and the baseline

ROOT = Path(__file__).resolve().parents[1]
RELATIONS = {'<': operator.lt, '<=': operator.le, '>': operator.gt, '>=': operator.ge}
LINE = '{:<72} {:>10} {:>10} {:>8}   {:<9} {}'


class Skip(Exception):
    """This machine lacks something that the rows need."""


def figures(text: str) -> Figures:
    """The name=number pairs in a program's output."""
    return {name: float(value) for name, value in re.findall(r'(\w+)=(-?[\d.]+)', text)}


def measure(command: Sequence[str], **env: str) -> Figures:
    p = subprocess.run(command, env={**os.environ, **env}, capture_output=True, text=True, timeout=600)
    if p.returncode != 0:
        raise RuntimeError(f'{" ".join(command)} ended with {p.returncode}: {p.stderr.strip() or p.stdout.strip()}')
    return figures(p.stdout)


@dataclass
class Bench:
    build: Path
    dir: Path  # empty at first, and removed afterwards
    rounds: int
    seconds: float  # of one measurement
    json: bool
    rest: float
    install_mib: int
    quick: bool  # only to see that the rows run

    @property
    def coalition(self) -> str:
        return str(self.build / 'programs' / 'coalition' / 'coalition')

    def command(self, program: str, *args: object) -> list[str]:
        """The command line of a program in BUILD/bench."""
        return [str(self.build / 'bench' / program), *map(str, args)]

    def run(self, program: str, *args: object, **env: str) -> Figures:
        return measure(self.command(program, *args), **env)

    def alternate(self, ours: Callable[[], Figures], baseline: Callable[[], Figures]) -> list[Round]:
        """A machine's speed drifts, so each round has the mean of the baseline before and after it."""
        rounds, before = [], baseline()
        for _ in range(self.rounds):
            mine, after = ours(), baseline()
            rounds.append((mine, {name: (before[name] + after[name]) / 2 for name in before}))
            before = after
        return rounds

    def row(self, name: str, pairs: Sequence[tuple[float, float]], needed: str) -> None:
        """Prints the medians of (ours, baseline) and of their ratios. `needed` reads like '>= 0.7', or is empty."""
        ours, baseline = (median(side) for side in zip(*pairs))
        ratio = median(a / b for a, b in pairs)
        relation, _, bound = needed.partition(' ')
        verdict = '' if not needed else 'ok' if RELATIONS[relation](ratio, float(bound)) else 'SHORT'
        if self.json:
            print(json.dumps({'row': name, 'ours': ours, 'peer': baseline, 'ratio': ratio, 'needed': needed}))
        else:
            print(LINE.format(name, f'{ours:.4g}', f'{baseline:.4g}', f'{ratio:.3g}', needed, verdict))

    def compare(self, name: str, rounds: Sequence[Round], figure: str, needed: str, against: str = '') -> None:
        """A row of one figure of alternate(); `against` names another figure of the baseline."""
        self.row(name, [(ours[figure], baseline[against or figure]) for ours, baseline in rounds], needed)

    def limit(self, name: str, values: Sequence[float], most: float) -> None:
        """A row against a fixed limit."""
        self.row(name, [(value, most) for value in values], '< 1')

    def no_row(self, name: str, why: str) -> None:
        empty = {'row': name, 'ours': None, 'peer': None, 'ratio': None, 'needed': why}
        print(json.dumps(empty) if self.json else f'{name:<72} {why}')
