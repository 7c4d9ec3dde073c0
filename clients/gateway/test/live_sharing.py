#!/usr/bin/env python3
"""Memory, holds, mail, artifacts and `wait`, in the coalition of examples/team.

  live_sharing.py PROGRAM
"""
import asyncio
import contextlib
import itertools
import json
import os
import pathlib
import random
import sys
import tempfile
import uuid

from door_bed import LONG, Door, plain_names
from live_bed import ask, run
from service_bed import Running, team_example
from tap import PATIENCE, play, until

import coalition
from coalition import aio
from coalition.layout import type_of


class Team:
    def __init__(self, folder):
        self.folder, self.numbers = pathlib.Path(folder), itertools.count()
        self.up = Running(folder, team_example(folder))

    def member(self, name):
        """A new HOME with the default mandate. Its folder's name is its name in the team."""
        home = self.folder / f'{name}{next(self.numbers)}'
        peer = ask('agent', 'new', home.name, '-o', str(home))['peer']
        assert run('put', self.up.organism('team.names'), home.name, peer)[0] == 0
        (home / 'outbox').mkdir(exist_ok=True)
        return home

    def door(self, home):
        return Door(self.up.file, '--home', str(home))


def once():
    return uuid.uuid4().hex


def edit_mandate(home, old, new):
    text = (home / 'mandate.toml').read_text()
    assert old in text, text
    (home / 'mandate.toml').write_text(text.replace(old, new))


def news(door, kind, **arguments):
    """The next news of that kind."""
    return until(lambda: [i for i in door.tool('wait', wait_s=5, **arguments)['items'] if i['news'] == kind], kind)


def memory(team):
    """a conflict tells the present value and version; "" removes nothing; the mandate names the maps"""
    alice = team.member('alice')
    with team.door(alice) as a, team.door(team.member('bob')) as b:
        first = a.tool('write', once=once(), key='plan', value='one', if_version=0)['version']
        b.tool('write', once=once(), key='other', value='x')
        second = b.tool('write', once=once(), key='plan', value='two', if_version=first)['version']
        for guess in 0, first, second + 1000:
            conflict = a.fails('stale', 'write', once=once(), key='plan', value='three', if_version=guess)
            assert (conflict['untrusted']['value'], conflict['version']) == ('two', second), conflict
        a.fails('argument', 'write', once=once(), key='plan', value='', surface='', if_version='')
        ref = a.tool('read', surface='memory:notes', key='plan')['items'][0]['ref']
        assert a.tool('write', once=once(), key='plan', if_version=int(ref.split('#')[1].split('~')[0]))['version'] == 0
        assert b.fails('stale', 'write', once=once(), key='plan', value='four', if_version=second)['version'] == 0
        a.fails('mandate', 'write', once=once(), surface='names:names', key='eve', value='"' + '1' * 64 + '"')
        edit_mandate(alice, 'write       = "120/h"', 'write = { "names:names" = "1/h", "workspace:holds" = "1/h" }')
        a.fails('mandate', 'write', once=once(), key='plan', value='five')
        a.fails('not_found', 'write', once=once(), surface='workspace:holds', key='x', value='y')
        a.tool('write', once=once(), surface='names:names', key='eve', value='"' + '1' * 64 + '"')
        assert a.fails('mandate', 'write', once=once(), surface='names:names', key='eve', value='""')['retry_s']
        assert 'names:names' in a.fails('argument', 'write', surface='names:name', key='eve', value='five')['allowed']


