"""A token whose owners sign allowances offline: python3 permits.py up permits.toml --dir run

Anybody can submit a permit. Its nonce prevents a replay, and its signature is valid only for this deployment's id.
Committees with the same file share that id, so change the name in permits.toml before you rely on it.
To cancel a permit, submit another with the same nonce. A permit replaces the allowance, which the spender may use first.
Revision 1 lets a permit expire. Earlier permits stay valid, because a field that is None is not signed.
Nothing limits the size of the maps, so give a real token an `acl`.

A client signs and submits one like this:

    token = agent.bind_file('run', 'permits')
    permit = Permit(alice, bob, amount=10, nonce=token.call('show', owner=alice)['nonce'])
    token.call('approve', permit=permit, signature=crypto.sign(read_key('alice.key'), token.deployment, permit))
"""
from dataclasses import dataclass, replace
from typing import Annotated, Optional

from coalition import crypto
from coalition.organism import AddedIn, Map, Organism, Peer, Refusal, command, query, u64


@dataclass(frozen=True)
class Account:
    balance: u64 = 0
    nonce: u64 = 0  # of the owner's next permit


@dataclass(frozen=True)
class Permit:
    owner: Peer
    spender: Peer
    amount: u64
    nonce: u64
    expires_ms: Annotated[Optional[u64], AddedIn(1)] = None


@dataclass(frozen=True)
class Parties:
    owner: Peer
    spender: Peer


class Permits(Organism, revision=1):
    """A token with signed allowances."""

    accounts: Map[Peer, Account]
    allowances: Map[Parties, u64]

    @command
    def mint(self, to: Peer, amount: u64) -> None:
        if not self.from_operator:
            raise Refusal('operator: only the operator may mint')
        self.add_to_balance(to, amount)

    @command
    def approve(self, permit: Permit, signature: bytes) -> None:
        if not crypto.verify(permit.owner, self.deployment, permit, signature):
            raise Refusal('signature: the owner has not signed this permit for this token')
        # This needs no test of self.revision: before revision 1, no command can set the field.
        if permit.expires_ms is not None and permit.expires_ms <= self.time_ms:
            raise Refusal('expired: the permit is too old')
        account = self.show(permit.owner)
        if permit.nonce != account.nonce:
            raise Refusal(f'nonce: the next one is {account.nonce}')
        self.accounts[permit.owner] = replace(account, nonce=account.nonce + 1)
        self.allowances[Parties(permit.owner, permit.spender)] = permit.amount

    @command
    def transfer(self, owner: Peer, to: Peer, amount: u64) -> None:
        if amount == 0:  # it would need neither an allowance nor a balance
            raise Refusal('amount: it must be positive')
        if self.sender != owner:
            parties = Parties(owner, self.sender)
            left = self.allowances.pop(parties, 0) - amount
            if left < 0:
                raise Refusal('allowance: it is too small')  # a refusal undoes the changes so far
            if left > 0:
                self.allowances[parties] = left
        self.add_to_balance(owner, -amount)
        self.add_to_balance(to, amount)

    @query
    def show(self, owner: Peer) -> Account:
        return self.accounts.get(owner, Account())

    def add_to_balance(self, owner: Peer, amount: int) -> None:
        account = self.show(owner)
        if not 0 <= account.balance + amount < 2**64:
            raise Refusal('balance: it would be negative or too large')
        self.accounts[owner] = replace(account, balance=account.balance + amount)


if __name__ == '__main__':
    Permits.main()
