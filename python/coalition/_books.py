"""A living agent's income and running costs."""
from __future__ import annotations

import contextlib

from ._context import Part
from ._library import Refused
from ._memory import BPS


class Books(Part):
    async def open(self) -> None:
        for part, amount in self.ctx.arrival.get('purse', {}).items():
            await self.me.purse.earn('inherited ' + part, amount, share=int(part == 'experiment'))
        if self.life['capital']:
            await self.earn('capital', self.life['capital'])

    async def earn(self, id: str, amount: int) -> None:
        await self.me.purse.earn(id, amount, share=self.life['share_bps'] / BPS)

    async def read(self) -> None:
        async for item, place in self.senses.news(self.senses.market):
            sale = item.value['event'].get('Settled')
            if sale and sale['payee'] == self.senses.peer:
                await self.earn(f'lot {item.value["lot"]} {sale["payer"]}', sale['amount'])
                self.memory.note('read', place=place)

    async def burn(self, window: int) -> None:
        if self.life['burn']:
            with contextlib.suppress(Refused):  # it is broke, which the window has counted
                await self.me.purse.hold(self.ctx.once('window', window), self.life['burn'])
                await self.me.purse.pay(self.ctx.once('window', window), self.life['burn'])
