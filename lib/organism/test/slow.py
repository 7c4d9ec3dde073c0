#!/usr/bin/env python3
"""Two organisms for live_slow.py, whose rules are slow or do not finish for some arguments."""
import os
import sys

from coalition.organism import Driver, Map, Organism, Stream, command, observe, query, u64


class Slow(Organism):
    counts: Map[str, u64]
    names: Stream[str]

    @command
    def act(self, how: str) -> None:
        while how.startswith('loop'):
            pass
        self.counts[how] = self.counts.get(how, 0) + 1

    @command
    def emit(self, names: list[str]) -> None:
        for name in names:
            self.names.append(name)

    @command
    def report(self, seen: str) -> None:
        self.counts['driver'] = self.counts.get('driver', 0) + (seen == self.sender)

    @query
    def get(self, how: str) -> u64:
        return self.counts.get(how, 0)

    @query
    def who(self) -> str:
        return self.caller

    @query
    def scan(self, how: str) -> None:
        print('the scan begins:', how, file=sys.stderr, flush=True)
        while how.startswith('loop'):
            pass

    @query
    def crash(self) -> None:
        os.abort()

    def drive(self, io: Driver) -> None:
        self.report(self.who())


class Observer(Organism):
    counts: Map[str, u64]

    @observe('slow', 'names')
    def count(self, name: str) -> None:
        if name.startswith('huge'):
            raise MemoryError
        self.counts[name] = 1

    @query
    def get(self, how: str) -> u64:
        return self.counts.get(how, 0)


if __name__ == '__main__':
    Slow.main(Observer)
