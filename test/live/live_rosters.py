#!/usr/bin/env python3
"""What operators and clients see of a committee that loses members, replaces them, or loses data.

  live_rosters.py PROGRAM

One committee of real processes goes through the cases in order. Speaks TAP.
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from live_bed import PROGRAM, answered, ask, checked, run
from tap import PATIENCE, free_port, play, until

MEMBER = '83612ff2930a210370bbef474e257e8757006bb4b9450ebe009787663512a065'
WAIT = ('--timeout', str(PATIENCE - 10))
BRIEFLY = ('--timeout', '1')  # for a look that is repeated until it shows what is expected


class Harbour:
    """Hosts a to f; the first roster is a, b, c."""

    def __init__(self, folder):
        self.folder, self.running = folder, {}
        self.peer = {n: ask('key', 'new', self.path(n + '.key'))['peer']
                     for n in (*'abcdef', 'operator', 'stranger')}
        self.listen = {n: f'127.0.0.1:{free_port()}' for n in 'abcdef'}
        self.operator = ('--key', self.path('operator.key'))
        self.file = self.write('harbour.toml')

    def path(self, name):
        return os.path.join(self.folder, name)

    def contacts(self, hosts):
        return json.dumps([f'{self.peer[n]}@{self.listen[n]}' for n in hosts])

    def write(self, name, committee='abc', peers=''):
        with open(self.path(name), 'w', encoding='utf-8') as f:
            f.write(f'schema_version = 1\ninstance_name = "example.harbour"\n'
                    f'operator = "{self.peer["operator"]}"\npeers = {self.contacts(peers)}\n'
                    f'[[lattice]]\nname = "ethereum.mainnet"\nstable_id = "{MEMBER}"\n'
                    f'[atlas]\ninstance = "default"\ntrust = "all"\nacl = []\ncommittee = {self.contacts(committee)}\n'
                    f'[ticket_issuer]\nname = "harbour.tickets"\nacl = []\n'
                    f'committee = ["{self.peer["operator"]}@{self.listen["a"]}"]\n')
        return self.path(name)

    def config(self, host, file='harbour.toml'):
        with open(self.path(host + '.toml'), 'w', encoding='utf-8') as f:
            f.write(f'key = "{host}.key"\nlisten = "{self.listen[host]}"\ndir = "{host}"\n'
                    f'components = [{{ file = "{file}", component = "atlas" }}]\n')
        return f.name

    def start(self, hosts, *options):
        for host in hosts:
            with open(self.path(host + '.log'), 'a', encoding='utf-8') as log:
                self.running[host] = subprocess.Popen(
                    [PROGRAM, 'host', 'start', '--unsupervised', *options, self.config(host)],
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, hosts):
        for host in hosts:
            self.running[host].terminate()
            assert self.running.pop(host).wait(PATIENCE) == 0, self.log(host)

    def log(self, host):
        with open(self.path(host + '.log'), encoding='utf-8') as f:
            return f.read()

    def committee(self, *more):
        return run('committee', self.file, '--component', 'atlas', *more)

    def healthy(self):
        status, out, err = self.committee('--wait', '--json', *WAIT)
        assert status == 0 and json.loads(out)['healthy'], (status, out, err)
        return json.loads(out)

    def replace(self, old, new):
        """The command is given before the new node runs."""
        self.healthy()
        with subprocess.Popen([PROGRAM, 'committee', self.file, '--component', 'atlas', '--add', self.peer[new],
                               '--remove', self.peer[old], *self.operator, *WAIT],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as command:
            assert 'retrying' in command.stderr.readline()
            self.start(new)
            assert command.wait() == 0, command.stderr.read()

    def publish(self, hint):
        checked('atlas', 'publish', self.file, '--member', MEMBER, '--hint', hint, *self.operator, *WAIT)

    def shows(self, hint):
        assert ask('atlas', 'get', self.file, MEMBER)['endpoint_hints'] == [hint]

    def end(self):
        for process in self.running.values():
            process.kill()
            process.wait()


def says(status, text, command):
    """Runs the command until it prints the text and exits with the status."""
    last = []

    def printed():
        last[:] = command()
        return last[0] == status and text in last[1] + last[2]
    try:
        until(printed, repr(text))
    except AssertionError as e:
        raise AssertionError(f'{e}: {last}') from None


def founded(h):
    """a committee whose members all vote is healthy"""
    h.start('abc', '--found')
    h.publish('first')
    says(0, 'every member votes', h.committee)
    says(0, 'it can spare any one member', h.committee)


def one_stopped(h):
    """with a member stopped `committee` fails, and --wait returns once it has caught up"""
    h.stop('c')
    h.publish('without c')
    says(1, f'not healthy: 2 of 3 members vote; {h.peer["c"][:16]} does not answer',
         lambda: h.committee(*BRIEFLY))
    assert h.committee('--wait', *BRIEFLY)[0] == 3
    says(0, '2 of 3 members answered', lambda: run('status', h.file, *BRIEFLY))
    h.start('c')
    h.healthy()
    node = until(lambda: ask('status', '--node', h.path('c.toml')), 'an answer')['nodes'][0]
    assert node['components'][0]['surfaces'][0]['index'] == 2, node


def logged(h):
    """the log says when a member left and came back; with --log json an error is JSON too"""
    line = rf'^\d{{4}}-\d\d-\d\dT[\d:.]+Z atlas: member {h.peer["c"][:16]} is '
    until(lambda: re.search(f'{line}away: .*{line}linked', h.log('a'), re.M | re.S), 'both lines')
    assert 'shuts down: the peer shuts down' not in h.log('a')
    status, _, err = run('host', 'start', '--unsupervised', '--log', 'json', h.path('missing-\udcff.toml'))
    assert status == 2 and json.loads(err)['event'] == 'error', err


def habits(h):
    """the spellings of other tools work"""
    assert checked('status', '-h') == checked('help', 'status') == checked('status', '--help')
    assert checked('-v') == checked('--version')
    assert json.loads(checked('atlas', 'ls', h.file, '-o', 'json', *WAIT))['cards']
    assert 'epoch 1' in checked('committee', 'list', h.file, '--component', 'atlas', '--wait', *WAIT)


def builds(h):
    """--version and `status` name the linker's build id"""
    build = re.search(r'build ([0-9a-f]{16})', checked('--version'))[1]
    assert 'Build ID: ' + build in subprocess.check_output(['readelf', '-n', PROGRAM], text=True,
                                                           env={**os.environ, 'LC_ALL': 'C'})
    assert checked('status', h.file, *WAIT).count(build) == 3


