"""A beacon node for tests: it serves the light client API and signs anvil's blocks with 512 keys of its own.

A slot lasts a second, so each block has one. The checkpoint lies three periods back. Each period since has
another committee and another fork, from Capella to Fulu unless others are given.
"""
import functools
import hashlib
import http.server
import json
import pathlib
import subprocess
import threading
import urllib.parse

from stock import node_env

COMMITTEE, EPOCH, PERIOD = 512, 32, 8192
FORKS = ['capella', 'deneb', 'electra', 'fulu']
FINALITY_BLOCKS = 2  # by which the finalized block trails
PAYLOAD_GINDEX, HASH_GINDEX, GLOAS_HASH_GINDEX = 25, 812, 2856
STATE_GINDICES = {'capella': (105, 54, 55), 'deneb': (105, 54, 55), 'electra': (169, 86, 87), 'fulu': (169, 86, 87),
                  'gloas': (735, 2945, 2946)}
GLOAS_DEPTH = 11
ZERO = bytes(32)
VALIDATORS_ROOT = hashlib.sha256(b'a chain for tests').digest()


class JsonServer(http.server.ThreadingHTTPServer):
    """Serves answer(path, body) on loopback for the time of a block. None gives a 404, a tuple is (status, answer), and bytes become hex."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
            try:
                answer = self.server.answer(self.path, json.loads(body) if body else None)
                status, answer = answer if isinstance(answer, tuple) else (404 if answer is None else 200, answer)
                text = json.dumps(answer, default=lambda b: '0x' + b.hex()).encode()
                self.send_response(status)
                self.send_header('Content-Length', str(len(text)))
                self.end_headers()
                self.wfile.write(text)
            except ConnectionError:  # the client has left, or answer() plays a node that is down
                pass

        do_POST = do_GET

        def log_message(self, *_):
            pass

    request_queue_size = 64

    def __init__(self, answer):
        super().__init__(('127.0.0.1', 0), self.Handler)
        self.answer = answer
        self.url = f'http://127.0.0.1:{self.server_port}'

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def pair(left, right):
    return hashlib.sha256(left + right).digest()


def root(value):
    """SSZ's hash_tree_root of a container (dict), a vector, bytes, or a number as decimal text."""
    if isinstance(value, str):
        return int(value).to_bytes(32, 'little')
    if value == b'':  # extra_data, the only list: no chunks, and the length 0
        return pair(ZERO, ZERO)
    if isinstance(value, bytes):
        level = [value[i:i + 32].ljust(32, b'\0') for i in range(0, len(value), 32)]
    else:
        level = [root(v) for v in (value.values() if isinstance(value, dict) else value)]
    level += [ZERO] * (2**(len(level) - 1).bit_length() - len(level))
    while len(level) > 1:
        level = list(map(pair, level[::2], level[1::2]))
    return level[0]


def tree(leaves):
    """The root of a tree with these {generalized index: leaf}, and the branch of each."""
    @functools.cache
    def node(i):
        return leaves.get(i) or (root(str(i)) if i > max(leaves) else pair(node(2 * i), node(2 * i + 1)))
    return node(1), *([node((i >> up) ^ 1) for up in range(i.bit_length() - 1)] for i in leaves)


def as_deep_as_gloas(branch):
    return [ZERO] * (GLOAS_DEPTH - len(branch)) + branch


def fork_version(name):
    return bytes([3 + (FORKS + ['gloas']).index(name), 0, 0, 0x7e])


def secrets(period):
    return range(period + 1, period + 1 + COMMITTEE)


