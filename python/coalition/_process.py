"""What the process may do to an agent: signal it in the middle of a write, or fork."""
from __future__ import annotations

import ctypes
import itertools
import os
import threading
import weakref
from typing import Callable, Iterator

from ._guard import Guard
from ._library import after_call, direct, library

# Called in the child of a fork, by agent: each lets go of sockets and locks that are the parent's.
on_fork: dict[object, Callable[[], None]] = {}
_guards: weakref.WeakSet[Guard] = weakref.WeakSet()
_forking = threading.RLock()  # for _guards; it is held across a fork
_held: list[Guard] = []


def new_guard() -> Guard:
    guard = Guard()
    with _forking:
        _guards.add(guard)
    return guard


def _before_fork() -> None:
    """With every agent's lock, no thread is in the middle of a turn when the memory is copied."""
    _forking.acquire()
    for guard in list(_guards):
        guard.lock.__enter__()
        _held.append(guard)
        if not guard.inherited:
            direct.share_before_fork(guard.share)


def _after_fork() -> None:
    while _held:
        guard = _held.pop()
        guard.lock.__exit__(None, None, None)
    _forking.release()


def _forked() -> None:
    for guard in _held:
        guard.after_fork()
    _after_fork()
    while on_fork:
        on_fork.popitem()[1]()


os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_forked)


def _raise_later(error: BaseException) -> None:
    def throw() -> None:
        raise error
    after_call.steps.append(throw)


def _interruptions(guard: Guard) -> Iterator[bool]:
    """Python runs signal handlers as soon as C calls back, and ctypes would swallow what they raise.
    A function cannot catch that before its first line, but a generator resumes inside its `try`."""
    while True:
        try:
            for _ in itertools.count():
                yield bool(after_call.steps) or guard.is_closing_under_call()
        except GeneratorExit:
            raise
        except BaseException as error:
            # Without this frame, since whoever clears the traceback's frames would end the generator.
            _raise_later(error.with_traceback(error.__traceback__ and error.__traceback__.tb_next))


def hear_signals(agent: int, guard: Guard) -> object:
    """Lets signal handlers run while the agent's writes wait, and lets another thread end a write by
    closing. The result must outlive the agent."""
    interruptions = _interruptions(guard)
    next(interruptions)
    callback = ctypes.CFUNCTYPE(ctypes.c_bool)(interruptions.__next__)
    library.agent_on_wait(agent, callback)
    return callback
