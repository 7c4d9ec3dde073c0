"""A market (organisms/market/README.md). Amounts are micro-dollars.

    award = Market(bond).bid(lot, [(1, 40_000)]).wait()
"""
from __future__ import annotations

import functools
import math
import secrets
import time
from typing import Any, Optional, Sequence

from . import span
from ._checked import checked
from ._library import MosaikError, Refused, fail
from ._society import NOT_FOUND, REFUSED, Index, ask, card, entry, poll
from .agent import Bond, Surface, hash_of, id_of, milliseconds
from .codec import U64
from .layout import type_of
from .streams import Feed
from .values import decode

__all__ = ['Bid', 'LOTS', 'Market', 'ROUNDS', 'SETTLEMENTS']

_ENTRIES = '*{item:u16,amount:u64}'
_LOT = 'reverse:bool,units:u16,reserve:u64,closes:u64,about:id'
_AWARDS = '*{peer:peer,item:u16,quantity:u16,pays:u64}'
_COMMAND = type_of('MarketCommand(Post=0{nonce:u64,%s},Bid=1{lot:id,entries:%s,salt:id},'
                   'Envelope=2{lot:id,digest:id},Settle=3{lot:id,with:peer,evidence:id},'
                   'PostFor=4{post:{nonce:u64,%s},for_ms:u64},Withdraw=5{lot:id},WithdrawAll=6{poster:peer})'
                   % (_LOT, _ENTRIES, _LOT))
_SEALED = type_of('Sealed{lot:id,peer:peer,salt:id,entries:%s}' % _ENTRIES)
_TERMS = type_of('MarketTerms{clearing:u8,sealed:bool,opening:u64,settling:u64,bound:u64,cadence_ms:u32,events:u64}')
_ENTRIES_MAX, _AMOUNT_MAX = 16, 1 << 40
_OPEN_MAX_MS, _WITHDRAWALS_MAX = 30 * 86_400_000, 32
_WITHDRAWAL_POLL_S = 10
_STATES = ('Open', 'Cleared', 'Withdrawn')
_NO_ID = '0' * 64

ROUNDS = Surface.of_layout(
    'stream', 'rounds',
    'MarketEvent{seq:u64,lot:id,event:(Posted=0{poster:peer,%s},Cleared=1{draw:id,bids:*{peer:peer,entries:%s},'
    'unopened:*peer,awards:%s,matched:*u64},'
    'Settled=2{payer:peer,payee:peer,amount:u64,evidence:id},Failed=3{payer:peer,payee:peer,contested:bool})}'
    % (_LOT, _ENTRIES, _AWARDS))
SETTLEMENTS = Surface.of_layout('map', 'settlements', 'peer>Settlement{evidence:id,valid_until_ms:u64}')
LOTS = Surface.of_layout('map', 'lots', 'id>MarketListing{posted:{poster:peer,%s},at:u64,for_ms:?u64,state:u8,awards:%s}'
                         % (_LOT, _AWARDS))


def _date(unix_ms: int) -> str:
    return time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(unix_ms / 1000))


