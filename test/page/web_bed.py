"""An organism in Python under `coalition up --web`."""
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from program import ROOT, Up, run
from tap import skip_all

POLL = Path(ROOT, 'examples/poll.py')
POLL_PAGE = Path(ROOT, 'examples/poll-page')


def url_of(up: Up, page: str) -> str:
    return str(up.event(lambda event: event['event'] == 'web', 'the URLs')[page])


@contextlib.contextmanager
def served(script: Path, site: Path = POLL_PAGE, settings: str = '', *options: str) -> Iterator[Up]:
    """settings: lines for the top of the organism's file."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, 'trial.toml')
        file.write_text(f'schema_version = 1\nkind = "organism"\nname = "{script.stem}"\n{settings}\n[content]\ntype = "{script.stem}"\n')
        with Up(folder, file, ['--program', script, '--site', site, '--web-port', '0', *options]) as up:
            yield up


@contextlib.contextmanager
def suspended(up: Up) -> Iterator[None]:
    """The members answer nothing. `up` would restart one that had exited."""
    pids = [up.pid(member) for member in up.members]
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def call(up: Up, role: str, name: str, arguments: str) -> str:
    done = run('call', up.dir, role, name, arguments, '--timeout', 60)
    assert done.status == 0, done
    return done.out.strip()


def need_module(cases: Sequence[object]) -> None:
    if os.environ.get('COALITION_CLIENT_WASM'):
        return
    built = subprocess.run([Path(ROOT, 'tools/client-wasm'), '--if-installed', sys.argv[2]], capture_output=True, text=True, check=False)
    if built.returncode == 77:
        skip_all(cases, (built.stdout + built.stderr).strip())
    assert built.returncode == 0, built
