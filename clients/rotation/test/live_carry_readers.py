"""What depends on an organism while a rotation admits writers to it: composites, a replica, proofs and a gateway.

`books` is a Python organism on three hosts under majority trust. `panel` is a stream on one host, under its operator.
The cases build on each other.
"""
import json
import re
import shlex
import subprocess
from pathlib import Path

import coalition
from door_bed import Door
from live_bed import ask, checked, run
from rotation_bed import WAIT, Harbour, edit, fails, key, main, rotation
from tap import PATIENCE, until

PROGRAM = '''from coalition.organism import Map, Organism, Stream, command, observe, observe_gap, u64


class Books(Organism):
    amounts: Stream[u64]
    last: Map[str, u64]

    @command
    def pay(self, amount: u64) -> None:
        self.amounts.append(amount)
        self.last['amount'] = amount


class Sum(Organism):
    totals: Map[str, u64]

    @observe('books', 'amounts')
    def paid(self, amount: u64) -> None:
        self.totals['all'] = self.totals.get('all', 0) + amount


Books.main(Sum)
'''
OPINION = 'Opinion{seq:u64,input:id,label:u32,cites:*{member:[20]u8,surface:id,clock:u64,commit:id}}'
PYTHON = ('--program', 'books.py')
NODE = 'program = "../../books.py"\n'
WRITER = ('--key', 'writer.key', *WAIT)


