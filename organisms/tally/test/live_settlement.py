#!/usr/bin/env python3
"""The settlement contract and the escrow on a chain, with cheats 38 to 40. Its wallets sign the typed data.

  live_settlement.py PROGRAM

Speaks TAP.
"""
import sys
from pathlib import Path

from chain_bed import fresh_chain
from evm_bed import RpcError, committed_bytecodes, words
from tap import play

BYTECODE = committed_bytecodes(Path(__file__).parents[1] / 'settlement.inc')['LATTICE_SETTLEMENT']
ESCROW = committed_bytecodes(Path(__file__).parents[1] / 'escrow.inc')['LATTICE_ESCROW']
TYPES = {'EIP712Domain': 'string name,string version,uint256 chainId,address verifyingContract',
         'Refund': 'uint64 slot,uint64 number,bytes32 blockHash,Payment[] payments', 'Payment': 'address to,uint256 amount',
         'Release': 'uint64 slot,bytes32 refund,Credit[] credits',
         'Credit': 'bytes32 intent,address origin,uint64 originSlot,address to,uint256 amount'}
INTENT, ORIGIN = '0x' + '1d' * 32, '0x' + '0a' * 20
PAYEE, HEIR = ('0x' + digits * 20 for digits in ('a1', 'a3'))


def sign(chain, signers, name, contract, primary, message):
    typed = {'types': {t: [dict(zip(('type', 'name'), f.split())) for f in fields.split(',')] for t, fields in TYPES.items()},
             'domain': {'name': name, 'version': '1', 'chainId': chain.chain_id, 'verifyingContract': contract},
             'primaryType': primary, 'message': message}
    return [chain.rpc('eth_signTypedData_v4', signer, typed) for signer in signers]


def encoded(signatures):
    n = len(signatures)
    return words(n, *(32 * n + 128 * i for i in range(n))) + ''.join(words(65) + s[2:].ljust(192, '0') for s in signatures)


def attempt(chain, contract, data):
    """None, or why the contract refuses."""
    try:
        chain.rpc('eth_call', {'to': contract, 'data': data}, 'latest')
    except RpcError as e:
        return str(e).rpartition(': ')[2]
    chain.send(to=contract, data=data)


class Settlement:
    """Two of three signers, and 1,000 wei that came in `block`."""

    def __init__(self, chain):
        self.chain, self.signers = chain, sorted(a.lower() for a in chain.senders[1:4])
        self.address = chain.deploy(BYTECODE, 64, 2, 3, *self.signers)
        self.before = chain.rpc('evm_snapshot')
        self.block = chain.send(to=self.address, value=hex(1000))
        chain.rpc('evm_mine')

    def sign(self, slot, payments, signers=None):
        return sign(self.chain, signers or self.signers[:2], 'Lattice', self.address, 'Refund',
                    {'slot': slot, 'number': self.block['blockNumber'], 'blockHash': self.block['blockHash'],
                     'payments': [{'to': to, 'amount': amount} for to, amount in payments.items()]})

    def settle(self, slot, payments, signatures=None):
        data = self.chain.calldata('settle(uint64,uint64,bytes32,(address,uint256)[],bytes[])', slot, self.block['blockNumber'],
                                   self.block['blockHash'], 160, 192 + 64 * len(payments), len(payments),
                                   *(v for payment in payments.items() for v in payment))
        return attempt(self.chain, self.address, data + encoded(signatures or self.sign(slot, payments)))


