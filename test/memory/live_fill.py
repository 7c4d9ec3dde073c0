"""Seeded mixes of inputs and events fill an organism whose nodes have a memory limit. Speaks TAP.

  [MK_SEED=N] live_fill.py PROGRAM STORE_IN_C LANGUAGE:FORM:LIMIT:ORDERING...

No node may end, each accepted input must run exactly once, and deleting data must restore writes."""
import itertools
import os
import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random

import build_bed
import coalition
from hosts_bed import ask, must
from limited import KEY, MB, Hosts, control_group, temporary_hosts, ulimit
from program import run
from tap import PATIENCE, note, play

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / 'rust'))
import cargo_bed  # noqa: E402

SEED = int(os.environ.get('MK_SEED', 1))
STORE_IN_C = Path(sys.argv[2]).resolve()
FUEL = 10_000_000_000  # the highest, so that memory runs short first
# Entries, and the bytes of each. A Python module has the fuel for all of these.
SHAPES = (1, 10), (500, 20), (500, 2000), (100, 20_000), (300, 20_000)


def native(language: str) -> Path:
    if language == 'rust':
        return cargo_bed.project_of(HERE / 'store.rs', Path('project').resolve())
    return STORE_IN_C if language == 'c' else HERE / 'store.py'


def module(language: str) -> str:
    """Builds store.wasm, and returns its hash."""
    build_bed.use_engine()
    source, env = Path('project'), None
    source.mkdir()
    if language == 'rust':
        env = cargo_bed.wasm_environment()
        native(language)
    elif language == 'c':
        build_bed.use_zig()
        shutil.copy(HERE / 'store.c', source)
    else:
        build_bed.use_python()
        source = Path(shutil.copy(HERE / 'store.py', source))
    return str(build_bed.build(source, '-o', 'store.wasm', '--fuel', FUEL, *['--trust-source'] * (language == 'rust'), env=env)['hash'])


def found(hosts: Hosts, names: str, language: str, form: str, simplex: bool) -> None:
    """The source has a host of its own, without a limit."""
    orders = '--program', HERE / 'orders.py'
    options = ('--accept-code', module(language)) if form == 'module' else ('--program', native(language))
    hosts.compose('o', 'orders', HERE / 'orders.py', simplex=False)
    must('deploy', 'orders.toml', '--component', 'orders', '--key', KEY, '-o', 'orders.deployment')
    hosts.found('o', 'orders.toml', orders)
    must('handshake', 'o', '-o', 'source')
    Path('native.toml').write_text('schema_version = 1\nkind = "organism"\nname = "store"\n[content]\ntype = "store"\n', encoding='utf-8')
    rules = ('store.wasm',) if form == 'module' else ('native.toml', *options)
    hosts.compose(names, 'store', *rules, 'orders=source', simplex=simplex)
    hosts.found(names, 'store.toml', options)
    must('handshake', names[0], '-o', hosts.file)
    hosts.wait_for_all()


