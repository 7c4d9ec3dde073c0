"""A coalition's beacon, and draws from it (organisms/randomness/README.md).

    beacon = Randomness(agent.bind_file('coalition.toml', 'randomness'))
    chosen = beacon.open_round() + 2    # announce it before its value exists
    die = 1 + beacon.below(6, chosen, 'first roll')
"""
from __future__ import annotations

import time
from typing import Any, Optional

from ._checked import checked, whole
from .agent import Bond, hash_of
from .layout import type_of
from .streams import Feed
from .values import decode

__all__ = ['NoValue', 'Randomness']

_POSITION = 'Position{round:u64,previous:[32]u8,skipped:u64,time_ms:u64,skip_at_ms:u64}'


class NoValue(LookupError):
    """The round was skipped, or is no longer retained."""


class Randomness:
    """The Randomness module behind a bond. bond.open('beacon') follows all its ticks."""

    @checked
    def __init__(self, bond: Bond) -> None:
        self.bond = bond
        self._last: dict[str, Any] = {'round': -1}
        self._cursor: Optional[str] = None

    @checked
    def open_round(self, timeout: float = 10) -> int:
        """The first round that has no value yet."""
        return int(decode(self.bond.agent, type_of(_POSITION), self.bond.query(b'', timeout).answer)['round'])

    @checked
    def tick(self, round: int, timeout: float = 60) -> dict[str, Any]:
        """Waits for a round's certified tick: round, provider, value, proof and committed_at."""
        end = time.monotonic() + timeout
        if whole('tick', 'round', round) < self._last['round']:
            self._last, self._cursor = {'round': -1}, None
        with Feed(self.bond.wait(timeout), self.bond.surface('beacon'), after=self._cursor) as feed:
            while self._last['round'] < round:
                self._last, self._cursor = feed.next(end - time.monotonic()).value, feed.cursor
        if self._last['round'] > round:
            raise NoValue(f'round {round} has no value; the next that has one is {self._last["round"]}')
        return dict(self._last)

    @checked
    def draw(self, round: int, label: str, timeout: float = 60) -> bytes:
        """32 bytes for one purpose, as `coalition randomness draw` gives them."""
        value = bytes.fromhex(self.tick(round, timeout)['value'])
        data = value + bytes.fromhex(self.bond.status()['deployment']) + round.to_bytes(8, 'little') + label.encode()
        return bytes.fromhex(hash_of(data))

    @checked
    def below(self, bound: int, round: int, label: str, timeout: float = 60) -> int:
        """That draw as a number from 0 to bound - 1."""
        if whole('below', 'bound', bound) == 0:
            raise ValueError('below(): bound: it is at least 1')
        return int.from_bytes(self.draw(round, label, timeout), 'little') % bound
