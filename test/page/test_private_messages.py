#!/usr/bin/env python3
"""Private messages and files in a real society: by MCP, command line, asyncio and the owner's page. Speaks TAP."""
import asyncio
import json
import pathlib
import random
import sys

from door_bed import WebDoor
from owner_bed import Page, join_alice_and, mandate
from tap import PATIENCE, play, until
from team_bed import running_team

from coalition import aio

SECRET = 'confidential4200'  # in every private text, file and file name


def receive(door, sent):
    return until(lambda: [row for row in door.tool('wait', wait_s=5)['items'] if row.get('ref') == sent['mail']], 'the message')[0]


def outbox(team, name, content):
    path = team.folder / 'alice/outbox' / name
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(content)
    return str(path)


def text(team, alice, bob, eve):
    """only the recipient and the author can read a private message, and a reply that cites it is private"""
    task = alice.tool('post_task', text='Negotiate')['task']
    sent = team.ask('agent', 'do', 'alice', 'say', SECRET, '--to', 'bob', '--private', '--cites', task)
    assert SECRET not in team.does('agent', 'watch', 'bob', '--timeout', PATIENCE)
    row = receive(bob, sent)
    assert (row['from'], row['untrusted'], row['private'], row.get('key_changed')) == ('alice', SECRET, True, None), row
    assert [SECRET in str(door.tool('verify', ref=sent['mail'])) for door in (alice, bob, eve)] == [True, True, False]
    for public in alice.tool('read', surface='alice:acts'), eve.tool('read', surface='workspace:mail'):
        assert SECRET not in str(public) and 'Encrypted private message' in str(public), public
    assert not bob.tool('tasks', task=task).get('messages')
    assert receive(alice, bob.tool('say', text=SECRET, to='alice', cites=[row['ref']]))['private']
    alice.fails('argument', 'say', text=SECRET, cites=[sent['ref']])
    alice.fails('argument', 'say', text=SECRET, to='bob', cites=[sent['ref']], public=True)
    body = eve.tool('verify', ref=sent['mail'])['items'][0]['untrusted']['act']['body']
    copied = receive(bob, eve.tool('say', text=body, to='bob', public=True))
    assert copied['unreadable'] and copied['untrusted'] == '', copied
    for size in 0, 4000:
        assert receive(bob, alice.tool('say', text='\U0001f511' * size, to='bob', private=True))['untrusted'] == '\U0001f511' * size


def defaults(team, alice, bob, eve):
    """a message to one member is private with its files, unless it cites a task or is marked public"""
    def readers(sent):
        receive(bob, sent)
        return ['words' in str(door.tool('verify', ref=sent['mail'])) for door in (alice, bob, eve)]

    assert readers(team.ask('agent', 'do', 'alice', 'say', 'My words', '--to', 'bob')) == [True, True, False]
    assert readers(alice.tool('say', text='My words', to='bob/web', private=False, public=False)) == [True, True, False]
    assert all(readers(alice.tool('say', text='My words', to='bob', public=True)))
    task = alice.tool('post_task', text='Plan')
    for name in task['task'], task['ref']:
        assert all(readers(alice.tool('say', text='My words', to='bob', cites=[name])))
    assert len(eve.tool('tasks', task=task['task'])['messages']) == 2

    path = outbox(team, f'{SECRET}.txt', SECRET.encode())
    staged = team.ask('agent', 'do', 'alice', 'attach', path)['artifact']
    pathlib.Path(path).unlink()
    for once in 'first', 'first', 'second':
        sent = alice.tool('say', text='Here', to='bob', attachments=[staged], once=once)
    [artifact] = receive(bob, sent)['attachments']
    got = bob.tool('fetch', artifact=artifact)
    assert (pathlib.Path(got['path']).read_text(), got['untrusted'], sent['attachments']) == (SECRET, f'{SECRET}.txt', [artifact])
    eve.fails('refused', 'fetch', artifact=artifact)
    eve.fails('not_found', 'fetch', artifact=staged)

    logs = [alice.tool('attach', path=outbox(team, 'log.txt', content))['artifact'] for content in (b'one', b'', b'unsent')]
    alice.tool('update_task', task=task['task'], attachments=logs[:2])
    assert [pathlib.Path(eve.tool('fetch', artifact=log)['path']).read_bytes() for log in logs[:2]] == [b'one', b'']
    team.does('artifact', 'rm', logs[2], '--home', 'alice')
    assert not list((team.folder / 'alice/private/staged').iterdir())


