"""The exceptions for the codes of mosaik/error.h."""
from __future__ import annotations

from typing import Any, Optional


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


class TimedOut(MosaikError):
    """Not in time; of a write: its outcome is not known."""


class Refused(MosaikError):
    """A rule or a clause says no; the text says which."""

    @property
    def rule(self) -> str:
        """The name before the text's first colon, such as 'full'; empty if there is no colon."""
        name, colon, _ = str(self).partition(':')
        return name if colon else ''


class Unreachable(MosaikError):
    """Nobody answered, or no majority."""


class Closed(MosaikError):
    """The object is gone, or it can never be."""


class Stale(MosaikError):
    """Nothing certified is fresh enough."""


class BadSignature(MosaikError):
    """A signature or a proof does not hold."""
