"""The rules of examples/club/club.py, in this process."""
import random
import sys
import uuid
from collections.abc import Callable

from club import Club
from coalition.organism import Refusal, Replica
from tap import play


def join(replica: Replica[Club], name: str, shown: str = '') -> str:
    invitation = replica.peer(f'for {name}')
    replica.client('operator').invite(invitation)
    replica.client(f'for {name}').use_invitation(replica.peer(name))
    return replica.client(name).join(shown or name, 'phone', invitation)


def refused(words: str, request: Callable[..., object], *arguments: object) -> None:
    try:
        request(*arguments)
    except Refusal as refusal:
        assert words in str(refusal), refusal
    else:
        raise AssertionError(f'not refused: {arguments}')


def splitting() -> None:
    """shares differ by at most a cent, and the balances add up to 0"""
    replica, dice = Replica(Club), random.Random(1)
    ids = {name: join(replica, name) for name in 'abcde'}
    for _ in range(100):
        payer, cents, among = dice.choice('abcde'), dice.randint(1, 999), dice.sample(list(ids.values()), dice.randint(1, 5))
        before = dict(replica.client().balances)
        replica.client(payer).spend('tea', cents, tuple(among), uuid.uuid4())
        before[ids[payer]] += cents
        shares = {account: before[account] - after for account, after in replica.client().balances.items()}
        assert all(share - cents // len(among) in (0, 1) if account in among else share == 0 for account, share in shares.items()), shares
        assert sum(replica.client().balances.values()) == 0


def refusals() -> None:
    """strangers, wrong amounts and members, a taken name and a second settlement are refused"""
    replica, ref = Replica(Club), uuid.uuid4()
    a, b = join(replica, 'ann'), join(replica, 'bob')
    ann, bob, stranger = (replica.client(name) for name in ('ann', 'bob', 'stranger'))
    refused('already has this name', join, replica, 'eve', ' ann ')
    refused('account', stranger.spend, 'tea', 1, (a,), ref)
    refused('account', stranger.write_note, 'mine')
    refused('Shorten', ann.write_note, 'x' * 2001)
    refused('what it was for', ann.spend, 'x' * 81, 1, (a,), ref)
    for cents in 0, 10 ** 8:
        refused('amount', ann.spend, 'tea', cents, (a,), ref)
    for among in (), (b, b), ('00' * 32,):
        refused('members', ann.spend, 'tea', 1, among, ref)
    ann.spend('tea', 10, (a, b), ref)
    refused('more than you owe', bob.settle, a, 6, ref)
    bob.settle(a, 5, ref)
    refused('more than you owe', bob.settle, a, 5, ref)
    assert dict(ann.balances) == {a: 0, b: 0}


if __name__ == '__main__':
    sys.exit(play([splitting, refusals]))
