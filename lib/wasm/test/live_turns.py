"""A node serves its other organisms, and stops, during a module's long rule: live_turns.py PROGRAM. Speaks TAP."""
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import program
import wasm_bed
from frame import PATIENCE, PROGRAM, facts, main, until
from node_bed import Node

HOUR_MS = 3_600_000


def slow_module(node: Node, rounds: int, revision: int = 0) -> Path:
    """Its command Loop and its query Spin take square roots, for about half a microsecond in each round."""
    rule = f'''(if (local.get $index) (then (loop
        (global.set $x {'(f64.sqrt ' * 64} (f64.add (global.get $x) (f64.const 3)) {')' * 64})
        (br_if 0 (i32.lt_u (local.tee $index (i32.add (local.get $index) (i32.const 1))) (i32.const {rounds}))))))'''
    module = Path(node.folder, f'slow{revision}.wasm')
    module.write_bytes(wasm_bed.seal(wasm_bed.guest(rule, '(global $x (mut f64) (f64.const 2))'), 'slow', [('m', 'u8>u8')],
                                     [('Quick',), ('Loop',)], [('Look',), ('Spin',)], revision=revision, fuel=10_000_000_000))
    return module


def composed(node: Node, name: str, module: Path) -> str:
    file = f'{node.folder}/{name}.toml'
    ran = program.run('compose', 'organism', name, module, '--hosts', node.contact, '--key', node.key, '--admit', 'all', '-o', file)
    assert ran.status == 0, ran
    return file


def answers(file: str, seconds: float) -> bool:
    return program.run('call', file, 'Quick', '--timeout', int(seconds)).status == 0


def held_by(folder: str, name: str) -> None:
    node = Node(folder, 'north', rules={'time_ms': HOUR_MS, 'query_ms': HOUR_MS})
    module = slow_module(node, rounds=100_000_000)
    busy, calm = composed(node, 'busy', module), composed(node, 'calm', module)
    caller = None
    try:
        with node.running([busy, calm], '--found'):
            until(lambda: answers(busy, PATIENCE) and answers(calm, PATIENCE), 'both to answer')
            caller = subprocess.Popen([PROGRAM, 'call', busy, name, '--timeout', '600'], stderr=subprocess.DEVNULL)
            until(lambda: not answers(busy, 2), 'the rule to begin')
            assert all(answers(calm, PATIENCE) for _ in range(10))
            assert caller.poll() is None
            stopping = time.monotonic()
        assert time.monotonic() - stopping < 10
    finally:
        if caller:
            caller.kill()
            caller.wait()
    assert 'did not finish' not in node.log.read_text() and 'could not run' not in node.log.read_text()


def long_command(folder: str) -> None:
    """during a long command, another deployment of the same module answers, and SIGTERM stops the node"""
    held_by(folder, 'Loop')


def long_query(folder: str) -> None:
    """the same during a long query"""
    held_by(folder, 'Spin')


def upgrade_under_load(folder: str) -> None:
    """a module is upgraded while its member is nearly always inside a rule"""
    node, done = Node(folder, 'north'), threading.Event()
    module = slow_module(node, rounds=500_000)
    busy, calm = composed(node, 'busy', module), composed(node, 'calm', module)

    def flood() -> None:
        while not done.is_set():
            program.run('call', busy, 'Loop')

    with node.running([busy, calm], '--found'), ThreadPoolExecutor(4) as callers:
        until(lambda: answers(busy, PATIENCE), 'it to answer')
        for _ in range(4):
            callers.submit(flood)
        try:
            assert facts('upgrade', node.folder, slow_module(node, 500_000, revision=1), '--component', 'busy',
                         '--timeout', int(PATIENCE))['in_force']
        finally:
            done.set()


if __name__ == '__main__':
    if not wasm_bed.ENGINE:
        print(f'1..0 # SKIP {wasm_bed.MISSING}')
        sys.exit(0)
    main(long_command, long_query, upgrade_under_load)
