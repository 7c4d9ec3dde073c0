"""Two changes at once, with real processes: five hosts, one absent owner, one host down, and a client that writes throughout.

SEEDS="4 17" chooses the seeds. test/sim/pairs runs many more in the simulator."""
import contextlib
import json
import os
import random
import re
import tempfile
import threading
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import coalition
from changing_bed import MAJORITY, OPERATOR, await_healthy, compose, found, launch, newcomer, own_status, prepare, usage
from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import address, agree, main
from tap import PATIENCE, until

HOSTS = 'north', 'south', 'east', 'absent', 'down'
ACTIVE = HOSTS[:3]
BRIEF = '--timeout', '2'


@dataclass
class Change:
    propose: Callable[[], str]  # returns the proposal's hash
    holds: Callable[[], bool]
    then: Callable[[], object] = lambda: None  # after the owners have agreed


class Writer(threading.Thread):
    """Adds entries to both maps through the first handshake."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.stopping, self.count = threading.Event(), 0

    def run(self) -> None:
        with coalition.Agent(key=coalition.read_key('app.key')) as agent:
            bonds = [agent.bind_file('first', name) for name in ('berths', 'crews')]
            while not self.stopping.wait(0.1):
                for bond in bonds:
                    coalition.Transaction(bond).then(bond.surface('ships')).extend({self.count: 'written'}).commit(PATIENCE)
                self.count += 1

    def goes_on(self) -> None:
        wanted = self.count + 2
        until(lambda: self.count >= wanted or not self.is_alive(), 'the writer')
        assert self.is_alive()


def proposed(*words: str) -> str:
    return str(re.findall('host agree NODE ([0-9a-f]{64})', checked(*words, '--detach', *WAIT))[0])


def running(name: str = 'north') -> list[dict]:
    return [c for c in own_status(name)['components'] if not c['retired'] and not c.get('ended')]


def writes(writer: str, component: str, site: str = 'first') -> int:
    return run('put', site, '60000', writer, '--component', component, '--key', f'{writer}.key', *BRIEF).status


def pledge(amount: int) -> int:
    return run('call', 'first', 'pledges', 'add', json.dumps({'name': str(amount), 'amount': amount}), '--key', 'app.key', *BRIEF).status


class Harbour:
    """One seed's coalition. Each method that returns a Change is a kind of change."""

    def __init__(self, seed: int) -> None:
        self.random, self.hosts, self.folders = random.Random(seed), set(HOSTS), 0
        self.kinds = self.random.sample([self.add_host, self.replace_host, self.remove_host, self.rotate_writers, self.list_writers,
                                         self.add_organism, self.change_setting, self.withdraw_rotation], 2)
        self.program = ('--program', 'pledges/pledges.py') if self.change_setting in self.kinds else ()
        self.peers: dict[str, str] = {}

    def compose_pledges(self, limit: int) -> str:
        checked('compose', 'organism', 'pledges', './pledges', f'--set=limit = {limit}', *OPERATOR, '--admit', self.peers['app'],
                *MAJORITY, '--hosts', *(f'{name}.host' for name in HOSTS), '-o', f'{limit}.toml')
        return f'{limit}.toml'

    def start(self) -> None:
        prepare(HOSTS)
        self.peers = {name: key(name) for name in ('app', 'ann', 'bob')} | {name: ask('key', 'show', f'{name}/node.key')['peer'] for name in HOSTS}
        admitted = '--admit', self.peers['app'], '--admit', self.peers['bob']
        members = [compose('berths', HOSTS, *admitted), compose('crews', HOSTS, *admitted, '--listed')]
        if self.program:
            checked('new', 'organism', 'pledges', '--lang', 'python')
            members.append(self.compose_pledges(100))
        found(HOSTS, members, *self.program)
        assert not self.program or pledge(60) == 0

    def rotation(self, *words: str) -> tuple[str, ...]:
        self.folders += 1
        return 'rotate', *words, *OPERATOR, '-o', f'rotation-{self.folders}'

    def seats(self, name: str) -> set[bool]:
        """An added organism has the hosts that its file names."""
        return {self.peers[name] in c['roster'] for c in running() if c['component'] != 'tides'}

    def join(self, name: str, *options: str) -> str:
        said = ask('host', 'join', 'first', '--at', address(), '--name', name, '--dir', name, *options, *self.program, *WAIT)
        self.peers[name] = said['peer']
        self.hosts.add(name)
        launch(name)
        return str(said['hash'])

    def add_host(self) -> Change:
        return Change(lambda: self.join('west'), lambda: self.seats('west') == {True})

    def replace_host(self) -> Change:
        self.hosts.remove('down')
        return Change(lambda: self.join('spare', '--replaces', 'down'), lambda: self.seats('spare') == {True} and self.seats('down') == {False})

    def remove_host(self) -> Change:
        name = 'absent' if self.replace_host in self.kinds else self.random.choice(HOSTS[3:])
        self.hosts.remove(name)
        return Change(lambda: ask('host', 'remove', 'north', name, '--yes')['hash'], lambda: self.seats(name) == {False})

    def change_writers(self, component: str, command: Callable[..., tuple[str, ...]]) -> Change:
        flag, name, status = self.random.choice([('--admit', 'ann', 0), ('--exclude', 'bob', 1)])
        return Change(lambda: proposed(*command('north', '--component', component, flag, self.peers[name])), lambda: writes(name, component) == status)

    def rotate_writers(self) -> Change:
        return self.change_writers('berths', self.rotation)

    def list_writers(self) -> Change:
        return self.change_writers('crews', lambda *words: ('writers', *words))

    def add_organism(self) -> Change:
        file = compose('tides', ACTIVE, '--admit', self.peers['ann'])
        return Change(lambda: proposed(*self.rotation('north', '--add', f'tides={file}', '--window', '0', '--force')),
                      lambda: writes('ann', 'tides', 'north') == 0)

    def change_setting(self) -> Change:
        file = self.compose_pledges(200)
        return Change(lambda: proposed(*self.rotation('100.toml', file, '--propose')),
                      lambda: pledge(150) == 0 and checked('call', 'first', 'pledges', 'total', '{"name": "60"}', '--key', 'app.key').strip() == '60')

    def withdraw_rotation(self) -> Change:
        words = self.rotation('north', '--remove', 'crews', '--window', '1h')
        return Change(lambda: proposed(*words), lambda: [c['component'] for c in running()].count('atlas') == 1 and writes('app', 'crews', 'north') == 0,
                      lambda: checked(*words, '--withdraw', '--accept-loss', *WAIT))

    def make(self, changes: list[Change]) -> None:
        """Every agreed change holds."""
        proposals = [change.propose() for change in changes]
        consents = [(owner, proposal) for owner in ACTIVE for proposal in proposals]
        self.random.shuffle(consents)
        for owner, proposal in consents:
            agree(owner, proposal)
        for change in changes:
            change.then()
        for change in changes:
            until(change.holds, f'the change {changes.index(change) + 1} to hold')

    def check_failure(self, writer: Writer) -> None:
        """Any one host may fail, and `doctor` is content exactly while none has."""
        for name in sorted(self.hosts):
            until(lambda name=name: run('doctor', name, *BRIEF).status == 0, f"{name}'s doctor")
        failed, other = self.random.sample(sorted(self.hosts), 2)
        checked('host', 'stop', failed)
        assert run('doctor', other, '--timeout', '1').status == 1
        writer.goes_on()
        checked('atlas', 'publish', other, '--member', 'berths', '--hint', 'https://berths.example', *OPERATOR, *WAIT)

    def play(self, writer: Writer) -> None:
        self.start()
        writer.start()
        writer.goes_on()
        memory, disk = until(lambda: usage('north'), 'its usage')
        checked('host', 'stop', 'down')
        self.make([kind() for kind in self.kinds])
        if 'down' in self.hosts:
            launch('down')
        await_healthy('north')
        until(lambda: [c['component'] for c in own_status('north')['components']].count('berths') == 1, 'the old copy to go')
        later_memory, later_disk = until(lambda: usage('north'), 'its usage')
        assert later_memory < memory + 8 and later_disk < disk + 8, (memory, disk, later_memory, later_disk)
        self.check_failure(writer)
        writer.stopping.set()
        writer.join()
        for component in 'berths', 'crews':
            with newcomer() as site:
                assert checked('get', site, '--component', component, *WAIT).count('written') == writer.count


def case_of(seed: int) -> Callable[[], None]:
    harbour, writer = Harbour(seed), Writer()

    def case() -> None:
        with contextlib.chdir(tempfile.mkdtemp(dir='.')):
            try:
                harbour.play(writer)
            except Exception:
                for log in Path().glob('*/host.log'):
                    print(*(f'# {log.parent}: {line}' for line in log.read_text(encoding='utf-8').splitlines()[-40:]), sep='\n')
                raise
            finally:
                writer.stopping.set()
                for node in Path().glob('*/node.toml'):
                    run('host', 'stop', node.parent)

    case.__doc__ = f'seed {seed}: ' + ' and '.join(kind.__name__.replace('_', ' ') for kind in harbour.kinds)
    return case


main([case_of(int(seed)) for seed in os.environ.get('SEEDS', '').split() or (2, 3, 4, 6, 7, 9, 16, 19, 22, 23)], go_on=True)
