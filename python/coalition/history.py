"""A component's past commands and changes, verified (mosaik/journal.h, docs/reference/history.md).

    for record in bank.history('balances', 'ann'):
        print(record.time_ms, record.sender, record.command, record.changes[0].value)

    for record in read_journal('copy', 'site', complete=True):        # with every host off
        ...
"""
from __future__ import annotations

import asyncio
import json
import logging
import os
import threading
import weakref
from collections import deque
from ctypes import byref
from dataclasses import dataclass
from typing import Any, Optional, Union

from . import _calls, _vouching
from ._checked import checked
from ._datum import _Reader
from ._library import OUT, Bytes, MosaikError, Stale, TimedOut, Unreachable, check, handle, library, text
from .agent import Bond, Path, Surface, milliseconds
from .codec import Type
from .ranges import _BondPart, _take_sized

__all__ = ['History', 'Incomplete', 'PastChange', 'Record', 'read_journal']

_STALE = -15  # of mosaik/error.h
_WAIT_MS = 2000  # so long a cancelled `async for` can keep its thread
_RETRY_S = 1
_log = logging.getLogger('coalition')


class Incomplete(Stale):
    """No journal has a part of the history. To accept that, catch it and go on with the same History.

    missing: about so many commands and changes; 0: unknown. resumes_ms: when the history goes on; 0: unknown."""
    missing = resumes_ms = 0


def _incomplete(why: str, missing: int, resumes_ms: int = 0) -> Incomplete:
    error = Incomplete(_STALE, why)
    error.missing, error.resumes_ms = missing, resumes_ms
    return error


@dataclass(frozen=True)
class PastChange:
    """One key or item. op: 'put', 'del', 'clear', 'item' or 'retire'. attributed: a receipt ties it to its record.

    key and value are None where there is none, and bytes unless they are of a map or stream and fit its layout."""
    op: str
    surface: str
    key: Any
    value: Any
    version: int
    attributed: bool


@dataclass(frozen=True)
class Record:
    """One command with its changes, which are always certified.

    origin: 'certified' if the sender, the command and the outcome are too, 'trusted' if they are the host's word, and
    'none' without a command. command: its name, or its bytes if the file does not describe it. refusal: the error, if it
    was declined. time_ms: it was applied no later. applied_ms: the host's word. repeat: a retry of an earlier command."""
    cursor: str
    time_ms: int
    applied_ms: int
    deployment: str
    changes: tuple[PastChange, ...]
    origin: str = 'none'
    sender: Optional[str] = None
    command_id: Optional[str] = None
    command: Union[str, bytes, None] = None
    arguments: Any = None
    answer: Any = None
    refusal: Optional[MosaikError] = None
    repeat: bool = False
    runtime: bool = False


def _take_text(said: _Reader) -> str:
    return _take_sized(said).decode(errors='replace')


def _decoded(kind: Optional[Type], data: bytes) -> Any:
    """It never raises, because no reader could then get past that record."""
    try:
        return kind.decode(data) if kind and kind.decode else data
    except ValueError:
        return data


