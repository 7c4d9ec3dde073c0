"""A bank before its types grew, and an observer of it. Release 0.4.0 can run both."""
import enum
from dataclasses import dataclass, replace
from typing import Optional

from coalition.organism import Map, Organism, Stream, command, observe, query, u32, u64


class Status(enum.Enum):
    Open = 0
    Closed = 1


@dataclass(frozen=True)
class Payment:
    amount: u32


@dataclass(frozen=True)
class Account:
    status: Status
    recent: tuple[Payment, ...]
    balance: u64


class Bank(Organism):
    accounts: Map[str, Account]
    last_set: Map[Status, str]
    payments: Stream[Payment]

    @command
    def deposit(self, name: str, amount: u32) -> Account:
        old = self.accounts.get(name, Account(Status.Open, (), 0))
        new = replace(old, recent=(*old.recent[-1:], Payment(amount)), balance=old.balance + amount)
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
    def count(self) -> u64:
        return len(self.accounts)


class Audit(Organism):
    balances: Map[str, u64]

    @observe('bank', 'accounts')
    def account(self, name: str, account: Account) -> None:
        self.balances[name] = account.balance
