#!/usr/bin/env python3
"""A bank that several organisations run together. Each enrols its own customers, and balances are private.

docs/tutorials/bank.md runs it on four hosts.
"""
from __future__ import annotations

from dataclasses import dataclass
from datetime import date, datetime, timezone
from decimal import Decimal
from enum import Enum
from typing import Annotated

from coalition import crypto
from coalition.organism import Closed, Index, Map, On, Organism, OwnKey, Peer, Places, Refusal, command, query, u32

Money = Annotated[Decimal, Places(2)]
LARGEST_AMOUNT = Decimal(10) ** 12
PAGE = 100


class Role(Enum):
    CLERK = 'clerk'
    CUSTOMER = 'customer'
    AUDITOR = 'auditor'


@dataclass(frozen=True)
class Content:
    """The owners agree on these keys when they start the organism, so the operator appoints nobody."""
    clerks: tuple[Peer, ...]  # one for each organisation; the first is that of organisation 1
    auditor: Peer


@dataclass(frozen=True)
class User:
    role: Role
    organisation: u32  # 0 for the auditor
    number: u32  # of the account in that organisation; 0 for a clerk or the auditor
    name: str
    enrolled: date


@dataclass(frozen=True)
class Account:
    organisation: u32
    number: u32


@dataclass(frozen=True)
class Statement:
    account: Account
    name: str
    balance: Money


@dataclass(frozen=True)
class Enrolment:
    """What a new customer's key signs. The ACL does not admit it yet, so it cannot consent with a command."""
    organisation: u32
    number: u32


@dataclass(frozen=True)
class KeyChange:
    """What a user's next key signs, for the same reason."""
    old: Peer


class Bank(Organism):
    content: Content
    users: Annotated[Map[Peer, User], OwnKey]  # the ACL admits these keys
    balances: Annotated[Map[Peer, Money], OwnKey]
    by_account: Annotated[Index[tuple[u32, u32], Peer], On('users', 'organisation', 'number', unique=True), Closed]
    by_balance: Annotated[Index[Money, Peer], On('balances'), Closed]

    def on_start(self) -> None:
        self.users[self.content.auditor] = User(Role.AUDITOR, 0, 0, 'auditor', self.today())
        for organisation, clerk in enumerate(self.content.clerks, 1):
            self.users[clerk] = User(Role.CLERK, organisation, 0, 'clerk', self.today())

    @command
    def enrol(self, key: Peer, number: u32, name: str, consent: bytes) -> Account:
        """A clerk opens an account in its own organisation, for a key that has signed an Enrolment. The index refuses a number that is taken."""
        organisation = self.user(self.sender, Role.CLERK).organisation
        self.check_new_key(key, Enrolment(organisation, number), consent)
        if not 0 < len(name) <= 100:
            raise Refusal('name: give 1 to 100 characters')
        self.users[key] = User(Role.CUSTOMER, organisation, number, name, self.today())
        self.balances[key] = Decimal(0)
        return Account(organisation, number)

    @command
    def deposit(self, number: u32, amount: Money) -> None:
        """A clerk credits an account of its own organisation."""
        account = Account(self.user(self.sender, Role.CLERK).organisation, number)
        self.balances[self.holder(account)] += checked(amount)

    @command
    def transfer(self, to: Account, amount: Money) -> Money:
        """The answer is the sender's new balance. Neither it nor a refusal depends on the other balance."""
        self.user(self.sender, Role.CUSTOMER)
        if checked(amount) > self.balances[self.sender]:
            raise Refusal('balance: you have less than that')
        self.balances[self.sender] -= amount
        self.balances[self.holder(to)] += amount
        return self.balances[self.sender]

    @command
    def change_key(self, key: Peer, consent: bytes) -> None:
        """Any user moves to another key that has signed a KeyChange, and the ACL stops admitting the old one."""
        user = self.user(self.sender, *Role)
        self.check_new_key(key, KeyChange(self.sender), consent)
        del self.users[self.sender]
        self.users[key] = user
        if self.sender in self.balances:
            self.balances[key] = self.balances.pop(self.sender)

    @query
    def customers(self, after: u32 = 0) -> list[Statement]:
        """A clerk gets a page of its own organisation's accounts, by number."""
        organisation = self.user(self.caller, Role.CLERK).organisation
        rows = self.by_account.range(prefix=(organisation,), start=(organisation, after), limit=PAGE + 1)
        return [self.statement(key) for (_, number), key in rows if number > after][:PAGE]

    @query
    def largest(self, count: u32 = 10) -> list[Statement]:
        """The auditor gets the largest balances of all organisations."""
        self.user(self.caller, Role.AUDITOR)
        if not 0 < count <= PAGE:
            raise Refusal(f'count: give 1 to {PAGE}')
        return [self.statement(key) for _, key in self.by_balance.range(reverse=True, limit=count)]

    def user(self, key: Peer, *roles: Role) -> User:
        user = self.users.get(key)
        if user is None or user.role not in roles:
            raise Refusal(f'role: only for the role {" or ".join(role.value for role in roles)}')
        return user

    def holder(self, account: Account) -> Peer:
        key = self.by_account.get((account.organisation, account.number))
        if key is None or key not in self.balances:
            raise Refusal('account: there is no such account')
        return key

    def statement(self, key: Peer) -> Statement:
        user = self.users[key]
        return Statement(Account(user.organisation, user.number), user.name, self.balances[key])

    def check_new_key(self, key: Peer, change: Enrolment | KeyChange, consent: bytes) -> None:
        if not crypto.verify(key, self.deployment, change, consent):
            raise Refusal('consent: the new key has not signed this change')
        if key in self.users:
            raise Refusal('key: it is enrolled already')

    def today(self) -> date:
        return datetime.fromtimestamp(self.time_ms // 1000, timezone.utc).date()


def checked(amount: Decimal) -> Decimal:
    if not 0 < amount <= LARGEST_AMOUNT:
        raise Refusal(f'amount: give more than 0, and at most {LARGEST_AMOUNT}')
    return amount


if __name__ == '__main__':
    Bank.main()
