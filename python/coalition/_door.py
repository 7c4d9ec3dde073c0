"""The C gateway (clients/gateway) on asyncio's loop: no thread, and no polling.

A HOME has one gateway (clients/gateway/daemon/share.h). An agent opens it in this process, or joins the one that
runs. When that goes away, the agent does so again, and repeats its open calls under the same `once`.
"""
from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import itertools
import json
import os
import secrets
import shutil
import socket
import sysconfig
from ctypes import byref, c_char_p
from typing import Any, Callable, Optional, Sequence, Union

from ._errors import with_cause
from ._library import OUT, Bytes, MosaikError, Refused, check, fail, handle, library, text
from ._os import connect_unix
from ._process import on_fork
from .agent import Path, milliseconds, use_proxy

IN_USE = -27
_PROTOCOL, _SOCKET = 1, 'door.sock'
_PATIENCE_S, _PAUSE_S = 20, 0.05
_LINE_MAX = 64 << 20
_CLOSED = -10
# The door's codes as those of mosaik/error.h.
_CODES = {'not_found': -5, 'unknown': -7, 'refused': -11, 'stale': -15, 'starting': -20, 'unreachable': -20,
          'retired': -23}


class Forbidden(Refused):
    """The mandate or a person says no. retry: seconds until the mandate's rate allows it, or None."""

    retry: Optional[int] = None


def _exception_for_code(error: dict[str, Any]) -> Exception:
    what = error['what']
    if 'untrusted' in error:
        is_whole = 'words' in error and not error.get('quoted')  # the gateway has refused for the board
        what = what if is_whole else what.partition(';')[0]
        what = f'{what}: {error["untrusted"]}'
    if error['code'] == 'argument':
        return ValueError(what)
    if error['code'] in _CODES:
        failure = fail(_CODES[error['code']], what)
        failure.details = error
        return failure
    forbidden = Forbidden(_CODES['refused'], what)
    forbidden.retry = error.get('retry_s')
    return forbidden


def exception_of(error: dict[str, Any]) -> Exception:
    return with_cause(_exception_for_code(error), error['cause'], error['applied'], error.get('words'))


def rule(name: str, **arguments: Any) -> Any:
    """One of the pure rules of clients/gateway/data/rules.h."""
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


def _hex(path: Optional[Path]) -> Optional[str]:
    return None if path is None else os.fsencode(path).hex()


def _absolute(path: Path) -> str:
    return os.path.join(os.getcwd(), os.fsdecode(path))


def _absolute_other(other: Path) -> str:
    """It may be NAME=PATH."""
    name, equals, path = os.fsdecode(other).partition('=')
    return f'{name}={_absolute(path)}' if equals and '/' not in name and not os.path.exists(other) else _absolute(other)


@dataclasses.dataclass(frozen=True)
class Setup:
    file: Optional[Path]
    home: Optional[Path]
    expect: Optional[str]
    tickets: Sequence[Path]
    others: Sequence[Path]
    key: Optional[Path]
    attest: Optional[Path]
    timeout: float
    proxy: Optional[str]
    worker: Optional[str] = None
    folder: Optional[str] = None  # where the agent was opened

    def absolute(self) -> Setup:
        """The same for any working directory."""
        return dataclasses.replace(
            self, file=self.file and _absolute(self.file), home=self.home and _absolute(self.home),
            attest=self.attest and _absolute(self.attest), tickets=list(map(_absolute, self.tickets)),
            others=list(map(_absolute_other, self.others)), folder=os.getcwd(),
            worker=os.environ.get('COALITION_WORKER') if self.worker is None else self.worker)

    def hello(self) -> dict[str, Any]:
        return {'protocol': _PROTOCOL, 'kind': 'python', 'folder': _hex(self.folder), 'file': _hex(self.file),
                'expect': _hex(self.expect), 'attest': _hex(self.attest), 'worker': _hex(self.worker),
                'with': list(map(_hex, self.others)), 'proxy': self.proxy is not None,
                'tickets': list(map(_hex, self.tickets)), 'timeout_ms': milliseconds(self.timeout)}


