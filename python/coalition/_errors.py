"""The exceptions for the codes of mosaik/error.h."""
from __future__ import annotations

from typing import Any, Callable, Optional, TypeVar

from ._checked import checked

E = TypeVar('E', bound=BaseException)
USUAL: dict[int, tuple[str, str]] = {}  # the `cause` and `applied` of each code; _library.py asks the C library


def _unpickle(kind: type[E], args: tuple[Any, ...]) -> E:
    return kind.__new__(kind, *args)


def with_cause(error: E, cause: str, applied: str, words: Optional[str] = None) -> E:
    vars(error).update(cause=cause, applied=applied, words=words)
    return error


def with_cause_of(error: E, inner: MosaikError) -> E:
    """For an exception that passes `inner` on."""
    return with_cause(error, inner.cause, inner.applied, inner.words)


class MosaikError(Exception):
    """What the library refused or could not do: a code of mosaik/error.h, and one line.

    cause: why, such as 'rule' or 'timeout' (docs/reference/errors.md). applied: whether the command
    was applied: 'no', 'maybe' or 'yes'. words: if the cause is 'rule', exactly what the rule said.

    The refusal of a query also has certified, vouched and proof, as a QueryResult does. Other errors have None."""

    code = 0
    cause, applied = 'other', 'maybe'
    words: Optional[str] = None
    certified: Optional[bool] = None
    vouched: Optional[str] = None
    proof: Optional[bytes] = None
    details: Optional[dict[str, Any]] = None  # of an error of coalition.aio: all that the tool said

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code
        if code in USUAL:
            self.cause, self.applied = USUAL[code]

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy cannot be retried, since that needs this process's connection."""
        return _unpickle, (type(self), self.args), {name: value for name, value in vars(self).items() if name != '_retry'}


class Malformed(MosaikError):
    """Bytes or a text that are not what they should be."""


class NotFound(MosaikError):
    """It is not there; of a lookup: proven not to be there."""


class OutcomeUnknown(MosaikError):
    """A command may have been applied, and a retry can no longer tell. Read the state to find out."""


UNKNOWN = -21


class Unanswered(MosaikError):
    """The base of TimedOut and Unreachable."""

    _retry: Optional[Callable[[Optional[float]], Any]] = None

    @checked
    def retry(self, timeout: Optional[float] = None) -> Any:
        """Continues the call() or execute() that raised this, and returns its result. The command is applied
        at most once. In asyncio, await it and give no timeout. OutcomeUnknown: that cannot be guaranteed."""
        if self._retry is None:
            raise OutcomeUnknown(UNKNOWN, 'only call() and execute() can be retried; read the state to see what happened')
        return self._retry(timeout)


class TimedOut(Unanswered):
    """Not in time; of a write: its outcome is not known."""


class Refused(MosaikError):
    """A rule or a clause says no; the text says which."""

    @property
    def rule(self) -> str:
        """The name before the text's first colon, such as 'full'; empty if there is no colon. Built-in
        services name their rules so. For any other organism, use `cause` and `words`."""
        name, colon, _ = str(self).partition(':')
        return name if colon else ''


class Unreachable(Unanswered):
    """Nobody answered, or no majority."""


class Closed(MosaikError):
    """The object is gone, or it can never be."""


class Stale(MosaikError):
    """Nothing certified is fresh enough."""


class BadSignature(MosaikError):
    """A signature or a proof does not hold."""
