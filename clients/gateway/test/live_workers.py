#!/usr/bin/env python3
"""Each git worktree is a worker with its own claims, file reservations, idempotency keys and news.

  live_workers.py PROGRAM
"""
import asyncio
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from clocks import clock_variables, set_clock
from door_bed import Child, Door, WebDoor
from program import run
from service_bed import PYTHON_ENV
from tap import PATIENCE, play, until
from team_bed import Team

from coalition import aio

TAKER = '''
import asyncio, sys
from coalition import aio
async def main(home, task):
    async with aio.Agent(home + '/coalition.toml', home=home, worker='pool', timeout=60) as me, me.task(task):
        print(task, flush=True)
        await asyncio.to_thread(sys.stdin.read)
asyncio.run(main(*sys.argv[1:]))
'''


def git(folder, *words):
    subprocess.run(['git', '-c', 'user.name=t', '-c', 'user.email=t@example.org', *words], cwd=folder, check=True,
                   capture_output=True)


def client(team, name, place, *options):
    return Door(None, '--home', str(team.folder / name), *options, under=('env', '-C', str(team.folder / place)))


def do(team, place, *words):
    return json.loads(run('agent', 'do', team.folder / 'bob', *words, '--timeout', PATIENCE, '--json',
                          cwd=team.folder / place).out)


def reserved(door):
    return sorted(hold['name'] for hold in door.tool('overview')['you']['holds'])


def post(team):
    return team.ann.tool('post_task', text='A task')['task']


def hears(door, kind, **about):
    until(lambda: any(row['news'] == kind and about.items() <= row.items() for row in door.tool('wait', wait_s=1)['items']), kind)


def race(team, tool, **arguments):
    """The winner and the loser."""
    doors = team.one, team.two
    for door in doors:
        door.send(door.calling(tool, arguments))
    failed = [bool(door.receive()['result'].get('isError')) for door in doors]
    assert sorted(failed) == [False, True]
    return doors[::-1] if failed[0] else doors


def labels(team):
    """a label belongs to one worktree, and survives moves and restarts"""
    def label(place, *options):
        return do(team, place, 'overview', *options)['you'].get('worker_label')
    for place in 'x/two', 'Owner', 'ü b':
        git(team.folder / 'one', 'worktree', 'add', '--detach', f'../{place}')
    (team.folder / 'two/src').mkdir()
    assert [label(p) for p in ('.', 'one', 'two/src', 'x/two', 'Owner', 'ü b')] == [None, 'one', 'two', 'two-2', 'Owner-2', 'b']
    git(team.folder / 'one', 'worktree', 'move', '../x/two', '../moved')
    git(team.folder / 'one', 'worktree', 'remove', '../Owner')
    git(team.folder / 'one', 'worktree', 'add', '--detach', '../x/two')
    team.does('agent', 'stop', 'bob')
    assert [label(p) for p in ('x/two', 'moved', 'two')] == ['two-3', 'two-2', 'two']
    assert (label('one', '--worker', 'ci'), label('one', '--worker', '')) == ('ci', None)
    for wrong in 'owner', 'a/b', 'x' * 33:
        assert 'worker: a name' in team.does('agent', 'do', 'bob', 'overview', '--worker', wrong, status=2)
    assert (team.folder / 'ann/outbox').is_dir()


def files(team):
    """of two workers one gets a file, and neither ends the other's reservations, even after a restart"""
    winner, loser = race(team, 'hold', names=['src/a.c'])
    team.does('agent', 'stop', 'bob')
    assert loser.fails('stale', 'hold', names=['src/**'])['worker_label'] in ('one', 'two')
    for start in 0, 16:
        loser.tool('hold', names=[f'{start + i}.c' for i in range(16)])
    for name in 'src/a.c', '**':
        loser.tool('hold', names=[name], minutes=0)
    assert (reserved(winner), reserved(loser)) == (['src/a.c'], [])
    winner.tool('hold', names=['app/[id]/page.tsx'])
    team.ann.tool('hold', names=['app/new/page.tsx'])
    winner.tool('hold', names=['**'], minutes=0)


def claims(team):
    """one worker gets a task, and what it reserved meanwhile ends with its last task"""
    first, second, third = (post(team) for _ in range(3))
    team.one.tool('hold', names=['before.c'])
    winner, loser = race(team, 'take_task', task=first)
    loser.fails('stale', 'finish_task', task=first, result='Not mine')
    assert winner.tool('overview')['team']['members'][0]['worker_labels'] == {first: 'one' if winner is team.one else 'two'}
    winner.tool('take_task', task=second)
    winner.tool('hold', names=['during.c'])
    winner.tool('finish_task', task=first, result='Done')
    team.does('agent', 'stop', 'bob')
    loser.tool('take_task', task=third)
    loser.fails('stale', 'hold', names=['during.c'])
    winner.tool('finish_task', task=second, result='Done')
    loser.tool('hold', names=['during.c'])
    team.ann.tool('review_task', task=third, verdict='cancel')
    winner.tool('wait', wait_s=0)
    hears(loser, 'cancelled', task=third)
    until(lambda: reserved(winner) + reserved(loser) == ['before.c'], 'the end of the reservation')


