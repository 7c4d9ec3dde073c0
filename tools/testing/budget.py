"""The time that a run may take, and commands that end when it is over."""
import contextlib
import math
import os
import signal
import subprocess
import time
from types import FrameType
from typing import IO

from .meson import ROOT

POLL = 0.05  # seconds between looks at running commands
GRACE = 30  # seconds for a command to end what it started

now = time.monotonic


class Budget:
    """It is over after these minutes, if any, or at Ctrl-C, SIGTERM or SIGHUP within its `with`."""

    def __init__(self, minutes: float | None) -> None:
        self.seconds = 60 * minutes if minutes else math.inf
        self.end = now() + self.seconds
        self.interrupted = False
        self.handlers = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}

    def __enter__(self) -> 'Budget':
        for number, handler in self.handlers.items():
            if handler != signal.SIG_IGN:  # as under nohup
                signal.signal(number, self.interrupt)
        return self

    def __exit__(self, *error: object) -> None:
        for number, handler in self.handlers.items():
            signal.signal(number, handler)

    def interrupt(self, number: int, frame: FrameType | None) -> None:
        self.interrupted = True

    def left(self) -> float:
        return 0 if self.interrupted else max(0, self.end - now())

    def wait(self, process: subprocess.Popen[bytes]) -> int | None:
        """The status of a process from start(). None: the budget was over first, and the process is stopped."""
        while process.poll() is None:
            if not self.left():
                stop(process)
                return None
            time.sleep(POLL)
        return process.returncode

    def call(self, command: list[str]) -> bool:
        """False: the budget was over before the command. Raises CalledProcessError if it fails."""
        status = self.wait(start(command)) if self.left() else None
        if status:
            raise subprocess.CalledProcessError(status, command)
        return status is not None


def start(command: list[str], env: dict[str, str] | None = None, output: IO[bytes] | None = None) -> subprocess.Popen[bytes]:
    """In a session of its own, so that Ctrl-C does not reach it and look like a failure."""
    return subprocess.Popen(command, cwd=ROOT, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                            start_new_session=True)


def stop(process: subprocess.Popen[bytes]) -> None:
    """meson and ninja pass SIGTERM on to what they started."""
    for number in signal.SIGTERM, signal.SIGKILL:
        if process.poll() is None:
            os.killpg(process.pid, number)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(GRACE)
