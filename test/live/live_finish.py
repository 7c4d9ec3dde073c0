#!/usr/bin/env python3
"""A quorum goes on without a host that keeps the last release. Speaks TAP.

  live_finish.py PROGRAM PREVIOUS

PREVIOUS speaks the protocols of the last release.
"""
import os
import re
import signal
import sys
import tomllib
from pathlib import Path

from hosts_bed import FILE, ask, must, play_on_hosts, put
from program import run
from tap import PATIENCE, until

PREVIOUS = os.path.abspath(sys.argv[2])
HOSTS = ['north', 'south', 'east', 'west']
QUORUM = HOSTS[:3]
READS = 10


def upgrade(h, host):
    h.kill(host)
    del h.program[host]
    h.start(host)


def is_told_to_upgrade(host):
    return 'knows protocols up to 8' in Path(f'{host}.log').read_text(encoding='utf-8')


def newest(h, hosts):
    return all(h.own(host).get('protocol') == 9 for host in hosts)


def begin(h, ordering):
    h.kill(*h.nodes)
    os.mkdir(ordering)
    os.chdir(ordering)
    h.program.update(dict.fromkeys(HOSTS, PREVIOUS))
    h.found(HOSTS, trusts_all=ordering == 'raft', journals=True)
    put('first')


def cut_off_west(h):
    """If it heard of the new level, it would stop. Restarting it would lose the certificates that it serves."""
    until(lambda: 'second' in must('history', FILE, '--key', 'operator.key', '--host', h.peer['west']), "West's journal")
    h.nodes['west'].send_signal(signal.SIGSTOP)
    h.kill(*QUORUM)
    h.start(*QUORUM)


def check_west_is_reported(host):
    done = run('doctor', host)
    said = ' '.join(done.out.split())
    assert done.status == 1 and re.search(r'west \S+ was left out of an upgrade, and has only old data', said), done
    assert 'must upgrade it' in said, done
    done = run('committee', FILE)
    assert done.status == 1 and '3 of 4 members vote' in done.out and 'was left out' in done.out, done


def check_west_is_passed_over(h):
    """A client begins with any host, so one read proves little."""
    put('fourth')
    frozen = must('history', FILE, '--key', 'operator.key', '--host', h.peer['west'])
    assert 'first' in frozen and 'fourth' not in frozen, frozen
    for _ in range(READS):
        assert 'fourth' in must('history', FILE, '--key', 'operator.key')
        assert 'fourth' in must('history', FILE, 'k', '--key', 'operator.key')
        assert 'fourth' in must('get', FILE, 'k', '--stale')
        assert 'fourth' in must('get', FILE, '--stale')


def finish(h, ordering):
    for host in set(QUORUM) & set(h.program):
        upgrade(h, host)
    put('second')
    until(lambda: all(h.own(host).get('held_back_by') == [h.peer['west']] for host in QUORUM), 'West to be named')
    assert (h.own('north')['ordering'], h.own('north')['protocol']) == (ordering, 8)
    for command in 'status', 'doctor':
        said = ' '.join(run(command, 'north').out.split())
        assert 'held back by west' in said and 'coalition upgrade' in said and '--finish' in said, said
    assert 'without west' in must('upgrade', 'north', '--finish', '--yes')
    until(lambda: ask('host', 'agree', 'south', '--list')['proposals'], 'the proposal to reach South')
    assert ask('upgrade', 'south', '--finish', '--yes')['missing'] == 1
    until(lambda: '2 of the 3 owners' in must('host', 'agree', 'north', '--list'), 'North to count them')
    assert h.own('north')['protocol'] == 8
    if ordering == 'simplex':
        cut_off_west(h)
    told = must('host', 'agree', 'east', '--yes', '--timeout', PATIENCE)
    assert 'begins protocol 9' in told and 'done in every committee' in told, told
    until(lambda: newest(h, QUORUM), 'the new level')
    put('third')
    if ordering == 'simplex':
        h.nodes['west'].send_signal(signal.SIGCONT)
    until(lambda: is_told_to_upgrade('west'), 'West to be refused')
    assert 'Nothing is left to finish' in must('upgrade', 'north', '--finish', '--yes')
    assert ask('upgrade', 'north', '--finish', '--yes') == {'hash': None, 'missing': 0}
    if ordering == 'raft':  # it may have stopped by itself
        h.nodes['west'].terminate()
        h.nodes['west'].wait()
    check_west_is_reported('north')
    if ordering == 'simplex':
        done = run('upgrade', 'west', '--finish', '--yes')
        assert done.status == 1 and 'upgrade it first' in done.err, done
        check_west_is_reported('west')
        check_west_is_passed_over(h)
    upgrade(h, 'west')
    until(lambda: newest(h, HOSTS), 'West to return')
    must('committee', FILE, '--wait')
    must('committee', FILE, '--check', '--key', 'operator.key', '--timeout', PATIENCE)


def half_upgraded(h):
    """no rotation starts a committee unless a quorum of its hosts runs one release"""
    begin(h, 'simplex')
    for host in HOSTS[:2]:
        upgrade(h, host)
    put('half')
    hosts = tomllib.loads(Path(FILE).read_text(encoding='utf-8'))['committee']
    must('compose', 'organism', 'other', 'author.toml', '--key', 'operator.key', '--public', '--hosts', *hosts, '-o', 'other.toml')
    done = run('rotate', FILE, 'other.toml', '--empty', '--key', 'operator.key', '-o', 'rotation', '--timeout', PATIENCE)
    assert done.status == 1 and '3 hosts of the new other must run this version' in done.err, done
    assert any(f':{h.port[host]} first' in done.err for host in HOSTS[2:]), done


def on_simplex(h):
    """the owners of a quorum finish the upgrade; the host that is left out is told why, and returns once it is upgraded"""
    finish(h, 'simplex')


def on_raft(h):
    """the same where every host is trusted"""
    begin(h, 'raft')
    finish(h, 'raft')


sys.exit(1 if play_on_hosts([half_upgraded, on_simplex, on_raft]) else 0)
