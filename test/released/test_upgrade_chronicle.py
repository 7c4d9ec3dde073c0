#!/usr/bin/env python3
"""A Chronicle of the last release without revisions gains batches, and that release still audits it. Speaks TAP.

  test_upgrade_chronicle.py PROGRAM
"""
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built, date_of, must, replace
from live_bed import PROGRAM, ROOT, Up, unharmed
from program import use_program
from tap import PATIENCE, play, until

RELEASE = Path('22289b03')
WAIT = ('--timeout', str(PATIENCE))


def chronicle(program: str, verb: str, *words: object) -> list[dict[str, object]]:
    return [json.loads(line) for line in must(program, 'chronicle', verb, *map(str, words), '--json').splitlines()]


def roll(up: Up, old: str, folder: str) -> None:
    batch = [PROGRAM, 'chronicle', 'append', up.file, 'other:n', 'a\nb\nc', '--lines', '--key', up.key, '--json', *WAIT]
    single = (up.file, 'other:n', 'alone', '--key', up.key, *WAIT)
    for member in sorted(up.members):
        chronicle(old, 'append', *single)
        said = subprocess.run(batch, capture_output=True, text=True)
        assert said.returncode != 0 and 'once every member is upgraded' in said.stdout + said.stderr, said
        replace(up, member, PROGRAM)
    seq = json.loads(until(lambda: (ran := subprocess.run(batch, capture_output=True)).returncode == 0 and ran.stdout,
                           'revision 1'))['seq']
    last = chronicle(old, 'append', *single)[0]['seq']
    until(lambda: chronicle(old, 'verify', up.file, *WAIT)[0]['size'] == last, 'a checkpoint')
    listed = chronicle(old, 'list', up.file, *WAIT)
    assert listed == chronicle(old, 'tail', up.file, '--oldest', '-n', last, *WAIT)
    assert listed[seq]['kind'] == {'Other': {'tag': 'batched'}}, listed[seq]
    proof = Path(folder, 'proof')
    proof.write_bytes(must(old, 'chronicle', 'prove', up.file, str(seq + 1), *WAIT))
    assert chronicle(old, 'check', up.file, proof) == [listed[seq]]
    assert chronicle(PROGRAM, 'check', up.file, proof)[0]['value'] == 'b'


def upgrade(folder: str) -> None:
    """batches wait for the last member, and then the released program appends, audits and proves as before"""
    date_of(RELEASE)
    old = built(RELEASE)
    use_program(installed := shutil.copy2(old, folder))
    up = Up(folder, shutil.copy(Path(ROOT, 'organisms/chronicle/example.toml'), folder))
    up.program = installed
    use_program(PROGRAM)
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        roll(up, old, folder)
    finally:
        up.stop()
    unharmed(up)


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as home:
    sys.exit(1 if play([upgrade], home) else 0)
