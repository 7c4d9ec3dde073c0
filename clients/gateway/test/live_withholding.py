#!/usr/bin/env python3
"""Postponed tasks, stopped epics and closing, in a real society.

  MK_CLOCK_SHIFT=LIBRARY live_withholding.py PROGRAM        Speaks TAP.
"""
import asyncio
import datetime
import os
import pathlib
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from clocks import DAY, clock_variables, set_clock
from door_bed import Door, let_agent_answer
from tap import PATIENCE, play, until
from team_bed import Team

from coalition import aio

# The society's clock starts at noon, so that no day ends by itself during the test.
AHEAD = (DAY // 2 - time.time()) % DAY
TOMORROW = datetime.datetime.fromtimestamp(time.time() + AHEAD + DAY, datetime.timezone.utc).date()


def post(door, text, **arguments):
    return door.tool('post_task', text=text, **arguments)['task']


def rows(door, **arguments):
    return {row['task']: row for row in door.tool('tasks', **arguments)['items']}


def news(door):
    items = door.tool('wait', wait_s=0)['items']
    return items and [(row['news'], row['task']) for row in items] + news(door)


def start(team):
    while tasks := rows(team.ann):
        for task in tasks:
            team.ann.tool('review_task', task=task, verdict='cancel')
    news(team.ann), news(team.bob)
    return team.ann, team.bob


def postponing(team):
    """a postponed epic withholds its subtasks from lists, counts, news and claims, until it is resumed"""
    ann, bob = start(team)
    epic = post(ann, 'The epic', tags=['api', 'Deferred'])
    task = post(ann, 'A subtask', parent=post(ann, 'A part', parent=epic), tags=['bug'])
    assert rows(bob, state='ready') == {} and rows(bob, state='ready', query='subtask') == {} and news(bob) == []
    with Door(None, '--home', str(team.folder / 'bob'), '--brief') as short:
        for door in short, bob:
            assert door.tool('tasks')['counts'] == {'withheld': 3} and rows(door)[epic]['withheld'] == 'postponed'
            assert rows(door, query='subtask')[task]['state'] == 'withheld'
    for query in {}, {'query': 'subtask'}:
        assert task in rows(bob, state='withheld', **query) and bob.tool('tasks', state='blocked', **query)['total'] == 0
    shown = team.ask('agent', 'do', 'cy', 'tasks', '--task', task)  # a gateway without copies
    assert (shown['state'], shown['withheld']) == ('withheld', f'epic {epic} is postponed'), shown
    assert 'none is ready for you; 0 blocked, 3 withheld' in bob.fails('not_found', 'take_task')['what']
    dated = ann.tool('update_task', task=task, postpone=str(TOMORROW))
    assert (dated['withheld'], dated['postponed_until']) == (f'epic {epic} is postponed', str(TOMORROW)), dated
    assert 'postponed_until' not in ann.tool('update_task', task=task, postpone='no')
    assert 'withheld' not in ann.tool('update_task', task=epic, postpone='no')
    assert rows(bob)[epic]['untrusted']['tags'] == ['api'] and news(bob) == [('ready', task)]
    ann.tool('update_task', task=epic, note='Only a note')
    assert news(bob) == []
    taken = bob.tool('take_task')
    assert (taken['tags'], taken['parent_title']) == ({'untrusted': ['bug']}, {'untrusted': 'A part'}) and 'warning' not in taken


def stopped_epics(team):
    """a blocked or cancelled epic stops its subtasks, but not one that waits for them; by name they can be taken"""
    ann, bob = start(team)
    design, dropped, own = post(ann, 'Design', assignee='ann'), post(ann, 'Dropped'), post(ann, 'Waits for its own')
    epic = post(ann, 'Build', after=[design])
    waiting, orphan, free = (post(ann, 'Subtask', parent=parent) for parent in (epic, dropped, own))
    ann.tool('update_task', task=own, after=[free])
    assert 'no longer handed out' in ann.tool('review_task', task=dropped, verdict='cancel')['warning']
    listed = rows(bob)
    assert set(rows(bob, state='blocked')) == {epic, own} and set(rows(bob, state='withheld')) == {waiting, orphan}
    assert (listed[waiting]['withheld'], listed[orphan]['withheld']) == (f'epic {epic} is blocked', f'epic {dropped} is cancelled')
    assert news(bob) == [('ready', free)] and bob.tool('take_task')['task'] == free
    bob.fails('not_found', 'take_task')
    taken = bob.tool('take_task', task=orphan)
    assert taken['withheld'] == f'epic {dropped} is cancelled' and taken['parent_title'] == {'untrusted': 'Dropped'} and taken['warning']
    bob.tool('finish_task', task=orphan, outcome='give_back')
    assert 'withheld' in rows(bob)[orphan]
    ann.tool('review_task', task=design, verdict='close')
    assert news(bob) == [('ready', waiting)]
    ann.tool('review_task', task=dropped, verdict='redo')
    assert ('ready', orphan) in news(bob)
    bob.tool('take_task', task=epic)
    assert bob.tool('finish_task', task=epic, result='Early')['open_children'] == 1


def asked_for(team):
    """a call that asks for a tag that postpones gets the tasks with that very tag, unless their epic is stopped"""
    ann, bob = start(team)
    dated, later = f'deferred:{TOMORROW}', post(ann, 'Postponed epic', tags=['deferred'])
    dropped = post(ann, 'Dropped epic')
    stopped = post(ann, 'Under a cancelled epic', tags=['deferred'], parent=post(ann, 'Part', tags=['deferred'], parent=dropped))
    ann.tool('review_task', task=dropped, verdict='cancel')
    post(ann, 'Another tag', tags=['api'], parent=later)
    wanted = [post(ann, 'Night job', tags=['Deferred']), post(ann, 'Its subtask', tags=['deferred'], parent=later)]
    tomorrow = post(ann, 'Dated', tags=[dated])
    for query in {}, {'query': 'job'}:
        listed = rows(bob, state='ready', tag='deferred', **query)
        assert listed[wanted[0]]['state'] == 'ready' and listed.keys().isdisjoint({stopped, tomorrow}), listed
    assert rows(bob, state='ready') == {}
    bob.fails('not_found', 'take_task')
    assert [bob.tool('take_task', tags=['api', 'deferred'])['task'] for _ in wanted] == wanted
    bob.fails('not_found', 'take_task', tags=['api', 'deferred'])
    assert bob.tool('take_task', tags=[dated])['task'] == tomorrow
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(bob.tool, 'take_task', tags=['deferred'], wait_s=50)
        assert post(ann, 'New', tags=['deferred']) == waiting.result()['task']


def own_choice(team):
    """a gateway that chooses by itself, because a person must confirm, follows the same rule"""
    ann, _ = start(team)
    post(ann, 'Subtask', priority=0, parent=post(ann, 'Epic', tags=['deferred']))
    wanted = post(ann, 'Wanted')
    mandate = team.folder / 'cy/mandate.toml'
    before = mandate.read_text()
    mandate.write_text('[may]\ntake_task = "confirm 9/h"\nfinish_task = "9/h"\n')

    async def work():
        async with aio.Agent(team.folder / 'cy/coalition.toml', home=str(team.folder / 'cy'), timeout=PATIENCE, confirm=lambda _: True) as me:
            async with me.task() as task:
                assert task.id == wanted
                await task.done('Done')

    asyncio.run(work())
    with team.door('cy') as cy:
        assert '2 withheld' in cy.fails('not_found', 'take_task')['what']
    mandate.write_text(before)


def deep_tree(team):
    """a gateway without copies finds an epic that is 30 levels up"""
    ann, _ = start(team)
    task = epic = post(ann, 'Root', tags=['deferred'])
    for _ in range(30):
        task = post(ann, 'Level', parent=task)
    assert team.ask('agent', 'do', 'cy', 'tasks', '--task', task)['withheld'] == f'epic {epic} is postponed'


def bad_input(team):
    """`postpone` refuses malformed and past dates, and a ninth tag; a malformed date in `tags` gets a warning"""
    ann, bob = team.ann, team.bob
    task = post(ann, 'Full', tags=list('abcdefgh'))
    bad = ann.tool('post_task', text='Bad', tags=['deferred:2027-02-30'])
    assert 'no valid date' in bad['warning'], bad
    edited = ann.tool('update_task', task=bad['task'], tags=['deferred:soon'])
    assert 'no valid date' in edited['warning'] and edited['withheld'] == 'postponed', edited
    ann.tool('review_task', task=bad['task'], verdict='cancel', text='Not needed')
    ann.fails('argument', 'update_task', task=task, postpone='next week')
    assert 'today is' in ann.fails('argument', 'update_task', task=task, postpone='2020-01-01')['what']
    assert 'at most 8' in ann.fails('argument', 'update_task', task=task, postpone=True)['what']
    assert ann.tool('update_task', task=task, postpone=True, tags=['a'])['withheld'] == 'postponed'
    bob.fails('refused', 'update_task', task=task, postpone='no')
    assert 'warning' not in ann.tool('update_task', task=task, tags=['b', 'deferred:2099-01-05'])
    resumed = ann.tool('update_task', task=task, tags=['c'])
    assert 'withheld' not in resumed and 'postpone=2099-01-05' in resumed['warning'], resumed
    assert 'warning' not in ann.tool('update_task', task=task, tags=['d'])
    assert 'no task was imported' in ann.fails('argument', 'tasks', task='old-typo')['what']
    assert 'also takes: --value' in team.does('agent', 'do', 'ann', 'write', 'plan', 'A text', status=2)


def closing(team):
    """an author closes an unclaimed task, also a blocked one; others, and a held task, are refused"""
    ann, bob = start(team)
    held = post(ann, 'Held')
    task = post(ann, 'Blocked', after=[held], review=True)
    for name in 'ann', 'bob':
        let_agent_answer(team.folder / name)
    post(ann, 'Subtask', parent=task)
    bob.tool('take_task', task=held)
    assert 'nobody holds' in ann.fails('stale', 'review_task', task=held, verdict='close')['what']
    assert 'not finished yet' in ann.fails('stale', 'review_task', task=held, verdict='accept')['next']
    assert 'may close' in bob.fails('refused', 'review_task', task=task, verdict='close')['untrusted']
    closed = team.ask('agent', 'do', 'ann', 'review_task', task, 'close', '--text', 'Merged')
    assert (closed['state'], closed['open_children']) == ('done', 1) and closed['warning'], closed
    assert ann.tool('review_task', task=task, verdict='close', text='Again')['state'] == 'done'
    shown = bob.tool('tasks', task=task)
    assert (shown['worker'], shown['untrusted']['result']) == ('ann', 'Merged')
    assert ('accepted', task) not in news(ann)


def news_count(team):
    """the answer to an action does not count the news that the action has made obsolete"""
    ann, bob = start(team)
    task = post(ann, 'For Bob', assignee='bob', review=True)
    until(lambda: bob.tool('tasks').get('news') == 1, 'the assignment')
    assert 'news' not in bob.tool('take_task', task=task)
    bob.tool('finish_task', task=task, result='Done')
    until(lambda: ann.tool('tasks').get('news') == 1, 'the result')
    assert 'news' not in ann.tool('review_task', task=task, verdict='accept')


def brief(team):
    """only with --brief, news ends the wait of take_task, unless it is a task to take; the overview omits internal surfaces"""
    def surfaces(door):
        return {item['surface'] for item in door.tool('overview')['items']}
    ann, full = start(team)
    internal = {'workspace:member_details', 'workspace:pending', 'workspace:erasures', 'workspace:host_archives'}
    with Door(None, '--home', str(team.folder / 'bob'), '--brief') as bob, ThreadPoolExecutor(1) as pool:
        assert internal < surfaces(full) and internal.isdisjoint(surfaces(bob))
        waiting = pool.submit(bob.fails, 'not_found', 'take_task', wait_s=50)
        ann.tool('say', text='Hello', to='bob')
        assert 'You have news' in waiting.result()['next']
        assert 'None became ready' in full.fails('not_found', 'take_task', wait_s=1)['next']
        assert bob.tool('wait')['items'][0]['untrusted'] == 'Hello'
        assert 'none is ready for you' in bob.fails('not_found', 'take_task')['what']
        waiting = pool.submit(bob.tool, 'take_task', wait_s=50)
        assert post(ann, 'For Bob', assignee='bob') == waiting.result()['task']


def python(team):
    """asyncio postpones, resumes and closes"""
    async def work():
        async with aio.Agent(team.folder / 'ann/coalition.toml', home=str(team.folder / 'ann'), timeout=PATIENCE) as me:
            ref = await me.post_task('Later')
            for when, reason in (TOMORROW, f'postponed until {TOMORROW}'), (True, 'postponed'), (False, None):
                await me.update_task(ref, postpone=when)
                assert (await me.show_task(ref)).withheld == reason
            await me.close_task(ref, 'Not needed')
            assert (await me.show_task(ref)).result == 'Not needed'

    asyncio.run(work())


def date_passes(team):
    """when the day begins, a waiting take_task gets a task, and the others are news"""
    ann, bob = start(team)
    epic, first = post(ann, 'Epic'), post(ann, 'First', tags=[f'deferred:{TOMORROW}', 'first'])
    task = post(ann, 'Subtask', parent=epic)
    ann.tool('update_task', task=epic, postpone=str(TOMORROW))
    assert set(rows(bob, tag='deferred')) == {epic, first} and news(ann) == [] and news(bob) == []
    with ThreadPoolExecutor(1) as pool:
        bob.fails('not_found', 'take_task')
        waiting = pool.submit(bob.tool, 'take_task', tags=['first'], wait_s=50)
        set_clock(os.environ['CLOCK_SHIFT'], ahead=AHEAD + DAY)
        assert waiting.result()['task'] == first
    until(lambda: ('ready', task) in news(ann), 'the news')
    bob.tool('update_task', task=epic, note='A later note')
    assert news(ann) == [('note', epic)]


def main(folder):
    os.environ.update(clock_variables(folder / 'clock', ahead=AHEAD))
    team = Team(folder)
    with team.stack:
        team.founder.says('ready')
        for name in 'ann', 'bob', 'cy':
            team.join(name)
            mandate = folder / name / 'mandate.toml'
            mandate.write_text(mandate.read_text().replace('120/h', '999/h'))
        team.ann, team.bob = (team.stack.enter_context(team.door(name)) for name in ('ann', 'bob'))
        return play([postponing, stopped_epics, deep_tree, asked_for, own_choice, bad_input, closing, news_count, brief, python, date_passes], team, go_on=True)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as directory:
        failed = main(pathlib.Path(directory))
    sys.exit(1 if failed else 0)