class Market:
    """The market behind a bond. timeout: seconds for each command. Feed(bond, ROUNDS) brings new lots."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout
        self._events = Index(bond, ROUNDS, lambda e: (e['lot'], *e['event']))

    def _send(self, command: str, fields: dict[str, Any]) -> str:
        return span.execute(self.bond, _COMMAND.encode({command: fields}), self.timeout).answer.hex()

    def _send_if_due(self, command: str, fields: dict[str, Any]) -> Optional[str]:
        try:
            return self._send(command, fields)
        except Refused as e:
            if e.rule == 'early':
                return None
            raise

    @functools.cached_property
    def _terms(self) -> dict[str, Any]:
        return dict(ask(self.bond, b'', _TERMS, self.timeout))

    @checked
    def post(self, seconds: Optional[float] = None, *, closes: Optional[int] = None, units: int = 1,
             reserve: int = 0, reverse: bool = False, about: str = _NO_ID, nonce: Optional[int] = None) -> str:
        """Returns the lot's id. It takes bids for `seconds`, or until `closes` on the market's clock.
        about: an id, or a text that is hashed. Posting again with the same nonce changes nothing; with
        other terms it is refused."""
        if (seconds is None) == (closes is None):
            raise ValueError('post(): give either seconds or closes')
        now = self.bond.time_ms(ROUNDS, self.timeout)
        for_ms = milliseconds(seconds or 0)
        if closes is None:
            closes = now + for_ms
        elif closes <= now and nonce is None and not self._terms['cadence_ms']:  # an idle market's clock lags
            raise fail(REFUSED, f'closes: it must lie after now, which is {_date(now)}')
        elif closes > now + _OPEN_MAX_MS and not self._terms['cadence_ms']:
            raise fail(REFUSED, f'closes: it must lie within 30 days after now, which is {_date(now)}')
        lot = {'nonce': secrets.randbits(64) if nonce is None else nonce, 'reverse': reverse,
               'units': units, 'reserve': reserve, 'closes': closes, 'about': id_of(about)}
        return poll(self.bond, lambda: self._send_if_due('PostFor', {'post': lot, 'for_ms': for_ms}), self.timeout, 'the market has no time')

    @checked
    def withdraw(self, lot: str) -> None:
        """Ends a lot without an award. Its poster may until it closes, the operator until it is cleared."""
        self._send('Withdraw', {'lot': lot})

    @checked
    def withdraw_all(self, poster: Optional[str] = None) -> int:
        """The same for all lots of a key, by default the agent's. Returns their number."""
        command, total = _COMMAND.encode({'WithdrawAll': {'poster': poster or self.bond.agent.peer}}), 0
        while True:
            count: int = decode(self.bond.agent, U64, span.execute(self.bond, command, self.timeout).answer)
            total += count
            if count < _WITHDRAWALS_MAX:
                return total

    @checked
    def lot(self, lot: str) -> Optional[dict[str, Any]]:
        """A lot's proven entry: posted, awards, and a state of 'Open', 'Cleared' or 'Withdrawn'. None: not listed."""
        found = entry(self.bond, LOTS, lot, self.timeout)
        return found and {**found, 'state': _STATES[found['state']]}

    def _listing(self, lot: str) -> Optional[dict[str, Any]]:
        try:
            return self.lot(lot)
        except MosaikError:  # a retired market may lack the map, and `rounds` may do
            return None

    @checked
    def bid(self, lot: str, entries: Sequence[Any]) -> Bid:
        """Bids (item, amount) pairs. In a sealed market this sends only the envelope: call wait() or
        open() on the result in time, or the key is benched."""
        if len(entries) > _ENTRIES_MAX or any(amount > _AMOUNT_MAX for _, amount in entries):
            raise ValueError(f'bid(): a bid has at most {_ENTRIES_MAX} entries, and an amount is at most 2^40')
        offer = {'lot': lot, 'entries': [{'item': item, 'amount': amount} for item, amount in entries],
                 'salt': secrets.token_hex(32)}
        if not self._terms['sealed']:
            return Bid(self, self._send('Bid', offer))
        digest = hash_of(b'bid|' + _SEALED.encode({**offer, 'peer': self.bond.agent.peer}))
        return Bid(self, self._send('Envelope', {'lot': lot, 'digest': digest}), offer)

    @checked
    def posted(self, lot: str) -> dict[str, Any]:
        """A lot's poster, reverse, units, reserve, closes and about."""
        if (lot.lower(), 'Posted') not in self._events and (listing := self._listing(lot)):
            return dict(listing['posted'])
        return dict(self._events.get((lot.lower(), 'Posted'), self.timeout)['event']['Posted'])

    @checked
    def cleared(self, lot: str, timeout: float = math.inf) -> dict[str, Any]:
        """Waits for a lot's outcome: draw, bids, unopened, awards and matched. NotFound: it has left
        `rounds`, and lot() has its awards."""
        key = lot.lower(), 'Cleared'
        if key not in self._events and (listing := self._listing(lot)) and listing['state'] != 'Open':
            return self._find_cleared(lot.lower())
        return dict(self._events.get(key, timeout)['event']['Cleared'])

    def _find_cleared(self, lot: str) -> dict[str, Any]:
        last = ask(self.bond, b'', _TERMS, self.timeout)['events']
        with Feed(self.bond, ROUNDS) as feed:
            while True:
                item = feed.next(self.timeout).value
                if item['lot'] == lot and 'Cleared' in item['event']:
                    return dict(item['event']['Cleared'])
                if item['seq'] >= last:
                    raise fail(NOT_FOUND, 'the bids of this lot are no longer kept; lot() has its awards')

    @checked
    def settle(self, lot: str, other: str, evidence: str = _NO_ID) -> None:
        """As the payee, confirms that `other` has paid. As the payer, claims to have paid `other`."""
        self._send('Settle', {'lot': lot, 'with': other, 'evidence': id_of(evidence)})

    @checked
    def card(self, peer: str) -> Optional[dict[str, Any]]:
        """evidence and valid_until_ms of the peer's last payment; None: it has no card."""
        return card(self.bond, SETTLEMENTS, peer, self.timeout)


class Bid:
    """A bid that the market has taken. offer: what is still to be opened, or None. An agent that
    saves it can go on after a restart with Bid(market, lot, offer)."""

    def __init__(self, market: Market, lot: str, offer: Optional[dict[str, Any]] = None) -> None:
        self.market, self.lot, self.offer = market, lot, offer
        self._look_again = 0.0

    @functools.cached_property
    def _closes(self) -> int:
        return int(self.market.posted(self.lot)['closes'])

    def _withdrawn(self) -> bool:
        return (self.market._listing(self.lot) or {}).get('state') == 'Withdrawn'

    def _try_open(self) -> Optional[bool]:
        if self.offer is None:
            return True
        if not self.market._terms['cadence_ms'] and self.market.bond.time_ms(ROUNDS, self.market.timeout) < self._closes:
            if time.monotonic() < self._look_again:
                return None
            self._look_again = time.monotonic() + _WITHDRAWAL_POLL_S
            return self._withdrawn() or None
        try:
            if self.market._send_if_due('Bid', self.offer) is None:
                return None
        except Refused:
            if not self._withdrawn():
                raise
        self.offer = None
        return True

    @checked
    def open(self, timeout: float = math.inf) -> None:
        """Waits until the lot closes, and opens the envelope if there is one."""
        poll(self.market.bond, self._try_open, timeout, 'the lot has not closed')

    @checked
    def wait(self, timeout: float = math.inf) -> Optional[dict[str, Any]]:
        """open(), then the own award: peer, item, quantity and pays. None: the bid lost, or the lot
        was withdrawn."""
        end = time.monotonic() + timeout
        self.open(timeout)
        listing = self.market._listing(self.lot)
        over = listing if listing and listing['state'] != 'Open' else None
        awards = (over or self.market.cleared(self.lot, end - time.monotonic()))['awards']
        return next((award for award in awards if award['peer'] == self.market.bond.agent.peer), None)
