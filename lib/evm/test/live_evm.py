#!/usr/bin/env python3
"""Account files, the committed bytecode, and transactions that a real node accepts.

  live_evm.py PROGRAM
"""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from chain_bed import fresh_chain
from evm_bed import CONTRACTS, Anvil
from frame import facts, refused, write
from stock import node_modules
from tap import play, until


def accounts(folder):
    """an account file is private, is never replaced, and is read as editors save it"""
    path = Path(folder, 'a.account')
    made = facts('account', 'new', str(path))
    key = path.read_text().strip()
    assert subprocess.run([sys.argv[1], 'account', 'new', path], capture_output=True).returncode != 0
    assert facts('account', 'show', str(path)) == made
    assert facts('account', 'show', write(folder, 'b', f'\ufeff0x{key.upper()} \r\n', 0o600)) == made
    refused(2, '0600', 'account', 'show', write(folder, 'c', key))
    refused(2, '64 hex digits', 'account', 'show', write(folder, 'd', '0' * 64, 0o600))


def bytecode(_):
    """the committed bytecode is that of the committed sources"""
    compiles = os.environ.get('TEST_LONG') and node_modules('evm')
    subprocess.run([CONTRACTS, '--check', *(['--all'] if compiles else [])], check=True)


def deploys(folder):
    """a node mines a transaction of a funded account, and refuses one of an empty account"""
    with fresh_chain() as chain:
        deploy = ('chronicle', 'contract', '--rpc', chain.url, '--account')
        account, address = chain.account(folder, 'rich')
        _, chain_id, contract = facts(*deploy, account)['anchor'].split(':')
        assert int(chain_id) == chain.chain_id and chain.call(contract, 'owner()') == [int(address, 16)]
        refused(1, 'nsufficient funds', *deploy, chain.account(folder, 'poor', 0)[0])
        refused(2, 'checksum', *deploy, account, '--writer', '0x' + 'aA' * 20)


def start(*words):
    return subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', sys.argv[1], *words, '--json'], stdout=subprocess.PIPE)


def shares(folder):
    """processes that share an account file take different nonces"""
    with Anvil() as chain:
        account, address = chain.account(folder, 'shared one')
        running = [start('chronicle', 'contract', '--rpc', chain.url, '--account', account, '--writer', '0x' + digit * 40)
                   for digit in '123456']
        assert len({json.loads(process.communicate()[0])['anchor'] for process in running}) == 6
        assert chain.rpc('eth_getTransactionCount', address, 'latest') == '0x6'


def cancels(folder):
    """`account follow --cancel` replaces the pending transaction of a killed command, even without its journal"""
    with Anvil('--no-mining') as chain:
        account, address = chain.account(folder, 'undecided')

        def pending():
            return [tx['to'] for txs in chain.rpc('txpool_content')['pending'].values() for tx in txs.values()]

        for nonce, file in enumerate((account, write(folder, 'copy', Path(account).read_text(), 0o600)), 1):
            deploying = start('chronicle', 'contract', '--rpc', chain.url, '--account', account)
            until(pending, 'the deployment')
            deploying.kill()
            deploying.communicate()
            cancelling = start('account', 'follow', file, '--rpc', chain.url, '--cancel')
            until(lambda: pending() == [address.lower()], 'the cancellation')
            chain.rpc('evm_mine')
            assert json.loads(cancelling.communicate()[0]) == {'nonce': nonce}


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    sys.exit(1 if play([accounts, bytecode, deploys, shares, cancels], scratch) else 0)
