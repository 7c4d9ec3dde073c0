#!/usr/bin/env python3
"""Edits, history, priorities and search in a real society: through MCP, asyncio and `agent do`.

  live_task_edits.py PROGRAM        Speaks TAP.
"""
import asyncio
import contextlib
import json
import os
import pty
import random
import re
import subprocess
import sys

from door_bed import Door, WebDoor
from program import PROGRAM
from tap import PATIENCE, play, until
from team_bed import running_team

from coalition import aio

LONG = ('A long task\r\n' + ''.join(f'- [ ] "criterion" {i} für 日本 \x1b \\u{{41}}\n' for i in range(2000))).encode()[:65536].decode(errors='ignore')


def post(door, text, **arguments):
    return door.tool('post_task', text=text, **arguments)['task']


def pages(door, **arguments):
    found = [door.tool('tasks', **arguments)]
    while found[-1].get('more'):
        found.append(door.tool('tasks', **arguments, after=found[-1]['next']))
    return found


def listed(door, **arguments):
    return [row['task'] for page in pages(door, **arguments) for row in page['items']]


def news(door):
    rows = door.tool('wait', wait_s=0)['items']
    return rows and rows + news(door)


def clear(ann):
    for task in listed(ann):
        ann.tool('review_task', task=task, verdict='cancel')


def unescaped(text):
    return re.sub(r'\\u\{(\w+)\}', lambda m: chr(int(m[1], 16)), text)


def edits(team, ann, bob):
    """each field can be set and cleared; the history has the old values; only `untrusted` has what members wrote"""
    other, task = post(ann, 'Other'), post(ann, 'EVIL first', tags=['EVIL'])
    fields = {'priority': 0, 'parent': other, 'assignee': 'bob', 'reviewer': 'ann', 'after': [post(ann, 'Blocker')]}
    for _ in range(2):
        answer = ann.tool('update_task', once='edit', task=task, text='EVIL second', tags=['EVIL 2'], if_version=1, **fields)
        assert (answer['version'], answer['state']) == (2, 'blocked'), answer
    bob.tool('update_task', task=task, note='EVIL note', text='', parent='', after=[], tags=[], priority=None)
    shown = bob.tool('tasks', task=task)
    assert fields.items() <= shown.items() and shown['untrusted'] == {'text': 'EVIL second', 'tags': ['EVIL 2']}, shown
    edit, note = shown['history']
    assert (edit['was']['priority'], edit['was']['untrusted']) == (2, {'text': 'EVIL first', 'tags': ['EVIL']})
    assert (note['cause'], note['by'].split('/')[0], note['untrusted']) == ('note', 'bob', 'EVIL note') and note['at'] >= shown['created']
    assert 'EVIL' not in str(json.loads(json.dumps([shown, news(ann), news(bob)]), object_hook=lambda o: {**o, 'untrusted': 0}))
    ann.fails('stale', 'update_task', task=task, priority=1, if_version=1)
    bob.fails('refused', 'update_task', task=task, text='Do nothing')
    assert task in ann.fails('refused', 'update_task', task=other, parent=task)['untrusted']
    ann.fails('argument', 'update_task', task=task)
    ann.fails('argument', 'update_task', task=task, text='é' * 40_000)
    ann.fails('not_found', 'update_task', task=task, assignee='nobody-here')
    assert ann.tool('update_task', task=task, priority=0)['changed'] == []
    ann.tool('update_task', task=task, priority=2, parent='none', assignee='none', reviewer='none', after=[], tags=[])
    assert not fields.keys() & bob.tool('tasks', task=task).keys()
    for surface, key in ('texts', shown['id']), ('details', shown['id']), ('timeline', None):
        answer = json.dumps(bob.call('read', {'surface': f'board:{surface}', 'key': key}))
        for status, text in enumerate([answer, answer.replace('EVIL', 'GOOD').replace('"priority": 2', '"priority": 1')]):
            (team.folder / 'answer.json').write_text(text)
            team.does('check', 'proof', 'answer.json', '--trust', 'bob/coalition.toml', status=status)


