#!/usr/bin/env python3
"""Living agents beside a real reputation, market, watchdog, Atlas, Chronicle and Compute. Numbers are
the cases of spec/agents.md, part 7. The test is the judge, and its stream `evenings` is the clock.

  live_life.py PROGRAM
"""
import asyncio
import contextlib
import functools
import itertools
import json
import os
import pathlib
import subprocess
import sys
import time
import unittest
from unittest import mock

from life_bed import PROPHET, acts, events, scratch
from live_bed import PROGRAM, ROOT, ask, run
from service_bed import PYTHON_ENV, Running, organism, shifted_clock
from tap import PATIENCE, play

import coalition
from coalition import aio, span
from coalition._heir import Heir
from coalition._variants import TRIAL, TRIAL_TAG
from coalition.atlas import Atlas
from coalition.chronicle import Chronicle
from coalition.compute import Compute
from coalition.market import Market
from coalition.replay import replay
from coalition.reputation import Reputation
from coalition.voice import Voice

raises = unittest.TestCase().assertRaisesRegex
ALONE = f'committee = ["{coalition.peer_of(bytes(32))}@127.0.0.1:7401"]'  # `up` runs one member
MANDATE = 'may = { say = "999/h", forecast = "999/h", renew = "9/h" }'
TRIALS = 'reputation = "weather"\nvariants = { wet = [10, 90] }\nstaged = 2\nleast = 2\ncost = 100\n'
WORKLOAD = f'workload = "{ROOT}/organisms/compute/example.workload.toml"\n'
HOUR_MS = 3_600_000
LIVE = '''
import asyncio, sys
from coalition import aio
class Silent(aio.Policy):
    def __init__(self, wet):
        pass
async def main():
    async with aio.Agent(sys.argv[1], home=sys.argv[2], timeout=60) as me:
        await me.live(Silent)
asyncio.run(main())
'''


def now_ms():
    return int(time.time() * 1000)


class Steady(aio.Policy):
    def __init__(self, wet):
        self.wet = wet

    def forecast(self, question):
        return [100 - self.wet, self.wet], []


async def eventually(condition):
    while not (found := condition()):
        await asyncio.sleep(0.01)
    return found


