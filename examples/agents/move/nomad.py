"""An agent that expects tomorrow to be like today, and that moves as its move.toml says.

    python3 nomad.py COALITION HOME [ATTEST]

When it has seen `career` days it wants another agent in its place: a clerk, who does not forecast.
"""
from __future__ import annotations

import sys
from typing import Optional

from coalition.aio import Item, Policy, Successor, live

CLERK = '''
coalition agent do home say 'At your service.' --file coalition.json --once greeting
coalition agent run home --file coalition.json
'''


class Nomad(Policy):
    follows = ['weather:days']

    def __init__(self, sure: int, career: int) -> None:
        self.sure, self.career, self.wet, self.days = sure, career, 50, 0

    def see(self, item: Item) -> None:
        self.wet = self.sure if item.value['rain'] else 100 - self.sure
        self.days += 1

    def forecast(self, question: Item) -> tuple[list[int], list[str]]:
        return [100 - self.wet, self.wet], []

    def successor(self) -> Optional[Successor]:
        if self.days < self.career:
            return None
        return Successor('clerk', {'mission': 'Greet whoever comes.', 'speaks': ['acts'], 'judges': [], 'params': {}}, CLERK)


if __name__ == '__main__':
    live(Nomad, sys.argv[1], home=sys.argv[2], attest=sys.argv[3] if sys.argv[3:] else None)
