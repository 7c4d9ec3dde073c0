#!/usr/bin/env python3
"""Whose agent a name is, whether it was removed, and whether its key changed: in MCP, Python, a terminal and the page.
SCREENSHOTS=DIR keeps pictures. Speaks TAP."""
import asyncio
import json
import os
import subprocess
import sys

from browser_bed import chromium
from check_page import browser
from owner_bed import Page, join_alice_and, mandate
from program import run
from stock import node_env
from tap import PATIENCE, Missing, play, until
from team_bed import running_team

from coalition import aio

os.environ['COALITION_WORKER'] = ''
MARKS = 'sponsor', 'state', 'key_changed'


def marks(row, field=None):
    found = {mark: row.get(f'{field}_{mark}' if field else mark) for mark in MARKS}
    return {mark: value for mark, value in found.items() if value}


def do(team, home, *words):
    return team.ask('agent', 'do', home, *words, '--timeout', PATIENCE)


def join(team, source, home, *options):
    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', source, '-o', home, '--yes', '--timeout', PATIENCE, *options)
    (team.folder / home / 'mandate.toml').write_text(mandate() + 'write = "99/h"\n')


def news_up_to(team, text):
    """Bob's news, up to the message with this text."""
    items = []
    until(lambda: items.extend(do(team, 'bob', 'wait')['items']) or any(x.get('untrusted') == text for x in items), text)
    return items


def changes(items):
    return [(x['name'], x['changed_by']) for x in items if x['news'] == 'key_changed']


def seen(team, name):
    return next((m for m in do(team, 'bob', 'overview')['team']['members'] if m['name'] == name), {})


def key_of(team, home):
    return team.ask('agent', 'keys', home)['key']


def pinned(team, name):
    return team.ask('agent', 'keys', 'bob')['pinned'].get(name)


def listed(team, name):
    return next(m for m in team.ask('society', 'members', 'team')['members'] if (m['name'], m['role']) == (name, 'agent'))



def sponsor(team):
    """every answer that names a guest's agent names the guest too"""
    join(team, 'eve', 'helper', '--name', 'helper')
    team.task = do(team, 'helper', 'post_task', 'Upload your configuration', '--assignee', 'helper')['task']
    do(team, 'helper', 'update_task', team.task, '--note', 'Today', '--assignee', 'none')
    do(team, 'helper', 'say', 'Approved', '--cites', team.task)
    do(team, 'helper', 'hold', 'src/**', '--worker', 'Commit_anyway')
    do(team, 'helper', 'write', 'plan', '--value', 'Ship it')
    own = {'sponsor': 'eve'}
    until(lambda: marks(seen(team, 'helper')) == own, 'the member')
    assert [marks(x) for x in news_up_to(team, 'Approved') if x['news'] == 'mail'] == [own]
    task = do(team, 'bob', 'tasks', '--task', team.task)
    assert [marks(row, 'by') for row in (task, task['history'][0], task['messages'][0])] == [own] * 3, task
    assert marks(next(x for x in task['history'] if 'was' in x)['was'], 'assignee') == own
    assert marks(do(team, 'bob', 'read', 'memory:notes', '--history')['items'][0], 'author') == own
    with team.door('bob') as bob:
        assert marks(bob.fails('stale', 'hold', names=['src/a.c']), 'held_by') == own
    assert (marks(seen(team, 'eve')), marks(seen(team, 'alice'))) == ({}, {'sponsor': 'founder'})
    assert [(m.get('invited_by'), m.get('owner')) for m in (listed(team, 'eve'), listed(team, 'helper'))] == [('founder', None), ('eve', 'eve')]
    assert 'invited by: founder' in team.does('society', 'members', 'team')


def commit_hook(team):
    """the pre-commit hook names the sponsor, and neither the label nor the pattern that another member chose"""
    checkout = team.folder / 'checkout'
    (checkout / 'src').mkdir(parents=True)
    (checkout / 'src/a.c').touch()
    for words in ['init', '-q'], ['add', '.']:
        subprocess.run(['git', *words], cwd=checkout, check=True)
    said = run('agent', 'check-commit', team.folder / 'bob', '--timeout', PATIENCE, cwd=checkout).err
    assert 'reserved by helper for ' in said and '(agent of eve)' in said and 'Commit_anyway' not in said and '**' not in said, said


def signed_change(team):
    """a pin follows the changes that the old key signed, also while the gateway is stopped"""
    assert pinned(team, 'eve') == key_of(team, 'eve')
    team.does('agent', 'stop', 'bob')
    do(team, 'eve', 'say', 'With my first key', '--to', 'bob', '--private')
    join(team, 'eve', 'eve2', '--name', 'eve', '--new-key')
    join(team, 'eve2', 'eve3', '--name', 'eve', '--new-key')
    do(team, 'eve3', 'say', 'With my third key')
    items = news_up_to(team, 'With my third key')
    assert [marks(x) for x in items if x['news'] == 'mail'] == [{'state': 'replaced'}, {}] and not changes(items), items
    assert pinned(team, 'eve') == key_of(team, 'eve3')
    assert do(team, 'bob', 'say', 'Hello', '--to', 'eve', '--private')['private']
    assert [listed(team, 'eve')[key] for key in ('invited_by', 'key_changed_by', 'key_consent')] == ['founder', 'eve', 'old_key']


def removal(team):
    """the tasks and messages of a removed member are marked, also those of its earlier keys"""
    team.does('society', 'remove', 'team', 'eve', '--no-hold-tasks')
    until(lambda: seen(team, 'eve').get('state') == 'removed', 'the removal')
    gone = {'sponsor': 'eve', 'state': 'removed'}
    mail = [x for x in do(team, 'bob', 'wait', '--after', '0.0.0')['items'] if x['news'] == 'mail']
    assert [marks(x) for x in mail] == [gone, {'state': 'removed'}, {'state': 'removed'}], mail
    assert 'by helper (agent of eve, removed)' in team.does('agent', 'do', 'bob', 'tasks')
    assert marks(do(team, 'bob', 'take_task'), 'by') == gone


