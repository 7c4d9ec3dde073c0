#!/usr/bin/env python3
"""A society's fifth host raises its quorum, unless the owners have declined that. They can still raise it later.

  live_quorum.py PROGRAM
"""
import json

from program import run
from tap import until
from team_bed import play_in_team, running_team

HOSTS = {}


def numbers(team):
    said = json.loads(run('society', 'members', 'team', '--json', cwd=team.folder).out)
    return said['quorum'], said['to_fork'], said['may_fail']


def raised(team):
    nodes = json.loads(run('status', 'team/coalition.toml', '--json', cwd=team.folder).out)['nodes']
    return {'raised' in c['trust'] for node in nodes for c in node.get('components', [])}


def seat(team, name, *voters):
    """Returns the notes that the last voter got."""
    HOSTS[name], said = team.host(name), ''
    for voter in voters:
        HOSTS[voter].says(f'proposes that {name} gets a seat')
        ran = run('society', 'add-host', f'{voter}-host', '--name', name, cwd=team.folder)
        assert ran.status == 0, ran
        said = ran.err
    return said


def seat_four(team):
    seat(team, 'carol')
    seat(team, 'dave')
    team.founder.says('has taken trust')
    seat(team, 'erin', 'carol')
    until(lambda: numbers(team) == (3, 2, 1), 'four hosts')


def unasked(_):
    """a fifth host raises the quorum of every committee, and nobody is asked"""
    with running_team() as team:
        seat_four(team)
        assert raised(team) == {False}, raised(team)
        said = seat(team, 'fay', 'carol', 'dave')
        assert 'two thirds of the hosts must sign' in said and 'can fork' not in said, said
        until(lambda: raised(team) == {True}, 'the raise')
        until(lambda: numbers(team) == (4, 3, 1), 'five hosts')


def four(team):
    """an owner who has declined the raise is warned of a fifth host"""
    team.join('bob')
    for quorum in 'two-thirds', 'majority':  # the founder withdraws before anything can be signed
        team.does('society', 'quorum', 'team', quorum)
    seat_four(team)
    said = run('society', 'add-host', 'team', '--name', 'nobody', cwd=team.folder).err
    assert '1 of the 5 members can fork' in said and 'two thirds' not in said, said
    assert 'earlier invitation' not in said, said


def invited_twice(team):
    """an owner who agrees before the host has joined replaces its invitation, and is told so"""
    until(lambda: 'nobody' in team.does('society', 'members', 'carol-host'), 'the invitation')
    said = run('society', 'add-host', 'carol-host', '--name', 'nobody', '-o', 'again.invite', cwd=team.folder).err
    assert 'the earlier invitation for nobody no longer works' in said, said


def five(team):
    """two of four owners decline the raise, so the other two and a fifth host raise nothing"""
    assert 'only hosts' in team.does('society', 'quorum', 'bob', 'two-thirds', status=1)
    for folder in 'carol-host', 'dave-host':
        team.does('society', 'quorum', folder, 'two-thirds')
    team.does('society', 'quorum', 'erin-host', 'majority')
    said = seat(team, 'fay', 'erin', 'carol')  # carol agrees to the raise, but is promised none
    assert 'only 2 say that they would sign' in said and 'must sign' not in said, said
    assert '1 of the 5 members can fork' in said, said
    until(lambda: numbers(team) == (3, 1, 2), 'five hosts')
    assert raised(team) == {False}, raised(team)


def consent(team):
    """a third raises the quorum of every committee; agents work and join as before"""
    assert '3 of the 5 hosts' in team.does('society', 'quorum', 'erin-host', 'two-thirds')
    until(lambda: raised(team) == {True}, 'the raise')
    until(lambda: numbers(team) == (4, 3, 1), 'the new numbers')
    assert 'permanent' in team.does('society', 'quorum', 'team', 'majority', status=1)
    HOSTS['dave'].stop()
    team.join('late')
    for name in 'bob', 'late':
        with team.door(name) as door:
            until(lambda door=door, name=name: 'error' not in door.value('post_task', once=name, text=name), 'a task')


play_in_team(unasked, four, invited_twice, five, consent, go_on=False)
