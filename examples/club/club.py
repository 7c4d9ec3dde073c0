#!/usr/bin/env python3
"""A club's expenses. Members join by invitation, split what they have paid, and settle up. README.md runs it."""
from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timezone
from enum import Enum
from typing import Annotated, ClassVar, Optional
from uuid import UUID

from coalition.organism import Id, Map, OrderedMap, Organism, Refusal, command, u64
from coalition.organism.accounts import Accounts, Invitation, OwnAccount

MAX_CENTS = 99_999_999


class Kind(Enum):
    EXPENSE = 'expense'
    PAYMENT = 'payment'


@dataclass(frozen=True)
class Entry:
    kind: Kind
    what: str
    payer: Id
    cents: u64
    among: tuple[Id, ...]
    at: datetime
    ref: UUID  # the sender's choice, by which its page recognises the entry


class Club(Accounts, Organism):
    """A club's expenses. Everybody can read them, and only members write."""
    max_accounts: ClassVar[int] = 100  # the page lists them all

    members: Annotated[Map[Id, str], "Each account's name."]
    balances: Annotated[Map[Id, int], 'What each member is owed, in cents. They add up to 0.']
    entries: Annotated[OrderedMap[u64, Entry], 'Numbered from 1. An entry never changes.']
    notes: Annotated[Map[Id, str], OwnAccount, "Each account's private note."]

    def may_invite(self, account: str) -> bool:
        return True

    def on_join(self, account: str, name: str, invitation: Optional[Invitation]) -> None:
        if not name.strip():
            raise Refusal('Give your name.')
        if name.strip() in self.members.values():
            raise Refusal('A member already has this name. Add an initial to yours.')
        self.members[account] = name.strip()
        self.balances[account] = 0

    @command
    def spend(self, what: str, cents: u64, among: tuple[Id, ...], ref: UUID) -> None:
        """Splits what you have paid equally among these members."""
        if not 1 <= len(what.strip()) <= 80:
            raise Refusal('Say what it was for, in up to 80 characters.')
        self.record(Kind.EXPENSE, what.strip(), cents, among, ref)

    @command
    def settle(self, to: Id, cents: u64, ref: UUID) -> None:
        """Records that you have paid back a member."""
        if cents > min(-self.balances[self.account], self.balances.get(to, 0)):
            raise Refusal('That is more than you owe, or than they are owed. Look at the balances again.')
        self.record(Kind.PAYMENT, '', cents, (to,), ref)

    @command
    def write_note(self, text: str) -> None:
        """Replaces your private note."""
        if len(text) > 2000:
            raise Refusal('Shorten the note to 2,000 characters.')
        self.notes[self.account] = text

    def record(self, kind: Kind, what: str, cents: int, among: tuple[str, ...], ref: UUID) -> None:
        payer, number = self.account, len(self.entries) + 1
        if not 1 <= cents <= MAX_CENTS:
            raise Refusal('Give an amount from 0.01 to 999,999.99.')
        if not among or len(set(among)) < len(among) or any(member not in self.members for member in among):
            raise Refusal('Choose one or more members, each once.')
        share, spare = divmod(cents, len(among))
        self.balances[payer] += cents
        for place, member in enumerate(among):
            # The spare cents start at another member for each entry, so that the same one does not always pay them.
            self.balances[member] -= share + ((place + number) % len(among) < spare)
        self.entries[number] = Entry(kind, what, payer, cents, among, datetime.fromtimestamp(self.time_ms // 1000, timezone.utc), ref)


if __name__ == '__main__':
    Club.main()
