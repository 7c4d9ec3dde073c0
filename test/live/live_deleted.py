#!/usr/bin/env python3
"""The files of a running member are deleted, moved or replaced, while its committee is idle. Speaks TAP.

  live_deleted.py PROGRAM raft|simplex|alone
"""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from hosts_bed import FILE, MAP, ask, must, play_on_hosts, put
from program import PROGRAM, run
from tap import PATIENCE, free_ports, until

MODE = sys.argv[2]
NAMES = {'raft': 'abc', 'simplex': 'abcd', 'alone': 'c'}[MODE]


def founded(hosts):
    """the committee runs"""
    Path('author.toml').write_text(MAP + ('' if MODE == 'simplex' else 'trust = "all"\n'), encoding='utf-8')
    must('key', 'new', 'operator.key')
    hosts.port.update({host: free_ports(2) for host in NAMES})
    contacts = [ask('host', 'init', f'127.0.0.1:{hosts.port[host]}', '--name', host, '--dir', host)['contact'] for host in NAMES]
    must('compose', 'organism', 'notes', 'author.toml', '--key', 'operator.key', '--public', '--hosts', *contacts, '-o', FILE)
    for host in NAMES:
        must('host', 'configure', FILE, '--found', *hosts.place(host))
    hosts.start(*NAMES)
    must('committee', FILE, '--wait', '--timeout', int(PATIENCE))
    put('first')


def stops(hosts, why):
    assert hosts.nodes['c'].wait(PATIENCE) == 1
    del hosts.nodes['c']
    assert why in Path('c.log').read_text(encoding='utf-8').splitlines()[-1]
    assert re.search(f'problem.*{why}', run('doctor', 'c', '--timeout', 1).out)


def rejoins(hosts, why):
    """It needs the others to refill it, and then its vote counts again."""
    stops(hosts, why)
    hosts.start('c')
    assert why in ask('status', '--node', 'c/node.toml')['nodes'][0]['damaged']
    assert 'has started afresh' in run('doctor', 'c', '--timeout', 1).out
    must('committee', FILE, '--wait', '--timeout', int(PATIENCE))
    hosts.kill('a')
    put(why)
    hosts.start('a')
    must('committee', FILE, '--wait', '--timeout', int(PATIENCE))
    shutil.rmtree('c/state/damaged')


def deleted(hosts):
    """a member without its folder stops, says why, and rejoins as one that lost its disk"""
    shutil.rmtree('c/state')
    rejoins(hosts, 'the data directory was deleted or moved')


def overwritten(hosts):
    """an older copy that is written over its log is not used"""
    shutil.copytree('c/state/log', 'older')
    put('later')
    last = hosts.own('a')['applied']
    until(lambda: hosts.own('c')['applied'] >= last, 'the write to reach it')
    shutil.copytree('older', 'c/state/log', dirs_exist_ok=True)
    rejoins(hosts, 'was replaced')


def moved(hosts):
    """an only member does not start blank, and goes on when its files are back"""
    os.rename('c/state/log', 'elsewhere')
    stops(hosts, 'was deleted or moved')
    ran = subprocess.run([PROGRAM, 'host', 'start', '--unsupervised', 'c'], capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert ran.returncode != 0 and 'Put the files back' in ran.stderr and '--set-aside' not in ran.stderr, ran
    os.rename('elsewhere', 'c/state/log')
    hosts.start('c')
    assert must('get', FILE, 'k', '--timeout', int(PATIENCE)).strip() == 'first'


def restored(hosts):
    """a backup brings an only member back after such a loss"""
    must('backup', 'c', '-o', 'monday')
    shutil.rmtree('c/state')
    stops(hosts, 'was deleted or moved')
    must('restore', 'monday', 'c', '--accept-loss')
    hosts.start('c')
    put('second')


sys.exit(1 if play_on_hosts([founded, moved, restored] if MODE == 'alone' else [founded, deleted, overwritten]) else 0)
