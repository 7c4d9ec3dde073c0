#!/usr/bin/env python3
"""Agents move although their ACL has a reputation floor, or they need a ticket of another operator.

  live_move_gated.py PROGRAM

The other operator runs the coalition `harbour`, whose issuer's tickets admit to the organism `vault`.
"""
import asyncio
import json
import os
import re
import sys
import time
import unittest
from pathlib import Path

from life_bed import events
from move_bed import Bed, main
from tap import PATIENCE, until

import coalition
from image import pack
from lab import HUB, output
from coalition import aio
from coalition.reputation import Reputation

POLICY = Path(__file__).resolve().with_name('gated_nomad.py')
HEAD = 'schema_version = 1\nkind = "organism"\nname = "{}"\ncommittee = ["{}"]\n'
REPUTATION = '''operator = "{}"
public = "write"
[content]
type = "reputation"
enrol = "open"
window = "500ms"
least = 1
half_life = 1
prior_weight = 1
'''
HARBOUR = '''schema_version = 1
instance_name = "harbour"
operator = "{operator}"
[ticket_issuer]
name = "harbour.tickets"
acl = [{{ require = "peers", peers = {peers} }}]
committee = ["{contact}"]
'''
VAULT = '''acl = [{{ require = "issuer", root = "{root}", committee = ["{contact}"] }}, {{ require = "readers" }}]
[[surface]]
kind = "stream"
name = "days"
layout = "Day{{seq:u64,rain:bool}}"
'''
FOLLOWS = {'proud': 'weather:days', 'guest': 'vault:days', 'both': 'vault:days'}
check = unittest.TestCase()


def cli(*words):
    return output('coalition', *words).strip()


def peer(key):
    return cli('key', 'show', key).split()[0]


def stable_id(name):
    return cli('stable-id', name).split()[0]


def edit(path, old, new):
    text = Path(path).read_text()
    assert old in text, text
    Path(path).write_text(text.replace(old, new, 1))


