#!/usr/bin/env python3
"""Operators see which files a host lacks, and backups, replays and forks take the files along.

  live_missing_files.py PROGRAM
"""
import os
import shutil

from program import run
from tap import PATIENCE, free_port, until
from team_bed import play_in_team

HOSTS = {}


def files(team, folder):
    return {path.name: path for path in (team.folder / folder).glob('files/*/*') if '.' not in path.name}


def status(team, name):
    host = host_row(team, name)
    node, = team.ask('status', '--node', f'{host["peer"]}@{host["address"]}')['nodes']
    return next(c['files'] for c in node['components'] if c['component'].endswith('workspace'))


def host_row(team, name):
    return next(row for row in team.ask('society', 'members', 'team')['members'] if row['name'] == name)


def restart(host):
    host.start()
    host.says('listens on')


def copies(team):
    """a second host is ready only with all files, and a backup restores them"""
    team.join('ann', '--days', 0)
    (team.folder / 'ann/outbox').mkdir(exist_ok=True)
    with team.door('ann') as gateway:
        for i in range(12):  # more than a member fetches at once
            (team.folder / 'ann/outbox/data.bin').write_bytes(os.urandom(1000 + 50_000 * i))
            gateway.tool('attach', once=f'file-{i}', path='data.bin', public=True)
    team.names = set(files(team, 'team/state'))
    assert len(team.names) == 12
    HOSTS['carol'] = team.host('carol')
    HOSTS['carol'].says('ready:')
    assert set(files(team, 'carol-host/state')) == team.names
    assert 'files_problem' not in host_row(team, 'carol')
    assert 'warning' not in team.does('backup', 'team', '-o', 'whole', '--with-key')
    for host in team.founder, HOSTS['carol']:
        host.stop()
    team.does('restore', 'whole', 'restored', '--accept-loss', '--timeout', 1)
    for host in team.founder, HOSTS['carol']:
        restart(host)
    assert set(files(team, 'restored/state')) == team.names
    assert [(x['files']['count'], x['files']['missing']) for x in team.ask('replay', 'restored')['replays']
            if 'files' in x] == [(len(team.names), 0)]


def damage(team):
    """backup, restore, replay and fork name a damaged file"""
    team.name = min(team.names)
    path = files(team, 'restored/state')[team.name]
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)
    for words in (['replay', 'restored'], ['backup', 'restored', '-o', 'partial'], ['restore', 'partial', '--check'],
                  ['society', 'fork', 'restored', '--at', f'127.0.0.1:{free_port()}', '-o', 'fork']):
        assert f'1 of {len(team.names)} files is missing or damaged: {team.name}' in team.does(*words), words
    assert set(files(team, 'fork/state')) == team.names - {team.name}


def only_holder(team):
    """the only host that has a file cannot be removed while it runs"""
    peer = host_row(team, 'founder')['peer']
    team.founder.stop()
    path = files(team, 'team/state')[team.name]
    path.unlink()
    obstacle = path.with_name(f'{path.name}.{peer}')  # where the founder would write its new copy
    obstacle.mkdir()
    restart(team.founder)
    team.founder.says('a file could not be stored')
    until(lambda: host_row(team, 'carol')['answers'], "carol's answer")
    assert 'cannot store files' in host_row(team, 'founder')['files_problem']
    assert 'only copy' in team.does('host', 'remove', 'team', 'carol', status=1)
    obstacle.rmdir()
    until(lambda: set(files(team, 'team/state')) == team.names, "the founder's new copy")


def lost(team):
    """a file that no host has is reported, holds up no removal, and can be copied from a backup"""
    HOSTS['carol'].stop()
    team.founder.stop()
    path = files(team, 'team/state')[team.name]
    path.unlink()
    restart(team.founder)
    team.founder.says('ready:')
    team.founder.says('no reachable member has 1 of the files')
    team.does('host', 'remove', 'team', 'carol', '--timeout', PATIENCE)
    assert host_row(team, 'founder')['files_lost'] == status(team, 'founder')['lost'] == 1
    for words in (['society', 'members', 'team'], ['doctor', 'team'], ['status', 'team'],
                  ['committee', 'team/coalition.toml']):
        ran = run(*words, cwd=team.folder)
        assert f'lacks 1 of {len(team.names)} files, which no member has any more' in ran.out + ran.err, ran
    team.founder.stop()
    shutil.copy(files(team, 'whole/data')[team.name], path)
    restart(team.founder)
    team.founder.says('ready:')
    assert status(team, 'founder')['missing'] == 0


play_in_team(copies, damage, only_holder, lost, go_on=False)