@dataclasses.dataclass(frozen=True)
class _Call:
    number: int
    tool: str
    arguments: bytes
    word: str  # its `once`, unless it has one
    confirmed: bool
    answer: asyncio.Future[Any]


_Answered = Callable[[int, Any, str], None]


class _Own:
    """A door in this process."""

    def __init__(self, s: Setup, answered: _Answered) -> None:
        self._asyncio, self._answered, self._proxied = asyncio.get_running_loop(), answered, s.proxy is not None
        self._timer: Optional[asyncio.TimerHandle] = None
        self._handle = handle(library.door_open, OUT, _path(s.file), _path(s.home), text(s.expect), _paths(s.tickets),
                              _paths(s.others), _path(s.key), _path(s.attest), milliseconds(s.timeout))
        self._loop = library.door_loop(self._handle)
        self._asyncio.add_reader(library.loop_fd(self._loop), self._turn)
        use_proxy(self._loop, s.proxy, self.close)
        try:
            check(library.door_set_worker, self._handle, text(s.worker), _path(s.folder))
        except BaseException:
            self.close()
            raise
        self._schedule()

    def abandon(self) -> None:
        library.loop_abandon(self._loop)
        self._handle = 0

    def close(self) -> None:
        """The program goes on with claims and sealed bids, unless it would have to go past a proxy."""
        program = shutil.which('coalition', path=sysconfig.get_path('scripts')) or shutil.which('coalition')
        self._asyncio.remove_reader(library.loop_fd(self._loop))
        library.door_close(self._handle, None if self._proxied else _path(program))
        self._handle = 0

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
            self._answered(*json.loads(line))
        self._schedule()

    def call(self, c: _Call) -> None:
        library.door_call(self._handle, c.number, text(c.tool), c.arguments, text(c.word), c.confirmed)
        self._schedule()

    def cancel(self, number: int) -> None:
        library.door_cancel(self._handle, number)
        self._schedule()


def _connect(home: Path) -> socket.socket:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.setblocking(False)
        connect_unix(connection, os.fspath(home), _SOCKET)
        return connection.dup()