def keys(team):
    """an idempotency key belongs to its worker, through MCP, the command line, HTTP and asyncio"""
    posted = {'text': 'The same', 'once': 'key'}
    one, two = (door.tool('post_task', **posted) for door in (team.one, team.two))
    assert len({one['task'], two['task'], do(team, '.', 'post_task', 'The same', '--once', 'key')['task']}) == 3
    assert do(team, 'two', 'post_task', 'The same', '--once', 'key')['task'] == two['task']
    with WebDoor(None, '--home', str(team.folder / 'bob'), '--worker', 'web', token=str(team.folder / 'token')) as web:
        def task(query):
            return json.load(web.open('/mcp' + query, web.calling('post_task', posted)))['result']['structuredContent']['task']
        assert task('') == task('?worker=web') != task('?worker=other')
        assert web.open('/mcp?worker=owner', web.calling('overview', {})).status == 400

    async def program(**options):
        async with aio.Agent(team.folder / 'bob/coalition.toml', home=team.folder / 'bob', timeout=PATIENCE, **options) as me:
            return await me.post_task('The same', once='key')
    with contextlib.chdir(team.folder / 'two'):
        for _ in 'in the running gateway', 'in its own':
            assert asyncio.run(program()) in two.values() and asyncio.run(program(worker='one')) in one.values()
            run('agent', 'stop', team.folder / 'bob')


def commits(team):
    """the hook refuses edits, deletions and renames of another worker's files, but not merges of them"""
    one, two = team.folder / 'one', team.folder / 'two'

    def check(place):
        return run('agent', 'check-commit', team.folder / 'bob', '--timeout', PATIENCE, cwd=place)
    team.one.tool('hold', names=['**/*.md'])
    (one / 'ä b.md').write_text('Text')
    git(one, 'add', '.')
    assert check(one) == (0, '', '')
    git(one, 'commit', '-m', 'Add')
    git(two, 'merge', '--no-ff', '--no-commit', 'main')
    (two / 'Makefile').write_text('all:')
    git(two, 'add', '.')
    assert check(two) == (0, '', '')
    git(two, 'commit', '-m', 'Merge')
    git(two, 'mv', 'ä b.md', 'other.txt')
    refused = check(two)
    assert refused.status == 1 and '"ä b.md" is reserved by bob/one' in refused.err, refused
    assert run('agent', 'check-commit', team.folder / 'gone', cwd=two).status != 1
    assert check(team.folder).status == 2


def founder(team):
    """the founder's own agent decides on the tasks of others, and no other member does"""
    task = team.one.tool('post_task', text='Obsolete')['task']
    assert 'error' in team.one.value('review_task', task=post(team), verdict='cancel')
    until(lambda: 'error' not in team.ann.value('review_task', task=task, verdict='cancel'), 'the appointment')


def time_passes(team):
    """a worker that is connected or keeps calling keeps its claim; one that left is told of the loss"""
    def left(task):
        return team.ann.tool('tasks', task=task).get('minutes_left', 0)
    kept, timed, called, lost = (post(team) for _ in range(4))
    team.one.tool('take_task', task=kept)
    team.one.tool('take_task', task=timed, minutes=9)
    do(team, '.', 'take_task', '--task', called, '--worker', 'shell')
    with client(team, 'bob', 'one', '--worker', 'gone') as gone:
        abandoned = gone.tool('take_task', task=post(team))['task']
        gone.tool('take_task', task=lost, minutes=1)
    unnamed, shared = (team.stack.enter_context(client(team, 'bob', '.', *options)).tool('take_task', task=post(team))['task']
                       for options in ((), ('--worker', '')))
    programs = [team.stack.enter_context(Child(sys.executable, '-c', TAKER, team.folder / 'bob', post(team), env=PYTHON_ENV))
                for _ in range(2)]
    running, crashed = (program.line().strip() for program in programs)
    programs[1].kill()
    team.one.tool('hold', names=['brief.c'], minutes=1)
    # The board takes a larger step for an outage, which would not count against claims.
    shift_s, deadline = 0, time.monotonic() + 10 * PATIENCE
    while left(timed) > 7:
        assert time.monotonic() < deadline
        shift_s += 0.25
        set_clock(os.environ['CLOCK_SHIFT'], awake=shift_s)
    do(team, '.', 'overview', '--worker', 'shell')
    until(lambda: left(called) == 10 and min(left(kept), left(running)) > max(left(abandoned), left(crashed)), 'extensions')
    until(lambda: min(left(shared), left(unnamed)) > left(abandoned), 'an extension for the unnamed worker')
    programs[0].kill()
    hears(team.one, 'hold_lost', name='brief.c')
    assert 'hold_lost' not in str(team.two.tool('wait', wait_s=0))
    team.two.tool('take_task', task=lost)
    team.two.tool('finish_task', task=lost, result='Done')
    with client(team, 'bob', 'one', '--worker', 'gone') as back:
        hears(back, 'lost', task=lost)


def outage(team):
    """without the society the hook only warns"""
    team.founder.stop()
    team.does('agent', 'stop', 'bob')
    ran = run('agent', 'check-commit', team.folder / 'bob', '--timeout', 1, cwd=team.folder / 'two')
    assert ran.status == 0 and 'were not checked' in ran.err, ran


def main(folder):
    os.environ.update(clock_variables(folder / 'clock'), GIT_CONFIG_GLOBAL=os.devnull)
    git(folder, 'init', '-b', 'main', 'one')
    git(folder / 'one', 'commit', '--allow-empty', '-m', 'Start')
    git(folder / 'one', 'worktree', 'add', '../two')
    team = Team(folder)
    with team.stack:
        team.founder.says('ready')
        team.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--timeout', PATIENCE)
        team.join('bob')
        team.ann, team.one, team.two = (team.stack.enter_context(client(team, name, place))
                                        for name, place in (('ann', '.'), ('bob', 'one'), ('bob', 'two')))
        team.two.tool('overview')
        return play([labels, files, claims, keys, commits, founder, time_passes, outage], team, go_on=True)


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    sys.exit(1 if main(pathlib.Path(scratch)) else 0)