class Escrow:
    """Behind a settlement, for two of three other signers."""

    def __init__(self, settlement):
        self.chain, self.settlement = settlement.chain, settlement
        self.signers = sorted(a.lower() for a in self.chain.senders[4:7])
        self.address = self.chain.deploy(ESCROW, settlement.address, 96, 2, 3, *self.signers)

    def sign(self, slot, credits):
        """The signatures of tally, and those of the ledger."""
        refund = '0x' + words(*self.chain.call(self.settlement.address, 'settled(uint64)', slot))
        message = {'slot': slot, 'refund': refund, 'credits': [
            {'intent': INTENT, 'origin': ORIGIN, 'originSlot': 7, 'to': to, 'amount': amount} for to, amount in credits.items()]}
        return [sign(self.chain, by.signers[:2], 'Escrow', self.address, 'Release', message) for by in (self.settlement, self)]

    def release(self, slot, credits, tally, ledger):
        parts = [words(len(credits), *(v for to, amount in credits.items() for v in (INTENT, ORIGIN, 7, to, amount))),
                 encoded(tally), encoded(ledger)]
        offsets = (128 + len(''.join(parts[:i])) // 2 for i in range(3))
        data = self.chain.calldata('release(uint64,(bytes32,address,uint64,address,uint256)[],bytes[],bytes[])', slot, *offsets)
        return attempt(self.chain, self.address, data + ''.join(parts))


def cheats():
    """it pays a slot of this chain once, as distinct signers say"""
    with fresh_chain() as chain:
        s, due = Settlement(chain), {PAYEE: 600}
        good = s.sign(1, due)
        assert s.settle(1, due, good[:1]) == 'signatures'
        assert s.settle(1, due, good[:1] * 2) == 'signer'
        assert s.settle(1, {PAYEE: 601}, good) == 'signer'
        assert s.settle(2, due, good) == 'signer'
        assert s.settle(1, due, s.sign(1, due, sorted(a.lower() for a in chain.senders[3:5]))) == 'signer'
        assert s.settle(1, due) is None and chain.balance(PAYEE) == 600
        assert s.settle(1, due) == 'settled'
        assert s.settle(2, due) == 'more than there is'
        chain.rpc('evm_revert', s.before)
        chain.send(to=s.address, value=hex(1001))
        chain.rpc('evm_mine')
        assert s.settle(1, due) == 'not of this chain'


def claims():
    """a payee that burns its gas holds up nobody, and its money waits for it"""
    with fresh_chain('--auto-impersonate') as chain:
        glutton = chain.senders[9]
        s = Settlement(chain)
        chain.rpc('anvil_setCode', glutton, '0xfe')
        assert s.settle(1, {glutton: 300, PAYEE: 600}) is None and chain.balance(PAYEE) == 600
        assert s.settle(2, {PAYEE: 101}) == 'more than there is'
        for _ in range(2):
            chain.send(**{'from': glutton}, to=s.address, data=chain.calldata('claim(address)', HEIR))
        assert chain.balance(HEIR) == 300 and chain.call(s.address, 'earned()') == [1000]


def both_sets():
    """the escrow pays a settled slot once, and only on the signatures of both tally and the ledger"""
    with fresh_chain() as chain:
        s, due = Settlement(chain), {PAYEE: 600}
        e = Escrow(s)
        assert e.release(1, due, *e.sign(1, due)) == 'not settled'
        assert s.settle(1, {e.address: 600}) is None and s.settle(2, {e.address: 400}) is None
        tally, ledger = e.sign(1, due)
        for short in [], tally[:1], tally[:1] * 2, ledger, e.sign(1, {HEIR: 600})[0], e.sign(2, due)[0]:
            assert e.release(1, due, short, ledger) == 'tally'
        for short in [], ledger[:1], ledger[:1] * 2, tally, e.sign(1, {HEIR: 600})[1], e.sign(2, due)[1]:
            assert e.release(1, due, tally, short) == 'ledger'
        assert e.release(1, due, tally, ledger) is None and chain.balance(PAYEE) == 600
        assert e.release(1, due, tally, ledger) == 'released'
        assert e.release(2, due, *e.sign(2, due)) == 'more than there is'


def escrow_defers():
    """in the escrow too, the money of a payee that burns its gas waits for it"""
    with fresh_chain('--auto-impersonate') as chain:
        glutton = chain.senders[9]
        s, due = Settlement(chain), {glutton: 300, PAYEE: 600}
        e = Escrow(s)
        chain.rpc('anvil_setCode', glutton, '0xfe')
        assert s.settle(1, {e.address: 900}) is None and s.settle(2, {e.address: 100}) is None
        assert e.release(1, due, *e.sign(1, due)) is None and chain.balance(PAYEE) == 600
        assert e.release(2, {PAYEE: 101}, *e.sign(2, {PAYEE: 101})) == 'more than there is'
        for _ in range(2):
            chain.send(**{'from': glutton}, to=e.address, data=chain.calldata('claim(address)', HEIR))
        assert chain.balance(HEIR) == 300 and chain.balance(e.address) == 100


sys.exit(play([cheats, claims, both_sets, escrow_defers]))
