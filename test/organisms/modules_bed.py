"""examples/superchain.toml on three hosts of a wire, each with all five modules and the issuer.

The test itself is a fourth host, which no partition cuts off.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import coalition
from frame import PATIENCE, PROGRAM, ROOT, facts, run, until
from coalition.almanac import Almanac
from coalition.atlas import Atlas
from program import unharmed
from tap import Missing, play, skip_all
from wire_bed import Wire, dies_with_us

HOSTS = range(3)
MODULES = ('atlas', 'almanac', 'chronicle', 'compute', 'randomness')
FILE, WORKLOAD = 'superchain.toml', Path(ROOT, 'organisms/compute/example.workload.toml')
WAIT = ('--timeout', int(PATIENCE))
OPERATOR = ('--key', 'operator.key', *WAIT)
PROVIDERS = ('first.key', 'second.key')  # of randomness; the example's keys work only on loopback
CAPACITY = 2  # workloads that the provider has room for


class Scene:
    """programs: the one that each host runs. It works in the present directory."""

    def __init__(self, wire, programs):
        self.wire, self.programs, self.nodes = wire, programs, {}
        self.listen = [f'{wire.nodes[i][0]}:7701' for i in HOSTS]
        self.addresses = [self.lay_out_host(i) for i in HOSTS]
        self.lay_out_file()
        self.member = facts('freeze', FILE)['organisms'][0]['stable_id']
        self.agent = coalition.Agent()
        self.bonds = {name: self.agent.bind_file(FILE, name) for name in MODULES}
        self.almanac = Almanac(self.bonds['almanac'], timeout=PATIENCE)
        self.steps, self.rounds, self.ticks, self.tickets = 0, {}, [], set()  # what was acknowledged

    def lay_out_host(self, i):
        os.makedirs(f'hosts/{i}')
        supply = ', '.join(f'{{ source = {n}, key = "{os.path.abspath(key)}" }}' for n, key in enumerate(PROVIDERS))
        settings = {'randomness': f', settings = {{ supply = [{supply}] }}'}
        components = ', '.join(f'{{ file = "../../{FILE}", component = "{c}"{settings.get(c, "")} }}'
                               for c in (*MODULES, 'ticket_issuer'))
        Path(f'hosts/{i}/node.toml').write_text(
            f'key = "node.key"\nlisten = "{self.listen[i]}"\ndir = "state"\ncomponents = [{components}]\n')
        return facts('key', 'new', f'hosts/{i}/node.key')['peer'] + '@' + self.listen[i]

    def lay_out_file(self):
        text = Path(ROOT, 'examples', FILE).read_text()
        operator = facts('key', 'new', 'operator.key')['peer']
        for pattern, value in ((r'(committee|peers) *= \[.*?\]', json.dumps(self.addresses)),
                               (r'(operator) *= "\w+"', f'"{operator}"'), (r'(cadence_ms|period_ms) *= \d+', 400),
                               (r'(card_max_age) *= \d+', 86400000)):
            text = re.sub('^' + pattern, rf'\1 = {value}', text, flags=re.S | re.M)
        text = re.sub(r'(?m)^(trust|quorum|public) *=.*\n', '', text)
        text = re.sub(r'(?m)^\[\[randomness\.sources]]\n(.+\n)+', '', text)
        for key in PROVIDERS:
            facts('key', 'new', key)
            text += run('randomness', 'source', '--key', key)[1]
        Path(FILE).write_text(re.sub(r'(?m)^(?=committee)', 'trust = "all"\npublic = "write"\n', text))
        shutil.copy(Path(ROOT, 'examples/price-feed.toml'), '.')

    def start(self, *hosts):
        for i in hosts:
            with open(f'hosts/{i}/log', 'ab') as log:
                self.nodes[i] = subprocess.Popen(
                    self.wire.inside(i, [self.programs[i], 'host', 'start', '--unsupervised', f'hosts/{i}/node.toml', '--found']),
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=dies_with_us)

    def kill(self, *hosts):
        for i in hosts:
            self.nodes[i].kill()
        for i in hosts:
            assert self.nodes.pop(i).wait() == -9, f'host {i} had ended by itself'

    def logs(self):
        return [(i, Path(f'hosts/{i}/log').read_text()) for i in HOSTS]

    def leader(self):
        """The host that leads the most modules."""
        def leads(i):
            node, = json.loads(run('status', '--node', self.addresses[i], '--json', *WAIT)[1])['nodes']
            return sum(c['state'] == 'leading' for c in node['components'])
        return max(HOSTS, key=leads)

    def request_machine(self):
        """Beyond the capacity a request stays open, so this waits only until it is certified."""
        command = [PROGRAM, 'compute', 'request', FILE, '--workload', WORKLOAD, '--for', '24h', '--wait', '1h', *WAIT]
        with subprocess.Popen(map(str, command), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as requester:
            try:
                with self.bonds['compute'].open('requests', PATIENCE) as requests:
                    requests.wait(self.steps, PATIENCE)
            finally:
                requester.kill()

    def work(self):
        """One use of each module. The key is new each time: no module cares who asks."""
        self.steps += 1
        stranger = ('--key', f'{self.steps}.key', *WAIT)
        facts('key', 'new', stranger[1])
        self.tickets.add(facts('tickets', 'request', FILE, '--aud', 'atlas', *stranger)['claims']['jti'])
        assert facts('atlas', 'publish', FILE, '--member', self.member, '--hint', self.steps, *OPERATOR)['version'] == self.steps
        assert facts('chronicle', 'append', FILE, 'other:step', self.steps, *stranger)['seq'] == 1 + self.steps
        self.request_machine()
        seq = self.ticks[-1].seq if self.ticks else 0
        self.ticks.append(until(lambda: (latest := self.almanac.latest()).seq > seq and latest, 'a new tick'))
        last = max(self.rounds, default=0)
        now = until(lambda: (p := facts('randomness', 'status', FILE, *WAIT))['round'] > last and p, 'a new round')
        self.rounds[now['round']] = now['previous']

    def read(self, module, surface, last):
        """A stream's values from the first up to the one for which last() holds."""
        with self.bonds[module].open(surface, PATIENCE) as feed:
            values = [feed.next(PATIENCE).value]
            while not last(values[-1]):
                values.append(feed.next(PATIENCE).value)
        return values


