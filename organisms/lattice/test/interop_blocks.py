#!/usr/bin/env python3
"""geth's engine_newPayload judges a lattice's blocks. This script plays the beacon node, its validators and a relay.

  interop_blocks.py PROGRAM [CASE...]

Speaks TAP. A slot that the lattice loses to a busy machine stays empty; every block that it delivers must be valid.
The variables BLOCKS and SLOT_SECONDS shorten a run.
"""
import contextlib
import http.server
import json
import os
import queue
import re
import secrets
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from evm_bed import ETHER, words
from geth_bed import DEPOSIT_CONTRACT, GAS_LIMIT, GWEI, Geth
from service_bed import Running
from stock import Script, outside
from tap import free_port, note, play, until
from trial import SlotLost, Trial, fresh_address, payments, slot_seconds

BLOCKS, SLOTS_MAX = int(os.environ.get('BLOCKS', 32)), 96
SLOT_S = int(os.environ.get('SLOT_SECONDS', 0)) or slot_seconds(4)
GENESIS_FORK, FULU_FORK, VALIDATORS_ROOT = '0x10000910', '0x70000910', '0x' + '5a' * 32
JSON, SSZ = 'application/json', 'application/octet-stream'
VALIDATORS, EPOCH = 3, 8
PROPOSER, DELEGATED, BUNDLER, FIRST_USER = range(4)  # wallets
CREATOR, RANDOM, FEIGNER, STAKER = (fresh_address() for _ in range(4))
DEPOSIT_EVENT = '649bbc62d0e31342afea4e5cd82d4049e7e1ee912fc0889aa790803be39038c5'
CODES = {CREATOR: '0x5f5f5ff000', DELEGATED: '0xef0100' + CREATOR[2:],
         RANDOM: '0x44600557fe5b00',  # fails if PREVRANDAO is 0
         FEIGNER: f'0x66{b"lattice".hex()}3b156015575f5f5f5f34415af15b00',  # pays the coinbase only where atelier's probe is
         DEPOSIT_CONTRACT: f'0x365f5f377f{DEPOSIT_EVENT}365fa100'}  # logs its input as a deposit
WITHDRAWAL_REQUESTS = '0x00000961Ef480Eb55e80D19ad83579A64c007002'
CONSOLIDATION_REQUESTS = '0x0000BBdDc7CE488642fb579F8B00f3a590007251'
NUMBERS = 'block_number gas_limit gas_used timestamp base_fee_per_gas blob_gas_used excess_blob_gas index validator_index amount'.split()


def random_hex(n):
    return '0x' + secrets.token_hex(n)


def deposit_log():
    """Its two numbers are small enough for JavaScript."""
    fields = [secrets.token_hex(n) + '0000' * (n == 6) for n in (48, 32, 6, 96, 6)]
    return '0x' + words(160, 256, 320, 384, 512) + ''.join(words(len(f) // 2) + f + '0' * (-len(f) % 64) for f in fields)


def for_engine(value, key=''):
    if isinstance(value, dict):
        return {re.sub('_(.)', lambda m: m[1].upper(), k): for_engine(v, k) for k, v in value.items()}
    if isinstance(value, list):
        return [for_engine(v) for v in value]
    return hex(int(value)) if key in NUMBERS else value.lower()  # Lodestar writes addresses with a checksum


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers['Content-Length'] or 0))
        with contextlib.suppress(ConnectionError):
            if self.path == '/eth/v1/events?topics=payload_attributes':
                return self.stream()
            status, answer = self.server.script.answer(self.path, json.loads(body or 'null'), self.headers)
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

    do_POST = do_GET

    def stream(self):
        """It ends after a few events, as a beacon node's does when that restarts."""
        script, events = self.server.script, queue.Queue()
        script.listeners.append(events)
        self.send_response(200)
        self.end_headers()
        for event in (script.event, *[None] * 5):
            self.wfile.write(b':\r\n\r\nevent: payload_attributes\r\ndata: %s\r\n\r\n' % json.dumps(event or events.get()).encode())

    def log_request(self, *_):
        pass


