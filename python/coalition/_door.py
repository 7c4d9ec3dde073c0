"""The C door (clients/door) on asyncio's loop: no thread, and no polling."""
from __future__ import annotations

import asyncio
import itertools
import json
import os
from ctypes import byref, c_char_p
from typing import Any, Optional, Sequence

from ._library import OUT, Bytes, MosaikError, Refused, fail, handle, library, text
from ._process import on_fork
from .agent import Path, milliseconds, use_proxy

_CLOSED = -10
# The door's codes as those of mosaik/error.h.
_CODES = {'not_found': -5, 'unknown': -7, 'refused': -11, 'stale': -15, 'starting': -20, 'unreachable': -20,
          'retired': -23}


class Forbidden(Refused):
    """The mandate or a person says no. retry: seconds until the mandate's rate allows it, or None."""

    retry: Optional[int] = None


def exception_of(error: dict[str, Any]) -> Exception:
    what = error['what']
    if 'untrusted' in error:
        what = f'{what.partition(";")[0]}: {error["untrusted"]}'
    if error['code'] == 'argument':
        return ValueError(what)
    if error['code'] in _CODES:
        failure = fail(_CODES[error['code']], what)
        failure.details = error
        return failure
    forbidden = Forbidden(_CODES['refused'], what)
    forbidden.retry = error.get('retry_s')
    return forbidden


def rule(name: str, **arguments: Any) -> Any:
    """One of the pure rules of clients/door/rules.h."""
    out = Bytes()
    library.door_rule(text(name), json.dumps(arguments).encode(), byref(out))
    result = json.loads(out.take())
    library.free(out.p)
    return result


def _path(path: Optional[Path]) -> Optional[bytes]:
    return None if path is None else text(os.fspath(path))


def _paths(paths: Sequence[Path]) -> Any:
    return (c_char_p * (len(paths) + 1))(*map(_path, paths))


def _closed() -> MosaikError:
    return fail(_CLOSED, 'the agent is not open; use it inside `async with`')


class Door:
    def __init__(self) -> None:
        self._handle = 0
        self._ids = itertools.count(1)
        self._waiting: dict[int, asyncio.Future[Any]] = {}
        self._timer: Optional[asyncio.TimerHandle] = None

    def open(self, file: Path, home: Optional[Path], expect: Optional[str], tickets: Sequence[Path],
             others: Sequence[Path], key: Optional[Path], attest: Optional[Path], timeout: float,
             proxy: Optional[str]) -> None:
        if self._handle:
            raise ValueError('the agent is open already')
        self._asyncio = asyncio.get_running_loop()
        self._handle = handle(library.door_open, OUT, _path(file), _path(home), text(expect), _paths(tickets),
                              _paths(others), _path(key), _path(attest), milliseconds(timeout))
        self._loop = library.door_loop(self._handle)
        self._asyncio.add_reader(library.loop_fd(self._loop), self._turn)
        on_fork[self] = self._abandon
        use_proxy(self._loop, proxy, self.close)
        self._schedule()

    def _abandon(self) -> None:
        library.loop_abandon(self._loop)
        self._handle = 0

    def close(self) -> None:
        if not self._handle:
            return
        del on_fork[self]
        self._asyncio.remove_reader(library.loop_fd(self._loop))
        library.door_close(self._handle)
        self._handle = 0
        for future in self._waiting.values():
            if not future.done():
                future.set_exception(_closed())

    def _schedule(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        ms = library.loop_timeout(self._loop)
        self._timer = None if ms < 0 else self._asyncio.call_later(ms / 1000, self._turn)

    def _turn(self) -> None:
        if not self._handle:
            return
        answers = Bytes()
        library.door_turn(self._handle, byref(answers))
        for line in answers.take().splitlines():
            number, value, question = json.loads(line)
            if number in self._waiting and not self._waiting[number].done():
                self._waiting[number].set_result((value, question))
        self._schedule()

    async def call(self, tool: str, arguments: dict[str, Any], confirmed: bool = False) -> Any:
        """The tool's answer, and the question for a person or ''."""
        if not self._handle:
            raise _closed()
        number, encoded = next(self._ids), json.dumps(arguments, allow_nan=False, ensure_ascii=False).encode()
        self._waiting[number] = self._asyncio.create_future()
        try:
            library.door_call(self._handle, number, text(tool), encoded, confirmed)
            self._schedule()
            return await self._waiting[number]
        finally:
            if self._waiting.pop(number).cancelled() and self._handle:
                library.door_cancel(self._handle, number)
                self._schedule()
