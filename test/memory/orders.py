"""The source that store.py observes."""
from coalition.organism import Organism, Stream, command


class Orders(Organism):
    batches: Stream[str]

    @command
    def order(self, batch: str) -> None:
        self.batches.append(batch)


if __name__ == '__main__':
    Orders.main()
