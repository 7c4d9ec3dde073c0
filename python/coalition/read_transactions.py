"""Reads keys and ranges of several maps as they were at one entry of the log (mosaik/read_transaction.h).

    with bond.read() as r:
        total = sum(value for _, value in r.scan('checking')) + r.lookup('savings', 'ann')

    async with bond.read() as r:
        total = sum([value async for _, value in r.scan('checking')]) + await r.lookup('savings', 'ann')
"""
from __future__ import annotations

import asyncio
import threading
import weakref
from concurrent.futures import ThreadPoolExecutor
from ctypes import byref, c_uint64
from typing import Any, AsyncIterator, Iterator, Optional, Union

from ._checked import checked, whole
from ._datum import _Reader
from ._library import Bytes, check, fail, library
from ._range_query import _query
from .agent import Bond, Surface, milliseconds
from .ranges import Page, _BondPart, _cuts, _decoded_page, _entries, _entries_async, _pages, _take_page, _take_sized
from .values import decode

__all__ = ['AsyncReadTransaction', 'ReadTransaction', 'Reading']

_NOT_FOUND = -5  # of mosaik/error.h


class _Moment:
    """What both kinds of transaction know without asking a member."""

    def __init__(self, part: _BondPart, timeout: float, moment: bytes) -> None:
        self._part, self._bond, self._timeout = part, part.bond, timeout
        self._surfaces: dict[str, Surface] = {}
        said = _Reader(moment)
        self.entry: int = said.varint()
        self.time_ms: int = said.varint()
        self.proof: Optional[bytes] = _take_sized(said) or None
        weakref.finalize(self, part.drop).atexit = False

    def _handle(self) -> int:
        if not (value := self._part._handle):
            raise ValueError('the read transaction has ended; read inside `with bond.read()`, while the agent is open')
        return value

    def _surface(self, surface: Union[Surface, str]) -> Surface:
        if not isinstance(surface, str):
            return surface
        if surface not in self._surfaces:
            self._surfaces[surface] = self._bond.surface(surface)
        return self._surfaces[surface]

    @checked
    def version(self, surface: Union[Surface, str]) -> int:
        """The version that a collection had at this entry."""
        found, version = self._surface(surface), c_uint64()
        check(library.read_version, self._handle(), found.handle, byref(version))
        return version.value

    def _look_up(self, surface: Surface, key: Any, proof: bool) -> _Reader:
        if proof and surface.kind == 'vec':
            raise ValueError(f'vec "{surface.name}": an index has no proof; read it from a Vec')
        held, encoded, out = self._handle(), surface.encode_lookup(key), Bytes()
        check(library.read_lookup, self._bond.agent.handle, held, surface.handle, encoded, len(encoded), proof,
              milliseconds(self._timeout), byref(out))
        return _Reader(out.take())

    def _value(self, surface: Union[Surface, str], key: Any) -> Any:
        found = self._surface(surface)
        said = self._look_up(found, key, proof=False)
        _take_sized(said)
        if not said.varint():
            raise fail(_NOT_FOUND, f'{found.kind} "{found.name}": proven not to be there')
        return decode(self._bond.agent, self._bond._for_reading(found).value, _take_sized(said))

    def _proof(self, surface: Union[Surface, str], key: Any) -> bytes:
        return _take_sized(self._look_up(self._surface(surface), key, proof=True))

    def _fetch(self, surface: Surface, query: bytes, proof: bool = False) -> Page:
        held, out = self._handle(), Bytes()
        check(library.read_range, self._bond.agent.handle, held, surface.handle, query, len(query), proof,
              milliseconds(self._timeout), byref(out))
        return _take_page(_Reader(out.take()))

    def _page(self, surface: Union[Surface, str], bounds: tuple[Any, ...], reverse: bool, limit: int, proof: bool) -> Page:
        found = self._surface(surface)
        prefix, start, stop, after = bounds
        query = _query(_cuts(found, prefix, start, stop, after, reverse), reverse, whole('read_range', 'limit', limit, 32))
        return _decoded_page(self._bond, found, self._fetch(found, query, proof))

    def _all_pages(self, surface: Union[Surface, str], bounds: tuple[Any, ...], reverse: bool, page_size: int) -> Iterator[Page]:
        found = self._surface(surface)
        prefix, start, stop = bounds
        return _pages(self._bond, found, _cuts(found, prefix, start, stop, None, reverse), reverse,
                      whole('scan', 'page_size', page_size, 32), lambda query: self._fetch(found, query))


