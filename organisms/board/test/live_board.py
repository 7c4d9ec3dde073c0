#!/usr/bin/env python3
"""A board in long use, with a real committee: a careless author, a bad task, and more traces than are retained.

  live_board.py PROGRAM        Speaks TAP.
"""
import asyncio
import json
import re
import sys
import tempfile
import urllib.request
from contextlib import ExitStack, suppress
from pathlib import Path

from live_bed import ask, run
from service_bed import coalition_of, organism
from tap import PATIENCE, play, until

from coalition import Agent, NotFound, Refused, TimedOut, aio, read_key
from coalition.board import Board

WAIT = ('-t', str(PATIENCE))
LARGE = 16000


def board_of(up, stack):
    return Board(stack.enter_context(Agent()).bind_file(up.file, 'board'), PATIENCE)


def refusal(act, error=Refused):
    try:
        act()
    except error as e:
        return str(e)
    raise AssertionError('it was not refused')


def get(up, path):
    with urllib.request.urlopen(up.members['board-1']['http'] + path, timeout=PATIENCE) as answer:
        return answer.read().decode()


def write_private(folder, text):
    path = Path(folder, 'private')
    path.touch(0o600)
    path.write_text(text)
    return path


def careless(up, stack):
    """one author's flood shows everywhere, leaves room, and is cancelled by the operator"""
    flood, other = board_of(up, stack), board_of(up, stack)
    tasks = [flood.post(b'again') for _ in range(20)]
    assert refusal(lambda: flood.post(b'again')).startswith('full: this key has its share')
    status = run('status', up.file, *WAIT)[1]
    assert 'warning: unfinished_tasks 20 of 25, nearly full' in status and f'20 held by {flood.bond.agent.peer}\n' in status
    assert re.search(r'warning +caps .* 20 of 25 unfinished_tasks\n +next: finish', run('doctor', up.dir, *WAIT)[1])
    until(lambda: 'cap="unfinished_tasks",at_limit="refuses"} 20\n' in get(up, '/metrics'), 'this member to have all 20')
    until(lambda: get(up, '/readyz') == 'ready\nboard: unfinished_tasks is nearly full, 20 of 25\n', 'its warning')
    other.cancel(other.post(b'real work'), 'no need')
    for option in (), ('--key', up.key), ('--json',):
        status, out, err = run('board', 'post', up.file, 'board', '--body', 'whose', *option, *WAIT)
        assert (status, err.count('warning: without --key')) == (0, 0 if option else 1), err
        ask('board', 'cancel', up.file, 'board', '--task', re.findall('[0-9a-f]{64}', out)[0], '--key', up.key, *WAIT)
    assert refusal(lambda: other.cancel(tasks[0])).startswith('author: ')
    assert ask('board', 'cancel', up.file, 'board', '--author', flood.bond.agent.peer, '--reason', 'a loop',
               '--key', up.key, *WAIT) == {'cancelled': 20}
    shown = ask('board', 'show', up.file, 'board', '--task', tasks[0], *WAIT)['outcome']
    assert (shown['cause'], shown['reason']) == ('Cancelled', 'a loop')
    assert refusal(lambda: flood.result(tasks[0])) == "parked: the task has ended as Cancelled, 'a loop'"
    until(lambda: get(up, '/readyz') == 'ready\n', 'the warning to end')
    assert flood.cancel_all() == 0
    assert Board(stack.enter_context(Agent(key=read_key(up.key))).bind_file(up.file, 'board'), PATIENCE).cancel_all(
        other.bond.agent.peer) == 0
    assert 'not a key file' in refusal(lambda: read_key(write_private(up.dir, 'no key')), ValueError)


def poison(up, stack):
    """the manual's worker parks the task on which its work raises, and does the others"""
    board, tries = board_of(up, stack), []
    tasks = [board.post(b'%d' % n) for n in range(5)]
    with suppress(TimedOut):
        while len(tries) < 20:
            with suppress(ZeroDivisionError), board.take(0) as task:
                tries.append(task.body)
                task.done(b'%d' % (12 // int(task.body)))
    assert tries.count(b'0') == 3 and [board.result(task) for task in tasks[1:]] == [b'12', b'6', b'4', b'3']
    assert board.outcome(tasks[0])['reason'] == 'ZeroDivisionError' and board.show(tasks[0])['state'] == 'Parked'
    assert board.outcome(tasks[1]) is None and refusal(lambda: board.outcome('0' * 64)).startswith('task: ')


def page(up, stack):
    """/society counts the whole board, and tells a lease that has ended"""
    board = board_of(up, stack)
    task = board.claim(board.post(b'slow'))

    def summary():
        return json.loads(get(up, '/society.json'))['streams'][0]['summary']
    until(lambda: summary()['overdue'] == [task.id], 'the lease to end')
    assert {c['state']: c['n'] for c in summary()['counts']} == {'done': 4, 'held': 0, 'open': 1, 'parked': 1, 'cancelled': 20,
                                                                'blocked': 0, 'review': 0}
    task.done()


def ties(up, stack):
    """`board claim` and take() give equal tasks in the order of their distance from the key"""
    board = Board(stack.enter_context(Agent(key=read_key(up.key))).bind_file(up.file, 'board'), PATIENCE)
    tasks = [board.post(b'equal', tags=['equal']) for _ in range(12)]
    for i, nearest in enumerate(sorted(tasks, key=lambda task: int(task, 16) ^ int(board.bond.agent.peer, 16))):
        claimed = board.take(tags=['equal']).id if i % 2 else ask('board', 'claim', up.file, 'board', '--tag', 'equal', '--key', up.key, *WAIT)['task']
        assert claimed == nearest
        board.cancel(claimed)


def outlast(up, stack):
    """tasks and results outlast their traces, also at a door; a result that is gone is an error"""
    board = board_of(up, stack)
    home = Path(up.dir).parent / 'scout'
    ask('agent', 'new', 'scout', '-o', str(home))

    def pass_by(n):
        for _ in range(n):
            task = board.claim(board.post(b'q' * LARGE))
            task.done(b'r' * LARGE)
        return task.id

    async def at_the_door():
        async with aio.Agent(up.file, home=str(home), timeout=PATIENCE) as me:
            async with me.task() as task:
                assert task.text == 'waits'
                await asyncio.to_thread(pass_by, 600)
                await task.done('at last')
            unwanted = await me.post_task('unwanted')
            with suppress(KeyError):
                async with me.task(unwanted):
                    raise KeyError
            assert (await me.verify(await me.cancel_task(unwanted, 'enough'))).value['body'] == b'enough'

    early, waiting = pass_by(1), board.post(b'waits')
    pass_by(600)
    assert board.result(early) == b'r' * LARGE
    asyncio.run(at_the_door())
    assert board.result(waiting) == b'at last'
    assert 'displaced' in refusal(lambda: board.result(early), NotFound)
    status, _, err = run('board', 'show', up.file, 'board', '--task', early, '-o', str(home / 'result'), *WAIT)
    assert status != 0 and 'results_mib' in err and not (home / 'result').exists(), err


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    file = organism(folder, 'board', 'board', 'open = 20\nlease = "5s"\nresults_mib = 17')
    with coalition_of(folder, [file], '--http') as running, ExitStack() as agents:
        sys.exit(1 if play([careless, poison, page, ties, outlast], running, agents) else 0)
