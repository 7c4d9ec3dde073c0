"""The organism that live_fill.py fills. store.c and store.rs have the same rules.

A batch is the text "ID COUNT SIZE". `runs` counts how often each was stored. Batch 0 writes every value to the same key."""
from coalition.organism import Map, Organism, command, observe, u64

KEYS_PER_BATCH = 1 << 20


class Store(Organism):
    values: Map[u64, str]
    runs: Map[u64, u64]

    def store(self, batch: str) -> None:
        number, count, size = map(int, batch.split())
        for i in range(count):
            self.values[number * KEYS_PER_BATCH + (i if number else 0)] = 'x' * size
        self.runs[number] = self.runs.get(number, 0) + 1

    @command
    def put(self, batch: str) -> None:
        self.store(batch)

    @command
    def later(self, batch: str) -> None:
        self.set_timer(batch, self.time_ms + 2000)

    @command
    def delete(self, batch: str) -> None:
        number, count = map(int, batch.split()[:2])
        for i in range(count):
            del self.values[number * KEYS_PER_BATCH + i]

    def on_timer(self, name: str) -> None:
        self.store(name)

    @observe('orders', 'batches')
    def ordered(self, batch: str) -> None:
        self.store(batch)


if __name__ == '__main__':
    Store.main()