def staging(team, alice, bob, eve):
    """a call that is refused or not yet approved uploads nothing; the id from `attach` removes every form of a file"""
    def attach(content):
        return alice.tool('attach', path=outbox(team, 'draft.txt', content))['artifact']

    def is_staged(artifact):
        return (team.folder / 'alice/private/staged' / artifact.removeprefix('blake3:')).exists()

    def erase(artifact):
        team.does('agent', 'erase', 'alice', '--attachment', artifact, '--yes')

    draft, task = attach(b'draft'), alice.tool('post_task', text='Unclaimed')['task']
    alice.fails('stale', 'finish_task', task=task, result='Done', attachments=[draft])
    alice.fails('not_found', 'post_task', text='Draft', assignee='nobody', attachments=[draft])
    assert is_staged(draft)
    rules = team.folder / 'alice/mandate.toml'
    rules.write_text(mandate('say', 'post_task'))
    for tool in 'say', 'post_task':
        said = team.does('agent', 'do', 'alice', tool, 'Draft', '--attachments', draft, status=1)
        assert 'no person has allowed it' in said and is_staged(draft), said
    rules.write_text(mandate())
    erase(draft)
    assert not is_staged(draft) and 'draft.txt' not in (team.folder / 'alice/acts.jsonl').read_text()

    for remove in erase, lambda artifact: team.does('artifact', 'rm', artifact, '--home', 'alice'):
        forms = [alice.tool('say', text='Here', to='bob', attachments=[attach(b'twice')])['attachments'][0] for _ in range(2)]
        remove(attach(b'twice'))
        for form in forms:
            assert 'does not have it' in team.does('artifact', 'rm', form, '--home', 'alice', status=1)


def refusals(team, alice, bob, eve):
    """a private message is never sent in the clear instead"""
    for to in '', 'all', '1' * 40, '0' * 64:
        alice.fails('argument', 'say', text=SECRET, to=to, private=True)
    (team.folder / 'alice/mandate.toml').write_text('[may]\nsay = "999/h"\n')
    assert '`public`' in alice.fails('argument', 'say', text=SECRET, to='bob')['what']
    (team.folder / 'alice/mandate.toml').write_text(mandate())
    path = outbox(team, 'public.txt', b'public')
    public, private = (alice.tool('attach', path=path, **{choice: True})['artifact'] for choice in ('public', 'private'))
    alice.fails('argument', 'say', text=SECRET, to='bob', attachments=[public])
    alice.fails('argument', 'say', text=SECRET, to='bob', private=True, public=True)
    alice.fails('argument', 'attach', path=path, private=True, public=True)
    for tool in 'say', 'post_task':
        alice.fails('argument', tool, text=SECRET, attachments=[private])


def files(team, alice, bob, eve):
    """a private file and its name reach only the recipient, and are not served at a URL"""
    for content in b'', SECRET.encode() + random.Random(1).randbytes(200_000):
        artifact = alice.tool('attach', path=outbox(team, f'{SECRET}.pdf', content), private=True)['artifact']
        assert receive(bob, alice.tool('say', text='', to='bob', private=True, attachments=[artifact]))['attachments'] == [artifact]
        for door in alice, bob, bob:
            got = door.tool('fetch', artifact=artifact)
            path = pathlib.Path(got['path'])
            assert (path.read_bytes(), path.suffix, path.stat().st_mode & 0o77) == (content, '.pdf', 0)
            assert (got['untrusted'], got['bytes']) == (f'{SECRET}.pdf', len(content))
    eve.fails('refused', 'fetch', artifact=artifact)
    with WebDoor(None, '--home', str(team.folder / 'bob'), token=str(team.folder / 'token')) as web:
        assert b'not served at a URL' in web.open('/artifacts/' + artifact.split(':')[1]).read()


