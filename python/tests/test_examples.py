"""The examples that verify signatures or have an upgrade, on one replica in this process."""
import re
import sys
import unittest
from dataclasses import dataclass, replace
from decimal import Decimal
from pathlib import Path

from coalition import crypto
from coalition.organism import Map, Organism, Peer, Refusal, Replica, command, u64

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / 'examples'))
import bank
import permits
from auction import Auction, Bid, Lot, Phase

ALICE, BOB = Replica.peer('alice'), Replica.peer('bob')
SALT = bytes(16)


@dataclass(frozen=True)
class Permit:
    """As a client of revision 0 declares it."""
    owner: Peer
    spender: Peer
    amount: u64
    nonce: u64


class KeyChanges(unittest.TestCase):
    def check_enrolment(self, client, enrolment, enrol):
        """Enrols Alice and Bob."""
        def consent(signer, name, number):
            return crypto.sign(Replica.key(signer), client.deployment, enrolment(name, number))
        for wrong in b'', consent('bob', 'Alice', 1), consent('alice', 'Bob', 2):
            self.assertRaisesRegex(Refusal, 'has not signed', enrol, ALICE, 'Alice', 1, wrong)
        enrol(ALICE, 'Alice', 1, consent('alice', 'Alice', 1))
        enrol(BOB, 'Bob', 2, consent('bob', 'Bob', 2))

    def check(self, replica, change):
        """Alice and Bob are enrolled."""
        alice, new = replica.client('alice'), Replica.peer('new')

        def consent(signer, old=ALICE, deployment=alice.deployment):
            return crypto.sign(Replica.key(signer), deployment, change(old))
        for key, wrong in ((new, b''), (new, consent('alice')), (new, consent('new', old=BOB)), (new, consent('new', deployment=bytes(32))),
                           (Replica.peer('mistyped'), consent('new')), (BOB, consent('alice'))):
            self.assertRaisesRegex(Refusal, 'has not signed', alice.change_key, key, wrong)
        for name in 'alice', 'bob':
            self.assertRaisesRegex(Refusal, 'enrolled already', alice.change_key, Replica.peer(name), consent(name))
        before = alice.users[ALICE]
        alice.change_key(new, consent('new'))
        self.assertEqual((alice.users[new], ALICE in alice.users, BOB in alice.users), (before, False, True))

    def test_the_bank_needs_the_consent_of_the_new_key(self):
        replica = Replica(bank.Bank, content=bank.Content((Replica.peer('clerk'),), Replica.peer('auditor')))
        clerk = replica.client('clerk')
        self.check_enrolment(clerk, lambda name, number: bank.Enrolment(1, number),
                             lambda key, name, number, consent: clerk.enrol(key, number, name, consent))
        clerk.deposit(1, Decimal(100))
        self.check(replica, bank.KeyChange)
        self.assertEqual(clerk.balances[Replica.peer('new')], 100)

    def test_so_does_the_club_of_the_guide(self):
        source, = re.findall(r'(?s)```python\n(.*?)```', Path(ROOT, 'docs/how-to/writers.md').read_text(encoding='utf-8'))
        names = {'__name__': __name__, 'crypto': crypto, **{x.__name__: x for x in (dataclass, Map, Organism, Refusal, command)}, 'Peer': Peer}
        exec(source, names)  # noqa: S102
        replica = Replica(names['Club'])
        operator = replica.client('operator')
        self.check_enrolment(operator, lambda name, number: names['Enrolment'](name),
                             lambda key, name, number, consent: operator.enrol(key, name, consent))
        self.check(replica, names['KeyChange'])