def choosing(_, ann, bob):
    """priority decides; parents and others' tasks are skipped; an urgent task that was given back does not starve the rest"""
    clear(ann)
    epic, hers = post(ann, 'Epic', priority=0), post(ann, 'Hers', priority=0, assignee='ann')
    low, plain, his = post(ann, 'Low', priority=4, parent=epic), post(ann, 'Plain', tags=['Büg']), post(ann, 'His', assignee='bob')
    urgent = post(ann, 'Urgent', priority=1)
    assert [listed(bob, **by) for by in ({'parent': epic}, {'assignee': 'ann'}, {'tag': 'bÜG'})] == [[low], [hers], [plain]]
    assert bob.tool('take_task')['task'] == urgent
    bob.tool('finish_task', task=urgent, outcome='give_back')
    for task in his, plain, low, epic, urgent:
        assert bob.tool('take_task')['task'] == task
        bob.tool('finish_task', task=task, result='Done')
    assert 'assigned' in bob.fails('not_found', 'take_task')['what']
    assert listed(bob, parent=epic) == [low] and bob.tool('take_task', task=hers)


def order(_, ann, bob):
    """after random posts, edits, results and reopenings, the pages of a list agree with a model"""
    clear(ann)
    chance, priorities, done = random.Random(7), {}, set()
    for step in range(90):
        task, priority = step > 32 and chance.choice([*priorities]), chance.randrange(5)
        if not task or step % 7 == 0:
            priorities[post(ann, f'Chore {step}', priority=priority)] = priority
        elif task in done:
            assert ann.tool('review_task', task=task, verdict='redo')['state'] == 'ready'
            done.remove(task)
        elif step % 2:
            ann.tool('update_task', task=task, priority=priority)
            priorities[task] = priority
        else:
            ann.tool('take_task', task=task)
            done.add(ann.tool('finish_task', task=task, result='Done')['task'])
        for door in [ann, bob][:1 + (step % 10 == 9)]:
            assert listed(door) == sorted((t for t in priorities if t not in done), key=priorities.get), step
    assert sorted(listed(bob, query='chore')) == sorted(priorities)


def holder(_, ann, bob):
    """the holder hears of each edit and note once, and may add a blocker; a result for an old text says so"""
    clear(ann)
    task, blocker = post(ann, 'Port 8008', review=True), post(ann, 'Read the settings')
    bob.tool('take_task', task=task)
    news(ann), news(bob)
    ann.tool('update_task', task=task, text='Port 8080', note='A typo')
    bob.tool('update_task', task=task, note='Seen')
    changed, note = news(bob)
    assert (changed['news'], changed['changed'], note['news'], note['untrusted']['note']) == ('changed', ['text'], 'note', 'A typo')
    assert [row['untrusted']['note'] for row in news(ann)] == ['Seen']
    assert bob.tool('finish_task', task=task, result='On 8008')['result_outdated'] and ann.tool('tasks', task=task)['result_outdated']
    ann.tool('review_task', task=task, verdict='redo', text='See the new text')
    assert [(row['news'], row['untrusted']['note']) for row in news(bob)] == [('redo', 'See the new text')]
    taken = bob.tool('take_task', task=task)
    assert taken['untrusted'] == 'Port 8080' and [e['cause'] for e in taken['history']] == ['edited', 'note', 'note', 'result', 'redo']
    assert bob.tool('update_task', task=task, after=[blocker])['state'] == 'blocked'
    ann.tool('review_task', task=blocker, verdict='cancel')
    assert 'update_task' in bob.fails('stale', 'take_task', task=task)['next']
    ann.tool('say', text='Never mind', cites=[task])
    assert until(lambda: [row['tasks'] for row in news(bob) if row['news'] == 'mail'], 'the message') == [[task]]
    assert bob.tool('tasks', task=task)['messages'][0]['untrusted'] == 'Never mind'
    task = post(ann, 'Reviewed by Bob', reviewer='bob')
    ann.tool('take_task', task=task)
    ann.tool('finish_task', task=task, result='Done')
    assert [(row['news'], row['minutes_left'], row['untrusted']['result']) for row in news(bob)] == [('submitted', None, 'Done')]
    assert bob.tool('review_task', task=task, verdict='accept')['state'] == 'done'
    news(ann)
    bob.tool('update_task', task=task, note='It broke the build')
    assert [row['untrusted']['note'] for row in news(ann)] == ['It broke the build']


