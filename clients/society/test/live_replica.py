#!/usr/bin/env python3
"""A society's second host keeps a copy, and never lowers its availability.

  live_replica.py PROGRAM
"""
import shutil

from tap import PATIENCE, until
from team_bed import play_in_team

HOSTS = {}


def post(team, text):
    team.does('agent', 'do', 'bob', 'post_task', text, '--timeout', PATIENCE)


def copied(team, name, text):
    until(lambda: any(text.encode() in file.read_bytes() for file in (team.folder / f'{name}-host/state').rglob('*')
                      if file.is_file()), f'"{text}" on the disk of {name}')


def hosts(team):
    return {m['name']: (m['votes'], m['answers']) for m in team.ask('society', 'members', 'team')['members'] if 'votes' in m}


def copies(team):
    """it has old and new tasks and no vote, and the committees are healthy"""
    team.join('bob')
    post(team, 'before the second host')
    HOSTS['carol'] = team.host('carol')
    HOSTS['carol'].says('ready:')
    post(team, 'with the second host')
    copied(team, 'carol', 'before the second host')
    copied(team, 'carol', 'with the second host')
    until(lambda: hosts(team) == {'founder': (True, True), 'carol': (False, True)}, 'both answers')
    team.does('committee', 'team/coalition.toml', '--wait', '--timeout', PATIENCE)
    team.does('status', 'carol-host')


def returns(team):
    """the founder restarts and works without it, and it catches up afterwards"""
    def term():
        return team.board_at('founder')['term']

    before = term()
    HOSTS['carol'].stop()
    team.founder.stop()
    team.founder.start()
    team.founder.says('ready:')
    assert term() > before  # or the copy could keep entries that the founder lost in a power cut
    post(team, 'while it was away')
    assert hosts(team)['carol'] == (False, False)
    HOSTS['carol'].start()
    copied(team, 'carol', 'while it was away')


def deleted(team):
    """after it is deleted, members join and work, and another host takes its place"""
    HOSTS['carol'].kill()
    shutil.rmtree(team.folder / 'carol-host')
    post(team, 'after the loss')
    team.join('late')
    team.does('host', 'remove', 'team', 'carol', '--timeout', PATIENCE)
    HOSTS['dave'] = team.host('dave')
    copied(team, 'dave', 'after the loss')
    assert team.states(role='host') == {'founder': 'seated', 'carol': 'removed', 'dave': 'seated'}


def restored(team):
    """a founder that goes back to an older copy still works, although the second host is ahead"""
    team.founder.stop()
    shutil.copytree(team.folder / 'team/state', team.folder / 'older')
    team.founder.start()
    team.founder.says('ready:')
    team.does('agent', 'do', 'late', 'post_task', 'only in the copy', '--timeout', PATIENCE)
    copied(team, 'dave', 'only in the copy')
    team.founder.stop()
    shutil.rmtree(team.folder / 'team/state')
    (team.folder / 'older').rename(team.folder / 'team/state')
    team.founder.start()
    team.founder.says('is linked')
    team.does('agent', 'resync', 'bob')
    for i in range(3):
        post(team, f'after the restore {i}')
    HOSTS['dave'].kill()
    post(team, 'alone again')


play_in_team(copies, returns, deleted, restored, go_on=False)
