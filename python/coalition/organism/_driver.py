"""The driver: an organism's I/O, on a thread that the library starts on each member."""
from __future__ import annotations

import contextlib
import ctypes
import math
import threading
import time
from typing import Any, Callable, Iterator, Optional

from .._library import Closed, Refused, check, fail
from ._definition import Definition
from ._kinds import COMMAND, SOURCE, Refusal
from ._native import ANSWER_MAX, native
from ._state import Context

_CLOSED = -10  # MK_ECLOSED
_SLICE_S = 1   # another thread's sleep delays the driver's restart by no more


class _Connection(Context):
    """The struct coa_io of one run. Threads that the driver started may outlive it."""

    def __init__(self, io: int, content: bytes, settings: bytes) -> None:
        self._io, self._content, self._settings = io, content, settings
        self._changed, self._users, self._open = threading.Condition(), 0, True

    def content(self) -> bytes:
        return self._content

    def settings(self) -> bytes:
        return self._settings

    @contextlib.contextmanager
    def borrow(self) -> Iterator[int]:
        with self._changed:
            if not self._open:
                raise fail(_CLOSED, 'the driver has ended')
            self._users += 1
        try:
            yield self._io
        finally:
            with self._changed:
                self._users -= 1
                self._changed.notify()

    def close(self) -> None:
        with self._changed:
            self._open = False
            self._changed.wait_for(lambda: self._users == 0)

    def send(self, kind: int, index: int, data: bytes) -> bytes:
        if kind == SOURCE:
            raise RuntimeError('a driver cannot call an @observe method')
        answer, size = ctypes.create_string_buffer(ANSWER_MAX), ctypes.c_size_t()
        with self.borrow() as io:
            try:
                check(native.io_call, io, answer, ctypes.byref(size), kind, index, data, len(data))
            except Refused as e:
                raise Refusal(str(e)) from None
        return ctypes.string_at(answer, size.value)


class Driver:
    """The argument of Organism.drive(). Any thread may use it."""

    def __init__(self, connection: _Connection) -> None:
        self._connection = connection

    @staticmethod
    def reports[F: Callable[..., Any]](*commands: str, since: int = 0) -> Callable[[F], F]:
        """Goes on drive(), and names all the commands that it sends, if any. A host's key can send only those.
        since: the revision that made them reports, if they are older. Repeat the decorator for each revision."""
        if not all(isinstance(name, str) for name in commands) or type(since) is not int or not 0 <= since < 2**16:
            raise TypeError("write @Driver.reports('NAME', ...), with the names of commands, and perhaps since=REVISION")

        def mark(drive: F) -> F:
            if drive.__name__ != 'drive':
                raise TypeError(f'@Driver.reports goes on drive(), not on {drive.__name__}()')
            setattr(drive, '_reports', [*getattr(drive, '_reports', ()), *((name, since) for name in commands)])
            return drive
        return mark

    def sleep(self, seconds: float) -> bool:
        """False, at once, when the node stops: drive() must then return."""
        end = time.monotonic() + seconds
        with contextlib.suppress(Closed):
            while True:
                left = max(end - time.monotonic(), 0)
                with self._connection.borrow() as io:
                    running: bool = native.io_sleep(io, math.ceil(min(left, _SLICE_S) * 1000))
                if not running or left <= _SLICE_S:
                    return running
        return False

    @property
    def leads(self) -> bool:
        """Whether this member is the leader. Two members may briefly both believe so."""
        with self._connection.borrow() as io:
            return bool(native.io_leads(io))


def reports_of(definition: Definition) -> Optional[list[tuple[str, int]]]:
    """Each report's name in the library, and its revision. None: the driver does not declare them."""
    declared = getattr(getattr(definition.cls, 'drive'), '_reports', None)
    variants = {rule.name: rule.variant for rule in definition.rules[COMMAND]}
    for name, _ in declared or ():
        if name not in variants:
            raise TypeError(f'{definition.cls.__name__}.drive: the report {name!r} is not a @command')
    return None if declared is None else [(variants[name], since) for name, since in declared]


def run_driver(definition: Definition, io: int, content: bytes, settings: bytes) -> None:
    with contextlib.closing(_Connection(io, content, settings)) as connection:
        try:
            definition.instance(connection, connection.send).drive(Driver(connection))
        except Closed:
            if native.io_sleep(io, 0):  # the node is not stopping, so something else was closed
                raise
