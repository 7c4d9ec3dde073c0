"""The organism of bank_bed.py. A transfer keeps the sum of `checking` and `savings`, and that of each other map."""
import os
from pathlib import Path

from coalition.organism import Map, OrderedMap, Organism, Refusal, command, query, u32, u64

ACCOUNTS, FEW, MANY, EACH = 1200, 120, 10_000, 1_000_000
FORGES = False  # one host edits this
MARKS = '.'  # and this


def forges(name: str) -> bool:
    if FORGES:
        Path(MARKS, f'{name}.forged').touch()
    return FORGES


class Bank(Organism):
    checking: OrderedMap[u32, u64]
    savings: OrderedMap[u32, u64]
    ledger: OrderedMap[u32, u64]
    plain: Map[u32, u64]

    @command
    def open(self) -> None:
        for accounts, n in (self.checking, ACCOUNTS), (self.savings, ACCOUNTS), (self.ledger, MANY), (self.plain, FEW):
            for i in range(n):
                accounts[i] = EACH

    @command
    def transfer(self, n: u32) -> None:
        self.checking[n % ACCOUNTS] -= 1
        self.savings[-n % ACCOUNTS] += 1
        for accounts, payer, payee in (self.ledger, 0, FEW - 1), (self.ledger, FEW, MANY - 1), (self.plain, 0, 1 + n % (FEW - 1)):
            accounts[payer] -= 1
            accounts[payee] += 1

    @command
    def borrow(self) -> None:
        raise Refusal('no credit')

    @query
    def balance(self) -> u64:
        return self.ledger[1] + 7 * forges('balance')

    @query
    def audit(self) -> str:
        if forges('audit'):
            raise Refusal('the books are closed')
        return 'in order'

    @query
    def loan(self) -> str:
        if forges('loan'):
            return 'granted'
        raise Refusal('no credit')

    @query
    def process(self) -> u64:
        return os.getpid()


if __name__ == '__main__':
    Bank.main()
