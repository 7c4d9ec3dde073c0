"""What the process may do to an agent: signal it in the middle of a write, or fork."""
from __future__ import annotations

import ctypes
import itertools
import os
from typing import Callable, Iterator

from ._library import after_call, library

# Called in the child of a fork, by agent: each lets go of sockets and locks that are the parent's.
on_fork: dict[object, Callable[[], None]] = {}


def _forked() -> None:
    while on_fork:
        on_fork.popitem()[1]()


os.register_at_fork(after_in_child=_forked)


def _raise_later(error: BaseException) -> None:
    def throw() -> None:
        raise error
    after_call.steps.append(throw)


def _interruptions() -> Iterator[bool]:
    """Python runs signal handlers as soon as C calls back, and ctypes would swallow what they raise.
    A function cannot catch that before its first line, but a generator resumes inside its `try`."""
    while True:
        try:
            for _ in itertools.count():
                yield bool(after_call.steps)
        except GeneratorExit:
            raise
        except BaseException as error:
            # Without this frame, since whoever clears the traceback's frames would end the generator.
            _raise_later(error.with_traceback(error.__traceback__ and error.__traceback__.tb_next))


def hear_signals(agent: int) -> object:
    """Lets signal handlers run while the agent's writes wait. The result must outlive the agent."""
    interruptions = _interruptions()
    next(interruptions)
    callback = ctypes.CFUNCTYPE(ctypes.c_bool)(interruptions.__next__)
    library.agent_on_wait(agent, callback)
    return callback
