#!/usr/bin/env python3
"""The organism of runaway.c, in Python."""
import contextlib
import ctypes
import itertools
import json
import os
import re
import sys
import time

from coalition.organism import Driver, Map, Organism, Stream, command, query, u64

GROW_MAX_MIB = 1400  # even if nothing ends the rule
UPGRADE = os.environ.get('RUNAWAY_UPGRADE')
HOARD = [b'']


def wait(how: str) -> None:
    gate = os.path.join(os.environ['RUNAWAY_GATES'], how)
    os.makedirs(gate, exist_ok=True)
    while not os.path.exists(os.path.join(gate, 'open')):
        time.sleep(0.01)


def misbehave(how: str) -> None:
    if how.startswith('$'):
        how = os.environ.get(how[1:], '')
    if how.startswith('wait, then '):
        wait(how := how.removeprefix('wait, then '))
    if how == 'nap':
        time.sleep(0.7)
    if how == 'leak':
        HOARD.append(b'x' * (300 << 20))
    if how == 'crash':
        ctypes.string_at(0)
    if how == 'exit':
        sys.exit(0)
    if how == 'stack':
        json.loads('[' * 200_000)
    if how == 'deaf':
        sum(itertools.repeat(0))  # it never looks for signals
    if how == 'grow':
        len([b'x' * 2**20 for _ in range(GROW_MAX_MIB)])
    if how == 'block':
        time.sleep(1e6)
    if how == 'read':
        re.match('(a+)+$', 'a' * 99 + 'b')
    while how in ('loop', 'leak'):
        with contextlib.suppress(Exception):
            while True:
                pass


class Runaway(Organism, revision=int(UPGRADE is not None)):
    counts: Map[str, u64]
    names: Stream[str]

    @command
    def act(self, how: str) -> u64:
        self.counts[how] = count = self.counts.get(how, 0) + 1
        misbehave(how)
        return count

    @command
    def later(self, how: str) -> None:
        self.set_timer(how, self.time_ms + 1)

    @query
    def get(self, how: str) -> u64:
        return self.counts.get(how, 0)

    @query
    def ask1(self, how: str) -> u64:
        misbehave(how)
        return self.get(how)

    @query
    def ask2(self, how: str) -> u64:
        return self.ask1(how)

    @query
    def ask3(self, how: str) -> u64:
        return self.ask1(how)

    @query
    def ask4(self, how: str) -> u64:
        return self.ask1(how)

    def on_timer(self, name: str) -> None:
        self.act(name)

    def on_upgrade(self) -> None:
        self.act(UPGRADE or '')

    def drive(self, io: Driver) -> None:
        """It often holds the GIL, which a forked child must not inherit."""
        while io.sleep(0.02):
            sum(range(20_000))


if __name__ == '__main__':
    Runaway.main()
