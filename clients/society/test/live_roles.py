#!/usr/bin/env python3
"""The hosts enforce the roles reader and editor: alone, in a fork, and as three.

  live_roles.py PROGRAM
"""
import json
import os
import shutil

from program import run
from tap import PATIENCE, free_port, until
from team_bed import Host, play_in_team

WAIT = '--timeout', PATIENCE


def put(team, name, ticket=None):
    """Without a gateway, so without a mandate."""
    return run('put', f'{name}/memory.organism.toml', name, 'here', '--key', f'{name}/peer.key', '--ticket',
               ticket or f'{name}/tickets/memory.ticket', '-t', PATIENCE, cwd=team.folder)


def is_reader(team, name, ticket=None):
    return 'is a reader' in put(team, name, ticket).err


def set_role(team, name, role, by='team', status=0):
    return team.does('society', 'role', by, name, role, *WAIT, status=status)


def act(gateway, tool, **arguments):
    """The board and the tickets follow a new role after a moment."""
    return until(lambda: 'error' not in (answer := gateway.value(tool, once=os.urandom(8).hex(), **arguments)) and answer, tool)


def refused(gateway, tool, **arguments):
    error = gateway.fails('refused', tool, **arguments)
    assert 'is a reader' in error['what'] and 'society role' in error['next'], (tool, error)


def reader(team):
    """an invited reader reads everything, and is told why it cannot write or invite"""
    team.join('ann')
    team.join('guest', '--role', 'reader')
    for name in 'ann', 'guest':
        (team.folder / name / 'outbox/report').write_text(name)
    with team.door('ann') as ann, team.door('guest') as guest:
        team.task = ann.tool('post_task', text='Write the parser', review=True)['task']
        ann.tool('write', surface='memory:notes', key='style', value='use tabs')
        artifact = ann.tool('attach', path='report', public=True)['artifact']
        ann.tool('say', to='guest', text='welcome')
        assert 'Write the parser' in json.dumps(guest.tool('tasks', query='parser'))
        assert 'use tabs' in json.dumps(guest.tool('read', surface='memory:notes'))
        until(lambda: 'welcome' in json.dumps(guest.tool('wait', wait_s=1)), 'the message')
        guest.tool('fetch', artifact=artifact)
        guest.tool('overview')
        refused(guest, 'post_task', text='Mine')
        refused(guest, 'take_task', task=team.task)
        refused(guest, 'update_task', task=team.task, note='Hello')
        refused(guest, 'write', surface='memory:notes', key='style', value='use spaces')
        refused(guest, 'say', to='ann', text='hello')
        refused(guest, 'hold', names=['README.md'])
        refused(guest, 'attach', path='report', public=True)
        guest.tool('tasks')
    assert is_reader(team, 'guest') and 'write' not in team.does('tickets', 'show', 'guest/tickets/memory.ticket')
    assert '(reader)' in team.does('society', 'members', 'guest')
    assert 'cannot invite' in team.does('society', 'invite', 'guest', '--name', 'guest-2', status=1)
    assert 'reader cannot' in set_role(team, 'guest', 'member', by='guest', status=1)
    assert 'expected reader' in set_role(team, 'guest', 'owner', status=2)
    assert 'society role' in team.does('society', 'invite', 'team', '--name', 'guest', '--extend', '--role', 'member', status=2)


def demotion(team):
    """a new role applies to an open connection, to earlier tickets, to the member's agents and to its next key"""
    team.join('bob')
    team.does('agent', 'join', 'bob', '--name', 'bob-2', *WAIT)
    shutil.copy(team.folder / 'bob/tickets/memory.ticket', team.folder / 'earlier.ticket')
    with team.door('bob') as bob:
        bob.tool('take_task', task=team.task)
        bob.tool('write', surface='memory:notes', key='plan', value='one')
        set_role(team, 'bob', 'reader')
        refused(bob, 'write', surface='memory:notes', key='plan', value='two')
        assert is_reader(team, 'bob', 'earlier.ticket') and is_reader(team, 'bob-2')
        until(lambda: bob.tool('tasks', task=team.task)['state'] == 'ready', "the end of the reader's claim")
    team.does('agent', 'join', 'bob', '--name', 'bob', '--new-key', '-o', 'bob-new', *WAIT)
    with team.door('bob-new') as bob:
        refused(bob, 'write', surface='memory:notes', key='next', value='three')
        set_role(team, 'bob', 'member')
        act(bob, 'write', surface='memory:notes', key='next', value='three')


def editor(team):
    """an editor triages another's task, but neither rewrites nor reviews it, and removes nobody"""
    team.join('ed', '--role', 'editor')
    with team.door('ed') as ed, team.door('bob-new') as bob:
        assert act(ed, 'update_task', task=team.task, priority=0, tags=['urgent'])['changed'] == ['priority', 'tags']
        ed.fails('refused', 'update_task', task=team.task, text='Other work')
        assert ed.tool('review_task', task=team.task, verdict='cancel')['state'] == 'cancelled'
        assert ed.tool('review_task', task=team.task, verdict='redo')['state'] == 'ready'
        act(bob, 'take_task', task=team.task)
        bob.tool('finish_task', task=team.task, result='Done')
        ed.fails('refused', 'review_task', task=team.task, verdict='accept')
    team.does('society', 'remove', 'ed', 'ann', status=1)


def mandate(team):
    """edits have their own rate"""
    assert 'update_task' in (team.folder / 'ann/mandate.toml').read_text()


def fork(team):
    """in a fork a reader stays one, and an editor becomes an ordinary member"""
    assert 'is a reader' in team.does('agent', 'join', team.invite('rita', '--role', 'reader'), '--yes', '--timeout', PATIENCE)
    team.join('lou', '--role', 'reader')
    made = team.ask('society', 'fork', 'team', '--at', f'127.0.0.1:{free_port()}', '-o', 'split')
    with Host(team.folder / 'split') as host:
        host.says('ready:')
        for name in 'lou', 'ed':
            team.does('agent', 'follow', name, made['file'], '--yes', *WAIT)
        assert is_reader(team, 'lou') and put(team, 'ed').status == 0
        with team.door('ed') as ed:
            until(lambda: 'Editor' not in json.dumps(ed.tool('read', surface='board:roles')), "the board's roles")
            ed.fails('refused', 'update_task', task=team.task, priority=4)


def three_hosts(team):
    """three hosts refuse a reader by its key, and tell the board of an editor together"""
    for host in [team.host(name) for name in ('carol', 'dave')]:
        host.says('ready:')
    for folder in 'team', 'carol-host', 'dave-host':
        until(lambda: team.ask('society', 'members', folder)['trust'] == 'majority', 'the trust')
    with team.door('guest') as guest:
        until(lambda: 'error' not in guest.value('tasks'), 'the list')
        refused(guest, 'post_task', text='Mine')
        set_role(team, 'guest', 'editor', by='carol-host')
        act(guest, 'update_task', task=team.task, priority=3)
        set_role(team, 'guest', 'reader', by='dave-host')
        until(lambda: is_reader(team, 'guest'), 'the refusal')


play_in_team(reader, demotion, editor, mandate, fork, three_hosts)