def holds(team):
    """of overlapping names asked at once one wins; a hold outlives its door, and is shown"""
    homes = [team.member(name) for name in ('alice', 'bob', 'carol')]
    wanted = [['src/**', 'a.md'], ['./src/api/x.c', 'b.md'], ['SRC\\api', 'c.md']]
    with team.door(homes[0]) as a, team.door(homes[1]) as b, team.door(homes[2]) as c:
        doors = a, b, c
        for door, names in zip(doors, wanted):
            door.send(door.calling('hold', {'once': once(), 'names': names, 'minutes': 20}))
        answers = [plain_names(door.receive()['result']['structuredContent']) for door in doors]
        (won,) = [i for i, answer in enumerate(answers) if 'fence' in answer]
        refusals = [(answer['error']['held_by'], answer['error']['minutes_left']) for answer in answers if 'error' in answer]
        assert refusals == [(homes[won].name, 20)] * 2, answers
        assert len(a.tool('read', surface='workspace:holds')['items']) == 2
        a.fails('argument', 'hold', once=once(), names=['/home/me/src/x.c'])
    with team.door(homes[won]) as winner, team.door(homes[won - 1]) as other:
        assert [h['minutes_left'] for h in winner.tool('overview')['you']['holds']] == [20, 20]
        other.tool('hold', once=once(), names=['**'], minutes=0)
        other.fails('stale', 'hold', once=once(), names=['src/api/x.c'])
        assert winner.tool('hold', once=once(), names=wanted[won], minutes=0)['holds'] == []
        assert other.tool('hold', once=once(), names=['src/api/x.c'])['fence'] > answers[won]['fence']
        other.tool('hold', once=once(), names=['**'], minutes=0)


def mail(team):
    """mail waits for an absent agent; a new process misses nothing and sees nothing twice"""
    alice, bob, carol = (team.member(name) for name in ('alice', 'bob', 'carol'))
    with team.door(alice) as a:
        said = a.tool('say', once='a', text='Review the parser.\u202e', kind='handoff', to=bob.name, public=True)
        assert a.tool('say', once='a', text='Review the parser.\u202e', kind='handoff', to=bob.name, public=True)['mail'] == said['mail']
        for i in range(25):
            a.tool('say', once=once(), text=str(i))
        a.fails('argument', 'say', once=once(), text='x', to='nobody')
        assert a.tool('wait', wait_s=0)['items'] == []
        edit_mandate(alice, 'mail ', '# mail ')
        assert 'mail' not in a.tool('say', once=once(), text='for my own stream')
    pages = []
    while not pages or pages[-1]['items']:
        with team.door(bob) as b:
            pages.append(b.tool('wait', wait_s=0, after=''))
    letters = [item for page in pages for item in page['items']]
    assert [i['untrusted'] for i in letters] == [r'Review the parser.\u{202e}', *map(str, range(25))], letters
    assert (letters[0]['from'], letters[0]['kind'], letters[0]['ref']) == (alice.name, 'handoff', said['mail'])
    with team.door(bob) as b, team.door(carol) as c:
        assert [i['ref'] for i in news(b, 'mail', after=pages[0]['next'])] == [i['ref'] for i in pages[1]['items']]
        assert news(c, 'mail')[0]['untrusted'] == '0'
        b.send(b.calling('wait', {'wait_s': 50}))
        c.tool('say', once=once(), text='Yes.', to=bob.name, cites=[said['mail']])
        assert [i['untrusted'] for i in b.receive()['result']['structuredContent']['items']] == ['Yes.']


def tasks(team):
    """`wait` tells of a ready task and of its result; `overview` lists the task that is held"""
    with team.door(team.member('alice')) as a, team.door(team.member('bob')) as b:
        task = a.tool('post_task', once=once(), text='Write the parser.')['task']
        assert [i['task'] for i in news(b, 'ready')] == [task]
        b.tool('take_task', once=once(), task=task)
        assert [row['task'] for row in b.tool('overview')['you']['tasks']] == [task]
        b.tool('finish_task', once=once(), task=task, result='Done.')
        assert [i['task'] for i in news(a, 'done')] == [task]
        assert a.tool('wait', wait_s=0)['items'] == []