class _Shared:
    """A gateway in another process, or of another Agent. clients/gateway/daemon/sessions.c has the messages."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._task: Optional[asyncio.Task[None]] = None

    @classmethod
    async def join(cls, home: Path, hello: dict[str, Any]) -> Optional[_Shared]:
        """None: no door runs, or it has given way."""
        try:
            door = cls(*await asyncio.open_unix_connection(sock=_connect(home), limit=_LINE_MAX))
        except OSError:
            return None
        reply: dict[str, Any] = {}
        try:
            door._writer.write(json.dumps({'hello': hello}).encode() + b'\n')
            reply = await asyncio.wait_for(door._receive(), _PATIENCE_S)
        except TimeoutError:
            raise fail(IN_USE, f'{os.fspath(home)}: its gateway does not answer') from None
        finally:
            if 'welcome' not in reply:
                door.close()
        if 'refused' in reply:
            raise fail(reply['refused']['code'], reply['refused']['what'])
        return door if 'welcome' in reply else None

    async def _receive(self) -> dict[str, Any]:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            return dict(json.loads(await self._reader.readuntil()))
        return {'bye': 'gone'}

    def listen(self, answered: _Answered, lost: Callable[[str], None]) -> None:
        async def run() -> None:
            while 'bye' not in (message := await self._receive()):
                if answer := message.get('answer'):
                    answered(answer['id'], answer['value'], answer.get('question', ''))
            self._writer.close()
            lost(message['bye'])
        self._task = asyncio.ensure_future(run())

    def abandon(self) -> None:
        with open(os.devnull, 'rb') as nothing:
            os.dup2(nothing.fileno(), self._writer.get_extra_info('socket').fileno(), inheritable=False)

    def close(self) -> None:
        if self._task is not None:
            self._task.cancel()
        with contextlib.suppress(OSError):  # the door sees it now, not when the event loop turns again
            self._writer.get_extra_info('socket').shutdown(socket.SHUT_RDWR)
        self._writer.close()

    def call(self, c: _Call) -> None:
        head = json.dumps({'id': c.number, 'tool': c.tool, 'word': c.word, 'raw': True, 'confirmed': c.confirmed})
        self._writer.write(b'{"call":%s,"arguments":%s}}\n' % (head[:-1].encode(), c.arguments))

    def cancel(self, number: int) -> None:
        self._writer.write(b'{"cancel":%d}\n' % number)


class Door:
    def __init__(self, setup: Setup) -> None:
        self._given = self._setup = setup
        self._is_open = False
        self._door: Union[_Own, _Shared, None] = None
        self._finding: Optional[asyncio.Task[None]] = None
        self._ids = itertools.count(1)
        self._calls: dict[int, _Call] = {}

    async def open(self) -> None:
        if self._is_open:
            raise ValueError('the agent is open already')
        self._setup = self._given if self._given.home is None else self._given.absolute()
        self._is_open = True
        try:
            await self._find()
        except BaseException:
            self._is_open = False
            raise
        on_fork[self] = self._abandon

    async def _find(self) -> None:
        s, clock = self._setup, asyncio.get_running_loop().time
        deadline = clock() + _PATIENCE_S
        while s.home is None or (shared := await _Shared.join(s.home, s.hello())) is None:
            try:
                self._door = _Own(s, self._answered)
                return
            except MosaikError as e:  # the door that has the HOME may be starting or ending
                if e.code != IN_USE or clock() > deadline:
                    raise
            await asyncio.sleep(_PAUSE_S)
        self._door = shared
        shared.listen(self._answered, self._lost)

    async def _find_again(self) -> None:
        try:
            await self._find()
        except (MosaikError, ValueError) as e:  # the gateway that was lost may have sent the open calls
            self._fail_all(with_cause(e, getattr(e, 'cause', 'invalid'), 'maybe'))
        finally:
            self._finding = None
        for call in self._calls.values():
            if self._door is not None and not call.answer.done():
                self._door.call(call)

    def _lost(self, why: str) -> None:
        self._door = None
        if why != 'stopped' or self._calls:
            self._finding = asyncio.ensure_future(self._find_again())

    def _answered(self, number: int, value: Any, question: str) -> None:
        if number in self._calls and not self._calls[number].answer.done():
            self._calls[number].answer.set_result((value, question))

    def _fail_all(self, error: Exception) -> None:
        for call in self._calls.values():
            if not call.answer.done():
                call.answer.set_exception(error)

    def _abandon(self) -> None:
        if self._door is not None:
            self._door.abandon()
        self._is_open, self._door = False, None

    def close(self) -> None:
        if not self._is_open:
            return
        del on_fork[self]
        if self._finding is not None:
            self._finding.cancel()
        if self._door is not None:
            self._door.close()
        self._is_open, self._door, self._finding = False, None, None
        self._fail_all(_closed())

    async def call(self, tool: str, arguments: dict[str, Any], confirmed: bool = False) -> Any:
        """The tool's answer, and the question for a person or ''."""
        if not self._is_open:
            raise _closed()
        call = _Call(next(self._ids), tool, json.dumps(arguments, allow_nan=False, ensure_ascii=False).encode(),
                     secrets.token_hex(16), confirmed, asyncio.get_running_loop().create_future())
        self._calls[call.number] = call
        try:
            if self._door is not None:
                self._door.call(call)
            elif self._finding is None:
                self._finding = asyncio.ensure_future(self._find_again())
            return await call.answer
        finally:
            del self._calls[call.number]
            if call.answer.cancelled() and self._door is not None:
                self._door.cancel(call.number)
