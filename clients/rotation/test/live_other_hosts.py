"""An observer and a client that know `panel` only by its operator, while that key signs Deployments.

`panel` is a stream on three hosts under majority trust. Its operator also has three machines of its own.
The cases build on each other.
"""
import json
import re
import shlex
from pathlib import Path

import coalition
from live_bed import ask, checked, run
from rotation_bed import WAIT, Harbour, edit, fails, key, main, member, rotation
from tap import PATIENCE, until

OPINION = 'Opinion{seq:u64,input:id,label:u32,cites:*{member:[20]u8,surface:id,clock:u64,commit:id}}'


def write_organism(h, file, name, hosts, rest):
    Path(file).write_text(f'{h.head}kind = "organism"\nname = "{name}"\ncommittee = {json.dumps([host.address for host in hosts])}\n{rest}')


def launch(hosts, file, version, more=''):
    record = f'{Path(file).stem}.deployment'
    checked('deploy', file, '-c', 'panel', '--version', str(version), '--key', 'operator.key', '-o', record)
    for host in hosts:
        host.configure([f'{{ file = "../../{file}", deployment = "../../{record}" }}'], more)
        host.start('--found')
    checked('committee', file, '--wait', *WAIT)


class Panel(Harbour):
    def start(self):
        self.owners, self.own, self.observer, self.late = self.hosts[:3], self.hosts[3:6], *self.hosts[6:]
        self.said = 0
        self.rules = (f'trust = "majority"\nacl = [{{ require = "peers", peers = ["{key("writer")}"] }}]\n'
                      f'[[surface]]\nkind = "stream"\nname = "opinions"\nlayout = "{OPINION}"\n')
        write_organism(self, 'panel0.toml', 'panel', self.owners, self.rules)
        source = f'stable_id = "{ask("organism", "panel0.toml")["stable_id"]}"'
        operator = self.head.splitlines()[1]
        write_organism(self, 'vote.toml', 'vote', [self.observer],
                       f'[content]\ntype = "vote"\nmembers = [{{ {source}, {operator} }}]\n[[span.organism]]\nrole = "voice"\n{source}\n')
        self.peers = f'peers = ["{self.owners[0].address}"]\n'
        Path('client.toml').write_text(f'schema_version = 1\ninstance_name = "client"\n{self.peers}'
                                       f'[[organism]]\nrole = "panel"\n{source}\n{operator}\n')
        launch(self.owners, 'panel0.toml', 1)
        self.observer.configure(['{ file = "../../vote.toml" }'], self.peers)
        self.observer.start('--found')

    def speak(self, file):
        """Returns the command that reads the observer's label."""
        self.said += 1
        with coalition.Agent(key=coalition.read_key('writer.key')) as agent:
            bond = agent.bind_file(file).wait(PATIENCE)
            opinion = {'seq': self.said, 'input': bytes([self.said]) * 32, 'label': 1, 'cites': []}
            coalition.append(bond, bond.surface('opinions'), opinion, timeout=PATIENCE)
        return 'get', 'vote.toml', opinion['input'].hex(), *WAIT

    def is_heard(self, file):
        label = self.speak(file)
        until(lambda: run(*label).status == 0, f'the label of {file}')

    def source(self, host=None):
        component, = ask('status', '--node', (host or self.observer).address, *WAIT)['nodes'][0]['components']
        return component['driver']['members'][0]


def empty(h):
    """the observer follows a successor that starts empty on the same hosts"""
    h.is_heard('panel0.toml')
    new = edit('panel0.toml', 'panel1.toml', ('peers = [', f'peers = ["{key("second")}", '))
    words = *rotation('panel0.toml', new, '--deliver', '; '.join(f'cp -r "$1" {host.folder}/releases' for host in h.owners)), '--empty', '--force'
    said = run(*words).out
    sign, send = (shlex.split(line)[1:] for line in re.findall(r': (coalition retire .*?) --(?:message|signature)', said))
    for host in h.owners:
        Path(f'{host.folder}.sig').write_text(checked(*sign, '--message', '--key', f'{host.folder}/node.key'))
    checked(*send, *(f'--signature={host.folder}.sig' for host in h.owners), *WAIT)
    assert 'the rotation is complete' in checked(*words)
    h.is_heard(new)
    assert 'refused_version' not in h.source()


def alone(h):
    """neither follows the operator to its own machines, and the observer reports that"""
    with coalition.Agent(key=coalition.read_key('writer.key')) as agent:
        bond = agent.bind_file('client.toml', 'panel').wait(PATIENCE)
        real = ask('organism', 'panel1.toml')['organism_id']
        assert bond.deployment == real
        write_organism(h, 'own.toml', 'panel', h.own, h.rules.replace('peers = [', f'peers = ["{key("third")}", '))
        launch(h.own, 'own.toml', 9, h.peers)
        forged = h.speak('own.toml')
        until(lambda: h.source().get('refused_version') == 9, 'the report')
        h.is_heard('panel1.toml')
        assert run(*forged).status == 1
        agent.sync(h.own[0].address, PATIENCE)
        assert bond.wait(PATIENCE).deployment == real
    fails(1, 'accept-deployment', 'doctor', 'vote.toml', *WAIT)
    fails(1, 'does not descend', 'enrol', 'vote.toml', 'vote', 'own.deployment', '--key', 'operator.key', *WAIT)


def first_contact(h):
    """a new observer whose coalition lists the source does not begin at the operator's machines"""
    edit('vote.toml', 'late.toml', ('name = "vote"', 'name = "late"'), (h.observer.address, h.late.address))
    Path('both.toml').write_text(f'{h.head}instance_name = "both"\n{member("panel", "panel1.toml")}{member("late", "late.toml")}')
    h.late.configure(['{ file = "../../late.toml" }'], f'coalition = "../../both.toml"\npeers = ["{h.own[0].address}"]\n')
    h.late.start('--found')
    checked('committee', 'late.toml', '--wait', *WAIT)
    until(lambda: h.source(h.late).get('refused_version') == 9, 'the report')
    checked('enrol', 'late.toml', 'late', 'own.deployment', '--key', 'operator.key', *WAIT)
    label = 'get', 'late.toml', *h.speak('own.toml')[2:]
    h.is_heard('panel1.toml')
    assert run(*label).status == 1 and h.source(h.late)['refused_version'] == 9
    checked('accept-deployment', 'late.toml', 'late', 'own.deployment', '--key', 'operator.key', *WAIT)
    until(lambda: run(*label).status == 0, 'the label')


def accepted(h):
    """the observer follows once its own operator has accepted them"""
    assert ask('accept-deployment', 'vote.toml', 'vote', 'own.deployment', '--key', 'operator.key', *WAIT)['state'] == 'accepted'
    h.is_heard('own.toml')
    assert 'refused_version' not in h.source()


def not_found(h):
    """doctor warns of an observer that knows no Deployment of its source"""
    h.late.stop()
    text = Path('late.toml').read_text().replace('name = "late"', 'name = "blind"')
    Path('blind.toml').write_text(text.replace(ask('organism', 'panel0.toml')['stable_id'], 'ab' * 32))
    h.late.configure(['{ file = "../../blind.toml" }'], '')
    h.late.start('--found')
    until(lambda: 'has not found its source' in run('doctor', 'blind.toml', *WAIT).out, 'the warning')


main([empty, alone, first_contact, accepted, not_found], size=8, bed=Panel)
