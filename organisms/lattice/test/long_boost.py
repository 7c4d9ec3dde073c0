#!/usr/bin/env python3
"""The policy MevBoost and `payer`, against a mock of the public relay API in front of anvil.

  long_boost.py PROGRAM

Speaks TAP. The mock also stands for a node whose simulation gives whole headers: it has anvil mine the signed calls, and
takes that block back.
"""
import contextlib
import http.server
import json
import re
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from evm_bed import ETHER, RpcError
from service_bed import Running
from stock import node_env
from tap import play
from trial import Trial, fresh_address, payments, retried, slot_seconds

SLOT_S = slot_seconds(8)
FORK_VERSION = '10000910'
PROPOSER = {'pubkey': '0x' + 'ab' * 48, 'fee_recipient': fresh_address(), 'gas_limit': '30000000', 'timestamp': '1'}
DATA = {'parent_hash': 'parentHash', 'fee_recipient': 'miner', 'state_root': 'stateRoot', 'receipts_root': 'receiptsRoot',
        'logs_bloom': 'logsBloom', 'prev_randao': 'mixHash', 'extra_data': 'extraData', 'block_hash': 'hash'}
NUMBERS = {'block_number': 'number', 'gas_limit': 'gasLimit', 'gas_used': 'gasUsed', 'timestamp': 'timestamp',
           'base_fee_per_gas': 'baseFeePerGas', 'blob_gas_used': 'blobGasUsed', 'excess_blob_gas': 'excessBlobGas'}


