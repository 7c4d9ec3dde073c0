"""A client that has only a handshake: pins, retries, asyncio, watches and type stubs."""
import ast
import asyncio
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from clients_bed import ENVIRONMENT, PACKAGE
from committee import MYPY, PATIENCE, free_port, until
import clocks
import program

import coalition
from coalition import MosaikError, OutcomeUnknown, Refused, Stale, TimedOut, aio

BIRDS = r'''
import dataclasses, enum
from typing import Optional
from coalition.organism import Map, OrderedMap, Organism, Refusal, command, query, u32, u64, u128

class Size(enum.Enum):
    Small = 0
    Large = 1

@dataclasses.dataclass
class Ring:
    number: u128
    code: bytes
    size: Size
    notes: list[str]
    weight: Optional[u32]

class Birds(Organism):
    counts: Map[str, u64]
    ranked: OrderedMap[str, u64]
    songs: Map[u32, str]

    @command
    def add(self, name: str) -> u64:
        """Counts a bird \\' + str(1 / 0) + ' \"\"\" é\\"""
        if not name:
            raise Refusal('name: it is empty')
        self.ranked[name] = self.counts[name] = self.counts.get(name, 0) + 1
        return self.counts[name]

    @command
    def forget(self, name: str) -> None:
        del self.counts[name], self.ranked[name]

    @command
    def fill(self, n: u32) -> None:
        for i in range(n):
            self.ranked[f'bird/{i}'] = self.counts[f'bird/{i}'] = 1

    @command
    def sing(self, first: u32) -> None:
        for i in range(first, first + 10):
            self.songs[i] = 'a' * 50000

    @query
    def total(self, name: str) -> u64:
        return self.counts.get(name, 0)

    @query
    def echo_ring(self, ring: Ring, timeout: u32) -> Ring:
        return ring

if __name__ == '__main__':
    Birds.main()
'''
RIGHT = '''
import asyncio
import coalition, coalition.aio
from birds_stubs import BirdsAsyncClient, BirdsClient, RingDict

ring: RingDict = {'number': 2**100, 'code': b'\\xff', 'size': 'Large', 'notes': ['é'], 'weight': None}
with coalition.Agent() as agent:
    birds = BirdsClient(agent.bind_file('site', 'birds'))
    assert birds.call('add', name='typed', timeout=60) + birds.get('counts', 'typed') == 2
    assert birds.call('echo_ring', {'ring': ring, 'timeout': 1}) == ring
    assert birds.query_with('total', {'name': 'typed'}, certified=True, timeout=60).value + 1 == 2
    assert birds.watch('counts', 'typed').next().key.upper() == 'TYPED'

async def main() -> None:
    async with coalition.aio.Agent('site', timeout=60) as me:
        later = BirdsAsyncClient(me)
        assert await later.call('add', name='typed') + await later.get('counts', 'typed') == 4
        assert await later.call('echo_ring', {'ring': ring, 'timeout': 1}) == ring
        assert (await later.query_with('total', {'name': 'typed'}, proof=True)).value + 1 == 3
        async for change in later.watch('counts', 'typed'):
            assert change.value == 2
            break
asyncio.run(main())
'''
WRONG = ["birds.call('ad', name='x')", "birds.call('add', nme='x')", "birds.call('add', name=3)", "birds.call('add')",
         "birds.call('add', {'nme': 'x'})", "birds.call('add', name='x').upper()", "birds.get('count', 'x')", "ring['size'] = 'Huge'",
         "birds.query_with('add', {'name': 'x'})", "birds.query_with('total', {'name': 'x'}).value.upper()"]


def run(*words):
    status, out, err = program.run(*words)
    assert status == 0, err
    return out


def take(items, timeout=PATIENCE):
    return asyncio.wait_for(anext(items), timeout)


