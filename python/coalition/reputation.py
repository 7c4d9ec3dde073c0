"""Scores and ranks (organisms/reputation/README.md)."""
from __future__ import annotations

from typing import Any, Optional, Sequence

from . import span
from ._checked import checked
from ._society import POINTER, ask, card
from .agent import Bond, Surface
from .layout import type_of

__all__ = ['RANKS', 'Reputation', 'SCORES']

_COMMAND = type_of('ReputationCommand(Staff=0{peers:*peer})')

SCORES = Surface.of_layout('map', 'scores', 'peer>Score{score_bps:u16,valid_until_ms:u64}')
RANKS = Surface.of_layout('stream', 'ranks',
                          'Ranks{seq:u64,at_ms:u64,staff:*peer,entries:*{member:[20]u8,key:?peer,score_bps:u16,'
                          'rank:u16,samples:u32,fresh_bps:i32,last:?%s}}' % POINTER)


class Reputation:
    """The reputation behind a bond. timeout: seconds for each request."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout

    def ranks(self) -> dict[str, Any]:
        """The last round, as one member has it; seq 0 before the first. Feed(bond, RANKS) brings
        every round with its certificate."""
        return dict(ask(self.bond, b'', RANKS.value, self.timeout))

    @checked
    def of(self, peer: str) -> Optional[dict[str, Any]]:
        """A key's card, or None. score_bps and valid_until_ms are proven. rank is 0 unless the key
        is a member's only one; then the other fields of its entry in ranks() are there too."""
        found = card(self.bond, SCORES, peer, self.timeout)
        if found is None:
            return None
        entries = [entry for entry in self.ranks()['entries'] if entry['key'] == peer.lower()]
        return {**min(entries, key=lambda entry: int(entry['score_bps']), default={'rank': 0}), **found}

    @checked
    def staff(self, peers: Sequence[str]) -> None:
        """Replaces the keys that have a full score. The agent must have the operator's key."""
        span.execute(self.bond, _COMMAND.encode({'Staff': {'peers': peers}}), self.timeout)
