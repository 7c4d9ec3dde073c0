"""The entries that a reader has been shown, so that it can resume where the gateway has lost its position."""
from __future__ import annotations

from typing import Optional


class Known:
    """Keys and values are hex."""

    def __init__(self) -> None:
        self._values: dict[str, str] = {}
        self._unlisted: set[str] = set()

    def __len__(self) -> int:
        return len(self._values)

    def update(self, key: str, value: Optional[str]) -> bool:
        """None removes the key. Is that news?"""
        self._unlisted.discard(key)
        before = self._values.pop(key, None)
        if value is not None:
            self._values[key] = value
        return before != value

    def begin_listing(self) -> None:
        """All entries follow."""
        self._unlisted = set(self._values)

    def end_listing(self) -> list[str]:
        """Removes the keys that were not among them, and returns those."""
        gone, self._unlisted = sorted(self._unlisted), set()
        for key in gone:
            del self._values[key]
        return gone
