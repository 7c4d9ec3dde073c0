#!/usr/bin/env python3
"""The settlement contract on anvil, with cheats 38 to 40. anvil signs the typed data.

  live_settlement.py PROGRAM

Speaks TAP.
"""
import re
import sys
from pathlib import Path

from evm_bed import Anvil, RpcError, words
from tap import play

BYTECODE = ''.join(re.findall(r'"(\w+)"', (Path(__file__).parents[1] / 'settlement.inc').read_text()))
TYPES = {'EIP712Domain': 'string name,string version,uint256 chainId,address verifyingContract',
         'Refund': 'uint64 slot,uint64 number,bytes32 blockHash,Payment[] payments', 'Payment': 'address to,uint256 amount'}
PAYEE, GLUTTON, HEIR = ('0x' + digits * 20 for digits in ('a1', 'a2', 'a3'))


class Settlement:
    """Two of three signers, and 1,000 wei that came in `block`."""

    def __init__(self, chain):
        self.chain, self.signers = chain, sorted(a.lower() for a in chain.senders[1:4])
        self.address = chain.deploy(BYTECODE, 64, 2, 3, *self.signers)
        self.before = chain.rpc('evm_snapshot')
        self.block = chain.send(to=self.address, value=hex(1000))
        chain.rpc('evm_mine')

    def sign(self, slot, payments, signers=None):
        typed = {
            'types': {name: [dict(zip(('type', 'name'), f.split())) for f in fields.split(',')] for name, fields in TYPES.items()},
            'domain': {'name': 'Lattice', 'version': '1', 'chainId': self.chain.chain_id, 'verifyingContract': self.address},
            'primaryType': 'Refund',
            'message': {'slot': slot, 'number': self.block['blockNumber'], 'blockHash': self.block['blockHash'],
                        'payments': [{'to': to, 'amount': amount} for to, amount in payments.items()]}}
        return [self.chain.rpc('eth_signTypedData_v4', signer, typed) for signer in signers or self.signers[:2]]

    def settle(self, slot, payments, signatures=None):
        """None, or why the contract refuses."""
        signatures = signatures or self.sign(slot, payments)
        n = len(signatures)
        data = self.chain.calldata('settle(uint64,uint64,bytes32,(address,uint256)[],bytes[])', slot, self.block['blockNumber'],
                                   self.block['blockHash'], 160, 192 + 64 * len(payments), len(payments),
                                   *(v for payment in payments.items() for v in payment), n, *(32 * n + 128 * i for i in range(n)))
        data += ''.join(words(65) + s[2:].ljust(192, '0') for s in signatures)
        try:
            self.chain.rpc('eth_call', {'to': self.address, 'data': data}, 'latest')
        except RpcError as e:
            return str(e).rpartition(': ')[2]
        self.chain.send(to=self.address, data=data)


def cheats():
    """it pays a slot of this chain once, as distinct signers say"""
    with Anvil() as chain:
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
    with Anvil('--auto-impersonate') as chain:
        s = Settlement(chain)
        chain.rpc('anvil_setCode', GLUTTON, '0xfe')
        assert s.settle(1, {GLUTTON: 300, PAYEE: 600}) is None and chain.balance(PAYEE) == 600
        assert s.settle(2, {PAYEE: 101}) == 'more than there is'
        chain.rpc('anvil_setBalance', GLUTTON, hex(10**18))
        for _ in range(2):
            chain.send(**{'from': GLUTTON}, to=s.address, data=chain.calldata('claim(address)', HEIR))
        assert chain.balance(HEIR) == 300 and chain.call(s.address, 'earned()') == [1000]


sys.exit(play([cheats, claims]))
