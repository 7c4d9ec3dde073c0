"""Users of hosts of which some lie. The test's arguments are PROGRAM DISHONEST, and lies.h explains the words."""
import itertools
import os
import sys
import time

from hosts_bed import FILE, Hosts, ask, misbehave, must, told
from tap import PATIENCE, note, until

DISHONEST = os.path.abspath(sys.argv[2])
TIMEOUT = 0.3  # seconds; the least that a view has
NUMBERS = itertools.count()


def found(h: Hosts, n: int, liars: int) -> None:
    """Each new key needs an admission, since the ACL names it."""
    admitted = [f'--admit={ask("key", "new", f"writer{i}.key")["peer"]}' for i in range(2)]
    h.found([f'host{i}' for i in range(n)], *admitted, first=[DISHONEST] * liars, is_listed=False)


def honest(h: Hosts) -> list[str]:
    return [host for host in h.nodes if host not in h.program]


def write_and_read(key: str = 'operator.key') -> tuple[float, float]:
    """Neither command is repeated. Returns the seconds of each, with the start of its process."""
    value, began = f'value{next(NUMBERS)}', time.monotonic()
    must('put', FILE, 'k', value, '--key', key, '--timeout', PATIENCE)
    written = time.monotonic()
    assert value in must('get', FILE, 'k', '--timeout', PATIENCE)
    return written - began, time.monotonic() - written


def serve_beside(h: Hosts, lies: str, key: str = 'operator.key') -> None:
    """Goes on until each member has had a turn, and each lie was told; some need a client that asks the liar first.

    The times depend on the machine's load, so they are only printed. scenario_dishonest.c has the bound."""
    def all_are_told() -> bool:
        seconds.append(write_and_read(key))
        return 2 * len(seconds) >= len(h.nodes) and set(lies.split()) <= set().union(*map(told, h.program))
    seconds: list[tuple[float, float]] = []
    for liar in h.program:
        misbehave(liar, lies)
    until(all_are_told, f'a chance for each of: {lies}', 3 * PATIENCE)
    write, read = map(max, zip(*seconds))
    note(f'{lies or "no lies"}: the slowest of {len(seconds)} writes took {write:.2f} s ({write / TIMEOUT:.1f} timeouts), and of the reads {read:.2f} s')
    assert max(write, read) < PATIENCE, 'a command waited for the liar until its timeout'
    assert all(node.poll() is None for node in h.nodes.values())
