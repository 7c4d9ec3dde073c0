#!/usr/bin/env python3
"""A committee of real processes passes from Ann to Ben, and no node's file changes.

  live_handover.py PROGRAM

The cases run in order. Speaks TAP.
"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from live_bed import PROGRAM, answered, ask, checked, run
from tap import PATIENCE, free_port, play, until

WAIT = ('--timeout', str(PATIENCE - 10))


class Boards:
    """OPERATOR.toml runs on hosts a and b; rogue.toml is Ann's other deployment, on x."""

    def __init__(self):
        self.running = {}
        self.peer = {n: ask('key', 'new', n + '.key')['peer'] for n in (*'abx', 'ann', 'ben', 'cay')}
        self.address = {n: f'{self.peer[n]}@127.0.0.1:{free_port()}' for n in 'abx'}
        for name in 'ann', 'ben', 'cay':
            self.deploy(name, name, 'ab', '', 5 if name == 'ann' else 1)
        self.deploy('rogue', 'ann', 'x', '{ require = "readers" }', 9)
        stable_id = ask('organism', 'ann.toml')['stable_id']
        for name in 'ann', 'ben':
            pathlib.Path(f'pins-{name}.toml').write_text(
                f'schema_version = 1\ninstance_name = "town"\npeers = ["{self.address["a"]}"]\n[[organism]]\n'
                f'role = "board"\nstable_id = "{stable_id}"\noperator = "{self.peer[name]}"\n')

    def deploy(self, name, operator, hosts, acl, version):
        pathlib.Path(name + '.toml').write_text(
            f'schema_version = 1\nkind = "organism"\nname = "board"\nacl = [{acl}]\n'
            f'operator = "{self.peer[operator]}"\ncommittee = {json.dumps([self.address[n] for n in hosts])}\n'
            '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
        checked('deploy', name + '.toml', '--component', 'board', '--key', operator + '.key',
                '--version', str(version), '-o', name + '.record')

    def start(self, hosts, file='ann.toml', record='ann.record'):
        for n in hosts:
            pathlib.Path(n + '.toml').write_text(
                f'key = "{n}.key"\nlisten = "{self.address[n][65:]}"\ndir = "{n}"\n'
                f'peers = ["{self.address["b" if n == "a" else "a"]}"]\n'
                f'components = [{{ file = "{file}", deployment = "{record}" }}]\n')
            with open(n + '.log', 'w', encoding='utf-8') as log:
                self.running[n] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', '--found', n + '.toml'],
                                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self, names):
        for n in list(names):
            self.running[n].kill()
            self.running.pop(n).wait()

    def applied(self, operator):
        until(lambda: all(f'the operator is {self.peer[operator]}' in pathlib.Path(n + '.log').read_text() for n in 'ab'),
              'the members to log the operator')


def hand(by, to, *more):
    return answered('handover', 'ann.toml', 'board', '--key', by + '.key', '--to', to + '.record', *WAIT, *more)


def get(file):
    return answered('get', file, '-c', 'board', '--collection', 'notes', 'k', '--stale', *WAIT)


def check(by):
    return answered('committee', 'ann.toml', '--component', 'board', '--check', '--key', by + '.key', *WAIT)


def fails(result, status, text):
    assert result[0] == status and text in result[2], result


def handed(b):
    """only the operator hands over, once, and to a key that has signed for this committee"""
    b.start('ab')
    assert answered('collection', 'write', 'ann.toml', 'board', 'map', 'notes', 'put', 'k', 'true',
                    '--key', 'ann.key', *WAIT)[0] == 0
    fails(hand('cay', 'ben'), 1, 'the operator is ' + b.peer['ann'])
    fails(hand('ann', 'rogue'), 2, 'not of the committee')
    fails(hand('ann', 'ann'), 1, 'is or was')
    signature = json.loads(hand('ann', 'ben', '--message', '--json')[1])['signatures'][0]
    until(lambda: run('handover', 'ann.toml', 'board', '--signature', signature, '--to', 'ben.record', *WAIT)[0] == 0,
          'the committee to be at the newest protocol')
    b.applied('ben')
    assert hand('ann', 'ben')[0] == 0
    fails(hand('ann', 'cay'), 1, 'the operator is ' + b.peer['ben'])
    fails(hand('ben', 'ann'), 1, 'is or was')


def refused(_):
    """the running committee obeys the new key, and the old one no more"""
    fails(check('ann'), 1, 'only the operator or a member')
    fails(run('retire', 'ann.toml', 'board', '--reason', 'retired', '--key', 'ann.key', *WAIT), 1, 'neither by the operator')
    assert check('ben')[0] == 0


def restarted(b):
    """the log replays through snapshots; after a lost disk only the new key recovers the committee"""
    b.kill('ab')
    pathlib.Path('node.toml').write_text(pathlib.Path('a.toml').read_text())
    checked('replay', '--snapshots', '.')
    shutil.rmtree('b')
    b.start('ab')
    recover = 'committee', 'ann.toml', '--component', 'board', '--recover', '--accept-loss', *WAIT, '--key'
    until(lambda: "needs the operator's key" in run(*recover, 'ann.key')[2], 'the refusal')
    checked(*recover, 'ben.key')
    b.applied('ben')


def followed(b):
    """old files bind along a chain of two, although the old key signs a later Deployment"""
    assert hand('ben', 'cay')[0] == 0
    b.applied('cay')
    b.start('x', 'rogue.toml', 'rogue.record')
    until(lambda: 'true' in get('rogue.toml')[1], 'even a reader of that Deployment to move')
    for file in 'ann.toml', 'pins-ann.toml', 'pins-ben.toml':
        assert 'true' in get(file)[1], file
    b.kill('x')


def proven(b):
    """without any Deployment of the first key, a proof holds for each key of the chain and for no other"""
    b.kill('ab')
    b.start('ab', record='cay.record')
    pins = pathlib.Path('pins-ann.toml').read_text()
    pathlib.Path('pins-x.toml').write_text(pins.replace(b.peer['ann'], b.peer['x']))
    until(lambda: run('get', 'pins-ann.toml', 'k', '--proof', 'proof', *WAIT)[0] == 0, 'a proof')
    for name in 'ann', 'ben':
        checked('check', 'proof', 'proof', '--trust', f'pins-{name}.toml')
    status, out, _ = run('check', 'proof', 'proof', '--trust', 'pins-x.toml')
    assert status == 1 and 'trusted operator' in out, out


def conflict(b):
    """a second statement of one key stops the readers that pin it, and no others"""
    assert hand('ann', 'cay', '-o', 'second')[0] == 0
    b.start('x', 'rogue.toml', 'second')
    until(lambda: 'hand-overs that conflict' in get('pins-ann.toml')[2], 'the conflict')
    assert 'true' in get('pins-ben.toml')[1]


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-handover-') as folder:
        os.chdir(folder)
        b = Boards()
        try:
            return play((handed, refused, restarted, followed, proven, conflict), b, go_on=False)
        finally:
            b.kill(b.running)


sys.exit(1 if main() else 0)
