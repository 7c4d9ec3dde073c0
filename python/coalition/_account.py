"""Keeps an agent's purse equal to its account on the rail (docs/reference/wallet.md).

The purse is debited before money is locked, and credited after a claim or a refund. Each step is in the ledger before it
begins, and may be repeated. The program `coalition` sends the transactions, and has a journal of its own.
"""
from __future__ import annotations

import asyncio
import contextlib
import fcntl
import json
import logging
import os
import pathlib
from typing import Any, AsyncIterator, Awaitable, Callable, Optional

from ._door import Forbidden
from ._errors import with_cause
from ._ledger import Entry, Ledger, now_ms
from ._library import MosaikError, NotFound, Refused, fail
from ._machine import Failed, program
from ._process import on_fork

RAIL, MOVED = 'rail.toml', 'wallet.moved'
REFUSED, _UNREACHABLE = -11, -20
AMOUNT_MAX = 1 << 40
log = logging.getLogger('mosaik.life')
_KINDS = 'lot', 'invoice', 'rent', 'payment'
_COMMAND_S = 3600  # a command has its own limits, but may wait for finality
_LOCK_POLL_S = 0.05
_PAUSE_MIN_MS, _PAUSE_MAX_MS, _SEARCH_MAX_MS = 1000, 3_600_000, 60_000
_DAY_MS = 86_400_000
_KEEP_MS = 31 * _DAY_MS  # of an unpaid invoice, an award without one, or an open lot
_IS_AWARDED = 'EXISTS (SELECT 1 FROM awards WHERE awards.reference = entries.reference AND awards.amount >= entries.amount)'
_ZERO = '00' * 32


def dollars(microusd: int) -> str:
    return '%d.%06d' % divmod(microusd, 10**6)


