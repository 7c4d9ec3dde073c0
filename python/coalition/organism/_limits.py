"""Lets a node end a rule that has exceeded its time or memory."""
from __future__ import annotations

import ctypes
import os
import signal
import warnings
from types import CodeType, FrameType
from typing import Optional

from ._native import native


class Expired(BaseException):
    """Not an Exception, so that a rule does not catch it by accident."""


def _fork() -> int:
    """The child runs one query. The interpreter must know of the fork, since a driver may hold the GIL."""
    with warnings.catch_warnings():
        warnings.simplefilter('ignore', DeprecationWarning)  # about other threads
        try:
            return os.fork()
        except OSError:
            return -1


_FORK = ctypes.CFUNCTYPE(ctypes.c_int)(_fork)


def enforce(organism: int, entry: CodeType) -> None:
    """Raises Expired only below the function `entry`, so that its caller can always report it.
    A real signal also interrupts a sleep, a regular expression or a large power."""
    def interrupt(_: int, frame: Optional[FrameType]) -> None:
        while frame is not None and frame.f_code is not entry:
            frame = frame.f_back
        if frame is not None and native.rule_expired():
            raise Expired('the node ended it here')

    signal.signal(native.organism_interpreted(organism, _FORK), interrupt)
