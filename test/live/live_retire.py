#!/usr/bin/env python3
"""A committee of real processes is rotated to a second one, which retires; with signatures made
elsewhere for its Deployment, its roster and its marker.

  live_retire.py PROGRAM

The cases run in order. Speaks TAP.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from live_bed import PROGRAM, answered, ask, checked, run
from tap import PATIENCE, free_port, play, until

WAIT = ('--timeout', str(PATIENCE - 10))
OPERATOR = ('--key', 'operator.key')
FAR = '2100-01-01T01:00:00+01:00'


class Boards:
    """old.toml on hosts a, b and new.toml on c, d are one stable id; r is a replica."""

    def __init__(self):
        self.running = {}
        self.peer = {n: ask('key', 'new', n + '.key')['peer'] for n in (*'abcdr', 'operator')}
        self.address = {n: f'{self.peer[n]}@127.0.0.1:{free_port()}' for n in 'abcdr'}
        known_peers = f'{{ require = "peers", peers = {json.dumps(sorted(self.peer.values()))} }}'
        for file, hosts, acl in ('old.toml', 'ab', ''), ('new.toml', 'cd', known_peers):
            pathlib.Path(file).write_text(
                f'schema_version = 1\nkind = "organism"\nname = "board"\nacl = [{acl}]\n'
                f'operator = "{self.peer["operator"]}"\n'
                f'committee = {json.dumps([self.address[n] for n in hosts])}\n'
                '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n'
                '[[surface]]\nkind = "stream"\nname = "news"\nlayout = "str"\n')

    def spawn(self, name, *args):
        with open(name + '.log', 'w', encoding='utf-8') as log:
            self.running[name] = subprocess.Popen([PROGRAM, *args], stdin=subprocess.DEVNULL,
                                                  stdout=log, stderr=log)

    def start(self, hosts, component):
        for n in hosts:
            pathlib.Path(n + '.toml').write_text(
                f'key = "{n}.key"\nlisten = "{self.address[n][65:]}"\ndir = "{n}"\n'
                f'peers = ["{self.address["b" if n == "a" else "a"]}"]\ncomponents = [{{ {component} }}]\n')
            self.spawn(n, 'host', 'start', '--unsupervised', '--found', n + '.toml')

    def kill(self, names):
        for n in list(names):
            self.running[n].kill()
            self.running.pop(n).wait()

    def retired(self, host):
        return until(lambda: ask('status', '--node', self.address[host])['nodes'][0]['components'][0]['retired'],
                     'the marker in status')


def printed(name, text):
    until(lambda: text in pathlib.Path(name + '.log').read_text(), f'{name} to print {text}')


def put(file, value):
    return answered('collection', 'write', file, 'board', 'map', 'notes', 'put', 'k', value, *OPERATOR, *WAIT)


def fails(result, status, text):
    assert result[0] == status and text in result[2], result


def signed(command, *signers):
    """The options for signatures that each signer made apart."""
    return [f'--signature={ask(*command, "--message", "--key", n + ".key")["signatures"][0]}' for n in signers]


def mistakes(b):
    """a marker that cannot be meant is refused before anybody is asked"""
    for words, text in (('--reason rotation', 'needs --to'), ('--reason retired --to board', 'no replacement'),
                        ('--reason tired', '--reason:'), ('--reason rotation --to board', 'that retires'),
                        ('--reason retired --at 2030-02-30T00:00:00Z', '--at is'),
                        ('--reason retired --signature 00', '128 hex digits')):
        fails(run('retire', 'old.toml', 'board', *words.split(), *OPERATOR), 2, text)
    deployment = ask('deploy', 'old.toml', '--component', 'board', *OPERATOR, '-o', 'old.record')['deployment']
    message = checked('retire', 'old.toml', 'board', '--reason', 'operator-exit', '--at', 'seq:5', '--message')
    assert message == b'mosaik.retire.v1'.hex() + deployment + '00050200\n', message


def deployed(b):
    """a Deployment signed elsewhere is the one that the key gives"""
    deploy = ('deploy', 'new.toml', '--component', 'board')
    signature = signed(deploy, 'operator')[0][-128:]
    checked(*deploy, '--signature', signature, '-o', 'new.record')
    checked(*deploy, *OPERATOR, '-o', 'same.record')
    assert pathlib.Path('new.record').read_bytes() == pathlib.Path('same.record').read_bytes()
    fails(run(*deploy, '--version', '2', '--signature', signature, '-o', 'x'), 1, 'not that of the operator')


def rotated(b):
    """a majority's signatures retire it: writes are refused, keys are read until --at"""
    b.start('ab', 'file = "old.toml"')
    assert put('old.toml', 'first')[0] == 0
    b.spawn('watch', 'get', 'old.toml', '-c', 'board', '--collection', 'notes', '--watch', '--snapshots', *WAIT)
    printed('watch', 'first')
    retire = ('retire', 'old.toml', 'board', '--reason', 'rotation', '--to', 'new.toml:board', '--empty', '--at', FAR, *WAIT)
    one, two = signed(retire, 'a', 'b')
    fails(run(*retire, one, one), 1, 'neither by the operator nor by a majority')
    fails(run(*retire, '--at', 'now', one, two), 1, 'is for another message')
    assert ask(*retire, two, one)['changed']
    assert not ask(*retire, *OPERATOR)['changed']
    fails(put('old.toml', 'late'), 1, 'retired, replacement board')
    assert 'first' in checked('get', 'old.toml', '-c', 'board', '--collection', 'notes', 'k', '--stale', *WAIT)
    state = b.retired('a')
    assert not state['in_effect'] and '4102444800000' in json.dumps(state['marker']), state


def followed(b):
    """a follower goes on at the next Deployment of the same stable id"""
    b.start('cd', 'file = "new.toml", deployment = "new.record"')
    assert put('new.toml', 'second')[0] == 0
    printed('watch', 'second')
    b.kill('ab')


def reseated(b):
    """a roster is proposed with a signature made elsewhere"""
    change = ('committee', 'new.toml', '--component', 'board', '--remove', b.peer['d'], *WAIT)
    assert ask(*change, *signed(change, 'operator'))['roster'] == [b.peer['c']]
    b.kill('d')


def ended(b):
    """after the operator retired it every reader is told: after kill -9, and through a replica"""
    checked('retire', 'new.toml', 'board', '--reason', 'retired', *OPERATOR, *WAIT)
    assert b.running['watch'].wait(PATIENCE) == 1
    printed('watch', 'retired')
    b.kill('c')
    b.start('c', 'file = "new.toml"')
    b.start('r', 'file = "new.toml", replica = true')
    assert b.retired('c')['in_effect']
    fails(put('new.toml', 'late'), 1, 'retired')
    fails(answered('get', 'new.toml', '-m', 'notes', 'k', *WAIT), 1, 'board: retired; it serves no more')
    for way in (), ('--through', b.address['r']):
        for read in ('get new.toml --map notes k --stale', 'get new.toml --map notes --stale', 'get new.toml --stream news'):
            fails(answered(*read.split(), *way, *WAIT), 1, 'retired')


def replayed(b):
    """the log replays"""
    b.kill('r')
    b.kill('c')
    pathlib.Path('c.toml').rename('node.toml')
    checked('replay', '--snapshots', '.')


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-retire-') as folder:
        os.chdir(folder)
        b = Boards()
        try:
            return play((mistakes, deployed, rotated, followed, reseated, ended, replayed), b, go_on=False)
        finally:
            b.kill(b.running)


sys.exit(1 if main() else 0)
