"""What the clients of societies share."""
from __future__ import annotations

import time
from typing import Any, Callable, Optional, TypeVar

from ._library import NotFound, fail
from .agent import Bond, Surface
from .codec import U64, Type
from .collections import lookup
from .span import POINTER as POINTER  # noqa: F401
from .streams import Feed
from .values import decode

T = TypeVar('T')

NOT_FOUND, REFUSED, _TIMED_OUT = -5, -11, -7
_FIRST_PAUSE, _LONGEST_PAUSE = 0.05, 0.5  # seconds
_ITEMS_KEPT = 4096


def ask(bond: Bond, query: bytes, answer: Type, timeout: float) -> Any:
    return decode(bond.agent, answer, bond.query(query, timeout).answer)


def poll(bond: Bond, look: Callable[[], Optional[T]], timeout: float, otherwise: str) -> T:
    """Calls look() at growing intervals until it gives something. The network runs meanwhile."""
    end, pause = time.monotonic() + timeout, _FIRST_PAUSE
    while (found := look()) is None:
        left = end - time.monotonic()
        if left <= 0:
            raise fail(_TIMED_OUT, f'{otherwise} after {timeout:g} s')
        bond.agent._run(min(pause, left))
        pause = min(2 * pause, _LONGEST_PAUSE)
    return found


def entry(bond: Bond, surface: Surface | str, key: Any, timeout: float) -> Optional[dict[str, Any]]:
    """A map's proven entry, or None."""
    try:
        return dict(lookup(bond.wait(timeout), surface, key, timeout=timeout))
    except NotFound:
        return None


def card(bond: Bond, surface: Surface, peer: str, timeout: float) -> Optional[dict[str, Any]]:
    """A peer's proven card, unless it has none or that has ended."""
    found = entry(bond, surface, peer, timeout)
    return found if found and found['valid_until_ms'] > bond.time_ms(surface, timeout) else None


class Recent:
    """The newest items of a stream whose machine tells its length. Each is fetched once."""

    def __init__(self, bond: Bond, stream: str) -> None:
        self._bond, self._stream = bond, stream
        self._index = Index(bond, bond.surface(stream), lambda item: item['seq'])

    def items(self, timeout: float) -> list[Any]:
        if length := ask(self._bond, self._stream.encode(), U64, timeout):
            self._index.get(length, timeout)
        return list(self._index._items.values())


class Index:
    """Finds certified items of a stream by a key. It reads on as needed, and remembers the newest."""

    def __init__(self, bond: Bond, surface: Surface, key: Callable[[Any], Any]) -> None:
        self._bond, self._surface, self._key = bond, surface, key
        self._cursor: Optional[str] = None
        self._items: dict[Any, Any] = {}

    def get(self, key: Any, timeout: float) -> Any:
        """TimedOut: no such item came."""
        if key not in self._items:
            end = time.monotonic() + timeout
            with Feed(self._bond.wait(timeout), self._surface, after=self._cursor) as feed:
                while key not in self._items:
                    self._keep(feed.next(end - time.monotonic()).value)
                    self._cursor = feed.cursor
        return self._items[key]

    def __contains__(self, key: Any) -> bool:
        """Is it among those that were read, and are still remembered?"""
        return key in self._items

    def _keep(self, item: Any) -> None:
        self._items[self._key(item)] = item
        if len(self._items) > _ITEMS_KEPT:
            del self._items[next(iter(self._items))]
