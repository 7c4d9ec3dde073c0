"""The organism of live_package_live.py. The balances follow from the expenses."""
from dataclasses import dataclass
from enum import Enum
from typing import Annotated

from coalition.organism import Closed, Map, OrderedMap, Organism, Peer, Refusal, command, query, u32, u64

MEMBERS = 'ann', 'bob', 'cem', 'dee'


class Kind(Enum):
    FOOD = 0


@dataclass(frozen=True)
class Expense:
    payer: str
    cents: u32
    kind: Kind
    text: str


class Club(Organism):
    balances: Map[str, int]
    expenses: OrderedMap[u64, Expense]
    counts: Map[str, u64]
    archive: OrderedMap[u64, Expense]
    notes: Annotated[Map[Peer, str], Closed]

    @command
    def spend(self, payer: u32, cents: u32, kind: Kind = Kind.FOOD) -> u64:
        name = MEMBERS[payer % len(MEMBERS)]
        for member in MEMBERS:
            self.balances[member] = self.balances.get(member, 0) + cents * (len(MEMBERS) * (member == name) - 1)
        number = self.counts['expenses'] = self.counts.get('expenses', 0) + 1
        self.expenses[number] = Expense(name, cents, kind, 'genuine')
        return number

    @command
    def forget(self, number: u64) -> None:
        del self.expenses[number]

    @command
    def fill(self, n: u32) -> None:
        first = len(self.archive)
        for i in range(first, first + n):
            self.archive[i] = Expense(MEMBERS[i % len(MEMBERS)], i % 10_000, Kind.FOOD, f'{i:060}')

    @command
    def fill_and_count(self, n: u32) -> None:
        self.fill(n)
        self.counts['archive'] = len(self.archive)

    @command
    def write(self, text: str) -> None:
        self.notes[self.sender] = text

    @query
    def note(self) -> str:
        if self.caller not in self.notes:
            raise Refusal('you have no note')
        return self.notes[self.caller]

    @query
    def last_kind(self) -> Kind:
        return self.expenses[self.counts['expenses']].kind


if __name__ == '__main__':
    Club.main()