class Beacon(contextlib.ExitStack):
    """A chain with a lattice. A subclass takes the block of a slot in its own way."""
    amsterdam, blocks, spoilers = False, BLOCKS, ('gas', 'error', 'underpaid')

    def __enter__(self):
        with contextlib.ExitStack() as guard:
            guard.push(self)
            self.open()
            guard.pop_all()
        return self

    def open(self):
        self.listeners, self.event, self.genesis, self.taken = [], None, int(time.time()), {}
        self.js = self.enter_context(Script('signer', Path(__file__).with_name('proposer.js'), outside('lodestar-types'),
                                            GENESIS_FORK, FULU_FORK, VALIDATORS_ROOT))
        self.keys, self.payees = [self.js('key', i) for i in range(VALIDATORS)], [fresh_address() for _ in range(VALIDATORS)]
        self.spec = {**self.js('preset'), 'SECONDS_PER_SLOT': str(SLOT_S), 'SLOTS_PER_EPOCH': str(EPOCH),
                     'GENESIS_FORK_VERSION': GENESIS_FORK, 'FULU_FORK_VERSION': FULU_FORK, 'FULU_FORK_EPOCH': '0'}
        self.registrations = [self.js('register', i, {'fee_recipient': self.payees[i], 'gas_limit': str(GAS_LIMIT),
                                                      'timestamp': str(self.genesis), 'pubkey': self.keys[i]}) for i in range(VALIDATORS)]
        server = self.enter_context(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
        server.script, self.url = self, f'http://127.0.0.1:{server.server_port}'
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.callback(server.shutdown)
        folder = self.enter_context(tempfile.TemporaryDirectory(prefix='coalition-lattice-'))
        self.chain = Geth('--no-mining', '--accounts', FIRST_USER + SLOTS_MAX, amsterdam=self.amsterdam, codes=CODES)
        self.trial = self.enter_context(Trial(folder, '--beacon', self.url, *self.options(), chain=self.chain))
        self.prepare()
        self.trial.watch(self.enter_context(Running(folder, self.trial.file, '--http')))
        self.users = self.enter_context(ThreadPoolExecutor())

    def prepare(self):
        pass

    def answer(self, path, body, headers):
        if found := re.fullmatch(r'/eth/v1/validator/duties/proposer/(\d+)', path):
            slots = range(int(found[1]) * EPOCH, (int(found[1]) + 1) * EPOCH)
            return 200, {'data': [{'slot': str(s), 'validator_index': str(s % VALIDATORS), 'pubkey': self.keys[s % VALIDATORS]} for s in slots]}
        return 200, {'data': {'/eth/v1/config/spec': self.spec, '/eth/v1/beacon/genesis': {
            'genesis_time': str(self.genesis), 'genesis_validators_root': VALIDATORS_ROOT}}[path]}

    def announce(self, slot):
        self.attributes = {'timestamp': str(self.genesis + slot * SLOT_S), 'prev_randao': random_hex(32),
                           'suggested_fee_recipient': fresh_address(), 'parent_beacon_block_root': random_hex(32),
                           'withdrawals': [{'index': str(2 * slot + i), 'validator_index': '7', 'address': STAKER, 'amount': '5'} for i in (0, 1)],
                           **({'target_gas_limit': str(2 * GAS_LIMIT)} if self.amsterdam else {})}
        self.parent = self.chain.head()['hash']
        self.event = {'version': 'gloas' if self.amsterdam else 'fulu',
                      'data': {'proposal_slot': str(slot), 'parent_block_hash': self.parent, 'payload_attributes': self.attributes}}
        for events in self.listeners:
            events.put(self.event)

    def bundle(self, kind):
        def sign(wallet, ahead=0, **fields):
            nonce = self.chain.nonce(self.chain.senders[wallet], 'latest') + ahead
            return self.trial.sign(wallet, **{'nonce': nonce, 'value': '0x1', 'gas': hex(2_000_000), **fields})
        if kind == 'requests':
            return [sign(BUNDLER, to=DEPOSIT_CONTRACT, data=deposit_log()), sign(BUNDLER, 1, to=WITHDRAWAL_REQUESTS, data=random_hex(48) + f'{GWEI:016x}'),
                    sign(BUNDLER, 2, to=CONSOLIDATION_REQUESTS, data=random_hex(96))]
        if kind == 'error':  # CREATE uses up the nonce of the second
            return [sign(BUNDLER, to=self.chain.senders[DELEGATED]), sign(DELEGATED)]
        if kind == 'underpaid':
            return [sign(BUNDLER, to=FEIGNER, value=hex(ETHER))]
        return [sign(BUNDLER, gas=hex(2**24 + 1))] if kind == 'gas' else []

    def left_out(self, why):
        return float(re.search(rf'(?m)^coalition_atelier_left_out_total{{.*why="{why}".*}} (.*)', self.trial.fetch('metrics'))[1])

    def judge(self, slot, payload, requests):
        verdict = self.chain.engine(f'engine_newPayloadV{5 if self.amsterdam else 4}', payload, [],
                                    self.attributes['parent_beacon_block_root'], requests)
        assert verdict['status'] == 'VALID', (slot, verdict)
        wanted = for_engine(self.attributes)
        assert payload['parentHash'] == self.parent and all(payload[k] == wanted[k] for k in ('timestamp', 'prevRandao', 'withdrawals'))
        self.chain.set_head(payload['blockHash'])
        self.taken[slot] = payload

    def play_slot(self, slot, user, kind, missed):
        """True if the slot has a block that shows what the bundle was to show."""
        t, spoils = self.trial, kind in self.spoilers
        self.announce(slot)
        self.users.submit(t.run, 'send', t.file, t.sign(user, to=RANDOM, gas=hex(500_000)))
        txs, before = self.bundle(kind), spoils and self.left_out(kind)
        bid = self.users.submit(t.run, 'bid', t.file, '--pay', ETHER // 10, '--account', t.searcher, '--slot', slot,
                                '--rpc', self.chain.url, *(word for tx in txs for word in ('--tx', tx)))
        threading.Event().wait(self.genesis + slot * SLOT_S - time.time())
        if not (block := self.take(slot, missed)) or missed:
            return bool(block)
        self.judge(slot, *block)
        payload, requests = block
        if spoils:
            assert not set(txs) & set(payload['transactions'])
            return bid.done() and self.left_out(kind) == before + len(txs) + 1
        shown = bool(txs) and set(txs) <= set(payload['transactions'])
        assert not shown or [request[:4] for request in requests] == ['0x00', '0x01', '0x02'], requests
        return shown

    def play(self):
        wanted, first = ['requests', *self.spoilers, 'missed'], int(time.time() - self.genesis) // SLOT_S + 2
        for i in range(SLOTS_MAX):
            kind = wanted[0] if wanted else None
            if self.play_slot(first + i, FIRST_USER + i, kind, kind == 'missed'):
                wanted.pop(0)
            if not wanted and kind != 'missed' and len(self.taken) >= self.blocks and first + i in self.taken:
                break
        note(f'{len(self.taken)} of {len(self.taken)} blocks are VALID, in {i + 1} slots of {SLOT_S} s')
        assert not wanted and len(self.taken) >= self.blocks, wanted
        assert self.chain.balance(STAKER) == 10 * GWEI * len(self.taken)
        self.settle()

    def settle(self):
        """The last block with a bid and an order pays the order's refund."""
        t = self.trial
        self.chain.mine()
        for slot in sorted(self.taken, reverse=True):
            with contextlib.suppress(SlotLost):
                if (candidate := t.commit('atelier', 'candidates', slot))['bid'] and candidate['orders']:
                    break
        due = payments(t.commit('tally', 'refunds', slot))
        before = {who: self.chain.balance(who) for who in due.keys() - {t.address.lower()}}
        t.commit('tally', 'attestations', slot)
        with self.chain.deploying():
            t.ask('settle', t.file, slot, *t.on_chain)
        assert due[t.builder] == ETHER * 2 // 1000 and all(self.chain.balance(who) == was + due[who] for who, was in before.items()), due


class Builder(Beacon):
    def options(self):
        self.address, self.headers, self.waits = f'127.0.0.1:{free_port()}', {}, []
        return '--listen', self.address

    def ask(self, path, body=None, ssz=None):
        """Bytes are sent as SSZ. `ssz` names the type of an answer that is to come in SSZ."""
        is_ssz = isinstance(body, bytes)
        request = urllib.request.Request(f'http://{self.address}/eth/{path}', body if is_ssz else body and json.dumps(body).encode(),
                                         {'Content-Type': SSZ if is_ssz else JSON, 'Accept': SSZ if ssz else JSON})
        try:
            answer = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60)
        except urllib.error.HTTPError as e:
            answer = e
        with answer:
            if ssz and answer.status == 200:
                return 200, {'version': answer.headers['Eth-Consensus-Version'], 'data': self.js('fromSsz', ssz, '0x' + answer.read().hex())}
            return answer.status, json.loads(answer.read() or 'null')

    def ssz(self, name, value):
        return bytes.fromhex(self.js('toSsz', name, value)[2:])

    def register(self):
        until(lambda: self.ask('v1/builder/status')[0] == 200, 'the builder API')
        forged = {**self.registrations[0], 'message': {**self.registrations[0]['message'], 'fee_recipient': fresh_address()}}
        assert self.ask('v1/builder/validators', [forged])[0] == 400
        assert self.ask('v1/builder/validators', self.ssz('SignedValidatorRegistrationV1', self.registrations[0]))[0] == 200
        assert self.ask('v1/builder/validators', [0] * 500_001)[0] == 413
        assert self.ask('v1/builder/validators', self.registrations[1:])[0] == 200

    def answer(self, path, body, headers):
        if path.startswith('/eth/v2/beacon/blocks?'):
            self.published = headers['Eth-Consensus-Version'], body
            return 200, None
        return super().answer(path, body, headers)

    def check_refusals(self, slot, fields, bid):
        validator, other = slot % VALIDATORS, (slot + 1) % VALIDATORS
        assert self.ask(f'v1/builder/header/{slot}/{random_hex(32)}/{self.keys[validator]}')[0] == 204
        assert self.ask(f'v1/builder/header/{slot}/{self.parent}/{self.keys[other]}')[0] == 204
        for by, signed, why in ((other, bid, 'signature'), (validator, {**bid, 'header': {**bid['header'], 'gas_used': '1'}}, 'body')):
            status, answer = self.ask('v1/builder/blinded_blocks', self.js('propose', by, fields, signed)[0])
            assert status == 400 and answer['message'].startswith((why, 'slot: it is over')), answer

    def take(self, slot, missed):
        validator, in_ssz, began = slot % VALIDATORS, slot % 4 < 2, time.monotonic()
        status, answer = self.ask(f'v1/builder/header/{slot}/{self.parent}/{self.keys[validator]}', ssz=in_ssz and 'SignedBuilderBid')
        if status == 204:
            return None
        self.waits.append(time.monotonic() - began)
        bid = answer['data']['message']
        assert answer['version'] == 'fulu' and self.js('bidHolds', answer['data'])
        fields = {'slot': slot, 'proposerIndex': validator, 'parentRoot': self.attributes['parent_beacon_block_root']}
        if missed:
            self.check_refusals(slot, fields, bid)
            return bid
        blinded, header = self.js('propose', validator, fields, bid)
        status, answer = self.ask(f'v{1 + slot % 2}/builder/blinded_blocks', self.ssz('SignedBlindedBeaconBlock', blinded) if in_ssz else blinded,
                                  ssz=in_ssz and 'ExecutionPayloadAndBlobsBundle')
        if status == 400 and 'is over' in answer['message']:
            return None
        if slot % 2:
            version, contents = self.published
            whole = contents['signed_block']['message']
            assert (status, version, contents['signed_block']['signature']) == (202, 'fulu', blinded['signature'])
        else:
            assert status == 200, answer
            whole = {**blinded['message'], 'body': {**blinded['message']['body'], 'execution_payload': answer['data']['execution_payload']}}
        assert self.js('unblinds', blinded['message'], whole)
        self.headers[slot] = header, int(bid['value'])
        return for_engine(whole['body']['execution_payload']), self.js('requests', bid['execution_requests'])


