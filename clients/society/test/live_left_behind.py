#!/usr/bin/env python3
"""A removal lists what the member leaves behind, holds its tasks back, and can remove its agents and free its notes.

  live_left_behind.py PROGRAM
"""
import contextlib
import json
import os
import subprocess

from program import PROGRAM, run
from tap import PATIENCE, until
from team_bed import play_in_team

WAIT = '--timeout', PATIENCE
TRACE = '{"text":"An early trace","index":1}\n'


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
    team.does('agent', 'join', '--no-offline', 'team', '--name', 'ann', *WAIT)
    team.join('bob')
    team.join('eve')
    team.does('agent', 'join', '--no-offline', 'eve', '--name', 'eve-2', *WAIT)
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

        team.does('society', 'remove', 'team', 'eve', '--hold-tasks', '--free-space')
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


def left(team):
    """the tasks of a member who leaves are handed out, until an admin removes it"""
    team.join('gus')
    with team.door('gus') as gus:
        task = act(gus, 'post_task', text='Left behind')['task']
    team.does('agent', 'leave', 'gus', *WAIT)
    with team.door('bob') as bob:
        until(lambda: bob.tool('tasks', task=task).get('by_state') == 'left', 'the departure')
        assert task not in held_back(bob)
        team.does('society', 'remove', 'team', 'gus')
        until(lambda: task in held_back(bob), 'the task to be held back')


def by_vote(team):
    """with three hosts an option needs two votes, which may come after the decision"""
    (team.folder / 'team/archive/traces').mkdir()
    (team.folder / f'team/archive/traces/{1:012}.jsonl').write_text(TRACE)
    team.hosts = {name: team.host(name) for name in ('carol', 'dave')}
    until(lambda: sum(m.get('votes', False) for m in team.ask('society', 'members', 'carol-host')['members']) == 3
          and list(team.states('carol-host', 'host').values()) == ['seated'] * 3, 'three voting hosts')
    team.does('agent', 'join', '--no-offline', 'carol-host', '--name', 'builder', *WAIT)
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


def edit(team, host, pattern, text):
    [path] = [x for x in (team.folder / host / 'archive').glob(pattern) if text in x.read_text()]
    (team.folder / 'edited').write_text(''.join(line for line in path.read_text().splitlines(True) if text not in line))
    (team.folder / 'edited').rename(path)


def has(team, host, text):
    def contains(path):
        with contextlib.suppress(FileNotFoundError):
            return text.encode() in path.read_bytes()
    return any(contains(x) for part in ('archive/*notes/*', 'state/files/*/*') for x in (team.folder / host).glob(part))


def later_hosts(team):
    """later hosts get the earlier notes and traces; one host can neither pass off nor erase a note, and a quorum can erase one"""
    for host in 'carol-host', 'dave-host':
        until(lambda host=host: {'first', 'second', 'built'} <= set(archived(team, host)), 'the earlier notes')
        until(lambda host=host: [x.read_text() for x in team.folder.glob(f'{host}/archive/stated-traces/*.jsonl')] == [TRACE], 'the traces')
        assert archived(team, host).count('built') == 1
    edit(team, 'team', 'notes/*.jsonl', '"first"')
    planted = team.folder / 'dave-host/archive/notes/1-0.jsonl'
    planted.parent.mkdir(exist_ok=True)
    planted.write_text('no JSON\n{"key":"plan","by":"bob","text":"planted","stated_by":"carol"}\n')
    until(lambda: 'planted' in archived(team, 'carol-host'), 'the statement')
    assert '(not certified: stated by host dave) Note plan by bob:\nplanted' in team.does('society', 'archive', 'carol-host', '--notes')
    assert 'first' in archived(team, 'carol-host')

    team.hosts['dave'].stop()
    until(lambda: 'planted' in archived(team), "the founder's copy")
    for host in 'team', 'carol-host':
        edit(team, host, 'stated-notes/*.jsonl', 'planted')
    until(lambda: not has(team, 'team', 'planted') and not has(team, 'carol-host', 'planted'), 'the erasure')
    team.hosts['dave'].start()
    until(lambda: planted.read_text() == 'no JSON\n', 'the erasure on the host that was off')
    assert 'first' in archived(team, 'carol-host')


play_in_team(afterwards, on_a_terminal, handed_out, left, by_vote, later_hosts)
