"""geth in the place of anvil. It runs only in a network with loopback alone (apart.py), and without discovery.

The program under test talks to geth itself. What a test asks of anvil's wallets and cheat codes is done here with
transactions and blocks; where that cannot be, the case is skipped.
"""
import argparse
import base64
import contextlib
import hmac
import json
import os
import secrets
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from evm_bed import ETHER, Chain, RpcError, post
from stock import Script, outside
from tap import Missing, free_ports, until

GWEI = 10**9
GAS_LIMIT = 60_000_000
HISTORY_S = 10_000  # without mining, a block takes a second of it, and so does not overtake a lattice's slots
ZERO = '0x' + '00' * 32
DEPOSIT_CONTRACT = '0x' + '42' * 20
BLOBS = {'bpo1': {'target': 10, 'max': 15, 'baseFeeUpdateFraction': 8346193},
         'bpo2': {'target': 14, 'max': 21, 'baseFeeUpdateFraction': 11684671}}


def read_options(options):
    parser = argparse.ArgumentParser()
    parser.add_argument('--chain-id', type=int, default=31337)
    parser.add_argument('--accounts', type=int, default=10)
    parser.add_argument('--config-out')
    parser.add_argument('--no-mining', action='store_true')
    return parser.parse_known_args([str(word) for word in options])[0]


