"""Ten thousand validators in one committee of 3 of 4, asked through `signer http` as a validator client asks.

KEYS in the environment sets another number of keys."""
import json
import os
import resource
import selectors
import socket
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from harness import Bench, Figures, Skip
from servers import Up

THRESHOLD, SLOTS = 3, 32
CHAIN = '4b' * 32
ROOT = '0x' + CHAIN
FORK = {'fork': {'previous_version': '0x06000000', 'current_version': '0x06000000', 'epoch': '0'},
        'genesis_validators_root': ROOT}
FILE = f'''schema_version = 1
kind = "organism"
name = "validators"
[content]
type = "signer"
type_tag = "eth2-validator.v1"
scheme = "bls-aggregate-g2"
threshold = {THRESHOLD}
committee_size = 4
chain = "{CHAIN}"
'''
Duty = dict[str, Any]


def vote(epoch: int) -> Duty:
    return {'type': 'ATTESTATION', 'attestation': {
        'slot': str(SLOTS * epoch), 'index': '0', 'beacon_block_root': ROOT,
        'source': {'epoch': str(epoch - 1), 'root': ROOT}, 'target': {'epoch': str(epoch), 'root': ROOT}}}


def selection(slot: int) -> Duty:
    return {'type': 'AGGREGATION_SLOT', 'aggregation_slot': {'slot': str(slot)}}


def block(slot: int) -> Duty:
    header = dict(slot=str(slot), proposer_index='0', parent_root=ROOT, state_root=ROOT, body_root=ROOT)
    return {'type': 'BLOCK_V2', 'beacon_block': {'version': 'FULU', 'block_header': header}}


