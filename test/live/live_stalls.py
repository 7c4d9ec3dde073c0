#!/usr/bin/env python3
"""What the commands say while writes wait for certificates, and that their advice works. Speaks TAP.

  live_stalls.py PROGRAM FAULTY

FAULTY is faulty_member.c. Only under Raft can a leader cause a stall, so those cases need $WITHOUT_SIMPLEX.
"""
import os
import re
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts_bed import FILE, ask, must, play_on_hosts, put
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


def take_the_lead(h, host):
    misbehave(host, 'leads')

    def leads():
        put('lead')  # an idle member takes no turn
        return h.own('north')['leader'] == h.peer[host]
    until(leads, f'{host} to lead')


def together(command, hosts=OWNERS):
    with ThreadPoolExecutor(len(hosts)) as pool:
        for said in pool.map(lambda host: must(*command.replace('NODE', host).split(), '--yes'), hosts):
            assert 'done: the roster' in said, said
    assert run('put', FILE, 'k', 'works', '--key', 'operator.key', '--timeout', PATIENCE).status == 0


def lone_claim(h):
    """one member's claim fails nothing"""
    h.program.update(east=FAULTY, west=FAULTY, fifth=FAULTY)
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


def transfer(h):
    """--transfer fails if the same member still leads"""
    take_the_lead(h, 'west')
    done = run('committee', FILE, '--transfer', '--key', 'operator.key', '--timeout', 2)
    assert done.status == 3 and 'still leads' in done.err, done


def replaced_in_vain(h):
    """`host agree` fails if the host that it replaced still leads, and prevents certificates"""
    misbehave('west', 'leads unmarked')
    proposal = h.join('fifth', '--replaces', 'west').split()[-1]
    for host in OWNERS[:2]:
        must('host', 'agree', host, proposal)
    until(lambda: 'it needs 1 more' in must('host', 'agree', 'east', proposal, '--list'), 'the consent to reach East')
    done = run('host', 'agree', 'east', proposal, '--timeout', PATIENCE)
    assert done.status == 1 and '`coalition committee NODE -c notes --force --key NODE/node.key`' in done.err, done
    assert 'done in every' not in done.out
    stalled(h, 'is not a member', '--force --key')


def forced(h):
    """--force with the roster that the committee has already restarts it, and only once"""
    command = f'committee NODE -c notes --force --remove {h.peer["west"]} --add fifth --key NODE/node.key'
    together(command)
    h.kill('west')
    must('committee', 'north', '--wait')
    until(lambda: not ask('host', 'agree', 'north', '--list')['proposals'], 'the proposal to end')
    epoch = h.own('north')['epoch']
    together(command, ['north'])
    assert h.own('north')['epoch'] == epoch


def leader(h):
    """a leader that asks for no signatures is named, and the printed command removes it"""
    take_the_lead(h, 'fifth')
    misbehave('fifth', 'leads unmarked')
    said = stalled(h, 'because the leader', '3 owners run this together')
    assert 'the leader fifth' in said, said
    together(re.search(r'`coalition (committee .*?)`', said)[1])
    must('committee', 'north', '--wait')


ON_RAFT = [transfer, replaced_in_vain, forced, leader] if 'WITHOUT_SIMPLEX' in os.environ else []
sys.exit(1 if play_on_hosts([lone_claim, unsigned, *ON_RAFT]) else 0)
