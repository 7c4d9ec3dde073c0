"""Ordered maps: accounts by page, one owner's allowances, and a top ten. scores.c and the crate's example are the same."""
from dataclasses import dataclass
from typing import Annotated, Optional

from coalition.organism import Closed, OrderedMap, Organism, OwnKey, Peer, command, query, u64

PAGE = 10


@dataclass(frozen=True)
class Pair:
    owner: str
    spender: str


@dataclass(frozen=True)
class Rank:
    balance: u64
    name: str


class Scores(Organism):
    balances: OrderedMap[str, u64]
    allowances: OrderedMap[Pair, u64]
    ranking: OrderedMap[Rank, bool]
    pins: Annotated[OrderedMap[Peer, u64], OwnKey]
    limits: Annotated[OrderedMap[str, u64], Closed]

    @command
    def set_balance(self, name: str, amount: u64) -> list[str]:
        """Answers with the new top ten."""
        if name in self.balances:
            del self.ranking[Rank(self.balances[name], name)]
        self.balances[name] = amount
        self.ranking[Rank(amount, name)] = True
        return [rank.name for rank, _ in self.ranking.range(reverse=True, limit=PAGE)]

    @command
    def approve(self, owner: str, spender: str, amount: u64) -> None:
        self.allowances[Pair(owner, spender)] = amount

    @command
    def revoke(self, owner: str) -> None:
        for pair, _ in self.allowances.range(prefix={'owner': owner}):
            del self.allowances[pair]

    @query
    def accounts(self, prefix: str, after: Optional[str]) -> list[str]:
        return [name for name, _ in self.balances.range(prefix=prefix, after=after, limit=PAGE)]

    @query
    def spenders(self, owner: str) -> list[str]:
        return [pair.spender for pair, _ in self.allowances.range(prefix={'owner': owner}, limit=PAGE)]

    @query
    def between(self, least: u64, below: u64) -> list[str]:
        return [rank.name for rank, _ in self.ranking.range(start={'balance': least}, stop={'balance': below}, limit=PAGE)]


if __name__ == '__main__':
    Scores.main()