def rlp(value):
    if isinstance(value, int):
        value = value.to_bytes((value.bit_length() + 7) // 8, 'big')
    base, body = (0xc0, b''.join(map(rlp, value))) if isinstance(value, list) else (0x80, value)
    if base == 0x80 and len(body) == 1 and body[0] < 0x80:
        return body
    return bytes([base + len(body)] if len(body) < 56 else [base + 56, len(body)]) + body


def raw_transfer(call, chain_id):
    def numbers(names):
        return [int(call[name], 16) for name in names.split()]
    return '0x02' + rlp([chain_id, *numbers('nonce maxPriorityFeePerGas maxFeePerGas gas'), bytes.fromhex(call['to'][2:]),
                         *numbers('value'), b'', [], *numbers('v r s')]).hex()


class Relay(http.server.HTTPServer):
    def __init__(self, trial, genesis):
        super().__init__(('127.0.0.1', trial.port), Handler)
        self.chain, self.genesis, self.delivered = trial.chain, genesis, {}
        self.verifier = trial.enter_context(subprocess.Popen(
            ['node', Path(__file__).with_name('verify_bid.js'), '0x' + FORK_VERSION], env=node_env('signer'),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def is_signed(self, message, signature):
        print(json.dumps({'message': message, 'signature': signature}), file=self.verifier.stdin, flush=True)
        return json.loads(self.verifier.stdout.readline())

    def mine(self, txs, timestamp, fee_recipient, base_fee):
        self.chain.rpc('anvil_setCoinbase', fee_recipient)
        self.chain.rpc('anvil_setNextBlockBaseFeePerGas', base_fee)
        # anvil's pool does not know that the block will fund the payer.
        balance = self.chain.balance(fee_recipient)
        self.chain.rpc('anvil_setBalance', fee_recipient, hex(ETHER))
        for tx in txs:
            self.chain.rpc('eth_sendRawTransaction', tx)
        self.chain.rpc('anvil_setBalance', fee_recipient, hex(balance))
        self.chain.rpc('evm_mine', timestamp)
        return self.chain.rpc('eth_getBlockByNumber', 'latest', False)

    def simulate(self, wanted):
        o, snapshot = wanted['blockOverrides'], self.chain.rpc('evm_snapshot')
        block = self.mine([raw_transfer(call, self.chain.chain_id) for call in wanted['calls']], int(o['time'], 16),
                          o['feeRecipient'], o['baseFeePerGas'])
        block['calls'] = self.chain.rpc('eth_getBlockReceipts', block['hash'])
        self.chain.rpc('evm_revert', snapshot)
        self.chain.rpc('anvil_setNextBlockBaseFeePerGas', o['baseFeePerGas'])
        return [block]

    def node(self, request):
        if isinstance(request, list):
            return [self.node(one) for one in request]
        method, params = request['method'], request['params']
        wanted = method == 'eth_simulateV1' and params[0]['blockStateCalls'][0]
        signed = wanted and any('r' in call for call in wanted['calls'])
        return {'id': request['id'], 'result': self.simulate(wanted) if signed else self.chain.rpc(method, *params)}

    def submit(self, body):
        """Validates a block by executing it, and delivers the first of each slot."""
        trace, payload = body['message'], body['execution_payload']
        assert self.is_signed(trace, body['signature']), 'invalid signature'
        assert set(body['blobs_bundle']) == {'commitments', 'proofs', 'blobs'}
        assert set(body['execution_requests']) == {'deposits', 'withdrawals', 'consolidations'}
        assert (trace['proposer_pubkey'], trace['proposer_fee_recipient']) == (PROPOSER['pubkey'], PROPOSER['fee_recipient'])
        assert all(trace[key] == payload[key] for key in ('parent_hash', 'block_hash', 'gas_limit', 'gas_used'))
        assert trace['slot'] not in self.delivered, 'payload for this slot was already delivered'
        assert not self.is_signed({**trace, 'value': '1'}, body['signature']), 'the verifier takes anything'
        before = self.chain.balance(PROPOSER['fee_recipient'])
        block = self.mine(payload.pop('transactions'), self.genesis + SLOT_S * int(trace['slot']), payload['fee_recipient'],
                          hex(int(payload['base_fee_per_gas'])))
        assert payload == {**{key: block[name] for key, name in DATA.items()}, 'withdrawals': [],
                           **{key: str(int(block[name], 16)) for key, name in NUMBERS.items()}}, (payload, block)
        assert self.chain.balance(PROPOSER['fee_recipient']) - before == int(trace['value'])
        self.delivered[trace['slot']] = [trace]

    def answer(self, path, body):
        if path == '/relay/v1/builder/validators':
            now = int(time.time() - self.genesis) // SLOT_S
            return [{'slot': str(now + i), 'validator_index': '7', 'entry': {'message': PROPOSER}} for i in range(3)]
        if found := re.fullmatch(r'/relay/v1/data/bidtraces/proposer_payload_delivered\?slot=(\d+)', path):
            return self.delivered.get(found[1], [])
        return {'/relay/v1/builder/blocks': self.submit, '/node': self.node}[path](json.loads(body))


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            status, answer = 200, self.server.answer(self.path, self.rfile.read(int(self.headers['Content-Length'] or 0)))
        except (AssertionError, RpcError) as e:
            status, answer = 400, {'code': 400, 'message': str(e)}
            print('# the mock refuses:', e, flush=True)
        with contextlib.suppress(ConnectionError):  # a member stops asking once a majority has built
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

    do_POST = do_GET

    def log_request(self, *_):
        pass


def delivered():
    """the block pays its proposer, the relay delivers it, and tally divides the rest"""
    genesis, refund = int(time.time()), fresh_address()
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, '--slot', f'{SLOT_S}s', '--genesis', genesis) as t:
        t.callback(Relay(t, genesis).shutdown)
        account, payer = t.chain.account(folder, 'payer', 0)
        t.edit('atelier', payer='true', fee_recipient=f'"{payer[2:].lower()}"')
        t.edit('relay', policy=f'{{ mev-boost = {{ fork_version = "{FORK_VERSION}" }} }}')
        mock = f'http://127.0.0.1:{t.port}'
        for settings in Path(t.dir, 'seats').glob('*.atelier.settings.toml'):
            settings.write_text(f'rpc_url = "{mock}/node"\nrelay_url = "{mock}"\naccount = "{account}"\n')
        with Running(folder, t.file, '--http') as up:
            t.watch(up)
            candidate = retried(lambda: t.build(refund))
            slot = candidate['slot']
            assert t.commit('relay', 'accepted', slot)['proposer'] == PROPOSER['pubkey'][2:]
            assert int(candidate['value']) > ETHER * 7 // 1000 and t.chain.balance(payer) < ETHER // 10000
            t.chain.rpc('evm_mine')
            assert payments(t.commit('tally', 'refunds', slot)) == {refund: ETHER * 9 // 100, t.builder: ETHER * 2 // 1000}
            t.commit('tally', 'attestations', slot)
            t.chain.rpc('anvil_setAutomine', True)
            t.ask('settle', t.file, slot, *t.on_chain)
            assert t.chain.balance(refund) == ETHER * 9 // 100


sys.exit(play([delivered]))
