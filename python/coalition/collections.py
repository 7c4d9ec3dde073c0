"""Map, Vec, Set, Cell, Once, PriorityQueue: verified copies of a committee's collections, and
writes to them.

A collection object reads a copy that this agent keeps and verifies; a write goes to the
committee. A read first waits until the copy is current and has this agent's own writes. It raises
Stale if no member confirms the copy in time. Another agent waits for the version that the write returns:

    written = jobs.insert('k', 'v')
    jobs['k']                       # 'v'
    theirs.wait(written.version)    # that copy has it too

Each read sees one version. For several reads at one version, take a snapshot:

    seen = accounts.snapshot()
    seen['ann'] + seen['bob']
"""
from __future__ import annotations

import functools
import math
import os
import time
from contextlib import suppress
from ctypes import byref, c_bool, c_uint64, create_string_buffer
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Callable, Iterable, Iterator, Mapping, Optional, Tuple, TypeVar, Union, cast

from ._builder import THEN, Builder
from ._checked import F, checked, whole
from ._errors import with_cause_of
from ._hashable import hashable
from ._library import ERR_ROOM, OUT, Bytes, Guarded, MosaikError, NotFound, Refused, Stale, check, direct, handle, library
from .agent import _OPENERS, Agent, Bond, Part, Surface, milliseconds, opening, slices, wait_in_slices
from .codec import option, sequence, sized, varint
from .snapshots import MapSnapshot, QueueSnapshot, SetSnapshot, ValueSnapshot, VecSnapshot
from .values import decode

if TYPE_CHECKING:
    from .leases import Lease

__all__ = ['Written', 'Collection', 'Map', 'Vec', 'Set', 'Cell', 'Once', 'PriorityQueue',
           'lookup']

T = TypeVar('T')
_NOT_READY = object()
# A program that polls `online` for its first copy may read meanwhile. It has just been told that there is none, so
# for this long an empty result misleads nobody.
_TOLD_S = 1.0


@dataclass(frozen=True)
class Written:
    """What became of a write: the version after it, and whether anything changed."""
    version: int
    changed: bool


def write(bond: Bond, surface: Surface, tag: int, payload: bytes, timeout: float,
          certified: bool) -> Written:
    """One operation (pc of an Op) on a surface."""
    op = varint(tag) + payload
    version, changed = c_uint64(), c_bool()
    check(library.write, bond.handle, surface.handle, op, len(op), int(certified),
          milliseconds(timeout), byref(version), byref(changed))
    return Written(version.value, changed.value)


def _reading(method: F) -> F:
    """For a read. It finds the copy current, and no thread moves or closes that until it returns. So it
    may call the library directly."""
    def read(self: Collection, args: Any, named: Any) -> Any:
        return method(self, *args, **named) if self._is_ready() else _NOT_READY

    @functools.wraps(method)
    def call(self: Collection, *args: Any, **named: Any) -> Any:
        guard = self.agent._guard
        if self.agent._is_resuming:
            self._resume_all()
        result = guard.call([cast(Guarded, self.handle)], read, (self, args, named))
        if result is not _NOT_READY:
            return result
        with guard.lock:
            self._await_ready()
            self._resume_all()
            self._keep_current()
            return guard.call([cast(Guarded, self.handle)], functools.partial(method, self, *args, **named))
    return cast(F, call)


