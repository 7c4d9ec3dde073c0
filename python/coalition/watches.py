"""Following one key of a map, or the keys with a prefix, without a copy of the whole map.

    with Watch(bond, 'notes', prefix='job/') as jobs:
        for change in jobs:
            print(change.key, 'removed' if change.removed else change.value)
"""
from __future__ import annotations

import time
from contextlib import suppress
from ctypes import byref, c_uint64
from dataclasses import dataclass
from typing import Any, Iterator, Optional, Union

from ._checked import checked
from ._library import OUT, Bytes, Stale, TimedOut, check, handle, library
from .agent import Bond, Part, Surface, opening, wait_in_slices
from .values import decode

__all__ = ['Change', 'Watch']
_STALE = -15


@dataclass(frozen=True)
class Change:
    """A key's value at this version of the map. The value of a removed key is None."""
    key: Any
    value: Any
    version: int
    removed: bool = False


def _encode_prefix(surface: Surface, prefix: Union[str, bytes]) -> bytes:
    if prefix and surface.key.name != ('str' if isinstance(prefix, str) else 'bytes'):
        raise TypeError(f'Watch(): a prefix must be str or bytes, like the keys; those of "{surface.name}" '
                        f'are {surface.key.name}')
    return prefix.encode() if isinstance(prefix, str) else bytes(prefix)


class Outage:
    """Measures for how long no member has served a watch."""

    def __init__(self, name: str, limit: Optional[float]) -> None:
        if limit is not None and not limit > 0:
            raise ValueError('stale_after: expected a positive number of seconds, or None')
        self.name, self.limit = name, limit
        self._since: Optional[float] = None

    def observe(self, online: bool) -> None:
        """Raises Stale each time that the limit has passed."""
        now = time.monotonic()
        if online or self._since is None:
            self._since = None if online else now
        elif self.limit is not None and now - self._since >= self.limit:
            self._since = None
            raise Stale(_STALE, f'no member has served the watch of {self.name} for {self.limit:g} s, so it may '
                                'lack changes; read on to continue when the hosts return')


class Watch(Part):
    """The present entries, and then each verified change to them. Without key and prefix it follows
    all keys. It waits up to `timeout` seconds for the entries. Iterating waits without a limit.

    stale_after: reading raises Stale once no member has served it for so many seconds. It stays open."""

    @checked
    @opening
    def __init__(self, bond: Bond, surface: Union[Surface, str], key: Any = None, *,
                 prefix: Union[str, bytes] = '', timeout: float = 10, stale_after: Optional[float] = None) -> None:
        surface = bond.surface(surface) if isinstance(surface, str) else bond._for_reading(surface)
        if surface.kind not in ('map', 'ordered'):
            raise ValueError(f'{surface.name} is a {surface.kind}, not a map')
        if key is not None and prefix:
            raise ValueError('Watch(): give a key or a prefix, not both')
        self._outage = Outage(surface.name, stale_after)
        selected = _encode_prefix(surface, prefix) if key is None else surface.encode_key(key)
        super().__init__(bond.agent, handle(library.watch_open, bond.handle, OUT, surface.handle,
                                            key is None, selected, len(selected)))
        bond._on.append(self)
        self.bond, self.surface = bond, surface
        try:
            wait_in_slices(timeout, lambda ms: check(library.watch_wait, self.handle, ms))
        except BaseException:
            self.close()
            raise

    def _free(self, value: int) -> None:
        if self in self.bond._on:
            self.bond._on.remove(self)
        library.watch_close(value)

    @property
    def online(self) -> bool:
        """Does a member serve it now? If not, the silence of next() does not mean that nothing has changed."""
        return bool(library.watch_current(self.agent.handle, self.handle))

    @checked
    def next(self, timeout: float = 10) -> Change:
        """TimedOut: nothing changed. Closed: more than 64 MiB of changes were left unread."""
        version, key, value = c_uint64(), Bytes(), Bytes()

        def wait(ms: int) -> None:
            try:
                check(library.watch_next, self.agent.handle, self.handle, ms, byref(version), byref(key), byref(value))
            except TimedOut:
                self._outage.observe(self._outage.limit is None or self.online)
                raise

        wait_in_slices(timeout, wait)
        self._outage.observe(online=True)
        removed = not value.p
        return Change(decode(self.agent, self.surface.key, key.take()),
                      None if removed else decode(self.agent, self.surface.value, value.take()), version.value, removed)

    def __iter__(self) -> Iterator[Change]:
        while True:
            with suppress(TimedOut):
                yield self.next()
