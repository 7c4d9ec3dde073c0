"""counter.c in Python, with the same state hashes: python3 counter.py up counter.toml"""
from dataclasses import dataclass

from coalition.organism import Map, Organism, Peer, Refusal, Stream, command, query, u64

DAY_MS = 86_400_000


@dataclass(frozen=True)
class CounterContent:
    limit: u64 = 100


@dataclass(frozen=True)
class Change:
    name: str
    total: u64
    by: Peer
    at_ms: u64


class Counter(Organism, revision=1):
    """Counts by name."""

    content: CounterContent
    totals: Map[str, u64]
    changes: Stream[Change]

    @command
    def add(self, name: str, amount: u64) -> u64:
        total = self.total(name) + amount
        if total > self.content.limit:
            raise Refusal(f'limit: a total is at most {self.content.limit}')
        self.totals[name] = total
        self.changes.append(Change(name, total, self.sender, self.time_ms))
        self.set_timer(name, self.time_ms + DAY_MS)
        return total

    @command(since=1)
    def reset(self, name: str) -> None:
        if name not in self.totals:
            raise Refusal('unknown: no such counter')
        del self.totals[name]
        self.changes.append(Change(name, 0, self.sender, self.time_ms))
        self.cancel_timer(name)

    @query
    def total(self, name: str) -> u64:
        return self.totals.get(name, 0)

    def on_timer(self, name: str) -> None:
        """A name expires after a day without an addition."""
        del self.totals[name]


if __name__ == '__main__':
    Counter.main()