class Gated(Bed):
    def describe(self, contact):
        cli('key', 'new', 'operator.key')
        operator = peer('operator.key')
        edit('weather.toml', 'kind ', f'operator = "{operator}"\nkind ')
        os.mkdir('scorer')  # a node cannot observe a judge that it runs itself
        scorer = cli('host', 'init', HUB + ':7702', '--dir', 'scorer')
        Path('reputation.toml').write_text(HEAD.format('reputation', scorer) + REPUTATION.format(operator))
        return super().describe(contact) + ('\n[[organism]]\nrole = "reputation"\nconfig = "reputation.toml"\n'
                                            f'stable_id = "{stable_id("reputation")}"\n')

    def run_hub(self, file):
        cli('host', 'configure', file, '--dir', 'scorer', '--found', '--http', 9466)
        self.start('scorer.log', 'coalition', 'host', 'start', '--unsupervised', 'scorer/node.toml')
        super().run_hub(file)

    def make(self, name, hops):
        self.make_agent(name, self.image, career=0, grant='1h', move='')
        edit(f'{name}/agent.toml', 'sure = 75, career = 0', f'hops = {hops}')
        Path(name, 'move.toml').write_text(f'run = "python3 /app/nomad.py coalition.json home {FOLLOWS[name]}"\n'
                                           'when = "asked"\nkeep_name = true\n')

    def open_harbour(self):
        os.mkdir('harbour')
        contact = cli('host', 'init', HUB + ':7701', '--dir', 'harbour')
        cli('key', 'new', 'harbour.key')
        peers = json.dumps([peer('guest/peer.key'), peer('both/peer.key')])
        Path('harbour.toml').write_text(HARBOUR.format(operator=peer('harbour.key'), peers=peers, contact=contact))
        root = re.search(r'"tickets_root": *"(\w+)"', cli('freeze', 'harbour.toml', '--json'))[1]
        Path('vault.toml').write_text(HEAD.format('vault', contact) + VAULT.format(root=root, contact=contact))
        self.harbour = None
        self.allow_transfers()

    def allow_transfers(self, *names):
        peers = json.dumps([peer(f'{name}/peer.key') for name in names])
        Path('ticket_issuer.settings.toml').write_text(f'transferable = {peers}\n' if names else '')
        if self.harbour:
            self.harbour.terminate()
            self.harbour.wait()
        else:
            cli('host', 'configure', 'harbour.toml', 'vault.toml', '--dir', 'harbour', '--found', '--http', 9465)
        self.harbour = self.start('harbour.log', 'coalition', 'host', 'start', '--unsupervised', 'harbour/node.toml')
        cli('committee', 'vault.toml', '--wait', '--timeout', 60)

    def request(self, key, path, *options):
        cli('tickets', 'request', 'harbour.toml', '--key', key, '--aud', stable_id('vault'), '-o', path, *options)

    def add_day(self, rain):
        with coalition.Agent(key=bytes.fromhex(Path('harbour.key').read_text().split()[-1]),
                          tickets=[Path('harbour.ticket').read_bytes()]) as keeper:
            bond = keeper.bind_file('vault.toml', 'vault').wait(PATIENCE)
            coalition.append(bond, bond.surface('days'), {'seq': next(self.numbers), 'rain': rain}, timeout=PATIENCE)

    def live(self):
        name = self.home.name
        self.agent = self.start(name + '.log', sys.executable, POLICY, 'coalition.json', name, FOLLOWS[name])

    def stop(self):
        self.agent.terminate()
        assert self.agent.wait() == 0

    def is_refused(self, reason):
        """The agent says why it stays, and has neither rented nor used up its mandate."""
        self.live()
        until(lambda: re.search(reason, Path(self.home.name + '.log').read_text()), reason, self.patience)
        self.stop()
        assert not events(self.home, 'rental') and not events(self.home, 'move')

    def card(self, key):
        with coalition.Agent() as me:
            return Reputation(me.bind_file('world.toml', 'reputation').wait(PATIENCE)).of(key)

    def find(self, file, surface, wanted, key='staff.key'):
        async def follow():
            async with aio.Agent('coalition.json', others=[file], key_file=key, timeout=self.patience) as reader:
                async for item in reader.follow(surface, after=aio.OLDEST):
                    if wanted(item.value):
                        return item
        return asyncio.run(asyncio.wait_for(follow(), self.patience))

    def forecast(self):
        """Asks a question, and waits for the agent's forecast."""
        question = self.ask()
        self.find(self.home, f'{self.home}:forecasts', lambda forecast: forecast['question'] == question)

    def score(self, key, outcome, wanted):
        """Asks questions, and answers each when it has closed, until the score of that key is as wanted."""
        closing = {}

        def is_reached():
            now_ms = int(time.time() * 1000)
            for question in [question for question, at_ms in closing.items() if at_ms + 500 < now_ms]:
                self.publish('questions', question=question, event={'Answer': {'outcome': outcome}})
                del closing[question]
            closing[question := coalition.id_of(str(next(self.numbers)))] = now_ms + 2000
            self.publish('questions', question=question, event={'Ask': {'outcomes': 2, 'closes_ms': closing[question], 'text': ''}})
            return wanted(self.card(key)['score_bps'])
        until(is_reached, 'a score', self.patience)

    def keeps_score(self, key):
        """The successor forecasts, and its key gets the score of the first key."""
        self.forecast()
        first = peer(self.home / 'peer.key')
        self.score(key, 1, lambda score: 7000 < score == self.card(first)['score_bps'])

    def earn_floor(self, *more):
        """An agent needs a card before it can require one of itself."""
        self.live()
        cli('enrol', 'world.toml', 'reputation', self.home / 'agent.deployment', '--key', self.home / 'operator.key')
        self.score(peer(self.home / 'peer.key'), 1, lambda score: score > 7000)
        self.stop()
        clauses = [f'{{ require = "reputation", organism = "{stable_id("reputation")}", floor = 0.6 }}', *more]
        edit(self.home / 'agent.toml', f'{{ require = "peers", peers = ["{peer(self.home / "peer.key")}"] }}', ', '.join(clauses))

    def machine(self, hop):
        """The directory of the agent's successor with that number, once it has its inheritance."""
        def found():
            for pid in Path('/run').glob('*/*/pid'):
                home = Path('/proc', pid.read_text().strip(), 'root/agent/home')
                text = (home / 'arrival.json').read_text() if (home / 'arrival.json').exists() else ''
                arrival = json.loads(text or '{}')
                if (arrival.get('family'), arrival.get('hop')) == (self.home.name, hop) and 'purse' in arrival:
                    return home
            return None
        return until(found, f'successor {hop}', self.patience)

    def reads_vault(self, home, *only):
        """Can a copy of that key and its tickets read the vault? It displaces the agent's own link for a moment."""
        async def read():
            tickets = only or list(Path(home, 'tickets').iterdir())
            async with aio.Agent('vault.toml', key_file=Path(home, 'peer.key'), tickets=tickets, timeout=PATIENCE) as reader:
                return await reader.read('vault:days', limit=1)
        try:
            return bool(asyncio.run(read()))
        except coalition.Refused:
            return False

    def sees_new_day(self, home):
        def pages():
            return events(home, 'seen')
        until(pages, 'the earlier days', self.patience)
        before = len(pages())
        self.add_day(False)
        until(lambda: len(pages()) > before, 'a new day', self.patience)