class Collection(Part):
    """What all shapes have. timeout: seconds for each write, and for which a read waits for a current copy.
    A write's lease: what it sets ends with that Lease, or with the lease of that id.

    Set allow_stale to read the last verified copy, however old, while no member serves it.
    COALITION_ALLOW_STALE=1 in the environment makes that the default.
    """

    kind = ''
    allow_stale = os.environ.get('COALITION_ALLOW_STALE') == '1'

    @checked
    @opening
    def __init__(self, bond: Bond, surface: Surface, *, timeout: float = 10,
                 certified: bool = True) -> None:
        if self.kind != ('map' if surface.kind == 'ordered' else surface.kind):
            raise ValueError(f'{surface.name} is a {surface.kind}, not a {self.kind}')
        surface = bond._for_reading(surface)
        super().__init__(bond.agent, handle(library.collection_open, bond.handle, OUT,
                                            surface.handle))
        bond._on.append(self)
        self._there = self._is_kept = False
        self._said_absent = -math.inf  # when the program was last told that no copy has arrived
        self.bond, self.surface, self.timeout, self.certified = bond, surface, timeout, certified

    def _keep_current(self) -> None:
        """Once the program has its first copy, the background thread follows it."""
        with self.agent._guard.lock:
            if not self._is_kept and self._handle:
                self._is_kept = True
                self.agent._copies.add(self)
                self.agent._background.count('copies', +1)

    def _free(self, value: int) -> None:
        if self in self.bond._on:
            self.bond._on.remove(self)
        self.agent._copies.discard(self)
        library.collection_close(value)
        self.agent._background.count('copies', -self._is_kept)

    def _is_current(self, functions: Any = library) -> bool:
        """It first handles what has arrived, unless the program does that itself."""
        return bool(functions.collection_ready(self.handle, self.agent._guard.share, not self.agent._polled))

    def _has_resumed(self) -> bool:
        """Waits only for the answer that a copy needs after a pause of the loop."""
        return bool(library.collection_wait_current(self.handle, self.agent._guard.share, 0, create_string_buffer(ERR_ROOM)) == 0)

    @property
    def online(self) -> bool:
        """Is a verified copy here, and is it current?"""
        if self._in_callback():
            return bool(library.collection_online(self.handle))
        # Programs for earlier releases expect a new collection to be offline until the loop has run.
        is_new = not self._is_kept and self._said_absent == -math.inf and not library.collection_online(self.handle)
        if not is_new and (self.agent._is_resuming or not self._is_current()):
            self._resume_all()
        if not is_new and (self._is_current() or self._has_resumed()):
            self._keep_current()
            return True
        if not self._is_kept:
            self._said_absent = max(self._said_absent, time.monotonic())
        return False

    @property
    def version(self) -> int:
        """Of this copy, current or not."""
        if self.agent._is_resuming:
            self._resume_all()
        self._is_current()
        return int(library.collection_version(self.handle))

    @checked
    def wait(self, version: int = 0, timeout: float = 10) -> None:
        """Until the copy is here and has this version."""
        whole('wait', 'version', version)
        try:
            self._wait(version, timeout)
        except Refused:
            self._said_absent = math.inf  # none will ever arrive
            raise

    def _wait(self, version: int, timeout: float) -> None:
        wait_in_slices(timeout, lambda ms: check(library.collection_wait, self.handle, version, ms))
        self._keep_current()

    def clear(self) -> Written:
        return self._write(0, b'')

    def _in_callback(self) -> bool:
        """A filter runs in the middle of a turn, where nothing can wait."""
        with self.agent._guard.lock:
            return bool(direct.share_in_callback(self.agent._guard.share))

    def _is_ready(self) -> bool:
        if not self._is_kept and time.monotonic() < self._said_absent + _TOLD_S and not direct.collection_online(self.handle):
            return True
        if self._is_current(direct):
            if not self._is_kept:
                self._keep_current()
            return True
        return bool((self.allow_stale or self._in_callback()) and direct.collection_online(self.handle) and
                    not direct.collection_lags(self.handle))

    def _await_ready(self) -> None:
        if library.collection_lags(self.handle):
            self.wait(0, self.timeout)
            if self.allow_stale:
                return
        for ms in slices(0 if self._in_callback() else self.timeout):
            began = time.monotonic()
            try:
                return check(library.collection_wait_current, self.handle, self.agent._guard.share, ms)
            except Stale as e:
                stale = with_cause_of(Stale(e.code, str(e).replace(f' {ms} ms', f' {milliseconds(self.timeout)} ms', 1)), e)
                if time.monotonic() - began < ms / 1000:  # it has ended
                    break
        raise stale

    def _resume_all(self) -> None:
        """After a pause, a later read of another copy would run the loop again, and so move this one."""
        if self.agent._background.holds and not self._in_callback():
            self.agent._is_resuming = False
            for copy in list(self.agent._copies):
                with suppress(ValueError):  # another thread has closed it
                    if not copy.allow_stale and not copy._is_current():
                        copy._has_resumed()

    @_reading
    def _with_version(self, read: Callable[[], T]) -> Tuple[int, T]:
        """`read` must neither wait nor let the copy change."""
        return int(direct.collection_version(self.handle)), read()

    @_reading
    def __len__(self) -> int:
        return self._count()

    def _count(self) -> int:
        return int(direct.collection_count(self.handle))

    def _write(self, tag: int, payload: bytes, lease: Union[Lease, int, None] = None) -> Written:
        if not self._there:
            self._look()
        if lease is not None:
            alone = Builder(self.bond)
            alone._add_write(THEN, self.surface, tag, payload, lease)
            step, = alone._send(self.timeout, self.certified)['steps']
            return Written(int(step['version']), step['changed'])
        return write(self.bond, self.surface, tag, payload, self.timeout, self.certified)

    def _look(self) -> None:
        """A write goes to a surface by its name, and nobody looks into its bytes: so before the
        first one this copy must be served, which a surface of other types is not."""
        try:
            self._wait(0, min(self.timeout, 2))
        except MosaikError as e:
            if e.cause == 'no_surface':
                raise NotFound(-5, f'no {self.kind} "{self.surface.name}" of these types: '
                               f'{e}') from None
        self._there = True  # or we may not read, or not yet: the write tells

    @_reading
    def _get(self, key: bytes) -> Optional[bytes]:
        return self._find(key)

    def _find(self, key: bytes) -> Optional[bytes]:
        out = Bytes()
        if direct.collection_get(self.handle, key, len(key), byref(out)) != 0:
            return None
        return out.take()

    def _lacks(self, key: bytes) -> bool:
        """In the copy as it is, without waiting. False if there is no copy."""
        with self.agent._guard.lock:
            return bool(library.collection_online(self.handle) and
                        library.collection_get(self.handle, key, len(key), byref(Bytes())) != 0)

    @_reading
    def _entries(self) -> Iterator[Tuple[bytes, bytes]]:
        """A point in time: taken whole, before the network happens again."""
        return iter(self._list())

    def _list(self) -> list[Tuple[bytes, bytes]]:
        cursor, key, value = create_string_buffer(32), Bytes(), Bytes()
        found = []
        while direct.collection_next(self.handle, cursor, byref(key), byref(value)):
            found.append((key.take(), value.take()))
        return found

    def _value_snapshot(self) -> ValueSnapshot:
        version, data = self._with_version(lambda: self._find(b''))
        return ValueSnapshot(version, () if data is None else (self._value(data),))

    def _value(self, data: bytes) -> Any:
        return decode(self.agent, self.surface.value, data)

    def _put(self, value: Any) -> bytes:
        return sized(self.surface.encode_value(value))

    def _key(self, value: Any) -> bytes:
        return sized(self.surface.encode_key(value))

    def _optional(self, value: Any) -> bytes:
        return option(None if value is None else self._put(value))


