#!/usr/bin/env python3
"""Every type of service does its job among four owners with majority trust, before and after a host is lost and replaced.

  live_every_service.py PROGRAM

TABLE has a row for each type that the program lists. The rows with a job share one coalition, so one replacement serves all.
TYPES in the environment (names, blanks between) limits those rows.
"""
import contextlib
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

from exchange_replay import Exchange
from four_hosts_bed import OPERATOR, OWNERS, WAIT, draft, four_hosts
from hosts_bed import ask, must
from node_bed import toml, toml_lines
from oracle_bed import PAIR, constant, pair
from program import ROOT, results, run
from tap import PATIENCE, note, play, until

import coalition
from coalition.fabric import Fabric
from coalition.reputation import Reputation
from coalition.swarm import Swarm
from coalition.voice import Voice
from coalition.vote import Vote
from coalition.watchdog import Watchdog

FILE = 'quay.toml'
ETHER = {'base': 'ETH', 'quote': 'USDC', 'scale': 2}
BOOK = {**ETHER, 'size_scale': 2}
MODULES = 'atlas', 'almanac', 'chronicle', 'compute', 'randomness'


class Job(NamedTuple):
    """`does` is called with the Quay before and after the replacement. `content` is None for a module, or makes the organism's."""
    does: object
    content: object = None
    sources: tuple = ()


class Elsewhere(NamedTuple):
    """That test replaces a host of this type."""
    test: str


class Unverified(NamedTuple):
    """Majority trust does not cover this type, and the program warns of that."""
    why: str


def tail(role, stream, wanted):
    """Waits for a new item that fits."""
    def fits():
        out = results(run('get', FILE, '-c', role, '--stream', stream, '-n', 2, '--json', '--timeout', 15).out)
        return len(out) == 2 and wanted(out[-1])
    until(fits, f'an item of {role}')


def has_price(role):
    return lambda q: tail(role, PAIR, lambda tick: tick['price'] == '2000.00')


def atlas(q):
    must('atlas', 'publish', FILE, '--member', 'board', '--hint', q.word, *OPERATOR, *WAIT)
    until(lambda: q.word in must('atlas', 'list', FILE, '--json', *WAIT), 'the card')


def chronicle(q):
    must('chronicle', 'append', FILE, 'other:step', q.word, *OPERATOR, *WAIT)
    assert ask('chronicle', 'verify', FILE, *WAIT)['verdict'] == 'ok'


def compute(q):
    must('compute', 'register', FILE, '--cpu', 64000, '--ram', 2**20, *OPERATOR, *WAIT)
    assert ask('compute', 'request', FILE, '--workload', f'{ROOT}/organisms/compute/example.workload.toml', '--for', '1h', *OPERATOR, *WAIT)['grant']


def board(q):
    must('board', 'post', FILE, 'board', '--body', q.word, *OPERATOR, *WAIT)
    until(lambda: q.word in must('board', 'claim', FILE, 'board', *OPERATOR, *WAIT), 'the new task')


def collections(q):
    must('collection', 'write', FILE, 'collections', 'stream', 'events', 'append', q.word, *OPERATOR, *WAIT)
    until(lambda: q.word in run('get', FILE, '-c', 'collections', '--stream', 'events', '--oldest', '-n', q.step, *WAIT).out, 'the event')


def workspace(q):
    must('call', FILE, 'workspace', 'Take', json.dumps({'names': [q.word], 'until_ms': in_ms(3600)}), *OPERATOR, *WAIT)
    until(lambda: q.word in must('get', FILE, '-c', 'workspace', '--map', 'holds', '--json', *WAIT), 'the reservation')


def market(q):
    def awarded():
        lot = ask('market', 'post', FILE, 'market', '--for', '4s', '--about', q.word, *OPERATOR, *WAIT)['lot']
        done = run('market', 'bid', FILE, 'market', '--lot', lot, '--entries', '1:0.04', '--wait', '--key', 'buyer.key', '--json', *WAIT)
        return done.status == 0 and ask('market', 'records', FILE, 'market', '--lot', lot, *WAIT)['cleared']
    assert ask('key', 'show', 'buyer.key')['peer'] in json.dumps(until(awarded, 'an auction with a bid in time'))


