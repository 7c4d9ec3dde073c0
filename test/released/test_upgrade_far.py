#!/usr/bin/env python3
"""A rolling upgrade from the last release while the members are far apart, and one is behind NAT. Speaks TAP.

  test_upgrade_far.py PROGRAM WIRE

Clients of both builds write at every step.
"""
import itertools
import json
import sys

from builds import built
from program import PROGRAM
from tap import PATIENCE, play, until
from wan import Wan
from wan_bed import PORT, Committee

RTT_MS = 160


class Upgrade:
    def __init__(self, wan, old):
        wan.behind('gateway', 'c')
        self.wan, self.old, self.numbers, self.written = wan, old, itertools.count(), []
        self.committee = Committee(wan, PROGRAM, 'a b c', address={'c': f'{wan.ip["gateway"]}:{PORT}'}, choices={})
        self.committee.found(program=old)
        self.write()

    def must(self, program, verb, *words):
        ran = self.wan.run('desk', program, verb, self.committee.file, *words, '--timeout', PATIENCE)
        assert ran.status == 0, (program, verb, ran)
        return ran.out

    def write(self):
        for writer, reader in (self.old, PROGRAM), (PROGRAM, self.old):
            self.written.append(key := f'key{next(self.numbers)}')
            self.must(writer, 'put', key, key)
            until(lambda: self.wan.run('desk', reader, 'get', self.committee.file, key).out == key + '\n', key)

    def replace(self, host):
        self.committee.stop(host)
        self.committee.start(host)
        self.must(PROGRAM, 'committee', '--wait')
        self.write()

    def levels(self):
        return [self.committee.status(host)['protocol'] for host in 'abc']


def upgrade():
    """members of both builds form one committee, each build leads the other, and no write is lost"""
    old = built()
    with Wan(sys.argv[2], 'a b gateway desk', RTT_MS) as wan:
        u = Upgrade(wan, old)
        before = json.loads(u.must(PROGRAM, 'status', '--json'))['nodes'][0]['components'][0]['members'][0]['protocol']
        for host in sorted('ab', key=u.committee.peer.get):  # as the roster has them
            u.replace(host)
            for leader in 'c', host:
                u.committee.lead(leader)
                u.write()
            u.must(PROGRAM, 'committee', '--check', '--key', u.committee.key)
            assert max(u.levels()) <= before  # which the last release knows
        u.replace('c')
        newest = json.loads(u.must(PROGRAM, 'status', '--json'))['nodes'][0]['newest_protocol']
        until(lambda: u.levels() == [newest] * 3, 'the newest protocol')
        assert 'reached through' in u.must(PROGRAM, 'status', '--verbose')
        for key in u.written:
            assert u.must(PROGRAM, 'get', key) == key + '\n'


sys.exit(1 if play([upgrade]) else 0)
