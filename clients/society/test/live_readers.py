#!/usr/bin/env python3
"""Commands, Python, a running gateway and a read replica, when the founder goes back to a backup and is then lost.

  live_readers.py PROGRAM
"""
import os
import re
import shutil

from door_bed import Child
from program import PROGRAM, run
from tap import PATIENCE, free_port, until
from team_bed import Host, play_in_team

import coalition

WAIT = '--timeout', PATIENCE
BRIEFLY = '--timeout', 1
HOSTS = {}


def become(team, user):
    """Each user has a store of rosters of its own."""
    (team.folder / 'homes' / user).mkdir(parents=True, exist_ok=True)
    os.environ['HOME'] = str(team.folder / 'homes' / user)


def write(team, agent, text):
    credentials = '--key', f'{agent}/peer.key', *WAIT
    until(lambda: run('put', agent, '-c', 'memory', 'plan', text, *credentials, cwd=team.folder).status == 0, 'the note')
    team.does('board', 'post', agent, 'board', '--body', text, *credentials)


def commands_show(team, agent, *timeout):
    credentials = '--key', f'{agent}/peer.key', '--ticket', f'{agent}/tickets/memory.ticket'
    return [run(*words, *timeout, cwd=team.folder).out for words in (
        ('get', agent, '-c', 'memory', 'plan', '--stale'), ('get', f'{agent}/memory.organism.toml', 'plan', '--stale', *credentials),
        ('board', 'list', agent, 'board', '--key', f'{agent}/peer.key'))]


def python_shows(team, name, timeout):
    home = team.folder / name
    with coalition.Agent(key=coalition.read_key(home / 'peer.key'), tickets=[(home / 'tickets/memory.ticket').read_bytes()]) as agent:
        try:
            return agent.bind_file(home / 'coalition.toml', 'memory').open('notes', timeout)['plan']
        except coalition.MosaikError:
            return ''


def three_hosts(team):
    """`add-host` names the member that has not renewed since the hosts changed, and only that one"""
    become(team, 'owners')
    for name in 'bob', 'idle':
        team.join(name)
    team.founder.stop()
    shutil.copytree(team.folder / 'team', team.folder / 'copy')
    team.founder.start()
    HOSTS.update({name: team.host(name) for name in ('carol', 'dave')})
    for folder in 'team', 'carol-host', 'dave-host':
        until(lambda: team.ask('society', 'members', folder)['trust'] == 'majority', 'the trust')
    until(lambda: team.ask('society', 'members', 'bob')['trust'] == 'majority', "bob's renewal")
    team.does('society', 'address', 'bob', '--follow', team.ask('society', 'address', 'carol-host')['line'], *WAIT)
    write(team, 'bob', 'True history')
    add_host = 'society', 'add-host', 'carol-host', '--name', 'dave'
    said = until(lambda: 'mislead them: idle\n' in (text := team.does(*add_host)) and text, 'the name')
    team.line = re.search(r'society address YOUR_DIRECTORY --follow (\S+)', said)[1]


def only_the_copy(team):
    """the founder's copy misleads the idle member"""
    for host in team.founder, *HOSTS.values():
        host.stop()
    team.copy = team.stack.enter_context(Host(team.folder / 'copy'))
    team.copy.says('ready')
    become(team, 'idle')
    for _ in range(2):
        write(team, 'idle', 'False history')
    assert all('False history' in text for text in commands_show(team, 'idle', *WAIT))
    assert python_shows(team, 'idle', PATIENCE) == 'False history'


def commands(team):
    """it does not mislead `get`, `board` or `status` in a directory that has seen the later hosts"""
    become(team, 'bob')
    assert not any('False history' in text for text in commands_show(team, 'bob', *BRIEFLY))
    assert run('status', 'bob/coalition.toml', *BRIEFLY, cwd=team.folder).status != 0


def python(team):
    """nor Python"""
    become(team, 'bob')
    assert python_shows(team, 'bob', 1) == ''


def gateway(team):
    """a misled gateway changes to the true history once its owner runs the line of `add-host`"""
    become(team, 'idle')
    with team.door('idle') as door:
        until(lambda: 'False history' in str(door.value('tasks')), 'the false history')
        for host in HOSTS.values():
            host.start()
        for host in HOSTS.values():
            host.says('ready:')
        team.does('society', 'address', 'idle', '--follow', team.line, *WAIT)
        until(lambda: 'True history' in (shown := str(door.value('tasks'))) and 'False history' not in shown, 'the true history')
    become(team, 'bob')
    assert all('True history' in text for text in commands_show(team, 'bob', *WAIT))
    team.copy.kill()
    until(lambda: 'not renewed' not in team.does('society', 'members', 'carol-host'), 'no member to be behind')


def damaged_roster(team):
    """a damaged roster.json stops no command"""
    shutil.copytree(team.folder / 'bob', team.folder / 'damaged')
    (team.folder / 'damaged/roster.json').write_text('{"roster":')
    said = team.does('get', 'damaged', '-c', 'memory', 'plan', *WAIT)
    assert 'True history' in said and 'roster.json' in said, said


def join(team, name, by, *options):
    team.does('society', 'invite', by, '--name', name, *WAIT)
    team.does('agent', 'join', f'{name}.invite', '-o', name, '--yes', *options, *WAIT)


def replica(team):
    """without the founder, a replica keeps its key, serves a new member, and refuses a removed one and a stranger"""
    def read(name):
        return run('get', name, '-c', 'memory', 'plan', '--through', f'{peer}@127.0.0.1:{port}', *WAIT, cwd=team.folder)

    become(team, 'owners')
    for folder in 'carol-host', 'dave-host':
        team.does('society', 'admin', folder, 'founder', '--host', '--remove', *WAIT)
    peer, port = team.ask('key', 'new', 'replica.key')['peer'], free_port()
    join(team, 'mirror', 'carol-host', '--keep-key', 'replica.key')
    (team.folder / 'replica.toml').write_text(
        f'key = "replica.key"\ndir = "replica"\nlisten = "127.0.0.1:{port}"\n'
        'coalition = "mirror/coalition.toml"\ncomponents = [{ file = "mirror/memory.organism.toml", replica = true }]\n')
    with Child(PROGRAM, 'host', 'start', '--unsupervised', team.folder / 'replica.toml'):
        join(team, 'newcomer', 'dave-host')
        become(team, 'newcomer')
        until(lambda: 'True history' in read('newcomer').out, 'the replica to serve the newcomer')
        assert 'True history' in read('bob').out
        team.does('society', 'remove', 'carol-host', 'bob', *WAIT)
        until(lambda: 'the membership has ended' in read('bob').err, 'the replica to refuse bob')
        ran = run('get', 'newcomer/memory.organism.toml', 'plan', '--through', f'{peer}@127.0.0.1:{port}', *WAIT, cwd=team.folder)
        assert ran.status == 1 and 'not a member' in ran.err, ran
    record = next(m for m in team.ask('society', 'members', 'carol-host')['members'] if m['name'] == 'mirror')
    assert record['role'] == 'agent' and not record.get('admin') and not record.get('votes'), record


play_in_team(three_hosts, only_the_copy, commands, python, gateway, damaged_roster, replica, go_on=False)
