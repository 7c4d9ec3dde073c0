"""The MCP door on stdio, as a client sees it."""
import json
import re
import subprocess
import time
from pathlib import Path
from typing import Any

from harness import ROOT, Bench
from servers import Up

CALLS, WARM = 10_000, 500
PROCESSES = 21
META = {'io.modelcontextprotocol/protocolVersion': '2026-07-28', 'io.modelcontextprotocol/clientCapabilities': {}}
SURFACE = 'price-feed.example:EUR/USD'


def call(door: 'subprocess.Popen[bytes]', tool: str, **arguments: object) -> Any:
    assert door.stdin and door.stdout
    params = {'name': 'coalition_' + tool, 'arguments': arguments, '_meta': META}
    door.stdin.write(json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': 'tools/call', 'params': params}).encode() + b'\n')
    door.stdin.flush()
    return json.loads(door.stdout.readline())['result']['structuredContent']['items']


def resident_kib(pid: int) -> int:
    return int(re.findall(r'VmRSS:\s*(\d+)', Path(f'/proc/{pid}/status').read_text())[0])


def read_ms(door: 'subprocess.Popen[bytes]') -> float:
    began = time.perf_counter()
    call(door, 'read', surface=SURFACE)
    return 1000 * (time.perf_counter() - began)


def client(b: Bench, up: Up) -> subprocess.Popen[bytes]:
    return subprocess.Popen([b.coalition, 'mcp', up.run, '--home', b.dir / 'home'], stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def read_in_new_process_ms(b: Bench, up: Up) -> float:
    began = time.perf_counter()
    with client(b, up) as door:
        read_ms(door)
    return 1000 * (time.perf_counter() - began)


def rows_door(b: Bench) -> None:
    subprocess.run([b.coalition, 'agent', 'new', 'bench', '-o', b.dir / 'home'], check=True, stdout=subprocess.DEVNULL)
    with Up(b, ROOT / 'organisms/price-feed/example.toml', f'--source=price-feed.example=exec:{ROOT}/examples/prices') as up:
        began = time.perf_counter()
        with client(b, up) as door:
            call(door, 'overview')
            start_ms = 1000 * (time.perf_counter() - began)
            while len(call(door, 'read', surface=SURFACE, wait_s=10)) < 10:
                continue
            for _ in range(WARM):
                read_ms(door)
            pid = json.loads(subprocess.check_output([b.coalition, 'agent', 'status', b.dir / 'home', '--json']))['pid']
            before = resident_kib(pid)
            times = sorted(read_ms(door) for _ in range(CALLS))
            after = resident_kib(pid)
        anew = [read_in_new_process_ms(b, up) for _ in range(PROCESSES)]
        subprocess.run([b.coalition, 'agent', 'stop', b.dir / 'home'], check=True, stdout=subprocess.DEVNULL)
    b.limit('door: start to first answer, with a HOME, ms', [start_ms], 200)
    b.limit('door: a read by a new client process while the door runs, ms', anew, 50)
    b.limit('door: p99 of a read of ten items with their proof, ms', [times[CALLS * 99 // 100]], 10)
    b.row('door: KiB resident after 10,000 reads, against before', [(after, before)], '< 1.05')
