#!/usr/bin/env python3
"""Reads while the only host is away. Bob has `offline = true`; Cat and Dan have not.

  live_offline_reads.py COALITION

Speaks TAP.
"""
import asyncio
import json
import os
import re
import signal
import stat
import subprocess
import time

from door_bed import door_pid
from program import PROGRAM
from tap import PATIENCE, until
from team_bed import play_in_team

from coalition import Unreachable, aio

TIMEOUT_S = 2
NOTES = 'memory:notes'
tasks = {}


def do(team, name, *words):
    return team.ask('agent', 'do', name, *words, '--timeout', PATIENCE)


def copies(team, name):
    return [path for path in (team.folder / name / 'state/copies').glob('*') if path.suffix != '.new']


def files_with(team, name, text):
    return [path for path in copies(team, name) if text.encode() in path.read_bytes()]


def titles(page):
    return sorted(row['untrusted']['title'] for row in page['items'])


def is_dated(answer):
    return answer['offline'] is True and answer['as_of'].endswith('Z') and 0 <= answer['age_s'] < 10 * PATIENCE


def failure(door, tool, **arguments):
    error = door.value(tool, **arguments)['error']
    assert error['code'] in ('unreachable', 'starting'), error
    return error


def opt_in(team, name, on):
    mandate = team.folder / name / 'mandate.toml'
    mandate.write_text('offline = true\n' * on + re.sub(r'(?m)^offline.*\n', '', mandate.read_text()))


def start_gateway(team, name):
    """One that `agent do` starts ends when it has been idle for 10 s, which may be before the test kills it."""
    team.does('agent', 'run', name, '--background', '--linger', 10 * PATIENCE)


def kill_gateway(team, name):
    os.kill(door_pid(team.folder / name), signal.SIGKILL)


def prepare(team):
    """with the opt-in, a gateway saves what nobody has asked it for; without it, only what was read"""
    team.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann')
    for name in 'bob', 'cat', 'dan':
        team.join(name)
        opt_in(team, name, name == 'bob')
    start_gateway(team, 'bob')
    for title, body in ('Parser', 'Accept a byte order mark.'), ('Lexer', 'Count columns.'), ('Manual', 'Explain ' * 3000):
        tasks[title] = do(team, 'ann', 'post_task', f'{title}\n\n{body}', *['--assignee', 'bob'] * (title == 'Manual'))['task']
    do(team, 'ann', 'write', 'style', '--value', 'Four spaces')
    do(team, 'ann', 'write', 'plan', '--value', 'Ship on Friday')
    do(team, 'ann', 'say', 'See you at the station', '--to', 'bob', '--public')
    do(team, 'dan', 'tasks')
    team.does('agent', 'stop', 'dan')
    for name, task in ('cat', 'Parser'), ('dan', 'Lexer'):
        start_gateway(team, name)
        assert do(team, name, 'take_task', '--minutes', 120)['task'] == tasks[task]
    do(team, 'cat', 'read', NOTES, '--key', 'style')
    do(team, 'ann', 'update_task', tasks['Lexer'], '--note', 'Tabs count as one')
    until(lambda: files_with(team, 'bob', 'Tabs count as one') and files_with(team, 'bob', 'Ship on Friday')
          and files_with(team, 'bob', 'station'), "Bob's saved copies")
    assert not files_with(team, 'cat', 'Explain')
    for name in 'bob', 'cat', 'dan':
        kill_gateway(team, name)
    assert {stat.S_IMODE(path.stat().st_mode) for path in copies(team, 'cat')} == {0o600}
    team.founder.stop()


def opted_in(team):
    """after kill -9, every read succeeds from the copy, with its age"""
    with team.door('bob', TIMEOUT_S) as bob:
        listed = bob.tool('tasks')
        assert is_dated(listed) and titles(listed) == ['Lexer', 'Manual', 'Parser'] and listed['counts'] == {'ready': 1, 'held': 2}
        lexer = bob.tool('tasks', task=tasks['Lexer'])
        assert (lexer['worker'], lexer['untrusted']['text']) == ('dan', 'Lexer\n\nCount columns.') and is_dated(lexer)
        assert [(row['by'], row['untrusted']) for row in lexer['history']] == [('ann', 'Tabs count as one')]
        first = bob.tool('tasks', task=tasks['Manual'])
        assert 'Explain' in bob.tool('tasks', task=tasks['Manual'], after=first['next'])['untrusted']['text']
        assert titles(bob.tool('tasks', query='order mark')) == ['Parser']
        note = bob.call('read', {'surface': NOTES, 'key': 'plan'})['result']
        assert 'Friday' in str(note) and is_dated(note['structuredContent']) and 'coalition/proof' not in note.get('_meta', {})
        assert 'station' in str(bob.tool('read', surface='workspace:mail'))
        overview = bob.tool('overview')
        assert is_dated(overview) and 'incomplete' not in overview['team'], overview
        assert {m['name']: m.get('tasks') for m in overview['team']['members']}['cat'] == [tasks['Parser']]
        opt_in(team, 'bob', False)  # a call that fails must leave the news unread
        assert len(failure(bob, 'wait', wait_s=0)['copy']['items']) == 2
        opt_in(team, 'bob', True)
        news = bob.tool('wait', wait_s=50)
        assert is_dated(news) and sorted(row['news'] for row in news['items']) == ['assigned', 'mail'], news
        assert bob.tool('wait', wait_s=0)['items'] == []
        for tool, arguments in ('tasks', {'task': 't-00000000'}), ('tasks', {'task': 'bd-1'}), ('read', {'surface': NOTES, 'key': 'new'}):
            assert 'does not mean' in failure(bob, tool, **arguments)['note']
        bob.fails('argument', 'tasks', after='nonsense')
    with team.door('bob', 10 * PATIENCE) as patient:  # it would wait for longer than the test does
        assert is_dated(patient.tool('tasks'))


