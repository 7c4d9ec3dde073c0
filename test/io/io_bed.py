"""What the scripts of this folder share. Their arguments: PROGRAM HTTP_PEER."""
import contextlib
import os
import subprocess
import sys
import tempfile

from tap import PATIENCE, Missing, free_port, play, until  # noqa: F401

PROGRAM, PEER = map(os.path.abspath, sys.argv[1:3])


def output(*command, **options):
    p = subprocess.run(command, capture_output=True, timeout=PATIENCE, **options)
    assert p.returncode == 0, p
    return p.stdout


@contextlib.contextmanager
def running(*command, **options):
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, **options) as p:
        try:
            yield p
        finally:
            p.kill()


def main(*cases):
    with tempfile.TemporaryDirectory(prefix='coalition-io-') as folder:
        os.chdir(folder)
        sys.exit(1 if play(cases) else 0)
