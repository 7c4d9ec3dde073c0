"""Rentals that are paid on a rail: lock, request, award. The account takes the refund, and keeps the purse."""
from __future__ import annotations

import secrets
import time
from typing import Any, Optional

from ._account import dollars
from ._invitation import modules_file
from ._ledger import Entry
from ._library import Unreachable
from ._memory import Json
from ._senses import Senses, log, now_ms
from ._upkeep import TopUp

_LOCK_S = 120  # an unused payment is refunded after this, unless a request still needs it
_AWARD_MS = 600_000  # that a request needs its payment beyond its own deadline


def rentals_of(senses: Senses, life: Json) -> TopUp:
    return PaidTopUp(senses, life) if senses.me.wallet else TopUp(senses, life)


class PaidTopUp(TopUp):
    def __init__(self, senses: Senses, life: Json) -> None:
        super().__init__(senses, life)
        self.account = self.me.wallet._account
        self.trouble = ''
        self.retries: dict[str, tuple[float, int]] = {}  # of failed awards, by request: when, and after how many seconds
        self.ended: list[str] = []  # the entries of ended grants, until a claim shows that they were used

    def was_unused(self) -> bool:
        """A provider claims nothing for a grant on which nothing ran."""
        entries = [entry for name in self.ended if (entry := self.account.ledger.find('rent', name))]
        self.ended = [entry.name for entry in entries if entry.state == 'open' or entry.received == entry.amount]
        return any(entry.received == entry.amount for entry in entries)

    async def step(self) -> None:
        """Only an agent that does not move calls this. An unused grant still costs gas, and counts against `per_day`."""
        if not self.was_unused():
            return await super().step()
        self.complain('nothing ran on a grant, so the agent rents no more until it restarts; add a move.toml, or remove life.workload')
        self.account.ledger.set_fact('rent', 0)
        await self.settle()

    async def prices(self, terms: Json) -> list[int]:
        avoid = terms.get('login', {}).get('avoid', ())
        quote = await self.me._call('quote', **terms)
        return [max(price, 1) for provider, price in quote['prices'].items() if provider not in avoid]

    def spare(self, part: str, least: int) -> Optional[Entry]:
        """A payment whose request expired, or was never made because of a crash."""
        taken = [rental['terms'].get('settlement') for rental in self.memory.rentals.values()]
        return next((entry for entry in self.account.ledger.unfinished('rent', "state IN ('new', 'open') AND amount >= ?", least)
                     if entry.details['part'] == part and 'used' not in entry.details and entry.settlement not in taken), None)

    async def can_afford(self, is_needed: bool, **terms: Any) -> bool:
        price = min(await self.prices(terms), default=0)
        can = price <= (await self.me.purse.free())['operating'] or self.spare('operating', price) is not None
        due = price if is_needed and not can else 0
        if due and not self.account.ledger.fact('rent'):
            log.warning('its next grant costs $%s, which its budget does not cover', dollars(price))
        self.account.ledger.set_fact('rent', due)
        return can

    async def ask(self, now: int, part: str = 'operating', **more: Any) -> None:
        """It locks the highest price that it can pay, since the cheapest provider may be full or may never serve."""
        account = self.account
        if not (prices := await self.prices(more)):
            return self.complain('no provider on the rail offers a machine for the workload')
        async with account.exclusive('rent'):
            await account.name()
            if (entry := self.spare(part, min(prices))) is None:
                limit = min((await self.me.purse.free())[part], await account.limit())
                amount = max((price for price in prices if price <= limit), default=min(prices))
                entry = await account.begin(Entry('rent', 'rent ' + secrets.token_hex(8), amount,
                                                  details={'part': part, 'wait_s': _LOCK_S}), 'a provider')
            await account.send(entry)
            account.ledger.update(entry, details={**entry.details, 'needed_ms': now_ms() + self.life['window'] + _AWARD_MS})
        now = self.senses.time_ms('compute') if self.unit_ms == 1 else await self.senses.tick()  # locking took a block
        await super().ask(now, part, **more, settlement=entry.settlement, max_price=entry.amount)

    def complain(self, trouble: str) -> None:
        if trouble != self.trouble:
            log.warning('%s', trouble)
        self.trouble = trouble

    def entries(self, rental: Json) -> list[Entry]:
        return self.account.ledger.unfinished('rent', 'settlement = ?', rental['terms'].get('settlement'))

    async def award(self, rental: Json) -> None:
        """A failure ends nothing: the provider closes a grant that stays unpaid."""
        retry_at, pause_s = self.retries.get(rental['request'], (0, 0))
        if 'awarded' in rental or 'settlement' not in rental['terms'] or time.monotonic() < retry_at:
            return
        setup = self.me._door._setup
        async with self.account.exclusive('rent'):
            for entry in self.entries(rental):
                self.account.ledger.update(entry, details={**entry.details, 'used': True})
        try:
            await self.account.command('award', modules_file(self.account.home, setup.file), rental['request'],
                                       *(['--attest', setup.attest] if setup.attest else []))
        except Unreachable as e:
            self.retries[rental['request']] = time.monotonic() + pause_s, pause_s + 1
            return self.complain(f'grant {rental["request"]} is not paid yet: {e}')
        self.memory.note('rental', request=rental['request'], awarded=True)

    async def close(self, request: str, amount: int, failure: str) -> None:
        rental = self.memory.rentals[request]
        self.retries.pop(request, None)
        if 'awarded' in rental and 'login' not in rental['terms'] and not failure:
            self.ended += [entry.name for entry in self.account.ledger.select("kind = 'rent' AND settlement = ?", rental['terms']['settlement'])]
        async with self.account.exclusive('rent'):
            for entry in self.entries(rental):  # the provider's claim is near
                self.account.ledger.update(entry, since_ms=now_ms(), due_ms=0, details={**entry.details, 'needed_ms': 0})
        await super().close(request, amount, failure)

    def describe_cost(self, amount: int) -> str:
        return f'ended; its provider may claim up to ${dollars(amount)}'
