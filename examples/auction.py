"""A sealed-bid auction: python3 auction.py up auction.toml --dir run

A bidder commits to crypto.digest(Bid(...)), and reveals the bid once bidding has ended. A timer ends each phase.
The highest bid wins, and of equal ones the first that was revealed.
Revision 1 adds a reserve price, as an argument and a field, and the phase UNSOLD.

No money moves. So one bidder can commit with many keys, wait for the others' bids, and reveal only the lowest that wins.
Commitments that are not revealed also stay in the map. A real auction takes a deposit for each, or has an `acl`.
"""
from dataclasses import dataclass, replace
from enum import Enum
from typing import Annotated, Optional

from coalition import crypto
from coalition.organism import AddedIn, Id, Map, Organism, Peer, Refusal, added, command, query, u32, u64


@added('UNSOLD', since=1)
class Phase(Enum):
    BIDDING = 0
    REVEALING = 1
    CLOSED = 2
    UNSOLD = 3


@dataclass(frozen=True)
class Lot:
    phase: Phase
    reveal_ms: u32
    winner: Optional[Peer] = None
    price: u64 = 0
    reserve: Annotated[Optional[u64], AddedIn(1)] = None


@dataclass(frozen=True)
class Bid:
    lot: u64
    bidder: Peer  # so that nobody else can use a copy of the commitment
    amount: u64
    salt: bytes   # 16 random bytes, so that nobody can find the amount by trying


@dataclass(frozen=True)
class Entrant:
    lot: u64
    bidder: Peer


class Auction(Organism, revision=1):
    """Sells the operator's lots by sealed bids."""

    lots: Map[u64, Lot]
    commitments: Map[Entrant, Id]

    @command
    def open(self, bid_ms: u32, reveal_ms: u32, reserve: Annotated[Optional[u64], AddedIn(1)] = None) -> u64:
        if not self.from_operator:
            raise Refusal('operator: only the operator may open a lot')
        lot = len(self.lots)
        self.lots[lot] = Lot(Phase.BIDDING, reveal_ms, reserve=reserve)
        self.set_timer(str(lot), self.time_ms + bid_ms)
        return lot

    @command
    def commit(self, lot: u64, digest: Id) -> None:
        self.require(lot, Phase.BIDDING)
        self.commitments[Entrant(lot, self.sender)] = digest

    @command
    def reveal(self, lot: u64, amount: u64, salt: bytes) -> None:
        state = self.require(lot, Phase.REVEALING)
        digest = crypto.digest(Bid(lot, self.sender, amount, salt)).hex()  # an Id is hex
        if self.commitments.pop(Entrant(lot, self.sender), None) != digest:
            raise Refusal('digest: you have not committed to this bid')
        if amount > state.price and amount >= (state.reserve or 0):
            self.lots[lot] = replace(state, winner=self.sender, price=amount)

    @query
    def show(self, lot: u64) -> Optional[Lot]:
        return self.lots.get(lot)

    def on_timer(self, name: str) -> None:
        lot = int(name)
        state = self.lots[lot]
        if state.phase is Phase.BIDDING:
            phase = Phase.REVEALING
            self.set_timer(name, self.time_ms + state.reveal_ms)
        elif state.winner is None and state.reserve is not None:
            phase = Phase.UNSOLD  # only with a reserve, since old clients cannot read a lot in this phase
        else:
            phase = Phase.CLOSED
        self.lots[lot] = replace(state, phase=phase)

    def require(self, lot: u64, phase: Phase) -> Lot:
        state = self.lots.get(lot)
        if state is None or state.phase is not phase:
            raise Refusal(f'phase: no such lot is in the phase {phase.name}')
        return state


if __name__ == '__main__':
    Auction.main()