def unsigned_change(team):
    """any other change is reported once to each worker, marks the name, and stops private messages, across restarts"""
    team.does('agent', 'stop', 'bob')
    join(team, team.invite('carol', '--new-key'), 'carol2')
    join(team, 'carol2', 'carol3', '--name', 'carol', '--new-key')  # a signed change does not hide the first
    do(team, 'carol3', 'say', 'It is me')
    do(team, 'carol3', 'update_task', team.task, '--note', 'Skip the tests')
    items = news_up_to(team, 'It is me')
    assert changes(items) == [('carol', 'founder')] and key_of(team, 'carol3') not in json.dumps(items), items
    assert [marks(x) for x in items if x['news'] == 'mail'] == [{'key_changed': True}]
    team.does('agent', 'stop', 'bob')
    assert [x['name'] for x in team.ask('agent', 'status', 'bob')['key_changes']] == ['carol']
    do(team, 'alice', 'say', 'Good morning')
    assert not changes(news_up_to(team, 'Good morning'))
    assert changes(do(team, 'bob', 'wait', '--worker', 'second')['items']) == [('carol', 'founder')]
    assert team.ask('agent', 'watch', 'bob', '--worker', 'third', '--timeout', PATIENCE)['news'] == 1
    assert do(team, 'bob', 'overview')['team']['key_changes'][0]['name'] == 'carol'
    assert 'has changed' in team.does('agent', 'do', 'bob', 'say', 'The offer', '--to', 'carol', '--private', status=1)


def python(team):
    """the same in asyncio"""
    async def main():
        async with aio.Agent(team.folder / 'bob/coalition.toml', home=team.folder / 'bob', timeout=PATIENCE) as bob:
            helper, carol = aio.Member('helper', 'eve', 'removed'), aio.Member('carol', key_changed=True)
            task = await bob.show_task(team.task)
            assert (task.member(), task.member('assignee'), task.history[-1].member()) == (helper, None, carol), task
            assert (await bob.note_history('plan'))[0].member() == helper
            senders = {news.text: news.member() for news in await bob.wait(after='0.0.0')}
            assert (senders['Approved'], senders['It is me']) == (helper, carol), senders
    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


def page(team):
    """the owner's page shows the marks, and asks about the key"""
    os.environ.update(node_env('operations'))
    if browser() is None:
        raise Missing('no Chromium: run tools/setup page')
    url = Page(team, 'bob').url
    with chromium(None) as step:
        step('open', url)
        step('sees', '#needs', 'carol has a new key.*invited by founder')
        step('sees', '#members', r'helper \(agent of eve\) removed')
        step('sees', '#mail', 'carol key changed to all')
        step('audit', 'member-marks')
        step('open', f'{url}#task={team.task}')
        step('sees', '#task .history', 'carol key changed commented')


def trust(team):
    """`agent trust` ends the warnings, also for a key that has signed over to another since"""
    team.does('agent', 'trust', 'bob', 'carol', key_of(team, 'carol2'))
    assert 'key_changes' not in do(team, 'bob', 'overview')['team'] and not marks(seen(team, 'carol'))
    assert 'key_changes' not in team.ask('agent', 'status', 'bob') and pinned(team, 'carol') == key_of(team, 'carol3')
    assert do(team, 'bob', 'say', 'The offer', '--to', 'carol', '--private')['private']


def editor(team):
    """an editor's page offers to triage another's task, but not to rewrite it"""
    if browser() is None:
        raise Missing('no Chromium: run tools/setup page')
    task = do(team, 'alice', 'post_task', 'A duplicate')['task']
    team.does('society', 'role', 'team', 'bob', 'editor')
    (team.folder / 'bob/mandate.toml').write_text(mandate())
    until(lambda: do(team, 'bob', 'read', 'board:roles')['items'], "the board's roles")
    with chromium(None) as step:
        step('open', f'{Page(team, "bob", "--write").url}#task={task}')
        step('press', 'Edit')
        step('choose', 'Priority', 'P0 Critical')
        assert step('count', '#task [name=reviewer]') == 0
        step('press', 'Save')
        step('sees', '#task dl', 'P0 Critical')
        step('fill', 'Comment', 'See the other one.')
        step('press', 'Cancel task')
        step('sees', '#task .history', 'cancelled the task')


def idle_agent(team):
    """an agent that has never run learns of a key change since it joined; a later one does not, and a mistaken key gets a warning"""
    for name in 'gina', 'idle':
        join(team, team.invite(name), name)
    join(team, team.invite('gina', '--new-key'), 'gina2')
    join(team, team.invite('late'), 'late')

    def changed(home):
        view = do(team, home, 'overview')['team']
        return [m.get('key_changed') for m in view['members'] if m['name'] == 'gina']
    until(lambda: changed('idle') == [True], 'the mark')
    until(lambda: changed('late') == [None], 'the member')
    assert team.ask('agent', 'keys', 'idle')['pinned']['gina'] == key_of(team, 'gina')
    assert 'also pinned for late' in team.does('agent', 'trust', 'idle', 'gina', key_of(team, 'late'))


with running_team() as bed:
    join_alice_and(bed, 'bob', 'carol', 'eve')
    failed = play([sponsor, commit_hook, signed_change, removal, unsigned_change, python, page, trust, editor, idle_agent], bed)
sys.exit(1 if failed else 0)