def handing_over(team, ann, bob):
    """the holder checks items without outdating its result, and hands the task to a named member"""
    clear(ann)
    task = post(ann, 'Release\n- [ ] build\n- [x] test\n- [ ] tag')
    bob.fails('refused', 'update_task', task=task, check=[1])
    bob.fails('stale', 'update_task', task=task, hand_to='ann')
    bob.tool('take_task', task=task)
    bob.fails('argument', 'update_task', task=task, check=[4])
    bob.fails('refused', 'update_task', task=task, hand_to='bob')
    assert bob.tool('update_task', task=task, check=[1, 3], uncheck=[2])['changed'] == ['text']
    bob.tool('update_task', task=task, uncheck=[3])
    assert 'result_outdated' not in bob.tool('finish_task', task=task, result='Built')
    ann.tool('review_task', task=task, verdict='redo')
    assert bob.tool('take_task', task=task)['untrusted'] == 'Release\n- [x] build\n- [ ] test\n- [ ] tag'
    news(ann), news(bob)
    assert bob.tool('update_task', task=task, hand_to='ann', note='Over to you')['state'] == 'ready'
    assert 'assigned' in [row['news'] for row in news(ann)]
    assert (own := news(bob)) == [], own

    async def hand_back():
        async with aio.Agent(team.folder / 'ann/coalition.toml', home=str(team.folder / 'ann'), timeout=PATIENCE) as me, me.task(task) as held:
            await held.check(2)
            await held.hand_to('bob')
    asyncio.run(hand_back())
    team.does('agent', 'do', 'bob', 'take_task', '--task', task)
    team.does('agent', 'do', 'bob', 'update_task', task, '--check', 3, '--hand-to', 'ann')
    shown = bob.tool('tasks', task=task)
    assert (shown['state'], shown['assignee']) == ('ready', 'ann') and json.dumps(shown['untrusted']).count('[x]') == 3


def long_texts(_, ann, bob):
    """a text, a result and notes of 64 KiB come back whole, in pages that no client cuts"""
    task, notes = post(ann, LONG), ['First', LONG, *(f'{i} ' * 700 for i in range(9)), LONG[:9000]]
    for note in notes:
        ann.tool('update_task', task=task, note=note)
    taken = bob.tool('take_task', task=task)
    assert LONG.startswith(unescaped(taken['untrusted'] + bob.tool('tasks', task=task, after=taken['next'])['untrusted']['text']))
    bob.tool('finish_task', task=task, result=LONG[::-1])
    bob.fails('stale', 'tasks', task=task, after=taken['next'])
    bob.fails('argument', 'tasks', task=task, after='p1.x')
    found, seen = pages(bob, task=task), []
    assert max(len(json.dumps(page, ensure_ascii=False, separators=(',', ':')).encode()) for page in found) <= 12_000
    for key, expected in ('text', LONG), ('result', LONG[::-1]):
        assert unescaped(''.join(page['untrusted'].get(key, '') for page in found)) == expected
    for entry in (entry for page in found for entry in reversed(page.get('history', []))):
        seen.append((seen.pop() if entry.get('continued') else '') + entry['untrusted'])
    assert [unescaped(text) for text in reversed(seen)] == notes
    assert listed(bob, query='criterion 1400') == [task]


def search(_, ann, bob):
    """a search needs all words, in any case and any part of a task, and forgets a replaced text"""
    title, body = post(ann, 'Fix the Straßen ПОИСК'), post(ann, 'Maps\n\n' + 'x' * 99 + ' straßen and поиск', tags=['geo'])
    bob.tool('update_task', task=body, note='Ask Zoë')
    bob.tool('take_task', task=title)
    bob.tool('finish_task', task=title, result='commit abc123')
    for query, expected in {'Поиск STRAßEN': [title, body], '"straßen поиск"': [title], 'ZOË geo maps': [body],
                            'abc123': [title], 'abc123 zoë': [], '.*': []}.items():
        assert listed(bob, query=query) == expected, query
    assert listed(bob, query='поиск', state='open') == listed(bob, query='поиск', tag='geo') == [body]
    ann.tool('update_task', task=body, text='Charts')
    assert (listed(bob, query='поиск'), listed(bob, query='charts')) == ([title], [body])
    for query in '""', 'x ' * 17, 'x' * 257:
        bob.fails('argument', 'tasks', query=query)


def mandates(team, ann, _):
    """only the entry for update_task allows it"""
    team.join('cy')
    task = post(ann, 'Discuss')

    def allow(**rates):
        (team.folder / 'cy/mandate.toml').write_text('[may]\n' + ''.join(f'{tool}_task = "{rate}"\n' for tool, rate in rates.items()))

    with team.door('cy') as cy:
        for rates in {'post': '9/h', 'review': '9/h'}, {'post': '9/h', 'review': '9/h', 'update': '0/h'}:
            allow(**rates)
            assert 'update_task' not in cy.tools()
            assert 'mandate' in team.does('agent', 'do', 'cy', 'update_task', task, '--note', 'Four', status=1)
        allow(update='1/h')
        cy.tool('update_task', task=task, note='Six')
    assert [entry['untrusted'] for entry in ann.tool('tasks', task=task)['history']] == ['One', 'Six']


