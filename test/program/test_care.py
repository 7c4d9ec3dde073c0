#!/usr/bin/env python3
"""No command replaces a secret, or lets others' control characters reach the terminal.

  test_care.py PROGRAM
"""
import contextlib
import json
import os
import pty
import subprocess
from pathlib import Path

import frame
from frame import PROGRAM, ROOT, facts, refused, run, until, write

TRICK = 'see \x1b[2J\x9b31m \u202egnp.exe \U000e0041 caf\xe9'
SHOWN = 'see \\u001b[2J\\u009b31m \\u202egnp.exe \\udb40\\udc41 caf\xe9'


@contextlib.contextmanager
def up(folder, file):
    """Yields its directory, and what it said on standard error."""
    log, errors, directory = (Path(folder, name) for name in ('up.log', 'up.errors', 'up'))
    with log.open('w') as out, errors.open('w') as err, subprocess.Popen(
            [PROGRAM, 'up', file, '--dir', directory, '--json'], stdout=out, stderr=err) as process:
        try:
            until(lambda: '"ready"' in log.read_text() or process.poll() is not None, 'the committee')
            assert process.poll() is None, errors.read_text()
            yield directory, errors.read_text()
        finally:
            process.terminate()


def on_terminal(*args):
    ours, theirs = pty.openpty()
    with os.fdopen(ours, 'rb', buffering=0) as screen:
        subprocess.run([PROGRAM, *args], stdout=theirs, check=True, timeout=120)
        os.close(theirs)
        return screen.read(4096).decode()


def files_in(folder):
    return {path: path.read_bytes() for path in Path(folder).rglob('*') if path.is_file()}


def new_spares_secrets(folder):
    """`new` refuses a folder that has any one of its secrets, and leaves it as it was"""
    for number, command in enumerate((['lattice', 'new', 'demo', '--only', 'zipnet,unseal'], ['broker', 'new', 'demo'],
                                      ['bridge', 'new'], ['bridge', 'new', '--shuffle'])):
        first = Path(folder, str(number))
        assert run(*command, '-o', first)[0] == 0
        secrets = [path.relative_to(first) for path in first.glob('seats/*') if path.stat().st_mode & 0o077 == 0]
        assert secrets
        for name in secrets:
            again = Path(folder, f'{number}-{name.name}')
            (again / 'seats').mkdir(parents=True)
            write(again, name, 'mine', 0o600)
            if command[0] == 'bridge':  # its settings and its secret come first, and are used again
                for path in first.glob('*'):
                    if path.name.startswith('bridge.s'):
                        write(again, path.name, path.read_bytes(), 0o600)
            before = files_in(again)
            refused(1, f'{name} exists', *command, '-o', again)
            assert files_in(again) == before, (command, name)


def outputs_spare_secrets(folder):
    """-o replaces an earlier output, but no kind of secret"""
    board = f'{ROOT}/organisms/board/example.toml'
    run('key', 'new', f'{folder}/peer.key')
    run('broker', 'seat', 'mint', '-o', f'{folder}/mint.seat')
    write(folder, 'share', 'mosaik-share-v1 none 00 00 00\n', 0o600)
    write(folder, 'account', '0x' + 'ab' * 32 + '\n', 0o600)
    write(folder, 'coupon', bytes(range(32)), 0o600)
    write(folder, 'login.json', '{"private_key": "-----BEGIN PRIVATE KEY-----"}', 0o600)
    write(folder, 'keystore.json', '{"crypto": {"kdf": {}, "cipher": {}}}', 0o600)
    secrets = files_in(folder)
    assert len(secrets) == 7
    with up(folder, board) as (directory, _):
        show = ['board', 'show', directory, '--task', facts('board', 'post', directory, '--body', 'work')['task'], '-o']
        for path, content in secrets.items():
            status, _, lines = run(*show, path)
            assert status == 2 and 'never overwritten' in lines[-1] and path.read_bytes() == content, path
        assert run(*show, write(folder, 'result', 'of the last time', 0o600))[0] == 0
        assert Path(folder, 'result').read_text() == 'work'


def texts(folder):
    """controls are escaped in facts, JSON and errors; `get` is exact unless it prints to a terminal"""
    file = write(folder, 'notes.toml', 'schema_version = 1\nkind = "organism"\nname = "notes"\n'
                                       '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
    long = '\u202e\u20ac' * 9000  # some character lies across the end of each buffer
    with up(folder, file) as (directory, _):
        assert run('put', directory, 'a', TRICK, 'b', long)[0] == 0
        assert run('get', directory, 'a')[1] == TRICK + '\n'
        assert on_terminal('get', directory, 'a') == SHOWN + '\r\n'
        assert SHOWN.lower() in run('get', directory, 'a', '--json')[1].lower()
        out = run('get', directory, 'b', '--json')[1]
        assert '\u202e' not in out and json.loads(out)['value'] == long
    refused(2, SHOWN, TRICK)


if __name__ == '__main__':
    frame.main(new_spares_secrets, outputs_spare_secrets, texts)
