"""Ranges of an ordered map, read without a copy and with a proof that nothing is left out
(mosaik/range_read.h).

    for key, value in scan(bond, 'jobs', prefix={'owner': 'alice'}): ...
    page = read_range(bond, 'notes', prefix='job/', limit=10, proof=True)
    check_range(page.proof, 'demo.toml', prefix='job/', limit=10).entries     # without a network

prefix: the start of a text or of bytes, the first hex digits of an id, or a dict with a struct's
leading fields. start, stop: the keys from `start` on, and below `stop`. after: the last key of the
previous page. These three may also give only a struct's leading fields.
"""
from __future__ import annotations

import asyncio
import os
import time
import warnings
from ctypes import byref
from dataclasses import dataclass
from typing import Any, AsyncIterator, Callable, Iterator, Optional, Union

from . import _growth
from ._checked import checked, whole
from ._datum import _Reader
from ._library import OUT, Bytes, MosaikError, check, fail, handle, library, text
from ._range_query import _AFTER, _BEFORE, _FROM, _PREFIX, _query
from .agent import Bond, Part, Path, Surface, milliseconds, opening
from .layout import _flat
from .proofs import _REFUSED, _decode, _ms
from .values import decode

__all__ = ['Page', 'ProvenRange', 'read_range', 'scan', 'scan_async', 'check_range']


@dataclass(frozen=True)
class Page:
    """The first entries of a range, as (key, value), at one version. more: the range has further ones."""
    entries: list[tuple[Any, Any]]
    more: bool
    version: int
    time_ms: int
    proof: Optional[bytes] = None


@dataclass(frozen=True)
class ProvenRange:
    """What a valid proof says. The map has no other entries between the keys `lower` and `higher`;
    each is None where the map ends."""
    stable_id: str
    deployment: str
    surface: str
    entries: list[tuple[Any, Any]]
    more: bool
    lower: Any
    higher: Any
    version: int
    time_ms: int
    epoch: int


def _field_layouts(layout: str) -> Optional[dict[str, str]]:
    """Of a struct, in their order; None for any other type."""
    name, brace, body = layout.partition('{')
    if not brace or any(c in name for c in '?*('):
        return None
    fields, depth, begin = {}, 0, 0
    for at, c in enumerate(body):
        depth += (c in '{(') - (c in '})')
        if at > begin and (depth < 0 or (depth == 0 and c == ',')):
            field, _, inner = body[begin:at].partition(':')
            fields[field] = inner
            begin = at + 1
    return fields


def _encode_bound(surface: Surface, what: str, value: Any) -> bytes:
    layout = surface.key.name
    fields = _field_layouts(layout)
    if fields is not None and isinstance(value, dict):
        leading = list(fields)[:len(value)]
        if set(leading) != set(value):
            raise ValueError(f'{what}: give leading fields of the key, which has {", ".join(fields)}')
        return b''.join(_flat(fields[name]).put(value[name]) for name in leading)
    if what == 'prefix' and (layout in ('id', 'peer') or layout.startswith('[')):
        return bytes.fromhex(value)
    return surface.encode_key(value)


def _cuts(surface: Surface, prefix: Any, start: Any, stop: Any, after: Any, reverse: bool) -> list[bytes]:
    if surface.kind != 'ordered':
        raise ValueError(f'{surface.name} is a {surface.kind}; only an ordered map has ranges')
    given = (('prefix', _PREFIX, prefix), ('start', _FROM, start), ('stop', _BEFORE, stop),
             ('after', _BEFORE if reverse else _AFTER, after))
    return [cut + _encode_bound(surface, what, value) for what, cut, value in given if value is not None]


def _take_sized(reader: _Reader) -> bytes:
    return reader.take(reader.varint())


def _take_page(reader: _Reader) -> Page:
    """Its entries are still encoded."""
    entries = [(_take_sized(reader), _take_sized(reader)) for _ in range(reader.varint())]
    return Page(entries, reader.varint() == 1, reader.varint(), reader.varint(), _take_sized(reader) or None)


