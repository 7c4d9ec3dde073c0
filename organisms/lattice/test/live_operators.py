#!/usr/bin/env python3
"""A lattice that its operators have changed: new signers with their contract, and ACLs.

  live_operators.py PROGRAM

Speaks TAP.
"""
import json
import re
import sys
import tempfile
from pathlib import Path

from evm_bed import ETHER
from live_bed import answered, ask
from service_bed import Running
from tap import play
from trial import Trial, fresh_address, retried, slot_seconds

SEARCHER_WALLET = 2


def redeploy(t):
    """Gives tally new signers and their contract."""
    signers = []
    for seat in sorted(Path(t.dir, 'seats').glob('*.tally.seat')):
        seat.unlink()
        signers.append(t.ask('seat', 'tally', 1, '-o', seat)['public'])
    t.edit('tally', signers=json.dumps(signers))
    contract = json.dumps(t.ask('deploy', Path(t.dir, 'tally.toml'), *t.on_chain)['settlement'])
    t.edit('tally', settlement=contract)
    assert "settlement differs from atelier's" in t.run('check', t.file)[1]
    t.edit('atelier', settlement=contract, fee_recipient=contract)
    assert t.ask('check', t.file)['problems'] == []


def build(t, refund):
    """The bundle has another's transaction, then one of the account that pays. Returns the slot."""
    bundle = [t.sign(0), t.sign(SEARCHER_WALLET)]
    order = t.ask('send', t.file, t.sign(), '--refund', refund)
    bid = t.bid(order, '--tx', bundle[0], '--tx', bundle[1])
    mined = t.block(t.candidate(order['slot']))['transactions']
    assert mined == [order['hash'], *(t.chain.rpc('web3_sha3', tx) for tx in bundle), bid['payment']], mined
    return order['slot']


def deployed():
    """the contract of `lattice deploy` pays for a block with the transactions of `bid --tx`"""
    refund = fresh_address()
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, '--slot', f'{slot_seconds(4)}s', wallets=3) as t:
        Path(t.searcher).write_text(json.loads(t.wallets.read_text())['private_keys'][SEARCHER_WALLET])
        redeploy(t)
        status, _, err = t.run('bid', t.file, '--pay', 1, '--account', t.searcher, '--tx', t.sign()[:-2])
        assert status == 2 and '--tx number 1' in err, err
        with Running(folder, t.file, '--http') as up:
            t.watch(up)
            t.start_proposer()
            slot = retried(lambda: build(t, refund))
            t.commit('tally', 'attestations', slot)
            t.ask('settle', t.file, slot, *t.on_chain)
            assert t.chain.balance(refund) == ETHER * 9 // 100


def restrict(t, mr_td):
    """Members must show quotes, and only they may read the pool."""
    members = re.findall(r'(\w{64})@', Path(t.dir, 'unseal.toml').read_text())
    for organism in 'zipnet', 'unseal', 'offer', 'atelier', 'relay', 'tally':
        acl = f'{{ require = "{"peer-tdx" if organism in ("zipnet", "offer") else "tdx"}", mr_td = "{mr_td}" }}'
        if organism == 'unseal':
            acl += f', {{ require = "peers", peers = {json.dumps(members)} }}, {{ require = "readers" }}'
        path = Path(t.dir, organism + '.toml')
        path.write_text(f'acl = [{acl}]\n' + re.sub(r'(?m)^(acl|public) = .*\n', '', path.read_text()))
    t.edit('tally')


def attested():
    """under TDX clauses, an order goes through a pool that its wallet may not read"""
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, '--slot', f'{slot_seconds(3)}s') as t:
        attest = '--attest', f'{folder}/emulator/attest.toml'
        restrict(t, ask('emulator', f'{folder}/emulator')['mr_td'])
        with Running(folder, t.file, '--http', '--tdx-emulator', f'{folder}/emulator') as up:
            t.watch(up)
            t.start_proposer()

            def order():
                slot = t.ask('send', t.file, t.sign(), *attest)['slot']
                t.commit('relay', 'accepted', slot, grace=2)
                return slot

            slot = retried(order)
            t.commit('tally', 'attestations', slot)
            assert answered('get', t.file, '-c', 'unseal', '--stream', 'pool', '-n', '1', *attest)[0] == 1
            states = [o['state'] for o in t.ask('slot', t.file, slot, *attest)['organisms']]
            assert states == ['done', 'closed', 'empty', 'done', 'done', 'done'], states


sys.exit(play([deployed, attested]))