class Offers(Beacon):
    amsterdam, spoilers = True, ('gas', 'error')

    def options(self):
        self.offers = {}
        return '--endpoint', self.url

    def prepare(self):
        self.trial.edit('relay', proposers=f'["{self.chain.senders[PROPOSER][2:]}"]')

    def answer(self, path, body, headers):
        if path != '/lattice/v1/blocks':
            return super().answer(path, body, headers)
        slot, payee = int(body['slot']), self.chain.senders[PROPOSER]
        self.offers[slot] = body['payload']
        if slot not in self.taken:
            return 204, None
        fields = ('slot', 'uint64'), ('candidate', 'bytes32'), ('payee', 'address')
        return 200, {'payee': payee, 'signature': self.chain.rpc('eth_signTypedData_v4', payee, {
            'domain': {'name': 'Lattice', 'version': '1', 'chainId': self.chain.chain_id}, 'primaryType': 'Ack',
            'types': {'Ack': [{'name': name, 'type': kind} for name, kind in fields]},
            'message': {'slot': slot, 'candidate': '0x' + body['candidate'], 'payee': payee}})}

    def take(self, slot, _):
        if offer := self.offers.get(slot):
            assert offer['executionPayload']['slotNumber'] == hex(slot) and int(offer['executionPayload']['gasLimit'], 16) > GAS_LIMIT
        return offer and (offer['executionPayload'], offer['executionRequests'])


