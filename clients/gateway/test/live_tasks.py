#!/usr/bin/env python3
"""Planned work on a real board: through the door's tools, asyncio, the Board class and the commands.

  live_tasks.py PROGRAM        Speaks TAP.
"""
import asyncio
import json
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from door_bed import Door, let_agent_answer
from live_bed import ask, run
from service_bed import coalition_of, organism
from tap import PATIENCE, play

from coalition import Agent, aio
from coalition.board import Board

WAIT = ('-t', str(PATIENCE))
MANDATE = 'may = { post_task = "999/h", take_task = "999/h", finish_task = "999/h", review_task = "999/h", update_task = "999/h" }'
ARTIFACT = 'blake3:' + '5a' * 32


class Member(Door):
    def __init__(self, up, name):
        self.home = Path(up.dir).parent / name
        if not self.home.exists():
            ask('agent', 'new', name, '-o', str(self.home))
            (self.home / 'mandate.toml').write_text(MANDATE)
        super().__init__(up.file, '--home', str(self.home))

    def act(self, tool, **arguments):
        return self.tool(tool, once=f'{self.process.pid} {next(self.ids)}', **arguments)

    def refused(self, code, tool, **arguments):
        return self.fails(code, tool, once=f'{self.process.pid} {next(self.ids)}', **arguments)

    def post(self, text, **arguments):
        return self.act('post_task', text=text, **arguments)['task']

    def states(self, **arguments):
        return {row['task']: row['state'] for row in self.tool('tasks', **arguments)['items']}

    def news(self):
        return [(row['news'], row['task']) for row in self.tool('wait', wait_s=0)['items']]


def board_of(up, stack):
    return Board(stack.enter_context(Agent()).bind_file(up.file, 'board'), PATIENCE)


def lists(up, stack):
    """ten open tasks of a hundred are a short list with true counts; done ones come in pages"""
    board = board_of(up, stack)
    done = [board.post(b'old %d' % i, tags=['odd'] * (i % 2)) for i in range(90)]
    for task in done:
        board.claim(task).done(b'ok')
    waiting = [board.post(b'Port module %d of the parser to the new error format, with tests\nMore.' % i) for i in range(10)]
    with Member(up, 'ann') as ann:
        page = ann.tool('tasks')
        assert (page['counts'], page['total'], page['more']) == ({'ready': 10, 'done': 90}, 10, False)
        assert [row['task'] for row in page['items']] == ['t-' + task[:8] for task in waiting]
        assert len(json.dumps(page, separators=(',', ':'))) < 1500
        for arguments, expected in ({}, done), ({'tag': 'odd'}, done[1::2]):
            seen, page = [], {'more': True}
            while page['more']:
                page = ann.tool('tasks', state='done', after=page.get('next'), **arguments)
                assert page['total'] == len(expected)
                seen += [row['task'] for row in page['items']]
            assert seen == ['t-' + task[:8] for task in reversed(expected)]
        assert ann.tool('tasks', task=seen[-1])['untrusted'] == {'tags': ['odd'], 'text': 'old 1', 'result': 'ok'}
        assert ann.tool('tasks', state='posted')['total'] == 0
        ann.fails('not_found', 'tasks', task='t-00000000')
        ann.fails('argument', 'tasks', task='the first')
        ann.fails('argument', 'tasks', after='x')
    assert board.cancel_all() == 10


