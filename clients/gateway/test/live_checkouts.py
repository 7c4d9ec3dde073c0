#!/usr/bin/env python3
"""A program that names no worker continues its work in another checkout, while real workers stay apart.

  live_checkouts.py PROGRAM
"""
import asyncio
import contextlib
import itertools
import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from door_bed import Door
from program import run
from tap import PATIENCE, until
from team_bed import play_in_team

from coalition import aio

NUMBERS = itertools.count()


def git(folder, *words):
    subprocess.run(['git', '-c', 'user.name=t', '-c', 'user.email=t@example.org', *words], cwd=folder, check=True,
                   capture_output=True, env={**os.environ, 'GIT_CONFIG_GLOBAL': os.devnull})


def clone(team):
    folder = team.folder / f'clone{next(NUMBERS)}'
    git(team.folder, 'init', folder)
    return folder


def worktrees(team):
    """A main checkout and two linked worktrees."""
    main = clone(team)
    git(main, 'commit', '--allow-empty', '-m', 'Start')
    for suffix in 'ab':
        git(main, 'worktree', 'add', '--detach', f'{main}{suffix}')
    return main, f'{main}a', f'{main}b'


class Agent:
    def __init__(self, team, name):
        team.join(name)
        self.home = team.folder / name
        self.mandate = (self.home / 'mandate.toml').read_text()

    def follow(self, release):
        (self.home / 'next').write_text((f'compatibility = "{release}"\n' if release else '') + self.mandate)
        (self.home / 'next').replace(self.home / 'mandate.toml')
        assert json.loads(run('agent', 'status', self.home, '--json').out)['worker_rules'] == (release or 'mixed')

    def tries(self, place, *words):
        return json.loads(run('agent', 'do', self.home, *words, '--timeout', PATIENCE, '--json', cwd=place).out)

    def do(self, place, *words):
        answer = self.tries(place, *words)
        assert 'error' not in answer, (words, answer)
        return answer

    def is_refused(self, place, *words):
        return self.tries(place, *words).get('error', {}).get('code') == 'stale'

    def mcp(self, place):
        return Door(None, '--home', str(self.home), under=('env', '-C', str(place)), lingers=True)

    def python(self, place, work):
        async def main():
            async with aio.Agent(self.home / 'coalition.toml', home=self.home, timeout=PATIENCE) as me:
                return await work(me)
        with contextlib.chdir(place):
            return asyncio.run(main())


def post(team):
    return team.ann.do(team.folder, 'post_task', 'A task')['task']


def joined(team):
    """two agents join"""
    team.ann, team.bob = Agent(team, 'ann'), Agent(team, 'bob')
    team.main, team.left, team.right = worktrees(team)


def reservations(team):
    """a reservation for a stated time outlasts its task, unless its worker is named"""
    bob = team.bob

    def left_after_task(place, *options):
        task = post(team)
        bob.do(place, 'take_task', '--task', task, *options)
        bob.do(place, 'hold', 'timed', '--minutes', 30, *options)
        bob.do(place, 'hold', 'untimed', *options)
        bob.do(place, 'finish_task', task, '--result', 'Done', *options)
        names = [hold['name'] for hold in bob.do(place, 'overview', *options)['you']['holds']]
        bob.do(place, 'hold', '**', '--minutes', 0, *options)
        return sorted(names)
    for place in team.folder, clone(team), team.left:
        assert left_after_task(place) == ['timed'], place
    assert left_after_task(team.left, '--worker', 'named') == []
    for release, names in ('0.3', ['timed', 'untimed']), ('0.4', []):
        bob.follow(release)
        assert left_after_task(team.left) == names
    bob.follow(None)


def retries(team):
    """a retry in another checkout acts once; other arguments, named workers and claims stay separate"""
    bob, words = team.bob, ('post_task', 'Deploy', '--once', 'deploy')
    task = bob.do(clone(team), *words)['task']
    for place in clone(team), team.folder, team.left:
        assert bob.do(place, *words)['task'] == task, place
    run('agent', 'stop', bob.home)
    assert bob.python(clone(team), lambda me: me.post_task('Deploy', once='deploy')) == bob.do(team.folder, *words)['ref']
    with bob.mcp(clone(team)) as first, bob.mcp(clone(team)) as second:
        for door in first, second:
            door.send(door.calling('say', {'text': 'Both', 'to': 'ann', 'public': True, 'once': 'both'}))
        assert len({door.receive()['result']['structuredContent']['ref'] for door in (first, second)}) == 1
    other = {bob.do(clone(team), 'post_task', 'Other', '--once', 'deploy')['task'] for _ in range(2)}
    assert len(other) == 1 and task not in other
    assert bob.do(clone(team), *words, '--worker', 'named')['task'] != task
    taken = {place: bob.do(place, 'take_task', '--once', 'take')['task'] for place in (team.left, team.right)}
    assert len(set(taken.values())) == 2
    bob.follow('0.4')
    assert bob.do(clone(team), *words)['task'] != task
    bob.follow(None)


