"""Accounts that outlive a device. docs/how-to/accounts.md is the manual, and docs/spec/accounts.md has the rules.

    class Club(Accounts, Organism):
        notes: Annotated[Map[Id, str], OwnAccount]

        @command
        def write(self, text: str) -> None:
            self.notes[self.account] = text

An invitation, a device link and a recovery key are keys, so no command has a secret in it. Each is used in two
commands: that key names a device, and the device then accepts. Until a key has accepted, naming it only lets it
pass the ACL, so nobody can occupy another's key.

Committees run these rules. After a release, a change to them or to their order needs a revision of the organism.
"""
from __future__ import annotations

import enum
import functools
from dataclasses import dataclass, replace
from types import MappingProxyType
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Optional

from .. import _crypto
from . import Closed, Id, Index, Map, On, Organism, Peer, Refusal, command, query, u16, u32, u64
from ._definition import _check_synchronous
from ._hints import OwnAccount
from ._own_account import add_own_queries

__all__ = ['Accounts', 'Invitation', 'OwnAccount']

_MINUTE_MS, _DAY_MS = 60_000, 86_400_000
_TIMER = 'coalition.accounts'
_OPERATOR = '00' * 32  # in the place of an account's id
_TEXT_BYTES = 100
_LINKS_MAX = 4
_OPERATOR_INVITATIONS_MAX = 256  # their list fits into one answer
_ENDED_AT_ONCE = 32


@dataclass(frozen=True)
class Device:
    key: Peer
    name: str
    added_ms: u64


@dataclass(frozen=True)
class Account:
    name: str
    invitation: Optional[Peer]  # so that a client can tell that its join has succeeded
    devices: tuple[Device, ...] = ()
    recovery_key: Optional[Peer] = None
    recovery_key_ms: u64 = 0


@dataclass(frozen=True)
class KeyUse:
    """Why a key passes the ACL. Only the key's own command sets one of the first two."""
    device_of: Optional[Id] = None
    recovers: Optional[Id] = None
    n_grants: u32 = 0  # that name it


class Purpose(enum.Enum):
    INVITATION = 0
    LINK = 1
    RECOVERY = 2          # a recovery that has begun
    NEW_RECOVERY_KEY = 3


@dataclass(frozen=True)
class GrantId:
    """With the purpose in it, an invitation for somebody's recovery key cannot block their recovery."""
    purpose: Purpose
    key: Peer


@dataclass(frozen=True)
class Grant:
    """What a key may do until a time."""
    account: Id
    made_by: Peer
    until_ms: u64
    note: str = ''
    device: Optional[Peer] = None  # which the key has named
    confirmed: bool = False        # a new recovery key has consented, and comes into force at until_ms


@dataclass(frozen=True)
class Invitation:
    key: Peer
    note: str
    invited_by: Optional[Id]  # None: the operator
    expires_ms: u64


@dataclass(frozen=True)
class Pending:
    key: Peer
    device_name: str
    until_ms: u64


@dataclass(frozen=True)
class Profile:
    id: Id
    account: Account
    may_invite: bool
    links: tuple[Pending, ...]
    new_recovery_key: Optional[Pending]


@dataclass(frozen=True)
class Offer:
    account: Optional[Id]  # None: the operator
    name: str
    device_name: str
    until_ms: u64
    device: Optional[Peer]  # which the key has named


@dataclass(frozen=True)
class Offers:
    invitation: Optional[Offer]
    link: Optional[Offer]
    new_recovery_key: Optional[Offer]
    recovers: Optional[Id]


_ENDED = {
    Purpose.INVITATION: 'invitation: it was used or withdrawn, or has expired; ask for a new one',
    Purpose.LINK: 'link: it was used or withdrawn, or has expired; make a new one on a device of the account',
    Purpose.RECOVERY: 'recovery: none has begun; send use_recovery_key with the recovery key first',
    Purpose.NEW_RECOVERY_KEY: 'recovery_key: no device has proposed this key; send propose_recovery_key first',
}