def _pause_ms(since_ms: int, most_ms: int) -> int:
    return min(max((now_ms() - since_ms) // 8, _PAUSE_MIN_MS), most_ms)


class Account:
    def __init__(self, home: pathlib.Path, call: Callable[..., Awaitable[dict[str, Any]]], proxy: Optional[str]) -> None:
        self.home, self.call, self.ledger = home, call, Ledger(home)
        self.searched_ms = 0
        self.env = None if proxy is None else {**os.environ, 'https_proxy': proxy}

    async def command(self, *words: object) -> dict[str, Any]:
        try:
            return dict(json.loads(await program('compute', *words, '--rail', self.home / RAIL, '--json', timeout=_COMMAND_S, env=self.env)))
        except Failed as e:
            failure = fail(_UNREACHABLE, str(e))
            with contextlib.suppress(ValueError, TypeError):
                failure.details = {key: value for key, value in dict(json.loads(e.output)).items() if key != 'error'}
            raise failure from None

    async def name(self) -> str:
        """The rail and the address, as a provider's card names them. Refused: the ledger is not for them."""
        if (self.home / MOVED).exists():
            raise fail(REFUSED, 'wallet: it belongs to the successor now')
        name, known = str((await self.call('wallet'))['account']), self.ledger.fact('account')
        if known and known != name and self.ledger.run('SELECT 1 FROM entries LIMIT 1'):
            raise fail(REFUSED, f'wallet: {self.ledger.path} is for {known}; restore {RAIL}, or move that file away to begin anew')
        self.ledger.set_fact('account', name)
        return name

    @contextlib.asynccontextmanager
    async def exclusive(self, kind: str) -> AsyncIterator[None]:
        """Among tasks and processes. Kinds have separate locks, so a claim that waits for lower fees delays no rent."""
        with open(self.home / f'wallet.{kind}.lock', 'wb') as lock:
            on_fork[lock] = lock.close
            try:
                while True:
                    with contextlib.suppress(BlockingIOError):
                        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                        break
                    await asyncio.sleep(_LOCK_POLL_S)
                yield
            finally:
                on_fork.pop(lock, None)

    # --- the purse

    def inherited_expenses(self) -> int:
        """What predecessors locked within the last day. This agent's gateway has not counted it against `per_day`."""
        since_ms, moved_ms = now_ms() - _DAY_MS, self.ledger.fact('moved_ms')
        if moved_ms < since_ms:
            return 0
        (total,), = self.ledger.run("SELECT sum(amount) FROM entries WHERE kind IN ('rent', 'payment') AND created_ms BETWEEN ? AND ?",
                                    since_ms, moved_ms)
        return int(total or 0)

    async def limit(self) -> int:
        """The largest expense that the mandate allows now without a person."""
        mandate = await self.call('wallet')
        return int(min(mandate['limit'], mandate['left_today'] - self.inherited_expenses()))

    async def begin(self, entry: Entry, payee: str) -> Entry:
        """Decides on an expense, which is then retried until it is made. Refused: by the purse or the mandate."""
        part = entry.details['part']
        if entry.amount > (free := (await self.call('purse'))[part]):
            raise fail(REFUSED, f'purse: ${dollars(entry.amount)} are needed, and its part `{part}` has ${dollars(free)}')
        async with self.exclusive('mandate'):
            if (inherited := self.inherited_expenses()) and inherited + entry.amount > (await self.call('wallet'))['left_today']:
                why = f'mandate: per_day in mandate.toml forbids this pay; predecessors have used ${dollars(inherited)} of it'
                raise with_cause(Forbidden(REFUSED, why), 'mandate', 'no')
            await self.call('pay', once=entry.id, microusd=entry.amount, to=payee, purpose=entry.name)
        entry.state = 'new'
        return self.ledger.add(entry)

    async def book(self, entry: Entry) -> None:
        """Brings the purse up to date with an entry. It needs no network."""
        if entry.state == 'new':
            try:
                await self.call('purse', do='hold', id=entry.id, amount=entry.amount, part=entry.details['part'])
            except Refused:
                self.ledger.remove(entry)
                raise
            await self.call('purse', do='pay', id=entry.id, amount=entry.amount)
            self.ledger.update(entry, state='open')
        elif entry.state == 'received':
            share = ((await self.call('self'))['life']['share_bps'] if entry.kind == 'invoice' else
                     10000 * (entry.details['part'] == 'experiment'))
            await self.call('purse', do='earn', id=entry.id, amount=entry.received, share_bps=share)
            self.ledger.update(entry, state='booked')

    # --- expenses

    async def send_for_lot(self, entry: Entry) -> dict[str, Any]:
        """Adopts a payment that `market pay` has made, even to another address, since that money has left the account."""
        try:
            sent = await self.command('send', dollars(entry.amount), '--to', entry.details['to'], '--reference', entry.reference, '--unique')
        except MosaikError as e:
            sent = e.details or {}
            if 'paid_to' not in sent:
                raise
            self.ledger.update(entry, details={**entry.details, 'to': sent['paid_to']})
        await self.settle(entry, sent['settlement'])  # a payer who says so is not benched if the payee stays away
        return sent

    async def send(self, entry: Entry) -> None:
        """Gives an expense its settlement."""
        await self.book(entry)
        if entry.settlement:
            return
        if entry.kind == 'rent':
            sent = await self.command('pay', dollars(entry.amount), '--wait', f'{entry.details["wait_s"]}s', '--once', entry.id)
        elif 'lot' in entry.details:
            sent = await self.send_for_lot(entry)
        else:
            sent = await self.command('send', dollars(entry.amount), '--to', entry.details['to'], '--reference', entry.reference)
        self.ledger.update(entry, settlement=sent['settlement'], due_ms=now_ms() + _PAUSE_MIN_MS)

    async def refund(self, entry: Entry) -> None:
        """Takes back what the payee has left or can no longer claim."""
        paid = await self.command('payment', entry.settlement)
        held, is_unused = paid['held_microusd'], paid['reference'] == _ZERO and now_ms() // 1000 > paid['deadline']
        if not paid['deadline']:  # the node lags
            return
        if not held:
            returned = entry.details.get('left', 0) if paid['claimed'] else entry.amount
        elif paid['claimed'] or ((paid['expired'] or is_unused) and now_ms() >= entry.details.get('needed_ms', 0)):
            # After the refund, the contract no longer shows how much was claimed.
            self.ledger.update(entry, details={**entry.details, 'used': True, 'left': held if paid['claimed'] else 0})
            returned = (await self.command('refund', entry.settlement))['microusd']
        else:
            return
        self.ledger.update(entry, state='received', received=returned)
        log.info('%s: spent $%s, and $%s came back', entry.name, dollars(entry.amount - returned), dollars(returned))

    # --- income

    async def search(self, eagerly: bool) -> None:
        """Keeps all awards, since one for a lot may come before its invoice."""
        (newest,), = self.ledger.run("SELECT max(created_ms) FROM entries INDEXED BY unfinished WHERE kind = 'invoice' AND state != 'closed'")
        if newest is None or (not eagerly and abs(now_ms() - self.searched_ms) < _pause_ms(newest, _SEARCH_MAX_MS)):
            return
        self.searched_ms = now = now_ms()
        await self.name()
        found = await self.command('incoming', '--from', self.ledger.fact('block'))
        for award in found['awards']:
            self.ledger.run('INSERT OR IGNORE INTO awards VALUES (?, ?, ?, ?)', award['settlement'], award['reference'],
                            min(int(award['microusd']), AMOUNT_MAX), now)
        self.ledger.set_fact('block', found['next'])
        for entry in self.ledger.unfinished('invoice', f"state = 'open' AND created_ms < ? AND NOT {_IS_AWARDED}", now - _KEEP_MS):
            self.ledger.remove(entry)
        self.ledger.run("DELETE FROM awards WHERE seen_ms < ? AND reference NOT IN (SELECT reference FROM entries WHERE state != 'closed')",
                        now - _KEEP_MS)

    async def is_too_late(self, entry: Entry) -> bool:
        """A lot's payer gets nothing once its payment has failed, so the money stays the payer's."""
        if 'lot' not in entry.details:
            return False
        try:
            dues = (await self.call('dues', market=entry.details['market'], lot=entry.details['lot']))['dues']
        except NotFound:
            return True
        return any(due['reference'] == entry.reference and due['state'] == 'failed' for due in dues)

    async def claim(self, entry: Entry) -> None:
        """Of several awards it keeps to the first that is valid, so a restart cannot claim a second."""
        for settlement, in self.ledger.run('SELECT settlement FROM awards WHERE reference = ? AND amount >= ? ORDER BY settlement != ?, rowid',
                                           entry.reference, entry.amount, entry.settlement):
            paid = await self.command('payment', settlement)
            if paid['expired']:
                self.ledger.run('DELETE FROM awards WHERE reference = ? AND settlement = ?', entry.reference, settlement)
            elif paid['reference'] == entry.reference and (paid['claimed'] or not await self.is_too_late(entry)):
                if entry.settlement != settlement:
                    self.ledger.update(entry, settlement=settlement, since_ms=now_ms())
                if (await self.command('claim', settlement, dollars(entry.amount), '--reference', entry.reference))['confirmed']:
                    self.ledger.update(entry, state='received', received=entry.amount)
                    log.info('%s: earned $%s', entry.name, dollars(entry.amount))
                return

    async def settle(self, entry: Entry, settlement: str) -> None:
        with contextlib.suppress(NotFound, Refused):  # the market or the lot is gone
            await self.call('settle', evidence=settlement, **{key: entry.details[key] for key in ('market', 'lot', 'peer')})

    async def invoice_lot(self, entry: Entry) -> None:
        with contextlib.suppress(NotFound):
            lot = await self.call('dues', **entry.details)
            if not lot['cleared'] and now_ms() < entry.created_ms + _KEEP_MS:
                return
            for due in lot['dues']:
                if due['incoming'] and due['state'] != 'failed':
                    self.ledger.add(Entry('invoice', 'lot ' + due['reference'], due['microusd'], due['reference'],
                                          {**entry.details, 'peer': due['with']}))
        self.ledger.remove(entry)

    # --- all entries

    async def advance(self, entry: Entry) -> None:
        await self.name()
        if entry.kind == 'lot':
            return await self.invoice_lot(entry)
        if entry.kind != 'invoice' and not entry.settlement:
            return await self.send(entry)
        if entry.state == 'open':
            await (self.claim if entry.kind == 'invoice' else self.refund)(entry)
        await self.book(entry)
        if entry.state == 'booked':
            if entry.kind == 'invoice' and 'lot' in entry.details:
                await self.settle(entry, entry.settlement)
            self.ledger.update(entry, state='closed')

    async def sync(self, eagerly: bool) -> None:
        """Advances each entry whose pause is over, or all. One that fails holds up no other, and its error comes last."""
        errors = []
        for kind in _KINDS:
            try:
                if kind == 'invoice':
                    await self.search(eagerly)
            except MosaikError as e:
                errors.append(e)
            now = now_ms()  # a time that is too far ahead came from a wrong clock
            for listed in self.ledger.unfinished(kind, f"(? OR due_ms NOT BETWEEN ? AND ?) AND (kind != 'invoice' OR {_IS_AWARDED})",
                                                 eagerly, now, now + _PAUSE_MAX_MS):
                async with self.exclusive(kind):
                    if (entry := self.ledger.find(kind, listed.name)) is None:
                        continue
                    try:
                        await self.advance(entry)
                    except MosaikError as e:
                        errors.append(e)
                    if entry.state != 'closed':
                        most_ms = _SEARCH_MAX_MS if kind in ('lot', 'invoice') else _PAUSE_MAX_MS
                        self.ledger.update(entry, due_ms=now_ms() + _pause_ms(entry.since_ms, most_ms))
        if errors:
            raise errors[0]

    async def give_up(self) -> None:
        """After this, neither the purse nor the ledger changes, so both can go to a successor."""
        (self.home / MOVED).touch()
        for kind in _KINDS:
            async with self.exclusive(kind):
                for entry in self.ledger.unfinished(kind):
                    with contextlib.suppress(Refused):
                        await self.book(entry)
        self.ledger.set_fact('rent', 0)
        self.ledger.set_fact('moved_ms', now_ms())