class _Interface:
    """The layouts of a component's calls and surfaces, with which records are decoded."""

    def __init__(self, calls: list[_calls.Call], declared: dict[str, tuple[str, str]]) -> None:
        self._commands = {call['name']: call for call in reversed(calls) if call['kind'] != 'query'}
        self._names = list(declared)
        self._typed = {name: Surface.of_layout(kind, name, layout)._skipping_later_fields()
                       for name, (kind, layout) in declared.items() if kind in ('map', 'ordered', 'stream')}

    def select(self, reader: int, surface: Optional[str], key: Any, after: Optional[str], complete: bool) -> None:
        if surface is not None and surface not in self._names:
            raise KeyError(f'no surface "{surface}" is declared; there are: {", ".join(self._names) or "none"}')
        found = self._typed.get(surface or '')
        if key is not None and (found is None or found.kind == 'stream'):
            raise ValueError('a key needs the name of a map before it')
        encoded = found.encode_key(key) if found and key is not None else None
        check(library.history_select, reader, text(after), text(surface), encoded, len(encoded or b''), complete)

    def _take_command(self, said: _Reader) -> dict[str, Any]:
        certified, repeat, runtime = map(bool, said.take(3))
        sender, session, number = said.take(32).hex(), said.varint(), said.varint()
        encoded, name, arguments, reply = _take_sized(said), _take_text(said), _take_sized(said), _vouching.take_reply(said)
        call = self._commands.get(name, {})
        outcome = {'refusal': reply} if isinstance(reply, MosaikError) else {'answer': _calls.answer(call, reply)}
        return {'origin': 'certified' if certified else 'trusted', 'sender': sender, 'command_id': f'{session:016x}-{number}',
                'command': name or encoded, 'arguments': _calls.decode_arguments(call, arguments) if name else None,
                'repeat': repeat, 'runtime': runtime, **outcome}

    def _take_change(self, said: _Reader) -> PastChange:
        op, name, version, attributed = _take_text(said), _take_text(said), said.varint(), bool(said.varint())
        key, value, surface = _take_sized(said), _take_sized(said), self._typed.get(name)
        return PastChange(op, name, _decoded(surface.key if surface else None, key) if op in ('put', 'del') else None,
                          _decoded(surface.value if surface else None, value) if op in ('put', 'item') else None, version, attributed)

    def take_record(self, said: _Reader) -> Record:
        head = _take_text(said), said.varint(), said.varint(), said.take(32).hex()
        command = self._take_command(said) if said.varint() else {}
        return Record(*head, tuple(self._take_change(said) for _ in range(said.varint())), **command)


class _Folder:
    """The library's reader of a copy. Like a _BondPart, it can be closed while another thread reads."""

    def __init__(self, value: int) -> None:
        self._value, self.lock = value, threading.RLock()

    @property
    def handle(self) -> int:
        if not self._value:
            raise ValueError('it was closed')
        return self._value

    def close(self) -> None:
        with self.lock:
            if self._value:
                library.history_close(self._value)
            self._value = 0

    drop = close


