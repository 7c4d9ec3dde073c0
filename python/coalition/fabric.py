"""Cards for attested keys (organisms/fabric/README.md)."""
from __future__ import annotations

import pathlib
from ctypes import byref
from typing import Any, Optional

from ._checked import checked
from ._library import Bytes, check, library
from ._society import card
from .agent import Bond, Path, _key, milliseconds
from .layout import type_of
from .reputation import SCORES
from .values import decode

__all__ = ['Fabric']

_COLLATERAL = type_of('FabricCommand(Collateral=0{docs:*bytes})')


class Fabric:
    """The fabric behind a bond; of() also reads a roll. timeout: seconds for each step."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout

    def collateral(self, *docs: bytes) -> None:
        """Hands over collateral with its issuer chains."""
        self.bond.execute(_COLLATERAL.encode({'Collateral': {'docs': docs}}), self.timeout)

    @checked
    def claim(self, *, emulator: Optional[Path] = None) -> dict[str, int]:
        """Answers a challenge with this machine's quote, and returns the agent's card.

        emulator: a directory of `coalition emulator` that quotes instead, for trials."""
        seed = measured = None
        if emulator is not None:
            seed = _key(bytes.fromhex(pathlib.Path(emulator, 'emulator.key').read_text().split()[-1]))
            measured = pathlib.Path(emulator, 'measured.json').read_bytes()
        agent, out = self.bond.wait(self.timeout).agent, Bytes()
        check(library.fabric_claim, agent.handle, self.bond.handle, seed, measured, milliseconds(self.timeout), byref(out))
        return dict(decode(agent, SCORES.value, out.take()))

    @checked
    def of(self, peer: str) -> Optional[dict[str, Any]]:
        """A peer's proven card, or None if it has none that counts now."""
        return card(self.bond, SCORES, peer, self.timeout)