class Bed:
    def __init__(self, folder):
        self.folder, self.numbers, self.made, self.heads = pathlib.Path(folder), itertools.count(1), {}, {}
        files = {'weather': str(PROPHET / 'seattle.toml'), **{
            service: organism(folder, service, service, content, ALONE) for service, content in (
                ('market', 'clearing = "first"\nsealed = false'), ('watchdog', 'enrol = "open"\nwindow = 100'),
                ('reputation', 'enrol = "open"\nwindow = 100\nleast = 1\nvalid_ms = 600000'))}}
        self.ids = {role: ask('organism', file)['stable_id'] for role, file in files.items()}
        self.ids.update((name, self.make(name)['stable_id']) for name in ('elder', 'heir', 'seer'))
        text = 'schema_version = 1\ninstance_name = "example.test"\n' + ''.join(
            f'[[organism]]\nrole = "{role}"\nstable_id = "{id}"\n' for role, id in self.ids.items())
        for module, keys in ('atlas', ''), ('chronicle', ''), ('compute', 'clearing = "lowest-rate"\ncard_max_age = 600000'):
            text += f'[{module}]\ninstance = "default"\nacl = []\n{ALONE}\n{keys}\n'
        (self.folder / 'coalition.toml').write_text(text)
        self.up = Running(folder, str(self.folder / 'coalition.toml'), *(f'--with={file}' for file in files.values()))
        self.file, self.world = self.up.file, coalition.Agent(key=coalition.new_key())

    def make(self, name):
        if name not in self.made:
            self.made[name] = ask('agent', 'new', name, '-o', str(self.folder / name), '--public', '--judge', 'example.weather',
                                  '--speaks', 'forecasts', '--speaks', 'acts')
        return self.made[name]

    def home(self, name, life='', content='', clock='clock = "weather:evenings"'):
        self.make(name)
        home = self.folder / name
        with open(home / 'agent.toml', 'a') as file:
            file.write(f'params = {{ wet = 10 }}\n{content}\n[life]\nlinger = 0\n{clock}\n{life}\n')
        (home / 'mandate.toml').write_text(MANDATE)
        return home

    @functools.cache
    def bond(self, role):
        return self.world.bind_file(self.file, role).wait(PATIENCE)

    def publish(self, stream, **fields):
        bond = self.bond('weather')
        self.heads[stream] = coalition.append(bond, bond.surface(stream), {'seq': next(self.numbers), **fields},
                                           timeout=PATIENCE).version

    def card(self, home, valid_ms=HOUR_MS):
        with self.bond('weather').open('scores', PATIENCE) as scores:
            self.heads['scores'] = scores.insert(self.made[home.name]['peer'],
                                                 {'score_bps': 6000, 'valid_until_ms': now_ms() + valid_ms}).version

    def evening(self):
        self.publish('evenings', after=[{'surface': 'weather:' + name, 'index': index} for name, index in self.heads.items()])

    async def window(self, *homes):
        """Begins a window, and returns what the first of them made of it."""
        self.evening()
        for home in homes:
            await eventually(lambda: any(f'#{self.heads["evenings"]}~' in w['tick'] for w in events(home, 'window')))
        return events(homes[0], 'window')[-1]

    @contextlib.contextmanager
    def question(self, outcome=1):
        id = coalition.id_of(str(next(self.numbers)))
        self.publish('questions', question=id, event={'Ask': {'outcomes': 2, 'closes_ms': now_ms() + HOUR_MS, 'text': ''}})
        try:
            yield id
        finally:
            self.publish('questions', question=id, event={'Answer': {'outcome': outcome}})

    async def day(self, *homes, outcome=1):
        with self.question(outcome) as id:
            await self.window(*homes)
            return [await eventually(lambda: said(home, id)) for home in homes]

    def agent(self, **options):
        return aio.Agent(self.file, timeout=PATIENCE, **options)

    @contextlib.asynccontextmanager
    async def living(self, home, **options):
        """The agent, after its first window; `life` is its task."""
        self.evening()
        async with self.agent(home=home, **options) as me:
            me.life = asyncio.ensure_future(me.live(Steady))
            try:
                await eventually(lambda: me.life.done() or events(home, 'window'))
                yield me
            finally:
                me.life.cancel()
                with contextlib.suppress(asyncio.CancelledError):
                    await me.life


def said(home, question, speaker='own'):
    return next((e['ref'] for e in events(home, 'said') if question in e['id'] and e['speaker'] == speaker), None)


def key_of(path):
    return bytes.fromhex(pathlib.Path(path).read_text().split()[-1])


def asynchronous(case):
    return functools.wraps(case)(lambda bed: asyncio.run(asyncio.wait_for(case(bed), 4 * PATIENCE)))


async def drain(me, surface):
    async for _ in me.follow(surface, after=aio.OLDEST):
        pass


@asynchronous
async def mistakes(bed):
    """mistakes in [life] and `params` are named"""
    for number, (life, complaint) in enumerate((
            ('patience = 0', r'agent.toml:\d+.*patience'), ('flor = 0.5', r'agent.toml:\d+.*flor'),
            ('burn = "1000"', 'burn is ambiguous'),
            ('market = "bazaar"', 'life.market.*bazaar'), ('variants = { dry = [1] }', 'only vary.*dry'))):
        with raises((ValueError, coalition.MosaikError), complaint):
            async with bed.agent(home=bed.home(f'wrong{number}', life)) as me:
                await me.live(Steady)
    home = bed.home('unfit')
    with raises(ValueError, '`params`.*agent.toml.*dry'):
        async with bed.agent(home=home) as me:
            await me.live(lambda wet, dry: Steady(wet))
    replayed = subprocess.run([sys.executable, '-m', 'coalition.replay', home], env=PYTHON_ENV, capture_output=True, text=True)
    assert replayed.returncode == 2 and 'no agent has lived there' in replayed.stderr, replayed


