"""A JSON-RPC proxy in front of anvil that fails as hosted nodes and public chains do, and mines anvil's blocks.

A seed chooses the faults. The timing of the processes differs between runs, so a seed repeats the choices but not the whole run.
Each kind of fault happens a limited number of times, so a sender that keeps trying must succeed."""
from __future__ import annotations

import contextlib
import http.client
import http.server
import json
import random
import subprocess
import threading
import time
from collections import Counter
from typing import Any, NamedTuple

from evm_bed import Anvil, RpcError
from tap import PATIENCE

GWEI = 10**9
BLOCK_SECONDS = 0.4
FINAL_DEPTH = 4
ANVIL_OPTIONS = '--accounts', '1', '--slots-in-an-epoch', str(FINAL_DEPTH // 2)
FAULTS = 'lag', '429', '502', 'lost', 'spike', 'drop', 'reorg', 'kill'
SEND = 'eth_sendRawTransaction'
BLOCK_PARAMETER = {'eth_call': 1, 'eth_estimateGas': 1, 'eth_getBalance': 1, 'eth_getCode': 1, 'eth_getTransactionCount': 1,
                   'eth_getBlockByNumber': 0}
Json = dict[str, Any]


class Sent(NamedTuple):
    """A transaction that reached the proxy."""
    hash: str
    raw: str
    max_fee: int  # wei per gas


def max_fee(raw: bytes) -> int:
    """The most that a signed transaction offers per gas. Only short numbers precede that field in its RLP list."""
    at, field = (0, 1) if raw[0] >= 0xc0 else (1, 2 if raw[0] == 1 else 3)
    at += 1 + max(0, raw[at] - 0xf7)
    for _ in range(field):
        at += 1 + max(0, raw[at] - 0x80)
    return raw[at] if raw[at] < 0x80 else int.from_bytes(raw[at + 1:at + 1 + raw[at] - 0x80], 'big')


class FaultyNode(contextlib.ExitStack):
    """It only forwards until begin() and after calm()."""

    def __init__(self, chain: Anvil, seed: int) -> None:
        super().__init__()
        self.chain = chain
        self.dice = {fault: random.Random(f'{seed} {fault}') for fault in FAULTS}
        self.left: Counter[str] = Counter()
        self.happened: Counter[str] = Counter()
        self.history: list[str] = []
        self.sent: dict[str, Sent] = {}
        self.victims: dict[str, subprocess.Popen[Any]] = {}  # by the path of the URL that each uses
        self.lock, self.closing = threading.RLock(), threading.Event()
        self.began = time.monotonic()
        self.head = self.timestamp = self.shift = self.sent_before_faults = 0
        self.lag_head = self.lag_until = self.spike_fee = self.spike_until = 0
        self.fresh: list[str] = []  # raw transactions that a reorganisation may undo
        self.fork: tuple[str, int, int] | None = None  # a snapshot, its block, and the block at which the chain returns to it
        self.link = self.enter_context(contextlib.closing(http.client.HTTPConnection('127.0.0.1', chain.port, timeout=PATIENCE)))
        self.url = f'http://127.0.0.1:{self._listen()}'

    def begin(self, without: tuple[str, ...] = ()) -> None:
        """Makes what is deployed final, takes over the mining, and turns the faults on."""
        with self.lock:
            self._rpc('evm_setAutomine', False)
            self.chain.automine = True  # its helpers must not mine
            last = self._rpc('eth_getBlockByNumber', 'latest', False)
            self.head, self.timestamp = int(last['number'], 16), int(last['timestamp'], 16)
            self._mine(FINAL_DEPTH)
            self.left.update({fault: self.dice[fault].choice((0, 1, 1, 2)) for fault in FAULTS if fault not in without})
        miner = threading.Thread(target=self._keep_mining, daemon=True)
        miner.start()
        self.callback(miner.join)
        self.callback(self.closing.set)

    def hold_until_sent(self) -> None:
        """No fault happens before the next transaction arrives."""
        self.sent_before_faults = len(self.sent) + 1

    def finalize(self) -> None:
        """Carries out a planned reorganisation, and makes all that is then mined final."""
        with self.lock:
            self._reorganise()
            self._mine(FINAL_DEPTH + 1)

    def calm(self) -> None:
        """Ends the faults, and finalizes."""
        with self.lock:
            self.left.clear()
            self.lag_until = self.spike_until = 0
            self.finalize()

    def skip(self, seconds: int) -> None:
        """Moves the chain's clock ahead."""
        with self.lock:
            self.shift += seconds
            self.finalize()

    def log(self, text: str) -> None:
        self.history.append(f'{time.monotonic() - self.began:5.1f} s, block {self.head}: {text}')

    def _happens(self, fault: str, chance: float, where: str = '') -> bool:
        if self.left[fault] <= 0 or len(self.sent) < self.sent_before_faults or self.dice[fault].random() >= chance:
            return False
        self.left[fault] -= 1
        self.happened[fault] += 1
        self.log(f'{fault} {where}')
        return True

    def _forward(self, call: Json) -> Json:
        self.link.request('POST', '/', json.dumps(call).encode(), {'Content-Type': 'application/json'})
        return dict(json.load(self.link.getresponse()))

    def _rpc(self, method: str, *params: object) -> Any:
        answer = self._forward({'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params})
        if 'error' in answer:
            raise RpcError(answer['error']['message'])
        return answer['result']

    # --- blocks ---

    def _mine(self, blocks: int = 1) -> None:
        for _ in range(blocks):
            self._rpc('anvil_setNextBlockBaseFeePerGas', hex(self.spike_fee if self.head < self.spike_until else GWEI))
            self.timestamp = max(self.timestamp, int(time.time()) + self.shift)
            self._rpc('evm_mine', self.timestamp)
            self.head += 1
        if not self.fork:
            self.fresh.clear()

    def _reorganise(self) -> None:
        if not self.fork:
            return
        (snapshot, base, _), undone, self.fork = self.fork, list(self.fresh), None
        assert self._rpc('evm_revert', snapshot)
        depth, self.head = self.head - base, base
        self._mine(depth)
        again = self.dice['reorg'].random() < 0.5
        self.log(f'{depth} blocks are replaced, and their transactions {"return to the pool" if again else "are lost"}')
        for raw in undone if again else ():
            with contextlib.suppress(RpcError):
                self._rpc(SEND, raw)

    def _keep_mining(self) -> None:
        while not self.closing.wait(BLOCK_SECONDS):
            with self.lock:
                if self.fork and self.head >= self.fork[2]:
                    self._reorganise()
                elif self.fresh and not self.fork and self._happens('reorg', 0.4, 'is planned'):
                    self.fork = self._rpc('evm_snapshot'), self.head, self.head + self.dice['reorg'].randrange(1, FINAL_DEPTH)
                if self.fresh and self._happens('lag', 0.4):
                    self.lag_head, self.lag_until = self.head, self.head + self.dice['lag'].randint(2, FINAL_DEPTH)
                if self._happens('spike', 0.3 if self.fresh else 0.05):
                    self.spike_fee = self.dice['spike'].choice((5, 40, 5000)) * GWEI
                    self.spike_until = self.head + self.dice['spike'].randint(2, 6)
                self._mine()

    # --- requests ---

    def _answer_behind(self, call: Json) -> Json:
        """As a node behind a load balancer that has only the blocks up to lag_head."""
        method, params = call['method'], list(call.get('params') or ())
        if method == 'eth_blockNumber':
            return {'result': hex(self.lag_head)}
        if (at := BLOCK_PARAMETER.get(method)) is not None:
            block = params[at] if at < len(params) else 'latest'
            if block in ('latest', 'pending'):
                params[at:at + 1] = [hex(self.lag_head)]
            elif str(block).startswith('0x') and int(block, 16) > self.lag_head:
                return {'result': None} if at == 0 else {'error': {'code': -32000, 'message': 'header not found'}}
        if method == 'eth_getTransactionReceipt' and self.dice['lag'].random() < 0.3:
            return {'result': None}
        return self._forward({**call, 'params': params})

    def _answer_call(self, call: Json) -> Json:
        if call['method'] != SEND:
            behind = self.head < self.lag_until and self.dice['lag'].random() < 0.8
            return self._answer_behind(call) if behind else self._forward(call)
        raw = call['params'][0]
        if self._happens('drop', 0.3):
            return {'result': self.sent[raw].hash}
        self.fresh.append(raw)
        answer = self._forward(call)
        self.log(f'sent {self.sent[raw].hash[:10]} at {self.sent[raw].max_fee / GWEI:.1f} gwei {answer.get("error", "")}')
        return answer

    def _kills(self, path: str, chance: float, where: str) -> bool:
        victim = self.victims.get(path)
        if victim and victim.poll() is None and self._happens('kill', chance, f'{path} {where}'):
            victim.kill()
            return True
        return False

    def _answer(self, path: str, body: Any) -> tuple[int, str] | None:
        """A status and a body, or None to close the connection."""
        calls = body if isinstance(body, list) else [body]
        raws, method = [call['params'][0] for call in calls if call['method'] == SEND], calls[-1]['method']
        chance = 0.15 if raws else 0.03
        for raw in raws:
            self.sent[raw] = Sent(self._rpc('web3_sha3', raw), raw, max_fee(bytes.fromhex(raw[2:])))
        if self._kills(path, chance, f'before {method}'):
            return None
        if self._happens('429', chance, method):
            return 429, json.dumps({'jsonrpc': '2.0', 'id': None, 'error': {'code': -32005, 'message': 'too many requests'}})
        answers = [{'jsonrpc': '2.0', 'id': call['id'], **self._answer_call(call)} for call in calls]
        if self._kills(path, chance, f'after {method}') or self._happens('lost', chance, method):
            return None
        if self._happens('502', chance, method):
            return 502, '<html>Bad Gateway</html>'
        return 200, json.dumps(answers if isinstance(body, list) else answers[0])

    def _listen(self) -> int:
        node = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(ConnectionError, json.JSONDecodeError):  # the client was killed
                    super().handle()

            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers['Content-Length'] or 0)))
                with node.lock:
                    answer = node._answer(self.path.strip('/'), body)
                if answer:
                    status, text = answer
                    retry = 'Retry-After: 1\r\n' if status == 429 else ''
                    self.wfile.write(f'HTTP/1.1 {status} {http.HTTPStatus(status).phrase}\r\nConnection: close\r\n{retry}'
                                     f'Content-Length: {len(text)}\r\n\r\n{text}'.encode())

        server = self.enter_context(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.callback(server.shutdown)
        return server.server_port
