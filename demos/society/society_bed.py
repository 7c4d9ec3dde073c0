"""The coalition `harbour` on this machine: its files, its committees and its agents.

Three hosts sit on the committees of the five modules, the ticket issuer, an oracle, a treasury, a judge, a reputation
and a swarm. The lattice has three members of its own, and each agent is a process. All is made by users' commands.
"""
import json
import sys
from pathlib import Path

from bridge_bed import Site
from live_bed import PROGRAM, ask, run
from node_bed import toml_lines
from service_bed import Running
from tap import PATIENCE, Unanswered, free_port, free_ports, until
from market_bed import LEVEL, Market, Process, SlotLost, payments, retried  # noqa: F401 (for the story)

HERE = Path(__file__).resolve().parent
NAME, PAIR = 'harbour', 'ETH/USDC'
FORECASTERS = {'bear': 90, 'owl': 65, 'bull': 10}  # the percentage that each gives to a falling price
QUESTION = 'Question{seq:u64,question:id,event:(Ask=0{outcomes:u8,closes_ms:u64,text:str},Answer=1{outcome:u8},Void=2)}'
FLOOR = 0.45  # a forecaster retires below this score; 0.5 means no skill
GRACE = 6  # windows in which it needs no score


def coalition(*words):
    """Runs a command that talks to a committee, and returns what it prints with --json."""
    status, out, err = run(*map(str, words), '--json', '--timeout', str(PATIENCE), timeout=2 * PATIENCE)
    if status != 0:
        raise (Unanswered if status == 3 else AssertionError)(f'`coalition {words[0]} {words[1]}`: {err.strip() or out}')
    return json.loads(out)


