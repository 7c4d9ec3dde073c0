"""Scores and ranks (organisms/reputation/README.md)."""
from __future__ import annotations

from ctypes import byref
from typing import Any, Optional, Sequence

from . import span
from ._checked import checked
from ._library import Bytes, check, library
from ._society import POINTER, ask, card
from .agent import Bond, Surface
from .collections import lookup
from .layout import type_of

__all__ = ['RANKS', 'Reputation', 'SCORES']

_COMMAND = type_of('ReputationCommand(Staff=0{peers:*peer})')
_MEASURED = type_of('ReputationMeasured{seconds:?u64,cpu_core_seconds:?u64,ram_mib_seconds:?u64,net_bytes:?u64}')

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
        """The last round, from a query; seq 0 before the first. Feed(bond, RANKS) brings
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
    def report(self, compute: Bond, grant: str, *, seconds: Optional[int] = None, cpu_core_seconds: Optional[int] = None,
               ram_mib_seconds: Optional[int] = None, net_bytes: Optional[int] = None) -> None:
        """Tells a reputation with the rule `served` what a grant of that Compute module delivered in total. The agent
        of `compute` must have requested it. Send it once, at most one window after the grant's end."""
        measured = {'seconds': seconds, 'cpu_core_seconds': cpu_core_seconds, 'ram_mib_seconds': ram_mib_seconds,
                    'net_bytes': net_bytes}
        if all(value is None for value in measured.values()):
            raise ValueError('report: give at least one measurement, such as seconds')
        requests, out = compute.wait(self.timeout).surface('requests'), Bytes()
        draft = requests.value.encode(lookup(compute, requests, grant, timeout=self.timeout)) + _MEASURED.encode(measured)
        check(library.report_sign, compute.agent.handle, compute.handle, draft, len(draft), byref(out))
        span.execute(self.bond, out.take(), self.timeout)

    @checked
    def staff(self, peers: Sequence[str]) -> None:
        """Replaces the keys that have a full score. The agent must have the operator's key."""
        span.execute(self.bond, _COMMAND.encode({'Staff': {'peers': peers}}), self.timeout)