def plans(up, _):
    """tasks wait for each other, are reviewed and sent back, and each agent hears what concerns it"""
    with Member(up, 'ann') as ann, Member(up, 'bob') as bob:
        ann.news(), bob.news()
        posted = ann.act('post_task', text='first', review=True, tags=['c'], attachments=[ARTIFACT])
        first = posted['task']
        second = ann.post('second', after=[posted['ref']])
        third = ann.post('third', after=[posted['id'], second])
        assert bob.states() == {first: 'ready', second: 'blocked', third: 'blocked'}
        assert bob.news() == [('ready', first)]
        assert [row.get('waits_for') for row in bob.tool('tasks')['items'] if 'after' not in row] == [None, [first], [first, second]]
        assert 'blocked' in bob.refused('stale', 'take_task', task=second)['what']
        assert '2 blocked' in bob.refused('not_found', 'take_task', tags=['rust'])['what']
        taken = bob.act('take_task', tags=['rust', 'c'])
        assert (taken['task'], taken['untrusted'], taken['attachments']) == (first, 'first', [ARTIFACT])
        assert bob.act('finish_task', task=first, result='x' * 11_000)['state'] == 'review'
        assert ann.news() == [('submitted', first)] and bob.states(state='mine') == {first: 'review'}
        assert ann.tool('tasks', task=first)['untrusted']['result'] == 'x' * 11_000
        bob.refused('mandate', 'review_task', task=first, verdict='accept')
        let_agent_answer(bob.home)
        bob.refused('refused', 'review_task', task=first, verdict='accept')
        assert ann.act('review_task', task=first, verdict='redo', text='shorter')['state'] == 'ready'
        assert bob.news() == [('redo', first)]
        assert bob.act('take_task')['redo'] == {'untrusted': 'shorter'}
        bob.act('finish_task', task=first, result='y', attachments=[ARTIFACT])
        waiting = bob.send(bob.calling('take_task', {'once': 'waits', 'wait_s': 50}))
        assert ann.act('review_task', task=first, verdict='accept')['state'] == 'done'
        answer = bob.receive()
        assert (answer['id'], answer['result']['structuredContent']['task']) == (waiting['id'], second)
        assert bob.news() == [('accepted', first)]
        assert ann.tool('tasks', task=first)['result_attachments'] == [ARTIFACT]
        assert bob.act('finish_task', task=second, outcome='failed', result='no compiler')['state'] == 'ready'
        bob.act('take_task', task=second)
        assert bob.act('finish_task', task=second, outcome='failed', result='still none')['state'] == 'failed'
        assert ann.news() == [('failed', second), ('stuck', third)]
        assert ann.tool('tasks', task=second)['last']['untrusted'] == 'still none'
        assert ann.tool('tasks', state='blocked')['items'][0]['stuck'] == [second]
        ann.act('review_task', task=second, verdict='redo')
        assert 'stuck' not in ann.tool('tasks', task=third)
        for task in second, third:
            ann.act('review_task', task=task, verdict='cancel')
        assert ann.states(state='posted') == {first: 'done', second: 'cancelled', third: 'cancelled'}


def claims(up, stack):
    """a claim outlives its door and can be extended; a late result counts; what was given back comes last"""
    board = board_of(up, stack)
    tasks = {'t-' + board.post(b'%d' % i)[:8] for i in range(2)}
    with Member(up, 'bob') as bob:
        unwanted = bob.act('take_task')['task']
        bob.act('finish_task', task=unwanted, outcome='give_back', result='not my field')
        held = bob.act('take_task', minutes=5)['task']
        assert {held, unwanted} == tasks
        bob.kill()
    late = board.claim(unwanted, seconds=1)
    while not board.tasks('ready'):  # longer than the board's lease
        board.bond.agent.run(0.1)
    with Member(up, 'bob') as bob:
        assert bob.tool('tasks', state='ready')['items'][0]['last']['cause'] == 'lapsed'
        assert [(row['task'], row['minutes_left']) for row in bob.tool('tasks', state='mine')['items']] == [(held, 5)]
        bob.act('take_task', task=held, minutes=120)
        assert bob.tool('tasks', task=held)['minutes_left'] == 120
        bob.act('finish_task', task=held, result='kept')
    late.done(b'late')
    assert [board.texts(task)[1] for task in (held, unwanted)] == [b'kept', b'late']


def setbacks(up, _):
    """a task that was tried says so and comes later; its author hears of it; the oldest comes first, one's own review last"""
    with Member(up, 'ann') as ann, Member(up, 'bob') as bob, Member(up, 'cy') as cy:
        while ann.news():
            pass
        own, hard, *rest = ann.post('own', review=True), *(ann.post(f'{i} ' + 'long ' * 30) for i in range(6))
        bob.act('take_task', task=hard)
        bob.act('finish_task', task=hard, outcome='failed', result='no SDK ' * 50)
        (row,) = [row for row in cy.tool('tasks')['items'] if 'last' in row]
        assert (row['task'], row['state'], row['last']['cause'], row['attempts_left']) == (hard, 'ready', 'failed', 1)
        assert row['last']['untrusted'].endswith(f'(270 more: {hard})') and row['untrusted']['title'].endswith(' long…')
        assert cy.tool('tasks', task=hard)['last'] == {**row['last'], 'untrusted': 'no SDK ' * 50}
        assert ann.news() == [('returned', hard)]
        bob.act('take_task', task=rest[0])
        bob.act('finish_task', task=rest[0], outcome='give_back')
        cy.act('take_task', task=rest[0])
        assert ann.news() == [('returned', rest[0])]  # although it is held again
        assert 'Another agent' in bob.refused('stale', 'finish_task', task=rest[0], result='late')['next']
        for expected in *rest[1:], hard, own:
            assert ann.act('take_task')['task'] == expected
            ann.act('review_task', task=expected, verdict='cancel')
        ann.act('review_task', task=rest[0], verdict='cancel')


def together(up, stack):
    """calls of one agent that take at once, from one client or several, each get another of the oldest tasks"""
    board = board_of(up, stack)
    with Member(up, 'bob') as one, Member(up, 'bob') as other:
        for posted_first in True, False:
            def post():
                return ['t-' + board.post(b'%d' % i)[:8] for i in range(12)]

            tasks = post() if posted_first else None
            doors = [one, one, one, other]
            for i, door in enumerate(doors):
                door.send(door.calling('take_task', {'once': f'together {posted_first} {i}', 'wait_s': 50}))
            tasks = tasks or post()
            assert sorted(door.receive()['result']['structuredContent']['task'] for door in doors) == sorted(tasks[:4])
            board.cancel_all()


