"""The operators of a coalition, and the steps that several events share. They use the manual's commands with default settings."""
import contextlib
import itertools
import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

import build_bed
import builds
from host import KEY, Host
from relay import Relay
from tap import PATIENCE, note, until
from users import ORGANISMS, Users

HERE = Path(__file__).parent
MODULES = 'atlas', 'chronicle'
ALL_PRIVATE = 'warning: every address in this handshake is private'  # which is true of the test's network
NAMES_RETIRED = 'warning: this handshake names a deployment of'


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
        self.founders, self.relays = list(self.hosts.values()), [Relay(network, f'relay{i}', old_wheel) for i in (1, 2)]
        self.first_public_address = self.hosts['north'].address
        self.users = Users(network, Random(random.random()), old_wheel, wheel)  # their number of writes must not change the events
        self.operator = {'coalition': 'north', 'books': 'north', 'visits': 'south', 'totals': 'east', 'bank': 'west', 'vault': 'west'}
        self.card_holder = {member: self.operator[member] for member in (*ORGANISMS, 'totals')}
        self.programs = {'books': {'rules.py': edited('rules.py')}}  # the files of each; the first is its script
        self.modules, self.absent = [], None
        self.failing = random.choice(ORGANISMS)  # whose first upgrade fails
        self.listed, self.unlisted = random.sample(ORGANISMS, 2)

    def present(self):
        return [host for host in self.hosts.values() if host is not self.absent]

    def anyone(self):
        return self.random.choice(self.present())

    def a_founder(self) -> Host:
        """One of the first hosts, except north's, which leaves with its owner."""
        return self.random.choice([host for host in self.present() if host in self.founders and host.owner != 'north'])

    def operator_of(self, component):
        return self.hosts[self.operator['coalition' if component in MODULES else component]]

    def give_programs(self, host: Host) -> None:
        for files in self.programs.values():
            for name, content in files.items():
                host.must('mkdir', '-p', Path(name).parent)
                host.write(name, content)

    def program_options(self) -> list[str]:
        return [f'--program={next(iter(files))}' for files in self.programs.values()]

    def relay_options(self) -> list[str]:
        return [f'--via={relay.contact}' for relay in self.relays]

    def skip_days(self, days: int) -> None:
        self.network.pass_hours(24 * days)
        self.day += days

    def pass_days(self, days):
        """Only the last day has work."""
        if days <= 0:
            return
        self.skip_days(days)
        self.users.work()
        member = self.random.choice([None, *self.card_holder])
        host = self.hosts[self.card_holder[member]] if member else self.operator_of('chronicle')
        if host is not self.absent:
            self.users.publish_card(host, KEY, member) if member else self.users.advise(host, KEY)

    def wait_for_hosts(self):
        """The manual promises to tolerate one absent host, so the next may fail only after this."""
        self.anyone().coalition('committee', 'site', '--wait')

    def publish(self, author=None):
        """A node whose owner has not agreed follows a rotation some seconds late. Until then, the command says to repeat it."""
        author = author or self.anyone()

        def is_present():
            ran = author.run('coalition', 'handshake', 'node', '-o', 'site')
            assert ran.status == 0 and 'warning' not in ran.err.replace(ALL_PRIVATE, '').replace(NAMES_RETIRED, ''), ran
            return NAMES_RETIRED not in ran.err
        until(is_present, f'a handshake of {author.name} without a retired deployment')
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
        """The author's own machine has the compiler, and the last release at first. Returns the module's hash, and gives its operator the file."""
        project = self.network.folder / f'project{next(self.numbers)}'
        project.mkdir()
        (project / 'visits.c').write_bytes(edited('visits.c', REVISION=revision, UPGRADE_FAILS=int(fails)))
        old = {'program': builds.built()}
        built = build_bed.build(project, '-o', project / 'visits.wasm', **(old if revision == 0 else {}))
        self.operator_of('visits').receive(project / 'visits.wasm')
        return built['hash']

    def quorum_agrees(self, proposal: str, author: Host | None = None) -> None:
        """All owners but one, counting the author."""
        others = [host for host in self.present() if host is not author]
        voters = self.random.sample(others, len(self.hosts) - 1 - bool(author))
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: host.agree(proposal), voters))

    def rotate(self, component, *change):
        """Writers go on meanwhile, and one owner never agrees."""
        operator = self.operator_of(component)
        note(f'{operator.name} rotates {component}')
        with self.users.writing(*{component} - set(MODULES)):
            self.carry_out_rotation(operator, self.quorum_agrees, '--component', component, *change, *('--window', 0) * (component in MODULES))

    def carry_out_rotation(self, operator: Host, agree: Callable[[str], None], *change: object) -> None:
        folder = f'rotation{next(self.numbers)}'
        log = operator.home / f'{folder}.log'
        rotation = operator.start(log.name, 'rotate', 'site' if operator is self.absent else 'node', *change, '--key', KEY, '-o', folder)
        until(lambda: 'host agree' in log.read_text() or rotation.poll() is not None, 'the proposal')
        assert rotation.poll() is None, log.read_text()
        agree(re.search(r'host agree NODE (\w{64})', log.read_text())[1])
        assert rotation.wait(3 * PATIENCE) == 0 and 'the rotation is complete' in log.read_text(), log.read_text()
        log.unlink()
        self.publish(None if operator is self.absent else operator)
        if (archive := operator.home / f'{folder}.chronicle').exists():
            self.users.chronicle_continues(archive)
        if not self.absent:
            self.wait_for_hosts()

    def join(self, owner, *options):
        host = Host(self.network, owner, self.wheel)
        host.install_engine()
        host.receive(self.anyone().home / 'site')
        self.give_programs(host)
        proposal = host.ask('host', 'join', 'site', *['--at', host.address] * (not host.behind_nat), *self.relay_options(), '--name', owner,
                            '--dir', 'node', *self.program_options(), *options,
                            *(f'--accept-code={module}' for module in self.modules))['hash']
        host.start_node()
        host.coalition('host', 'journal', 'node', self.users.bank.auditor.peer, '--component', 'bank', '--yes')
        self.quorum_agrees(proposal)
        self.hosts[owner] = host
        host.coalition('host', 'start', 'node', '--wait', '--timeout', PATIENCE)
        return host

    def replace(self, old: Host) -> None:
        self.join(old.owner, '--replaces', old.owner).receive(old.home / KEY)