class ReadTransaction(_Moment):
    """Its methods read as the functions of the same names do. Threads may share it.

    entry, time_ms: of the log and of the committee. proof: for check_read(), if it was requested.
    A read raises Stale with the cause 'transaction_ended' once the members no longer hold it."""

    @checked
    def lookup(self, surface: Union[Surface, str], key: Any = None) -> Any:
        """One entry. NotFound: it is proven not to have been there."""
        return self._value(surface, key)

    @checked
    def prove(self, surface: Union[Surface, str], key: Any = None) -> bytes:
        """The proof of an entry or of its absence, for check_proof()."""
        return self._proof(surface, key)

    @checked
    def read_range(self, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None, stop: Any = None,
                   after: Any = None, reverse: bool = False, limit: int = 0, proof: bool = False) -> Page:
        """One page of an ordered map."""
        return self._page(surface, (prefix, start, stop, after), reverse, limit, proof)

    @checked
    def scan(self, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None, stop: Any = None,
             reverse: bool = False, page_size: int = 1000) -> Iterator[tuple[Any, Any]]:
        """Every (key, value) of a range, fetched page by page. Finish the loop inside the `with` block."""
        return _entries(self._all_pages(surface, (prefix, start, stop), reverse, page_size))


class AsyncReadTransaction(_Moment):
    """A ReadTransaction for asyncio. Its reads wait in the event loop's default executor."""

    @checked
    async def lookup(self, surface: Union[Surface, str], key: Any = None) -> Any:
        return await asyncio.to_thread(self._value, surface, key)

    @checked
    async def prove(self, surface: Union[Surface, str], key: Any = None) -> bytes:
        return await asyncio.to_thread(self._proof, surface, key)

    @checked
    async def read_range(self, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None, stop: Any = None,
                         after: Any = None, reverse: bool = False, limit: int = 0, proof: bool = False) -> Page:
        return await asyncio.to_thread(self._page, surface, (prefix, start, stop, after), reverse, limit, proof)

    @checked
    def scan(self, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None, stop: Any = None,
             reverse: bool = False, page_size: int = 1000) -> AsyncIterator[tuple[Any, Any]]:
        return _entries_async(self._all_pages(surface, (prefix, start, stop), reverse, page_size))


class Reading:
    """What Bond.read() returns. The transaction begins when `with` or `async with` enters it."""

    def __init__(self, bond: Bond, proof: bool, timeout: float) -> None:
        self._bond, self._proof, self._timeout = bond, proof, timeout
        self._entered = threading.Lock()

    def _open(self) -> None:
        if not self._entered.acquire(blocking=False):
            raise ValueError('a read transaction begins only once; call bond.read() again')
        self._part = _BondPart(self._bond, library.read_new, library.read_close)

    def _begin(self) -> bytes:
        out = Bytes()
        check(library.read_wait, self._bond.agent.handle, self._part.handle, self._proof, milliseconds(self._timeout), byref(out))
        return out.take()

    def __enter__(self) -> ReadTransaction:
        self._open()
        try:
            return ReadTransaction(self._part, self._timeout, self._begin())
        except BaseException:
            self._part.close()
            raise

    def __exit__(self, *_: object) -> None:
        self._part.close()

    async def __aenter__(self) -> AsyncReadTransaction:
        self._open()
        try:
            return AsyncReadTransaction(self._part, self._timeout, await asyncio.to_thread(self._begin))
        except BaseException:
            await self.__aexit__()
            raise

    async def __aexit__(self, *_: object) -> None:
        """Closing interrupts cancelled reads and waits for them. They may fill the executor, so it has its own thread."""
        closer = ThreadPoolExecutor(1)
        closed = closer.submit(self._part.close)
        closer.shutdown(wait=False)
        await asyncio.shield(asyncio.wrap_future(closed))


Bond._reading = Reading
