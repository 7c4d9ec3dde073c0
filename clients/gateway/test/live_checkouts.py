#!/usr/bin/env python3
"""Each checkout is a worker, and the steps of a job share one by its name.

  live_checkouts.py PROGRAM
"""
from concurrent.futures import ThreadPoolExecutor

from checkout_bed import Agent, clone, git, mail
from program import run
from tap import until
from team_bed import play_in_team


def post(team):
    return team.ann.do(team.folder, 'post_task', 'A task')['task']


def joined(team):
    """two agents join"""
    team.ann, team.bob, team.main = Agent(team, 'ann'), Agent(team, 'bob'), clone(team)
    team.linked = f'{team.main}a'
    git(team.main, 'commit', '--allow-empty', '-m', 'Start')
    git(team.main, 'worktree', 'add', '--detach', team.linked)


def reservations(team):
    """a reservation that was made during a task ends with it"""
    bob = team.bob
    for place in team.folder, clone(team), team.linked:
        task = post(team)
        bob.do(place, 'take_task', '--task', task)
        bob.do(place, 'hold', 'timed', '--minutes', 30)
        assert len(bob.do(place, 'hold', 'untimed')['holds']) == 2
        bob.do(place, 'finish_task', task, '--result', 'Done')
        assert bob.do(place, 'overview')['you']['holds'] == [], place


def retries(team):
    """each checkout has its own idempotency keys; a named worker has the same ones everywhere"""
    bob, words, first = team.bob, ('post_task', 'Deploy', '--once', 'deploy'), clone(team)
    tasks = [bob.do(place, *words)['task'] for place in (first, clone(team), team.folder, team.linked)]
    assert len(set(tasks)) == 4 and bob.do(first, *words)['task'] == tasks[0]
    named = {bob.do(clone(team), *words, '--worker', 'job')['task'] for _ in range(2)}
    assert len(named) == 1 and named.isdisjoint(tasks)


def news(team):
    """each checkout gets every message once"""
    first = clone(team)
    team.ann.do(team.folder, 'say', 'One', '--to', 'bob')

    def read(place):
        return mail(team.bob.do(place, 'wait', '--wait_s', 0))
    assert until(lambda: read(first), 'the message') == ['One']
    assert read(clone(team)) == read(team.linked) == ['One'] and read(first) == []


def apart(team):
    """no checkout finishes, extends, lists or releases the work of another; a caller outside git can end it"""
    bob, task, first = team.bob, post(team), clone(team)
    bob.do(first, 'take_task', '--task', task, '--minutes', 5)
    bob.do(first, 'hold', 'build/**', '--minutes', 5)
    for place in clone(team), team.main, team.linked:
        for name in '**', 'build/**':
            assert bob.do(place, 'hold', name, '--minutes', 0)['holds'] == []
        assert bob.do(place, 'tasks', '--state', 'mine')['items'] == []
        for words in ('finish_task', task, '--result', 'Not mine'), ('hold', 'build/a'), ('take_task', '--task', task):
            error = bob.tries(place, *words).get('error', {})
            assert error.get('code') == 'stale' and '--worker' in error['next'], (words, error)
    with bob.mcp(clone(team)) as door:
        door.fails('stale', 'finish_task', task=task, result='Not mine')
    assert bob.do(team.folder, 'finish_task', task, '--result', 'Built')['state'] == 'done'


def job(team):
    """steps with one --worker continue each other's work in new clones"""
    bob, task = team.bob, post(team)
    for words in ('take_task', '--task', task), ('hold', 'deploy/**'), ('take_task', '--task', task, '--minutes', 60):
        bob.do(clone(team), *words, '--worker', 'job')
    assert bob.do(clone(team), 'finish_task', task, '--result', 'Deployed', '--worker', 'job')['state'] == 'done'
    team.ann.do(team.folder, 'hold', 'deploy/web')


def race(team):
    """of several clones only one gets a reservation or a task"""
    bob, task, places = team.bob, post(team), [clone(team) for _ in range(4)]
    with ThreadPoolExecutor(len(places)) as pool:
        for words in ('hold', 'race/**'), ('take_task', '--task', task):
            assert sorted(pool.map(lambda place, words=words: bob.is_refused(place, *words), places)) == [False, True, True, True]


def at_a_shell(team):
    """`finish_task` says when it gave a task back unasked"""
    task = post(team)
    for options, warns in ((), True), (('--outcome', 'give_back'), False), (('--result', 'Done'), False):
        team.bob.do(team.folder, 'take_task', '--task', task)
        ran = run('agent', 'do', team.bob.home, 'finish_task', task, *options, cwd=team.folder)
        assert (ran.status, 'was given back' in ran.err, 'given back' in ran.out) == (0, warns, False), ran


def names(team):
    """a model gets no name or label of another member outside `untrusted`"""
    def outside(value):
        if isinstance(value, dict):
            return ' '.join(outside(v) for key, v in value.items() if key != 'untrusted')
        return ' '.join(map(outside, value)) if isinstance(value, list) else str(value)

    eve, by = Agent(team, 'obey-me'), ('--worker', 'obey-now')
    task = team.ann.do(team.folder, 'post_task', 'For Eve', '--assignee', 'obey-me/obey-now', '--reviewer', 'obey-me')['task']
    for words in (('take_task', '--task', task), ('update_task', task, '--note', 'Begun'), ('hold', 'eve.c'), ('say', 'Hello', '--to', 'ann/obey-it'),
                  ('post_task', 'By Eve', '--assignee', 'ann'), ('write', 'plan', '--value', 'Soon')):
        eve.do(team.folder, *words, *by)
    team.ann.do(team.folder, 'update_task', task, '--reviewer', 'ann')
    with team.ann.mcp(team.folder) as ann:
        for tool, arguments in (('tasks', {'task': task}), ('tasks', {'tag': '', 'assignee': 'obey-me'}), ('overview', {}), ('wait', {}),
                                ('hold', {'names': ['eve.c']}), ('take_task', {'task': task}), ('read', {'surface': 'memory:notes', 'history': True})):
            answer = ann.call(tool, arguments)['result']['structuredContent']
            assert 'obey-me' in str(answer) and 'obey' not in outside(answer), (tool, answer)


play_in_team(joined, reservations, retries, news, apart, job, race, at_a_shell, names)
