"""What the tests of queries' answers do with bank_of_answers.py. The present directory has its handshake, `site`."""
import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from program import PROGRAM, Ran, run
from tap import PATIENCE

SOURCE = Path(__file__).with_name('bank_of_answers.py').read_text(encoding='utf-8')
ACCOUNTS, OPENING = 10_000, 1000
IDLE = '{"account": 5000}'  # no transfer touches it
WAIT = '--timeout', PATIENCE


def call(*words: object) -> Ran:
    return run('call', 'site', 'bank', *words, *(() if '--timeout' in words else WAIT))


def transfer() -> None:
    """From an account of the first page to one of the last."""
    assert (ran := call('move', json.dumps({'payer': 0, 'payee': ACCOUNTS - 1}), '--key', 'operator.key')).status == 0, ran


@contextmanager
def listing(*options: str) -> Iterator[list[str]]:
    """Lists all balances, and is held within its first page by a full pipe during the block. Then the list has its lines and its warnings."""
    words = [PROGRAM, 'get', 'site', '--map', 'balances', '--from', '0', *options, *map(str, WAIT)]
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0, pipesize=4096) as process:
        assert process.stdout is not None
        first, printed = process.stdout.read(1), list[str]()
        try:
            yield printed
        finally:
            out, err = process.communicate(timeout=2 * PATIENCE)
    assert process.returncode == 0, err
    printed += (first + out).decode(), err.decode()


def total(lines: str) -> int:
    rows = [line.split('\t') for line in lines.splitlines()]
    assert [int(key) for key, _ in rows] == list(range(ACCOUNTS))
    return sum(int(value) for _, value in rows)
