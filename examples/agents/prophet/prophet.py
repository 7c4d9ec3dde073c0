"""Forecasts rain by how often it followed days like the last ones.

    python3 examples/agents/prophet/prophet.py COALITION HOME
"""
import sys
from decimal import Decimal

from coalition.aio import Item, Policy, live

ONE = 1 << 20  # counts are fixed-point numbers, so that every machine says the same
FADE_BITS = 32


def fading(half: int) -> int:
    """The factor, in units of 2^-32, that halves a count in so many days."""
    exponent = Decimal((1 << FADE_BITS) // half) / (1 << FADE_BITS)
    return int(2 ** (FADE_BITS - exponent))


class Rain(Policy):
    """order: how many days must match. half: the age at which a day counts half."""

    follows = ['weather:days']

    def __init__(self, order: int = 0, half: int = 30) -> None:
        self.order, self.factor = order, fading(half)
        self.recent: tuple[bool, ...] = ()
        self.counts: dict[tuple[bool, ...], list[int]] = {}  # wet days and all days after each pattern
        self.source: list[str] = []

    def see(self, item: Item) -> None:
        for counts in self.counts.values():
            counts[:] = [n * self.factor >> FADE_BITS for n in counts]
        counts = self.counts.setdefault(self.recent, [0, 0])
        counts[0] += ONE * item.value['rain']
        counts[1] += ONE
        self.recent, self.source = (item.value['rain'], *self.recent)[:self.order], [item.ref]

    def forecast(self, question: Item) -> tuple[list[float], list[str]]:
        wet, days = self.counts.get(self.recent, [0, 0])
        percent = 10000 * (wet + ONE) // (days + 2 * ONE) / 100  # Laplace's rule of succession
        percent = min(max(percent, 1), 99)
        return [100 - percent, percent], self.source


if __name__ == '__main__':
    live(Rain, sys.argv[1], home=sys.argv[2])
