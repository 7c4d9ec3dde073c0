"""Writers and an integrator use the coalition through this, and it remembers what they were told. It reads nothing of the hosts' state."""
import contextlib
import itertools
import json
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import signer
from followers import Followers
from machines import Machine
from program import Ran
from tap import PATIENCE, note, until

ORGANISMS = 'books', 'visits'
FIRST = 'first'  # the first handshake; clients of the organisms never get another
PACE = 0.5  # seconds between the calls of a writer that keeps working
RAW_COMMAND = '''import sys, coalition
with coalition.Agent(key=coalition.read_key(sys.argv[1])) as agent:
    agent.bind_file(sys.argv[2], sys.argv[3]).wait(60).execute(bytes.fromhex(sys.argv[4]), 60)
'''


class Writer(NamedTuple):
    machine: Machine
    key: str
    peer: str

    def call(self, organism, arguments, *options, command='add'):
        return self.machine.run('coalition', 'call', FIRST, organism, command, json.dumps(arguments), '--key', self.key, *options)


class Segment:
    """What was written to one deployment of the Chronicle."""

    def __init__(self, handshake):
        self.handshake, self.archive, self.entries = handshake, None, {}


class Users:
    def __init__(self, network, random, old_wheel, wheel):
        self.random, self.numbers = random, itertools.count(1)
        self.office, self.integrator = Machine(network, 'office', old_wheel), Machine(network, 'integrator', wheel)
        self.writers, self.former = {o: [] for o in ORGANISMS}, []
        self.revisions, self.amounts = dict.fromkeys(ORGANISMS, 0), {o: {} for o in ORGANISMS}
        self.unanswered = set()  # these names may have been written, or not
        self.times = {}  # when each acknowledged write was sent, and answered
        self.proofs, self.cards, self.segments = [], {}, [Segment(FIRST)]
        self.followers = Followers(Machine(network, 'followers', wheel))
        self.handshake = None  # the newest, which only readers of the modules and verifiers of new proofs need
        self.teller, self.signer_key, self.signatures = self.new_writer(), '', 0
        self.bank = None  # its people, once it has opened
        self.repeated, self.slowest = 0, 0

    def soon(self, what, attempt):
        """A call may fail, if repeating it soon succeeds. Returns its output."""
        def succeeds():
            ran = attempt()
            if ran.status != 0 and ran.err not in errors:
                errors.add(ran.err)
                note(f'repeating {what}: {ran.err.strip()}')
            return ran.status == 0 and ran
        began, errors = time.monotonic(), set()
        out = until(succeeds, what, PATIENCE).out
        if (seconds := time.monotonic() - began) > 3:
            note(f'waited {seconds:.0f} s for {what}')
        self.repeated, self.slowest = self.repeated + bool(errors), max(self.slowest, seconds)
        return out

    def read(self, *words):
        return self.soon(' '.join(map(str, words[:3])), lambda: self.integrator.run('coalition', *words))

    def new_writer(self):
        key = f'writer{next(self.numbers)}.key'
        return Writer(self.office, key, self.office.coalition('key', 'new', key).strip())

    def copy_key(self, file: Path) -> Writer:
        self.office.receive(file, key := f'copy{next(self.numbers)}.key')
        return Writer(self.office, key, self.office.coalition('key', 'show', key).strip())

    # --- what the operators publish ---

    def get_first_handshake(self, site):
        for machine in self.office, self.integrator:
            machine.receive(site, FIRST)
        self.handshake = FIRST
        self.followers.start(site, ORGANISMS)

    def get_handshake(self, site):
        self.handshake = f'site{next(self.numbers)}'
        self.integrator.receive(site, self.handshake)
        if self.bank:
            self.bank.offer_handshake(site)

    def replace_followers(self, wheel: Path) -> None:
        self.followers.machine.lose_power()
        self.followers = Followers(Machine(self.office.network, 'newcomer', wheel))
        self.followers.start(self.office.home / FIRST, ORGANISMS)

    def chronicle_continues(self, archive):
        self.integrator.receive(archive)
        self.segments[-1].archive = archive.name
        self.segments.append(Segment(self.handshake))

    # --- work ---

    def send(self, organism: str, writer: Writer, amount: int, *options: object) -> Ran:
        """Each attempt has a name of its own, since a repeated command is a new one."""
        name, sent = f'{organism}-{next(self.numbers)}', time.monotonic()
        ran = writer.call(organism, {'name': name, 'amount': amount}, *options)
        if ran.status == 0:
            self.amounts[organism][name], self.times[name] = int(ran.out), (sent, time.monotonic())
        else:
            self.unanswered.add(name)
        return ran

    def write(self, organism, writer=None):
        """Returns the revision whose rule answered."""
        writer, amount = writer or self.random.choice(self.writers[organism]), self.random.randrange(1000)
        return int(self.soon(f'a write to {organism}', lambda: self.send(organism, writer, amount))) - amount

    def try_write(self, organism: str) -> bool:
        return self.send(organism, self.random.choice(self.writers[organism]), 1, '--timeout', 3).status == 0

    def try_writes(self) -> bool:
        """Whether any organism acknowledges one within a few seconds."""
        with ThreadPoolExecutor() as pool:
            writes = pool.map(self.try_write, ORGANISMS)
            payments = pool.map(lambda person: self.bank.try_payment(person.devices[0], retries=0, seconds=3), self.bank.customers)
            return any([*writes, *('error' not in reply for reply in payments)])

    def write_together(self, organism: str, writers: list[Writer]) -> None:
        with ThreadPoolExecutor(10) as pool:
            assert set(pool.map(lambda writer: self.write(organism, writer), writers)) <= {self.revisions[organism]}

    @contextlib.contextmanager
    def writing(self, *organisms: str) -> Iterator[None]:
        """A writer of each keeps working during the block, and writes once more after it."""
        def keep_writing(organism: str) -> None:
            write = self.bank.work if organism == 'bank' else lambda: self.write(organism)
            write()
            while not done.wait(PACE):
                write()
            write()
        done = threading.Event()
        with ThreadPoolExecutor() as pool:
            results = pool.map(keep_writing, organisms)
            try:
                yield
            finally:
                done.set()
            list(results)

    def prove(self, organism):
        name, proof = self.random.choice(list(self.amounts[organism])), f'{next(self.numbers)}.proof'
        self.read('get', FIRST, name, '--component', organism, '--proof', proof, *['--code'] * (organism == 'visits'))
        self.proofs.append((proof, self.handshake, organism, name))
        self.check_proof(*self.proofs[-1])

    def sign(self) -> None:
        text = f'Cheque {next(self.numbers)}'
        signed = self.soon('a signature', lambda: signer.request(self.office, 'vault.toml', self.teller.key, text))
        signer.verify(self.office, self.signer_key, text, signed)
        self.signatures += 1

    def work(self):
        if self.bank:
            self.bank.work()
        self.sign()
        for organism in ORGANISMS:
            assert self.write(organism) == self.revisions[organism]
        self.prove(self.random.choice(ORGANISMS))
        for organism in ORGANISMS:
            self.followers.wait_for(organism, set(self.amounts[organism]))

    def advise(self, machine, key):
        text, segment = f'Notice {next(self.numbers)}', self.segments[-1]
        words = 'coalition', 'chronicle', 'append', 'site', 'advisory', text, '--key', key, '--json'
        seq = json.loads(self.soon('an advisory', lambda: machine.run(*words)))['seq']
        self.integrator.write(f'{seq}.tlog-proof', self.read('chronicle', 'prove', segment.handshake, seq).encode())
        segment.entries[seq] = text

    def publish_card(self, machine, key, member):
        self.cards[member] = f'https://{member}.example/{next(self.numbers)}'
        self.soon('a card', lambda: machine.run('coalition', 'atlas', 'publish', 'site', '--member', member, '--key', key, '--hint', self.cards[member]))

    def fill_books(self):
        """Returns how many batches were stored before the memory ran short."""
        for batch in range(200):
            ran = self.writers['books'][0].call('books', {'batch': batch}, '--timeout', PATIENCE, command='stock')
            if ran.status != 0:
                assert 'full:' in ran.err and 'memory' in ran.err and batch > 10, (batch, ran)
                return batch
        raise AssertionError('nothing was refused')

    def clear_books(self, batches):
        for batch in range(batches):
            self.soon('a delete', lambda: self.writers['books'][0].call('books', {'batch': batch}, command='clear'))

    def send_bad_input(self, organism, name):
        ran = self.random.choice(self.writers[organism]).call(organism, {'name': name, 'amount': 1}, '--timeout', 2 * PATIENCE)
        assert ran.status == 1 and 'failed:' in ran.err, (organism, name, ran)

    def send_malformed(self, organism):
        writer = self.random.choice(self.writers[organism])
        ran = writer.call(organism, {'name': 'malformed', 'amount': -1})
        assert ran.status == 2, ran
        for command in b'\xff' * 20, b'\0\x7fshort', b'\0\x02\xc3\x28\x01':
            ran = writer.machine.run('python3', '-c', RAW_COMMAND, writer.key, FIRST, organism, command.hex())
            assert 'Refused' in ran.err, (command, ran)

    # --- checks ---

    def check_refused(self, organism, writer):
        ran = writer.call(organism, {'name': 'former', 'amount': 1})
        assert ran.status == 1, (organism, writer.key, ran)

    def has_left(self, organism, writer):
        self.former.append((organism, writer))
        self.check_refused(organism, writer)

    def check_proof(self, proof, handshake, organism, name):
        shown = self.integrator.ask('check', 'proof', proof, '--trust', handshake, '--component', organism, '--key', name)
        assert shown['value'] == self.amounts[organism][name], (proof, shown)

    def entries(self, organism):
        return {e['key']: e['value'] for e in json.loads(self.read('get', FIRST, '--component', organism, '--json'))['entries']}

    def check_writes(self):
        found = {organism: self.entries(organism) for organism in ORGANISMS}
        for organism, told in self.amounts.items():
            answered = {name: amount for name, amount in found[organism].items() if name not in self.unanswered}
            assert answered == told, ('lost', told.items() - answered.items(), 'never acknowledged', answered.items() - told.items())
        names = Counter(itertools.chain(*found.values()))
        until(lambda: self.entries('totals').keys() >= names.keys(), 'the observer to see every write')
        assert (seen := self.entries('totals')) == names, seen.items() ^ names.items()
        for organism in ORGANISMS:
            self.check_order(self.followers.order(organism, set(found[organism])))

    def check_order(self, names: list[str]) -> None:
        """No write may follow one that was sent after its answer."""
        latest = 0
        for name in filter(self.times.get, names):
            sent, answered = self.times[name]
            assert answered > latest, (name, names)
            latest = max(latest, sent)

    def check_chronicle(self):
        for i, segment in enumerate(self.segments):
            log = segment.handshake, *['--from', segment.archive] * bool(segment.archive)
            listed = {e['seq']: e for e in map(json.loads, self.read('chronicle', 'list', *log, '--json').splitlines())}
            assert {seq: listed[seq]['value']['text'] for seq in segment.entries} == segment.entries, listed
            self.read('chronicle', 'verify', *log, *(f'--proof={seq}.tlog-proof' for seq in segment.entries),
                      *(f'--earlier={earlier.archive}' for earlier in self.segments[:i]))

    def check_data(self):
        if self.bank:
            self.bank.check_history()
        self.check_writes()
        self.check_chronicle()
        listed = self.read('atlas', 'list', self.handshake)
        assert all(hint in listed.split() for hint in self.cards.values()), (self.cards, listed)

    def check(self):
        for former in self.former:
            self.check_refused(*former)
        for proof in self.proofs:
            self.check_proof(*proof)
        self.bank.check()
        self.sign()
        self.check_data()

    def summary(self):
        advisories = sum(len(segment.entries) for segment in self.segments)
        return (f'{sum(map(len, self.amounts.values()))} writes, {len(self.proofs)} proofs, {advisories} advisories, {self.signatures} signatures, '
                f'{len(self.former)} former writers; {self.repeated} calls repeated, the slowest {self.slowest:.0f} s; {self.bank.summary()}')