class Relay(Beacon):
    """It answers each member's first two submissions with excuses, and takes the third as a bid that is not its best."""
    blocks = 5

    def options(self):
        self.submissions, self.tries, self.lock = {}, {}, threading.Lock()
        self.verify = self.enter_context(Script('signer', Path(__file__).with_name('verify_bid.js'), GENESIS_FORK))
        return '--relay', self.url.replace('//', f'//{self.keys[0]}@')

    def answer(self, path, body, headers):
        if path == '/relay/v1/builder/validators':
            now = int(time.time() - self.genesis) // SLOT_S
            return 200, [{'slot': str(s), 'entry': self.registrations[s % VALIDATORS]} for s in range(now, now + 3)]
        if found := re.fullmatch(r'/relay/v1/data/bidtraces/proposer_payload_delivered\?slot=(\d+)', path):
            return 200, [self.submissions[int(found[1])]['message']] if int(found[1]) in self.taken else []
        if path != '/relay/v1/builder/blocks':
            return super().answer(path, body, headers)
        who = int(body['message']['slot']), body['message']['builder_pubkey']
        with self.lock:
            self.tries[who] = tries = self.tries.get(who, 0) + 1
        if tries < 3:
            return (429, None) if tries == 1 else (400, {'code': 400, 'message': 'payload attributes not (yet) known'})
        self.submissions.setdefault(who[0], body)
        return 202, None

    def take(self, slot, _):
        with contextlib.suppress(AssertionError):
            until(lambda: slot in self.submissions, 'a submission', SLOT_S / 8)
        if body := self.submissions.get(slot):
            assert self.verify.ask({key: body[key] for key in ('message', 'signature')})
        return body and (for_engine(body['execution_payload']), self.js('requests', body['execution_requests']))


def osaka():
    """32 blocks of Osaka go through the builder API, and the proposer's signed header is the evidence of each"""
    with Builder() as b:
        b.register()
        b.play()
        for slot, (header, _) in b.headers.items():
            assert b.trial.commit('relay', 'accepted', slot)['signature'] == header[2:]
        assert sum(map(b.chain.balance, b.payees)) == sum(value for _, value in b.headers.values()) > 0
        note(f'a header took {1000 * sorted(b.waits)[len(b.waits) // 2]:.0f} ms in the median, and {1000 * max(b.waits):.0f} at most')


def amsterdam():
    """32 blocks of Amsterdam, with their access lists, are offered to a proposer"""
    with Offers() as b:
        b.play()


def relay():
    """a relay gets whole blocks at 0xKEY@host: again after 429 and "not (yet) known", and not after 202"""
    with Relay() as b:
        b.play()
        assert max(b.tries.values()) == 3, b.tries


sys.exit(play([case for case in (osaka, amsterdam, relay) if case.__name__ in sys.argv[2:] or not sys.argv[2:]]))