def agent(q):
    """The newest three hosts sign the same opinion."""
    deployment = bytes.fromhex(next(c['deployment'] for c in ask('status', FILE)['spanned'] if c['component'] == 'agent'))
    opinion = bytes([q.step]) + bytes.fromhex(q.subject) + bytes([7, 0])
    for host in q.hosts.present[-3:]:
        peer = q.hosts.peer[host]
        signature = sign(f'{host}/node.key', b'agent.speak.v1' + deployment + bytes([0, len(opinion)]) + opinion + bytes.fromhex(peer))
        must('call', FILE, 'agent', 'command', json.dumps({'surface': 0, 'payload': opinion.hex(), 'peer': peer, 'signature': signature.hex()}), *OPERATOR, *WAIT)
    assert q.subject in must('get', FILE, '-c', 'agent', '--stream', 'opinions', '--oldest', '-n', q.step, '--json', *WAIT)


def sign(key_file, message):
    Path('key.der').write_bytes(bytes.fromhex('302e020100300506032b657004220420' + Path(key_file).read_text().split()[-1][:64]))
    Path('message').write_bytes(message)
    return subprocess.check_output(['openssl', 'pkeyutl', '-sign', '-rawin', '-keyform', 'DER', '-inkey', 'key.der', '-in', 'message'])


def fabric(q):
    with coalition.Agent(key=coalition.new_key()) as claimant:
        at = Fabric(claimant.bind_file(FILE, 'fabric'), PATIENCE)
        at.collateral(*(p.read_bytes() for p in Path('tdx/collateral').iterdir()))
        assert at.claim(emulator='tdx')['score_bps'] > 0
        q.attested = claimant.peer


def roll(q):
    until(lambda: Fabric(q.bind('roll'), PATIENCE).of(q.attested), "the roll's card")


def vote(q):
    for voice in q.voices:
        voice.say(stream='opinions', input=q.subject, label=7)
    assert Vote(q.bind('vote'), PATIENCE).label(q.subject) == 7


def shards(q):
    for voice in q.voices:
        voice.say(stream='shards', blob=q.subject, bytes=9, until_ms=in_ms(3600), layer='archive', reference=b'')
    until(lambda: run('get', FILE, '-c', 'shards', '--map', 'available', q.subject, *WAIT).status == 0, 'the blob')


def watchdog(q):
    reports = Watchdog(q.bind('watchdog'), PATIENCE)

    def verdict():
        return reports.reports(q.voices[0].member)[0]['verdict']

    until(lambda: verdict() == 'Silent', 'a silent participant')
    until(lambda: q.voices[0].say(thread=q.subject, kind='Say', to=None, hops=0, body=b'') and verdict() == 'Abandoned', 'one that nobody cites')


def swarm(q):
    def combined():
        q.question = coalition.id_of(f'{q.word} {time.time()}')
        asked = q.judge.say(question=q.question, event={'Ask': {'outcomes': 2, 'closes_ms': in_ms(4), 'text': q.word}})
        for voice in q.voices:
            voice.say(stream='forecasts', question=q.question, p=[9000, 1000], cites=[asked])
        return Swarm(q.bind('swarm')).forecast(q.question, PATIENCE) == [9000, 1000]
    until(combined, 'forecasts in time')


def reputation(q):
    """The swarm's question comes true."""
    cards = Reputation(q.bind('reputation'), PATIENCE)
    before = cards.ranks()['seq']
    q.judge.say(question=q.question, event={'Answer': {'outcome': 0}})
    until(lambda: cards.ranks()['seq'] > before and cards.of(q.voices[0].peer), 'a score')


def in_ms(seconds):
    return int((time.time() + seconds) * 1000)


