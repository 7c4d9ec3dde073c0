"""Two revisions of examples/bank.py, which a host has beside this file as example.py. The first adds accounts, and the second a fee."""
from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import Annotated, ClassVar, Optional

import example
from coalition.organism import Id, Map, Peer, Refusal, Since, command, query
from coalition.organism.accounts import Accounts, Invitation, OwnAccount
from example import Account, Money, Role, Statement

REVISION = 1


@dataclass(frozen=True)
class Paid:
    balance: Money
    fee: Money


class Bank(Accounts, example.Bank, revision=REVISION):
    accounts_since: ClassVar[int] = 1
    enrolled_keys: Annotated[Map[Id, Peer], OwnAccount, Since(1)]

    def may_join(self) -> bool:
        return self.sender in self.users

    def may_invite(self, account: str) -> bool:
        return self.users[self.enrolled_keys[account]].role is Role.CLERK

    def on_join(self, account: str, name: str, invitation: Optional[Invitation]) -> None:
        self.user(self.sender, *Role)
        self.enrolled_keys[account] = self.sender

    @command(since=1)
    def pay(self, to: Account, amount: Money) -> Paid:
        """Like `transfer`, from any device of the customer."""
        payer, fee = self.customer(), Decimal('0.25' if self.revision >= 2 else 0)
        if example.checked(amount) + fee > self.balances[payer]:
            raise Refusal('balance: you have less than that')
        self.balances[payer] -= amount + fee
        self.balances[self.holder(to)] += amount
        return Paid(self.balances[payer], fee)

    @query(since=1)
    def my_statement(self) -> Statement:
        return self.statement(self.customer())

    def customer(self) -> str:
        key = self.enrolled_keys[self.account]
        self.user(key, Role.CUSTOMER)
        return key


if __name__ == '__main__':
    Bank.main()
