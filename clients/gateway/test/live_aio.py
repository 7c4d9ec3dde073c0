#!/usr/bin/env python3
"""coalition.aio and examples/agents; the synchronous agent beside select(), signals and fork().

  live_aio.py PROGRAM
"""
import asyncio
import contextlib
import functools
import json
import os
import pathlib
import re
import select
import signal
import sys
import time
import unittest

from door_bed import LONG, PYTHON_ENV, Child, Door, example, play_in_society
from live_bed import PROGRAM, ask
from tap import NEVER, PATIENCE, free_port, until

import coalition
from coalition.aio import OLDEST, Agent, Forbidden

raises = unittest.TestCase().assertRaisesRegex


def asynchronous(case):
    return functools.wraps(case)(lambda bed: asyncio.run(asyncio.wait_for(case(bed), 2 * PATIENCE)))


def agent(bed, **options):
    return Agent(bed.file, timeout=PATIENCE, **options)


@asynchronous
async def reads(bed):
    """streams and maps are followed, a wait can be cancelled, and refs are the door's"""
    async with agent(bed) as me:
        with raises(asyncio.TimeoutError, ''):
            await asyncio.wait_for(me.read('weather:days', wait=50), 0.05)
        first = await me.follow('prices:EUR/USD', after=OLDEST).__anext__()
        assert (await me.follow('prices:EUR/USD', after=first.ref).__anext__()).value['seq'] == first.value['seq'] + 1
        assert any('stale' in i.get('note', '') for i in (await me.overview())['items'])
        changes = me.follow('weather:notes')
        with bed.bond('weather') as bond:
            notes = bond.open('notes', PATIENCE)
            for key, value in ('a', '1'), ('b', '\u202e'), ('a', '3'):
                notes[key] = value
                change = await changes.__anext__()
                assert (change.key, change.value) == (key, value)
        assert (await me.read('weather:notes', key='a'))[0].value == '3'
        with raises(Forbidden, 'HOME'):
            await me.say('x')
    with raises(coalition.Closed, 'not open'):
        await me.overview()
    with Door(bed.file) as door, example('follow.py', bed.file) as follow:
        assert door.tool('verify', ref=follow.line().split()[0])


@asynchronous
async def acts(bed):
    """acts go by the mandate and a person; a failed task goes back; the purse is durable"""
    home, answers = bed.home('--speaks', 'acts', 'opinions'), [False, True]
    record = pathlib.Path(home, 'agent.deployment').read_bytes()
    async with agent(bed, home=home, confirm=lambda _: answers.pop(0)) as me:
        posted = await me.post_task('add')
        with raises(KeyError, 'failed'):
            async with me.task():
                raise KeyError('failed')
        async with me.task(posted) as task:
            assert (await me.verify(await task.done(task.text * 2))).cites == [posted]
        opinion = (await me.verify(await me.label(posted, 7))).value
        with bed.bond('weather') as bond:
            bond.open('labels', PATIENCE)[opinion['input']] = opinion['label']
        assert (await me.read('weather:labels', key=posted, wait=50))[0].value == 7
        assert pathlib.Path(home, 'agent.deployment').read_bytes() == record
        pathlib.Path(home, 'mandate.toml').write_text('may.say = "confirm 1/h"')
        with raises(Forbidden, 'person'):
            await me.say('x')
        assert await me.say('x', once='w') == await me.say('x', once='w')
        with raises(Forbidden, 'rate'):
            await me.say('y')
        await me.purse.earn('lot', 1000)
        await me.purse.hold('grant', 700)
    async with agent(bed, home=home) as me:
        assert await me.purse.pay('grant', 500) == {'operating': 300, 'experiment': 200}


