"""The program that tests and demonstrations run: one command, and `coalition up`.

A test is given its path as the first argument. Otherwise it is $COALITION, or `coalition` on PATH.
Only processes that our own `up` says it started, and that are still its children, are ever signalled.
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Collection, Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple, Self

from tap import PATIENCE, until

Where = str | os.PathLike[str]
Event = dict[str, Any]  # a line of `coalition up --json`

ROOT = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))  # the checkout, or share/coalition
FILE = os.path.join(ROOT, 'examples', 'atlas-only.toml')


def find_program() -> str:
    if len(sys.argv) > 1 and os.sep in sys.argv[1] and not sys.argv[1].startswith('-'):
        return os.path.abspath(sys.argv[1])
    found = shutil.which(os.environ.get('COALITION') or 'coalition')
    if not found:
        sys.exit('`coalition` was not found: add its folder to PATH, or put its path in COALITION')
    return os.path.abspath(found)


PROGRAM = find_program()


def use_program(path: str) -> None:
    """From here on run() and Up start this one, such as an older build."""
    global PROGRAM
    PROGRAM = path


class Ran(NamedTuple):
    status: int
    out: str
    err: str


def run(*args: object, cwd: Where | None = None, timeout: float = 2 * PATIENCE, env: dict[str, str] | None = None) -> Ran:
    """Runs a command, which must not crash."""
    words: list[str | bytes] = [word if isinstance(word, bytes) else str(word) for word in args]
    p = subprocess.run([PROGRAM, *words], stdin=subprocess.DEVNULL, capture_output=True, cwd=cwd, timeout=timeout, env=env)
    assert p.returncode >= 0 and b'Sanitizer' not in p.stderr, (args, p.returncode, p.stderr)
    return Ran(p.returncode, p.stdout.decode(), p.stderr.decode())


def results(out: str) -> list[Any]:
    """The objects that a command has printed with --json, without a last one that is only its error."""
    return [o for o in map(json.loads, out.splitlines()) if list(o) != ['error']]


def atlas_on_raft(folder: Where) -> str:
    """A copy of FILE with trust = "all", below that folder. Raft costs less CPU time than Simplex."""
    copy = Path(folder, 'example', os.path.basename(FILE))
    copy.parent.mkdir(exist_ok=True)
    copy.write_text(Path(FILE).read_text(encoding='utf-8').replace('[atlas]\n', '[atlas]\ntrust = "all"\n'), encoding='utf-8')
    shutil.copy(Path(FILE).with_name('price-feed.toml'), copy.parent)
    return str(copy)


class Up:
    """`coalition up`: the members it says it started, as they live now. Without a file it runs atlas_on_raft().

    Inside a `with` block it is ready, which may take only a majority, and every member listens. After the
    block it has ended well."""

    def __init__(self, folder: Where, file: Where | None = None, more: Iterable[Where] = (), name: str = 'state',
                 env: dict[str, str] | None = None) -> None:
        self.dir = os.path.join(folder, name)
        self.file = os.path.join(self.dir, 'local.toml')
        self.key = os.path.join(self.dir, 'operator.key')
        self.changed = threading.Condition()
        self.events: list[Event] = []
        self.members: dict[str, Event] = {}
        self.ended: dict[str, int] = {}
        self.stopped: set[str] = set()
        self.ready = False
        self.errors = open(os.path.join(folder, 'up.stderr'), 'w+', encoding='utf-8')
        self.process = subprocess.Popen([PROGRAM, 'up', file or atlas_on_raft(folder), '--dir', self.dir, '--json', *more],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                        stderr=self.errors, text=True, env=env)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def __enter__(self) -> Self:
        try:
            self.wait(lambda: self.ready, '`up` to be ready', 4 * PATIENCE)  # its own limit grows with its parts
            until(lambda: all('listens on' in log or m in self.ended for m, log in self.logs()), 'all members to start')
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        status = self.stop()
        unharmed(self)
        assert status == 0, self.said()

    def _read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            event = json.loads(line)
            if 'event' not in event:  # the error with which it ends, which said() has too
                continue
            with self.changed:
                self.events.append(event)
                if event['event'] == 'started':
                    self.members[event['member']] = event
                elif event['event'] == 'ended':
                    self.ended[event['member']] = event['status']
                elif event['event'] == 'ready':
                    self.ready = True
                self.changed.notify_all()
        self.process.wait()
        with self.changed:
            self.changed.notify_all()

    def wait(self, condition: Callable[[], object], what: str, seconds: float = PATIENCE) -> None:
        with self.changed:
            there = self.changed.wait_for(
                lambda: condition() or self.process.poll() is not None, seconds)
            assert there and condition(), f'waited for {what}: {self.said()}' + ''.join(
                f'\n--- the log of {member} ends with:\n{log[-1000:]}' for member, log in self.logs())

    def event(self, wanted: Callable[[Event], object], what: str, since: int = 0) -> Event:
        """Waits for the first of events[since:] that is wanted."""
        self.wait(lambda: any(map(wanted, self.events[since:])), what)
        return next(filter(wanted, self.events[since:]))

    def said(self) -> str:
        with open(self.errors.name, encoding='utf-8') as f:
            return f.read() or 'it said nothing'

    def pid(self, member: str) -> int:
        """Its process, proven to be a child of this `up`."""
        pid: int = self.members[member]['pid']
        with open(f'/proc/{pid}/stat', encoding='utf-8') as f:
            parent = f.read().rpartition(')')[2].split()[1]
        assert parent == str(self.process.pid), f'{member}: process {pid} is not ours'
        return pid

    def signal(self, member: str, signo: int) -> None:
        os.kill(self.pid(member), signo)
        (self.stopped.add if signo == signal.SIGSTOP else self.stopped.discard)(member)

    def kill(self, members: Collection[str]) -> None:
        """Kills them with -9 and waits until each was started again."""
        starts = {m: self.members[m]['starts'] for m in members}
        for m in members:
            self.signal(m, signal.SIGKILL)
        for m in members:
            self.wait(lambda: self.members[m]['starts'] > starts[m], f'{m} to be restarted')
            assert self.ended[m] == signal.SIGKILL, f'{m} ended with {self.ended[m]}, not by us'

    def peak(self, member: str) -> int:
        """Bytes of memory it ever held."""
        with open(f'/proc/{self.pid(member)}/status', encoding='utf-8') as f:
            return int(re.findall(r'VmHWM:\s*(\d+) kB', f.read())[0]) * 1024

    def instrumented(self, member: str) -> bool:
        with open(f'/proc/{self.pid(member)}/maps', encoding='utf-8') as f:
            return re.search(r'lib[at]san', f.read()) is not None

    def logs(self) -> Iterator[tuple[str, str]]:
        """What the members wrote at their end: a sanitizer's word fails the run."""
        for m in self.members:
            with open(os.path.join(self.dir, m, 'log'), encoding='utf-8', errors='replace') as f:
                yield m, f.read()

    def stop(self) -> int:
        for m in list(self.stopped):
            self.signal(m, signal.SIGCONT)
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGINT)
        try:
            status = self.process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            self.process.kill()  # its members die with it: PR_SET_PDEATHSIG
            self.process.wait()
            raise
        self.reader.join(PATIENCE)
        assert self.process.stdout
        self.process.stdout.close()
        self.errors.close()
        return status


def unharmed(up: Up) -> None:
    """No sanitizer and no assertion had a word in any member's log."""
    for member, log in up.logs():
        assert not re.search(r'Sanitizer|runtime error:|assertion', log, re.I), (member, log[-4000:])
