"""What TimedOut.retry() continues. The library decides whether that is safe (internal/retry.h)."""
from __future__ import annotations

import ctypes
import threading
from typing import Any, Callable, Generic, TypeVar, Union

from ._errors import UNKNOWN, MosaikError, OutcomeUnknown, TimedOut, Unanswered, with_cause_of

T = TypeVar('T')
TIMED_OUT = -7
_FULL = -9
_ATTEMPT_WORDS = 32  # MKF_ATTEMPT_WORDS


def outcome_unknown(cause: object) -> OutcomeUnknown:
    return OutcomeUnknown(UNKNOWN, f'{cause}. The first attempt may have been applied; read the state to find out')


def retryable(run: Callable[[float], T], timeout: float) -> T:
    try:
        return run(timeout)
    except Unanswered as e:
        e._retry = lambda again: retryable(run, timeout if again is None else again)
        raise


class Command(Generic[T]):
    """One command, however often it is run. connect(timeout) sends nothing; send(attempt, timeout) does."""

    def __init__(self, connect: Callable[[float], object], send: Callable[[Any, float], T]) -> None:
        self._connect, self._send = connect, send
        self._attempt = (ctypes.c_uint64 * _ATTEMPT_WORDS)()
        self._lock = threading.RLock()
        self._was_sent = False
        self._outcome: Union[T, MosaikError, None] = None

    def run(self, timeout: float) -> T:
        with self._lock:
            if self._outcome is None:
                self._outcome = self._run_again(timeout) if self._was_sent else self._run_first(timeout)
            if isinstance(self._outcome, MosaikError):
                raise self._outcome
            return self._outcome

    def _run_first(self, timeout: float) -> Union[T, MosaikError]:
        try:
            self._connect(timeout)
        except MosaikError as e:
            e.applied = 'no'
            raise
        self._was_sent = True
        try:
            return self._send(self._attempt, timeout)
        except Unanswered:
            raise
        except MosaikError as e:
            return e

    def _run_again(self, timeout: float) -> Union[T, MosaikError]:
        """Only the command's own outcome may suggest that it was not applied."""
        connected = False
        try:
            self._connect(timeout)
            connected = True
            return self._send(self._attempt, timeout)
        except MosaikError as e:
            if isinstance(e, Unanswered) or e.code == _FULL:
                raise TimedOut(TIMED_OUT, str(e)) from None
            if connected and e.applied == 'yes':
                return with_cause_of(outcome_unknown(e), e)
            return e if connected and e.code != UNKNOWN else outcome_unknown(e)
        except ValueError as e:  # the bond was closed
            return outcome_unknown(e)