def no_majority(h):
    """without a majority `status` and `committee` fail"""
    for host in 'bc':
        h.running[host].send_signal(signal.SIGSTOP)
    try:
        says(1, 'no majority', lambda: run('status', h.file, *BRIEFLY))
        says(1, 'no majority', lambda: h.committee(*BRIEFLY))
    finally:
        for host in 'bc':
            h.running[host].send_signal(signal.SIGCONT)
    h.healthy()


def one_replaced(h):
    """after a replacement `status` and `committee --check` count the present roster"""
    h.replace('c', 'd')
    h.stop('c')
    h.healthy()
    said = ask('status', h.file, *WAIT)
    assert {n['peer'] for n in said['nodes']} == {h.peer[n] for n in 'abd'}, said
    assert (said['spanned'][0]['answered'], said['spanned'][0]['members']) == (3, 3), said
    says(0, h.peer['d'] + '  entry', lambda: h.committee('--check', *h.operator))


def edited(h):
    """an edited `committee` is stopped by `diff`, and named by readers, `status` and nodes"""
    file = h.write('edited.toml', committee='abd')
    status, out, _ = run('diff', h.file, file)
    assert status == 1 and out.startswith('stop: ') and '`peers`' in out, (status, out)
    assert run('diff', h.file, h.write('hinted.toml', peers='d'))[0] == 0
    says(3, 'restore `committee`', lambda: run('atlas', 'list', file))
    says(1, 'restore `committee`', lambda: run('status', file))
    h.stop('a')
    status, _, err = run('host', 'start', '--unsupervised', h.config('a', 'edited.toml'))
    assert status == 2 and 'restore `committee`' in err, (status, err)
    h.start('a')
    h.healthy()