def news(team):
    """a new clone skips what the agent has read; linked worktrees and named workers get every message"""
    bob = team.bob

    def send(text):
        team.ann.do(team.folder, 'say', text, '--to', 'bob')

    def mail(answer):
        return [row['untrusted'] for row in answer['items'] if row['news'] == 'mail']

    def read(place, *options):
        return mail(bob.do(place, 'wait', '--wait_s', 0, *options))

    first = clone(team)
    send('One')
    assert until(lambda: read(first), 'the message') == ['One']
    assert read(clone(team)) == []
    assert read(team.left) == read(team.right) == read(team.main) == read(clone(team), '--worker', 'new') == ['One']
    send('Two')
    with bob.mcp(clone(team)) as door:
        assert until(lambda: mail(door.tool('wait', wait_s=1)), 'the message') == ['Two']
        assert read(clone(team)) == []
    with bob.mcp(clone(team)) as door:
        assert mail(door.tool('wait', wait_s=0)) == []
    assert read(first) == ['Two']
    bob.follow('0.4')
    assert read(clone(team)) == ['One', 'Two']
    bob.follow(None)


def pipeline(team):
    """a later step of a script, in a new clone or outside git, sees its work, finishes it and releases it by name"""
    bob, task = team.bob, post(team)
    bob.do(clone(team), 'take_task', '--task', task, '--minutes', 5)
    bob.do(clone(team), 'hold', 'build/**', '--minutes', 5)
    for place in clone(team), team.folder:
        assert [hold['name'] for hold in bob.do(place, 'overview')['you']['holds']] == ['build/**']
        assert [row['task'] for row in bob.do(place, 'tasks', '--state', 'mine')['items'] if row['state'] == 'held'] == [task]
    assert bob.is_refused(team.left, 'take_task', '--task', task) and bob.is_refused(team.left, 'hold', 'build/a')
    assert bob.do(clone(team), 'finish_task', task, '--result', 'Built')['state'] == 'done'
    bob.do(clone(team), 'hold', 'build/**', '--minutes', 0)
    team.ann.do(team.folder, 'hold', 'build/a')


def jobs(team):
    """of the jobs in several clones and outside git, only one gets a reservation or a task, and only that one extends it"""
    bob = team.bob
    for first, second in (clone(team), clone(team)), (clone(team), team.folder), (team.folder, clone(team)):
        task = post(team)
        bob.do(first, 'take_task', '--task', task, '--minutes', 5)
        bob.do(first, 'hold', 'deploy/**', '--minutes', 5)
        bob.do(second, 'hold', '**', '--minutes', 0)  # a job that cleans up must not free the other's lock
        for words in ('hold', 'deploy/**'), ('hold', 'deploy/web'), ('take_task', '--task', task):
            error = bob.tries(second, *words).get('error', {})
            assert error.get('code') == 'stale' and '--worker' in error['next'], (words, error)
        bob.do(first, 'take_task', '--task', task, '--minutes', 60)
        assert bob.do(first, 'hold', 'deploy/**', '--minutes', 60)['holds'][0]['minutes_left'] > 5
        bob.do(first, 'finish_task', task, '--result', 'Deployed')
        bob.do(first, 'hold', '**', '--minutes', 0)
    task, places = post(team), [clone(team) for _ in range(4)]
    with ThreadPoolExecutor(len(places)) as pool:
        for words in ('hold', 'race/**'), ('take_task', '--task', task):
            assert sorted(pool.map(lambda place, words=words: bob.is_refused(place, *words), places)) == [False, True, True, True]
    bob.do(team.folder, 'finish_task', task, '--result', 'Won')
    for words in ('hold', 'again/**', '--once', 'job-7'), ('take_task', '--task', post(team), '--once', 'job-7'):
        bob.do(clone(team), *words)
        assert bob.do(clone(team), *words)['repeated']
        run('agent', 'stop', bob.home)
        journal = bob.home / 'acts.jsonl'  # as after a crash before the outcome
        journal.write_text(''.join(line for line in journal.open() if 'job-7' not in line or '"outcome"' not in line))
        assert 'repeated' not in bob.do(clone(team), *words)


def agents_in_clones(team):
    """MCP clients in two clones keep each other out, but a later one finishes the task of one that has left"""
    bob, task = team.bob, post(team)
    with bob.mcp(clone(team)) as second:
        with bob.mcp(clone(team)) as first:
            first.tool('take_task', task=task)
            first.tool('hold', names=['a.c'], minutes=30)
            second.fails('stale', 'finish_task', task=task, result='Not mine')
        second.fails('stale', 'take_task', task=task)
        second.fails('stale', 'hold', names=['a.c'])
        assert bob.is_refused(clone(team), 'hold', 'a.c')
        assert second.tool('finish_task', task=task, result='Done')['state'] == 'done'
        second.tool('hold', names=['a.c'], minutes=0)
    team.ann.do(team.folder, 'hold', 'a.c')


def worktree_steps(team):
    """a worktree's task is finished from a main checkout, and from another worktree only by the rules of 0.3.0"""
    bob, (first, second, named) = team.bob, (post(team) for _ in range(3))
    bob.do(team.left, 'take_task', '--task', first)
    bob.do(team.left, 'take_task', '--task', named, '--worker', 'named')
    assert bob.is_refused(team.right, 'finish_task', first, '--result', 'Done')
    assert bob.is_refused(team.main, 'finish_task', named, '--result', 'Done')
    bob.follow('0.4')
    assert bob.is_refused(team.main, 'finish_task', first, '--result', 'Done')
    bob.follow(None)
    bob.do(team.main, 'finish_task', first, '--result', 'Done')
    bob.follow('0.3')
    bob.do(team.left, 'take_task', '--task', second)
    bob.do(team.right, 'take_task', '--task', second, '--minutes', 60)
    bob.do(team.right, 'finish_task', second, '--result', 'Done')


os.environ.pop('COALITION_WORKER', None)
play_in_team(joined, reservations, retries, news, pipeline, jobs, agents_in_clones, worktree_steps)
