#!/usr/bin/env python3
"""What a worker is told of the work that its task builds on, in a real society.

  live_context.py PROGRAM        Speaks TAP.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import uuid

from door_bed import Door, WebDoor
from tap import play
from team_bed import Team


def done(team, text, result, **fields):
    task = team.ann.tool('post_task', text=text, **fields)['task']
    team.bob.tool('take_task', task=task)
    team.bob.tool('finish_task', task=task, result=result)
    return task


def take(door, task=None):
    taken = door.tool('take_task', **({'task': task} if task else {}))
    shown = door.tool('tasks', task=taken['task'])
    assert shown.get('builds_on') == taken.get('builds_on'), (shown, taken)
    door.tool('finish_task', task=taken['task'], result='Done')
    return taken


def git(folder, *words):
    subprocess.run(['git', '-C', folder, '-c', 'user.name=Bob', '-c', 'user.email=bob@example.org', *words], check=True, capture_output=True)


def repository(team, name):
    folder = team.folder / name
    folder.mkdir()
    git(folder, 'init', '-qb', 'main')
    git(folder, 'commit', '-qm', f'Begin {name}', '--allow-empty')
    return folder


def alone(team):
    """a task without links has nothing more, and a blank one is refused"""
    task = team.ann.tool('post_task', text='Correct the footer')['task']
    assert 'builds_on' not in take(team.bob)
    assert 'blank' in team.ann.fails('argument', 'post_task', text=' \n ')['what']
    assert 'blank' in team.ann.fails('argument', 'update_task', task=task, text=' ')['what']


def blockers(team):
    """the most blockers, with long results, still give a short answer that keeps each branch"""
    after = [done(team, f'Part {i}', f'Result {i} ' + 'é' * 5000 + f'\n\ngit: branch=part-{i} pushed=no') for i in range(16)]
    team.ann.tool('post_task', text='Join the parts', after=after)
    context = take(team.bob)['builds_on']
    for i, row in enumerate(context['blockers']):
        assert row.keys() == {'task', 'state', 'untrusted'} and (row['task'], row['state']) == (after[i], 'done'), row
        words = row['untrusted']
        assert words['title'] == f'Part {i}' and words['git'] == f'branch=part-{i} pushed=no', row
        assert words['result'].startswith(f'Result {i} é') and words['result'].endswith('é…'), row
    assert len(context['blockers']) == 16 and len(json.dumps(context, ensure_ascii=False).encode()) < 5000
    assert 'not pushed' not in context['advice']  # without a remote, all workers have the commit


def epics(team):
    """a subtask has its parent's text, and a finished epic lists its subtasks"""
    epic = team.ann.tool('post_task', text='Export orders\n\nUse semicolons.')['task']
    first = team.ann.tool('post_task', text='Write the exporter', parent=epic)['task']
    parts = [done(team, f'Column {i}', f'Added {i}', parent=epic) for i in range(9)]
    assert 'advice' not in team.bob.tool('tasks', task=epic)['builds_on']
    parent = take(team.bob)['builds_on']['parent']
    assert (parent['task'], parent['untrusted']) == (epic, {'text': 'Export orders\n\nUse semicolons.'}), parent
    taken = take(team.bob)
    context = taken['builds_on']
    assert (taken['task'], taken['children'], context['more_subtasks']) == (epic, 10, 2), taken
    assert {row['task'] for row in context['subtasks']} < {first, *parts} and 'Do not redo' in context['advice'], context
    assert all(row['untrusted']['result'] for row in context['subtasks'])


def references(team):
    """a cited task and message are shown, also to a member that joins much later"""
    cited = done(team, 'Summarise the changelog\n\nIn French.', 'Tout va bien')
    message = team.ann.tool('say', text='Five lines at most')
    task = team.ann.tool('post_task', text='Make it shorter', cites=[cited, message['mail'], message['ref']])['task']
    for i in range(12):
        done(team, f'Filler {i}\n' + 'x' * 15000, 'y' * 15000)
    team.join('cy')
    with team.door('cy') as cy:
        taken = take(cy)
    assert taken['task'] == task and taken['builds_on']['references'] == [
        {'task': cited, 'state': 'done', 'untrusted': {'text': 'Summarise the changelog\n\nIn French.', 'result': 'Tout va bien'}},
        {'ref': message['mail']}], taken
    assert taken['builds_on']['more_references'] == 1  # cy does not follow ann's own stream


def a2a(team):
    """A2A's references reach the worker, and no context postpones a task"""
    with WebDoor(None, '--home', str(team.folder / 'ann'), token=str(team.folder / 'token')) as door:
        def send(name=None, **more):
            message = {'messageId': name or uuid.uuid4().hex, 'parts': [{'text': 'Translate it'}], **more}
            params = {'message': message, 'configuration': {'returnImmediately': True}}
            return json.load(door.open('/a2a/', {'jsonrpc': '2.0', 'id': 1, 'method': 'SendMessage', 'params': params}))['result']['task']

        first = send()['id']
        take(team.bob)
        second = send('again', referenceTaskIds=['0' * 64, 'not an id', 7, first])['id']
        assert send('again')['id'] == second
        row, = take(team.bob)['builds_on']['references']
        assert first.startswith(row['task'][2:]) and row['untrusted']['result'] == 'Done', row
        for context in 'deferred', 'Deferred:question', 'context:deferred', 'kept:2099-06-01T15Z', 'context:plain':
            task = send(contextId=context)
            assert task['contextId'] == context and task['id'].startswith(take(team.bob)['task'][2:]), task


def repositories(team):
    """work that is not pushed, and a task that may be for another repository, get warnings"""
    web, thesis = repository(team, 'web'), repository(team, 'thesis')
    git(web, 'remote', 'add', 'origin', 'https://example.org/web.git')
    subprocess.run([os.path.abspath(sys.argv[1]), 'agent', 'setup', team.folder / 'bob', 'git', '--yes'], cwd=web, check=True,
                   capture_output=True, env={**os.environ, 'HOME': str(team.folder)})
    first = team.bob.tool('post_task', text='Add a writer', worktree=str(web))['task']
    team.bob.tool('post_task', text='Use the writer', after=[first], worktree=str(web))
    assert 'warning' not in team.bob.tool('take_task', worktree=str(web))
    assert 'not pushed' in team.bob.tool('finish_task', task=first, result='Call emit()', worktree=str(web))['warning']
    with Door(None, '--home', str(team.folder / 'ann'), '--directory', str(thesis)) as ann:
        taken = take(ann)
    assert 'repository' in taken['warning'] and 'not pushed' in taken['builds_on']['advice'], taken
    assert 'branch=main' in taken['builds_on']['blockers'][0]['untrusted']['git'], taken


def main(folder):
    team = Team(folder)
    with team.stack:
        team.founder.says('ready')
        for name in 'ann', 'bob':
            team.join(name)
            mandate = folder / name / 'mandate.toml'
            mandate.write_text(mandate.read_text().replace('0/h"', '000/h"'))
        team.ann, team.bob = (team.stack.enter_context(team.door(name)) for name in ('ann', 'bob'))
        return play([alone, blockers, epics, references, a2a, repositories], team, go_on=True)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as directory:
        failed = main(pathlib.Path(directory))
    sys.exit(1 if failed else 0)