class Retries:
    """They hold with and without signed commands."""
    trust = 'trust = "all"\n'

    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(contextlib.chdir(cls.enterClassContext(tempfile.TemporaryDirectory())))
        Path('birds.py').write_text(f'#!{sys.executable}{BIRDS}')
        Path('birds.py').chmod(0o755)
        Path('birds.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "birds"\nacl = []\n{cls.trust}'
                                      '[content]\ntype = "birds"\n')
        stock = program.PROGRAM
        program.use_program(os.path.abspath('birds.py'))
        try:
            cls.up = cls.enterClassContext(program.Up('.', 'birds.toml', name='run', env=ENVIRONMENT))
            assert program.run('handshake', 'run', '-o', 'site', env=ENVIRONMENT)[0] == 0
        finally:
            program.use_program(stock)
        run('agent', 'new', 'me', '-o', 'me')
        cls.addClassCleanup(program.run, 'agent', 'stop', 'me')
        with open('me/mandate.toml', 'a') as mandate:
            mandate.write(run('call', 'site', 'birds', 'add', '--mandate', '600/m'))

    def setUp(self):
        self.bond = self.enterContext(coalition.Agent()).bind_file('site', 'birds')

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)

    def call(self, operation, **fields):
        return self.bond.call(operation, fields, PATIENCE)

    @contextlib.contextmanager
    def outage(self):
        for member in self.up.members:
            self.up.signal(member, signal.SIGSTOP)
        try:
            yield
        finally:
            for member in self.up.members:
                self.up.signal(member, signal.SIGCONT)

    def time_out(self, arguments):
        self.call('add', name='warm')
        with self.outage(), self.assertRaises(TimedOut) as caught:
            self.bond.call('add', arguments, 0.2)
        return caught.exception

    async def persist(self, call):
        for _ in range(int(PATIENCE)):
            with contextlib.suppress(TimedOut, coalition.Unreachable):
                return await call()
        self.fail('no answer')

    def test_a_retry_gets_the_first_answer(self):
        arguments = {'name': 'once'}
        error = self.time_out(arguments)
        until(lambda: self.call('total', name='once'), 'the first attempt to be applied')
        arguments['name'] = 'changed'
        with self.outage():
            self.assertRaises(TimedOut, error.retry)
        self.assertEqual(self.call('add', name='once'), 2)
        self.assertEqual([error.retry(PATIENCE), error.retry(), self.call('total', name='once')], [1, 1, 2])
        self.assertRaisesRegex(Refused, 'it is empty', self.time_out({'name': ''}).retry, PATIENCE)

    def test_a_retry_says_when_it_is_not_safe(self):
        error = self.time_out({'name': 'lost'})
        if (child := os.fork()) == 0:
            try:
                error.retry(PATIENCE)
            finally:
                os._exit(0 if isinstance(sys.exception(), OutcomeUnknown) else 1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.bond.close()
        self.assertRaises(OutcomeUnknown, error.retry)

    async def test_asyncio_acts_once(self):
        for home in None, 'me':
            async with aio.Agent('site', home=home, timeout=1) as me:
                def add(once):
                    return me.call('birds', 'add', name=f'of {home}', once=once)
                self.assertEqual(await self.persist(lambda: add('first')), 1)
                with self.outage(), self.assertRaises(TimedOut) as caught:
                    await add(None)
                self.assertEqual([await self.persist(caught.exception.retry) for _ in range(2)], [2, 2])
                with self.outage(), self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(add('cancelled'), 0.2)
                self.assertEqual([await self.persist(lambda: add('cancelled')), await add('first')], [3, 1])
                with self.assertRaisesRegex(ValueError, 'other arguments'):
                    await me.call('birds', 'add', name='other', once='first')
                with self.assertRaisesRegex(Refused, 'it is empty'):
                    await self.persist(lambda: me.call('birds', 'add', name=''))
                self.assertEqual(self.call('total', name=f'of {home}'), 3)
                with self.outage(), self.assertRaises(TimedOut) as caught:
                    await add(None)
            async with me:
                with self.assertRaises(OutcomeUnknown):
                    await caught.exception.retry()


class Unsigned(Retries, unittest.IsolatedAsyncioTestCase):
    def test_an_old_command_is_not_sent_again(self):
        script = '''
import os, signal, sys, clocks, coalition
bond = coalition.Agent().bind_file('site', 'birds')
bond.call('add', name='old', timeout=60)
for pid in sys.argv[1:]:
    os.kill(int(pid), signal.SIGSTOP)
try:
    bond.call('add', name='old', timeout=0.2)
except coalition.TimedOut as e:
    clocks.set_clock('clock', asleep=660)
    e.retry()
finally:
    for pid in sys.argv[1:]:
        os.kill(int(pid), signal.SIGCONT)
'''
        ran = subprocess.run([sys.executable, '-c', script, *(str(self.up.pid(m)) for m in self.up.members)],
                             env=dict(ENVIRONMENT, **clocks.clock_variables('clock')),
                             capture_output=True, text=True, timeout=2 * PATIENCE)
        self.assertIn('OutcomeUnknown: the command is not sent again', ran.stderr)

    def test_an_expired_key_names_a_new_command(self):
        script = '''
import asyncio, contextlib, os, signal, sys, clocks, coalition.aio
def tell(number):
    for pid in sys.argv[1:]:
        os.kill(int(pid), number)
async def main(home, day):
    async with coalition.aio.Agent('site', home=home, timeout=1) as me:
        async def add(name, once, tries):
            for _ in range(tries):
                with contextlib.suppress(coalition.TimedOut, coalition.Unreachable):
                    return await me.call('birds', 'add', name=f'{name} {day}', once=once)
        await add('warm', 'warm', 60)
        tell(signal.SIGSTOP)
        try:
            for hour in 0, 0.1:  # a repeat does not extend the day
                clocks.set_clock('clock', ahead=(25 * day + hour) * clocks.HOUR)
                await add('early', 'daily', 1)
        finally:
            tell(signal.SIGCONT)
        clocks.set_clock('clock', ahead=(25 * day + 24.05) * clocks.HOUR)
        print(await add('late', 'daily', 60))
for day, home in enumerate(('daily', None)):
    asyncio.run(main(home, day))
'''
        run('agent', 'new', 'daily', '-o', 'daily')
        self.addCleanup(program.run, 'agent', 'stop', 'daily')
        shutil.copy('me/mandate.toml', 'daily')
        ran = subprocess.run([sys.executable, '-c', script, *(str(self.up.pid(m)) for m in self.up.members)],
                             env=dict(ENVIRONMENT, **clocks.clock_variables('clock')),
                             capture_output=True, text=True, timeout=4 * PATIENCE)
        self.assertEqual(ran.stdout.split(), ['1', '1'], ran.stderr)


class Signed(Retries, unittest.IsolatedAsyncioTestCase):
    trust = 'trust = "majority"\n'

    async def test_the_pin_covers_the_keys(self):
        text, agent = Path('site/handshake.json').read_text(), self.bond.agent
        pin = run('trust', 'export', 'site').strip()
        host = next(iter(self.up.members.values()))['peer']
        Path('forged.json').write_text(text.replace(host, coalition.peer_of(coalition.new_key())))
        agent.bind_file('site', 'birds', expect=pin)
        self.assertRaisesRegex(MosaikError, 'covers no keys', agent.bind_file, 'forged.json', 'birds', expect=coalition.fingerprint('site'))
        self.assertRaisesRegex(MosaikError, 'the expected pin', agent.bind_file, 'forged.json', 'birds', expect=pin)
        self.assertEqual([program.run('mcp', file, '--expect', pin)[0] for file in ('site', 'forged.json')], [0, 1])
        run('agent', 'new', 'misled', '-o', 'misled')
        async with aio.Agent('forged.json', home='misled'):
            with self.assertRaisesRegex(MosaikError, 'other keys'):
                await aio.Agent('site', home='misled', expect=pin).__aenter__()

    def test_the_pin_covers_the_calls(self):
        text, agent = Path('site/handshake.json').read_text(), self.bond.agent
        pin = json.loads(text)['pin']
        self.assertIn(pin, Path('site/birds.html').read_text())
        agent.bind_file('site', 'birds', expect=pin)
        Path('renamed.json').write_text(text.replace(r'\"Add\"', r'\"Plus\"').replace(r'\"Forget\"', r'\"Add\"'))
        self.call('add', name='pinned')
        agent.bind_file('renamed.json', 'birds', expect=run('trust', 'export', 'site').strip()).call('add', name='pinned')
        self.assertEqual(self.call('total', name='pinned'), 0)  # it has signed `forget`
        Path('rehosted.json').write_text(text.replace(next(iter(self.up.members.values()))['peer'], coalition.peer_of(coalition.new_key())))
        for forged in 'renamed.json', 'rehosted.json':
            self.assertRaisesRegex(MosaikError, 'does not have the expected pin', agent.bind_file, forged, 'birds', expect=pin)
            status, _, refusal = program.run('mcp', forged, '--expect', pin)
            self.assertEqual(status, 1)
            self.assertIn('does not have the expected pin', refusal)
        self.assertEqual(program.run('mcp', 'site', '--expect', pin)[0], 0)
        Path('moved.json').write_text(text.replace('127.0.0.1', 'localhost'), newline='\r\n')
        agent.bind_file('moved.json', 'birds', expect=pin)

    def test_commands_check_the_pin(self):
        text = Path('site/handshake.json').read_text()
        client, trust = json.loads(text)['pin'], run('trust', 'export', 'site').strip()
        add, get = ('birds', 'add', '{"name": "wren"}'), ('wren', '--map', 'counts')
        self.assertEqual(run('call', 'site', *add, '--expect', client.upper()), '1\n')
        Path('renamed.json').write_text(text.replace(r'\"Add\"', r'\"Plus\"').replace(r'\"Forget\"', r'\"Add\"'))
        Path('rehosted.json').write_text(text.replace(next(iter(self.up.members.values()))['peer'], coalition.peer_of(coalition.new_key())))
        for words, pin, why in (
                (('call', 'renamed.json', *add), client, 'does not have the expected pin'),
                (('call', 'renamed.json', *add), trust, 'covers no calls'),
                (('call', 'renamed.json', *add), coalition.fingerprint('site'), 'covers no keys'),
                (('get', 'rehosted.json', *get), client, 'does not have the expected pin'),
                (('del', 'rehosted.json', *get), trust, 'does not have the expected pin'),
                (('get', 'site', *get), client[:16], '64 of the characters'),
                (('get', 'site', *get), '', '--expect')):
            ran = program.run(*words, '--expect', pin)
            self.assertEqual((ran.status, ran.out), (2, ''), ran.err)  # 1 would mean that the key is absent
            self.assertIn(why, ran.err)
        self.assertIn('verify needs', program.run('verify', 'site', client).err)
        self.assertEqual([run('get', 'site', *get, '--expect', pin) for pin in (client, trust)], ['1\n'] * 2)

    def test_the_pin_refuses_a_committee_that_it_does_not_cover(self):
        operator, host = (coalition.peer_of(coalition.new_key()) for _ in range(2))
        text = (f'schema_version = 1\ninstance_name = "far"\n[[organism]]\nrole = "birds"\nstable_id = "{"ab" * 32}"\n'
                f'operator = "{operator}"\n')
        Path('far.toml').write_text(text)
        pin = run('trust', 'export', 'far.toml').strip()
        Path('far.toml').write_text(text + f'committee = ["{host}@127.0.0.1:{free_port()}"]\n')
        self.assertRaisesRegex(MosaikError, 'does not cover', self.bond.agent.bind_file, 'far.toml', 'birds', expect=pin)

    async def test_the_mandate_holds(self):
        async with aio.Agent('site', home='me', timeout=PATIENCE) as me:
            with self.assertRaises(aio.Forbidden):
                await me.call('birds', 'fill', n=1)
            with self.assertRaises(aio.Forbidden):
                await me._call('call', once='x', role='birds', name='fill', arguments='{"n":1}', extra={'direct': True})

    async def test_follow_reads_only_changes(self):
        self.call('fill', n=300)
        for name in 'counts', 'ranked':
            async with aio.Agent('site', timeout=PATIENCE) as me:
                items, entries = me.follow('birds:' + name), dict(self.bond.open(name, PATIENCE).items())
                self.assertEqual({i.key: i.value for i in [await take(items) for _ in entries]}, entries)
                sizes, answered = [], me._door._door._answered
                me._door._door._answered = lambda *answer: (sizes.append(len(str(answer))), answered(*answer))
                for _ in range(2):  # the second time, the key returns with the value that it had
                    sizes.clear()
                    self.call('add', name='new')
                    item = await take(items)
                    self.assertEqual((item.key, (await me.verify(item.ref, key='new')).value), ('new', 1))
                    self.call('forget', name='new')
                    total = self.call('add', name='bird/0')
                    self.assertEqual((await take(items)).value, total)
                self.assertLess(sum(sizes), 5000)

    async def test_follow_pages_a_large_change_after_a_restart(self):
        self.call('sing', first=0)
        async with aio.Agent('site', timeout=PATIENCE) as me:
            items = me.follow('birds:songs')
            keys = [(await take(items)).key for _ in range(10)]
        for first in range(10, 100, 10):
            self.call('sing', first=first)
        async with me:
            keys += [(await take(items)).key for _ in range(90)]
            await me.call('birds', 'sing', first=91)
            self.assertEqual(sorted(keys) + [(await take(items)).key], list(range(101)))

    async def test_a_watch_outlasts_cancellation_and_its_gateway(self):
        async def changes(n):
            return [(c.key, c.value, c.removed) for c in [await take(watch) for _ in range(n)]]
        self.call('add', name='w/a')
        me = aio.Agent('site', home='me', timeout=PATIENCE)
        watch = me.watch('birds:counts', prefix='w/', stale_after=PATIENCE)
        async with aio.Agent('site', home='me'), me:
            self.assertEqual(await changes(1), [('w/a', 1, False)])
            with self.assertRaises(asyncio.TimeoutError):
                await take(watch, 0.05)
            for operation, name in ('add', 'w/b'), ('add', 'other'), ('forget', 'w/b'), ('add', 'w/c'):
                self.call(operation, name=name)
            self.assertEqual(await changes(3), [('w/b', 1, False), ('w/b', None, True), ('w/c', 1, False)])
        self.call('forget', name='w/a')
        self.call('add', name='w/d')
        async with me, watch:
            self.assertCountEqual(await changes(2), [('w/d', 1, False), ('w/a', None, True)])

    async def test_a_watch_reports_an_outage(self):
        self.call('add', name='quiet')
        plain, strict = (coalition.Watch(self.bond, 'counts', 'quiet', timeout=PATIENCE, stale_after=s) for s in (None, 1))

        async def values():
            found = []
            for read in lambda: asyncio.to_thread(strict.next, PATIENCE), lambda: take(watch):
                for _ in range(int(PATIENCE)):
                    with contextlib.suppress(Stale):
                        found.append((await read()).value)
                        break
            return [plain.next(PATIENCE).value, *found]

        async with aio.Agent('site') as me, me.watch('birds:counts', 'quiet', stale_after=1) as watch:
            self.assertEqual(await values(), [1, 1, 1])
            with self.outage():
                errors = await asyncio.gather(take(watch), asyncio.to_thread(strict.next, PATIENCE), return_exceptions=True)
                self.assertEqual([*map(type, errors), watch.online], [Stale, Stale, False])
                self.assertRaises(TimedOut, plain.next, 0)
            self.call('add', name='quiet')
            self.assertEqual(await values(), [2, 2, 2])

    def test_a_typed_program_runs(self):
        subprocess.run([sys.executable, '-c', RIGHT], env=dict(os.environ, PYTHONPATH=f'site:{PACKAGE}'), check=True, timeout=4 * PATIENCE)

    @unittest.skipUnless(MYPY.exists(), 'mypy is not installed (make lint)')
    def test_mypy_finds_each_mistake(self):
        Path('client.py').write_text(RIGHT + '\n'.join(WRONG))
        said = subprocess.run([MYPY, '--strict', '--follow-imports=silent', '--cache-dir', os.devnull, 'client.py', 'site/birds_stubs.pyi'],
                              env=dict(os.environ, MYPYPATH=PACKAGE), capture_output=True, text=True).stdout
        places = {line.partition(': error')[0] for line in said.splitlines() if ': error' in line}
        self.assertEqual(places, {f'client.py:{len(RIGHT.splitlines()) + 1 + i}' for i in range(len(WRONG))}, said)

    def test_names_and_descriptions_stay_text(self):
        def constants(path):
            return [node.value for node in ast.walk(ast.parse(Path(path).read_text('ascii'))) if isinstance(node, ast.Constant)]
        name = "1' + str(1 / 0) + '\"é😀\\"
        quoted = json.dumps(name, ensure_ascii=False)
        Path('odd.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = {quoted}\nacl = []\n[content]\ntype = "collections"\n'
                                    f'[[surface]]\nkind = "map"\nname = {quoted}\nlayout = "str>class{{from:u8,v:(A=0,B=1{{x:u8}})}}"\n')
        run('handshake', 'odd.toml', '-o', 'odd')
        module, stub = sorted(Path('odd').glob('*.py*'))
        self.assertEqual(constants(module), [name, name])
        self.assertIn(name, constants(stub))
        module.write_text('mine')
        run('handshake', 'odd.toml', '-o', 'odd')
        self.assertEqual(module.read_text(), 'mine')
        self.assertIn("Counts a bird \\' + str(1 / 0) + ' \"\"\" é\\", constants('site/birds_stubs.pyi'))
