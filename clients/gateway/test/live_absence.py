#!/usr/bin/env python3
"""Reading the board's maps never proves an archived task absent.

  live_absence.py PROGRAM
"""
import json
import pathlib
import sys
import tempfile

from tap import PATIENCE, play, until
from team_bed import Team


def archive(team):
    """a done and a cancelled task move to the archive"""
    ann = team.ann
    team.done, team.cancelled = (ann.tool('post_task', text=text) for text in ('Pay', 'Drop'))
    ann.tool('take_task', task=team.done['task'])
    ann.tool('finish_task', task=team.done['task'], result='Paid')
    ann.tool('review_task', task=team.cancelled['task'], verdict='cancel')
    assert 'archived' not in ann.tool('read', surface='board:finished')
    issues = [{'id': f'old-{i}', 'title': f'Job {i}', 'status': 'closed', 'close_reason': 'Done'} for i in range(40)]
    (team.folder / 'issues.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
    team.does('agent', 'import', 'ann', 'issues.jsonl', '--yes', '--timeout', PATIENCE)
    until(lambda: all('archived' in ann.tool('tasks', task=task['task']) for task in (team.done, team.cancelled)), 'the archive')


def by_key(team):
    """each map that had the task says where it is, and how to prove that"""
    ann = team.ann
    for task, state, maps in (team.done, 'done', 'finished tasks details texts'), (team.cancelled, 'cancelled', 'backlog details'):
        for name in maps.split():
            error = ann.fails('stale', 'read', surface=f'board:{name}', key=task['id'])
            assert error['archived'] and error['task'] == task['task'] and f'is {state}' in error['what'], error
            assert task['id'] in json.dumps(ann.tool('read', **error['proof'])['items'])
    page = ann.tool('read', surface='board:finished')
    assert page['archived'] > 0
    assert ann.fails('stale', 'verify', ref=page['items'][0]['ref'], key=team.done['id'])['archived']
    assert ann.fails('stale', 'read', surface='board:finished', key=team.done['id'], wait_s=1)['archived']


def truly_absent(team):
    """an unknown task is absent, and so is a task from the map that never had it"""
    for name, key in ('finished', 'ab' * 32), ('finished', team.cancelled['id']), ('backlog', team.done['id']):
        team.ann.fails('not_found', 'read', surface=f'board:{name}', key=key)


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    small = Team(pathlib.Path(folder), board='results_mib = 1\n')
    with small.stack:
        small.founder.says('ready')
        small.join('ann')
        small.ann = small.stack.enter_context(small.door('ann'))
        failed = play([archive, by_key, truly_absent], small, go_on=False)
sys.exit(1 if failed else 0)
