"""What every live test shares: TAP, patience, ports.

Conditions are waited for, and patience is long: it is reached by a failure only, also on a machine
that is slow and busy.
"""
import os
import random
import signal
import socket
import sys
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any

PATIENCE = int(os.environ.get('PATIENCE', 60))  # seconds for what should take one or two; reached only by a failure
NEVER = 24 * 3600  # seconds for a wait that must end for another reason; the test runner gives up long before
for _name in [n for n in os.environ if n.lower().endswith('_proxy')]:  # this machine's proxy cannot reach a test's hosts
    del os.environ[_name]
FIRST_PORT = 61000
HTTP_PORT_OFFSET = 9464 - 7700  # as in programs/coalition/node/host_ports.c
HELD = []  # the names of ports that this test was given


class Missing(Exception):
    """Something that this machine has not: the test says skipped, and why."""


class Unanswered(AssertionError):
    """Nobody answered in time: who waits in until() asks again."""


def note(text):
    print('#', text, flush=True)


def until(condition: Callable[[], Any], what: str, seconds: float = PATIENCE) -> Any:
    """Polls condition() until it gives something true; that.

    A fact that is not there yet (absent, null, nobody answers) is none; it is told at the deadline."""
    deadline, pause = time.monotonic() + seconds, 0.02
    while True:
        why = None
        try:
            found = condition()
        except (LookupError, TypeError, AttributeError, OSError, Unanswered) as e:
            found, why = None, e
        if found:
            return found
        if time.monotonic() >= deadline:
            raise AssertionError(f'waited {seconds} s for {what}') from why
        threading.Event().wait(pause)
        pause = min(1.3 * pause, 0.4)  # most conditions cost a process


def free_ports(n):
    """The first of n ports in a row that nobody has. They lie above those that the kernel gives to who
    connects, and the program chooses its own below those, so nobody takes one before its owner listens,
    or while it is restarted. They also lie below the HTTP ports that `host start` derives from them. Each
    has a name that is held until this test ends, for others that share its network (apart.py)."""
    for _ in range(200):
        base = random.randrange(FIRST_PORT, FIRST_PORT + HTTP_PORT_OFFSET - n)
        names, socks = [], []
        try:
            for port in range(base, base + n):
                names.append(socket.socket(socket.AF_UNIX))
                names[-1].bind(f'\0coalition-test-port-{port}')
                socks.append(socket.socket())
                socks[-1].bind(('127.0.0.1', port))
            HELD.extend(names)
            return base
        except OSError:
            for s in names:
                s.close()
        finally:
            for s in socks:
                s.close()
    raise RuntimeError('no free ports')


def free_port():
    return free_ports(1)


def on_term(*_):
    """A test runner lost its patience: unwinding ends what the test started."""
    sys.exit(1)


def play(cases, *args, between=lambda: None, go_on=True):
    """TAP of the cases; how many failed. Missing skips one; the others go on.

    between: after each case. Without go_on the cases build on each other: a failure ends them, and
    what the first one misses skips all. CASES in the environment (names, blanks between) are the
    only ones that run, besides the first."""
    signal.signal(signal.SIGTERM, on_term)
    failed, missing, only = 0, None, os.environ.get('CASES', '').split()
    cases = [c for i, c in enumerate(cases) if not only or i == 0 or c.__name__ in only]
    print(f'1..{len(cases)}', flush=True)
    for number, case in enumerate(cases, 1):
        began, what = time.monotonic(), ' '.join((case.__doc__ or case.__name__).split())
        try:
            if missing:
                raise missing
            case(*args)
            verdict = f'ok {number} - {what}'
        except Missing as e:
            if number == 1 and not go_on:
                missing = e
            verdict = f'ok {number} - {what} # SKIP {e}'
        except Exception:  # reported, and the others go on
            failed += 1
            for line in traceback.format_exc().splitlines():
                note(line)
            verdict = f'not ok {number} - {what}'
        try:
            between()
        except Exception:
            note('what follows may fail for that: ' + traceback.format_exc(limit=0))
        note(f'{time.monotonic() - began:.1f} s')
        print(verdict, flush=True)
        if failed and not go_on:
            break
    return failed


def skip_all(cases, why):
    print(f'1..{len(cases)}')
    for number, case in enumerate(cases, 1):
        print(f'ok {number} - {case.__doc__} # SKIP {why}')
    sys.exit(0)
