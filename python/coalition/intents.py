"""Routing what users want to a lattice (organisms/intents/README.md)."""
from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Iterator

from . import span
from ._checked import checked
from ._society import POINTER, ask, entry, poll
from .agent import Bond
from .layout import type_of
from .values import decode

__all__ = ['Intents', 'Published', 'order_of']

_OUTPUTS = '*{token:id,amount:u128,recipient:id,chain_id:u64}'
_FIELDS = ('{user:id,nonce:u64,open_deadline:u64,fill_deadline:u64,max_spent:%s,min_received:%s,targets:*[20]u8}'
           % (_OUTPUTS, _OUTPUTS))
_INTENT = type_of('Intent' + _FIELDS)
_COMMAND = type_of('IntentsCommand(Publish=0%s,Quote=1{intent:id,target:[20]u8,amount:u128},Withdraw=2{id:id})'
                   % _FIELDS)
_QUERY = type_of('IntentsQuery(Where=0{id:id},Open=1{id:id})')
_PAGE = type_of('IntentsPage{open:*{id:id,intent:%s,seen:?%s}}' % (_FIELDS, POINTER))
_AT = type_of('At{member:[20]u8,slot:u64}')


def order_of(intent: dict[str, Any]) -> bytes:
    """The intent as an order, to be sent anonymously through a lattice."""
    return b'intent01' + _INTENT.encode(intent)


@dataclass(frozen=True)
class Published:
    """An intent that the router has taken."""
    bond: Bond
    id: str
    intent: dict[str, Any]

    def wait(self, timeout: float = 30) -> dict[str, Any]:
        """member and slot (where it went), solver and amount, with a proof. Refused: it expired."""
        def look() -> dict[str, Any] | None:
            if not (where := self.bond.query(_QUERY.encode({'Where': {'id': self.id}}), timeout).answer):
                return None
            at = decode(self.bond.agent, _AT, where)
            routed = entry(self.bond, 'routed', at, timeout) or {'intents': []}
            return next(({**at, **e} for e in routed['intents'] if order_of(e['intent']) == order_of(self.intent)), None)
        return poll(self.bond, look, timeout, 'the intent is not routed')


class Intents:
    """The router behind a bond of bind_file(). timeout: seconds for each command."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout

    def publish(self, intent: dict[str, Any]) -> Published:
        """Publishing the same intent again changes nothing."""
        outcome = span.execute(self.bond, _COMMAND.encode({'Publish': intent}), self.timeout)
        return Published(self.bond, outcome.answer.hex(), intent)

    @checked
    def withdraw(self, intent: str) -> None:
        """Ends an open intent, with the key that published it or that of the router's operator."""
        span.execute(self.bond, _COMMAND.encode({'Withdraw': {'id': intent}}), self.timeout)

    def open(self) -> Iterator[dict[str, Any]]:
        """For solvers: id, intent and seen of each intent that waits, from a query."""
        after = '00' * 32
        while page := ask(self.bond, _QUERY.encode({'Open': {'id': after}}), _PAGE, self.timeout)['open']:
            yield from page
            after = page[-1]['id']

    @checked
    def quote(self, intent: str, target: str, amount: int) -> None:
        """Offers to deliver this amount on that lattice. It replaces the agent's earlier quote there."""
        command = {'Quote': {'intent': intent, 'target': target, 'amount': amount}}
        span.execute(self.bond, _COMMAND.encode(command), self.timeout)
