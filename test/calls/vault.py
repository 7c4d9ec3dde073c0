"""An organism with private data, for live_closed.py."""
from dataclasses import dataclass
from typing import Annotated, Optional

from coalition.organism import (AddedIn, Closed, Map, OrderedMap, Organism, OwnKey, Peer, Refusal, Stream, command, query, u32,
                                u64)


@dataclass(frozen=True)
class Place:
    owner: Peer
    number: u32


@dataclass(frozen=True)
class Deposit:
    amount: u64
    memo: Annotated[Optional[str], AddedIn(1)] = None


class Vault(Organism, revision=1):
    totals: Annotated[Map[str, u64], Closed(1)]
    notices: Map[str, u64]
    balances: Annotated[Map[Peer, u64], OwnKey]
    deposits: Annotated[OrderedMap[Place, Deposit], OwnKey]
    events: Annotated[Stream[u64], Closed]

    @command
    def deposit(self, amount: u64) -> None:
        self.balances[self.sender] = self.balances.get(self.sender, 0) + amount
        self.deposits[Place(self.sender, len(self.deposits))] = Deposit(amount, 'thanks' if self.revision >= 1 else None)
        self.totals['all'] = self.totals.get('all', 0) + amount
        self.notices['deposits'] = len(self.deposits)
        self.events.append(amount)

    @query
    def total(self) -> u64:
        if self.caller not in self.balances:
            raise Refusal('total: only customers may ask')
        return self.totals['all']


if __name__ == '__main__':
    Vault.main()