class Permits(unittest.TestCase):
    def setUp(self):
        self.replica = Replica(permits.Permits, revision=0)
        self.token = self.replica.client('anybody')
        self.replica.client('operator').mint(ALICE, 100)

    def sign(self, permit, signer='alice', deployment=None):
        return crypto.sign(Replica.key(signer), deployment or self.token.deployment, permit)

    def test_a_permit_counts_once_and_only_for_this_token(self):
        permit, bob = permits.Permit(ALICE, BOB, 10, 0), self.replica.client('bob')
        for wrong in self.sign(permit, 'bob'), self.sign(permit, deployment=bytes(32)), self.sign(replace(permit, amount=1)):
            self.assertRaisesRegex(Refusal, '^signature:', self.token.approve, permit, wrong)
        self.token.approve(permit, self.sign(permit))
        self.assertRaisesRegex(Refusal, '^allowance:', self.token.transfer, ALICE, BOB, 1)
        self.assertRaisesRegex(Refusal, '^amount:', self.token.transfer, ALICE, BOB, 0)
        bob.transfer(ALICE, BOB, 7)
        self.assertRaisesRegex(Refusal, '^nonce:', self.token.approve, permit, self.sign(permit))
        self.assertRaisesRegex(Refusal, '^allowance:', bob.transfer, ALICE, BOB, 4)
        bob.transfer(ALICE, BOB, 3)
        self.assertRaisesRegex(Refusal, '^balance:', bob.transfer, BOB, ALICE, 11)
        self.assertRaisesRegex(Refusal, '^operator:', bob.mint, BOB, 1)
        self.assertEqual((bob.show(ALICE).balance, bob.show(BOB).balance), (90, 10))

    def test_after_the_upgrade_permits_expire_and_old_ones_stay_valid(self):
        brief = permits.Permit(ALICE, BOB, 5, 0, expires_ms=self.token.time_ms + 1000)
        self.assertRaisesRegex(Refusal, 'do not fit', self.token.approve, brief, self.sign(brief))
        self.replica.upgrade()
        self.token.approve(brief, self.sign(brief))
        self.replica.advance(1000)
        late = replace(brief, nonce=1)
        self.assertRaisesRegex(Refusal, '^expired:', self.token.approve, late, self.sign(late))
        lasting = replace(late, expires_ms=None)
        self.assertRaisesRegex(Refusal, '^signature:', self.token.approve, lasting, self.sign(late))
        self.token.approve(lasting, self.sign(Permit(ALICE, BOB, 5, 1)))


class Auctions(unittest.TestCase):
    def setUp(self):
        self.replica = Replica(Auction, revision=0)
        self.seller = self.replica.client('operator')

    def commit(self, lot, **bids):
        for name, amount in bids.items():
            self.replica.client(name).commit(lot, crypto.digest(Bid(lot, Replica.peer(name), amount, SALT)))

    def finish(self, lot, **bids):
        self.replica.advance(1000)
        for name, amount in bids.items():
            self.replica.client(name).reveal(lot, amount, SALT)
        self.replica.advance(1000)
        return self.seller.show(lot)

    def test_only_a_bid_that_was_committed_in_time_counts(self):
        lot, alice, bob = self.seller.open(1000, 5000), self.replica.client('alice'), self.replica.client('bob')
        self.assertRaisesRegex(Refusal, '^operator:', bob.open, 1000, 1000)
        self.commit(lot, alice=7)
        bob.commit(lot, crypto.digest(Bid(lot, ALICE, 7, SALT)))
        self.assertRaisesRegex(Refusal, '^phase:', alice.reveal, lot, 7, SALT)
        self.replica.advance(1000)
        self.assertRaisesRegex(Refusal, '^phase:', self.commit, lot, bob=8)
        self.assertRaisesRegex(Refusal, '^digest:', bob.reveal, lot, 7, SALT)
        self.assertRaisesRegex(Refusal, '^digest:', alice.reveal, lot, 6, SALT)
        alice.reveal(lot, 7, SALT)
        self.replica.advance(5000)
        self.assertEqual(self.seller.show(lot), Lot(Phase.CLOSED, 5000, ALICE, 7))

    def test_an_open_lot_survives_the_upgrade_and_a_later_one_has_a_reserve(self):
        self.assertRaisesRegex(Refusal, 'do not fit', self.seller.open, 1000, 1000, reserve=10)
        lot = self.seller.open(1000, 1000)
        self.commit(lot, alice=7, bob=9)
        self.replica.upgrade()
        self.assertEqual(self.finish(lot, bob=9, alice=7), Lot(Phase.CLOSED, 1000, BOB, 9))
        for amount, result in (9, Lot(Phase.UNSOLD, 1000, reserve=10)), (10, Lot(Phase.CLOSED, 1000, BOB, 10, 10)):
            lot = self.seller.open(1000, 1000, reserve=10)
            self.commit(lot, bob=amount)
            self.assertEqual(self.finish(lot, bob=amount), result)
