#!/usr/bin/env python3
"""A secret in messages and shared notes is erased from three hosts and four gateways.

  live_erase_posts.py PROGRAM
"""
import functools
import json
import pathlib
import subprocess
import sys
import tempfile

from erase_bed import await_no_leaks, do, find_leaks
from program import PROGRAM
from tap import PATIENCE, play, until
from team_bed import Team

SECRET = 'sk-live-7f3a9c51d2e8b604'
HOSTS = {}
leaks = functools.partial(find_leaks, [SECRET.encode()])
await_clean = functools.partial(await_no_leaks, [SECRET.encode()])


def erase(team, name, *words, status=0):
    ran = subprocess.run([PROGRAM, 'agent', 'erase', name, '--yes', '--timeout', str(PATIENCE), *map(str, words)],
                         input=SECRET, text=True, capture_output=True, cwd=team.folder, timeout=3 * PATIENCE)
    assert ran.returncode == status and SECRET not in ran.stdout + ran.stderr, ran
    return ran.stdout + ran.stderr


def read_all(team, name, surface):
    page, items = {'more': True, 'next': f'{surface}#0~00000000'}, []
    while page['more']:
        page = do(team, name, 'read', surface, '--after', page['next'])
        items += page['items']
    return items


def society(team):
    """three hosts, an admin's agent and three guests"""
    team.does('agent', 'join', 'team', '--name', 'ann', '--yes', '--timeout', PATIENCE)
    for name in 'carol', 'dave':
        HOSTS[name] = team.host(name)
        HOSTS[name].says('ready:')
    until(lambda: team.ask('society', 'members', 'team')['may_fail'] == 1, 'three votes')
    for name in 'bob', 'eve', 'zoe':
        team.join(name)
    for name in 'ann', 'bob', 'eve', 'zoe':
        until(lambda name=name: team.ask('society', 'members', name)['trust'] == 'majority', 'the new files')
        team.does('agent', 'run', name, '--background')


def pasted(team):
    """it is in an archived message, two new ones, two versions of a note and the key of another"""
    team.first = do(team, 'bob', 'say', 'Hello')
    team.old = do(team, 'bob', 'say', f'Use {SECRET}')
    for i in range(3):
        do(team, 'eve', 'say', f'{i} ' + 'x' * 3000)
    until(lambda: all(any('/archive/mail/' in path for path in leaks(team, host))
                      for host in ('team', 'carol-host', 'dave-host')), 'archived mail')
    do(team, 'eve', 'say', f'Bob said {SECRET}')
    do(team, 'bob', 'say', f'Again {SECRET}', '--to', 'eve')
    do(team, 'bob', 'write', 'plan', '--value', f'Old {SECRET}')
    do(team, 'bob', 'write', 'plan', '--value', f'Keep {SECRET} this'.ljust(7990, '.') + SECRET)  # across two pages of the history
    do(team, 'eve', 'write', SECRET, '--value', 'a value')
    do(team, 'eve', 'write', 'other', '--value', 'private words')
    for name in 'eve', 'zoe':
        assert SECRET in json.dumps([read_all(team, name, 'workspace:mail'), do(team, name, 'read', 'memory:notes')])
    team.does('agent', 'stop', 'zoe')
    assert leaks(team, 'zoe') and any('/state/files/' in path for path in leaks(team, 'dave-host'))


def erased(team):
    """a guest erases what it wrote, and an admin the rest"""
    HOSTS['dave'].stop()
    assert 'author and admins' in erase(team, 'eve', '--message', 2, status=1)
    assert 'author and admins' in erase(team, 'bob', '--note', 'other', status=1)
    erase(team, 'bob', '--message', 99, status=1)
    erase(team, 'bob', '--message', 1, '--note', 'plan', status=2)
    said = erase(team, 'bob', '--containing', status=1)
    assert 'Erased 4 texts' in said and '2 texts could not be erased' in said, said
    assert 'Erased 2 texts' in erase(team, 'ann', '--containing')
    assert 'No text contains it' in erase(team, 'eve', '--containing')
    assert 'Erased 1 text' in erase(team, 'eve', '--note', 'other')


def recorded(team):
    """readers get the other messages and notes, and who erased what"""
    team.join('new')
    for name in 'eve', 'new':
        mail = json.dumps(read_all(team, name, 'workspace:mail'))
        assert SECRET not in mail and all(f'Message {i} was erased' in mail for i in (2, 6, 7)), mail
        do(team, name, 'verify', team.first['mail'])
        assert 'was erased' in team.does('agent', 'do', name, 'verify', team.old['mail'], status=1)
    assert json.dumps(read_all(team, 'new', 'workspace:erasures')).count('"Message"') == 3
    assert 'Keep [erased] this' in json.dumps(do(team, 'new', 'read', 'memory:notes', '--key', 'plan'))
    for key, by in ('other', 'eve'), ('[erased]', 'ann'):
        [row] = do(team, 'new', 'read', 'memory:notes', '--history', '--key', key)['items']
        assert (row['author'], row['erased_by'], row['untrusted']['value']) == ('eve', by, '[erased]'), row
    do(team, 'bob', 'say', 'Still here', '--to', 'new')
    until(lambda: 'Still here' in json.dumps(do(team, 'new', 'wait')), 'the next message')


def gone(team):
    """it leaves every file of the hosts and gateways, also of those that were off"""
    await_clean(team, 'team', 'carol-host', 'ann', 'bob', 'eve', 'new')
    assert 'Hello' in ''.join(path.read_text() for path in (team.folder / 'team/archive/mail').iterdir())
    assert leaks(team, 'dave-host')
    HOSTS['dave'].start()
    team.does('agent', 'run', 'zoe', '--background')
    await_clean(team, 'dave-host', 'zoe')
    until(lambda: '"pending":false' in (status := json.dumps(team.ask('status', 'team'), separators=(',', ':')))
          and '"pending":true' not in status, 'the status')


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    small = Team(pathlib.Path(folder), workspace='mail_kib = 64\n')
    with small.stack:
        small.founder.says('ready')
        failed = play([society, pasted, erased, recorded, gone], small, go_on=False)
sys.exit(1 if failed else 0)