class Society(Market):
    """Market brings the chain with two pools, and the lattice's files.

    no_machines: what bridge_bed.isolate() returned. beat_s: the time between ticks, beacon rounds and prices."""

    def __init__(self, no_machines, beat_s=3):
        super().__init__()
        self.no_machines, self.beat_ms = no_machines, 1000 * beat_s
        self.names = {}  # of keys, by peer id
        self.ids = {}  # stable ids of the coalition's organisms, by role
        self.agents = {}  # their processes, by role
        self.up, self.up_options = None, []

    def start_lattice(self):
        """The lattice runs as a part of the coalition. Contracts are deployed first, while nobody else mines."""
        self.home = Path(self.folder)
        self.lattice_id = ask('lattice', 'check', self.lattice)['stable_id']
        self.hosts, self.steward = self.committee('host'), self.key('steward')
        self.chain.rpc('evm_setAutomine', True)
        self.make_agents()
        self.make_organisms()
        self.ids.update((role, ask('stable-id', f'{NAME}.{role}')['stable_id']) for role in ('treasury', 'judge'))
        self.published = self.make_coalition()
        self.chain.rpc('evm_setAutomine', False)
        if not self.no_machines:
            self.make_bridge()
        self.frozen = ask('freeze', self.published)
        self.make_gated_organisms()
        self.up = self.enter_context(Running(self.folder, self.published, '--http', *self.up_options))
        self.file, self.state = self.up.file, Path(self.up.dir)
        for member, started in self.up.members.items():
            self.names.setdefault(started['peer'], member.replace('dev.zipnet-', 'builder-'))
        self.trial.watch(self.up)
        self.trial.start_proposer()

    # --- files ---

    def write(self, file, /, **keys):
        path = self.home / f'{file}.toml'
        path.write_text(toml_lines(**keys))
        return path

    def key(self, name, folder='.'):
        path = self.home / folder / f'{name}.key'
        path.parent.mkdir(exist_ok=True)
        self.names[ask('key', 'new', path)['peer']] = name
        return path

    def peer(self, name):
        return next(peer for peer, known in self.names.items() if known == name)

    def committee(self, name, size=3):
        """`up` runs all the seats of a key in seats/ in one process."""
        keys = [self.key(f'{name}-{n + 1}', 'seats') for n in range(size)]
        return [f'{self.peer(key.stem)}@127.0.0.1:{free_port()}' for key in keys]

    def organism(self, role, content, **keys):
        keys = {'schema_version': 1, 'kind': 'organism', 'name': f'{NAME}.{role}', 'committee': self.hosts, 'trust': 'all', **keys}
        self.include(role, self.write(role, **keys, content=content))

    def include(self, role, file):
        self.ids[role] = ask('organism', file)['stable_id']
        self.up_options.append(f'--with={file}')

    def make_agents(self):
        reputation = ask('stable-id', f'{NAME}.reputation')['stable_id']
        for role, falls in FORECASTERS.items():
            made = ask('agent', 'new', role, '-o', self.home / role, '--public', '--judge', f'{NAME}.judge',
                       '--speaks', 'forecasts', '--speaks', 'acts', '--mission', 'Say whether the price will fall.')
            self.ids[role], self.names[made['peer']] = made['stable_id'], role
            with open(self.home / role / 'agent.toml', 'a', encoding='utf-8') as constitution:
                constitution.write(toml_lines(params={'falls': falls}, successor=[{'leader': reputation}]) + '[life]\n' +
                                   toml_lines(clock='judge:windows', floor=FLOOR, over=1, grace=GRACE, patience=1, linger='1h'))
            self.write(f'{role}/mandate', may={'forecast': '1000/h', 'say': '10/h'})
        self.bot = self.new('alpha')
        self.ids['searcher'] = ask('organism', self.bot.dir / 'searcher.toml')['stable_id']
        self.names[ask('key', 'show', self.bot.dir / 'node.key')['peer']] = 'searcher'
        self.agent_files = [*(self.home / role / 'agent.toml' for role in FORECASTERS), self.bot.dir / 'searcher.toml']

    def make_organisms(self):
        coin_first = int(self.coin, 16) < int(self.tokens['plain'], 16)
        pools = [{'chain_id': self.chain.chain_id, 'pool': pool[2:], 'protocol': 'uniswap-v2', 'max_age': '5m',
                  'decimals': [18, 6] if coin_first else [6, 18], 'inverse': not coin_first,
                  'nodes': [{'url': self.chain.url}]} for pool in self.pools['plain']]
        policy = {'weighted-median': {'k': 3, 'floor_bps': 500}}  # fees keep the pools apart, and neither is an outlier
        self.organism('oracle', {'type': 'price-oracle', 'cadence_ms': self.beat_ms,
                                 'pairs': [{'base': 'ETH', 'quote': 'USDC', 'scale': 2, 'sources': pools, 'policy': policy}]})
        self.organism('reputation', {'type': 'reputation', 'enrol': 'curated', 'window': '2s', 'least': 1, 'prior_weight': 1})
        self.organism('swarm', {'type': 'swarm', 'enrol': 'curated', 'quorum': 2})

    def make_gated_organisms(self):
        """They name the issuer's root, which follows from the coalition's file."""
        acl = [{'require': 'issuer', 'root': self.frozen['tickets_root']}]
        self.organism('treasury', {'type': 'signer', 'scheme': 'frost-ecdsa-secp256k1', 'type_tag': 'keccak-bytes.v1',
                                   'threshold': 3, 'committee_size': 3}, acl=acl)
        self.organism('judge', {'type': 'collections'}, acl=acl,
                      surface=[{'kind': 'stream', 'name': 'questions', 'layout': QUESTION},
                               {'kind': 'stream', 'name': 'windows', 'layout': 'Window{seq:u64}'}])

    def make_coalition(self):
        account, _ = self.chain.account(self.folder, 'anchor')
        anchor = ask('chronicle', 'contract', '--rpc', self.chain.url, '--account', account)['anchor']
        self.write('chronicle.settings', rpc_url=self.chain.url, account=account)
        dice = [self.key('dice-1'), self.key('dice-2')]
        self.write('randomness.settings', supply=[{'source': n, 'key': str(key)} for n, key in enumerate(dice)])
        module = {'instance': 'default', 'acl': [], 'committee': self.hosts, 'trust': 'all'}
        sections = [
            ('[atlas]', module),
            ('[almanac]', {**module, 'cadence_ms': self.beat_ms}),
            ('[chronicle]', {**module, 'anchor': anchor, 'anchor_every': 1}),
            ('[compute]', {**module, 'card_max_age': 120_000}),
            ('[randomness]', {**module, 'period_ms': self.beat_ms,
                              'sources': [ask('randomness', 'source', '--key', key) for key in dice]}),
            ('[ticket_issuer]', {'name': f'{NAME}.tickets', 'committee': self.hosts,
                                 'acl': [{'require': 'peers', 'peers': [self.peer('steward')]}]}),
            ('[[lattice]]', {'name': 'dev', 'stable_id': self.lattice_id, 'config': 'dev/lattice.toml'}),
            *(('[[organism]]', {'role': role, 'stable_id': id}) for role, id in self.ids.items())]
        path = self.home / f'{NAME}.toml'
        path.write_text(toml_lines(schema_version=1, instance_name=NAME) +
                        ''.join(f'\n{header}\n{toml_lines(**keys)}' for header, keys in sections))
        return path

    def make_bridge(self):
        (self.home / 'shop').mkdir()
        site = self.enter_context(Site(self.home / 'shop', PROGRAM))
        self.workload = site.workload(site.image(programs=[PROGRAM]))
        self.up_options += site.bridge(site.metal(), join=self.published, options=['--port', free_ports(4)])[1:]

    # --- agents ---

    def enrol(self, organism, record, role='voice'):
        key = self.state / f'{NAME}.{organism}.operator.key'  # `up` gives an observed organism an operator of its own
        coalition('enrol', self.file, organism, record, '--as', role, '--key', key if key.exists() else self.up.key)

    def start_agents(self):
        """Each forecaster gets its own card in Atlas, and is enrolled with those who listen to it."""
        self.agents['searcher'] = self.bot.start()
        for role in FORECASTERS:
            home = self.home / role
            coalition('atlas', 'set-operator', self.file, '--member', self.ids[role], '--key', self.up.key,
                      '--to', ask('key', 'show', home / 'operator.key')['peer'])
            self.agents[role] = Process(self, home / 'log').launch(sys.executable, '-B', HERE / 'forecaster.py', self.file, home)
        for role in FORECASTERS:
            until(lambda: 'lives with' in self.agents[role].said(), f'{role} to start')
        for organism in 'reputation', 'swarm':
            self.enrol(organism, self.state / f'{NAME}.judge.deployment', 'judge')
            for role in FORECASTERS:
                self.enrol(organism, self.home / role / 'agent.deployment')
        self.enrol('swarm', self.state / f'{NAME}.reputation.deployment', 'ranks')
