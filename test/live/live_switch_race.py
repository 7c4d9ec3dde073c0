#!/usr/bin/env python3
"""Owners ask for a change just as their committee switches to Simplex. Speaks TAP.

  live_switch_race.py PROGRAM PREVIOUS

PREVIOUS speaks the protocols of release 0.5.0.
"""
import os
import signal
import subprocess
import sys

from hosts_bed import FILE, play_on_hosts, put
from program import PROGRAM
from tap import PATIENCE, until

PREVIOUS = os.path.abspath(sys.argv[2])
HOSTS = ['north', 'south', 'east']


def added(h):
    """`committee --add --wait` outlasts the switch, which takes the epoch that it had signed"""
    h.program['east'] = PREVIOUS
    h.found(HOSTS, '--admit', 'all')  # that release keeps no list of writers
    h.join('west')
    h.kill('west')
    with subprocess.Popen([PROGRAM, 'committee', FILE, '--add', h.peer['west'], '--wait', '--timeout', str(PATIENCE),
                           *(f'--key={host}/node.key' for host in HOSTS)],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as change:
        assert any('retrying' in line for line in change.stdout)
        change.send_signal(signal.SIGSTOP)  # so that it asks no member that is restarting
        try:
            h.kill('east')
            del h.program['east']
            h.start('east')
            until(lambda: all(h.own(host)['ordering'] == 'simplex' for host in HOSTS), 'the switch')
        finally:
            change.send_signal(signal.SIGCONT)
        h.start('west')
        said = change.stdout.read()
    assert change.returncode == 0, said
    until(lambda: h.own('west')['epoch'] == 3, 'West to be a member')
    put('four')


sys.exit(1 if play_on_hosts([added]) else 0)
