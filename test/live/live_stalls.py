#!/usr/bin/env python3
"""What the commands say while writes wait for certificates, and that their advice works. Speaks TAP.

  live_stalls.py PROGRAM FAULTY

FAULTY is faulty_member.c.
"""
import os
import re
import sys
import urllib.request
from pathlib import Path

from hosts_bed import FILE, must, play_on_hosts, put
from program import run
from tap import PATIENCE, until

FAULTY = os.path.abspath(sys.argv[2])
OWNERS = 'north', 'south', 'east'


def misbehave(host, how):
    Path(f'{host}.misbehaviour').write_text(how, encoding='utf-8')


def checks(node):
    return [run(command, node) for command in ('status', 'committee', 'doctor')]


def is_blocked_by_metrics(h, host):
    with urllib.request.urlopen(f'http://127.0.0.1:{h.port[host] + 1}/metrics', timeout=PATIENCE) as answer:
        return bool(re.search(r'(?m)^coalition_component_writes_blocked\{.*\} 1$', answer.read().decode()))


def stalled(h, *causes):
    """Waits until every command fails with these texts, whichever member is asked. Returns what `committee` says."""
    assert run('put', FILE, 'k', 'lost', '--key', 'operator.key', '--timeout', 2).status != 0
    until(lambda: all(is_blocked_by_metrics(h, host) for host in OWNERS), 'the metrics to show it')
    for done in *checks('north'), *checks('east'):
        assert done.status == 1 and all(cause in done.out for cause in causes), done
    return run('committee', 'north').out


def lone_claim(h):
    """one member's claim fails nothing"""
    h.program.update(east=FAULTY, west=FAULTY)
    h.found([*OWNERS, 'west'], '--admit', 'all')
    put('first')
    for claim in 'claims', 'refuses':
        misbehave('west', claim)
        assert h.own('west')['writes_blocked']
        must('committee', FILE, '--wait')
        assert [done.status for done in checks('north')] == [0, 0, 0]
    misbehave('west', '')


def unsigned(h):
    """members that do not sign are named, and their restart helps"""
    must('committee', FILE, '--transfer', h.peer['north'], '--key', 'operator.key')
    for host in 'east', 'west':
        misbehave(host, 'unsealed')
    said = stalled(h, 'do not sign', 'restart those nodes')
    assert set(re.findall(r'(\w+) \(\w{16}\)', said.splitlines()[0])) == {'east', 'west'}, said
    h.kill('east', 'west')
    for host in 'east', 'west':
        misbehave(host, '')
    h.start('east', 'west')
    put('restarted')
    must('committee', FILE, '--wait')
    assert [done.status for done in checks('east')] == [0, 0, 0]


sys.exit(1 if play_on_hosts([lone_claim, unsigned]) else 0)
