#!/usr/bin/env python3
"""One --timeout is a command's whole wait, however many nodes are silent. Speaks TAP.

  live_timeouts.py PROGRAM CLOCK_SHIFT

Each command gets an hour, and its clock jumps by that hour once it waits. A command that then starts
a second wait outlasts the test's patience, on a fast machine and on a slow one.
"""
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from clocks import HOUR, clock_variables, set_clock
from live_bed import MEMBERS, PROGRAM, ask, nodes, play_on_up
from tap import PATIENCE, until

CLOCK_SHIFT = os.path.abspath(sys.argv[2])
FETCH_S = 2  # `status` first tries this long to fetch the configs that its file lacks


def silent_ports(pid):
    """The ports of the listeners that have not read what this process has sent them."""
    own = {os.readlink(fd) for fd in Path(f'/proc/{pid}/fd').iterdir()}
    rows = [line.split() for line in Path('/proc/net/tcp').read_text().splitlines()[1:]]
    connections = {(row[2], row[1]) for row in rows if f'socket:[{row[9]}]' in own}
    return {int(row[1].split(':')[1], 16) for row in rows
            if (row[1], row[2]) in connections and int(row[4].split(':')[1], 16) > 0}


def sleeps(pid):
    return int(re.search(r'(?m)^voluntary_ctxt_switches:\s*(\d+)', Path(f'/proc/{pid}/status').read_text())[1])


def pass_time(pid, clock, seconds):
    """Moves the clock, and returns once the process has woken up a few times and so has seen it."""
    set_clock(clock, awake=seconds)
    before = sleeps(pid)
    until(lambda: sleeps(pid) > before + 5, 'the command to see the new time')


def times_out(ports, *args, extra_s=0, meanwhile=lambda: None):
    """Runs a command, and lets its hour pass once it waits for all `ports` together. (status, output, errors).

    extra_s: how long it may wait for something else before its hour begins."""
    with tempfile.TemporaryDirectory() as folder:
        clock = os.path.join(folder, 'clock')
        with subprocess.Popen([PROGRAM, *args, '--timeout', '1h'], stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              env=os.environ | clock_variables(clock, library=CLOCK_SHIFT)) as p:
            try:
                until(lambda: ports <= silent_ports(p.pid), 'all silent nodes to be asked at the same time')
                if extra_s:
                    pass_time(p.pid, clock, extra_s)
                meanwhile()
                set_clock(clock, awake=extra_s + HOUR)
                out, err = p.communicate(timeout=PATIENCE)
            finally:
                p.kill()
    return p.returncode, out, err


@contextlib.contextmanager
def without_majority(up, *, leader_too):
    """Stops a majority of the members. Gives their ports."""
    leader = until(lambda: [n['peer'] for n in nodes(up) for c in n['components'] if c['state'] == 'leading'], 'a leader')[0]
    ports = dict(re.findall(r'(\w{64})@[\d.]+:(\d+)', Path(up.file).read_text()))
    stopped = sorted(up.members, key=lambda m: up.members[m]['peer'] == leader, reverse=leader_too)[:MEMBERS // 2 + 1]
    try:
        for member in stopped:
            up.signal(member, signal.SIGSTOP)
        yield {int(ports[up.members[member]['peer']]) for member in stopped}
    finally:
        for member in stopped:
            up.signal(member, signal.SIGCONT)


def all_silent(up):
    """status asks 15 silent nodes together, and waits once"""
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(('127.0.0.1', 0))).getsockname()[1] for _ in range(15)]
        committee = [f'{n:02x}{"05" * 31}@127.0.0.1:{port}' for n, port in enumerate(ports, 1)]
        file = Path(stack.enter_context(tempfile.TemporaryDirectory()), 'silent.toml')
        file.write_text('schema_version = 1\ninstance_name = "x"\n[atlas]\n'
                        f'instance = "default"\nacl = []\ncommittee = {json.dumps(committee)}\n')
        status, out, err = times_out(set(ports), 'status', file)
    assert status == 3 and 'no node answered' in err and out.count('node ') == 15, (status, out, err)


def some_silent(up):
    """status asks the stopped members of a running committee together, and waits once"""
    with without_majority(up, leader_too=False) as ports:
        _, out, err = times_out(ports, 'status', up.file, '--json', extra_s=FETCH_S)
    assert len([n for n in json.loads(out)['nodes'] if 'error' in n]) >= len(ports), (out, err)


def publishes(up):
    """without a majority a write waits once, whether or not the leader is among the silent"""
    member = ask('atlas', 'list', up.file)['cards'][1]['stable_id']

    def timed_out_in_the_write(ports):  # on a busy machine the hour may pass before the write is sent
        status, _, err = times_out(ports, 'atlas', 'publish', up.file, '--member', member, '--key', up.key,
                                   meanwhile=lambda: ask('atlas', 'get', up.file, member))
        assert status == 3, (status, err)
        return 'is not known' in err

    for leader_too in (False, True):
        with without_majority(up, leader_too=leader_too) as ports:
            until(lambda: timed_out_in_the_write(ports), 'a write that is sent before its time is over')


play_on_up((all_silent, some_silent, publishes))
