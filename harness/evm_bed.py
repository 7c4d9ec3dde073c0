"""For live tests that need a chain: anvil on loopback, and solc. Without them a case is skipped."""
import contextlib
import http.client
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from live_bed import ROOT, ask
from stock import SETS, node_modules
from tap import PATIENCE, Missing, free_port, until

CONTRACTS = os.path.join(ROOT, 'tools', 'contracts')
ETHER = 10**18


class RpcError(Exception):
    """The node answered with an error, such as a revert."""


def bytecodes(source):
    """{contract: creation code in hex} of a Solidity file. It takes a few seconds."""
    node_modules('evm')
    return json.loads(subprocess.check_output([CONTRACTS, '--json', source]))


def committed_bytecodes(path):
    """{CONTRACT: creation code in hex} of a file that tools/contracts wrote."""
    macros = re.findall(r'#define (\w+)_BYTECODE([^#]*)', Path(path).read_text())
    return {name: ''.join(re.findall(r'\w+', lines)) for name, lines in macros}


def find_anvil():
    """The checkout's, or else that on PATH."""
    packaged = '@foundry-rs/anvil-*/bin/anvil'
    found = list(SETS.glob('evm/node_modules/' + packaged))
    if command := shutil.which('anvil'):
        # npm's command is a script, whose child would outlive it.
        real = Path(command).resolve()
        if script := next((folder for folder in real.parents if folder.match('@foundry-rs/anvil')), None):
            found += [*script.glob('node_modules/' + packaged), *script.parents[1].glob(packaged)]
        found.append(real)
    if not found:
        checkout = ', or run `tools/npm install evm`' if Path(CONTRACTS).exists() else ''
        raise Missing(f"anvil, Foundry's local chain, is not on PATH: install it with `npm install -g @foundry-rs/anvil`{checkout}")
    return found[0]


def words(*values):
    """ABI words in hex. A value is a number, or hex digits such as an address or a bytes32."""
    return ''.join(f'{(int(v, 16) if isinstance(v, str) else v) % 2**256:064x}' for v in values)


def post(port, method, params, **headers):
    request = json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params})
    with contextlib.closing(http.client.HTTPConnection('127.0.0.1', port, timeout=PATIENCE)) as link:
        link.request('POST', '/', request, {'Content-Type': 'application/json', **headers})
        answer = json.load(link.getresponse())
    if 'error' in answer:
        raise RpcError(answer['error']['message'])
    return answer['result']


class Chain:
    """What tests do with any node. It has a `port`, a `url`, a `chain_id`, funded `senders`, and `automine`."""

    def rpc(self, method, *params):
        return post(self.port, method, params)

    def deploying(self):
        """For the time of a block, a command that deploys gets its transactions mined. anvil mines when that command asks."""
        return contextlib.nullcontext()

    def account(self, folder, name, wei=100 * ETHER):
        """Makes a funded account file; returns its path and its address."""
        path = os.path.join(folder, name + '.account')
        address = ask('account', 'new', path)['address']
        self.rpc('anvil_setBalance', address, hex(wei))
        return path, address

    def balance(self, address):
        return int(self.rpc('eth_getBalance', address, 'latest'), 16)

    def calldata(self, signature, *args):
        return self.rpc('web3_sha3', '0x' + signature.encode().hex())[:10] + words(*args)

    def call(self, to, signature, *args, sender=None):
        """The words that a function returns, as numbers."""
        request = {'from': sender or self.senders[0], 'to': to, 'data': self.calldata(signature, *args)}
        data = self.rpc('eth_call', request, 'latest')
        return [int(data[i:i + 64], 16) for i in range(2, len(data), 64)]

    def send(self, **fields):
        """Sends a transaction of the first sender, has it mined, and returns its receipt."""
        sent = self.rpc('eth_sendTransaction', {'from': self.senders[0], **fields})
        if not self.automine:
            self.rpc('evm_mine')
        receipt = until(lambda: self.rpc('eth_getTransactionReceipt', sent), 'a receipt')
        assert receipt['status'] == '0x1', receipt
        return receipt

    def transact(self, to, signature, *args, value=0):
        return self.send(to=to, data=self.calldata(signature, *args), value=hex(value))

    def deploy(self, bytecode, *args):
        """Returns the contract's address."""
        return self.send(data='0x' + bytecode.removeprefix('0x') + words(*args))['contractAddress']


class Anvil(Chain):
    """A fresh chain for the time of a block. The options are anvil's."""

    def __init__(self, *options: str) -> None:
        self.port = free_port()
        self.url = f'http://127.0.0.1:{self.port}'
        self.automine = '--no-mining' not in options
        # setpriv ends anvil even if the test is killed.
        self.command = ['setpriv', '--pdeathsig', 'KILL', find_anvil(), '--host', '127.0.0.1', '--port', str(self.port),
                        '--quiet', *options]

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL)
        try:
            self.chain_id = int(until(lambda: self.rpc('eth_chainId'), 'anvil to listen'), 16)
            self.senders = self.rpc('eth_accounts')  # funded, and anvil signs for them
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
