#!/usr/bin/env python3
"""A name passes to another key only with consent, in a society that grows to three hosts.

  live_names.py PROGRAM
"""
from program import run
from tap import PATIENCE, until
from team_bed import play_in_team

HOSTS = {}
WAIT = '--timeout', PATIENCE


def join(team, file, home, status=0):
    return team.does('agent', 'join', file, '--yes', '-o', home, *WAIT, status=status)


def awaited(team, folder):
    return team.ask('society', 'members', folder).get('approvals', [])


def second_host(team):
    """the founder replaces a key alone, and a second host needs the founder's vote"""
    team.join('bob')
    join(team, team.invite('bob', '--new-key', *WAIT), 'bob2')
    HOSTS['carol'] = team.host('carol')
    HOSTS['carol'].says('ready:')
    assert "is a host's" in team.does('agent', 'join', 'bob2', '--name', 'Carol', *WAIT, status=1)
    until(lambda: 'bob' in team.states('carol-host'), 'the member list')
    said = team.does('society', 'invite', 'carol-host', '--name', 'bob', '--new-key', '-o', 'second.invite', *WAIT)
    assert 'coalition society approve DIR bob' in said and '?' not in said, said
    assert 'has 0, needs 1' in join(team, 'second.invite', 'bob3', status=1)
    team.founder.says('The host carol proposes that a new key gets the name bob')
    assert team.ask('society', 'approve', 'team', 'bob', awaited(team, 'team')[0]['code'], *WAIT)['decided']
    join(team, 'second.invite', 'bob3')


def map_of_names(team):
    """the hosts correct what the operator writes under a member's name, in any spelling"""
    keys = {m['name']: m['peer'] for m in team.ask('society', 'members', 'team')['members']}
    target = 'team/coalition.toml', '--component', 'names', '--map', 'names', '--key', 'team/operator.key', '-t', PATIENCE
    for name in 'bob', 'BOB':
        team.does('put', *target, name, keys['carol'])
        until(lambda name=name: keys['bob'] in team.does('get', *target, name), f'the correction of {name}')


def majority(team):
    """with three hosts, one admin gets a former member's name only with a second host's vote"""
    HOSTS['dave'] = team.host('dave')
    until(lambda: team.ask('society', 'members', 'dave-host')['trust'] == 'majority'
          and set(team.states('team', 'host').values()) == {'seated'}, 'three hosts')
    team.does('society', 'remove', 'team', 'bob', *WAIT)
    code = team.ask('society', 'invite', 'team', '--name', 'BOB', '-o', 'third.invite', *WAIT)['approval_code']
    assert 'has 1, needs 2 of 3' in join(team, 'third.invite', 'bob4', status=1)
    until(lambda: f'society approve dave-host bob {code}' in team.does('society', 'members', 'dave-host'), 'the proposal')
    assert 'with that code' in team.does('society', 'approve', 'dave-host', 'bob', '0' * 16, status=1)
    assert 'Decided' in team.does('society', 'approve', 'dave-host', 'bob', code, *WAIT)
    join(team, 'third.invite', 'bob4')


def own_agent(team):
    """a host's own agent keeps the votes when `agent join` is repeated, and its rights with a new key"""
    team.does('society', 'remove', 'team', 'bob', *WAIT)
    until(lambda: team.states('carol-host')['bob'] == 'removed', 'the removal')
    own = 'agent', 'join', 'carol-host', '--name', 'bob', '-o', 'bob5', *WAIT
    assert 'coalition society approve' in team.does(*own, status=1)
    team.does('society', 'approve', 'team', 'bob', awaited(team, 'carol-host')[0]['code'], *WAIT)
    team.does(*own)
    team.does('agent', 'join', 'bob5', '--name', 'bob', '--new-key', '-o', 'bob6', *WAIT)
    assert awaited(team, 'bob6') == []
    team.join('erin')
    task = team.ask('agent', 'do', 'erin', 'post_task', 'One', *WAIT)['task']
    until(lambda: run('agent', 'do', 'bob6', 'review_task', task, 'cancel', cwd=team.folder).status == 0, 'cancelling')


play_in_team(second_host, map_of_names, majority, own_agent, go_on=False)
