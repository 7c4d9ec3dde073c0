"""What the tests of the program share: running it, TAP, and a reader of the datum encoding."""
import json
import os
import pty
import subprocess
import sys
import tempfile
import traceback

import program
from program import PROGRAM, ROOT  # noqa: F401
from tap import PATIENCE, Missing, free_port, until  # noqa: F401 (tests take them from here)


def run(*args, cwd=None):
    """(status, standard output, lines of standard error without the warnings)."""
    status, out, err = program.run(*args, cwd=cwd)
    return status, out, [s for s in err.splitlines() if not s.startswith('warning: ')]


def on_terminal(*args):
    ours, theirs = pty.openpty()
    with os.fdopen(ours, 'rb', buffering=0) as screen:
        subprocess.run([PROGRAM, *args], stdout=theirs, check=True, timeout=120)
        os.close(theirs)
        return screen.read(4096).decode()


def facts(*args, cwd=None, status=0):
    """The one JSON object that a command prints."""
    got, out, lines = run(*args, '--json', cwd=cwd)
    assert got == status and out, (args, got, out, lines)
    return json.loads(out)


def refused(status, part, *args, cwd=None):
    """Ends with status, prints no fact, and says one line that holds part."""
    got, out, lines = run(*args, cwd=cwd)
    assert (got, out, len(lines)) == (status, '', 1), (args, got, out, lines)
    assert part in lines[0], (part, lines)


def write(folder, name, text, mode=0o644):
    path = os.path.join(folder, name)
    with open(path, 'wb') as f:
        f.write(text if isinstance(text, bytes) else text.encode())
    os.chmod(path, mode)
    return path


class Reader:
    """The datum encoding, read independently of the C code."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, n):
        assert self.at + n <= len(self.data)
        self.at += n
        return self.data[self.at - n:self.at]

    def varint(self):
        value = shift = 0
        while True:
            b = self.take(1)[0]
            value |= (b & 127) << shift
            shift += 7
            if b < 128:
                return value

    def hex(self, n):
        return self.take(n).hex()

    def text(self):
        return self.take(self.varint())


def main(*tests):
    failed = 0
    print(f'1..{len(tests)}', flush=True)
    for number, test in enumerate(tests, 1):
        skipped = ''
        with tempfile.TemporaryDirectory() as folder:
            try:
                test(folder)
                verdict = 'ok'
            except Missing as e:
                verdict, skipped = 'ok', f' # SKIP {e}'
            except Exception:  # reported, and the others go on
                verdict, failed = 'not ok', failed + 1
                for line in traceback.format_exc().splitlines():
                    print('#', line)
        print(f'{verdict} {number} - {test.__doc__}{skipped}', flush=True)
    sys.exit(1 if failed else 0)
