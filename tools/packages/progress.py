"""Shows a build's progress on the controlling terminal, because pip and pipx capture all that a backend prints."""
from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
from pathlib import Path

REPORTS = 20  # at most this many lines follow that of the first step


def show(message: str) -> None:
    """Does nothing without a terminal, in a background job, or with COALITION_PROGRESS=no."""
    if os.environ.get('COALITION_PROGRESS') == 'no':
        return
    # The installer's spinner occupies the current line, and is drawn again on the next.
    start = '\n' if os.environ.get('TERM', 'dumb') == 'dumb' else '\r\033[K'
    with contextlib.suppress(OSError), open(os.open('/dev/tty', os.O_WRONLY), 'wb', buffering=0) as terminal:
        if os.tcgetpgrp(terminal.fileno()) == os.getpgrp():
            terminal.write(f'{start}coalition: {message}\n'.encode())


def follow(command: list[str | Path], env: dict[str, str]) -> bool:
    """Runs tools/build, passes its output on, and shows ninja's count of steps. Returns whether it succeeded."""
    if sys.stdout.isatty():  # ninja's own status line is visible
        return subprocess.run(command, env=env).returncode == 0
    shown = None
    with subprocess.Popen(command, env=dict(env, NINJA_STATUS='[%f/%t] '), stdout=subprocess.PIPE) as build:
        for line in build.stdout or ():
            sys.stdout.buffer.write(line)
            sys.stdout.buffer.flush()
            if line.startswith(b'build: configuring'):
                show('configuring, and preparing the libraries that this system lacks')
            elif step := re.match(rb'\[(\d+)/([1-9]\d*)\] ', line):
                done, total = int(step[1]), int(step[2])
                if (part := done * REPORTS // total) != shown:
                    shown = part
                    show(f'compiling, step {done} of {total}')
    return build.returncode == 0
