#!/usr/bin/env python3
"""A copy of the founder's directory from the one-host time runs at the founder's old address.

  live_former_founder.py PROGRAM
"""
import os
import shutil

from tap import PATIENCE, until
from team_bed import Host, play_in_team

WAIT = '--timeout', PATIENCE
HOSTS = {}


def post(team, agent, text):
    once = os.urandom(8).hex()
    with team.door(agent) as gateway:
        until(lambda: 'error' not in gateway.value('post_task', once=once, text=text), 'the task')
        until(lambda: 'error' not in gateway.value('say', once=once + 'm', text=text), 'the message')
    team.does('agent', 'stop', agent)


def seated(team, folder, *names):
    until(lambda: {m['name'] for m in team.ask('society', 'members', folder)['members'] if m.get('votes')} == set(names), 'the seats')


def renew(team, agent):
    """The agent learns the hosts. Its gateway has read nothing from them."""
    def knows():
        team.does('agent', 'join', '--no-offline', f'{agent}.invite', '--yes', *WAIT)
        return (team.folder / agent / 'roster.json').exists()
    until(knows, 'the roster')


def views(gateway):
    return [str(gateway.value('tasks')), str(gateway.value('read', surface='workspace:mail'))]


def sees_nothing(team, agent):
    with team.door(agent, timeout=2) as gateway:
        shown = views(gateway)
    team.does('agent', 'stop', agent)
    assert not any('False history' in view for view in shown), (agent, shown)


def sees_the_truth(team, agent):
    with team.door(agent) as gateway:
        def is_true():
            shown = views(gateway)
            assert not any('False history' in view for view in shown), (agent, shown)
            return all('True history' in view for view in shown)
        until(is_true, f'the true history for {agent}')


def succession(team):
    """three other hosts take over, and the copy begins another history"""
    for name in 'fresh', 'offline', 'misled', 'late', 'puppet':
        team.join(name)
    post(team, 'offline', 'Common history')
    team.founder.stop()
    shutil.copytree(team.folder / 'team', team.folder / 'copy')
    with Host(team.folder / 'copy') as copy:
        copy.says('ready')
        for agent in 'puppet', 'misled':
            post(team, agent, 'False history')
    team.founder.start()
    team.founder.says('ready')
    HOSTS.update({name: team.host(name) for name in ('carol', 'dave')})
    for folder in 'team', 'carol-host', 'dave-host':
        seated(team, folder, 'founder', 'carol', 'dave')
        until(lambda: team.ask('society', 'members', folder)['trust'] == 'majority', 'the trust')
    for agent in 'fresh', 'offline', 'misled', 'late':
        renew(team, agent)
    HOSTS['erin'] = team.host('erin', by='carol-host')
    HOSTS['dave'].says('proposes that erin gets a seat')
    team.does('society', 'add-host', 'dave-host', '--name', 'erin')
    for name in HOSTS:
        seated(team, f'{name}-host', 'founder', *HOSTS)
    team.does('society', 'invite', 'carol-host', '--name', 'newcomer', *WAIT)
    for name in HOSTS:
        team.does('host', 'remove', f'{name}-host', 'founder', *WAIT)
    for name in HOSTS:
        seated(team, f'{name}-host', *HOSTS)
    team.founder.stop()
    team.does('society', 'invite', 'carol-host', '--name', 'writer', *WAIT)
    team.does('agent', 'join', '--no-offline', 'writer.invite', '--yes', *WAIT)
    post(team, 'writer', 'True history')


def only_the_copy(team):
    """while only the copy answers, those who know later hosts are shown nothing"""
    for host in HOSTS.values():
        host.stop()
    team.stack.enter_context(Host(team.folder / 'copy')).says('ready')
    with team.door('puppet') as gateway:
        until(lambda: all('False history' in view for view in views(gateway)), 'the false history')
    for agent in 'fresh', 'offline':
        sees_nothing(team, agent)


def false_chain(team):
    """the copy gains nothing by seating two hosts of its own"""
    for name in 'mallory', 'oscar':
        team.host(name, by='copy')
    seated(team, 'copy', 'founder', 'mallory', 'oscar')
    sees_nothing(team, 'late')


def all_answer(team):
    """when the real hosts return, they see the true history, and a newcomer joins it"""
    for host in HOSTS.values():
        host.start()
    for host in HOSTS.values():
        host.says('ready:')
    team.does('agent', 'join', '--no-offline', 'newcomer.invite', '--yes', *WAIT)
    for agent in 'fresh', 'offline', 'misled', 'late', 'newcomer':
        sees_the_truth(team, agent)


play_in_team(succession, only_the_copy, false_chain, all_answer, go_on=False)
