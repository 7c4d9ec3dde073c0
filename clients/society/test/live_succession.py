#!/usr/bin/env python3
"""A society outlives its founder, and then every other host and admin that it began with.

  live_succession.py PROGRAM
"""
import os
import pathlib
import sys
import tempfile

from clocks import DAY, set_clock
from program import run
from service_bed import shifted_clock
from tap import PATIENCE, play, until
from team_bed import Team

HOSTS = {}  # the running ones
WAIT = '--timeout', PATIENCE


def act(gateway, tool, **arguments):
    """A call during a change of leader may fail, so it is repeated under one idempotency key."""
    once = {} if tool == 'tasks' else {'once': os.urandom(8).hex()}
    return until(lambda: 'error' not in (answer := gateway.value(tool, **once, **arguments)) and answer, tool)


def settled(team, *names):
    def voters(host):
        return {m['name'] for m in team.ask('society', 'members', host.folder)['members'] if m.get('votes')}
    for host in HOSTS.values():
        until(lambda: voters(host) == set(names), f'the votes of {names} at {host.folder.name}')


def board_admins(team):
    with team.door('bob') as bob:
        return len(bob.tool('read', surface='board:admins')['items'])


def serves(team, admin, guest):
    """The admin invites a guest, who reads the first task and claims it. Removing the guest frees the task."""
    team.does('society', 'invite', admin, '--name', guest)
    team.does('agent', 'join', '--no-offline', f'{guest}.invite', '--yes', '--expect', team.fingerprint, *WAIT)
    with team.door(guest) as gateway, team.door('bob') as bob:
        assert 'The first task' in str(act(gateway, 'take_task', task=team.first))
        until(lambda: guest in str(bob.value('read', surface='names:names')), 'the name')
        team.does('society', 'remove', admin, guest, *WAIT)
        until(lambda: gateway.value('tasks').get('error', {}).get('code') == 'refused', 'the refusal')
        until(lambda: act(bob, 'tasks', task=team.first)['state'] == 'ready', 'the end of the claim')


def replace(team, old, new):
    """`old` is dead, or is stopped once it has lost its seat."""
    first, second = stay = [name for name in HOSTS if name != old]
    HOSTS[new] = team.host(new, by=f'{first}-host')
    HOSTS[second].says(f'proposes that {new} gets a seat')
    assert team.ask('society', 'add-host', f'{second}-host', '--name', new)['decided']
    HOSTS[new].says('ready:')
    settled(team, old, new, *stay)
    said = [team.does('host', 'remove', f'{name}-host', old, *WAIT) for name in (*stay, new)]
    assert ['Decided' in text for text in said] == [False, False, True], said
    leaving = HOSTS.pop(old, None)
    settled(team, new, *stay)
    if leaving:
        leaving.stop()
    serves(team, f'{new}-host', f'guest-of-{new}')


def three(team):
    """with three hosts one may fail"""
    team.join('bob', '--days', 0)
    team.does('agent', 'join', '--no-offline', 'team', '--name', 'founders-own', *WAIT)
    HOSTS.update({name: team.host(name) for name in ('carol', 'dave')})
    settled(team, 'founder', 'carol', 'dave')
    until(lambda: team.ask('society', 'members', 'team')['may_fail'] == 1, 'three answers')
    with team.door('bob') as bob:
        team.first = act(bob, 'post_task', text='The first task')['task']
        until(lambda: team.ask('society', 'members', 'bob')['trust'] == 'majority', "bob's new files")


def founder_dies(team):
    """the other two invite and remove without the founder"""
    team.founder.kill()
    said = team.does('society', 'members', 'carol-host')
    assert '(no answer)' in said and '2 of 3. None of them may fail' in said, said
    serves(team, 'carol-host', 'guest-of-carol')


def founder_replaced(team):
    """the dead founder is replaced, and its keys can do nothing"""
    assert board_admins(team) == 2  # the founder's own agent and the operator
    replace(team, 'founder', 'erin')
    until(lambda: board_admins(team) == 0, "the end of the founder's own agent as an admin")
    for key in 'team/operator.key', 'team/node.key':
        assert 'ended' in team.does('board', 'list', 'erin-host/coalition.toml', 'board', '--key', key, *WAIT, status=1)
        assert 'ended' in team.does('workspace', 'evict', 'erin-host/coalition.toml', '1' * 64, '--key', key, *WAIT, status=1)
        assert 'no longer an admin' in team.does('tickets', 'revoke', 'team/coalition.toml', '--jti', '1' * 32, '--key', key, *WAIT, status=1)
    ran = run('committee', 'erin-host/coalition.toml', '--component', 'board', '--check', '--key', 'team/operator.key', cwd=team.folder)
    assert 'only the operator or a member' in ran.out + ran.err, ran


def admins(team):
    """a majority gives and takes the role of admin, also on the board"""
    def vote(*words):
        assert [team.ask('society', 'admin', host, *words)['decided'] for host in ('dave-host', 'erin-host')] == [False, True]

    assert 'voting host' in team.does('society', 'admin', 'bob', 'bob', status=1)
    vote('bob')
    until(lambda: board_admins(team) == 1, 'an admin on the board')
    serves(team, 'bob', 'guest-of-bob')
    vote('bob', '--remove')
    until(lambda: board_admins(team) == 0, 'no admin on the board')
    team.does('agent', 'join', '--no-offline', 'carol-host', '--name', 'carols-own', *WAIT)
    until(lambda: board_admins(team) == 1, "carol's own agent as an admin")
    vote('carol', '--host', '--remove')
    until(lambda: board_admins(team) == 0, 'its end as an admin')
    assert 'admin' in team.does('society', 'remove', 'carol-host', 'bob', status=1)


def others_replaced(team):
    """so are the other two hosts, while they run"""
    replace(team, 'carol', 'frank')
    replace(team, 'dave', 'grace')


def hundred_days(team):
    """all hosts are off for 100 days, and only a majority returns"""
    for host in HOSTS.values():
        host.stop()
    set_clock(os.environ['CLOCK_SHIFT'], 100 * DAY)
    for name in 'frank', 'grace':
        HOSTS[name].start()
    for name in 'frank', 'grace':
        HOSTS[name].says('ready:')
    serves(team, 'grace-host', 'guest-of-day-100')


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    os.environ.update(shifted_clock(f'{folder}/clock', 0))
    society = Team(pathlib.Path(folder))
    with society.stack:
        society.founder.says('ready')
        failed = play([three, founder_dies, founder_replaced, admins, others_replaced, hundred_days], society, go_on=False)
        for name, host in HOSTS.items() if failed else ():
            print(name, host.log.read_text()[-2500:], file=sys.stderr)
sys.exit(1 if failed else 0)