def python(up, stack):
    """asyncio and the Board class plan, filter and review alike"""
    board = board_of(up, stack)

    async def work():
        async with aio.Agent(up.file, home=str(Path(up.dir).parent / 'ann'), timeout=PATIENCE) as me:
            async with me.task(tags=['py']) as task:
                await task.extend(20)
                await task.done('draft')
            board.redo(task.id, 'again')
            async with me.task(task.id) as task:
                assert task.redo == 'again'
                await task.done('final\r\n', attachments=[ARTIFACT])
            assert [(t.state, t.title) for t in await me.tasks()] == [('review', 'write'), ('blocked', 'ship')]
            board.accept(first, 'é' * 2000)
            assert [note['text'] for note in board.history(first) if note['kind'] != 'Claimed'] == [
                b'draft', b'again', b'final\r\n', 'é'.encode() * 2000]
            assert (await me.show_task(first)).result == 'final\r\n' and (await me.task_counts())['ready'] == 1
            own = await me.post_task('own', review=True, tags=['sync'])
            board.take(tags=['sync'], seconds=60).done(b'theirs', attachments=[ARTIFACT])
            await me.accept_task(own)
            long = 'é' * 20000
            async with me.task(await me.post_task(long)) as task:
                await task.done(long)
            assert board.texts(task.id) == (long.encode(),) * 2 and board.result(task.id) == long.encode()

    first = board.post(b'write', tags=['py'], review=True)
    second = board.post(b'ship', after=[first])
    assert [card['waiting'] for card in board.tasks('blocked')] == [[first]]
    asyncio.run(work())
    task = board.take()
    task.extend(60)
    task.release('tired')
    assert (task.id, board.card(second)['last']['reason']) == (second, 'tired')
    assert [card['state'] for card in board.tasks('posted')] == ['done', 'ready']
    board.cancel(second)


def own_acts(up, stack):
    """`read` finds what the door's last act has done, in a map that it did not follow before too"""
    for _ in range(3):
        with Member(up, 'reader') as door:
            for _ in range(15):
                task = door.act('post_task', text='read me')
                door.act('take_task', task=task['task'])
                assert 'Held' in door.tool('read', surface='board:tasks', key=task['id'])['items'][0]['untrusted']['state']
                door.act('finish_task', task=task['task'], result='ok')
                assert door.tool('read', surface='board:finished', key=task['id'])['items']


def commands(up, _):
    """so do the commands, by short ids"""
    def board(verb, *options):
        return ask('board', verb, up.file, 'board', *options, '--key', up.key, *WAIT)

    first = 't-' + board('post', '--body', 'build\x1b[2J', '--tag', 'c', '--tag', 'make', '--review')['task'][:8]
    second = 't-' + board('post', '--body', 'test', '--after', first)['task'][:8]
    assert run('board', 'list', up.file, 'board', *WAIT)[1].splitlines() == [
        first + r'  ready      build\u{1b}[2J  tags: c, make', f'{second}  blocked    test  after: {first}', '2 of 2']
    for verdict in 'redo', 'accept':
        fence = board('claim', '--tag', 'make', '--for', '10m')['fence']
        board('done', '--task', first, '--fence', str(fence), '--result', verdict, '--attachment', ARTIFACT)
        assert board('show', '--task', first)['body'] == verdict
        board(verdict, '--task', first, '--reason', 'so')
    page = board('list', '--state', 'posted', '--limit', '1')
    assert (page['total'], page['tasks'][0]['task'], page['tasks'][0]['state']) == (2, second, 'ready')
    assert board('list', '--state', 'posted', '--after', page['next'])['tasks'][0]['task'] == first
    later = 't-' + board('post', '--body', 'later', '--tag', 'deferred')['task'][:8]
    for state, rows in ('withheld', [(later, 'withheld')]), ('ready', [(second, 'ready')]), ('blocked', []):
        assert [(row['task'], row['state']) for row in board('list', '--state', state)['tasks']] == rows
    board('cancel', '--task', later)
    for wrong in ('list', '--state', 'mine'), ('show', '--task', 't-00000000'), ('claim', '--for', '9h', '--key', up.key):
        assert run('board', wrong[0], up.file, 'board', *wrong[1:], *WAIT)[0] != 0


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    file = organism(folder, 'board', 'board', 'lease = "1s"\nattempts = 2')
    with coalition_of(folder, [file]) as running, ExitStack() as agents:
        sys.exit(1 if play([lists, plans, claims, setbacks, together, python, commands, own_acts], running, agents) else 0)
