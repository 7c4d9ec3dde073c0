"""Three hosts of release 0.3.0 are upgraded one by one, while a gateway of that release keeps running.

  test_upgrade_members.py PROGRAM
"""
import contextlib
import json
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built
from program import PROGRAM as NEW
from tap import PATIENCE, free_port, note, play, until

OLD = built(Path('f1e0b37b'))
WAIT = '--timeout', PATIENCE


def run(program, *words, status=0):
    ran = subprocess.run([program, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=3 * PATIENCE)
    assert status in (None, ran.returncode), ran
    return ran


def members(program, folder):
    return json.loads(run(program, 'society', 'members', folder, '--json').stdout)


class Society:
    def __init__(self):
        self.processes, self.removed, self.count = {}, [], 0

    def stop(self, name):
        if process := self.processes.pop(name, None):
            process.terminate()
            process.wait(PATIENCE)

    def start(self, program, name, kind='society', ready='ready:'):
        self.stop(name)
        with open(f'{name}.log', 'w') as log:
            self.processes[name] = subprocess.Popen([program, kind, 'run', name], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until(lambda: ready in Path(f'{name}.log').read_text(), name)

    def write(self, name):
        return run(OLD, 'put', f'{name}/coalition.toml', '--component', 'memory', '--map', 'notes', name, 'here', '--key', f'{name}/peer.key',
                   '--ticket', f'{name}/tickets/memory.ticket', *WAIT, status=None)

    def use(self, admin, folder='team', guests=(OLD, NEW)):
        """Each guest joins by an invitation of the release, writes, and is removed."""
        for guest in guests:
            self.count += 1
            name = f'guest{self.count}'
            run(guest, 'agent', 'join', f'{name}.invite', '--yes', *WAIT)
            until(lambda: self.write(name).returncode == 0, f'a write of {name}')
            run(admin, 'society', 'remove', folder, name, *WAIT)
            self.removed.append(name)
            until(lambda: self.write(name).returncode == 1, f'the refusal of {name}')
        assert all(self.write(name).returncode == 1 for name in self.removed)
        until(lambda: run(OLD, 'agent', 'do', 'bob', 'post_task', f'Task {self.count}', *WAIT, status=None).returncode == 0, 'a task')
        assert 'The first task' in run(OLD, 'agent', 'do', 'bob', 'tasks', *WAIT).stdout and self.processes['bob'].poll() is None


def upgrade(s, order):
    run(OLD, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    s.start(OLD, 'team')
    for name in 'carol', 'dave':
        run(OLD, 'society', 'add-host', 'team', '--name', name)
        run(OLD, 'society', 'host', f'{name}.invite', '--at', f'127.0.0.1:{free_port()}', '-o', name, '--yes', *WAIT)
        s.start(OLD, name)
    until(lambda: all(members(OLD, name)['trust'] == 'majority' for name in order), 'majority trust')
    for name in 'bob', *(f'guest{i}' for i in range(1, 8)):
        run(OLD, 'society', 'invite', 'team', '--name', name)
    run(OLD, 'agent', 'join', 'bob.invite', '--yes', *WAIT)
    s.start(OLD, 'bob', 'agent', 'running')
    run(OLD, 'agent', 'do', 'bob', 'post_task', 'The first task', *WAIT)
    for name in order[:2]:
        s.start(NEW, name)
        s.use(NEW if name == order[0] else OLD)
    before = members(OLD, 'team')
    s.start(NEW, order[2])
    until(lambda: all(Path(name, 'roster.json').exists() for name in order), 'the import')
    after = members(NEW, 'dave')
    assert after['fingerprint'] == before['fingerprint']
    assert all(old.items() <= new.items() for old, new in zip(before['members'], after['members'], strict=True)), (before, after)
    s.use(NEW)
    s.stop('team')
    s.use(NEW, 'carol', [NEW])


def upgrade_two(s, order):
    run(OLD, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    s.start(OLD, 'team')
    run(OLD, 'society', 'add-host', 'team', '--name', 'carol')
    run(OLD, 'society', 'host', 'carol.invite', '--at', f'127.0.0.1:{free_port()}', '-o', 'carol', '--yes', *WAIT)
    s.start(OLD, 'carol')
    run(OLD, 'agent', 'join', 'team', '--name', 'bob', *WAIT)
    for name in order:
        s.start(NEW, name)
    founder = '{peer}@{address}'.format(**members(NEW, 'team')['members'][0])
    until(lambda: all([m['place'] for m in c['members']].count('learner') == 1
                      for c in json.loads(run(NEW, 'status', '--node', founder, '--json', status=None).stdout)['nodes'][0]['components']),
          'the replica')
    s.stop('carol')
    assert s.write('bob').returncode == 0


def in_order(*order):
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder):
        s = Society()
        try:
            (upgrade if len(order) == 3 else upgrade_two)(s, order)
        except AssertionError:
            for name in s.processes:
                for line in Path(f'{name}.log').read_text().splitlines()[-8:]:
                    note(f'{name}: {line}')
            raise
        finally:
            for name in list(s.processes):
                s.stop(name)


def founder_first():
    """the founder is upgraded first"""
    in_order('team', 'carol', 'dave')


def founder_last():
    """the founder is upgraded last"""
    in_order('carol', 'dave', 'team')


def two_hosts():
    """the second of two hosts gives up its vote, and may then be down"""
    in_order('team', 'carol')


sys.exit(1 if play([two_hosts, founder_first, founder_last]) else 0)
