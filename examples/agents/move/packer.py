"""An agent that packs parcels into boxes for money, and tries two successors (docs/how-to/earning-agent.md).

    python3 packer.py COALITION HOME

A task is a JSON list of sizes, and its result a list of boxes.
"""
from __future__ import annotations

import json
import sys
from collections import deque
from typing import Any, Optional

from coalition.aio import Agent, Item, Policy, Successor, live

BOX, PARCELS_MAX = 100, 200
PRICE = 50_000  # micro-dollars for a task


def sizes_in(text: str | bytes) -> Optional[list[int]]:
    """Anybody can post a task, so this trusts nothing."""
    try:
        sizes = json.loads(text)
    except (ValueError, RecursionError):
        return None
    fits = isinstance(sizes, list) and 0 < len(sizes) <= PARCELS_MAX and all(type(s) is int and 0 < s <= BOX for s in sizes)
    return sizes if fits else None


class Packer(Policy):
    follows = ['board:traces']

    def __init__(self) -> None:
        self.recent: deque[list[int]] = deque(maxlen=100)

    def answer(self, sizes: list[int]) -> list[list[int]]:
        """Fills one box after the other."""
        boxes: list[list[int]] = [[]]
        for size in sizes:
            if sum(boxes[-1]) + size > BOX:
                boxes.append([])
            boxes[-1].append(size)
        return boxes

    async def act(self, me: Agent) -> None:
        held = await me.tasks('mine')  # from before a crash
        async with me.task(held[0].task if held else None, tags=['pack']) as task:
            if sizes := sizes_in(task.text):
                await task.done(json.dumps(self.answer(sizes)), price=PRICE)
            else:
                await task.fail(f'expected a JSON list of up to {PARCELS_MAX} sizes from 1 to {BOX}')

    # The rest is for trials: what to try, on which cases, and what counts as better.

    def candidates(self) -> list[Successor]:
        return [Successor(run=f'python3 /app/{name}.py coalition.json home') for name in ('packer_pairs', 'packer_sorted')]

    def see(self, item: Item) -> None:
        if item.value['event'] == 'Posted' and (sizes := sizes_in(item.value['body'])):
            self.recent.append(sizes)

    def cases(self) -> list[tuple[Any, Any]]:
        return [(sizes, sorted(sizes)) for sizes in self.recent]

    def score(self, boxes: list[list[int]], parcels: list[int]) -> int:
        """How full the boxes are, of 10,000."""
        is_valid = sorted(size for box in boxes for size in box) == parcels and all(sum(box) <= BOX for box in boxes)
        return 10_000 * sum(parcels) // (BOX * len(boxes)) if is_valid else 0


if __name__ == '__main__':
    live(Packer, sys.argv[1], home=sys.argv[2])
