"""A living agent's income and running costs."""
from __future__ import annotations

import asyncio
import contextlib

from ._account import MOVED, dollars
from ._context import POLL_S, Part
from ._library import MosaikError, Refused
from ._memory import BPS, Json
from ._senses import log, now_ms

_CLOSING_MS = 15_000  # that a retired agent waits for its payees' claims


class Books(Part):
    async def open(self) -> None:
        if self.me.wallet and not (self.ctx.home / MOVED).exists():
            try:
                log.info('its wallet is %s', await self.me.wallet._account.name())
                self.me.wallet._account.ledger.write_summary()
            except Refused as e:
                raise ValueError(f'live(): {e}') from None
        for part, amount in self.ctx.arrival.get('purse', {}).items():
            await self.me.purse.earn('inherited ' + part, amount, share=int(part == 'experiment'))
        if self.life['capital']:
            await self.earn('capital', self.life['capital'])

    async def earn(self, id: str, amount: int) -> None:
        await self.me.purse.earn(id, amount, share=self.life['share_bps'] / BPS)

    async def read(self) -> None:
        async for item, place in self.senses.news(self.senses.market):
            sale = item.value['event'].get('Settled')
            if self.me.wallet:  # only the chain says what was paid
                if self.takes_part(item.value['event']):
                    await self.me.wallet.collect_lot(item.value['lot'], market=item.ref.partition(':')[0])
                    self.memory.note('read', place=place)
            elif sale and sale['payee'] == self.senses.peer:
                await self.earn(f'lot {item.value["lot"]} {sale["payer"]}', sale['amount'])
                self.memory.note('read', place=place)

    def takes_part(self, event: Json) -> bool:
        return self.senses.peer in (event.get('Posted', {}).get('poster'), *(award['peer'] for award in event.get('Cleared', {}).get('awards', ())))

    async def sync(self) -> None:
        await self.me.wallet._account.sync(eagerly=False)

    def rent_due(self) -> int:
        """The price of a grant that the agent needs and cannot afford."""
        return int(self.me.wallet._account.ledger.fact('rent')) if self.me.wallet and self.life['workload'] else 0

    async def close(self) -> None:
        """Collects what a retired agent still has in the contract."""
        wallet, end_ms = self.me.wallet, now_ms() + _CLOSING_MS
        while wallet:
            try:
                await wallet.sync()
            except MosaikError as e:
                self.ctx.complain('wallet', e)
            if not (locked := (await wallet.books())['locked']):
                return
            if now_ms() > end_ms:
                return log.warning('$%s are still locked on the rail; start the agent again later to take back what is left', dollars(locked))
            await asyncio.sleep(POLL_S)

    async def burn(self, window: int) -> None:
        if self.life['burn']:
            with contextlib.suppress(Refused):  # it is broke, which the window has counted
                await self.me.purse.hold(self.ctx.once('window', window), self.life['burn'])
                await self.me.purse.pay(self.ctx.once('window', window), self.life['burn'])
