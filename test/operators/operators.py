"""The operators of a coalition, and what happens to them. They use the manual's commands with default settings."""
import contextlib
import itertools
import json
import re
import sys
from pathlib import Path
from random import Random

import build_bed
import wasm_bed
from machines import Machine
from tap import PATIENCE, note, until
from users import FIRST, ORGANISMS, Users, Writer

HERE = Path(__file__).parent
PROGRAM, KEY = ('--program', 'rules.py'), 'operator.key'
MODULES = 'atlas', 'chronicle'
MEMORY = 300_000_000  # bytes for each process of a host
LIES = 'leads abstains censors', 'raises withholds', 'delays slow_disk slow_pings', 'late', 'mute stalls', 'equivocates'  # ../dishonest/lies.h


def edited(name, **constants):
    text = (HERE / name).read_text()
    for constant, value in constants.items():
        text, n = re.subn(rf'(?m)^({constant} = |#define {constant} ).*', rf'\g<1>{value}', text)
        assert n == 1, constant
    return text.encode()


class Host(Machine):
    """An owner's machine, with the node in `node`. Each owner also has an operator's key."""

    def __init__(self, network, owner, wheel):
        super().__init__(network, f'{owner}{len(network.machines)}', wheel)
        self.owner, self.old_node = owner, None

    def command(self, *words):
        return ['prlimit', f'--data={MEMORY}', '--core=0', *super().command(*words)]

    def install_engine(self):
        """What the wheel's extra `wasm` would download."""
        packages = next(self.home.glob('venv/lib/*/site-packages')).relative_to(self.home)
        for folder in Path(wasm_bed.ENGINE).parents[2].glob('wasmtime*'):
            self.receive(folder, packages / folder.name)

    def peer(self, key=KEY):
        return self.coalition('key', 'show', key).strip()

    def start_node(self):
        self.coalition('host', 'start', 'node')

    def restart_node(self):
        self.coalition('host', 'stop', 'node')
        self.start_node()

    def agree(self, proposal):
        self.coalition('host', 'agree', 'node', proposal)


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

    # --- the first days ---

    def start_books(self):
        """As the manual of 0.4.0 says, whose ACLs must list the hosts."""
        north, writer = self.hosts['north'], self.users.new_writer()
        contacts = []
        for host in self.hosts.values():
            host.coalition('key', 'new', KEY)
            host.must('mkdir', 'node')
            contacts.append(host.coalition('host', 'init', host.address, '--dir', 'node').strip())
            host.write('rules.py', self.rules)
        self.first_keys = north.peer(), north.peer('node/node.key')
        admitted = [*(contact[:64] for contact in contacts), north.peer(), writer.peer]
        north.write('books.toml', f'schema_version = 1\nkind = "organism"\nname = "books"\noperator = "{north.peer()}"\n'
                    f'committee = {json.dumps(contacts)}\ntrust = "majority"\nacl = [{{ require = "peers", peers = {json.dumps(admitted)} }}]\n'
                    '[content]\ntype = "books"\n'.encode())
        north.coalition('handshake', 'books.toml', '-o', 'site', *PROGRAM)
        self.send(north, 'books.toml', 'site')
        for host in self.hosts.values():
            host.coalition('host', 'configure', 'books.toml', '--dir', 'node', '--found', *PROGRAM)
            host.old_node = host.start('old-node.log', 'node', 'node/node.toml')
        self.wait_for_hosts()
        self.users.get_first_handshake(north.home / 'site')
        self.users.writers['books'].append(writer)
        self.pass_days(1)

    def upgrade(self, host):
        host.old_node.terminate()
        assert host.old_node.wait(PATIENCE) == 0
        host.pip('uninstall', '--yes', 'coalition-agents')
        host.pip('install', '--no-index', '--no-compile', self.wheel)
        host.install_engine()
        host.start_node()
        self.wait_for_hosts()

    def found_coalition(self):
        north, south, east = (self.hosts[owner] for owner in ('north', 'south', 'east'))
        writer, contacts = self.users.new_writer(), [f'{owner}.host' for owner in self.hosts]
        for owner, host in self.hosts.items():
            host.write(f'{owner}.host', host.coalition('host', 'init', host.address, '--name', owner, '--dir', 'node').encode())
            self.send(host, f'{owner}.host')
        ours = '--key', KEY, '--hosts', *contacts, '-o'
        self.modules.append(self.build(0))
        south.coalition('compose', 'organism', 'visits', 'visits.wasm', '--admit', writer.peer, *ours, 'visits.toml')
        south.coalition('deploy', 'visits.toml', '--component', 'visits', '--key', KEY, '-o', 'visits.deployment')
        self.send(south, 'visits.toml', 'visits.deployment')
        north.coalition('deploy', 'site', '--component', 'books', '--key', KEY, '-o', 'books.deployment')
        self.send(north, 'books.deployment')
        east.write('example.toml', b'schema_version = 1\nkind = "organism"\nname = "totals"\n[content]\ntype = "totals"\n')
        east.coalition('compose', 'organism', 'totals', 'example.toml', 'books=books.toml', 'visits=visits.toml', *PROGRAM, *ours, 'totals.toml')
        self.send(east, 'totals.toml')
        north.coalition('compose', 'coalition', 'harbour', 'books.toml', 'visits.toml', 'totals.toml', '--module', 'atlas', '--module', 'chronicle',
                        *PROGRAM, *ours, 'harbour.toml')
        self.send(north, 'harbour.toml')
        for host in self.hosts.values():
            host.coalition('committee', 'site', '--wait')
            host.coalition('host', 'configure', 'harbour.toml', '--dir', 'node', '--found', '--force', *PROGRAM, '--accept-code', self.modules[0])
            host.restart_node()
        north.coalition('committee', 'node', '--wait')
        self.publish(north)
        self.users.get_first_handshake(north.home / 'site')
        self.users.writers['visits'].append(writer)
        self.users.follow()
        self.pass_days(1)

    # --- events: hosts ---

    def host_dies(self):
        """Its owner has a copy of the operator's key, and none of the host's."""
        with self.without(self.anyone()) as dead:
            dead.lose_power()
            self.pass_days(self.random.randint(1, 12))
            host = self.join(dead.owner, '--replaces', dead.owner)
            host.receive(dead.home / KEY)
        self.publish()

    def host_lies(self):
        """An intruder replaces its library. Weeks later its owner sets up another host, while the old one keeps lying."""
        with self.without(self.anyone()) as liar:
            log = liar.home / 'node/host.log'
            liar.coalition('host', 'stop', 'node')
            liar.receive(Path(sys.argv[3]), 'dishonest.so')
            liar.must('env', f'MISBEHAVIOUR={liar.home}/lies', f'MOSAIK_LIBRARY={liar.home}/dishonest.so', 'coalition', 'host', 'start', 'node')
            self.wait_for_hosts()
            for lies in self.random.sample(LIES, len(LIES)):
                note(f'{liar.name}: {lies}')
                liar.write('lies', lies.encode())
                self.pass_days(self.random.randint(2, 5))
                until(lambda: self.users.work() or all(f'misbehaves: {lie}' in log.read_text() for lie in lies.split()), 'the lies')
            liar.write('lies', ' '.join(('stays', *LIES)).encode())
            self.join(liar.owner, '--replaces', liar.owner).receive(liar.home / KEY)
        self.publish()
        self.pass_days(3)
        liar.lose_power()

    def disk_fills(self):
        with self.without(self.anyone()) as host, host.full_disk():
            for _ in range(2):
                self.pass_days(self.random.randint(1, 4))

    def memory_fills(self):
        """One host is off meanwhile, and another restarts while it is full."""
        with self.without(self.anyone()) as host:
            host.coalition('host', 'stop', 'node')
            batches = self.users.fill_books()
            note(f'books is full after {batches} batches')
            host.start_node()
            self.anyone().restart_node()
            for organism in ORGANISMS:
                self.users.prove(organism)
            self.users.clear_books(batches)

    def backup_is_restored(self, organism):
        """A writer has joined since the backup."""
        host = self.anyone()
        host.coalition('backup', 'node', '-o', 'monday', '--with-key')
        self.writer_joins(organism)
        with self.without(host):
            host.lose_power()
            self.pass_days(2)
            host.wake()
            host.must('rm', '-rf', 'node', '.local', '.cache')
            host.coalition('restore', 'monday', 'node', *PROGRAM)
            host.start_node()

    # --- events: writers and operators ---

    def writer_joins(self, organism):
        writer = self.users.new_writer()
        self.users.check_refused(organism, writer)
        self.rotate(organism, '--admit', writer.peer)
        self.users.writers[organism].append(writer)
        self.users.write(organism, writer)

    def writer_leaves(self, organism):
        writers = self.users.writers[organism]
        writer = writers.pop(self.random.randrange(len(writers)))
        self.rotate(organism, '--exclude', writer.peer)
        self.users.has_left(organism, writer)

    def operator_joins(self):
        self.join('centre').coalition('key', 'new', KEY)
        self.wait_for_hosts()
        self.publish()

    def hand_over(self, component, heir):
        north = self.hosts['north']
        heir.coalition('deploy', 'node', '--component', component, '--take-over', '--key', KEY, '-o', 'new.deployment')
        north.receive(heir.home / 'new.deployment')
        north.coalition('handover', 'node', component, '--to', 'new.deployment', '--key', KEY)

    def first_operator_leaves(self):
        """South takes the modules, and the newcomer takes `books`. North's node keeps running."""
        north, south, centre = (self.hosts[owner] for owner in ('north', 'south', 'centre'))
        for component, heir in ('atlas', south), ('chronicle', south), ('books', centre):
            self.hand_over(component, heir)
        self.operator.update(coalition='south', books='centre')
        proposal = self.anyone().ask('host', 'remove', 'node', 'north')['hash']
        del self.hosts['north']
        for host in self.present():
            host.agree(proposal)
        self.wait_for_hosts()
        self.publish()
        north.coalition('atlas', 'set-operator', 'site', '--member', 'books', '--to', centre.peer(), '--key', KEY)
        del self.card_holder['books']
        self.rotate('books', '--admit', centre.peer(), *(f'--exclude={peer}' for peer in self.first_keys))
        north.receive(self.users.office.home / FIRST)
        self.users.has_left('books', Writer(north, KEY, north.peer()))
        for module in MODULES:
            self.rotate(module, '--admit', centre.peer(), '--exclude', north.peer())
        self.card_holder['books'] = 'centre'
        self.users.publish_card(centre, KEY, 'books')
        north.receive(south.home / 'site')
        ran = north.run('coalition', 'chronicle', 'append', 'site', 'advisory', 'Back again', '--key', KEY)
        assert ran.status == 1, ran

    # --- events: rules ---

    def roll_out(self, rules):
        self.rules = rules
        for host in self.random.sample(self.present(), len(self.hosts)):
            host.write('rules.py', rules)
            host.restart_node()
            self.wait_for_hosts()

    def has_begun(self, organism):
        self.users.revisions[organism] += 1
        until(lambda: self.users.write(organism) == self.users.revisions[organism], f'the next revision of {organism}')

    def native_rules_are_upgraded(self):
        if self.failing == 'books':
            self.roll_out(edited('rules.py', REVISION=1, UPGRADE_FAILS=True))
            until(lambda: 'ended with an error' in self.anyone().run('coalition', 'status', 'site').out, 'status to name the failure')
            self.pass_days(2)
        self.roll_out(edited('rules.py', REVISION=1))
        self.has_begun('books')

    def propose_module(self):
        """Returns the proposal, the owner who is late, and the last owner's result."""
        author = self.operator_of('visits')
        proposal = author.ask('upgrade', 'node', 'visits.wasm')['hash']
        late, *voters = self.random.sample([host for host in self.present() if host is not author], len(self.hosts) - 1)
        return proposal, late, [voter.run('coalition', 'host', 'agree', 'node', proposal) for voter in voters]

    def module_is_upgraded(self):
        if self.failing == 'visits':
            self.build(1, fails=True)
            _, _, results = self.propose_module()
            assert any('`upgrade` rule failed' in ran.err for ran in results), results
            self.pass_days(2)
        module = self.build(1)
        proposal, late, results = self.propose_module()
        assert all(ran.status == 0 for ran in results), results
        self.modules.append(module)
        self.has_begun('visits')
        self.pass_days(self.random.randint(0, 5))
        late.agree(proposal)
        self.wait_for_hosts()

    def rule_is_edited(self):
        """An owner changes a rule without a revision, and restarts."""
        with self.without(self.anyone()) as host:
            log = host.home / 'node/host.log'
            before = log.read_text().count('another result')
            host.write('rules.py', self.rules.replace(b'+ amount', b'+ 2 + amount'))
            host.coalition('host', 'stop', 'node')
            host.run('coalition', 'host', 'start', 'node')
            self.pass_days(1)
            until(lambda: log.read_text().count('another result') > before, 'the log to name the mistake')
            self.pass_days(1)
            host.write('rules.py', self.rules)
            host.restart_node()

    def bad_inputs_arrive(self, organism):
        for name in self.random.sample(('fail', 'crash', 'loop'), 3):
            note(f'{organism}: {name}')
            self.users.send_bad_input(organism, name)
            self.wait_for_hosts()
            self.pass_days(1)
        self.users.send_malformed(organism)