class Mix:
    def __init__(self, hosts: Hosts, names: str, agent: coalition.Agent, random: Random) -> None:
        self.hosts, self.names, self.random, self.numbers = hosts, names, random, itertools.count(1)
        self.store, self.orders = agent.bind_file(hosts.file), agent.bind_file('source')
        self.accepted: dict[int, str] = {}
        self.deleted: set[int] = set()
        self.bytes = self.refusals = 0

    def call(self, command: str, batch: str) -> bool:
        """False: the organism is full."""
        self.hosts.assert_running()
        try:
            (self.orders if command == 'order' else self.store).call(command, batch=batch, timeout=PATIENCE)
        except coalition.Refused as refusal:
            assert 'full:' in str(refusal) and command in ('put', 'later'), refusal
            self.refusals += 1
            return False
        except coalition.MosaikError as error:  # a burst of timers came under the same certificate
            assert 'committed, but its proof is too long' in str(error), error
        return True

    def send(self, command: str, shape: tuple[int, int] | None = None) -> bool:
        number, (count, size) = next(self.numbers), shape or self.random.choice(SHAPES)
        if self.call(command, batch := f'{number} {count} {size}'):
            self.accepted[number] = batch
            self.bytes += count * size
        return number in self.accepted

    def stored(self) -> set[int]:
        entries = self.hosts.until(lambda: [ask('get', self.hosts.file, '--map', 'runs')['entries']], 'a read')[0]
        assert all(e['value'] == 1 and e['key'] in self.accepted for e in entries), entries
        return {e['key'] for e in entries}

    # --- events ---

    def snapshot(self) -> None:
        """Long commands that change nothing make one due."""
        host = self.random.choice([name for name in self.names if name in self.hosts.nodes])
        before = self.hosts.snapshot(host)
        self.hosts.until(lambda: all(self.call('delete', '0 0 0 ' + 'x' * 60_000) for _ in range(40)) and self.hosts.snapshot(host) != before,
                         'a snapshot')

    def absence(self) -> None:
        self.hosts.kill(host := self.random.choice(self.names))
        self.snapshot()
        self.hosts.start(host)

    def lost_disk(self) -> None:
        self.hosts.kill(host := self.random.choice(self.names))
        self.hosts.wipe(host)
        self.hosts.start(host)

    def restart(self) -> None:
        self.hosts.kill(self.names)
        self.hosts.start(self.names)

    def rotation(self) -> None:
        """It waits if there is no room for a second copy."""
        writer = ask('key', 'new', 'writer.key')['peer']
        must('rotate', self.names[0], '--component', 'store', '--admit', writer, '--key', KEY, '-o', 'rotation', '--detach')
        for host in self.names:
            self.hosts.until(lambda: run('host', 'agree', host, '--yes').status == 0, 'consent')

    # --- phases ---

    def fill(self, memory: int) -> None:
        """Timers and the source bring more than a node's whole memory. Events fall anywhere in between."""
        events = [self.snapshot, self.absence, self.lost_disk, self.restart, self.rotation]
        self.random.shuffle(events)
        for event, share in zip([*events, self.restart], [*sorted(self.random.random() for _ in events), 1.2]):
            while self.bytes < share * memory:
                self.send(self.random.choice(('put', 'later', 'order')))
            note(f'{event.__name__} after {self.bytes // MB} MB and {self.refusals} refusals')
            event()
            self.hosts.wait_for_all()
        self.hosts.until(lambda: not self.send('put', SHAPES[-1]), 'a refusal')
        waiting = len(self.accepted) - len(self.stored())
        note(f'{waiting} of {len(self.accepted)} inputs wait; at most {max(map(self.hosts.peak, self.names)) // MB} MB are resident')
        assert 0 < waiting < len(self.accepted)

    def drain(self) -> None:
        while self.deleted != self.accepted.keys():
            for number in self.hosts.until(lambda: self.stored() - self.deleted, f'one of {self.accepted.keys() - self.deleted} to run'):
                self.call('delete', self.accepted[number])
                self.deleted.add(number)
        self.hosts.until(lambda: run('call', self.hosts.file, 'delete', '{"batch": "0 0 0"}', '--key', 'writer.key').status == 0, 'the rotation')
        self.hosts.until(lambda: self.send('put', SHAPES[-1]), 'room')
        assert self.stored() == self.accepted.keys()


def case_of(words: str) -> Callable[[], None]:
    language, form, limit, ordering = words.split(':')
    names = 'abcd' if ordering == 'simplex' else 'abc'
    memory = (300 if form == 'module' else 200) * MB

    def case() -> None:
        with temporary_hosts('site') as hosts, coalition.Agent(key=coalition.read_key(KEY)) as agent:
            hosts.limit(names, {'ulimit': ulimit, 'cgroup': control_group}[limit], memory)
            found(hosts, names, language, form, ordering == 'simplex')
            mix = Mix(hosts, names, agent, Random(f'{SEED} {words}'))
            mix.fill(memory)
            mix.drain()
            hosts.wait_for_all()
    case.__doc__ = f'{words}, seed {SEED}'
    return case


if __name__ == '__main__':
    sys.exit(1 if play([case_of(words) for words in sys.argv[3:]]) else 0)
