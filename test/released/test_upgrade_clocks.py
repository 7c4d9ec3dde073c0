#!/usr/bin/env python3
"""Wrong clocks in a committee that takes only signed commands of listed writers. Speaks TAP.

  test_upgrade_clocks.py PROGRAM

MK_CLOCK_SHIFT names the library of test/wire/clock_shift.c.
"""
import json
import os
import struct
import sys
from pathlib import Path
from unittest.mock import patch

from builds import built, date_of
from live_bed import PROGRAM, checked, run
from owners_bed import WAIT, play_on_owners
from service_bed import shifted_clock
from tap import until

RELEASE = Path('f1e0b37b')
HOUR, YEAR = 3600, 365 * 86400
WALL, SUSPENDED = 0, 3


def boot(o, hosts, ahead, program=PROGRAM):
    for host in hosts:
        founds = () if (o.folder / host).exists() else ('--found',)
        if host in o.running:
            o.stop(host)
        with patch.dict(os.environ, shifted_clock(str(o.folder / f'{host}.clock'), ahead)):
            o.start(host, *founds, program=program)


def set_clock(o, hosts, number, seconds):
    for host in hosts:
        with open(o.folder / f'{host}.clock', 'r+b') as file:
            file.seek(8 * number)
            file.write(struct.pack('=q', seconds * 10**9))


def put(o, value, *options):
    return run('put', o.file, 'k', value, '--key', o.key('e'), *options)


def status(o):
    return run('status', o.file, '--timeout', '2')


def jumped(o):
    """under the release, clocks that were a year ahead stop all writes"""
    date_of(RELEASE)
    acl = f'acl = [{{ require = "peers", peers = {json.dumps(sorted(o.peer.values()))} }}]'
    o.file.write_text(o.file.read_text().replace('acl = []', acl))
    boot(o, 'abcd', YEAR, built(RELEASE))
    o.healthy()
    until(lambda: all(c['time_ms'] for node in json.loads(checked('status', o.file, '--json'))['nodes']
                      for c in node['components']), 'machine time')
    boot(o, 'abcd', 0, built(RELEASE))
    o.healthy()
    assert put(o, 'never', '--timeout', '3').status != 0


def upgraded(o):
    """after the upgrade a writer with a right clock is admitted, and writes"""
    for host in 'abcd':
        boot(o, host, 0)
        o.healthy()
    assert (ran := put(o, 'upgraded', *WAIT)).status == 0, ran
    o.shows('k', 'upgraded')
    assert "committee's time is" in status(o).out


def slow_clock(o):
    """a slow clock counts against health, while writes go on"""
    set_clock(o, 'abc', SUSPENDED, 20 * YEAR)
    until(lambda: f'the clock of {o.peer["d"][:16]} is' in status(o).out, 'the slow clock to be named')
    assert not json.loads(run('committee', o.file, '--json').out)['healthy']
    until(lambda: put(o, 'slow').status == 0, 'a write')
    until(lambda: status(o).status == 0, 'status to pass')


def blocked(o):
    """with another member down, status fails and names that clock, until it is set"""
    o.stop('c')
    set_clock(o, 'ab', SUSPENDED, 20 * YEAR + HOUR)
    assert status(o).status != 0
    until(lambda: (ran := status(o)).status == 1 and f'set the clock of member {o.peer["d"][:16]}' in ran.err, 'status to fail')
    set_clock(o, 'd', WALL, 20 * YEAR + HOUR)
    until(lambda: status(o).status == 0, 'status to pass')
    assert (ran := put(o, 'set', *WAIT)).status == 0, ran


sys.exit(1 if play_on_owners([jumped, upgraded, slow_clock, blocked], 'abcd', 'trust = "majority"\n') else 0)