class Map(Collection):
    """Keys and values, in no particular order. Those of an ordered map come in the order of their keys."""

    kind = 'map'

    def get(self, key: Any, default: Any = None) -> Any:
        data = self._get(self.surface.encode_key(key))
        return default if data is None else self._value(data)

    def __getitem__(self, key: Any) -> Any:
        data = self._get(self.surface.encode_key(key))
        if data is None:
            raise KeyError(key)
        return self._value(data)

    def __setitem__(self, key: Any, value: Any) -> None:
        """Inserts, and waits until this copy has it."""
        self.wait(self.insert(key, value).version, self.timeout)

    def __delitem__(self, key: Any) -> None:
        """Removes, and waits until this copy has it. KeyError: the committee had no such key."""
        written = self.remove(key)
        self.wait(written.version, self.timeout)
        if not written.changed:
            raise KeyError(key)

    def __contains__(self, key: Any) -> bool:
        return self._get(self.surface.encode_key(key)) is not None

    def items(self) -> Iterator[Tuple[Any, Any]]:
        for key, value in self._entries():
            yield hashable(decode(self.agent, self.surface.key, key)), self._value(value)

    def keys(self) -> Iterator[Any]:
        return (key for key, _ in self.items())

    def values(self) -> Iterator[Any]:
        return (value for _, value in self.items())

    __iter__ = keys

    @checked
    def snapshot(self, keys: Optional[Iterable[Any]] = None) -> MapSnapshot:
        """The entries of one version, which never change. It copies all of them, or only those with these keys."""
        if isinstance(keys, (str, bytes)):
            raise TypeError('snapshot(): keys: expected a list of keys, not one key')
        wanted = None if keys is None else [self.surface.encode_key(key) for key in keys]
        version, found = self._with_version(lambda: self._list() if wanted is None else self._find_all(wanted))
        entries = {key: (hashable(decode(self.agent, self.surface.key, key)), self._value(value)) for key, value in found}
        return MapSnapshot(version, self.surface, entries, None if wanted is None else frozenset(wanted))

    def _find_all(self, keys: list[bytes]) -> list[Tuple[bytes, bytes]]:
        return [(key, value) for key in keys if (value := self._find(key)) is not None]

    @checked
    def insert(self, key: Any, value: Any, *, lease: Union[Lease, int, None] = None) -> Written:
        return self.extend({key: value}, lease=lease)

    @checked
    def extend(self, entries: Mapping[Any, Any], *, lease: Union[Lease, int, None] = None) -> Written:
        """All of them as one change."""
        return self._write(1, sequence([self._key(k) + self._put(v) for k, v in entries.items()]), lease)

    def remove(self, *keys: Any) -> Written:
        return self._write(2, sequence([self._key(k) for k in keys]))

    def compare_exchange(self, key: Any, expected: Any, new: Any) -> Written:
        """None stands for absent: expected None inserts, new None removes. Refused where the value
        is another one."""
        return self._write(3, self._key(key) + self._optional(expected) + self._optional(new))


