#!/usr/bin/env python3
"""Joins the events of two members on the ticks of their coalition's Almanac.

An event belongs to the first tick at or after its time. Every reader gets the same rows, however
late it reads. Each row has the last price of both feeds in that tick.

  feeds=organisms/correlate/example
  coalition up examples/join_on_ticks.toml --dir join-run --with $feeds/east.toml --with $feeds/west.toml \\
      --source feed.east=exec:examples/prices --source feed.west=exec:examples/prices &
  PYTHONPATH=python examples/join_on_ticks.py join-run
"""
from __future__ import annotations

import argparse
import itertools
import sys
from collections.abc import Iterator
from decimal import Decimal

from coalition import Agent, Feed, MosaikError
from coalition.almanac import Almanac

PATIENCE_S = 60
Prices = Iterator[tuple[int, Decimal]]  # by tick


def on_ticks(feed: Feed, almanac: Almanac) -> Prices:
    tick = None
    for item in feed.items(PATIENCE_S):
        at, price = item.value['timestamp_ms'], item.value['price']
        if tick is None or at > tick.time_ms:
            almanac.wait(unix_ms=at, timeout=PATIENCE_S)
            tick = almanac.at(at)
        yield tick.seq, Decimal(price['mantissa']).scaleb(-price['scale'])


def closing(prices: Prices) -> Prices:
    """The last price of each tick, which is known once an event of a later tick has come."""
    for (tick, price), (following, _) in itertools.pairwise(prices):
        if following != tick:
            yield tick, price


def joined(left: Prices, right: Prices) -> Iterator[tuple[int, Decimal, Decimal]]:
    other = next(right, None)
    for tick, price in left:
        while other and other[0] < tick:
            other = next(right, None)
        if other and other[0] == tick:
            yield tick, price, other[1]


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('file', help='the coalition file, or the directory of `up`')
    arguments.add_argument('--rows', type=int, help='stop after so many')
    given = arguments.parse_args()
    with Agent() as agent:
        almanac = Almanac(agent.bind_file(given.file, 'almanac'), timeout=PATIENCE_S)
        east, west = (closing(on_ticks(agent.bind_file(given.file, role).open('EUR/USD', PATIENCE_S), almanac))
                      for role in ('east', 'west'))
        for tick, a, b in itertools.islice(joined(east, west), given.rows):
            print(f'tick {tick}  east {a}  west {b}  spread {a - b:+f}', flush=True)


if __name__ == '__main__':
    try:
        main()
    except MosaikError as e:
        sys.exit(f'join_on_ticks.py: {e}')
    except KeyboardInterrupt:
        pass
