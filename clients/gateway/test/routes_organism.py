"""The organism behind live_routes.py. Some of its surfaces are named like routes."""
from dataclasses import dataclass

from coalition.organism import Map, OrderedMap, Organism, Refusal, Stream, command, i64, query, u32, u64


@dataclass(frozen=True)
class Seat:
    row: str
    number: u64


class Birds(Organism):
    counts: Map[str, u64]
    calls: OrderedMap[str, u64]
    entry: OrderedMap[Seat, i64]
    maps: Map[bytes, str]
    numbers: Map[i64, u32]
    watch: Stream[str]

    @command
    def add(self, name: str) -> u64:
        if name == 'dodo':
            raise Refusal('it is extinct')
        self.counts[name] = self.calls[name] = self.counts.get(name, 0) + 1
        self.watch.append(name)
        return self.counts[name]

    @command
    def forget(self, name: str) -> None:
        del self.counts[name]
        del self.calls[name]

    @command
    def fill(self, prefix: str, n: u32) -> None:
        for i in range(n):
            self.counts[f'{prefix}{i}'] = self.calls[f'{prefix}{i}'] = self.counts.get(f'{prefix}{i}', 0) + 1

    @command
    def book(self, seat: Seat, price: i64, tag: bytes) -> None:
        self.entry[seat] = price
        self.maps[tag] = seat.row
        self.numbers[price] = 1

    @command
    def deal(self, n: u32, anew: bool) -> None:
        """Gives ten keys the same value, and appends it ten times."""
        if anew:
            self.numbers.clear()
        for key in range(100, 110):
            self.numbers[key] = n
            self.watch.append(str(n))

    @command
    def flood(self, n: u32) -> None:
        self.maps[b'large'] = text = f'{n:<60000}'
        self.watch.append(text)

    @query
    def total(self, name: str) -> u64:
        return self.counts.get(name, 0)


if __name__ == '__main__':
    Birds.main()