class Geth(Chain):
    """A fresh chain of Osaka or Amsterdam. The options are anvil's. codes: {address, or a sender's number: code at genesis}."""

    def __init__(self, *options, amsterdam=False, codes=None):
        if [name for _, name in socket.if_nameindex()] != ['lo']:
            raise Missing('geth runs only in a network namespace with loopback alone')
        self.program = outside('geth') / 'bin/geth'
        self.options, self.amsterdam, self.codes = read_options(options), amsterdam, codes or {}
        self.port, self.secret = free_ports(2), secrets.token_bytes(32)
        self.url, self.chain_id = f'http://127.0.0.1:{self.port}', self.options.chain_id
        self.automine, self.lock = not self.options.no_mining, threading.RLock()

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix='coalition-geth-')))
            self.wallet = stack.enter_context(Script('signer', Path(__file__).with_name('wallet.js')))
            self.senders, keys = map(list, zip(*self.wallet('make', self.options.accounts)))
            if self.options.config_out:
                Path(self.options.config_out).write_text(json.dumps({'available_accounts': self.senders, 'private_keys': keys}))
            stack.callback(self.start(folder).wait)
            stack.callback(self.process.kill)
            until(lambda: self.rpc('eth_chainId'), 'geth to listen')
            over = threading.Event()
            miner = threading.Thread(target=self.mine_pending, args=(over,), daemon=True)
            miner.start()
            stack.callback(miner.join)
            stack.callback(over.set)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def genesis(self, env):
        """geth's own for developers, which has the system contracts, at the forks of the public networks."""
        genesis = json.loads(subprocess.check_output([self.program, '--dev', 'dumpgenesis'], env=env))
        config, alloc = genesis['config'], genesis['alloc']
        del config['bogotaTime']
        config.update(chainId=self.chain_id, depositContractAddress=DEPOSIT_CONTRACT, bpo1Time=0, bpo2Time=0,
                      amsterdamTime=0 if self.amsterdam else None)
        config['blobSchedule'].update(BLOBS)
        alloc.update({sender: {'balance': hex(10_000 * ETHER)} for sender in self.senders})
        for who, code in self.codes.items():
            alloc.setdefault(self.senders[who] if isinstance(who, int) else who, {'balance': '0x0'})['code'] = code
        return {**genesis, 'gasLimit': hex(GAS_LIMIT), 'timestamp': hex(int(time.time()) - HISTORY_S)}

    def start(self, folder):
        env = {'HOME': str(folder), 'PATH': os.environ['PATH']}  # geth reads every option from variables too
        (folder / 'genesis.json').write_text(json.dumps(self.genesis(env)))
        (folder / 'jwt').write_text(self.secret.hex())
        self.process = subprocess.Popen([
            'setpriv', '--pdeathsig', 'KILL', self.program, '--datadir', folder, '--override.genesis', folder / 'genesis.json',
            '--networkid', str(self.chain_id), '--nodiscover', '--maxpeers', '0', '--nat', 'none', '--port', '0', '--ipcdisable',
            '--syncmode', 'full', '--cache', '64', '--datadir.minfreedisk', '0', '--verbosity', '1', '--miner.gasprice', '1',
            '--miner.gaslimit', str(GAS_LIMIT), '--rpc.txfeecap', '0', '--http', '--http.addr', '127.0.0.1',
            '--txpool.nolocals',  # or geth resubmits, on a timer, the transactions that rewind() dropped
            '--http.port', str(self.port), '--http.api', 'eth,web3,txpool,debug,testing', '--authrpc.addr', '127.0.0.1',
            '--authrpc.port', str(self.port + 1), '--authrpc.jwtsecret', folder / 'jwt'], env=env, stdin=subprocess.DEVNULL)
        return self.process

    def engine(self, method, *params):
        def encoded(data):
            return base64.urlsafe_b64encode(data).rstrip(b'=')
        claims = encoded(b'{"alg":"HS256","typ":"JWT"}') + b'.' + encoded(b'{"iat":%d}' % time.time())
        token = claims + b'.' + encoded(hmac.digest(self.secret, claims, 'sha256'))
        return post(self.port + 1, method, params, Authorization='Bearer ' + token.decode())

    def set_head(self, block):
        answer = self.engine('engine_forkchoiceUpdatedV3',
                             {'headBlockHash': block, 'safeBlockHash': ZERO, 'finalizedBlockHash': ZERO}, None)
        assert answer['payloadStatus']['status'] == 'VALID', answer

    # --- blocks ---

    def head(self):
        return self.rpc('eth_getBlockByNumber', 'latest', False)

    def mine(self, timestamp=0, txs=None, withdrawals=()):
        """A block of these transactions, or else of the pending ones."""
        with self.lock:
            earliest = int(self.head()['timestamp'], 16) + 1
            if not timestamp and not self.options.no_mining:
                if earliest <= time.time() + 1:  # unlike anvil's, no two blocks share a second
                    until(lambda: time.time() >= earliest, 'the next second')
                timestamp = int(time.time())
            self.rpc('testing_commitBlockV1', {
                'timestamp': hex(max(timestamp, earliest)), 'prevRandao': ZERO,
                'suggestedFeeRecipient': ZERO[:42], 'withdrawals': withdrawals, 'parentBeaconBlockRoot': ZERO,
                **({'slotNumber': '0x0'} if self.amsterdam else {})}, txs, '0x')

    def rewind(self, number):
        with self.lock:
            self.rpc('debug_setHead', number)
            until(lambda: self.nonce(self.senders[0]) == self.nonce(self.senders[0], 'latest'), 'the pool to follow')

    def mine_pending(self, over):
        while not over.wait(0.05):
            with self.lock:
                pending = self.rpc('txpool_content')['pending'] if self.automine else {}
                # The pool drops what was mined a moment after the block.
                if any(str(self.nonce(sender, 'latest')) in txs for sender, txs in pending.items()):
                    self.mine()

    @contextlib.contextmanager
    def deploying(self):
        before, self.automine = self.automine, True
        try:
            yield
        finally:
            with self.lock:
                self.automine = before

    # --- what anvil has besides ---

    def nonce(self, address, block='pending'):
        return int(self.rpc('eth_getTransactionCount', address, block), 16)

    def sign(self, tx):
        tx = {'chainId': self.chain_id, 'nonce': self.nonce(tx['from']), 'maxPriorityFeePerGas': hex(GWEI),
              'maxFeePerGas': hex(10 * GWEI), **tx}
        if 'gas' not in tx:
            call = {key: tx[key] for key in ('from', 'to', 'data', 'value') if key in tx}
            tx['gas'] = hex(int(self.rpc('eth_estimateGas', call), 16) * 5 // 4)
        return self.wallet('transaction', tx)

    def submit(self, tx):
        with self.lock:
            raw = self.sign(tx)
            sent = self.rpc('eth_sendRawTransaction', raw)
            until(lambda: self.nonce(tx['from']) > int(self.rpc('eth_getTransactionByHash', sent)['nonce'], 16), 'the pool')
            return sent

    def account(self, folder, name, wei=100 * ETHER):
        """Its key joins the wallets, so a test can send as that account."""
        path, address = super().account(folder, name, wei)
        self.wallet('add', '0x' + Path(path).read_text().strip().removeprefix('0x'))
        return path, address

    def set_balance(self, address, wei):
        """A withdrawal raises it, without running the account's code. A wallet lowers its own by a transfer."""
        more, fee = int(wei, 16) - self.balance(address), 21000 * GWEI
        if more < 0:
            self.send(**{'from': address}, to=self.senders[0], value=hex(-more - fee), gas=hex(21000), maxFeePerGas=hex(GWEI))
        else:
            self.mine(txs=[], withdrawals=[{'index': '0x0', 'validatorIndex': '0x0', 'address': address, 'amount': hex(more // GWEI)}])

    def set_code(self, address, code):
        """A wallet delegates to a contract with that code (EIP-7702)."""
        if address not in self.senders:
            raise Missing('needs anvil: geth gives code to no address of our choice')
        length = len(code) // 2 - 1
        contract = self.deploy(f'61{length:04x}80600a5f395ff3{code[2:]}')
        consent = self.wallet('authorization', address, {'address': contract, 'nonce': self.nonce(address), 'chainId': 0})
        self.send(to=self.senders[0], gas=hex(100_000), authorizationList=[consent])

    def rpc(self, method, *params):
        played = {'eth_accounts': lambda: self.senders, 'eth_signTransaction': self.sign, 'eth_sendTransaction': self.submit,
                  'eth_signTypedData_v4': lambda *args: self.wallet('typed', *args), 'evm_mine': self.mine,
                  'evm_setAutomine': lambda on: setattr(self, 'automine', on), 'anvil_setBalance': self.set_balance,
                  'anvil_setCode': self.set_code, 'anvil_impersonateAccount': lambda _: None,
                  'evm_snapshot': lambda: self.head()['number'], 'evm_revert': self.rewind}
        if method in played:
            return played[method](*params)
        if method.startswith(('anvil_', 'evm_')):
            raise Missing(f"needs anvil's {method}")
        try:
            return super().rpc(method, *params)
        except RpcError as e:
            if 'indexing is in progress' not in str(e):
                raise
            return None