def _read(bond: Bond, surface: Surface, query: bytes, proof: bool, max_age: float, timeout: float) -> Page:
    if proof and max_age == 0:  # an idle committee's time stands still, so ask for a recent one first
        began = time.monotonic()
        try:
            return _read(bond, surface, query, proof, 1, min(2, timeout / 2))
        except MosaikError:
            timeout = max(timeout / 2, timeout - (time.monotonic() - began))
    out = Bytes()
    check(library.range_read, bond.agent.handle, bond.handle, surface.handle, query, len(query), proof,
          milliseconds(max_age), milliseconds(timeout), byref(out))
    return _take_page(_Reader(out.take()))


def _decoded_page(bond: Bond, surface: Surface, page: Page) -> Page:
    values = bond._for_reading(surface).value
    entries = [(decode(bond.agent, surface.key, key), decode(bond.agent, values, value)) for key, value in page.entries]
    return Page(entries, page.more, page.version, page.time_ms, page.proof)


@checked
def read_range(bond: Bond, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None,
               stop: Any = None, after: Any = None, reverse: bool = False, limit: int = 0,
               proof: bool = False, max_age: float = 0, timeout: float = 10) -> Page:
    """One page, which holds at most 4,096 entries or about 256 KiB, whatever the limit is (0: none).
    surface may be a name that the bond's file declares. proof: keep it, for check_range()."""
    if isinstance(surface, str):
        surface = bond.surface(surface)
    query = _query(_cuts(surface, prefix, start, stop, after, reverse), reverse, whole('read_range', 'limit', limit, 32))
    return _decoded_page(bond, surface, _read(bond, surface, query, proof, max_age, timeout))


class _BondPart(Part):
    """A scan or a read transaction of the library. The agent lists this object, and so keeps it alive. Programs
    therefore hold another one, whose end closes this."""
    _is_dropped = False

    @opening
    def __init__(self, bond: Bond, new: Callable[[int], int], free: Callable[[int], None]) -> None:
        super().__init__(bond.agent, new(bond.handle))
        self.bond, self._free_in_c = bond, free
        self._new = new  # it holds what C borrows
        for part in bond._on[:]:
            if isinstance(part, _BondPart) and part._is_dropped:
                part.close()
        bond._on.append(self)

    def drop(self) -> None:
        """close() for the garbage collector. That can run inside any call, which a deferred close() would interrupt."""
        guard = self.agent._guard
        self._is_dropped = True
        if self._handle and not guard.is_stranded() and not guard.is_in_call():
            self.close()

    def _free(self, value: int) -> None:
        self.bond._on.remove(self)
        self._free_in_c(value)


def _pages(bond: Bond, surface: Surface, cuts: list[bytes], reverse: bool, size: int,
           fetch: Callable[[bytes], Page]) -> Iterator[Page]:
    rest: list[bytes] = []
    while True:
        page = fetch(_query(cuts + rest, reverse, size))
        yield _decoded_page(bond, surface, page)
        if not page.more:
            return
        rest = [(_BEFORE if reverse else _AFTER) + page.entries[-1][0]]


def _entries(pages: Iterator[Page]) -> Iterator[tuple[Any, Any]]:
    for page in pages:
        yield from page.entries


async def _entries_async(pages: Iterator[Page]) -> AsyncIterator[tuple[Any, Any]]:
    while page := await asyncio.to_thread(lambda: next(pages, None)):
        for entry in page.entries:
            yield entry
        if not page.more:
            return


def _scanned_pages(bond: Bond, surface: Surface, cuts: list[bytes], reverse: bool, size: int, max_age: float,
                   timeout: float) -> Iterator[Page]:
    versions: set[int] = set()

    def fetch(query: bytes) -> Page:
        out = Bytes()
        check(library.scan_read, bond.agent.handle, part.handle, query, len(query), milliseconds(max_age),
              milliseconds(timeout), byref(out))
        said = _Reader(out.take())
        page, why = _take_page(said), _take_sized(said).decode(errors='replace')
        if len(versions) == 1 and page.version not in versions:
            warnings.warn(f'"{surface.name}" changed from version {min(versions)} to {page.version} during the scan, so its '
                          f'entries are not of one moment: {why}', RuntimeWarning, stacklevel=5)
        if len(versions) < 2:
            versions.add(page.version)
        if not page.more:
            part.close()
        return page

    part = _BondPart(bond, lambda b: int(library.scan_new(b, surface.handle)), library.scan_close)
    try:
        yield from _pages(bond, surface, cuts, reverse, size, fetch)
    finally:
        part.drop()