def page(team, alice, bob, eve):
    """both members' owners read private messages; another owner sees only that they exist"""
    own, other = Page(team, 'alice', '--write'), Page(team, 'eve')
    assert receive(bob, own.call('say', text=SECRET, to='bob'))['private']
    mine, theirs = (until(lambda: p.call('page_view').get('mail'), 'the mail')['items'] for p in (own, other))
    assert mine[0]['text'] == SECRET and mine[1]['files'][0]['name'] == f'{SECRET}.pdf', mine
    assert until(lambda: Page(team, 'bob').call('page_view').get('mail'), 'the mail')['items'][0]['text'] == SECRET
    assert theirs[0]['unreadable'] and SECRET not in str(theirs), theirs
    assert own.request('POST', own.path + 'fetch', json.dumps({'artifact': mine[1]['files'][0]['artifact']}))[2].startswith(SECRET.encode())


def python(team, alice, bob, eve):
    """the same in asyncio"""
    def agent(name):
        return aio.Agent(team.folder / name / 'coalition.toml', home=team.folder / name, timeout=PATIENCE)

    async def main():
        async with agent('alice') as a, agent('bob') as b:
            artifact = await a.attach(outbox(team, 'a.txt', SECRET.encode()))
            await a.say(SECRET, to='bob', attachments=[artifact])
            while not (got := [news for news in await b.wait() if news.attachments]):
                pass
            assert (got[0].text, got[0].private, got[0].key_changed) == (SECRET, True, False)
            assert (await b.fetch(got[0].attachments[0])).read_text() == SECRET
    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


def key_change(team, alice, bob, eve):
    """when a name gets another key, sending is refused and its messages are marked, until the owner trusts the key"""
    old = team.join('carol') and team.ask('agent', 'keys', 'carol')['key']
    alice.tool('say', text=SECRET, to='carol', private=True)
    assert team.ask('agent', 'keys', 'alice')['pinned']['carol'] == old
    team.does('society', 'remove', 'team', 'carol')
    team.does('agent', 'join', team.invite('carol'), '-o', 'carol2', '--yes', '--timeout', PATIENCE)
    new = team.ask('agent', 'keys', 'carol2')['key']
    with team.door('carol2') as carol:
        until(lambda: receive(alice, carol.tool('say', text='hello', to='alice', private=True)).get('key_changed'), 'the mark')
        for name in 'carol', ' CAROL ', 'carol/web':
            error = alice.fails('refused', 'say', text=SECRET, to=name, private=True)
            assert 'has changed' in error['what'] and new not in str(error)
        team.does('agent', 'trust', 'alice', 'carol', new)
        assert receive(carol, alice.tool('say', text=SECRET, to='carol', private=True))['untrusted'] == SECRET
    for pin in (team.folder / 'alice/private/pins').iterdir():
        pin.write_text('damaged')
    alice.fails('refused', 'say', text=SECRET, to='bob', private=True)


def disks(team, alice, bob, eve):
    """no plaintext is on the host's disk, another member's, or in the author's own stream"""
    def holds(folder, wanted):
        return any(wanted.encode() in path.read_bytes() for path in (team.folder / folder).rglob('*') if path.is_file())
    team.founder.stop()
    assert holds('team', 'Encrypted private file') and holds('alice/state', 'Encrypted private message')
    assert not any(holds(folder, SECRET) for folder in ('team', 'eve', 'alice/state'))


with running_team() as bed:
    join_alice_and(bed, 'bob', 'eve')
    doors = [bed.stack.enter_context(bed.door(name)) for name in ('alice', 'bob', 'eve')]
    failed = play([text, defaults, staging, refusals, files, page, python, key_change, disks], bed, *doors)
sys.exit(1 if failed else 0)