@asynchronous
async def long_journals(bed):
    """a long purse begins again with its balance; an act costs the same after 30,000 others"""
    async def cost():
        async with agent(bed, home=home) as me:
            await me.say('first')
            began = time.process_time()
            for _ in range(30):
                await me.say('steady')
            return time.process_time() - began

    home = pathlib.Path(bed.home(mandate='may.say = "100000/d"'))
    steps = [{'do': 'earn', 'id': str(i), 'amount': 1} for i in range(10_000)]
    (home / 'purse.jsonl').write_text(''.join(json.dumps(step) + '\n' for step in steps))
    async with agent(bed, home=home) as me:
        await me.purse.hold('grant', 700)
    assert len((home / 'purse.jsonl').read_text().splitlines()) == 1
    async with agent(bed, home=home) as me:
        await me.purse.earn('5000', 1)
        assert await me.purse.pay('grant', 500) == {'operating': 9500, 'experiment': 0}
    few = await cost()
    record = json.loads((home / 'acts.jsonl').read_text().splitlines()[-1])
    with (home / 'acts.jsonl').open('a') as journal:
        journal.writelines(json.dumps({**record, 'once': str(i)}) + '\n' for i in range(30_000))
    assert await cost() < 10 * few


def start_replica(bed, role, source):
    """Its process, and the door's option for it."""
    peer, port = ask('key', 'new', str(bed.folder / f'{role}.key'))['peer'], free_port()
    node = bed.write('replica.toml', f'key = "{role}.key"\ndir = "{role}"\nlisten = "127.0.0.1:{port}"\n'
                                     f'components = [{{ {source}, replica = true }}]\n')
    return Child(PROGRAM, 'host', 'start', '--unsupervised', node), f'--through={role}={peer}@127.0.0.1:{port}'


def busy_replica(bed):
    """a replica that gets a write and a new reader at once serves a snapshot that has the write"""
    node, through = start_replica(bed, 'weather', f'file = "{bed.up.organism("example.weather")}"')
    with node, bed.bond('weather') as bond:
        notes = bond.open('notes', PATIENCE)
        for key in 'xyz':
            with Door(bed.file, through) as door:
                door.tool('read', surface='weather:days')
                until(lambda: ') S ' in pathlib.Path(f'/proc/{node.process.pid}/stat').read_text(), 'an idle replica')
                node.process.send_signal(signal.SIGSTOP)
                for value in 'abc':  # after the last, every member has sent the first
                    notes[key] = value
                door.send(door.calling('read', {'surface': 'weather:notes', 'key': key, 'wait_s': 50}))
                door.tool('overview')  # by now the read is on its way
                node.process.send_signal(signal.SIGCONT)
                assert 'error' not in (page := door.receive()['result']['structuredContent']), page


def replica(bed):
    """the door reads through a replica while the members are frozen"""
    node, through = start_replica(bed, 'atlas', f'file = "{bed.file}", component = "atlas"')
    with node:
        for signo in signal.SIGSTOP, signal.SIGCONT:
            with Door(bed.file, through) as door:
                assert door.newest('atlas:cards')
            for member in bed.members('atlas'):
                bed.up.signal(member, signo)


@asynchronous
async def prophet(bed):
    """a policy lives under its name, and a stranger follows its forecast to the day that it rests on"""
    home = bed.home('--judge', 'example.weather')
    asked = {'outcomes': 2, 'closes_ms': int(time.time() + 3600) * 1000, 'text': 'Rain?'}
    bed.append('days', {'seq': 1, 'rain': False})
    bed.append('questions', {'seq': 1, 'question': '1' * 64, 'event': {'Ask': asked}})
    with example('prophet/prophet.py', bed.file, home) as policy:
        async with agent(bed, others=[home], home=bed.home('--judge', 'another')) as me:
            forecast = await me.follow(pathlib.Path(home).name + ':forecasts').__anext__()
            question, day = (await me.verify(forecast.ref)).cites
            assert forecast.value['p'] == [6667, 3333] and day.startswith('weather:days#1~')
            with raises(coalition.Refused, 'judges'):
                await me.forecast(question, [50, 50])
            with example('prophet/weather.py', bed.file, str(PATIENCE)):
                assert await me.read(forecast.ref.split('#')[0], after=forecast.ref, wait=50)
        policy.process.terminate()
        assert policy.process.wait(PATIENCE) == 0