class Set(Collection):
    """Distinct elements, in no particular order."""

    kind = 'set'

    def __contains__(self, element: Any) -> bool:
        return self._get(self.surface.encode_value(element)) is not None

    def __iter__(self) -> Iterator[Any]:
        return (hashable(self._value(value)) for _, value in self._entries())

    def snapshot(self) -> SetSnapshot:
        """A copy of the elements of one version, which never changes."""
        version, found = self._with_version(self._list)
        return SetSnapshot(version, self.surface, {value: hashable(self._value(value)) for _, value in found})

    @checked
    def issubset(self, other: Set) -> bool:
        return all(element in other for element in self)

    @checked
    def add(self, *elements: Any, lease: Union[Lease, int, None] = None) -> Written:
        return self._write(4, sequence([self._put(e) for e in elements]), lease)

    def remove(self, *elements: Any) -> Written:
        return self._write(2, sequence([self._put(e) for e in elements]))


class Cell(Collection):
    """One value, or none."""

    kind = 'cell'

    def get(self, default: Any = None) -> Any:
        data = self._get(b'')
        return default if data is None else self._value(data)

    def snapshot(self) -> ValueSnapshot:
        """The value together with its version."""
        return self._value_snapshot()

    @checked
    def write(self, value: Any, *, lease: Union[Lease, int, None] = None) -> Written:
        return self._write(5, self._put(value), lease)

    def compare_exchange(self, expected: Any, new: Any) -> Written:
        """As of a map."""
        return self._write(3, sized(b'') + self._optional(expected) + self._optional(new))


