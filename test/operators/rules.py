"""The native organisms of the year: `books`, and `totals`, which observes it and the module. It also runs on the last release."""
import os
import time

from coalition.organism import Map, Organism, Stream, command, observe, u64

REVISION = 0
UPGRADE_FAILS = False


def long_names(batch: int) -> list[str]:
    """They take about 2 MB."""
    return [f'{batch}/{i:01000}' for i in range(2000)]


class Books(Organism, revision=REVISION):
    amounts: Map[str, u64]
    names: Stream[str]

    @command
    def add(self, name: str, amount: u64) -> u64:
        total = self.amounts.get(name, 0) + amount + self.revision
        self.amounts[name] = total
        self.names.append(name)
        if name == 'fail':
            raise ValueError(name)
        if name == 'crash':
            os.abort()
        while name == 'loop':
            time.sleep(0.1)  # a busy loop would cost a minute of CPU time on four hosts
        return total

    @command
    def stock(self, batch: u64) -> None:
        for name in long_names(batch):
            self.amounts[name] = 0

    @command
    def clear(self, batch: u64) -> None:
        for name in long_names(batch):
            self.amounts.pop(name, None)

    def on_upgrade(self) -> None:
        if UPGRADE_FAILS:
            self.amounts['upgrade'] = 1
            raise ValueError('the amounts do not add up')


class Totals(Organism):
    seen: Map[str, u64]

    @observe('books', 'names')
    def booked(self, name: str) -> None:
        self.seen[name] = self.seen.get(name, 0) + 1

    @observe('visits', 'names')
    def visited(self, name: str) -> None:
        self.seen[name] = self.seen.get(name, 0) + 1


if __name__ == '__main__':
    Books.main(Totals)
