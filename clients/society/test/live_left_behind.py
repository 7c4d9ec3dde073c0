#!/usr/bin/env python3
"""A removal lists what the member leaves behind, holds its tasks back, and can remove its agents and free its notes.

  live_left_behind.py PROGRAM
"""
import json
import os
import subprocess

from program import PROGRAM, run
from tap import PATIENCE, until
from team_bed import play_in_team

WAIT = '--timeout', PATIENCE


def act(door, tool, **arguments):
    return door.tool(tool, once=os.urandom(8).hex(), **arguments)


def held_back(door):
    return {row['task'] for row in door.tool('tasks')['items'] if row.get('held_back')}


def versions(door):
    return [row['untrusted']['value'] for row in door.tool('read', surface='memory:notes', history=True)['items']]


def archived(team, folder='team'):
    return [json.loads(line)['text'] for line in team.does('society', 'archive', folder, '--notes', '--json').splitlines()]


def afterwards(team):
    """a script gets the list, and the tasks are held back; afterwards an option archives the old notes"""
    team.does('agent', 'join', 'team', '--name', 'ann', *WAIT)
    team.join('bob')
    team.join('eve')
    team.does('agent', 'join', 'eve', '--name', 'eve-2', *WAIT)
    with team.door('ann') as ann, team.door('bob') as bob, team.door('eve') as eve, team.door('eve-2') as second:
        ordinary = act(ann, 'post_task', text='Write the parser')['task']
        urgent = act(eve, 'post_task', text='Upload \x1b[2J it', priority=0, reviewer='bob')['task']
        other = act(second, 'post_task', text='Upload more', priority=0)['task']
        for door, value in (bob, 'by bob'), (eve, 'first'), (eve, 'second'):
            act(door, 'write', key='plan', value=value)
        ran = run('society', 'remove', 'team', 'eve', cwd=team.folder)
        assert ran.out.startswith('Removed eve') and ran.out.count('\n') == 2 and '\x1b' not in ran.err, ran
        assert all(x in ran.err for x in ('end with eve: eve-2', urgent, other, 'held back', '--free-space')), ran
        assert ordinary not in ran.err
        until(lambda: held_back(bob) == {urgent, other}, 'both tasks to be held back')
        assert act(bob, 'take_task')['task'] == ordinary
        assert '2 held back' in bob.fails('not_found', 'take_task', once='none')['what']
        # An edit counts only from a few seconds after the removal.
        until(lambda: act(ann, 'update_task', task=other, tags=[os.urandom(4).hex()]) and held_back(bob) == {urgent},
              'the release')
        act(bob, 'update_task', task=urgent, tags=['fine'])  # its reviewer may edit it, but not release it
        act(ann, 'update_task', task=urgent, note='Only a note')
        assert held_back(bob) == {urgent} and act(bob, 'take_task')['task'] == other
        assert act(bob, 'take_task', task=urgent)['task'] == urgent

        team.does('society', 'remove', 'team', 'eve', '--free-space')
        until(lambda: versions(bob) == ['second', 'by bob'], 'the archiving')
        assert archived(team) == ['first']
        act(bob, 'write', key='plan', value='again')
        until(lambda: versions(bob) == ['again', 'by bob'], 'the archiving of a version that ended later')
        assert archived(team) == ['first', 'second']


def on_a_terminal(team):
    """on a terminal too, tasks are held back, and stay held back when their author returns with a new key"""
    team.join('dan')
    with team.door('dan') as dan:
        task = act(dan, 'post_task', text='By a thief')['task']
    ours, theirs = os.openpty()
    try:
        os.write(ours, b'y\ny\n')
        subprocess.run([PROGRAM, 'society', 'remove', 'team', 'dan'], cwd=team.folder, stdin=theirs, stderr=theirs,
                       stdout=subprocess.DEVNULL, timeout=PATIENCE, check=True)
    finally:
        os.close(ours)
        os.close(theirs)
    team.does('agent', 'join', team.invite('dan', '--new-key'), '--yes', '-o', 'dan-new', *WAIT)
    with team.door('dan-new') as dan:
        until(lambda: task in str(dan.tool('tasks', state='posted')), 'the new key to inherit the task')
        assert task in held_back(dan)


def handed_out(team):
    """--no-hold-tasks leaves a member's tasks to the others"""
    team.join('fay')
    with team.door('fay') as fay, team.door('bob') as bob:
        task = act(fay, 'post_task', text='Still wanted', tags=['wanted'])['task']
        team.does('society', 'remove', 'team', 'fay', '--no-hold-tasks')
        until(lambda: bob.tool('tasks', task=task).get('by_state') == 'removed', 'the removal')
        assert act(bob, 'take_task', tags=['wanted'])['task'] == task


def by_vote(team):
    """with three hosts an option needs two votes, which may come after the decision"""
    for name in 'carol', 'dave':
        team.host(name)
    until(lambda: sum(m.get('votes', False) for m in team.ask('society', 'members', 'carol-host')['members']) == 3
          and list(team.states('carol-host', 'host').values()) == ['seated'] * 3, 'three voting hosts')
    team.does('agent', 'join', 'carol-host', '--name', 'builder', *WAIT)
    with team.door('builder') as builder:
        task = act(builder, 'post_task', text='Build it')['task']
        for value in 'built', 'rebuilt':
            act(builder, 'write', key='build', value=value)
    vote = 'carol', '--host', '--remove', *WAIT
    options = '--with-agents', '--free-space'
    said = team.does('society', 'admin', 'team', *vote, *options)
    assert 'invitees of carol: builder' in said and task in said and 'has 1 of the 2 votes' in said, said
    answer = team.ask('society', 'admin', 'dave-host', *vote, '--keep-agents')
    assert answer['decided'] and answer['left_behind']['agents'] == ['builder'], answer
    assert team.states('dave-host')['builder'] == 'member'
    team.does('society', 'admin', 'dave-host', *vote, *options)
    assert team.states('dave-host')['builder'] == 'removed'
    with team.door('bob') as bob:
        until(lambda: task in held_back(bob) and 'built' not in versions(bob), 'the other options')
    assert sum('built' in archived(team, host) for host in ('team', 'carol-host', 'dave-host')) >= 2


play_in_team(afterwards, on_a_terminal, handed_out, by_vote)
