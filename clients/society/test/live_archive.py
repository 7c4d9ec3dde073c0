#!/usr/bin/env python3
"""Every host has the archived tasks, also one that joins late, and they outlive the founder.

  live_archive.py PROGRAM
"""
import json
import pathlib
import shutil
import sys
import tempfile

from tap import PATIENCE, free_port, play, until
from team_bed import Host, Team

KEPT = 33  # the most ended tasks that a board with results_mib = 1 keeps
HOSTS = {}


def imported(team, first, count, status='closed'):
    issues = [{'id': f'bd-{i}', 'title': f'Job {i}', 'status': status, 'close_reason': f'Result {i}'}
              for i in range(first, first + count)]
    (team.folder / 'issues.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
    team.does('agent', 'import', 'ann', 'issues.jsonl', '--yes', '--timeout', PATIENCE)


def archived(team, folder):
    rows = [json.loads(line) for line in team.does('society', 'archive', folder, '--json').splitlines()]
    assert all(row['text'] == f'Job {row["detail"]["source"]["id"][3:]}' and row['by'] == 'ann' for row in rows), rows
    return sorted(row['detail']['source']['id'] for row in rows)


def archive_of(team, folder, total):
    """Waits until the board has moved what it will, of so many ended tasks."""
    return until(lambda: len(ids := archived(team, folder)) >= total - KEPT and ids, f'the archive of {folder}')


def segments(team, folder):
    return {path.name for path in (team.folder / folder / 'state/files').glob('*/*') if '.' not in path.name}


def founder_alone(team):
    """old tasks move to segments, which the host's owner can read"""
    team.join('ann', '--days', 0)
    imported(team, 0, 60)
    team.ids = archive_of(team, 'team', 60)
    assert len(set(team.ids)) == len(team.ids) and not (team.folder / 'team/archive/tasks').exists()
    name, state, title = team.does('society', 'archive', 'team').splitlines()[0].split(' ', 2)
    assert state == 'done' and f'Result by ann:\nResult {title[4:]}' in team.does('society', 'archive', 'team', '--task', name)
    assert (team.does('society', 'archive', 'team', '--task', f'BD-{title[4:]}') ==
            team.does('society', 'archive', 'team', '--task', name))
    assert 'no such task' in team.does('society', 'archive', 'team', '--task', 'bd-600', status=1)
    assert team.does('society', 'archive', 'team', '--missing', '--json') == ''
    team.founder.says("begun to move to the board's archive")


def late_hosts(team):
    """a host that joins later has every segment once it is ready"""
    for name in 'carol', 'dave':
        HOSTS[name] = team.host(name)
        HOSTS[name].says('ready:')
        assert segments(team, f'{name}-host') == segments(team, 'team')
    until(lambda: team.ask('society', 'members', 'team')['may_fail'] == 1, 'three votes')
    until(lambda: team.ask('society', 'members', 'ann')['trust'] == 'majority', "ann's new files")


def founder_lost(team):
    """without the founder, tasks leave the board only when both other hosts can store them"""
    team.founder.kill()
    shutil.rmtree(team.folder / 'team')
    store, = (path for path in (team.folder / 'dave-host/state/files').iterdir() if any(path.iterdir()))
    store.rename(team.folder / 'aside')
    store.touch()
    imported(team, 60, 30)
    HOSTS['dave'].says('cannot write a segment')
    until(lambda: segments(team, 'carol-host') > {path.name for path in (team.folder / 'aside').iterdir()}, "carol's files")
    assert archived(team, 'carol-host') == team.ids
    store.unlink()
    (team.folder / 'aside').rename(store)
    team.ids = archive_of(team, 'dave-host', 90)


def founder_replaced(team):
    """the host that replaces the founder gets all of it, and can read it from an encrypted store"""
    team.does('society', 'add-host', 'carol-host', '--name', 'erin', '-o', 'erin.seat')
    team.does('society', 'host', 'erin.seat', '--at', f'127.0.0.1:{free_port()}', '-o', 'erin-host', '--yes', '--timeout', PATIENCE)
    team.does('key', 'new', 'erin-host/store.key')
    node = team.folder / 'erin-host/node.toml'
    node.write_text('store_key = "store.key"\n' + node.read_text())
    erin = team.stack.enter_context(Host(team.folder / 'erin-host'))
    HOSTS['dave'].says('proposes that erin gets a seat')
    team.does('society', 'add-host', 'dave-host', '--name', 'erin')
    erin.says('ready:')
    for name in 'carol', 'dave', 'erin':
        team.does('host', 'remove', f'{name}-host', 'founder', '--timeout', PATIENCE)
    for host in erin, *HOSTS.values():
        host.stop()
    assert archived(team, 'erin-host') == team.ids


def forked(team):
    """a fork of that host keeps the board's settings and every task, and stays encrypted"""
    team.does('society', 'fork', 'erin-host', '--at', f'127.0.0.1:{free_port()}', '-o', 'fork')
    with Host(team.folder / 'fork') as fork:
        fork.says('ready:')
        assert archived(team, 'fork') == team.ids
        team.does('agent', 'follow', 'ann', 'fork', '--yes', '--timeout', PATIENCE)
        imported(team, 0, 120)
        ids = archive_of(team, 'fork', 120)
        assert len(set(ids)) == len(ids) and set(team.ids) < set(ids)
    assert not any(b'Result 1' in path.read_bytes() for path in (team.folder / 'fork/state').rglob('*') if path.is_file())


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    small = Team(pathlib.Path(folder), board='results_mib = 1\n')
    with small.stack:
        small.founder.says('ready')
        failed = play([founder_alone, late_hosts, founder_lost, founder_replaced, forked], small)
sys.exit(1 if failed else 0)
