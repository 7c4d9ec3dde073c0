"""The harbour with every other service beside it, and light traffic for each."""
import secrets
import time

import coalition
from exchange_replay import Exchange
from live_bed import ask
from coalition.board import Board
from coalition.intents import Intents
from coalition.layout import type_of
from coalition.voice import Voice
from society_bed import NAME, Society, coalition as cli
from tap import PATIENCE, free_ports

BEAT_S = 10
HOUR_MS = 3_600_000
EURO = {'base': 'EUR', 'quote': 'USD', 'scale': 5}
ETHER = {'base': 'ETH', 'quote': 'USDC', 'scale': 2}
WORKSPACE_COMMAND = type_of('Command(Take=0{names:*str,until_ms:u64})')
PRICES = f'''#!/bin/sh
while printf '{{"pair":"EUR/USD","price":"1.08%s","time_ms":%s}}\\n' "$(date +%S)" "$(date +%s%3N)"; do sleep {BEAT_S}; done
'''


class Everything(Society):
    def __init__(self, no_machines):
        super().__init__(no_machines, BEAT_S)

    def make_organisms(self):
        super().make_organisms()
        self.annex = self.committee('annex')
        self.make_feeds()
        self.make_societies()
        self.make_broker()

    def beside(self, role, content, **keys):
        self.organism(role, {'type': role, **content}, committee=self.annex, **keys)

    def observed(self, ids):
        """`up` puts in the real operators."""
        return [{'stable_id': id, 'operator': self.peer('steward')} for id in ids]

    def observer(self, role, key, sources, **content):
        self.beside(role, {**content, key: self.observed(self.ids[source] for source in sources)},
                    span={'organism': [{'role': source, 'stable_id': self.ids[source]} for source in sources]})

    def make_feeds(self):
        feeder = self.committee('feeder', 1)
        (self.home / 'prices').write_text(PRICES)
        for role in 'east', 'west':
            self.organism(role, {'type': 'price-feed', 'pairs': [EURO]}, committee=feeder)
            self.up_options.append(f'--source={NAME}.{role}=exec:sh {self.home}/prices')
        venue = self.enter_context(Exchange()).source('kraken')
        self.organism('book', {'type': 'feed', **venue, **ETHER, 'size_scale': 2, 'interval': f'{BEAT_S}s'}, committee=feeder)
        self.observer('median', 'sources', ['east', 'west'], type='oracle', pairs=[EURO])
        self.observer('correlate', 'members', ['east', 'west'], **EURO)
        self.observer('best-bid', 'feeds', ['book'], **ETHER, size_scale=2, max_age='5m')
        self.observer('fleet', 'sources', ['oracle'], pairs=[ETHER], max_age='5m')

    def make_societies(self):
        self.tdx = self.home / 'tdx'
        image = ask('emulator', self.tdx)['mr_td']
        self.beside('fabric', {'accept': [{'mr_td': image}], 'root': (self.tdx / 'root.pem').read_bytes().hex()})
        self.observer('roll', 'members', ['fabric'], quorum=1)
        for role in 'board', 'workspace':
            self.beside(role, {})
        for role in 'vote', 'shards':
            self.beside(role, {'enrol': 'curated'})
        self.beside('watchdog', {'enrol': 'curated', 'window': '1m', 'watch': 'opinions'})
        for role, source in ('intents', 'unseal'), ('ledger', 'tally'):
            source = ask('organism', self.home / f'dev/{source}.toml')['stable_id']
            self.beside(role, {'lattices': [self.lattice_id], 'members': self.observed([source])},
                        span={'lattice': [{'name': 'dev', 'stable_id': self.lattice_id}]})

    def make_broker(self):
        self.broker = self.home / 'broker'
        ask('broker', 'new', 'desk', '-o', self.broker, '--model', 'toy.v1', '--slot', f'{self.slot_s}s', '--port', str(free_ports(8)))
        for role in 'zipnet', 'unseal', 'broker', 'market', 'worker-0', 'worker-1', 'worker-2':
            self.include(role, self.broker / f'{role}.toml')


class Traffic:
    """What the services that the story leaves out are asked in each round. The feeds need nobody."""

    def __init__(self, society):
        self.s = society
        self.voices = [self.voice(name) for name in ('left', 'right')]
        cli('fabric', 'collateral', society.up.organism(f'{NAME}.fabric'), '--docs', *society.tdx.glob('collateral/*'))
        self.jobs = [self.announce, self.speak, self.work, self.hold, self.attest, self.intend, self.consult]

    def voice(self, name):
        s = self.s
        agent = s.enter_context(coalition.Agent(key=coalition.new_key(), dir=s.home / name, listen='127.0.0.1:0', components=True))
        voice, record = Voice(agent, name, 'opinions'), s.home / f'{name}.deployment'
        record.write_bytes(voice.record)
        s.enter_context(agent.bind_file(s.file, 'vote'))  # observers find the agent through a bond
        for role in 'vote', 'shards', 'watchdog':
            s.enrol(role, record)
        return voice

    def announce(self):
        s = self.s
        cli('atlas', 'publish', s.file, '--member', s.lattice_id, '--key', s.up.key, '--hint', f'slot:{s.slot()}')

    def speak(self):
        subject = secrets.token_hex(32)
        for voice in self.voices:
            voice.say(input=subject, label=1, timeout=PATIENCE)
            voice.say(stream='shards', blob=subject, bytes=4096, until_ms=int(time.time() * 1000) + HOUR_MS,
                      layer='archive', reference=b'', timeout=PATIENCE)

    def work(self):
        with coalition.Agent() as agent:
            board = Board(agent.bind_file(self.s.file, 'board'), PATIENCE)
            board.claim(board.post(b'Count the ships.')).done(b'Seven.')

    def hold(self):
        with coalition.Agent() as agent:
            bond = agent.bind_file(self.s.file, 'workspace').wait(PATIENCE)
            until_ms = bond.time_ms(bond.surface('holds'), PATIENCE) + HOUR_MS
            take = {'names': [f'docks/{secrets.token_hex(8)}'], 'until_ms': until_ms}
            bond.execute(WORKSPACE_COMMAND.encode({'Take': take}), PATIENCE)

    def attest(self):
        s = self.s
        cli('fabric', 'claim', s.up.organism(f'{NAME}.fabric'), '--key', s.steward, '--attest', s.tdx / 'attest.toml')

    def intend(self):
        user, deadline = secrets.token_hex(32), int(time.time() * 1000) + HOUR_MS
        with coalition.Agent() as agent:
            Intents(agent.bind_file(self.s.file, 'intents').wait(PATIENCE), PATIENCE).publish({
                'user': user, 'nonce': 1, 'open_deadline': deadline, 'fill_deadline': deadline + 1, 'max_spent': [],
                'min_received': [{'token': user, 'amount': 1, 'recipient': user, 'chain_id': self.s.chain.chain_id}],
                'targets': [self.s.lattice_id[:40]]})

    def consult(self):
        """Buys a coupon at the broker's market, and spends it."""
        s, wallet = self.s, ('--wallet', self.s.home / 'coupons')
        lot = cli('broker', 'sell', s.file, '--price', 0, '--for', f'{s.slot_s}s', '--key', s.broker / 'seats/operator-1.key')
        cli('broker', 'buy', s.file, '--lot', lot['lot'], '--price', 0, '--count', 1, '--key', s.steward, *wallet)
        assert cli('broker', 'ask', s.file, 'ships seven', *wallet)['text'] == 'seven ships'
