"""Prices of an oracle, a fleet or a price feed (organisms/price-oracle/README.md).

    for item in bond.open('ETH/USDC').items():
        tick = Tick.of(item.value)
        if not tick.stale and tick.age(bond) < 5:
            print(tick.price, tick.confidence)
"""
from __future__ import annotations

import time
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, Optional

from .agent import Bond

__all__ = ['Tick']


@dataclass(frozen=True)
class Tick:
    """A PriceTick with exact numbers."""
    pair: str
    price: Decimal
    confidence: Decimal
    timestamp_ms: int
    source_count: int
    stale: bool
    seq: int

    @classmethod
    def of(cls, value: dict[str, Any]) -> Tick:
        """From the value of a stream's item."""
        price, confidence = (Decimal('{mantissa}e-{scale}'.format(**value[key])) for key in ('price', 'confidence'))
        return cls('{base}/{quote}'.format(**value['pair']), price, confidence, int(value['timestamp_ms']),
                   value['source_count'], value['stale'], int(value['seq']))

    def age(self, bond: Optional[Bond] = None) -> float:
        """Seconds since its round began: by the time of that bond's committee, else by this host's clock."""
        return (bond.time_ms() / 1000 if bond else time.time()) - self.timestamp_ms / 1000
