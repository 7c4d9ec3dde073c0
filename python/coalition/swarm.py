"""One forecast of many (organisms/swarm/README.md)."""
from __future__ import annotations

from typing import Any, Optional

from ._checked import checked
from ._society import POINTER, Index
from .agent import Bond, Surface

__all__ = ['FORECASTS', 'Swarm']

FORECASTS = Surface.of_layout('stream', 'swarm',
                              'SwarmForecast{seq:u64,question:id,p:*u16,ranks:?%s,of:*%s}' % (POINTER, POINTER))


class Swarm:
    """The swarm behind a bond."""

    @checked
    def __init__(self, bond: Bond) -> None:
        self.bond = bond
        self._items = Index(bond, FORECASTS, lambda item: item['question'])

    @checked
    def item(self, question: str, timeout: float = 10) -> dict[str, Any]:
        """Waits until the question closes. p, and pointers to the ranks and forecasts behind it."""
        return dict(self._items.get(question.lower(), timeout))

    @checked
    def forecast(self, question: str, timeout: float = 10) -> Optional[list[int]]:
        """Its basis points for each outcome. None: fewer participants than the quorum made a forecast."""
        return list(self.item(question, timeout)['p']) or None
