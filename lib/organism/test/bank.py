"""bank_first.py after a revision has added a field, a variant and two arguments. bank.c and the crate's example are the same."""
import enum
from dataclasses import dataclass, replace
from typing import Annotated, Optional

from coalition.organism import AddedIn, Map, Organism, Stream, added, command, query, u32, u64


@added('Frozen', since=1)
class Status(enum.Enum):
    Open = 0
    Closed = 1
    Frozen = 2


@dataclass(frozen=True)
class Payment:
    amount: u32
    memo: Annotated[Optional[str], AddedIn(1)] = None


@dataclass(frozen=True)
class Account:
    status: Status
    recent: tuple[Payment, ...]
    balance: u64


class Bank(Organism, revision=1):
    accounts: Map[str, Account]
    last_set: Map[Status, str]
    payments: Stream[Payment]

    @command
    def deposit(self, name: str, amount: u32, memo: Annotated[Optional[str], AddedIn(1)] = None) -> Account:
        old = self.accounts.get(name, Account(Status.Open, (), 0))
        new = replace(old, recent=(*old.recent[-1:], Payment(amount, memo)), balance=old.balance + amount)
        self.accounts[name] = new
        self.payments.append(new.recent[-1])
        return new

    @command
    def set_status(self, name: str, status: Status) -> None:
        self.accounts[name] = replace(self.accounts.get(name, Account(status, (), 0)), status=status)
        self.last_set[status] = name

    @query
    def show(self, name: str) -> Optional[Account]:
        return self.accounts.get(name)

    @query
    def count(self, status: Annotated[Optional[Status], AddedIn(1)] = None) -> u64:
        return sum(status in (None, account.status) for account in self.accounts.values())


if __name__ == '__main__':
    Bank.main()