def founded(s):
    """all five modules and the issuer work"""
    s.start(*HOSTS)
    needs = dict(re.findall(r'^(min_\w+) *= (\d+)', WORKLOAD.read_text(), re.M))
    facts('compute', 'register', FILE, '--cpu', CAPACITY * int(needs['min_cpu_millicores']), '--ram', 2**20, *OPERATOR)
    s.almanac.wait(1, PATIENCE)
    s.work()


def one_killed(s, host=None):
    """they go on after kill -9 of a host"""
    host = s.leader() if host is None else host
    s.kill(host)
    s.work()
    s.start(host)


def all_killed(s):
    """they go on after kill -9 of all hosts"""
    s.kill(*HOSTS)
    s.start(*HOSTS)
    s.work()


def partitioned(s, host=None):
    """they go on while a host is cut off from the others"""
    host = s.leader() if host is None else host
    s.wire.part([host], set(HOSTS) - {host})
    s.work()
    s.wire.tell('clear')


def intact(s):
    """no tick was skipped or repeated, no entry lost, no capacity granted or round committed twice"""
    for module in MODULES:
        until(lambda: run('committee', FILE, '--component', module, '--check', *OPERATOR)[0] == 0, f'equal states of {module}')
    assert Atlas(s.bonds['atlas'], timeout=PATIENCE).get(s.member)['endpoint_hints'] == [str(s.steps)]
    assert {t['jti'] for t in facts('tickets', 'list', FILE, *OPERATOR)['tickets']} == s.tickets
    ticks = s.read('almanac', 'ticks', lambda t: t['seq'] >= s.ticks[-1].seq)
    assert [t['seq'] for t in ticks] == list(range(1, len(ticks) + 1))
    assert all(s.almanac.bracket(seen.seq) == seen for seen in s.ticks)
    entries = s.read('chronicle', 'entries', lambda e: e['seq'] == 1 + s.steps)
    assert [int(e['payload']) for e in entries[1:]] == list(range(1, s.steps + 1))
    assert facts('chronicle', 'verify', FILE, *WAIT)['verdict'] == 'ok'
    assert [len(s.bonds['compute'].open(name, PATIENCE)) for name in ('requests', 'grants')] == [s.steps, CAPACITY]
    beacon = s.read('randomness', 'beacon', lambda t: t['round'] >= max(s.rounds))
    assert all(a['round'] < b['round'] for a, b in zip(beacon, beacon[1:]))
    for number, previous in s.rounds.items():
        assert previous == ['00' * 32, *(t['value'] for t in beacon if t['round'] < number)][-1]
    unharmed(s)


def play_on_hosts(cases, programs):
    def at_the_fourth_host():
        scene = Scene(wire, programs)
        try:
            return play(cases, scene, go_on=False)
        finally:
            scene.agent.close()
            scene.kill(*scene.nodes)

    try:
        wire = Wire(os.environ['MK_WIRE'], len(HOSTS) + 1)
    except Missing as e:
        skip_all(cases, e)
    with tempfile.TemporaryDirectory(prefix='coalition-modules-') as folder:
        os.chdir(folder)
        try:
            sys.exit(1 if wire.call_inside(len(HOSTS), at_the_fourth_host) else 0)
        finally:
            wire.close()