def _checked(what: str, text: str, least: int = 1) -> str:
    if not least <= len(text.encode()) <= _TEXT_BYTES:
        raise Refusal(f'{what}: it is too long; shorten it to {_TEXT_BYTES} bytes' if text else f'{what}: it is empty; enter one')
    return text


def _with_expiry(on_timer: Any) -> Any:
    """An author's on_timer() need not know of the mixin's timer."""
    @functools.wraps(on_timer)
    def dispatch(self: Accounts, name: str) -> None:
        if name == _TIMER:
            self._expire_grants()
        else:
            on_timer(self, name)
    return dispatch


if TYPE_CHECKING:
    _Base = Organism
else:
    _Base = object  # a subclass of Organism would be an organism itself


class Accounts(_Base):
    """class Club(Accounts, Organism). Override the constants, may_invite(), may_join() and on_join() as you need."""

    accounts_since: ClassVar[int] = 0  # the revision that added the mixin
    max_accounts: ClassVar[int] = 100_000
    max_devices: ClassVar[int] = 16
    max_invitations: ClassVar[int] = 20  # unused ones of one account
    max_invitation_days: ClassVar[int] = 90
    link_ms: ClassVar[int] = 10 * _MINUTE_MS
    recovery_wait_ms: ClassVar[int] = 7 * _DAY_MS

    accounts: Annotated[Map[Id, Account], Closed, 'Each account with its devices.']
    account_keys: Annotated[Map[Peer, KeyUse], Closed, 'The keys that --admit-map admits.']
    account_grants: Annotated[Map[GrantId, Grant], Closed, 'Unused invitations and links, and unfinished recoveries.']
    account_grants_by_owner: Annotated[Index[tuple[Id, Purpose], GrantId], On('account_grants', 'account', 'purpose')]
    account_grants_by_time: Annotated[Index[u64, GrantId], On('account_grants', 'until_ms')]

    def __init_subclass__(cls, **keywords: Any) -> None:
        if issubclass(cls, Organism):  # and not a further mixin
            _prepare(cls)
        super().__init_subclass__(**keywords)

    # --- for the author ---

    @property
    def account(self) -> str:
        """In a command or a query: the id of the account whose device has sent it. Any other key is refused."""
        account = self.account_of(self.caller)
        if account is None:
            raise Refusal('account: this key is not a device of any account; join, or add it with a link or a recovery key')
        return account

    def account_of(self, key: str) -> Optional[str]:
        """The account of which this key is a device."""
        return self._use_of(key).device_of

    def may_invite(self, account: str) -> bool:
        """Whether this account may invite. It is asked again when the invitation is used. The operator always may."""
        return False

    def may_join(self) -> bool:
        """Whether the sender may join without an invitation."""
        return False

    def on_join(self, account: str, name: str, invitation: Optional[Invitation]) -> None:
        """Runs when an account has been created. A Refusal undoes that, and leaves the invitation unused."""

    def close_account(self, account: str) -> None:
        """Removes its devices, recovery key, links and invitations, for good. Its entries in your maps stay."""
        if account not in self.accounts:
            raise Refusal('account: there is none with this id')
        self._remove_devices(account)
        self._set_recovery_key(account, None)

    # --- joining ---

    @command
    def invite(self, key: Peer, note: str = '', days: u16 = 7) -> u64:
        """Lets the key with this peer id create one account. Answers when that expires."""
        inviter = self._inviter()
        if inviter != _OPERATOR and not self.may_invite(inviter):
            raise Refusal('invite: this account may not invite; ask somebody who may, or the operator')
        if not 1 <= days <= self.max_invitation_days:
            raise Refusal(f'days: give 1 to {self.max_invitation_days}')
        most = _OPERATOR_INVITATIONS_MAX if inviter == _OPERATOR else self.max_invitations
        if len(self._grants_of(inviter, Purpose.INVITATION)) >= most:
            advice = ', or after a handover send withdraw_former_invitations' if inviter == _OPERATOR else ''
            raise Refusal(f'invite: you have {most} unused invitations; withdraw one first{advice}')
        return self._add_grant(GrantId(Purpose.INVITATION, key), inviter, days * _DAY_MS, _checked('note', note, least=0))

    @command
    def withdraw_invitation(self, key: Peer) -> None:
        """Ends an unused invitation of your account. The operator can end any."""
        inviter, which = self._inviter(), GrantId(Purpose.INVITATION, key)
        grant = self.account_grants.get(which)
        if grant is None or inviter not in (grant.account, _OPERATOR):
            raise Refusal('invitation: you have no unused one with this key; it may have been used')
        self._put_grant(which, None)

    @command
    def withdraw_former_invitations(self) -> u16:
        """For the operator: ends up to 32 unused invitations that earlier operator keys made. Answers how many are left."""
        if not self.from_operator:
            raise Refusal('operator: only the operator may do that; send it with the operator key')
        former = [which for which in self._grants_of(_OPERATOR) if self.account_grants[which].made_by != self.sender]
        for which in former[:_ENDED_AT_ONCE]:
            self._put_grant(which, None)
        return len(former[_ENDED_AT_ONCE:])

    @query
    def my_invitations(self) -> list[Invitation]:
        """The unused invitations of your account, or those that you have made as the operator."""
        # A query is not told whether its caller is the operator.
        own = [which for which in self._grants_of(_OPERATOR) if self.account_grants[which].made_by == self.caller]
        if not own and (account := self.account_of(self.caller)):
            own = self._grants_of(account, Purpose.INVITATION)
        return [self._invitation(which) for which in own]

    @command
    def use_invitation(self, device: Peer) -> None:
        """Sent with an invitation's key: names the device that may join."""
        self._name_device(Purpose.INVITATION, device)

    @command
    def join(self, name: str, device_name: str, invitation: Optional[Peer] = None) -> Id:
        """Creates an account with the sender as its device. `invitation` is the peer id that has named the sender."""
        used = None
        if invitation is not None:
            which = GrantId(Purpose.INVITATION, invitation)
            self._grant_for_sender(which)
            used = self._invitation(which)
            if used.invited_by is not None and not self.may_invite(used.invited_by):
                raise Refusal('invitation: its maker may no longer invite; ask somebody else for a new one')
            self._put_grant(which, None)
        elif not self.may_join():
            raise Refusal('invitation: you need one to join; ask a member or the operator')
        if len(self.accounts) >= self.max_accounts:
            raise Refusal(f'full: there are {self.max_accounts} accounts; ask the operator to raise max_accounts')
        # No record is ever deleted, so the count is unique. A key in the hash would let anybody confirm a guess of it.
        account = _crypto.blake3(f'coalition.account.v1 {len(self.accounts)} {self.time_ms}'.encode()).hex()
        self.accounts[account] = Account(_checked('name', name), invitation)
        self._add_device(account, device_name)
        self.on_join(account, name, used)
        return account

    # --- devices ---

    @query
    def my_account(self) -> Optional[Profile]:
        """The caller's account with its devices, if it has one."""
        account = self.account_of(self.caller)
        if account is None:
            return None
        links, new_keys = (tuple(self._pending(which) for which in self._grants_of(account, purpose))
                           for purpose in (Purpose.LINK, Purpose.NEW_RECOVERY_KEY))
        waiting = [new for new in new_keys if self.account_grants[GrantId(Purpose.NEW_RECOVERY_KEY, new.key)].confirmed]
        return Profile(account, self.accounts[account], bool(self.may_invite(account)), links, waiting[0] if waiting else None)

    @query
    def my_offers(self) -> Offers:
        """What the caller can do as an invitation, a device link or a recovery key."""
        return Offers(self._offer(Purpose.INVITATION), self._offer(Purpose.LINK), self._offer(Purpose.NEW_RECOVERY_KEY),
                      self._use_of(self.caller).recovers)

    @command
    def link_device(self, key: Peer) -> u64:
        """Lets the key with this peer id add one device to your account. Answers when that expires."""
        links = self._grants_of(self.account, Purpose.LINK)
        if len(links) >= _LINKS_MAX:
            self._put_grant(min(links, key=lambda which: self.account_grants[which].until_ms), None)
        return self._add_grant(GrantId(Purpose.LINK, key), self.account, self.link_ms)

    @command
    def withdraw_link(self, key: Peer) -> None:
        """Ends an unused device link of your account."""
        which = GrantId(Purpose.LINK, key)
        if which not in self._grants_of(self.account, Purpose.LINK):
            raise Refusal('link: you have no unused one with this key; see whether it has added a device')
        self._put_grant(which, None)

    @command
    def use_link(self, device: Peer) -> None:
        """Sent with a device link's key: names the device that may accept it."""
        self._name_device(Purpose.LINK, device)

    @command
    def accept_link(self, link: Peer, account: Id, device_name: str) -> None:
        """Adds the sender to that account. `link` is the peer id that has named the sender."""
        which = GrantId(Purpose.LINK, link)
        # Whoever reads the log can register an expired link's key again, for an account of their own.
        if self._grant_for_sender(which).account != account:
            raise Refusal(_ENDED[Purpose.LINK])
        self._put_grant(which, None)
        self._add_device(account, device_name)

    @command
    def remove_device(self, key: Peer) -> None:
        """Removes a device of your account, with the links, invitations and new recovery key that it has made."""
        account = self.account
        record = self.accounts[account]
        if self.account_of(key) != account:
            raise Refusal('device: your account has none with this key; list its devices again')
        if len(record.devices) == 1 and record.recovery_key is None:
            raise Refusal('device: it is the only way into the account; add another or a recovery key first')
        for which in self._grants_of(account):
            if self.account_grants[which].made_by == key:
                self._put_grant(which, None)
        self.accounts[account] = replace(record, devices=tuple(device for device in record.devices if device.key != key))
        self._change_use(key, device_of=None)

    # --- recovery ---

    @command
    def propose_recovery_key(self, key: Peer) -> None:
        """Names your account's next recovery key by its peer id. That key must then confirm."""
        self.cancel_recovery_key()
        self._add_grant(GrantId(Purpose.NEW_RECOVERY_KEY, key), self.account, self.link_ms)

    @command
    def confirm_recovery_key(self, account: Id) -> None:
        """Sent with the proposed key. An account's first works at once; a later one waits, so that a thief cannot replace it."""
        which, use = GrantId(Purpose.NEW_RECOVERY_KEY, self.sender), self._use_of(self.sender)
        grant = self._grant(which)
        if grant.account != account:
            raise Refusal(_ENDED[which.purpose])
        if use.device_of is not None or use.recovers is not None:
            raise Refusal('recovery_key: this key is a device or a recovery key already; make a new one')
        if self.accounts[account].recovery_key is None:
            self._set_recovery_key(account, self.sender)
        elif not grant.confirmed:
            self._put_grant(which, replace(grant, confirmed=True, until_ms=self.time_ms + self.recovery_wait_ms))

    @command
    def approve_recovery_key(self, key: Peer) -> None:
        """Sent with the present recovery key: the confirmed key with this peer id replaces it at once."""
        account, grant = self._recovered_account(), self._grant(GrantId(Purpose.NEW_RECOVERY_KEY, key))
        if grant.account != account or not grant.confirmed:
            raise Refusal('recovery_key: that key is not waiting to replace this one; propose and confirm it first')
        self._set_recovery_key(account, key)

    @command
    def cancel_recovery_key(self) -> None:
        """Stops the replacement of your account's recovery key."""
        for which in self._grants_of(self.account, Purpose.NEW_RECOVERY_KEY):
            self._put_grant(which, None)

    @command
    def use_recovery_key(self, device: Peer) -> Id:
        """Sent with a recovery key: names the device that may recover. Answers the account."""
        account = self._recovered_account()
        self._put_grant(GrantId(Purpose.RECOVERY, self.sender), Grant(account, self.sender, self.time_ms + self.link_ms, device=device))
        return account

    @command
    def recover(self, account: Id, device_name: str, keep_others: bool = False) -> None:
        """Adds the sender, which the recovery key has named, to that account. It removes all other devices, links and invitations."""
        begun = self._grants_of(account, Purpose.RECOVERY)
        if not begun or self.account_grants[begun[0]].device != self.sender:  # one text, so that a stranger learns nothing
            raise Refusal(_ENDED[Purpose.RECOVERY])
        self._grant(begun[0])
        if keep_others:
            for which in begun + self._grants_of(account, Purpose.NEW_RECOVERY_KEY):
                self._put_grant(which, None)
        else:
            self._remove_devices(account)
        if self.account_of(self.sender) != account:
            self._add_device(account, device_name)

    # --- keys and devices ---

    def _use_of(self, key: str) -> KeyUse:
        return self.account_keys.get(key) or KeyUse()

    def _change_use(self, key: str, **fields: Any) -> None:
        use = replace(self._use_of(key), **fields)
        if use == KeyUse():
            del self.account_keys[key]
        else:
            self.account_keys[key] = use

    def _inviter(self) -> str:
        return _OPERATOR if self.from_operator else self.account

    def _recovered_account(self) -> str:
        account = self._use_of(self.sender).recovers
        if account is None:
            raise Refusal('recovery_key: this key recovers no account; it may have been replaced, or still be waiting')
        return account

    def _add_device(self, account: str, name: str) -> None:
        """Only ever the sender: its command is its consent."""
        record, use = self.accounts[account], self._use_of(self.sender)
        if use.device_of is not None:
            raise Refusal('device: it already belongs to an account; remove it there first')
        waiting = self.account_grants.get(GrantId(Purpose.NEW_RECOVERY_KEY, self.sender))
        if use.recovers is not None or waiting is not None and waiting.confirmed:
            raise Refusal('device: a recovery key cannot be a device; use a new key')
        if len(record.devices) >= self.max_devices:
            raise Refusal(f'device: the account has {self.max_devices}; remove one first')
        device = Device(self.sender, _checked('device_name', name), self.time_ms)
        self.accounts[account] = replace(record, devices=(*record.devices, device))
        self._change_use(self.sender, device_of=account)

    def _remove_devices(self, account: str) -> None:
        record = self.accounts[account]
        for which in self._grants_of(account):
            self._put_grant(which, None)
        for device in record.devices:
            self._change_use(device.key, device_of=None)
        self.accounts[account] = replace(record, devices=())

    def _set_recovery_key(self, account: str, key: Optional[str]) -> None:
        record = self.accounts[account]
        for which in self._grants_of(account, Purpose.RECOVERY) + self._grants_of(account, Purpose.NEW_RECOVERY_KEY):
            self._put_grant(which, None)
        if record.recovery_key is not None:
            self._change_use(record.recovery_key, recovers=None)
        if key is not None:
            self._change_use(key, recovers=account)
        self.accounts[account] = replace(record, recovery_key=key, recovery_key_ms=self.time_ms)

    # --- grants ---

    def _grants_of(self, account: str, *purpose: Purpose) -> list[GrantId]:
        return list(self.account_grants_by_owner.find((account, *purpose)))

    def _grant(self, which: GrantId) -> Grant:
        grant = self.account_grants.get(which)
        if grant is None or grant.until_ms <= self.time_ms:  # the timer may be behind
            raise Refusal(_ENDED[which.purpose])
        return grant

    def _grant_for_sender(self, which: GrantId) -> Grant:
        grant = self._grant(which)
        if grant.device != self.sender:
            raise Refusal('device: the link has not named this one; somebody else may be using it, so open it again')
        return grant

    def _add_grant(self, which: GrantId, account: str, lifetime_ms: int, note: str = '') -> int:
        if which in self.account_grants:
            raise Refusal('key: it is in use; make a new one')
        self._put_grant(which, Grant(account, self.sender, self.time_ms + lifetime_ms, note))
        return self.time_ms + lifetime_ms

    def _name_device(self, purpose: Purpose, device: str) -> None:
        """It replaces an earlier name, so an attempt that was interrupted blocks nothing."""
        which = GrantId(purpose, self.sender)
        grant = self._grant(which)
        if device == self.sender:
            raise Refusal("device: whoever made the link knows this key; name a key of the device's own")
        self._put_grant(which, replace(grant, device=device))

    def _put_grant(self, which: GrantId, grant: Optional[Grant]) -> None:
        """The only writer of account_grants. None deletes."""
        for entry, step in (grant, 1), (self.account_grants.get(which), -1):
            for key in (which.key, entry.device) if entry else ():
                if key is not None:
                    self._change_use(key, n_grants=self._use_of(key).n_grants + step)
        if grant is None:
            del self.account_grants[which]
        else:
            self.account_grants[which] = grant
            self._set_expiry_timer()

    def _set_expiry_timer(self) -> None:
        for until_ms, _ in self.account_grants_by_time.range(limit=1):
            self.set_timer(_TIMER, until_ms)

    def _expire_grants(self) -> None:
        for _ in range(_ENDED_AT_ONCE):
            due = next(self.account_grants_by_time.range(stop=self.time_ms + 1, limit=1), None)
            if due is None:
                break
            grant = self.account_grants[due[1]]
            if grant.confirmed:
                self._set_recovery_key(grant.account, due[1].key)
            else:
                self._put_grant(due[1], None)
        self._set_expiry_timer()

    # --- answers ---

    def _invitation(self, which: GrantId) -> Invitation:
        grant = self.account_grants[which]
        return Invitation(which.key, grant.note, None if grant.account == _OPERATOR else grant.account, grant.until_ms)

    def _pending(self, which: GrantId) -> Pending:
        grant = self.account_grants[which]
        maker = next(device for device in self.accounts[grant.account].devices if device.key == grant.made_by)
        return Pending(which.key, maker.name, grant.until_ms)

    def _offer(self, purpose: Purpose) -> Optional[Offer]:
        which = GrantId(purpose, self.caller)
        grant = self.account_grants.get(which)
        if grant is None or grant.until_ms <= self.time_ms:
            return None
        if grant.account == _OPERATOR:
            return Offer(None, '', '', grant.until_ms, grant.device)
        device_name = '' if purpose is Purpose.INVITATION else self._pending(which).device_name  # a guest learns no device
        return Offer(grant.account, self.accounts[grant.account].name, device_name, grant.until_ms, grant.device)


