"""The organism of the tests of accounts."""
from dataclasses import dataclass
from typing import Annotated, ClassVar, Optional

from coalition.organism import Id, Index, Map, On, OrderedMap, Organism, Refusal, command, query, u32, u64
from coalition.organism.accounts import Accounts, Invitation, OwnAccount


@dataclass(frozen=True)
class Content:
    is_open: bool = False


@dataclass(frozen=True)
class Member:
    name: str
    is_host: bool  # may invite


@dataclass(frozen=True)
class Page:
    account: Id
    number: u32


class Club(Accounts, Organism):
    """A club whose members keep notes."""
    max_accounts: ClassVar[int] = 12
    max_devices: ClassVar[int] = 3
    max_invitations: ClassVar[int] = 3

    content: Content
    members: Map[Id, Member]
    posts: Map[str, Id]
    alarms: Map[str, u64]
    notes: Annotated[Map[Id, str], OwnAccount]
    diary: Annotated[OrderedMap[Page, str], OwnAccount]
    by_author: Annotated[Index[Id, str], On('posts'), OwnAccount]

    def may_invite(self, account: str) -> bool:
        return self.members[account].is_host

    def may_join(self) -> bool:
        return self.content.is_open

    def on_join(self, account: str, name: str, invitation: Optional[Invitation]) -> None:
        if name == 'nobody':
            raise Refusal('name: choose another')
        self.members[account] = Member(name, invitation is not None and invitation.invited_by is None)

    def on_timer(self, name: str) -> None:
        self.alarms[name] = self.time_ms

    @command
    def post(self, text: str) -> None:
        self.posts[text] = self.account

    @command
    def note(self, text: str) -> None:
        self.notes[self.account] = text

    @command
    def write(self, first: u32, count: u32, text: str) -> None:
        account = self.account
        for number in range(first, first + count):
            self.diary[Page(account, number)] = text

    @command
    def alarm(self, name: str) -> None:
        self.set_timer(name, self.time_ms + 1)

    @command
    def step_down(self) -> None:
        self.members[self.account] = Member(self.members[self.account].name, False)

    @command
    def expel(self, account: Id) -> None:
        if not self.from_operator:
            raise Refusal('expel: only the operator may')
        self.close_account(account)

    @query
    def whoami(self) -> Id:
        return self.account


if __name__ == '__main__':
    Club.main()
