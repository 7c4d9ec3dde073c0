"""The organism of live_generated.py. A command adds one to a key's count and to the total."""
from coalition.organism import Map, Organism, Refusal, command, query, u64


class Counts(Organism):
    serials: Map[u64, u64]
    totals: Map[u64, u64]

    @command
    def add(self, serial: u64) -> u64:
        self.serials[serial] = self.serials.get(serial, 0) + 1
        self.totals[0] = self.totals.get(0, 0) + 1
        return self.totals[0]

    @query
    def count(self, serial: u64) -> u64:
        if serial not in self.serials:
            raise Refusal('no such serial')
        return self.serials[serial]

    @query
    def total(self) -> u64:
        return self.totals.get(0, 0)


if __name__ == '__main__':
    Counts.main()
