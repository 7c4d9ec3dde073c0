"""A node serves its other organisms, and stops, during a module's long rule: live_turns.py PROGRAM. Speaks TAP."""
import subprocess
import sys
import time
from pathlib import Path

import program
import wasm_bed
from frame import PATIENCE, PROGRAM, main, until
from node_bed import Node

HOUR_MS = 3_600_000
# The command Loop, and the query Spin, take square roots for about a minute.
SLOW = '(if (local.get $index) (then (loop (global.set $x ' + '(f64.sqrt ' * 64 + '(f64.add (global.get $x) (f64.const 3))' + ')' * 65 + ' br 0)))'


def composed(node: Node, name: str, module: Path) -> str:
    file = f'{node.folder}/{name}.toml'
    ran = program.run('compose', 'organism', name, module, '--hosts', node.contact, '--key', node.key, '--admit', 'all', '-o', file)
    assert ran.status == 0, ran
    return file


def answers(file: str, seconds: float) -> bool:
    return program.run('call', file, 'Quick', '--timeout', int(seconds)).status == 0


def held_by(folder: str, name: str) -> None:
    node = Node(folder, 'north', rules={'time_ms': HOUR_MS, 'query_ms': HOUR_MS})
    module = Path(node.folder, 'slow.wasm')
    module.write_bytes(wasm_bed.seal(wasm_bed.guest(SLOW, '(global $x (mut f64) (f64.const 2))'), 'slow', [('m', 'u8>u8')],
                                     [('Quick',), ('Loop',)], [('Look',), ('Spin',)], fuel=10_000_000_000))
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


if __name__ == '__main__':
    if not wasm_bed.ENGINE:
        print(f'1..0 # SKIP {wasm_bed.MISSING}')
        sys.exit(0)
    main(long_command, long_query)