_HOOKS = ('may_invite', 'may_join', 'on_join')
_STATE = tuple(name for name in Accounts.__annotations__ if name not in vars(Accounts))
_METHODS = tuple(name for name, member in vars(Accounts).items()
                 if (callable(member) or isinstance(member, property)) and name not in _HOOKS and not name.startswith('__'))


def _prepare(cls: type[Accounts]) -> None:
    """Completes an author's class before Organism reads it."""
    for owner in cls.__mro__:
        names = {*vars(owner), *getattr(owner, '__annotations__', ())} if owner is not Accounts else set()
        for name in sorted(names.intersection(_STATE + _METHODS)):
            raise TypeError(f'{owner.__name__}.{name}: Accounts uses this name; choose another')
    for name in _HOOKS:
        if getattr(cls, name) is getattr(Accounts, name) and any(name in vars(o) for o in cls.__mro__ if o is not Accounts):
            raise TypeError(f'{cls.__name__}: Accounts hides the {name}() of a later base class; put that class first')
    _check_synchronous(cls.on_timer, f'{cls.__name__}.on_timer')
    type.__setattr__(cls, 'on_timer', _with_expiry(cls.on_timer))
    type.__setattr__(cls, '_mixed_in_since', MappingProxyType(dict.fromkeys(_STATE + _METHODS, cls.accounts_since)))
    add_own_queries(cls, cls.accounts_since)
