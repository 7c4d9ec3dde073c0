"""The operators of a coalition, and the steps that several events share. They use the manual's commands with default settings."""
import contextlib
import itertools
import re
from pathlib import Path
from random import Random

import build_bed
from host import KEY, PROGRAM, Host
from tap import PATIENCE, note, until
from users import ORGANISMS, Users

HERE = Path(__file__).parent
MODULES = 'atlas', 'chronicle'


def edited(name, **constants):
    text = (HERE / name).read_text()
    for constant, value in constants.items():
        text, n = re.subn(rf'(?m)^({constant} = |#define {constant} ).*', rf'\g<1>{value}', text)
        assert n == 1, constant
    return text.encode()


class Operators:
    def __init__(self, network, random, old_wheel, wheel):
        build_bed.use_engine()
        build_bed.use_zig()
        self.network, self.random, self.wheel, self.numbers, self.day = network, random, wheel, itertools.count(1), 0
        self.hosts = {owner: Host(network, owner, old_wheel) for owner in ('north', 'south', 'east', 'west')}
        self.users = Users(network, Random(random.random()), wheel)  # their number of writes must not change the events
        self.operator = {'coalition': 'north', 'books': 'north', 'visits': 'south', 'totals': 'east'}
        self.card_holder = {member: owner for member, owner in self.operator.items() if member != 'coalition'}
        self.rules, self.modules, self.absent = edited('rules.py'), [], None
        self.failing = random.choice(ORGANISMS)  # whose first upgrade fails

    def present(self):
        return [host for host in self.hosts.values() if host is not self.absent]

    def anyone(self):
        return self.random.choice(self.present())

    def operator_of(self, component):
        return self.hosts[self.operator['coalition' if component in MODULES else component]]

    def pass_days(self, days):
        """Only the last day has work."""
        if days <= 0:
            return
        self.network.pass_hours(24 * days)
        self.day += days
        self.users.work(ORGANISMS if self.modules else ['books'])
        member = self.random.choice([None, *self.card_holder])
        host = self.hosts[self.card_holder[member]] if member else self.operator_of('chronicle')
        if self.modules and host is not self.absent:
            self.users.publish_card(host, KEY, member) if member else self.users.advise(host, KEY)

    def wait_for_hosts(self):
        """The manual promises to tolerate one absent host, so the next may fail only after this."""
        self.anyone().coalition('committee', 'site', '--wait')

    def publish(self, author=None):
        author = author or self.anyone()
        ran = author.run('coalition', 'handshake', 'node', '-o', 'site')
        assert ran.status == 0 and 'warning' not in ran.err, ran
        self.send(author, 'site')
        self.users.get_handshake(author.home / 'site')

    def send(self, sender, *names):
        for host, name in itertools.product(self.hosts.values(), names):
            host.receive(sender.home / name)

    @contextlib.contextmanager
    def without(self, host):
        note(f'without {host.name}')
        self.absent = host
        yield host
        self.absent = None
        self.wait_for_hosts()

    def build(self, revision, fails=False):
        """The author's own machine has the compiler. Returns the module's hash, and gives its operator the file."""
        project = self.network.folder / f'project{next(self.numbers)}'
        project.mkdir()
        (project / 'visits.c').write_bytes(edited('visits.c', REVISION=revision, UPGRADE_FAILS=int(fails)))
        built = build_bed.build(project, '-o', project / 'visits.wasm')
        self.operator_of('visits').receive(project / 'visits.wasm')
        return built['hash']

    def rotate(self, component, *change):
        """Writers go on meanwhile, and one owner agrees only days later."""
        def has_ended():
            if component in ORGANISMS:
                self.users.write(component)
            return rotation.poll() is not None
        operator, folder = self.operator_of(component), f'rotation{next(self.numbers)}'
        log = operator.home / f'{folder}.log'
        late = self.random.choice([host for host in self.present() if host is not operator])
        note(f'{operator.name} rotates {component}; {late.name} is late')
        rotation = operator.start(log.name, 'rotate', 'node', '--component', component, *change, '--key', KEY, '-o', folder,
                                  *('--window', 0) * (component in MODULES))
        until(lambda: 'host agree' in log.read_text() or rotation.poll() is not None, 'the proposal')
        assert rotation.poll() is None, log.read_text()
        proposal = re.search(r'host agree NODE (\w{64})', log.read_text())[1]
        for host in self.present():
            if host is not late:
                host.agree(proposal)
        until(has_ended, 'the rotation', 3 * PATIENCE)
        assert rotation.returncode == 0 and 'the rotation is complete' in log.read_text(), log.read_text()
        log.unlink()
        self.publish(operator)
        if (archive := operator.home / f'{folder}.chronicle').exists():
            self.users.chronicle_continues(archive)
        self.pass_days(self.random.randint(0, 3))
        late.agree(proposal)
        self.wait_for_hosts()

    def join(self, owner, *options):
        host = Host(self.network, owner, self.wheel)
        host.install_engine()
        host.receive(self.anyone().home / 'site')
        host.write('rules.py', self.rules)
        proposal = host.ask('host', 'join', 'site', '--at', host.address, '--name', owner, '--dir', 'node', *PROGRAM, *options,
                            *(f'--accept-code={module}' for module in self.modules))['hash']
        host.start_node()
        for voter in self.random.sample(self.present(), len(self.hosts) - 1):
            voter.agree(proposal)
        self.hosts[owner] = host
        host.coalition('host', 'start', 'node', '--wait', '--timeout', PATIENCE)
        return host