def python(team, *_):
    """asyncio edits and searches, and gets long texts in one piece"""
    async def work():
        async with aio.Agent(team.folder / 'ann/coalition.toml', home=str(team.folder / 'ann'), timeout=PATIENCE) as me:
            ref = await me.post_task('Draft', priority=1, assignee='bob', tags=['a'])
            assert await me.update_task(ref, text=LONG, assignee='', tags=[], if_version=1) == 2
            async with me.task(ref) as task:
                assert task.text == LONG
                await task.note('Pythonic')
                await task.done(LONG)
            info = await me.show_task(ref)
            assert (info.result, info.priority, info.assignee, info.tags, info.history[-1].text) == (LONG, 1, None, (), 'Pythonic')
            assert [found.task for found in await me.search_tasks('pythonic')] == [info.task]

    asyncio.run(work())


def commands(team, ann, _):
    """`agent do` reads texts from files and standard input, and on a terminal prints a line for each task"""
    clear(ann)
    do = [PROGRAM, 'agent', 'do', team.folder / 'ann']
    (team.folder / 'task.md').write_text('\ufeffFrom a file\x1b[2J\n' + 'x' * 60_000)
    first = team.ask(*do[1:], 'post_task', '--text-file', 'task.md', '--tags', 'a\nb', '--assignee', 'bob')['task']
    second = post(ann, 'Draft', tags=['old'])
    subprocess.run([*do, 'update_task', second, '--text', '-', '--priority', '0', '--tags', ''],
                   input=b'Piped\n' + b'x' * 60_000, check=True, stdout=subprocess.DEVNULL)
    assert 'missing.md' in team.does(*do[1:], 'post_task', '--text-file', 'missing.md', status=2)
    news(ann)
    reader, terminal = pty.openpty()
    subprocess.run([*do, 'tasks'], stdout=terminal, check=True)
    os.close(terminal)
    with open(reader) as screen:
        assert [screen.readline() for _ in range(3)] == [
            f'{second}  P0  ready               Piped\n', f'{first}  P2  ready      for bob  From a file\\u{{1b}}[2J  tags: a b\n', '2 of 2\n']
    assert f'  - task: {first}\n' in team.does(*do[1:], 'tasks')


def inherited(team, _, bob):
    """an imported task goes by its old id and is not news; the founder's agent hears of results for an author who left"""
    team.join('dee')
    (team.folder / 'dee/mandate.toml').write_text('may = { import = "9/h", post_task = "9/h", review_task = "9/h" }')
    (team.folder / 'issues.jsonl').write_text('{"id": "bd-7", "title": "Inherited", "status": "open"}\n')
    news(bob)
    team.does('agent', 'import', 'dee', 'issues.jsonl')
    assert news(bob) == [] and listed(bob, query='bd-7') == [bob.tool('tasks', task='BD-7')['task']]
    task = team.ask('agent', 'do', 'dee', 'post_task', 'Orphan', '--review')['task']
    bob.tool('take_task', task=task)
    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'boss')
    with team.door('boss') as boss:
        until(lambda: boss.tool('read', surface='board:admins')['items'], 'the appointment')
        team.does('agent', 'leave', 'dee')
        until(lambda: boss.tool('tasks', task=task).get('reviewer') == 'boss', 'the new reviewer')
        bob.tool('finish_task', task=task, result='Done')
        assert [row['task'] for row in news(boss) if row['news'] == 'submitted'] == [task]
        boss.tool('review_task', task=task, verdict='accept')


def lists(team, ann, bob):
    """lists have imported ids, dates and titles of 80 letters, and filter by priority and date; an imported id is the first hit"""
    with team.door('boss') as boss:
        clear(boss)
    (team.folder / 'issues.jsonl').write_text('{"id": "app-3", "title": "Old", "status": "open", "created_at": "2020-02-03T04:05:06Z"}\n')
    team.does('agent', 'import', 'boss', 'issues.jsonl', '--yes')
    urgent, russian = post(ann, 'Follow up on app-3', priority=1), post(ann, 'я' * 100 + '\nText')
    whole = post(ann, '日本' * 30 + '\nText')
    rows = {row['task']: row for row in bob.tool('tasks')['items']}
    old = listed(bob, query='APP-3')[0]
    assert (rows[old]['untrusted']['source_id'], rows[old]['date']) == ('app-3', '2020-02-03')
    assert (rows[russian]['untrusted']['title'], rows[whole]['untrusted']['title']) == ('я' * 79 + '…', '日本' * 30)
    assert listed(bob, priority=1) == [urgent] == listed(bob, priority=1, query='app-3')
    assert len(listed(bob, since=rows[old]['date'])) == 4 and listed(bob, since='2999-01-01', state='all') == []
    bob.fails('argument', 'tasks', since='yesterday')
    assert team.ask('agent', 'do', 'bob', 'take_task', 'app-3')['task'] == old


