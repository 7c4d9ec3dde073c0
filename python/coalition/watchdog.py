"""Which participants the others rely on (organisms/watchdog/README.md)."""
from __future__ import annotations

from typing import Any

from ._checked import checked
from ._society import Recent
from .agent import Bond

__all__ = ['Watchdog']


class Watchdog:
    """The watchdog behind a bond of bind_file()."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout
        self._reports = Recent(bond, 'reports')

    @checked
    def reports(self, member: str) -> list[dict[str, Any]]:
        """The reports about a participant among the last 4,096, newest first."""
        return [r for r in self._reports.items(self.timeout) if r['member'] == member.lower()][::-1]
