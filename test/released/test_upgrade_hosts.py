"""The three hosts of a society of the last release are upgraded one by one, and then one of its two gateways. Speaks TAP.

  test_upgrade_hosts.py PROGRAM

Both agents work after every step. Bob's gateway stays at the release, and keeps running.
"""
import contextlib
import json
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built, must
from program import PROGRAM as NEW
from program import run
from tap import PATIENCE, free_port, note, play, until

WAIT = '--timeout', str(PATIENCE)
HOSTS = 'carol', 'team', 'dave'  # in the order of their upgrade


class Society:
    def __init__(self):
        self.processes, self.programs, self.done, self.claimed = {}, {}, [], None

    def stop(self, name):
        if process := self.processes.pop(name, None):
            process.terminate()
            process.wait(PATIENCE)

    def start(self, program, name):
        self.stop(name)
        host = ('host', 'start', '--unsupervised') if program == NEW else ('society', 'run')
        words, ready = (host, 'ready:') if name in (*HOSTS, 'erin') else (('agent', 'run'), 'running')
        with open(f'{name}.log', 'w') as log:
            self.processes[name] = subprocess.Popen([program, *words, name], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.programs[name] = program
        until(lambda: ready in Path(f'{name}.log').read_text(), name)

    def do(self, name, *words):
        return json.loads(must(self.programs[name], 'agent', 'do', name, *words, '--json', *WAIT))

    def members(self, host):
        return json.loads(must(self.programs[host], 'society', 'members', host, '--json'))

    def components(self):
        return [c for node in json.loads(run('status', 'carol', '--json').out)['nodes'] for c in node.get('components', [])]

    def work(self, step):
        for author, worker in ('ann', 'bob'), ('bob', 'ann'):
            text = f'{step}, by {author}'
            task = self.do(author, 'post_task', text, '--review', '--priority', '1')['task']
            assert self.do(worker, 'take_task', '--task', task)['untrusted'] == text
            self.do(worker, 'finish_task', task, '--result', 'Done')
            self.do(author, 'review_task', task, 'accept')
            self.done.append(task)
            self.do(author, 'write', text, '--value', 'A note')
            self.do(author, 'say', text, '--to', worker, '--private')
            until(lambda: text in str(self.do(worker, 'wait')), 'the private message')
        for name in 'ann', 'bob':
            assert {row['task'] for row in self.do(name, 'tasks', '--state', 'done')['items']} == set(self.done)
            assert len(self.do(name, 'read', 'memory:notes', '--limit', '50')['items']) == len(self.done)


def founded(s):
    """the release makes a society with three hosts, and a named worker begins a task"""
    old = built()
    must(old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    s.start(old, 'team')
    for name in 'carol', 'dave':
        must(old, 'society', 'add-host', 'team', '--name', name)
        must(old, 'society', 'host', f'{name}.invite', '--at', f'127.0.0.1:{free_port()}', '-o', name, '--yes', *WAIT)
        s.start(old, name)
    until(lambda: all(s.members(name)['trust'] == 'majority' for name in HOSTS), 'majority trust')
    for name in 'ann', 'bob', 'late':
        must(old, 'society', 'invite', 'team', '--name', name)
    for name in 'ann', 'bob':
        must(old, 'agent', 'join', f'{name}.invite', '--yes', *WAIT)
        s.start(old, name)
    s.claimed = s.do('ann', 'post_task', 'In flight', '--once', 'key', '--worker', 'parser')['task']
    s.do('ann', 'take_task', '--task', s.claimed, '--minutes', '120', '--worker', 'parser')
    s.do('ann', 'hold', 'src/**', '--minutes', '120', '--worker', 'parser')
    s.work('Before the upgrade')


def seats(s):
    """an upgraded host and hosts of the release seat a fourth host together, and remove it again"""
    def sizes():
        return {len(c['roster']) for c in s.components()}

    old = built()
    s.start(NEW, 'carol')
    must(old, 'society', 'add-host', 'team', '--name', 'erin')
    must(NEW, 'society', 'host', 'erin.invite', '--at', f'127.0.0.1:{free_port()}', '-o', 'erin', '--yes', *WAIT)
    s.stop('dave')  # so the quorum needs a signature of each release
    until(lambda: 'erin' in [m['name'] for m in s.members('carol')['members']], 'Carol to hear of Erin')
    must(NEW, 'society', 'add-host', 'carol', '--name', 'erin')
    s.start(NEW, 'erin')
    until(lambda: sizes() == {4}, 'four hosts')
    s.start(old, 'dave')
    for host in HOSTS:
        must(s.programs[host], 'host', 'remove', host, 'erin')
    until(lambda: sizes() == {3}, 'three hosts')
    s.stop('erin')
    s.work('After two changes of hosts')


def hosts(s):
    """work continues after each host's upgrade, and after the first one goes back to the release"""
    for step, (name, program) in enumerate([(HOSTS[0], NEW), (HOSTS[0], built()), *((name, NEW) for name in HOSTS)]):
        s.start(program, name)
        must(NEW, 'committee', 'team/coalition.toml', '--wait', *WAIT)
        s.work(f'Step {step}')
    assert {c.get('ordering') for c in s.components()} == {'simplex'}
    must(NEW, 'agent', 'join', 'late.invite', '--yes', *WAIT)


def gateway(s):
    """the worker keeps its claim, reservation and idempotency key through its gateway's upgrade"""
    s.start(NEW, 'ann')
    you = s.do('ann', 'overview', '--worker', 'parser')['you']
    assert (you['tasks'][0]['task'], you['holds'][0]['name']) == (s.claimed, 'src/**'), you
    assert s.do('ann', 'post_task', 'In flight', '--once', 'key', '--worker', 'parser')['task'] == s.claimed
    assert s.do('ann', 'finish_task', s.claimed, '--result', 'Done', '--worker', 'parser')['state'] == 'done'
    s.done.append(s.claimed)
    s.do('ann', 'write', 'In flight', '--value', 'A note')
    s.work('After the upgrade')
    for name in HOSTS:
        s.stop(name)
        must(NEW, 'replay', name)


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as folder, contextlib.chdir(folder):
    society = Society()
    try:
        if failed := play([founded, seats, hosts, gateway], society, go_on=False):
            for member in society.processes:
                for line in Path(f'{member}.log').read_text().splitlines()[-8:]:
                    note(f'{member}: {line}')
    finally:
        for member in list(society.processes):
            society.stop(member)
sys.exit(1 if failed else 0)