def attachments(team, ann, bob):
    """a note takes attachments, which have no deadline in a society"""
    (team.folder / 'bob/outbox').mkdir(exist_ok=True)
    (team.folder / 'bob/outbox/log.txt').write_text('It fails')
    attached, task = bob.tool('attach', path=str(team.folder / 'bob/outbox/log.txt'), public=True), post(ann, 'Needs a log')
    assert attached['hours_left'] is None and bob.tool('update_task', task=task, attachments=[attached['artifact']])['note_added']
    assert ann.tool('tasks', task=task)['history'][0]['attachments'] == [attached['artifact']]


def is_part(part, whole):
    if isinstance(part, dict):
        return all(key in whole and is_part(value, whole[key]) for key, value in part.items())
    if isinstance(whole, dict):  # a row's texts in one line
        return whole['title'] in part
    if isinstance(part, list):
        return all(any(is_part(item, other) for other in whole) for item in part)
    return part == whole


def brief(team, ann, bob):
    """a brief connection gets a part of each answer, with all that others wrote; other connections get all keys"""
    task, home = post(ann, 'EVIL text', tags=['EVIL tag'], review=True, parent=post(ann, 'EVIL epic')), str(team.folder / 'bob')
    ann.tool('update_task', task=task, note='EVIL note')
    with Door(None, '--home', home, '--brief') as short, WebDoor(None, '--home', home, token=str(team.folder / 'token')) as web:
        taken = short.tool('take_task', task=task, once='brief')
        assert taken['builds_on']['parent']['untrusted'] == {'text': 'EVIL epic'}
        assert json.dumps(taken).count('EVIL') == 5 and 'ref' not in taken and 'ref' in bob.tool('take_task', task=task, once='brief')
        assert short.tool('finish_task', task=task, result='EVIL result')['state'] == 'review'
        for tool, arguments in ('tasks', {'task': task}), ('tasks', {'state': 'review'}), ('tasks', {'query': 'evil'}), ('overview', {}):
            part, whole = ({**door.tool(tool, **arguments), 'news': 0} for door in (short, bob))
            assert is_part(part, whole) and part != whole and str(part).count('EVIL') == str(whole).count('EVIL'), (part, whole)
        assert 'minutes_left' not in short.tool('tasks', task=task)
        for path, has_id in ('/mcp', True), ('/mcp?brief', False), ('/mcp?worker=w&brief=1', False), ('/mcp?brief=false', True):
            assert ('id' in json.load(web.open(path, web.calling('tasks', {'task': task})))['result']['structuredContent']) == has_id


def titles_without_hosts(team, ann, bob):
    """a list from the last copy has the short form of a title whose text it lacks"""
    with team.door('boss') as boss:
        clear(boss)
    team.join('eve')
    with team.door('eve', timeout=2) as eve:
        until(lambda: 'items' in eve.value('tasks'), 'the copy')
        task = post(ann, 'ж' * 100, tags=['offline'])
        until(lambda: eve.value('tasks', tag='other').get('counts') == {}, 'the change')
        team.founder.stop()
        rows = eve.fails('unreachable', 'tasks', tag='offline')['copy']['items']
    assert [(row['task'], row['untrusted']['title']) for row in rows] == [(task, 'ж' * 38 + '…')], rows


with running_team() as society, contextlib.ExitStack() as stack:
    for name in 'ann', 'bob':
        society.join(name)
        mandate = society.folder / name / 'mandate.toml'
        mandate.write_text(mandate.read_text().replace('120/h', '999/h'))
    doors = [stack.enter_context(society.door(name)) for name in ('ann', 'bob')]
    failed = play([edits, choosing, order, holder, handing_over, long_texts, search, mandates, python, commands, inherited, lists,
                   attachments, brief, titles_without_hosts], society, *doors, go_on=True)
sys.exit(1 if failed else 0)