LATTICE = Elsewhere('organisms/lattice/test/live_owners.py')
CURATED = {'enrol': 'curated'}
TABLE = {  # in the order in which the jobs are done
    'atlas': Job(atlas),
    'almanac': Job(lambda q: must('almanac', 'tail', FILE, '-n', 2, *WAIT)),
    'chronicle': Job(chronicle),
    'compute': Job(compute),
    'randomness': Job(lambda q: tail('randomness', 'beacon', bool)),
    'agent': Job(agent, lambda q: {'mission': 'Label things.', 'speaks': ['opinions']}),
    'board': Job(board, lambda q: {}),
    'collections': Job(collections, lambda q: {}),
    'workspace': Job(workspace, lambda q: {}),
    'market': Job(market, lambda q: {'sealed': False}),
    'price-oracle': Job(has_price('price-oracle'), lambda q: {'cadence': '2s', 'pairs': [pair([constant(2000)])], 'evm': {'deviation_bps': 50, 'heartbeat': '1h'}}),
    'fleet': Job(has_price('fleet'), lambda q: {'pairs': [ETHER], 'max_age': '5m', 'sources': q.name('price-oracle')}, ('price-oracle',)),
    'oracle': Job(has_price('oracle'), lambda q: {'pairs': [ETHER], 'sources': q.name('price-feed')}, ('price-feed',)),
    'best-bid': Job(lambda q: tail('best-bid', PAIR, lambda top: top['value']['feeds'] == 1), lambda q: {**BOOK, 'max_age': '5m', 'feeds': q.name('feed')}, ('feed',)),
    'correlate': Job(lambda q: tail('correlate', 'joined', lambda item: '200000' in json.dumps(item)),
                     lambda q: {**ETHER, 'quorum': 1, 'window': '4s', 'members': q.name('price-oracle')}, ('price-oracle',)),
    'fabric': Job(fabric, lambda q: {'accept': [{'mr_td': ask('emulator', 'tdx')['mr_td']}], 'root': Path('tdx/root.pem').read_bytes().hex()}),
    'roll': Job(roll, lambda q: {'quorum': 1, 'members': q.name('fabric')}, ('fabric',)),
    'vote': Job(vote, lambda q: {**CURATED, 'window': '1h'}),
    'shards': Job(shards, lambda q: CURATED),
    'watchdog': Job(watchdog, lambda q: {**CURATED, 'window': '2s'}),
    'swarm': Job(swarm, lambda q: {**CURATED, 'quorum': 2}),
    'reputation': Job(reputation, lambda q: {**CURATED, 'window': '1s', 'least': 1}),
    'signer': Elsewhere('organisms/signer/test/live_hosts.py'),
    **dict.fromkeys(('zipnet', 'unseal', 'offer', 'atelier', 'relay', 'tally'), LATTICE),
    'broker': Elsewhere('organisms/broker/test/live_owners.py'),
    **dict.fromkeys(('ledger', 'intents'), Elsewhere('organisms/ledger/test/live_owners.py')),
    'bridge': Unverified("each member holds the cloud accounts' keys"),
    'broker-worker': Unverified('it is one voice of several, which the broker compares'),
    'feed': Unverified('it publishes what one member has read'),
    'price-feed': Unverified('it publishes what one member has read'),
    'searcher': Unverified("each member holds the account's key"),
}
JOBS = {kind: row for kind, row in TABLE.items() if isinstance(row, Job) and kind in os.environ.get('TYPES', kind).split()}


