"""Heartbeats and top-up. They run beside the forecasts, which a module that is down must not delay."""
from __future__ import annotations

import contextlib
import secrets
from typing import Any

from ._library import NotFound, Refused
from ._memory import Json
from ._senses import Senses, log, now_ms

_NONCE_BITS = 53
_LEAD_WINDOWS = 2
_LAG_MS = 3000  # by which a module's certified state may be behind this machine's clock


async def heartbeat(senses: Senses, life: Json) -> None:
    memory, now = senses.memory, now_ms()
    if abs(now - memory.beat['at_ms']) < life['beat']:  # the last one may be of a clock that was ahead
        return
    end = await (senses.tick() if 'almanac:ticks' in senses.holds else senses.sure_time_ms('chronicle:entries'))
    await senses.me._call('heartbeat', nonce=secrets.randbits(_NONCE_BITS), latest=memory.newest.get('own'),
                          start=min(memory.beat['end'] or end, end), end=end)
    memory.note('beat', at_ms=now, end=end)


class TopUp:
    """Keeps the workload rented. A rental is held, sent, granted, and then paid by its final log."""

    def __init__(self, senses: Senses, life: Json) -> None:
        self.senses, self.me, self.memory, self.life = senses, senses.me, senses.memory, life
        self.unit_ms = 0  # of the module's clock
        self.finals: dict[str, Json] = {}

    def units(self, ms: int) -> int:
        return -(-ms // self.unit_ms)

    async def settle(self) -> int:
        """Takes each rental a step further. Returns the module's time."""
        self.unit_ms = self.unit_ms or (await self.me._call('quote'))['unit_ms']
        tick = None if self.unit_ms == 1 else await self.senses.tick()
        await self.me.read('compute:logs', limit=1)  # silence counts only while the module answers
        async for item, _ in self.senses.news('compute:logs'):
            if item.value['final'] and item.value['grant_id'] in self.memory.rentals:
                self.finals[item.value['grant_id']] = item.value
        now = self.senses.time_ms('compute') if tick is None else tick
        for rental in list(self.memory.rentals.values()):
            await self.advance(rental, now)
        return now

    async def step(self) -> None:
        now = await self.settle()
        horizon = now + self.units(_LEAD_WINDOWS * self.life['window'])
        covered = any('grant' not in r or r['grant']['valid_to'] > horizon for r in self.memory.rentals.values())
        if not await self.can_afford(is_needed=not covered):
            return
        if not covered and 'top up' in self.memory.window['may'] and self.memory.window['number'] >= self.memory.rent_after:
            await self.ask(now)

    async def ask(self, now: int, part: str = 'operating', **more: Any) -> None:
        terms: Json = {'nonce': secrets.randbits(_NONCE_BITS), 'deadline': now + self.units(self.life['window'] + _LAG_MS),
                       **more}
        quote = await self.me._call('quote', **terms)
        if quote['prices']:
            self.memory.commit('rental', request=quote['request'], terms=terms, prices=quote['prices'], part=part)
            await self.advance(self.memory.rentals[quote['request']], now)

    async def advance(self, rental: Json, now: int) -> None:
        request, held = rental['request'], max(rental['prices'].values())
        if 'sent' not in rental:
            try:
                if 'settlement' not in rental['terms']:  # or else the purse has paid for that
                    await self.me.purse.hold('grant ' + request, held, part=rental.get('part', 'operating'))
                await self.me._call('rent', **{'max_price': held, **rental['terms']})
            except Refused as e:
                return await self.close(request, 0, str(e))
            self.memory.note('rental', request=request, sent=True)
        if 'grant' not in rental:
            try:
                self.memory.note('rental', request=request,
                                 grant=(await self.me.read('compute:grants', key=request))[0].value)
            except NotFound:
                if now > rental['terms']['deadline'] + self.units(_LAG_MS):
                    await self.close(request, 0, 'no grant by the deadline')
                return
        grant = rental['grant']
        if request in self.finals:
            served, whole = (end - grant['valid_from'] for end in (self.finals[request]['end'], grant['valid_to']))
            price = rental['prices'].get(grant['provider'], held)
            await self.close(request, min(-(-price * served // whole), held), '' if served else 'it never ran')
        elif now > grant['valid_to'] + self.units(self.life['window'] + _LAG_MS):
            await self.close(request, 0, 'its provider sent no final log')
        elif now < grant['valid_to']:
            await self.award(rental)

    async def can_afford(self, is_needed: bool, **terms: Any) -> bool:
        """On a rail, an agent is broke while it cannot afford a grant that it needs."""
        return True

    async def award(self, rental: Json) -> None:
        """Without a rail, a provider waits for nothing."""

    async def pay_all(self) -> None:
        """For an agent that will see no final log: each grant costs its whole price."""
        for request, rental in list(self.memory.rentals.items()):
            held = max(rental['prices'].values())
            await self.close(request, rental['prices'].get(rental['grant']['provider'], held) if 'grant' in rental else 0, '')

    async def close(self, request: str, amount: int, failure: str) -> None:
        with contextlib.suppress(Refused):  # nothing was held
            await self.me.purse.pay('grant ' + request, amount)
        self.memory.commit('rented', request=request, failure=failure, paid=amount)
        self.finals.pop(request, None)
        log.info('request %s: %s', request, failure or self.describe_cost(amount))

    def describe_cost(self, amount: int) -> str:
        return f'paid {amount} micro-dollars'
