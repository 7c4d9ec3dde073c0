"""Prices of an oracle, a fleet or a price feed (organisms/price-oracle/README.md).

    for item in bond.open('ETH/USDC').items():
        tick = Tick.of(item.value)
        if not tick.stale and tick.age() < 5:
            print(tick.price, tick.confidence)
"""
from __future__ import annotations

import time
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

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

    def age(self) -> float:
        """Seconds since its round began, by this host's clock."""
        return time.time() - self.timestamp_ms / 1000