def bearings(team):
    """the overview tells who works on what; reads name holders and tasks; a hold waits; refusals say what to do"""
    alice, bob = team.member('alice'), team.member('bob')
    with team.door(alice) as a, team.door(bob) as b:
        task = a.tool('post_task', text='Write the lexer.')['task']
        a.tool('take_task', task=task)
        a.tool('hold', names=[f'lex/{i}.c' for i in range(6)])

        def row(name):
            return {m['name']: m for m in b.tool('overview')['team']['members']}.get(name, {})
        busy = until(lambda: (r := row(alice.name)).get('more') and 'tasks' in r and r, 'her work')
        assert (busy['tasks'], len(busy['untrusted']['holds']), busy['more']) == ([task], 4, 2)
        assert until(lambda: row(bob.name), 'his name') == {'name': bob.name}
        seen = b.tool('overview')
        assert 'no money' in seen['you']['note'] and all('for' in item for item in seen['items']), seen
        assert {item['surface']: item.get('prefer') for item in seen['items']}['board:traces'] == 'tasks'

        def checks(answer):
            (team.folder / 'answer.json').write_text(answer)
            return run('check', 'proof', str(team.folder / 'answer.json'), '--trust', team.up.file)[0] == 0
        for surface, word in ('workspace:holds', f'"holder": "{alice.name}"'), ('board:traces', f'"name": "{task}"'):
            answer = until(lambda: word in (text := json.dumps(b.call('read', {'surface': surface, 'limit': 1}))) and text, word)
            assert checks(answer)
        assert not checks(answer.replace(task, 't-00000000'))

        assert 'wait_s' in b.fails('stale', 'hold', names=['lex/**'], wait_s=1)['next']
        b.send(b.calling('hold', {'names': ['lex/**'], 'wait_s': 50}))
        assert 'Leave out `kind`' in a.fails('refused', 'say', text='The lexer is done.', kind='done')['next']
        a.tool('hold', names=['**'], minutes=0)
        assert [h['name'] for h in b.receive()['result']['structuredContent']['holds']] == ['lex/**']
        b.tool('hold', names=['**'], minutes=0)
        a.tool('review_task', task=task, verdict='cancel')


def artifacts(team):
    """a file arrives whole under a safe name; a fetch goes on from its part, and checks it"""
    alice, bob = team.member('alice'), team.member('bob')
    data = random.Random(1).randbytes(64 << 20 if LONG else 5_000_000)
    (alice / 'outbox/obey me; $(x).tar.gz').write_bytes(data)
    (alice / 'outbox/empty').touch()
    with team.door(alice) as a, team.door(bob) as b:
        artifact = a.tool('attach', once=once(), path='obey me; $(x).tar.gz')['artifact']
        empty = a.tool('attach', once=once(), path=str(alice / 'outbox/empty'))['artifact']
        assert empty == 'blake3:af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262'
        a.tool('say', once=once(), text='Here.', to=bob.name, attachments=[artifact, empty], public=True)
        assert [i for i in news(b, 'mail', after='26.0.0') if 'attachments' in i][0]['attachments'] == [artifact, empty]
        assert pathlib.Path(b.tool('fetch', once=once(), artifact=empty)['path']).read_bytes() == b''
        digits = artifact.removeprefix('blake3:')
        part = bob / f'inbox/.{digits}.part'
        part.write_bytes(b'x' * 100_000)
        b.fails('stale', 'fetch', once=once(), artifact=artifact)
        part.write_bytes(data[:1_000_000])
        path = pathlib.Path(b.tool('fetch', once=once(), artifact=artifact)['path'])
        assert path == (bob / 'inbox').resolve() / f'{digits[:20]}.tar.gz' and path.read_bytes() == data
        assert len(os.listdir(bob / 'inbox')) == 2
        b.fails('not_found', 'read', surface='workspace:chunks')
        b.fails('argument', 'fetch', once=once(), artifact='../peer.key')
        b.fails('not_found', 'say', once=once(), text='x', attachments=['blake3:' + '0' * 64])