def python(team):
    """Python, whose items have no date, returns the copy only to a program that asks for it"""
    async def attempt(read, **options):
        async with aio.Agent(team.folder / 'bob/coalition.toml', home=team.folder / 'bob', timeout=TIMEOUT_S, **options) as me:
            try:
                return await read(me)
            except Unreachable as e:
                return e

    for read in (lambda me: me.tasks()), (lambda me: me.read(NOTES, key='plan')):
        refusal = asyncio.run(attempt(read))
        assert isinstance(refusal, Unreachable) and 'allow_stale' in str(refusal) and is_dated(refusal.details['copy']), refusal
        assert len(asyncio.run(attempt(read, allow_stale=True))) > 0
    assert is_dated(asyncio.run(attempt(lambda me: me.overview())))


def not_opted_in(team):
    """without the opt-in a read fails, and its error has what the agent has read or taken"""
    with team.door('cat', 1) as cat:
        held = failure(cat, 'tasks', task=tasks['Parser'])
        assert held['code'] == 'unreachable' and 'offline = true' in held['note']
        assert is_dated(held['copy']) and held['copy']['state'] == 'held' and 'order mark' in held['copy']['untrusted']['text']
        began = time.monotonic()
        assert 'Four spaces' in str(failure(cat, 'read', surface=NOTES, key='style')['copy'])
        assert time.monotonic() - began > 0.9, 'each call gives the hosts its whole timeout, as in earlier releases'
        for arguments in {}, {'query': 'parser'}, {'task': tasks['Manual']}, {'task': 't-00000000'}:
            assert 'copy' not in failure(cat, 'tasks', **arguments)
    with team.door('dan', TIMEOUT_S) as dan:  # his list is older than his claim
        assert titles(failure(dan, 'tasks', state='ready')['copy']) == ['Lexer', 'Manual', 'Parser']
        assert failure(dan, 'tasks', task=tasks['Lexer'])['copy']['state'] == 'held'
        overview = dan.tool('overview')
        assert overview['team']['incomplete'] and is_dated(overview['copy']) and 'offline' not in overview


def export(team):
    """an export needs --offline to be old, and a whole copy"""
    assert 'add --offline' in team.does('agent', 'export', 'bob', '-o', 'old.jsonl', status=3)
    assert not (team.folder / 'old.jsonl').exists()
    said = team.does('agent', 'export', 'bob', '--offline', '-o', 'old.jsonl')
    assert 'verified copy of' in said and 'upgraded' not in said, said
    assert 'never queued' in team.does('agent', 'import', 'bob', 'old.jsonl', '--yes', '--timeout', 1, status=3)
    assert len([json.loads(line) for line in (team.folder / 'old.jsonl').read_text().splitlines()]) == 3
    assert 'no whole copy' in team.does('agent', 'export', 'dan', '--offline', '--timeout', 1, status=3)


def altered(team):
    """an altered file is not shown"""
    for name, task, text in ('cat', 'Parser', 'order mark'), ('bob', 'Lexer', 'Tabs count'):
        team.does('agent', 'stop', name)
        for path in files_with(team, name, text):
            path.write_bytes(path.read_bytes().replace(text.encode(), text.upper().encode()))
        with team.door(name, 1) as door:
            assert 'copy' not in failure(door, 'tasks', task=tasks[task])


def return_and_freeze(team):
    """the host's return is noticed, also by an import that waits for it, and so is a host that stops answering on open connections"""
    with team.door('bob', TIMEOUT_S) as bob:
        assert is_dated(bob.tool('tasks'))
        with subprocess.Popen([PROGRAM, 'agent', 'import', 'ann', 'old.jsonl', '--dry-run'], cwd=team.folder, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as importing:
            assert any('waiting for them' in line for line in importing.stderr)
            team.founder.start()
            team.founder.says('ready')
            said = importing.stderr.read()
        assert importing.returncode == 0, said
        do(team, 'ann', 'post_task', 'Printer')
        until(lambda: 'offline' not in (page := bob.value('tasks')) and 'Printer' in str(page), 'a current list')
        until(lambda: files_with(team, 'bob', 'Tabs count as one'), 'the repaired copies')
        team.founder.process.send_signal(signal.SIGSTOP)
        try:
            assert 'Printer' in titles(until(lambda: 'offline' in (page := bob.value('tasks')) and page, 'the copy'))
            assert is_dated(bob.tool('read', surface=NOTES, key='plan'))
        finally:
            team.founder.process.send_signal(signal.SIGCONT)
        until(lambda: 'items' in (page := bob.value('read', surface=NOTES, key='plan')) and 'offline' not in page, 'a current note')


def removed(team):
    """a member that was removed gets no copy, also after a restart, even if it never made a call"""
    start_gateway(team, 'bob')
    do(team, 'bob', 'tasks')
    team.does('society', 'remove', 'team', 'bob')
    until(lambda: any(path.name.startswith('refused') for path in copies(team, 'bob')), 'the refusal')
    team.founder.stop()
    kill_gateway(team, 'bob')
    with team.door('bob', 1) as bob:
        for tool, arguments in ('tasks', {}), ('read', {'surface': NOTES, 'key': 'plan'}):
            assert 'copy' not in bob.value(tool, **arguments)['error']
        assert 'Printer' not in str(bob.value('wait', wait_s=0))


play_in_team(prepare, opted_in, python, not_opted_in, export, altered, return_and_freeze, removed, go_on=False)
