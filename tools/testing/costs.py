"""The table of measured costs, test/costs.txt, and the command to which it gives each test."""
import os
from dataclasses import dataclass
from pathlib import Path

TABLE = Path(os.path.abspath(__file__)).parents[2] / 'test/costs.txt'
HEADING = """\
# What each test costs, in seconds. `make costs` writes the figures, and keeps the last column: docs/development/testing.md.
# test                                     CPU   wall  place and reason, where cost does not decide
"""
# In seconds: the most that one test may cost in each stage.
QUICK_CPU, QUICK_WALL = 2, 15
SANITIZED_CPU = 2
CI_CPU = 5
# The CPU seconds that the builds leave for all tests, if `make test` takes six minutes on two cores, and CI 35.
QUICK_BUDGET, CI_BUDGET = 260, 2700
SANITIZED_FACTOR = 4  # by which the sanitizers slow a test


@dataclass
class Cost:
    """A test without a row costs nothing, so `make test` runs it. One that awaits its figures costs infinitely much."""
    cpu: float = 0
    wall: float = 0
    ruling: str = ''  # `ci: REASON`, which also means the plain build, or `slow: REASON`

    def place(self) -> str:
        """`quick`, `ci` or `slow`. CI also runs the quick tests."""
        ruled = self.ruling.partition(':')[0]
        if ruled == 'slow':
            return 'slow'
        if self.cpu <= QUICK_CPU and self.wall <= QUICK_WALL:
            return 'quick'
        return 'ci' if ruled == 'ci' or self.cpu <= CI_CPU else 'slow'

    def can_be_sanitized(self) -> bool:
        return self.cpu <= SANITIZED_CPU and not self.ruling

    def in_stage(self, stage: str) -> float:
        """Its CPU seconds."""
        return self.cpu * (SANITIZED_FACTOR if stage == 'sanitized' else 1)


def read() -> dict[str, Cost]:
    costs = {}
    for number, line in enumerate(TABLE.read_text('utf-8').splitlines(), 1):
        if not line.strip() or line.startswith('#'):
            continue
        try:
            name, cpu, wall, *rest = line.split(maxsplit=3)
            cost = Cost(float(cpu), float(wall), *rest)
            if name in costs or rest and not cost.ruling.startswith(('ci: ', 'slow: ')):
                raise ValueError
        except ValueError:
            raise SystemExit(f'{TABLE}:{number}: give each test one line: its name, two figures, '
                             'and perhaps `ci: REASON` or `slow: REASON`') from None
        costs[name] = cost
    return costs


def write(costs: dict[str, Cost]) -> None:
    rows = (f'{name:40} {cost.cpu:5.1f} {cost.wall:6.1f}  {cost.ruling}' for name, cost in sorted(costs.items()))
    TABLE.write_text(HEADING + ''.join(row.rstrip() + '\n' for row in rows), 'utf-8')