class Validators(Up):
    """The committee with its keys, and the remote signer."""

    def __init__(self, bench: Bench, count: int) -> None:
        super().__init__(bench)
        self.count, self.store, self.file = count, self.dir / 'keys', self.dir / 'validators.toml'
        self.args = (self.file,)

    def signer(self, *args: object) -> str:
        return subprocess.run([self.bench.coalition, 'signer', *map(str, args)], check=True, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True).stdout

    def start(self) -> None:
        self.store.mkdir()
        for i in range(self.count):
            (self.store / f'{i}.hex').touch(0o600)
            (self.store / f'{i}.hex').write_text('00' + os.urandom(31).hex())
        self.file.write_text(FILE)
        self.signer('import', self.file, self.store)
        super().start()
        operator, began = ('--key', self.run / 'operator.key', '--timeout', 60), time.monotonic()
        self.signer('import', self.run / self.file.name, self.store, *operator)
        self.keys = self.signer('keys', self.run).split()
        (self.dir / 'history').write_text(json.dumps({
            'metadata': {'interchange_format_version': '5', 'genesis_validators_root': ROOT},
            'data': [{'pubkey': key, 'signed_blocks': [], 'signed_attestations': []} for key in self.keys]}))
        self.signer('interchange', 'import', self.run, self.dir / 'history', *operator)
        self.import_s = time.monotonic() - began
        http = subprocess.Popen([self.bench.coalition, 'signer', 'http', str(self.run), '--listen', '127.0.0.1:0',
                                 '--deadline', '120', '--json'], stdout=subprocess.PIPE)
        self.processes.insert(0, http)
        self.port = json.loads(next(iter(http.stdout or [])))['port']
        tasks = Path(f'/proc/{self.processes[1].pid}/task').iterdir()
        self.nodes = [pid for task in tasks for pid in (task / 'children').read_text().split()]

    def cpu_ms(self) -> float:
        """Of the four nodes and the remote signer."""
        tasks = [task for pid in (*self.nodes, self.processes[0].pid) for task in Path(f'/proc/{pid}/task').iterdir()]
        return sum(int((task / 'schedstat').read_text().split()[0]) for task in tasks) / 1e6

    def node_mb(self) -> float:
        """The most that any node has held."""
        texts = [Path(f'/proc/{pid}/status').read_text() for pid in self.nodes]
        return max(int(text.partition('VmHWM:')[2].split()[0]) for text in texts) * 1024 / 1e6

    def send(self, key: str, duty: Duty) -> socket.socket:
        body, s = json.dumps({**duty, 'fork_info': FORK}), socket.create_connection(('127.0.0.1', self.port))
        s.sendall(f'POST /api/v1/eth2/sign/{key} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n'
                  f'{body}'.encode())
        return s

    def votes(self, epoch: int, slot: int) -> Figures:
        keys, cpu, began = self.keys[slot::SLOTS], self.cpu_ms(), time.monotonic()
        receive([self.send(key, vote(epoch)) for key in keys])
        return {'ms': 1000 * (time.monotonic() - began), 'cpu': (self.cpu_ms() - cpu) / len(keys), 'n': len(keys)}

    def burst(self, epoch: int) -> Figures:
        """Every key's selection proof, and a block right after the last of them is sent."""
        cpu = self.cpu_ms()
        proofs = [self.send(key, selection(SLOTS * epoch + i * SLOTS // self.count)) for i, key in enumerate(self.keys)]
        began = time.monotonic()
        receive([self.send(self.keys[-1], block(SLOTS * epoch))])
        block_ms = 1000 * (time.monotonic() - began)
        receive(proofs)
        return {'block_ms': block_ms, 'cpu': (self.cpu_ms() - cpu) / (self.count + 1)}


def receive(sockets: Sequence[socket.socket]) -> None:
    with selectors.DefaultSelector() as selector:
        for s in sockets:
            selector.register(s, selectors.EVENT_READ, s)
        while selector.get_map():
            for ready, _ in selector.select():
                with selector.unregister(ready.fileobj).data as s:
                    answer = s.recv(4096)
                if answer[9:12] != b'200':
                    raise RuntimeError(f'a duty was not signed: {answer!r}')


def rows_validators(b: Bench) -> None:
    count, us = int(os.environ.get('KEYS', 64 if b.quick else 10000)), b.run('threshold_bench')
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if most < count + 100:
        raise Skip(f'needs {count + 100} descriptors')
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    # The arithmetic alone, in ms: of one among many duties with one root, and of one with a root of its own.
    shared = (THRESHOLD * us['blst_multiply'] + us['bls_batch_item']) / 1000
    alone = (THRESHOLD * us['blst_sign'] + us['blst_verify']) / 1000
    with Validators(b, count) as v:
        epochs = range(1, b.rounds + 1)
        slots = [v.votes(1, slot) for slot in range(SLOTS)][-4 * b.rounds:]  # by then every guard has a row
        bursts = [v.burst(epoch) for epoch in epochs]
        time.sleep(b.rest / 2)
        cpu, began = v.cpu_ms(), time.monotonic()
        time.sleep(b.rest)
        rest = (v.cpu_ms() - cpu) / 10 / (time.monotonic() - began)
        b.limit(f'{count} keys, importing them and their history, s', [v.import_s], max(count, 100) * 120 / 2500)
        b.limit(f'{count} keys, peak memory of a node, MB', [v.node_mb()], 150)
    b.limit(f'{count} keys, all five processes at rest, % of a core', [rest], 2)
    for name, values, goal, arithmetic in (
            ('CPU for an attestation, ms', [s['cpu'] for s in slots], 5, shared),
            ('CPU for a selection proof, ms', [s['cpu'] for s in bursts], 5, shared),
            (f"a slot's {-(-count // SLOTS)} attestations, ms", [s['ms'] for s in slots], 1000,
             shared * count / SLOTS / len(os.sched_getaffinity(0))),
            (f'a block behind {count} selection proofs, ms', [s['block_ms'] for s in bursts], 100, alone)):
        b.limit(name, values, goal)
        b.row('    against its BLS arithmetic alone', [(value, arithmetic) for value in values], '')