class Beacon(JsonServer):
    """Follows an Anvil. `network` is the content of its chain file; `signers` of the committee sign new heads."""

    def __init__(self, chain, forks=FORKS):
        script = pathlib.Path(__file__).with_name('beacon_signer.js')
        self.signer = subprocess.Popen(['node', script], env=node_env('chains'), text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        super().__init__(self.serve)
        self.chain, self.signers, self.lock = chain, COMMITTEE, threading.Lock()
        self.forks = forks
        self.genesis_time = int(self.block(0)['timestamp'], 16) - 3 * PERIOD - 8 * EPOCH
        self.network = {
            'preset': 'mainnet', 'genesis_validators_root': '0x' + VALIDATORS_ROOT.hex(), 'seconds_per_slot': 1,
            'forks': [{'name': name, 'version': '0x' + fork_version(name).hex(), 'epoch': i * PERIOD // EPOCH}
                      for i, name in enumerate(forks)]}
        self.checkpoint = root(self.bootstrap()['data']['header']['beacon']).hex()

    def __exit__(self, *_):
        super().__exit__()
        with self.lock:
            self.signer.communicate()

    @functools.cache
    def bls(self, secret, message=b''):
        with self.lock:
            if self.signer.stdin.closed:
                raise ConnectionError
            print(secret, message.hex(), file=self.signer.stdin, flush=True)
            return bytes.fromhex(self.signer.stdout.readline())

    @functools.cache
    def committee(self, period):
        """A period's committee, and its root."""
        keys = {'pubkeys': [self.bls(s) for s in secrets(period)], 'aggregate_pubkey': self.bls(sum(secrets(period)))}
        return keys, root(keys)

    def fork_at(self, slot):
        return self.forks[min(slot // PERIOD, len(self.forks) - 1)]

    def block(self, number):
        return self.chain.rpc('eth_getBlockByNumber', hex(number), False)

    def empty_block(self, slot):
        return {'number': '0x0', 'timestamp': hex(self.genesis_time + slot), 'hash': '0x' + root(str(slot)).hex(),
                'stateRoot': '0x' + ZERO.hex()}

    def slot(self, block):
        return int(block['timestamp'], 16) - self.genesis_time

    def header(self, block, finalized_root=ZERO, as_gloas=False):
        """A block's LightClientHeader, and the branches of finality and of both committees in its state."""
        slot = self.slot(block)
        payload = {
            'parent_hash': ZERO, 'fee_recipient': bytes(20), 'state_root': bytes.fromhex(block['stateRoot'][2:]),
            'receipts_root': ZERO, 'logs_bloom': bytes(256), 'prev_randao': ZERO,
            'block_number': str(int(block['number'], 16)), 'gas_limit': '30000000', 'gas_used': '0',
            'timestamp': str(self.genesis_time + slot), 'extra_data': b'', 'base_fee_per_gas': str(2**70),
            'block_hash': bytes.fromhex(block['hash'][2:]), 'transactions_root': ZERO, 'withdrawals_root': ZERO}
        if self.fork_at(slot) != 'capella':
            payload.update(blob_gas_used='131072', excess_blob_gas='0')
        body_root, payload_branch = tree({PAYLOAD_GINDEX: root(payload)})
        execution = {'execution': payload, 'execution_branch': payload_branch}
        if as_gloas or self.fork_at(slot) == 'gloas':
            body_root, branch = tree({GLOAS_HASH_GINDEX if self.fork_at(slot) == 'gloas' else HASH_GINDEX: payload['block_hash']})
            execution = {'execution_block_hash': payload['block_hash'], 'execution_branch': as_deep_as_gloas(branch)}
        leaves = finalized_root, self.committee(slot // PERIOD)[1], self.committee(slot // PERIOD + 1)[1]
        state_root, *branches = tree(dict(zip(STATE_GINDICES[self.fork_at(slot)], leaves)))
        beacon = {'slot': str(slot), 'proposer_index': '1', 'parent_root': ZERO, 'state_root': state_root,
                  'body_root': body_root}
        return {'beacon': beacon, **execution}, *branches

    def bootstrap(self):
        """On a chain that reaches Gloas it has that fork's form, though its header is older."""
        upgraded = 'gloas' in self.forks
        header, _, branch, _ = self.header(self.empty_block(EPOCH), as_gloas=upgraded)
        return {'version': 'gloas' if upgraded else self.forks[0],
                'data': {'header': header, 'current_sync_committee': self.committee(0)[0],
                         'current_sync_committee_branch': as_deep_as_gloas(branch) if upgraded else branch}}

    def update(self, block, finalized_block, signers=COMMITTEE, without=()):
        """A LightClientUpdate, without the members whose names begin like that."""
        slot, finalized = self.slot(block), self.header(finalized_block)[0]
        attested, finality_branch, _, next_branch = self.header(block, root(finalized['beacon']))
        domain = b'\7\0\0\0' + root([fork_version(self.fork_at(slot)), VALIDATORS_ROOT])[:28]
        signature = self.bls(sum(secrets((slot + 1) // PERIOD)[:signers]), root([attested['beacon'], domain]))
        data = {'attested_header': attested, 'finalized_header': finalized, 'finality_branch': finality_branch,
                'next_sync_committee': self.committee(slot // PERIOD + 1)[0], 'next_sync_committee_branch': next_branch,
                'sync_aggregate': {'sync_committee_bits': (2**signers - 1).to_bytes(COMMITTEE // 8, 'little'),
                                   'sync_committee_signature': signature},
                'signature_slot': str(slot + 1)}
        return {'version': self.fork_at(slot), 'data': {k: v for k, v in data.items() if not k.startswith(without)}}

    def serve(self, path, _=None):
        what, _, query = path.removeprefix('/eth/v1/beacon/light_client/').partition('?')
        if what == 'bootstrap/0x' + self.checkpoint:
            return self.bootstrap()
        head = self.chain.rpc('eth_getBlockByNumber', 'latest', False)
        if what == 'updates':
            asked = dict(urllib.parse.parse_qsl(query))
            slots = range(int(asked['start_period']) * PERIOD + 4 * EPOCH, self.slot(head), PERIOD)
            return [self.update(self.empty_block(slot), self.empty_block(slot - 2 * EPOCH))
                    for slot in slots[:int(asked['count'])]]
        without = {'finality_update': ('next',), 'optimistic_update': ('next', 'final')}.get(what)
        finalized = self.block(max(0, int(head['number'], 16) - FINALITY_BLOCKS))
        return without and self.update(head, finalized, self.signers, without)