def all_replaced(h):
    """all first members are replaced: clients get in through a former member, then through `peers`"""
    h.replace('b', 'e')
    until(lambda: h.committee('--transfer', h.peer['e'], *h.operator)[0] == 0, 'a leader that f does not know')
    h.replace('a', 'f')
    h.shows('without c')
    h.stop('ab')
    h.write('harbour.toml', peers='e')
    h.publish('second')
    h.shows('second')
    assert h.healthy()['epoch'] == 4
    says(0, 'epoch 4, 3 of 3 members linked', lambda: run('bind', h.file))


def revoked(h):
    """a revocation adds to the newest list, also when an older one is given"""
    def revoke(n, *more):
        return run('tickets', 'revoke', h.file, *h.operator, '--jti', f'{n:032x}', '--json', *more)
    older = h.path('older.list')
    for n, more in (1, ('-o', older)), (2, ()), (3, ('--list', older)):
        status, out, err = revoke(n, *more, *WAIT)
        assert status == 0 and json.loads(out)['revoked'] == n, (n, out, err)
    assert json.loads(revoke(4, '--offline', '-o', older)[1])['revoked'] == 2
    assert json.loads(revoke(5, '--replace', *WAIT)[1])['revoked'] == 1


def restored(h):
    """older copies on two of three: the difference is named, and no log is overwritten"""
    for host in 'de':
        h.running[host].send_signal(signal.SIGSTOP)
        os.waitpid(h.running[host].pid, os.WUNTRACED)
        shutil.copytree(h.path(host), h.path(host + '.copy'))
        h.running[host].send_signal(signal.SIGCONT)
    h.publish('acknowledged')
    h.healthy()
    h.stop('f')
    h.end()
    for host in 'de':
        shutil.rmtree(h.path(host))
        os.rename(h.path(host + '.copy'), h.path(host))
    h.start('de')
    h.publish('on the copies')
    h.start('f')

    def ended():  # whichever side leads, the other one stops
        return [n for n, p in h.running.items() if p.poll() is not None]
    host = until(ended, 'a member to stop')[0]
    assert h.running[host].returncode == 1 and re.search(
        'went back to older data|signed another history', h.log(host)), h.log(host)


def recovered(h):
    """two of three wiped: the operator, and nobody else, recovers the committee from the third"""
    h.end()
    for host in 'de':
        shutil.rmtree(h.path(host))
    h.start('def')
    says(1, 'may be lost', lambda: h.committee('--recover', *h.operator))
    says(1, '--recover', h.committee)
    says(1, f'{h.peer["d"][:16]} has no vote (lost disk)', lambda: run('status', h.file))
    recover = ('committee', h.file, '--component', 'atlas', '--recover', '--accept-loss', *WAIT)
    status, _, err = answered(*recover, '--key', h.path('stranger.key'))
    assert status == 1 and "the operator's key" in err, (status, err)
    assert h.peer['f'] in checked(*recover, *h.operator)
    h.shows('acknowledged')
    status, _, err = answered(*recover, *h.operator)
    assert status == 1 and 'needs no recovery' in err, (status, err)
    h.stop('f')
    h.publish('without the survivor')
    h.stop('de')


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-rosters-') as folder:
        h = Harbour(folder)
        try:
            return play((founded, one_stopped, logged, habits, builds, no_majority, one_replaced, edited,
                         all_replaced, revoked, restored, recovered), h, go_on=False)
        finally:
            h.end()


sys.exit(1 if main() else 0)
