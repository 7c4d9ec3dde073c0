"""The exceptions for the codes of mosaik/error.h."""
from __future__ import annotations

from typing import Any, Callable, Optional

from ._checked import checked


class MosaikError(Exception):
    """What the library refused or could not do: a code of mosaik/error.h, and one line."""

    code = 0
    details: Optional[dict[str, Any]] = None  # of an error of coalition.aio: all that the tool said

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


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
        """The name before the text's first colon, such as 'full'; empty if there is no colon."""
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