class Quay:
    """The four hosts, a fifth machine with two feeds, and agents that the observers follow."""

    def __init__(self, stack):
        self.stack, self.hosts = stack, stack.enter_context(four_hosts())
        self.client = stack.enter_context(coalition.Agent())
        self.step, self.bonds = 0, {}

    def name(self, source):
        return [{'stable_id': ask('organism', f'{source}.toml')['stable_id'], 'operator': self.hosts.operator}]

    def bind(self, role):
        if role not in self.bonds:
            self.bonds[role] = self.client.bind_file(FILE, role)
        return self.bonds[role]

    def deploy(self, name):
        must('deploy', f'{name}.toml', '-c', name, *OPERATOR, '-o', f'{name}.deployment')

    def start_feeds(self):
        contact = self.hosts.init('feeds')
        venue = self.stack.enter_context(Exchange()).source('kraken')
        for name, content in ('price-feed', {'pairs': [ETHER]}), ('feed', {**venue, **BOOK, 'interval': '2s'}):
            Path(draft(name, name, **content)).write_text(toml_lines(peers=self.hosts.contacts) + Path(f'{name}.draft').read_text())
            must('compose', 'organism', name, f'{name}.draft', *OPERATOR, '--public', '--hosts', contact, '-o', f'{name}.toml')
            self.deploy(name)
        Path('prices').write_text('''while printf '{"pair": "ETH/USDC", "price": "2000.00", "time_ms": %s000}\\n' $(date +%s); do sleep 2; done\n''')
        must('host', 'configure', 'price-feed.toml', 'feed.toml', '--source', f'price-feed=exec:sh {Path("prices").resolve()}', '--found', *self.hosts.place('feeds'))
        self.hosts.start('feeds')

    def compose_organism(self, kind, row):
        file = Path(draft(kind, kind, **row.content(self)))
        top = {'span': {'organism': [{'role': source, 'stable_id': self.name(source)[0]['stable_id']} for source in row.sources]}} if row.sources else {}
        if kind == 'collections':
            top = {'surface': [{'kind': 'stream', 'name': 'events', 'layout': 'str'}]}
        file.write_text(toml_lines(**top) + file.read_text())
        self.hosts.compose('organism', kind, file, '--admit', 'all', '-o', f'{kind}.toml')
        self.deploy(kind)

    def compose(self):
        organisms = [kind for kind in JOBS if kind not in MODULES]
        for kind in organisms:
            self.compose_organism(kind, JOBS[kind])
        for key in 'provider.key', 'buyer.key':
            must('key', 'new', key)
        source = dict(re.findall(r'(\w+) *= "(.*)"', run('randomness', 'source', '--key', 'provider.key').out))
        self.hosts.settings['randomness.settings.toml'] = toml_lines(supply=[{'source': 0, 'key': str(Path('provider.key').resolve())}])
        sets = 'almanac.cadence_ms = 2000', 'compute.card_max_age = 120000', 'randomness.period_ms = 2000', f'randomness.sources = {toml([source])}'
        self.hosts.compose('coalition', 'quay', *(f'{kind}={kind}.toml' for kind in organisms), *(f'--module={kind}' for kind in MODULES if kind in JOBS),
                           *(f'--set={line}' for line in sets if line.partition('.')[0] in JOBS), '-o', FILE)

    def voice(self, name, stream, role, observers):
        its = self.stack.enter_context(coalition.Agent(key=coalition.new_key(), dir=name, listen='127.0.0.1:0', components=True))
        its.bind_file(FILE, next(iter(JOBS)))  # observers find the agent through this bond
        voice = Voice(its, name, stream)
        Path(f'{name}.deployment').write_bytes(voice.record)
        for observer in JOBS.keys() & observers:
            must('enrol', FILE, observer, f'{name}.deployment', '--as', role, *OPERATOR, *WAIT)
        return voice

    def do_jobs(self):
        self.step += 1
        self.word = f'step{self.step}'
        self.subject = coalition.id_of(self.word)
        failed = []
        for kind, row in JOBS.items():
            began = time.monotonic()
            try:
                row.does(self)
                note(f'{kind}: {time.monotonic() - began:.1f} s')
            except Exception as error:  # so that one run names all that fail
                note(f'{kind}: {error!r}')
                failed.append(kind)
        assert not failed, failed


def complete(q):
    """the table has a row for each type, and each row without a job is true"""
    types = {s['type'] for s in ask('services')['services'] if s['type']}
    assert types == set(TABLE), f'no row: {types - set(TABLE)}; no such type: {set(TABLE) - types}'
    for kind, row in TABLE.items():
        if isinstance(row, Elsewhere):
            test = Path(ROOT, row.test)
            assert test.exists() and f'test/{test.name}' in (test.parents[1] / 'meson.build').read_text(), row.test
        elif isinstance(row, Unverified):
            Path('example.toml').write_text(run('services', kind, '--example').out)
            assert 'majority trust does not cover' in q.hosts.compose('organism', kind, 'example.toml', '-o', f'{kind}.unverified.toml'), kind


def start(q):
    """four owners start them in one coalition, all with majority trust"""
    q.start_feeds()
    q.compose()
    q.hosts.run_all(FILE)
    trust = {c['component']: c['trust']['rule'] for c in ask('status', FILE)['spanned']}
    assert set(trust) == set(JOBS) and 'all' not in trust.values(), trust
    q.voices = [q.voice(name, 'acts', 'voice', ('vote', 'shards', 'watchdog', 'swarm', 'reputation')) for name in ('ann', 'ben')]
    q.judge = q.voice('judge', 'questions', 'judge', ('swarm', 'reputation'))


def before(q):
    """each does its job"""
    q.do_jobs()


def replace(q):
    """a lost host is replaced, and the owners learn what else they must do"""
    q.hosts.lose(OWNERS[-1])
    said = q.hosts.replace(OWNERS[-1], 'fifth')
    for kind, duty in ('price-oracle', 'deploy a new contract'), ('randomness', 'setting `supply`'):
        assert kind not in JOBS or duty in said, said


def after(q):
    """doctor finds no problem, and each does its job while one of the first hosts is down, so that the new one is needed"""
    until(lambda: not [f for f in q.hosts.findings('fifth') if f['verdict'] == 'problem'], 'doctor to find no problem')
    q.hosts.lose(OWNERS[0])
    q.do_jobs()


with contextlib.ExitStack() as everything:
    sys.exit(1 if play([start, before, replace, after, complete], Quay(everything), go_on=False) else 0)
