"""Almanac, a coalition's shared tick (organisms/almanac/README.md).

    almanac = Almanac(agent.bind_file('local.toml', 'almanac'))
    deadline = almanac.latest().seq + 10
    almanac.wait(deadline, timeout=60)
"""
from __future__ import annotations

import time
from dataclasses import dataclass
from typing import Any

from ._checked import checked
from ._library import NotFound
from .agent import Bond
from .layout import type_of
from .streams import Feed
from .values import decode

__all__ = ['Almanac', 'Bracket']

_QUERY = 'AlmanacQuery(Latest=0,Bracket=1{seq:u64},AtOrAfter=2{unix_ms:u64})'
_BRACKET = 'AlmanacBracket{seq:u64,time_ms:u64,min_ms:u64,median_ms:u64,max_ms:u64}'
_SERVED_S = 0.005  # between looks at whether a new feed is served


@dataclass(frozen=True)
class Bracket:
    """When a tick happened, in unix ms: its members' clock readings, and time_ms, which never goes back."""
    seq: int
    time_ms: int
    min_ms: int
    median_ms: int
    max_ms: int


class Almanac:
    """ticks() are certified; the look-ups are queries, as of Bond.query(). They raise NotFound for a tick
    that has not happened or is no longer retained."""

    @checked
    def __init__(self, bond: Bond, *, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout

    @checked
    def ticks(self, *, from_newest: bool = True) -> Feed:
        """Each item's value has `seq` and `observed_at`."""
        return Feed(self.bond.wait(self.timeout), self.bond.surface('ticks'), from_newest=from_newest)

    def latest(self) -> Bracket:
        return self._ask('Latest')

    @checked
    def bracket(self, seq: int) -> Bracket:
        return self._ask({'Bracket': {'seq': seq}})

    @checked
    def at(self, unix_ms: int) -> Bracket:
        """The first tick at or after a time. Everybody gets the same one."""
        return self._ask({'AtOrAfter': {'unix_ms': unix_ms}})

    @checked
    def wait(self, seq: int = 0, timeout: float = 10, *, unix_ms: int = 0) -> Bracket:
        """The latest tick, once it has reached that number and that time. Raises TimedOut."""
        end = time.monotonic() + timeout
        with self.ticks() as feed:
            while feed.cursor is None and time.monotonic() < end:  # or a tick could pass unseen
                self.bond.agent._run(_SERVED_S)
            while True:
                try:
                    latest = self.latest()
                    if latest.seq >= seq and latest.time_ms >= unix_ms:
                        return latest
                except NotFound:
                    pass  # the first tick is still to come
                feed.next(end - time.monotonic())

    def _ask(self, query: Any) -> Bracket:
        answer = self.bond.query(type_of(_QUERY).encode(query), self.timeout).answer
        return Bracket(**decode(self.bond.agent, type_of(_BRACKET), answer))
