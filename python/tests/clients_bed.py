"""A committee with majority trust, every kind of call on it, and client programs in processes of their own."""
import os
import signal
import subprocess
import sys
import time

import coalition
import test_served as served
from committee import PATIENCE

ORDERED = '[[surface]]\nkind = "ordered"\nname = "sorted"\nlayout = "str>str"\n'
PACKAGE = os.path.dirname(os.path.dirname(coalition.__file__))  # the checkout's, or an installed one
ENVIRONMENT = dict(os.environ, PYTHONPATH=os.pathsep.join([PACKAGE, *sys.path]))
PROLOGUE = f'''
import os, signal, sys, threading, time
import coalition
agent = coalition.Agent()
bond = agent.bind_file('work.toml')
notes = bond.open('notes', {PATIENCE})
'''


def end_with_children(process):
    if process.returncode is None:
        os.killpg(process.pid, signal.SIGKILL)


class OnCommittee(served.OnCommittee):
    heading = served.HEADING + 'trust = "majority"\n' + ORDERED

    def program(self, text):
        """A client that has `agent`, `bond` and `notes`."""
        process = subprocess.Popen([sys.executable, '-W', 'ignore::DeprecationWarning', '-u', '-c', PROLOGUE + text],
                                   env=ENVIRONMENT, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, start_new_session=True)
        self.enterContext(process)
        self.addCleanup(end_with_children, process)
        return process

    def output_of(self, text):
        process = self.program(text)
        out = process.communicate(timeout=2 * PATIENCE)[0]
        self.assertEqual(process.returncode, 0, out)
        return out.splitlines()

    def signal_members(self, signo):
        for member in self.up.members:
            self.up.signal(member, signo)


class Caller:
    """Each kind of call, on a key of its own. A read checks that it gets what the last write has set."""

    WRITES = 'insert', 'transaction', 'lease'
    READS = 'copy', 'lookup', 'linear_lookup', 'read', 'prove', 'read_range', 'watch', 'reopen', 'time', 'status'

    def __init__(self, bond, key, copy=None):
        self.bond, self.key, self.count, self.timeout = bond, key, 0, PATIENCE
        self.map = copy  # None leaves the agent without a background thread
        self.transaction()

    @property
    def value(self):
        return f'{self.key} {self.count}'

    def next_value(self):
        self.count += 1
        return self.value

    def opened(self):
        return self.bond.open('sorted', self.timeout) if self.map is None else self.map

    def check(self, found):
        assert found == self.value, (found, self.value)

    def insert(self):
        assert self.opened().insert(self.key, self.next_value()).changed

    def transaction(self):
        surface = self.bond.wait(self.timeout).surface('sorted')
        assert coalition.Transaction(self.bond).then(surface).insert(self.key, self.next_value()).commit(self.timeout)

    def lease(self):
        with coalition.Lease(self.bond, ttl=30, timeout=self.timeout) as lease:
            assert lease.info().id == lease.id

    def copy(self):
        self.check(self.opened()[self.key])

    def lookup(self):
        self.check(coalition.lookup(self.bond, 'sorted', self.key, timeout=self.timeout))

    def linear_lookup(self):
        self.check(coalition.lookup(self.bond, 'sorted', self.key, timeout=self.timeout, linear=True))

    def read(self):
        self.check(coalition.read(self.opened(), self.key).value)

    def prove(self):
        proof = coalition.prove(self.bond, 'sorted', self.key, timeout=self.timeout)
        assert self.value.encode() in proof

    def read_range(self):
        (_, found), = coalition.scan(self.bond, 'sorted', prefix=self.key, timeout=self.timeout)
        self.check(found)

    def watch(self):
        with coalition.Watch(self.bond, 'sorted', self.key, timeout=self.timeout) as watch:
            self.check(watch.next(self.timeout).value)

    def reopen(self):
        with self.bond.agent.bind_file('work.toml') as bond, bond.open('sorted', self.timeout) as copy:
            assert 'notes' in bond.surfaces
            self.check(copy[self.key])

    def time(self):
        assert abs(self.bond.time_ms(self.bond.surface('sorted'), self.timeout) / 1000 - time.time()) < PATIENCE

    def status(self):
        assert self.bond.status()['state'] == 'ready' and 'bonds' in self.bond.agent.status()