@asynchronous
async def constitution(bed):
    """29: a forecast for a strange judge is refused; 30: a HOME has one life at a time"""
    home = bed.home('stranger')
    (home / 'agent.toml').write_text((home / 'agent.toml').read_text().replace(bed.ids['weather'], bed.ids['market']))
    with bed.question():
        async with bed.agent(home=home) as me:
            with raises(coalition.Refused, '^judges'):
                await me.forecast((await me.read('weather:questions', limit=1))[0].ref, [50, 50])
    async with bed.living(home := bed.home('twice')), bed.agent(home=home) as second:
        with raises(coalition.MosaikError, 'runs already'):
            await second.live(Steady)


@asynchronous
async def own_stream(bed):
    """a policy without forecasts acts on a stream of its own layout, survives its exception, and retires broke"""
    class Checker(aio.Policy):
        follows, calls = ['weather:evenings'], 0

        def see(self, item):
            self.source = item.ref

        async def act(self, me):
            self.calls += 1
            await me.publish('claims', {'text': 'dry', 'sure': 90 // (self.calls - 1)}, cites=[self.source], once='first')
            await asyncio.Event().wait()

    home = bed.folder / 'checker'
    new = 'agent', 'new', 'checker', '-o', str(home), '--speaks'
    for wrong in 'claims', 'acts:str', ':str', 'claims:', 'claims:str>str', 'claims:str,more:u8':
        refused = subprocess.run([PROGRAM, *new, wrong, '--speaks', 'acts'], capture_output=True, text=True)
        assert refused.returncode != 0 and not home.exists(), refused
    ask(*new, 'claims:Claim{text:str,sure:u8}', '--speaks', 'acts')
    with open(home / 'agent.toml', 'a') as file:
        file.write('[life]\nlinger = 0\nclock = "weather:evenings"\ncapital = 1\nshare = 0.0\nburn = 1\npatience = 1\n')
    bed.evening()
    async with bed.agent(home=home) as me, bed.agent(others=[home]) as reader:
        life = asyncio.ensure_future(me.live(Checker))
        claim = await reader.follow('checker:claims', after=aio.OLDEST).__anext__()
        assert claim.value['value'] == {'text': 'dry', 'sure': 90}
        cites = (await reader.verify(claim.ref)).cites
        assert cites[0].startswith('weather:evenings#')
        assert await me.publish('claims', claim.value['value'], cites=cites, once='first') == claim.ref
        with raises(coalition.Refused, ''):
            await me._act('say', None, text='not of that layout', extra={'value': 'ff'})
        with raises(ValueError, 'has no "acts:LAYOUT"'):
            await me.publish('acts', '')
        bed.evening()
        assert await life == 'broke'


@asynchronous
async def newcomer(bed):
    """32: without a card it speaks until its grace is over; 36: with no successor it is just Retired"""
    home = bed.home('newcomer', 'grace = 3\npatience = 1')
    async with bed.living(home) as me:
        await bed.day(home)
        await bed.day(home)
        await bed.window(home)
        assert await me.life == 'low'
        assert (await me.read('newcomer:acts'))[0].value['body'].startswith(b'retired: low')
    async with bed.living(home) as me:
        assert await me.life == 'low' and len(acts(home, 'say')) == 1
        with raises(coalition.MosaikError, '^retired$'):
            await drain(me, 'newcomer:forecasts')


@asynchronous
async def succession(bed):
    """31: its card ends, the mean falls, it retires; 35: its successor names it, and followers stop"""
    home = bed.home('elder', 'reputation = "weather"\ngrace = 0\nover = 2\npatience = 2',
                    f'successor = ["adopted", {{ named = "{bed.ids["heir"]}" }}]')
    atlas = Atlas(bed.bond('atlas'), timeout=PATIENCE)
    active = atlas.get(bed.ids['elder'])
    atlas.set_operator(bed.ids['elder'], key_of(bed.up.key), coalition.peer_of(key_of(home / 'operator.key')))
    bed.card(home)
    async with bed.living(home) as me, bed.agent(others=[home]) as follower:
        await eventually(lambda: events(home, 'beat'))
        bed.card(home, valid_ms=-1)
        assert [(await bed.window(home))['mean'] for _ in range(2)] == [3000, 0] and await me.life == 'low'
        with raises(coalition.MosaikError, 'replacement heir ' + bed.ids['heir']):
            await drain(follower, 'elder:acts')
    card = atlas.get(bed.ids['elder'])
    assert (card['status'], card['version']) == ('Retired', active['version'] + 2)
    atlas.publish(bed.ids['heir'], key_of(bed.up.key), role='heir', status='Retiring', successor_hint=bed.ids['elder'])
    with raises(coalition.Refused, 'loop'):
        atlas.successors(bed.ids['elder'])
    beat, = [e for e in Chronicle(bed.world, bed.file, timeout=PATIENCE).entries() if e['author'] == bed.made['elder']['peer']]
    assert beat['payload'].startswith(card['member_id'] + ask('organism', str(home / 'agent.toml'))['content_hash']), beat


@asynchronous
async def partners(bed):
    """33: two partners begin at once; 34: one falls silent, so does the other, and it retires"""
    left, right = bed.home('left', 'partner = "right"\npatience = 2'), bed.home('right', 'partner = "left"')
    async with bed.living(right, others=[left]) as other:
        async with bed.living(left, others=[right]) as me:
            await bed.day(left, right)
            await eventually(lambda: events(left, 'partner'))
            ref, _ = await bed.day(left, right)
            assert (await me.verify(ref)).cites[1].startswith('right:forecasts#')
        other.life.cancel()
        (left / 'agent.toml').write_text((left / 'agent.toml').read_text() + 'fresh = 0')
        async with bed.living(left, others=[right]) as me:
            while 'speak' in (await bed.window(left))['may']:
                pass
            with bed.question() as id:
                bed.evening()
                assert await me.life == 'alone' and not said(left, id)


async def trials(bed, home, n, outcome=1):
    while len(events(home, 'concluded')) < n:
        await bed.day(home, outcome=outcome)


@asynchronous
async def renewal(bed):
    """it renews, and back again, and a follower goes along; 38: an embellished report is named"""
    home = bed.home('fickle', TRIALS + 'capital = 9000')
    bed.card(home)

    def check(ref):
        return asyncio.to_thread(run, 'check', 'trial', ref, '--file', bed.file, '--with', str(home), '--least', '2',
                                 '--timeout', str(PATIENCE))

    async with bed.living(home) as me, bed.agent(others=[home]) as follower:
        forecasts = follower.follow('fickle:forecasts', after=aio.OLDEST)
        assert await bed.day(home) == [(await forecasts.__anext__()).ref]
        await trials(bed, home, 1)
        while (await forecasts.__anext__()).value['p'] != [1000, 9000]:
            pass
        await trials(bed, home, 2, outcome=0)
        assert [e['renewed'] for e in events(home, 'concluded')] == [True, True]
        assert (await check(acts(home, 'say')[0]['outcome']['ref']))[0] == 0
        (home / 'mandate.toml').write_text(MANDATE.replace('9/h" }', '2/h" }'))
        await trials(bed, home, 3)
        report = await me.verify(acts(home, 'say')[-1]['outcome']['ref'])
        body = TRIAL_TAG + TRIAL.encode({**events(home, 'verdict')[-1]['report'], 'better_bps': 17000})
        forged = await me._act('say', None, text=body.hex(), cites=report.cites,
                               extra={'hex': True, 'thread': report.value['thread']})
        status, _, err = await check(forged)
        assert status == 1 and 'better_bps is 16000, not 17000' in err, err


class Counting(Steady):
    follows, history_bytes, days = ['weather:days'], 1000, 0

    def see(self, item):
        self.days += 1

    def forecast(self, question):
        return [100 - self.days, self.days], []


@asynchronous
async def compaction(bed):
    """its journal begins again while it lives; the policy forgets with it, so each word replays"""
    home, counts = bed.home('aged'), []
    with mock.patch('coalition._memory._SPARE_BYTES', 0):
        for _ in range(2):
            async with bed.agent(home=home) as me:
                life = asyncio.ensure_future(me.live(Counting))
                for _ in range(10):
                    bed.publish('days', rain=True)
                    with bed.question():
                        bed.evening()
                        while len(words := await me.read('aged:forecasts', after=aio.OLDEST, limit=50)) == len(counts):
                            assert not life.done(), life.result()
                            await asyncio.sleep(0.01)
                    counts = [word.value['p'][1] // 100 for word in words]
                    assert replay(home, Counting)[1] is None
                life.cancel()
                with contextlib.suppress(asyncio.CancelledError):
                    await life
    assert (home / 'life.jsonl.1').exists() and any(a > b for a, b in zip(counts, counts[1:])), counts


@asynchronous
async def no_renewal(bed):
    """42: without `renew` reports go on; 39: until `experiment` is empty; then the adopted one succeeds"""
    home = bed.home('bound', TRIALS + 'capital = 2500\ngrace = 0\npatience = 1', 'successor = ["adopted"]')
    bed.card(home)
    async with bed.living(home) as me:
        (home / 'mandate.toml').write_text(MANDATE.replace(', renew = "9/h"', ''))
        await trials(bed, home, 2)
        await bed.day(home)
        assert events(home, 'concluded') == [{'adopted': True, 'renewed': False}] * 2
        assert len(await me.read('bound:acts')) == len(events(home, 'trial')) == 2
        assert await me.purse.free() == {'operating': 2000, 'experiment': 100}
        assert 'trials_total{component="bound",verdict="Adopt"} 2' in (home / 'life.prom').read_text()
        bed.card(home, valid_ms=-1)
        while not (await bed.window(home))['retire']:
            pass
        with raises(coalition.MosaikError, 'replacement bound.shadow'):
            await drain(me, 'bound:acts')
        with bed.question() as id:
            bed.evening()
            await eventually(lambda: said(home, id, 'shadow'))


@asynchronous
async def top_up(bed):
    """it holds the dearest price and pays by the final log; 40: after silence it asks again"""
    home = bed.home('tenant', f'capital = 1000\nshare = 0\nwindow = 100\ngrace = 9999\ngrant = "2s"\n{WORKLOAD}',
                    clock='')
    provider = Compute(bed.bond('compute'), PATIENCE)
    provider.register(64_000, 64_000, core_hour_microusd=36_000)
    with coalition.Agent(key=coalition.new_key()) as dear:
        Compute(dear.bind_file(bed.file, 'compute'), PATIENCE).register(1000, 1000, core_hour_microusd=72_000)
    async with bed.living(home) as me:
        await eventually(lambda: any('its provider' in e['failure'] for e in events(home, 'rented')))
        while not any(e['paid'] for e in events(home, 'rented')):
            for job in provider.jobs():
                with contextlib.suppress(coalition.Refused):  # the grant has lapsed meanwhile
                    provider.log(job['id'], job['valid_from'], job['valid_from'] + 1000, final=True)
            await asyncio.sleep(0.1)
    async with bed.agent(home=home) as me:
        steps = (home / 'purse.jsonl').read_text()
        paid = steps.count('"amount":5}')
        assert paid and (await me.purse.free())['operating'] == 1000 - 5 * paid - 20 * (steps.count('"hold"') - steps.count('"pay"'))


@asynchronous
async def moving(bed):
    """mistakes in move.toml are named; a trial's winner is planned as the successor; without a machine it says why,
    and retires before its own grant ends"""
    home = bed.home('lodger', TRIALS + WORKLOAD + 'capital = 9000')
    for text, complaint in ('when = "now"', 'run'), ('run = "x"\nwhen = "soon"', 'move.toml:2'), ('run = "x"\nlead = "30d"', 'lead'):
        (home / 'move.toml').write_text(text)
        with raises(ValueError, complaint):
            async with bed.agent(home=home) as me:
                await me.live(Steady)
    (home / 'move.toml').write_bytes(b'\xef\xbb\xbfrun = "true"\r\nwhen = "adopted"\r\n')
    bed.card(home)
    with mock.patch.dict(os.environ, PATH=os.path.dirname(os.path.abspath(PROGRAM))):
        async with bed.living(home):
            await trials(bed, home, 1)
            await eventually(lambda: events(home, 'stayed'))
        assert events(home, 'concluded') == [{'adopted': True, 'renewed': False}]
        assert events(home, 'move')[0]['content'] == {'params': {'wet': 90}} and 'move' in events(home, 'stayed')[0]['failure']
        (home / 'arrival.json').write_text(json.dumps({'ends_ms': now_ms(), 'provider': '00' * 20, 'purse': {}}))
        async with bed.living(home) as me:
            assert await me.life == 'evicted'
            with raises(coalition.MosaikError, '^retired$'):
                await drain(me, 'lodger:acts')


@asynchronous
async def impostor(bed):
    """only a commit of the planned deployment counts for a candidate, not one that its operator made of other content"""
    home, other = bed.home('wary', WORKLOAD), bed.home('wary.2')
    (home / 'move.toml').write_text('run = "true"')
    plan = {'name': 'wary.2', 'role': 'wary.2', 'keeps_name': False, 'content': {'params': {'wet': 90}}, 'run': 'true',
            'operator': coalition.peer_of(key_of(other / 'operator.key'))}
    with mock.patch.dict(os.environ, PATH=os.path.dirname(os.path.abspath(PROGRAM))):
        async with bed.agent(home=home) as me:
            heir = Heir(me, home, (await me._call('self'))['life']['workload'], await me._call('moving'))
            await heir.prepare()
            plan.update(await heir.ids(plan))
            await heir.start(mock.AsyncMock(), plan, {})
    async with bed.agent(home=other) as candidate:
        await candidate.say('I am it.')
        assert await heir.certified(plan, PATIENCE) is None
        assert await heir.certified({**plan, 'deployment': (await candidate._call('self'))['deployment']}, PATIENCE)


@asynchronous
async def wrong_clock(bed):
    """a heartbeat has the Chronicle's time, and beats go on once a clock that was ahead is set right"""
    home = bed.home('hasty', 'beat = 1000\ngrace = 9999')
    bed.evening()
    env = shifted_clock(f'{home}.shift', 7200, PYTHON_ENV)
    with subprocess.Popen([sys.executable, '-c', LIVE, bed.file, home], env=env) as hasty:
        try:
            await eventually(lambda: events(home, 'beat') or hasty.poll() is not None)
        finally:
            hasty.kill()
    beats = events(home, 'beat')
    assert beats[0]['end'] < now_ms() + HOUR_MS < beats[0]['at_ms'], beats
    async with bed.living(home):
        await eventually(lambda: len(events(home, 'beat')) > len(beats))


def sell(bed, home):
    """A lot that is settled in the agent's favour."""
    with coalition.Agent(key=key_of(home / 'peer.key')) as agent:
        seller = Market(agent.bind_file(bed.file, 'market'), PATIENCE)
        for seconds in itertools.count(1):
            with contextlib.suppress(coalition.Refused):  # it closed before the bid came
                lot = seller.post(seconds / 2)
                Market(bed.bond('market'), PATIENCE).bid(lot, [(1, 500)]).wait(PATIENCE)
                return seller.settle(lot, bed.world.peer)


@contextlib.contextmanager
def enrolled(bed, name, role='voice', key=None):
    with coalition.Agent(key=key or coalition.new_key(), dir=bed.folder / f'{name}.voice', listen='127.0.0.1:0', components=True) as agent:
        voice = Voice(agent, name, 'questions' if role == 'judge' else 'forecasts')
        voice.enrol(agent.bind_file(bed.file, 'reputation'), role, PATIENCE)
        yield voice


def decide(question, outcome):
    for event in {'Ask': {'outcomes': 2, 'closes_ms': now_ms(), 'text': ''}}, {'Answer': {'outcome': outcome}}:
        judge.say(question=question, event=event, timeout=PATIENCE)


@asynchronous
async def society(bed):
    """it earns at a market, has a card of a reputation, is Abandoned, and names the leader"""
    home = bed.home('member', 'window = 100\ngrace = 9999\nunread = 1',
                    f'successor = [{{ leader = "{bed.ids["reputation"]}" }}]', clock='')
    sell(bed, home)
    with contextlib.ExitStack() as stack:
        voices = {name: stack.enter_context(enrolled(bed, name)) for name in ('seer', 'third')}
        async with bed.living(home) as me:
            span.enrol(bed.bond('reputation'), (home / 'agent.deployment').read_bytes(), timeout=PATIENCE)
            entries = []
            while sum(bool(entry['rank'] and entry['key']) for entry in entries) < 3:
                with bed.question() as id:
                    await eventually(lambda: said(home, id))
                for name in 'seer', 'third':
                    voices[name].say(question=id, p=[1000, 9000], timeout=PATIENCE)
                decide(id, 1)
                await asyncio.sleep(0.2)
                entries = [e for item in await me.read('reputation:ranks', limit=1) for e in item.value['entries']]
            await eventually(lambda: events(home, 'window')[-1]['seen']['score'] is not None)  # its wrong forecasts may score 0
            await me.say('Nobody cites this.')
            span.enrol(bed.bond('watchdog'), (home / 'agent.deployment').read_bytes(), timeout=PATIENCE)
            assert await me.life == 'unread' and events(home, 'retiring') == [{'successor': {'stable_id': bed.ids['seer']}}]
            assert await me.purse.free() == {'operating': 400, 'experiment': 100}


@asynchronous
async def obsolete(bed):
    """it lives while its forecasts come true; when the weather turns, a reputation lowers its score, and it retires"""
    home = bed.home('relic', 'reputation = "reputation"\ngrace = 4\nover = 1\npatience = 2')
    scores = Reputation(bed.bond('reputation'), timeout=PATIENCE)

    def score():
        return (scores.of(bed.made['relic']['peer']) or {}).get('score_bps')

    async def day(outcome):
        before = score()
        with bed.question(outcome) as id:
            bed.evening()
            await eventually(lambda: said(home, id) or me.life.done())
        decide(id, outcome)
        await eventually(lambda: score() != before or me.life.done())

    async with bed.living(home) as me:
        span.enrol(bed.bond('reputation'), (home / 'agent.deployment').read_bytes(), timeout=PATIENCE)
        for _ in range(8):
            await day(0)
        assert not me.life.done() and score() > 6000
        for _ in range(40):
            if not me.life.done():
                await day(1)
        assert me.life.result() == 'low' and 0 < events(home, 'window')[-1]['mean'] < 5200


with scratch() as folder:
    bed = Bed(folder)
    with bed.up, bed.world, enrolled(bed, 'judge', 'judge', key_of(bed.up.key)) as judge:
        sys.exit(1 if play([mistakes, constitution, newcomer, succession, partners, renewal, compaction, no_renewal, top_up, moving, impostor,
                            own_stream, wrong_clock, society, obsolete], bed) else 0)