def opens(bed):
    """a coalition with a reputation and two providers, and another operator's issuer"""
    pack(Path('image.tar'), {'app/nomad.py': POLICY})
    bed.open()
    bed.provide('cheap', 2, '0.02')
    bed.provide('dear', 3, '0.05')
    bed.image = output('coalition-run', 'add', 'image.tar', 'store').strip()
    for name in FOLLOWS:
        bed.make(name, hops=2 if name == 'both' else 1)
    bed.open_harbour()
    bed.request('harbour.key', 'harbour.ticket')
    for name in 'guest', 'both':
        bed.request(f'{name}/peer.key', f'{name}/tickets/vault.ticket', '--scope', 'read')
        os.mkdir(f'{name}/with')
        Path(name, 'with/vault.toml').write_text(Path('vault.toml').read_text())
    cli('deploy', 'weather.toml', '--component', 'example.weather', '--key', 'operator.key', '-o', 'weather.deployment')
    cli('enrol', 'world.toml', 'reputation', 'weather.deployment', '--as', 'judge', '--key', 'operator.key')
    cli('key', 'new', 'staff.key')
    cli('reputation', 'staff', 'world.toml', 'reputation', '--peers', peer('staff.key'), peer('scorer/node.key'),
              '--key', 'operator.key')
    until(lambda: len(cli('compute', 'list', 'coalition.json', 'providers', '--json').splitlines()) == 2, 'cards')


def floor(bed):
    """an agent with a floor moves with its score, and the floor still refuses strangers and the agent itself"""
    bed.home = Path('proud')
    bed.earn_floor('{ require = "readers" }')
    bed.publish('days', rain=True)
    edit('proud/move.toml', 'keep_name = true', 'keep_name = false')
    bed.is_refused('reputation floor .* keep_name')
    edit('proud/move.toml', 'keep_name = false', 'keep_name = true')
    edit('proud/agent.toml', 'floor = 0.6', 'floor = 1.0')
    bed.is_refused('its score is under the floor')
    edit('proud/agent.toml', 'floor = 1.0', 'floor = 0.6')
    bed.live()
    assert bed.agent.wait(bed.patience) == 0
    there = bed.machine(2)
    key = peer(there / 'peer.key')
    bed.keeps_score(key)
    for stranger in None, 'proud/move/reader.key':
        with check.assertRaisesRegex(coalition.Refused, 'ReputationFloor|does not let you'):
            bed.find('proud', 'proud:acts', lambda _: True, key=stranger)
    bed.score(key, 0, lambda score: score < 6000)
    until(lambda: bed.ask() and 'ReputationFloor' in (there.parent / 'log').read_text(), 'a refused forecast', bed.patience)


def ticket(bed):
    """a ticket passes to the successor only if both sides allow it, and its issuer can still revoke it"""
    bed.home = Path('guest')
    bed.add_day(True)
    bed.is_refused('could not read vault:days.* `issuers`')
    with open('guest/move.toml', 'a') as file:
        file.write('issuers = ["../harbour.toml"]\n')
    bed.is_refused('refuses: transferable')
    bed.allow_transfers('guest', 'both')
    assert bed.reads_vault('guest')
    bed.live()
    assert bed.agent.wait(bed.patience) == 0
    there = bed.machine(2)
    bed.sees_new_day(there)
    assert not bed.reads_vault('guest')
    assert bed.reads_vault(there)
    cli('tickets', 'revoke', 'harbour.toml', '--key', 'harbour.key', '--sub', peer('guest/peer.key'), '--yes')
    until(lambda: not bed.reads_vault(there), 'the revocation', bed.patience)


def both(bed):
    """with a floor and a ticket it moves twice, through crashes and an outage of the issuer, and renews the ticket"""
    bed.home = Path('both')
    bed.earn_floor()
    with open('both/move.toml', 'a') as file:
        file.write('issuers = ["../harbour.toml"]\n')
    bed.request('both/peer.key', 'both/tickets/short.ticket', '--scope', 'read', '--seconds', 12)
    expiry = time.time() + 12
    for key in 'peer', 'started_ms':
        bed.kill_after(lambda: key in bed.plan())
    bed.kill_after(lambda: events(bed.home, 'leaving'))
    bed.harbour.kill()
    for _ in range(2):
        bed.live()
        assert bed.agent.wait(bed.patience) == 0
    second = bed.machine(2)
    bed.allow_transfers('both')
    bed.sees_new_day(second)
    bed.add_day(True)
    third = bed.machine(3)
    bed.sees_new_day(third)
    assert not bed.reads_vault(second)
    bed.keeps_score(peer(third / 'peer.key'))
    kept, = (third / 'move/tickets').glob('*.json')
    lifetimes = [ticket['exp'] - ticket['iat'] for ticket in json.loads(kept.read_text())['tickets']]
    short, = (third / 'tickets').glob(f'*-{lifetimes.index(12)}.ticket')
    until(lambda: time.time() > expiry and bed.reads_vault(third, short), 'a renewed ticket', bed.patience)
    assert 400_000 < json.loads((third / 'arrival.json').read_text())['purse']['operating'] < bed.plan()['purse']['operating']
    texts = b''.join(path.read_bytes() for home in (second, third) for path in (*home.rglob('*'), home.parent / 'log')
                     if path.is_file() and path.stat().st_size < 1 << 20)
    texts += b''.join(path.read_bytes() for path in (*Path().glob('*.log'), Path('both/life.jsonl')))
    for key in 'both/peer.key', 'both/renter.key', 'both/move/reader.key':
        assert not Path(key).exists() or Path(key).read_bytes().split()[-1] not in texts, key


main(Gated(), [opens, floor, ticket, both])