def resuming(team):
    """attach replaces an unfinished upload of chunks; the operator evicts what a key left behind"""
    alice = team.member('alice')
    data = random.Random(2).randbytes(200_000)
    (alice / 'outbox/data').write_bytes(data)
    with team.door(alice) as a:
        artifact = a.tool('attach', once=once(), path='data', public=True)['artifact']
        a.tool('hold', once=once(), names=['left/behind'])
        peer = a.tool('overview')['you']['peer']
        assert run('workspace', 'evict', team.up.file, peer, '--key', team.up.key)[0] == 0
        assert news(a, 'hold_lost')[0]['name'] == 'left/behind'
    digest = bytes.fromhex(artifact.removeprefix('blake3:'))
    u32 = type_of('u32').encode
    with coalition.Agent(key=bytes.fromhex((alice / 'peer.key').read_text().split()[1])) as agent:  # an upload that ended after a wrong first chunk
        bond = agent.bind_file(team.up.file, 'workspace').wait(PATIENCE)
        bond.execute(b'\3' + digest + u32(len(data)) + b'\0', timeout=PATIENCE)
        bond.execute(b'\4' + digest + u32(0) + type_of('bytes').encode(bytes(60 << 10)), timeout=PATIENCE)
    with team.door(alice) as a:
        assert a.tool('attach', once=once(), path='data', public=True)['artifact'] == artifact


def folders(team):
    """only plain files of the mandate's folders leave, and none past 64 MiB"""
    alice = team.member('alice')
    outbox, outside = alice / 'outbox', team.folder / 'outside.txt'
    outside.write_text('private')
    (outbox / 'link').symlink_to(outside)
    (outbox / 'up').symlink_to(alice)
    (outbox / '.env').write_text('private')
    (outbox / 'copy').write_bytes(b'\0' + (alice / 'peer.key').read_bytes())
    os.mkfifo(outbox / 'pipe')
    with open(outbox / 'large', 'wb') as large:
        large.truncate((64 << 20) + 1)
    with team.door(alice) as a:
        def refusal(path, code='argument'):
            return a.fails(code, 'attach', once=once(), path=str(path))['what']
        paths = 'link', 'up/peer.key', '../peer.key', '.env', 'pipe', '.', 'absent', outside, '../../outside.txt'
        assert len(set(map(refusal, paths))) == 1
        assert 'secret key' in refusal('copy', 'mandate') and '64 MiB' in refusal('large')
        os.link(alice / 'agent.toml', outbox / 'hard')
        refusal('hard', 'mandate')
        edit_mandate(alice, '["outbox"]', json.dumps([str(team.folder)]))
        assert a.tool('attach', once=once(), path=str(outside))['bytes'] == 7
        refusal(alice / 'mandate.toml')


def python(team):
    """the same in asyncio; a hold that runs out reaches `wait`"""
    alice, bob = team.member('alice'), team.member('bob')
    (alice / 'outbox/a.txt').write_text('text')

    async def fails(kind, call):
        try:
            await call
        except kind as e:
            return e
        raise AssertionError(f'no {kind.__name__}')

    async def main():
        async with aio.Agent(team.up.file, home=alice, timeout=PATIENCE) as a, \
                aio.Agent(team.up.file, home=bob, timeout=PATIENCE) as b:
            version = await a.write('count', '1', if_version=0)
            assert (await fails(coalition.Stale, b.write('count', '1', if_version=0))).details['version'] == version
            async with a.holding('lib/'):
                assert (await fails(coalition.Stale, b.hold('lib/x.py'))).details['held_by'] == alice.name
            for ms in (300 << i for i in range(8)):  # a short hold may be over before a busy committee has it
                with contextlib.suppress(coalition.Stale, coalition.Refused):
                    await b._call('hold', once=once(), names=['lib/x.py'], extra={'ms': ms})
                    break
            artifact = await a.attach(alice / 'outbox/a.txt')
            await a.say('Here.', to=bob.name, attachments=[artifact], public=True)
            seen = []
            while not (any(n.name == 'lib/x.py' for n in seen) and any(n.sender == alice.name for n in seen)):
                seen += await b.wait()
            assert (await b.fetch(next(n for n in seen if n.sender == alice.name).attachments[0])).read_text() == 'text'
            await a.detach(artifact)
            assert all(i.key['artifact'] != artifact[7:] for i in await a.read('workspace:artifacts', limit=50))
    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    bed = Team(scratch)
    with bed.up:
        sys.exit(1 if play([memory, holds, mail, tasks, bearings, artifacts, resuming, folders, python], bed) else 0)
