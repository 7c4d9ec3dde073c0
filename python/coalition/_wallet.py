"""Agent.wallet: invoices and payments on a rail (docs/reference/wallet.md)."""
from __future__ import annotations

import asyncio
import functools
import os
import pathlib
from typing import Any, Awaitable, Callable, Optional

from ._account import AMOUNT_MAX, RAIL, REFUSED, Account, dollars
from ._checked import checked
from ._door import Setup
from ._invoice import Invoice, parse_invoice
from ._ledger import Entry
from ._library import fail
from .agent import hash_of

_POLL_S = 0.5


class Wallet:
    """The agent's account on the rail of HOME/rail.toml. Amounts are micro-dollars. Payments come out of the budget, and need
    `pay` and [spend] in the mandate. Unreachable: the chain failed; the same call, or sync(), finishes the payment."""

    def __init__(self, setup: Setup, call: Callable[..., Awaitable[dict[str, Any]]]) -> None:
        self._home, self._call = pathlib.Path(os.path.abspath(setup.home or '')), call
        self._has_home, self._proxy = setup.home is not None, setup.proxy

    def __bool__(self) -> bool:
        """Does the agent have a rail?"""
        return self._has_home and (self._home / RAIL).exists()

    @functools.cached_property
    def _account(self) -> Account:
        if not self:
            raise ValueError(f'the agent has no wallet; put a {RAIL} into its HOME (docs/reference/wallet.md)')
        return Account(self._home, self._call, self._proxy)

    @checked
    async def invoice(self, name: str, microusd: int) -> str:
        """A line of text for the payer. Its payment is claimed once, if it comes within 30 days. The same name gives the same line."""
        if not 0 < microusd <= AMOUNT_MAX:
            raise ValueError(f'an invoice is for 1 to {AMOUNT_MAX} micro-dollars, not {microusd}')
        account, entry = await self._account.name(), Entry('invoice', name, microusd)
        entry.reference = hash_of(entry.id.encode())  # random, so that no earlier payment can have it
        entry = self._account.ledger.add(entry)
        if entry.amount != microusd:
            raise ValueError(f'invoice(): {name!r} was issued for {entry.amount} micro-dollars; use another name')
        rail, _, payee = account.rpartition(' ')
        return Invoice(microusd, rail, payee, entry.reference).line()

    @checked
    async def is_paid(self, name: str) -> bool:
        """Has that invoice's payment been claimed?"""
        entry = self._account.ledger.find('invoice', name)
        return entry is not None and entry.received > 0

    async def _read(self, text: str, at_most: int, name: Optional[str]) -> Entry:
        rail = (await self._account.name()).rpartition(' ')[0]
        if (found := parse_invoice(text)) is None:
            raise fail(REFUSED, 'invoice: the last line is not an invoice')
        amount, to = found.microusd, found.payee.lower()
        if found.rail.lower() != rail.lower():
            raise fail(REFUSED, f'invoice: it is for {found.rail}, and this agent pays on {rail}')
        if amount > at_most:
            raise fail(REFUSED, f'invoice: it asks for ${dollars(amount)}, which is more than at_most')
        return Entry('payment', name or f'invoice {found.reference} {to} {amount}', amount, found.reference, {'to': to, 'part': 'operating'})

    async def _pay(self, name: Optional[str], plan: Callable[[], Awaitable[Entry]]) -> str:
        account = self._account
        async with account.exclusive('payment'):
            await account.name()
            entry = account.ledger.find('payment', account.ledger.fact(f'alias {name}') or name) if name else None
            if entry is None:
                new = await plan()
                same = [e for e in account.ledger.select("reference = ? AND +kind = 'payment' AND amount = ?", new.reference, new.amount)
                        if e.details['to'] == new.details['to']]
                entry = same[0] if same else await account.begin(new, new.details['to'])
                if same and name and not entry.received:  # or that name could pay a second invoice
                    account.ledger.set_fact(f'alias {name}', entry.name)
            if entry.received == entry.amount:
                raise fail(REFUSED, 'payment: the payee did not claim it, and it was refunded; ask for a new invoice, and use pay()')
            await account.send(entry)
            return entry.settlement

    @checked
    async def pay(self, invoice: str, *, at_most: int, once: Optional[str] = None) -> str:
        """Pays the invoice in a text's last line, and returns the settlement. Each invoice and each `once` is paid at most once."""
        name = None if once is None else 'once ' + once
        return await self._pay(name, lambda: self._read(invoice, at_most, name))

    @checked
    async def pay_task(self, task: str, *, at_most: int) -> str:
        """Pays the invoice in the result of a task that is done. A task is paid at most once, even if it is done again."""
        async def plan() -> Entry:
            result = shown['untrusted'].get('result')
            if shown['state'] != 'done':
                raise fail(REFUSED, f'task: it is {shown["state"]}, and only one that is done is paid')
            if not isinstance(result, str):
                raise fail(REFUSED, 'task: the board does not have its result as a text')
            return await self._read(result, at_most, name)

        shown = await self._call('tasks', task=task)
        name = 'task ' + shown['id']
        return await self._pay(name, plan)

    @checked
    async def pay_lot(self, lot: str, *, to: str, peer: Optional[str] = None, market: str = 'market') -> str:
        """Waits until the lot with that id is cleared, and pays what the agent owes to the address `to`. peer: the payee,
        if there are several. Refused: it owes nothing, or no longer, or the account has paid another address."""
        async def plan() -> Entry:
            if due['state'] != 'open':
                raise fail(REFUSED, f'lot: the market has this payment as {due["state"]}')
            return Entry('payment', name, due['microusd'], due['reference'],
                         {'to': to.lower(), 'part': 'operating', 'market': market, 'lot': lot, 'peer': due['with']})

        await self._account.name()
        await self._call('wallet', to=to)  # it checks the address
        while not (found := await self._call('dues', market=market, lot=lot))['cleared']:
            await asyncio.sleep(_POLL_S)
        dues = [due for due in found['dues'] if not due['incoming'] and peer in (None, due['with'])]
        if len(dues) != 1:
            raise fail(REFUSED, 'lot: the agent owes ' + ('several peers; name one as `peer`' if dues else 'nothing for it'))
        due, name = dues[0], 'lot ' + dues[0]['reference']
        settlement = await self._pay(name, plan)
        if (entry := self._account.ledger.find('payment', name)) is not None and entry.details['to'] != to.lower():
            raise fail(REFUSED, f'to: this lot was already paid to {entry.details["to"]}; sync() takes that back if it stays unclaimed')
        return settlement

    @checked
    async def collect_lot(self, lot: str, *, market: str = 'market') -> None:
        """Has sync() claim and settle what the agent is owed for that lot. live() does so for every lot of its market."""
        self._account.ledger.add(Entry('lot', f'{market} {lot}', details={'market': market, 'lot': lot}))

    async def sync(self) -> None:
        """Claims payments, takes refunds, and finishes what a crash interrupted. live() does this by itself."""
        await self._account.sync(eagerly=True)

    async def books(self) -> dict[str, int]:
        """The sums that were `earned` and `spent`, and that are `locked` in the contract, as of the last sync()."""
        return self._account.ledger.totals()