class Once(Collection):
    """One value that, once written, stays."""

    kind = 'once'

    def get(self, default: Any = None) -> Any:
        data = self._get(b'')
        return default if data is None else self._value(data)

    def snapshot(self) -> ValueSnapshot:
        """The value together with its version."""
        return self._value_snapshot()

    def write(self, value: Any) -> Written:
        """changed is False where another value was first."""
        return self._write(5, self._put(value))

    @checked
    def await_value(self, timeout: float = 10) -> Any:
        """Until there is one."""
        self.wait(1, timeout)
        return self.get()

    def clear(self) -> Written:
        raise TypeError('a once stays')


class Vec(Collection):
    """Elements in order."""

    kind = 'vec'

    @checked
    @_reading
    def __getitem__(self, index: int) -> Any:
        out = Bytes()
        at = index if index >= 0 else self._count() + index
        if at < 0 or direct.vec_at(self.handle, at, byref(out)) != 0:
            raise IndexError(index)
        return self._value(out.take())

    @_reading
    def __iter__(self) -> Iterator[Any]:
        return map(self._value, self._elements())

    def snapshot(self) -> VecSnapshot:
        """A copy of the elements of one version, which never changes."""
        version, found = self._with_version(self._elements)
        return VecSnapshot(version, tuple(map(self._value, found)))

    def _elements(self) -> list[bytes]:
        found, out, at = [], Bytes(), 0
        while direct.vec_at(self.handle, at, byref(out)) == 0:
            found.append(out.take())
            at += 1
        return found

    def push_back(self, *items: Any) -> Written:
        return self._write(6, sequence([self._put(i) for i in items]))

    def push_front(self, *items: Any) -> Written:
        """One after the other: the last one is first then."""
        return self._write(7, sequence([self._put(i) for i in items]))

    @checked
    def insert(self, index: int, item: Any) -> Written:
        """Refused past the end."""
        return self._write(8, varint(index) + self._put(item))

    def pop_back(self) -> Written:
        return self._write(9, b'')

    def pop_front(self) -> Written:
        return self._write(10, b'')

    @checked
    def remove(self, index: int) -> Written:
        return self._write(11, varint(index))

    @checked
    def swap(self, a: int, b: int) -> Written:
        return self._write(12, varint(a) + varint(b))

    @checked
    def truncate(self, length: int) -> Written:
        return self._write(13, varint(length))

    @checked
    def set(self, index: int, item: Any) -> Written:
        return self._write(18, varint(index) + self._put(item))