class History:
    """An iterator of Records, for `for` and `async for`. It raises Incomplete at a gap. After any error it can go on.

    cursor: for `after`; it lies after the last record that was returned. behind: about so many of the newest commands
    and changes are in no journal yet. complete: with that option, it has ended and nothing is missing."""

    def __init__(self, source: Union[_BondPart, _Folder], interface: _Interface, after: Optional[str], *,
                 follow: bool, complete: bool, runtime: bool, timeout: float) -> None:
        self.cursor, self.behind, self.complete = after or '', 0, False
        self._source, self._interface = source, interface
        self._follows, self._proves, self._shows_runtime, self._timeout_ms = follow, complete, runtime, milliseconds(timeout)
        self._ready: deque[Union[Record, Incomplete, str]] = deque()  # a text is the cursor after a page
        self._lock = source.lock if isinstance(source, _Folder) else threading.RLock()
        self._closed = threading.Event()
        self._has_begun = self._has_ended = self._had_gap = self._is_proven = False
        self._warning = ''
        weakref.finalize(self, source.drop).atexit = False

    def _warn(self, warning: str) -> None:
        if warning and warning != self._warning:
            _log.warning('warning: %s', warning)
        self._warning = warning

    def _take_page(self, said: _Reader) -> None:
        missing, resumes_ms, behind, more, complete = (said.varint() for _ in range(5))
        cursor, warning = _take_text(said), _take_text(said)
        if missing:
            self._had_gap = True
            self._ready.append(_incomplete(f'about {missing} commands, changes and reads before the next record are in no journal; '
                                           'to accept that, go on reading', missing, resumes_ms))
        self._ready.extend([*(self._interface.take_record(said) for _ in range(said.varint())), cursor])
        self._warn(warning)
        self._has_begun, self.behind = True, behind
        if more or self._follows:
            return
        self._has_ended, self._is_proven = True, bool(complete)
        if self._proves and not complete and (behind or not self._had_gap):
            self._ready.append(_incomplete('the history is not complete: its newest records are in no journal yet; '
                                           'try again, or ask an owner about `coalition status`', behind))
        elif behind:
            self._warn(f'about {behind} of the newest commands and changes are in no journal yet')

    def _fetch(self) -> None:
        """The page is kept here, so a cancelled `async for` loses nothing."""
        with self._lock:
            if self._ready or self._has_ended:
                return
            out = Bytes()
            try:
                check(library.history_wait, self._source.handle, self._timeout_ms, _WAIT_MS if self._follows else 0, byref(out))
            except (TimedOut, Unreachable) as e:
                if not (self._follows and self._has_begun):
                    raise
                self._warn(f'still trying: {e}')
                self._closed.wait(_RETRY_S)
                return
            self._take_page(_Reader(out.take()))

    def _pop(self) -> Optional[Record]:
        while self._ready:
            item = self._ready.popleft()
            if isinstance(item, Incomplete):
                raise item
            self.cursor = (item if isinstance(item, str) else item.cursor) or self.cursor
            if isinstance(item, Record) and (self._shows_runtime or not item.runtime):
                return item
        return None

    def _is_over(self) -> bool:
        if not self._has_ended or self._ready:
            return False
        self.complete = self._is_proven
        return True

    def __iter__(self) -> History:
        return self

    def __next__(self) -> Record:
        while (record := self._pop()) is None:
            if self._is_over():
                raise StopIteration
            self._fetch()
        return record

    def __aiter__(self) -> History:
        return self

    async def __anext__(self) -> Record:
        while (record := self._pop()) is None:
            if self._is_over():
                raise StopAsyncIteration
            await asyncio.to_thread(self._fetch)
        return record

    def close(self) -> None:
        """Another thread's read then ends with Closed or ValueError."""
        self._closed.set()
        self._source.close()

    def __enter__(self) -> History:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _of_bond(bond: Bond, surface: Optional[str], key: Any, after: Optional[str], follow: bool, complete: bool, runtime: bool,
             timeout: float) -> History:
    if follow and complete:
        raise ValueError('history(): complete reads to the end, so leave follow out, or follow from its cursor afterwards')
    lines = text(''.join(f'{kind}|{name}|{layout}\n' for name, (kind, layout) in bond._declared.items()))
    interface = _Interface(bond._calls, {name: (kind, bond._grown.get(name, layout)) for name, (kind, layout) in bond._declared.items()})
    part = _BondPart(bond, lambda b: int(library.history_new(b, lines, text(json.dumps(bond._calls)))), library.history_close)
    history = History(part, interface, after, follow=follow, complete=complete, runtime=runtime, timeout=timeout)
    interface.select(part.handle, surface, key, after, complete)
    return history


@checked
def read_journal(folder: Path, trust: Path, surface: Optional[str] = None, key: Any = None, *, component: Optional[str] = None,
                 expect: Optional[str] = None, after: Optional[str] = None, complete: bool = False, runtime: bool = False) -> History:
    """Bond.history() from a copy of a host's folder `journal`, without a network.

    trust, component, expect: as for Agent.bind_file(). complete: up to the folder's end, which may have been cut off."""
    source = _Folder(handle(library.history_new_folder, OUT, text(os.fspath(folder)), text(os.fspath(trust)), text(expect), text(component)))
    try:
        library.history_describe(source.handle, byref(out := Bytes()))
        said = _Reader(out.take())
        calls = json.loads(_take_sized(said))
        surfaces = [(_take_text(said), _take_text(said), _take_text(said)) for _ in range(said.varint())]
        interface = _Interface(calls, {name: (kind, layout) for kind, name, layout in surfaces})
        interface.select(source.handle, surface, key, after, complete)
    except BaseException:
        source.close()
        raise
    return History(source, interface, after, follow=False, complete=complete, runtime=runtime, timeout=3600)


Bond._history = _of_bond
