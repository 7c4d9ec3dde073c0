"""The cache in build-deps, and how its builders run commands and report."""
from __future__ import annotations

import contextlib
import fcntl
import hashlib
import os
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

CACHE = Path(__file__).resolve().parents[2] / 'build-deps'
JOBS = os.cpu_count() or 2


class Failure(Exception):
    """Its text is for the user."""


def say(text: str) -> None:
    """Meson and pip hide what a command prints, so progress also goes to the terminal."""
    print(f'deps: {text}', file=sys.stderr, flush=True)
    if not sys.stderr.isatty() and os.environ.get('COALITION_PROGRESS') != 'no':
        with contextlib.suppress(OSError), open(os.open('/dev/tty', os.O_WRONLY), 'w') as terminal:
            print(f'deps: {text}', file=terminal)


def run(*command: str | Path, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    try:
        done = subprocess.run(command, cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, errors='replace')
    except FileNotFoundError:
        raise Failure(f'{command[0]} is not installed') from None
    if done.returncode != 0:
        raise Failure(f'failed: {shlex.join(map(str, command))}\n{(done.stderr or done.stdout)[-2000:].rstrip()}')
    return done.stdout


def key_of(*inputs: object) -> str:
    return hashlib.sha256(repr(inputs).encode()).hexdigest()[:16]


def cached(folder: Path, fill: Callable[[Path], None]) -> Path:
    """The folder appears complete or not at all. Of several builds at once, one fills it and the others wait."""
    if folder.exists():
        return folder
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.with_name(f'.{folder.name}.lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            partial = folder.with_name(f'.{folder.name}.partial')
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir()
            fill(partial)
            partial.rename(folder)
    return folder


def write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