def triangle(bed):
    """three agents find and cite each other"""
    with example('triangle.py', bed.file, bed.home(), bed.home(), bed.home()) as three:
        a, b, c = (three.line().split() for _ in range(3))
        assert c[2:] == [a[0], b[0]] and three.process.wait(PATIENCE) == 0


@contextlib.asynccontextmanager
async def roster_of_three(bed):
    homes = [pathlib.Path(bed.home()) for _ in range(3)]
    committee = [f'{ask("key", "show", str(home / "peer.key"))["peer"]}@127.0.0.1:{free_port()}' for home in homes]
    constitution = f'committee = {committee}\ntrust = "all"\n' + (homes[0] / 'agent.toml').read_text()
    async with contextlib.AsyncExitStack() as stack:
        for home in homes:
            (home / 'agent.toml').write_text(constitution)
        yield [await stack.enter_async_context(agent(bed, home=home)) for home in homes]


@asynchronous
async def roster(bed):
    """a roster of three says what two say alike, and the third finds that it was said"""
    async with roster_of_three(bed) as (a, b, c):
        ref, same = await asyncio.gather(a.say('yes', once='w'), b.say('yes', once='w'))
        assert ref == same == await c.say('yes', once='w') and '#1~' in ref


@asynchronous
async def queue(bed):
    """words that wait behind others do not time out while those get through"""
    async with roster_of_three(bed) as (eager, slow, _):
        words = [asyncio.ensure_future(eager.say(word, once=word)) for word in 'abc']
        for word, said in zip('abc', words):
            await asyncio.wait([said], timeout=0.4 * PATIENCE)  # all three take longer than a timeout
            assert await slow.say(word, once=word) == await said


def descriptor(bed):
    """a synchronous agent runs under select()"""
    with coalition.Agent() as me:
        bond = me.bind_file(bed.file, 'weather')
        notes = coalition.Map(bond, bond.surface('notes'))
        deadline, readable = time.monotonic() + PATIENCE, 0
        while (timeout := me.poll()) == 0 or not notes.online:
            readable += len(select.select([me], [], [], timeout)[0])
            assert time.monotonic() < deadline
        assert readable > 0


def interrupted(bed):
    """a signal ends a look-up, sync() or write that waits, also one whose handler closes the agent"""
    with bed.bond('weather') as bond:
        notes = bond.open('notes', NEVER)
        for member in bed.members('example.weather'):
            bed.up.signal(member, signal.SIGSTOP)
        frozen = re.search(r'\w+@[\d.:]+', pathlib.Path(bed.up.organism('example.weather')).read_text())[0]
        ctrl_c = signal.default_int_handler, KeyboardInterrupt
        for wait, handler, error in ((lambda: coalition.lookup(bond, 'notes', 'a', timeout=NEVER), *ctrl_c),
                                     (lambda: bond.agent.sync(frozen, NEVER), *ctrl_c),
                                     (lambda: notes.insert('a', 'b'), *ctrl_c),
                                     (lambda: notes.insert('a', 'b'), lambda *_: bond.agent.close(), (coalition.Closed, ValueError))):
            signal.signal(signal.SIGALRM, handler)
            with raises(error, ''):
                signal.setitimer(signal.ITIMER_REAL, 0.15)
                wait()


FORKS = '''
import os, sys, coalition
with coalition.Agent(key=bytes(32), dir=sys.argv[1], listen=sys.argv[2], components=True):
    if os.fork() == 0:
        sys.exit(0)
    assert os.wait()[1] == 0
    if os.fork() == 0:
        print('child', flush=True)
    os.read(0, 1)
'''


def forks(bed):
    """a member's forked child can end, and holds neither its directory nor its port"""
    folder, address = os.path.join(bed.folder, 'member'), f'127.0.0.1:{free_port()}'
    with Child(sys.executable, '-c', FORKS, folder, address, env=PYTHON_ENV) as parent, parent.process.stdin:
        parent.line()
        parent.kill()
        coalition.Agent(key=bytes(32), dir=folder, listen=address, components=True).close()


play_in_society(reads, acts, long_journals, busy_replica, replica, prophet, triangle, roster, *[queue] * LONG,
                descriptor, forks, interrupted)