class PriorityQueue(Collection):
    """Entries (priority, key, value) with distinct keys, by priority, then by key."""

    kind = 'queue'

    def get(self, key: Any, default: Any = None) -> Any:
        data = self._get(self.surface.encode_key(key))
        return default if data is None else self._value(data)

    def __contains__(self, key: Any) -> bool:
        return self._get(self.surface.encode_key(key)) is not None

    @_reading
    def priority(self, key: Any) -> Optional[int]:
        encoded, out = self.surface.encode_key(key), c_uint64()
        found = direct.queue_priority(self.handle, encoded, len(encoded), byref(out)) == 0
        return out.value if found else None

    @checked
    @_reading
    def at(self, rank: int) -> Tuple[int, Any, Any]:
        """(priority, key, value); 0 is the lowest, -1 the highest."""
        return self._at(rank)

    def _at(self, rank: int) -> Tuple[int, Any, Any]:
        priority, key, value = c_uint64(), Bytes(), Bytes()
        place = rank if rank >= 0 else self._count() + rank
        if place < 0 or direct.queue_at(self.handle, place, byref(priority), byref(key),
                                        byref(value)) != 0:
            raise IndexError(rank)
        k, v = key.take(), value.take()
        return priority.value, decode(self.agent, self.surface.key, k), self._value(v)

    @_reading
    def min(self) -> Optional[Tuple[int, Any, Any]]:
        return self._at(0) if self._count() else None

    @_reading
    def max(self) -> Optional[Tuple[int, Any, Any]]:
        return self._at(-1) if self._count() else None

    @_reading
    def __iter__(self) -> Iterator[Tuple[int, Any, Any]]:
        return iter(self._ranked())

    def _ranked(self) -> list[Tuple[int, Any, Any]]:
        return [self._at(i) for i in range(self._count())]

    def snapshot(self) -> QueueSnapshot:
        """A copy of the entries of one version, which never changes."""
        version, found = self._with_version(self._ranked)
        return QueueSnapshot(version, self.surface, found)

    @checked
    def insert(self, priority: int, key: Any, value: Any, *,
               lease: Union[Lease, int, None] = None) -> Written:
        return self.extend([(priority, key, value)], lease=lease)

    @checked
    def extend(self, entries: Iterable[Tuple[int, Any, Any]], *,
               lease: Union[Lease, int, None] = None) -> Written:
        return self._write(14, sequence([varint(p) + self._key(k) + self._put(v)
                                         for p, k, v in entries]), lease)

    @checked
    def update_priority(self, key: Any, priority: int) -> Written:
        return self._write(15, self._key(key) + varint(priority))

    def update_value(self, key: Any, value: Any) -> Written:
        return self._write(16, self._key(key) + self._put(value))

    def remove(self, *keys: Any) -> Written:
        return self._write(2, sequence([self._key(k) for k in keys]))

    @checked
    def remove_range(self, start: Optional[int] = None, end: Optional[int] = None) -> Written:
        """Priorities from start on, up to but without end."""
        low = varint(2) if start is None else varint(0) + varint(start)
        high = varint(2) if end is None else varint(1) + varint(end)
        return self._write(17, low + high)

    def compare_exchange(self, key: Any, expected: Any, new: Any) -> Written:
        """Of the value; the priority stays. new None removes the entry."""
        return self._write(3, self._key(key) + self._optional(expected) + self._optional(new))


SHAPES = {shape.kind: shape for shape in (Map, Vec, Set, Cell, Once, PriorityQueue)} | {'ordered': Map}


def _open(bond: Bond, surface: Surface, timeout: float) -> Collection:
    collection = SHAPES[surface.kind](bond, surface, timeout=timeout)
    try:
        collection.wait(0, timeout)
    except BaseException:
        collection.close()
        raise
    return collection


_OPENERS.update(dict.fromkeys(SHAPES, _open))


@checked
def lookup(bond: Bond, surface: Union[Surface, str], key: Any = None, *, max_age: float = 0,
           timeout: float = 10, linear: bool = False) -> Any:
    """One entry, with a proof, without a copy: of a map or a queue by its key, of a set the element,
    of a cell or a once its value. NotFound: proven not to be there. surface may be a name that the
    bond's file declares. linear: a certified no-op goes first, so the answer reflects every write
    that was certified before; only of a committee with `trust`."""
    if isinstance(surface, str):
        surface = bond.surface(surface)
    agent: Agent = bond.agent
    encoded = surface.encode_lookup(key)
    out = Bytes()
    if linear:
        deadline = time.monotonic() + timeout
        check(library.barrier, bond.handle, surface.handle, milliseconds(timeout))
        timeout = deadline - time.monotonic()
    try:
        check(library.lookup, agent.handle, bond.handle, surface.handle, encoded, len(encoded),
              milliseconds(max_age), milliseconds(timeout), byref(out))
    except NotFound as e:
        raise NotFound(e.code, f'{surface.kind} "{surface.name}": proven not to be there') from None
    return decode(agent, bond._for_reading(surface).value, out.take())


