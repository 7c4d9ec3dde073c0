"""The organism behind live_defaults.py. Its commands answer with what their rules got."""
import enum
import os
from dataclasses import dataclass, field
from typing import Annotated, NamedTuple, Optional, Union

from coalition.organism import AddedIn, Map, Organism, Stream, command, query, u32, u64


class Tier(enum.Enum):
    BASIC = 'basic'
    GOLD = 'gold'


class Limits(NamedTuple):
    daily: Optional[u32] = 500
    online: bool = True


@dataclass(frozen=True)
class Card:
    holder: str
    needs_approval: bool = True
    limit: Optional[u32] = 500
    regions: tuple[str, ...] = field(default_factory=lambda: ('EU',))
    tier: Tier = Tier.GOLD
    salt: bytes = b'\0\xff'
    ceiling: u64 = 2**64 - 1
    note: str = ' two  spaces\n\x1e'
    limits: Limits = Limits(daily=None)
    frozen: Optional[bool] = False
    memo: Optional[str] = None
    fee: Annotated[Optional[u32], AddedIn(1)] = 3


@dataclass(frozen=True)
class Cash:
    counted: bool = True


@dataclass(frozen=True)
class Wire:
    iban: str
    urgent: bool = True


@dataclass(frozen=True)
class Order:
    cards: tuple[Limits, ...]
    spare: Optional[Limits]
    payment: Union[Cash, Wire]


@dataclass(frozen=True)
class Request:
    nonce: Optional[int] = field(default_factory=lambda: os.getpid() % 1000)


class Cards(Organism, revision=1):
    cards: Map[str, Card]
    events: Stream[u32]

    @command
    def issue(self, card: Card) -> str:
        self.cards[card.holder] = card
        return 'as written' if card == Card(card.holder) else repr(card)

    @command
    def order(self, order: Order) -> str:
        return repr(order)

    @query
    def page(self, size: u32 = 20, newest: bool = True) -> str:
        return f'{size} {newest}'

    @query
    def search(self, words: tuple[str, ...] = (), exact: bool = False) -> str:
        return f'{words} {exact}'

    @command
    def once(self, request: Request) -> None:
        pass

    @command
    def record(self, n: u32) -> None:
        for _ in range(n):
            self.events.append(len(self.events) + 1)


if __name__ == '__main__':
    Cards.main()