def authors(*words, statuses=(0,)):
    """Runs a command of the author's program, which knows the types of the files."""
    ran = subprocess.run(['python3', 'books.py', *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert ran.returncode in statuses, ran
    return ran.stdout


def write_organism(h, file, name, hosts, rest):
    committee = json.dumps([host.address for host in hosts])
    Path(file).write_text(f'{h.head}kind = "organism"\nname = "{name}"\ncommittee = {committee}\n{rest}')


def observing(kind, role, source):
    stable_id = ask('organism', source, *PYTHON)['stable_id']
    operator = re.search('operator = ".*"', Path(source).read_text())[0]
    return (f'[content]\ntype = "{kind}"\nmembers = [{{ role = "{role}", stable_id = "{stable_id}", {operator} }}]\n'
            f'[[span.organism]]\nrole = "{role}"\nstable_id = "{stable_id}"\n')


def deployed(name):
    authors('deploy', f'{name}0.toml', '-c', name, '--key', 'operator.key', '-o', f'{name}.deployment')
    return f'{{ file = "../../{name}0.toml", deployment = "../../{name}.deployment" }}'


class Readers(Harbour):
    def start(self):
        *self.members, self.observer, self.replica = self.hosts
        self.generation, self.paid = 0, 0
        Path('books.py').write_text(PROGRAM)
        writers = json.dumps([key('writer'), ask('agent', 'new', 'ann', '-o', 'ann')['peer']])
        acl = f'acl = [{{ require = "peers", peers = {writers} }}]\n'
        write_organism(self, 'books0.toml', 'books', self.members, f'trust = "majority"\n{acl}[content]\ntype = "books"\n')
        write_organism(self, 'panel0.toml', 'panel', self.members[:1],
                       f'{acl}[[surface]]\nkind = "stream"\nname = "opinions"\nlayout = "{OPINION}"\n')
        write_organism(self, 'sum.toml', 'sum', [self.observer], observing('sum', 'books', 'books0.toml'))
        write_organism(self, 'vote.toml', 'vote', [self.observer], observing('vote', 'voice', 'panel0.toml'))
        for host in self.members:
            host.configure([deployed('books')] + [deployed('panel')] * (host is self.members[0]), NODE)
        self.observer.configure(['{ file = "../../sum.toml" }', '{ file = "../../vote.toml" }'],
                                NODE + f'peers = ["{self.members[0].address}"]\n')
        self.replica.configure(['{ file = "../../books0.toml", replica = true }'], NODE)
        for host in self.hosts:
            host.start('--found')
        checked('committee', 'books0.toml', '--wait', *WAIT, *PYTHON)
        checked('handshake', 'books0.toml', '-o', 'site0', *PYTHON)
        checked('handshake', 'sum.toml', '-o', 'sum-site', *PYTHON)

    def write(self, gateway=None):
        """Each amount is another power of ten, so the total shows how often each one was counted."""
        arguments = json.dumps({'amount': 10 ** self.paid})
        if gateway:
            assert gateway.tool('call', role='books', name='pay', arguments=arguments)['done']
        else:
            checked('call', 'site0', 'pay', arguments, *WRITER)
        self.speak()

    def speak(self):
        self.paid += 1
        with coalition.Agent(key=coalition.read_key('writer.key')) as agent:
            bond = agent.bind_file(f'panel{self.generation}.toml').wait(PATIENCE)
            opinion = {'seq': self.paid, 'input': bytes([self.paid]) * 32, 'label': 1, 'cites': []}
            coalition.append(bond, bond.surface('opinions'), opinion, timeout=PATIENCE)

    def carry(self):
        old, self.generation = self.generation, self.generation + 1
        for name, hosts in ('books', self.members), ('panel', self.members[:1]):
            new = edit(f'{name}{old}.toml', f'{name}{self.generation}.toml', ('peers = [', f'peers = ["{key(f"{name}{old}")}", '))
            deliver = '; '.join(f'cp -r "$1" {host.folder}/releases' for host in hosts)
            words = rotation(f'{name}{old}.toml', new, '--deliver', deliver)
            said = authors(*words, statuses=(0, 3))
            if 'the rotation is complete' not in said:
                self.retire(said)
                assert 'the rotation is complete' in authors(*words)

    def retire(self, said):
        """Runs the two commands that `rotate` printed."""
        sign, send = (shlex.split(line)[1:] for line in re.findall(r': (coalition retire .*?) --(?:message|signature)', said))
        for host in self.members:
            Path(f'{host.folder}.sig').write_text(authors(*sign, '--message', '--key', f'{host.folder}/node.key'))
        authors(*send, *(f'--signature={host.folder}.sig' for host in self.members), *WAIT)


def status_of(host):
    return ask('status', '--node', host.address, *WAIT)['nodes'][0]


def drivers(h):
    return {c['component']: c['driver'] for c in status_of(h.observer)['components']}


def counted_once(h):
    def total():
        return int(run('get', 'sum-site', 'all', *WAIT).out or 0)

    until(lambda: total() >= 10 ** (h.paid - 1), 'the sum of all payments')
    assert total() == int('1' * h.paid), total()
    until(lambda: run('get', 'vote.toml', (bytes([h.paid]) * 32).hex(), *WAIT).status == 0, 'the last label')
    for name, driver in drivers(h).items():
        member, = driver['members']
        assert driver['data']['late'] == driver['lost'] == 0 and 'gaps' not in driver and member['state'] == 'heard', (name, driver)


def through_replica(h, site, *more):
    return run('get', site, 'amount', '--through', h.replica.address, '--timeout', '2', *more)


def restart_replica(h, file):
    h.replica.stop()
    (h.replica.folder / 'log').unlink()
    h.replica.configure([f'{{ file = "../../{file}", replica = true }}'], NODE)
    h.replica.start()


def replica_has_stopped(h):
    until(lambda: 'get that file or handshake' in h.replica.log(), 'the advice')
    assert 'get that file or handshake' in status_of(h.replica)['replicas'][0]['why']


def running(h):
    """an author's composite and a built-in one count each commit once across a carry, and a gateway goes on calling"""
    Path('ann/mandate.toml').write_text(checked('call', 'site0', 'pay', '--mandate', '60/h'))
    h.write()
    with Door('site0', '--home', 'ann') as gateway:
        h.write(gateway)
        counted_once(h)
        checked('get', 'site0', 'amount', '--proof', 'before.proof', *WAIT)
        until(lambda: through_replica(h, 'site0').out.strip() == '10', 'the replica')
        h.carry()
        h.write(gateway)
        until(lambda: gateway.tool('read', surface='books:last', key='amount')['items'][0]['untrusted']['value'] == 100, 'the read')
    counted_once(h)


def proofs(_):
    """the old file verifies both proofs; a handshake that was made from a file has no ancestry, and says what to do"""
    checked('handshake', 'books1.toml', '-o', 'site1', *PYTHON)
    for site in 'site0', 'site1':
        assert not run('get', site, 'amount', '--proof', 'after.proof', *WAIT).err
        checked('check', 'proof', 'after.proof', '--trust', 'site0')
        checked('check', 'proof', 'after.proof', '--trust', 'site1')
    deployment = ask('check', 'proof', 'before.proof', '--trust', 'site0')['deployment']
    fails(1, f'another deployment, {deployment}', 'check', 'proof', 'before.proof', '--trust', 'site1')
    fails(1, "get that deployment's file", 'check', 'proof', 'before.proof', '--trust', 'site1')


def replica(h):
    """a replica with the old file serves no value and says what to do; with the new file it serves the old file's readers"""
    replica_has_stopped(h)
    status, out, err = through_replica(h, 'site0', '--stale')
    assert status != 0 and not out and 'a replica needs the new file' in err, (out, err)
    restart_replica(h, 'books1.toml')
    until(lambda: through_replica(h, 'site0').out.strip() == '100', 'the replica')


def off(h):
    """composites that were off during two carries count each commit once, although the first deployment is gone"""
    h.observer.stop()
    for _ in range(2):
        h.write()
        h.carry()
    h.write()
    for host in h.members:
        host.stop()
        host.configure([], NODE)
        host.start()
    h.observer.start()
    counted_once(h)


def later(h):
    """they and the gateway go on after a restart, and a replica of the dropped deployment says what to do"""
    h.observer.stop()
    h.observer.start()
    with Door('site0', '--home', 'ann') as gateway:
        h.write(gateway)
    counted_once(h)
    restart_replica(h, 'books0.toml')
    replica_has_stopped(h)


def excluded(h):
    """a replica that the operator's Deployment moves does not serve a kept state to readers of the old ACL"""
    host, reader = h.members[0], key('reader')
    listed = json.dumps([reader, checked('key', 'show', 'writer.key').strip(), h.replica.address[:64]])
    write_organism(h, 'secret0.toml', 'secret', [host], f'acl = [{{ require = "peers", peers = {listed} }}, {{ require = "readers" }}]\n'
                   '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
    host.stop()
    host.configure([deployed('secret')], NODE)
    host.start('--found')
    restart_replica(h, 'secret0.toml')
    checked('put', 'secret0.toml', 'pin', 'old', *WRITER)
    read = 'get', 'secret0.toml', 'pin', '--through', h.replica.address, '--key', 'reader.key', '--timeout', '2'
    until(lambda: run(*read).out.strip() == 'old', 'the replica')
    new = edit('secret0.toml', 'secret1.toml', (f'"{reader}", ', ''))
    authors(*rotation('secret0.toml', new, '--deliver', f'cp -r "$1" {host.folder}/releases'))
    checked('put', new, 'pin', 'new', *WRITER)
    successor = ask('organism', new)['organism_id']
    until(lambda: status_of(h.replica)['replicas'][0]['deployment'] == successor, 'the move')
    replica_has_stopped(h)
    assert run(*read).out == ''


main([running, proofs, replica, off, later, excluded], size=5, bed=Readers)
