"""The organism that Python clients call. It runs under each release's own package."""
from dataclasses import dataclass

from coalition.organism import Map, Organism, Refusal, command, query, u64


@dataclass(frozen=True)
class Account:
    name: str
    amount: u64


class Bank(Organism):
    balances: Map[str, u64]

    @command
    def deposit(self, name: str, amount: u64) -> u64:
        self.balances[name] = self.balances.get(name, 0) + amount
        return self.balances[name]

    @command
    def transfer(self, source: str, target: str, amount: u64) -> None:
        self.deposit(target, amount)
        if self.balances.get(source, 0) < amount:
            raise Refusal('funds: the account has too little')
        self.balances[source] -= amount

    @query
    def accounts(self) -> list[Account]:
        return [Account(name, amount) for name, amount in sorted(self.balances.items())]


if __name__ == '__main__':
    Bank.main()