@checked
def scan(bond: Bond, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None,
         stop: Any = None, reverse: bool = False, page_size: int = 1000, max_age: float = 0,
         timeout: float = 10) -> Iterator[tuple[Any, Any]]:
    """Every (key, value) of a range, fetched page by page as the loop needs them. timeout: seconds for each page.

    The pages are read in one read transaction, which ends with the iterator. If the members cannot hold one, the scan
    goes on without it, and gives a RuntimeWarning if the map then changes. In Bond.read() it would fail instead."""
    found = bond.surface(surface) if isinstance(surface, str) else surface
    return _entries(_scanned_pages(bond, found, _cuts(found, prefix, start, stop, None, reverse), reverse,
                                   whole('scan', 'page_size', page_size, 32), max_age, timeout))


@checked
def scan_async(bond: Bond, surface: Union[Surface, str], *, prefix: Any = None, start: Any = None,
               stop: Any = None, reverse: bool = False, page_size: int = 1000, max_age: float = 0,
               timeout: float = 10) -> AsyncIterator[tuple[Any, Any]]:
    """scan() for `async for`. It waits in the event loop's default executor."""
    found = bond.surface(surface) if isinstance(surface, str) else surface
    return _entries_async(_scanned_pages(bond, found, _cuts(found, prefix, start, stop, None, reverse), reverse,
                                         whole('scan_async', 'page_size', page_size, 32), max_age, timeout))


def _verify(proof: bytes, trust: str, component: Optional[str], query: Optional[bytes], max_age: float,
            now: float) -> _Reader:
    file, out = handle(library.file_new, OUT, text(trust)), Bytes()
    try:
        check(library.file_check_range, file, proof, len(proof), text(component), query, len(query or b''),
              _ms('max_age', max_age), _ms('now', now), byref(out))
    finally:
        library.file_free(file)
    said = _Reader(out.take())
    library.free(out.p)
    return said


@checked
def check_range(proof: Union[bytes, str], trust: Path, *, component: Optional[str] = None,
                surface: Optional[str] = None, prefix: Any = None, start: Any = None, stop: Any = None,
                after: Any = None, reverse: bool = False, limit: int = 0, max_age: float = 0,
                now: Optional[float] = None) -> ProvenRange:
    """Verifies a page's proof, or its hex, as check_proof() does a key's. Repeat the arguments of
    read_range() to refuse the proof of another range; without any, look at the result."""
    data, path = proof.encode() if isinstance(proof, str) else proof, os.fspath(trust)
    at = time.time() if now is None else now
    said = _verify(data, path, component, None, max_age, at)
    stable_id, _, deployment = (said.take(32).hex() for _ in range(3))
    name, layout, epoch = _take_sized(said).decode(), _take_sized(said).decode(), said.varint()
    if surface not in (None, name):
        raise fail(_REFUSED, f'it is for another surface, "{name}"')
    grown = _growth.can_grow(layout) and _growth.layouts_in(path, stable_id).get(name)
    of = Surface.of_layout('ordered', name, grown or layout)
    values = _growth.skipping_later_fields(of.value) if grown else of.value
    cuts = _cuts(of, prefix, start, stop, after, reverse)
    if cuts or reverse or limit:  # only now is the type of the bounds known
        _verify(data, path, component, _query(cuts, reverse, whole('check_range', 'limit', limit, 32)), max_age, at)
    lower, higher = (_decode(of.key, _take_sized(said).hex()) if said.varint() else None for _ in range(2))
    page = _take_page(said)
    entries = [(_decode(of.key, key.hex()), _decode(values, value.hex())) for key, value in page.entries]
    return ProvenRange(stable_id, deployment, name, entries, page.more, lower, higher, page.version, page.time_ms, epoch)
