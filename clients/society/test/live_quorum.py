#!/usr/bin/env python3
"""The owners of a society's hosts raise its quorum, and a fifth host then keeps one from forking.

  live_quorum.py PROGRAM
"""
import json

from program import run
from tap import until
from team_bed import play_in_team

HOSTS = {}


def numbers(team):
    said = json.loads(run('society', 'members', 'team', '--json', cwd=team.folder).out)
    return said['quorum'], said['to_fork'], said['may_fail']


def raised(team):
    nodes = json.loads(run('status', 'team/coalition.toml', '--json', cwd=team.folder).out)['nodes']
    return {'raised' in c['trust'] for node in nodes for c in node.get('components', [])}


def four(team):
    """an invitation to a fifth host warns, and names the remedy"""
    team.join('bob')
    for quorum in 'two-thirds', 'majority':  # the founder withdraws before anything can be signed
        team.does('society', 'quorum', 'team', quorum)
    HOSTS.update({name: team.host(name) for name in ('carol', 'dave')})
    team.founder.says('has taken trust')
    HOSTS['erin'] = team.host('erin')
    HOSTS['carol'].says('proposes that erin gets a seat')
    team.does('society', 'add-host', 'carol-host', '--name', 'erin')
    until(lambda: numbers(team) == (3, 2, 1), 'four hosts')
    said = run('society', 'add-host', 'team', '--name', 'nobody', cwd=team.folder).err
    assert '1 of the 5 members can fork' in said and 'society quorum DIR two-thirds' in said, said
    assert 'earlier invitation' not in said, said


def invited_twice(team):
    """an owner who agrees before the host has joined replaces its invitation, and is told so"""
    until(lambda: 'nobody' in team.does('society', 'members', 'carol-host'), 'the invitation')
    said = run('society', 'add-host', 'carol-host', '--name', 'nobody', '-o', 'again.invite', cwd=team.folder).err
    assert 'the earlier invitation for nobody no longer works' in said, said


def five(team):
    """two owners of five raise nothing"""
    assert 'only hosts' in team.does('society', 'quorum', 'bob', 'two-thirds', status=1)
    for folder in 'carol-host', 'dave-host':
        team.does('society', 'quorum', folder, 'two-thirds')
    HOSTS['fay'] = team.host('fay')
    for name in 'carol', 'dave':
        HOSTS[name].says('proposes that fay gets a seat')
        said = run('society', 'add-host', f'{name}-host', '--name', 'fay', cwd=team.folder).err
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


play_in_team(four, invited_twice, five, consent, go_on=False)
