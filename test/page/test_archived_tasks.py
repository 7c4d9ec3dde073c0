#!/usr/bin/env python3
"""Archived tasks as agents see them, in a society whose board keeps only about 256 ended tasks.

  test_archived_tasks.py PROGRAM
"""
import asyncio
import concurrent.futures
import contextlib
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import warnings

from door_bed import WebDoor
from owner_bed import Page, join_alice_and
from program import PROGRAM, run
from tap import PATIENCE, play, until
from team_bed import Team

import coalition
from coalition.aio import Agent
from coalition.board import Board

IMPORTED = 700
LONG_TEXT = 'Native\n' + 'words ' * 10000


def issue(i, prefix='old', **fields):
    return {'id': f'{prefix}-{i}', 'title': f'Idea {i} of word{i}x', 'description': f'Common text of {prefix}',
            'status': 'tombstone' if i % 10 == 5 else 'closed', 'close_reason': f'Ended {i}', 'labels': [f'tag{i % 7}'],
            'created_at': f'2026-01-01T{i // 3600:02}:{i // 60 % 60:02}:{i % 60:02}Z', **fields}


BACKLOG = [issue(i, **({'parent': 'old-1'} if i in (2, 3) else {})) for i in range(IMPORTED)]


def load(team, records, *options, agent='alice', status=0):
    path = team.folder / f'{agent}.jsonl'
    path.write_text(''.join(json.dumps(r) + '\n' for r in records))
    ran = run('agent', 'import', agent, path, '--yes', '--json', *options, cwd=team.folder)
    assert ran.status == status, ran
    return json.loads(ran.out) if status == 0 else ran.err


def export(team, *options):
    report = json.loads(run('agent', 'export', 'bob', '-o', 'export.jsonl', '--json', *options, cwd=team.folder).out)
    lines = [json.loads(line) for line in (team.folder / 'export.jsonl').read_bytes().splitlines()]
    assert report['tasks'] == len(lines) == len({line['coalition']['task'] for line in lines}), report
    return {line['id']: line for line in lines}, report


def all_pages(door, **arguments):
    pages = [door.tool('tasks', **arguments)]
    while pages[-1]['more']:
        pages.append(door.tool('tasks', **arguments, after=pages[-1]['next']))
    names = [row['task'] for page in pages for row in page['items']]
    assert len(names) == len(set(names)) == pages[0]['total'], (arguments, len(names), len(set(names)), pages[0]['total'])
    return names


def segment_with(team, number):
    """The host's file with that task of BACKLOG. A name with a dot is that of a file which is still being written."""
    file, = (f for f in team.folder.glob('team/state/files/*/*') if not f.suffix and f'"id":"old-{number}"'.encode() in f.read_bytes())
    return file


def in_python(team, use):
    async def main():
        async with Agent(team.folder / 'bob/coalition.toml', home=str(team.folder / 'bob'), timeout=PATIENCE) as agent:
            return await use(agent)
    return asyncio.run(main())


@contextlib.contextmanager
def board_of(team, name):
    home = team.folder / name
    with coalition.Agent(key=coalition.read_key(home / 'peer.key'), tickets=[(home / 'tickets/board.ticket').read_bytes()]) as agent:
        yield Board(agent.bind_file(str(home / 'coalition.toml'), 'board').wait(PATIENCE), PATIENCE)


def board_command(team, verb, *words, status=0):
    ran = run('board', verb, 'alice', 'board', '--key', 'alice/peer.key', '--json', '--timeout', PATIENCE, *words, cwd=team.folder)
    assert ran.status == status, ran
    return json.loads(ran.out) if status == 0 else ran.err


def board_list(team, *words):
    pages = [board_command(team, 'list', *words)]
    while pages[-1].get('next'):
        pages.append(board_command(team, 'list', *words, '--after', pages[-1]['next']))
    names = [row['task'] for page in pages for row in page['tasks']]
    assert {page['total'] for page in pages} == {len(names)}, (words, len(names), [page['total'] for page in pages])
    return names


def refusal(act):
    try:
        act()
    except coalition.Refused as e:
        return str(e)
    raise AssertionError('not refused')


def differences(x, y):
    return {key: (x.get(key), y.get(key)) for key in {*x, *y} - {'archived', 'news'} if x.get(key) != y.get(key)}


def shown(team, alice, bob):
    """an archived task is shown as before, by each of its names, also by a gateway that has never seen it"""
    native = alice.tool('post_task', text=LONG_TEXT, tags=['native'])
    for i in range(5):  # so that its record needs several commands to be restored
        alice.tool('update_task', task=native['task'], note=f'Note {i} ' + 'x' * 60000)
    bob.tool('take_task', task=native['task'])
    bob.tool('finish_task', task=native['task'], result='Merged')
    until(lambda: bob.tool('tasks', task=native['task'])['by_sponsor'], 'the member list of the new society')
    before = bob.tool('tasks', task=native['task'])
    whole = in_python(team, lambda agent: agent.show_task(native['task']))
    assert load(team, BACKLOG)['tasks'] == IMPORTED
    until(lambda: all(alice.tool('tasks', task=name).get('archived') for name in (native['id'], 'old-300', 'old-305')), 'archiving')
    with team.door('carol') as carol:
        for name in native['task'], native['id']:
            after = carol.tool('tasks', task=name)
            assert not differences(before, after), str(differences(before, after)).replace('x' * 20, '')
        old = carol.tool('tasks', task='OLD-2')
        assert old['untrusted']['result'] == 'Ended 2' and old['parent'] == carol.tool('tasks', task='old-1')['task'], old
        assert 'not a task id' in carol.fails('argument', 'tasks', task='old-x')['what']
        carol.fails('not_found', 'tasks', task='t-00000000')
    again = in_python(team, lambda agent: agent.show_task(native['task']))
    assert (again.text, again.result, again.history) == (LONG_TEXT, 'Merged', whole.history)


def listed(team, alice, bob):
    """lists have true counts, and page on into the archive"""
    cancelled = IMPORTED // 10
    assert bob.tool('tasks')['counts'] == {'done': IMPORTED + 1 - cancelled, 'cancelled': cancelled}
    assert len(all_pages(bob, state='all')) == len(all_pages(alice, state='posted')) == IMPORTED + 1
    assert len(all_pages(bob, state='cancelled')) == cancelled and not all_pages(bob, state='posted')
    assert len(all_pages(bob, state='all', tag='TAG3')) == IMPORTED // 7
    assert all_pages(bob, parent='old-1') == [bob.tool('tasks', task=name)['task'] for name in ('old-3', 'old-2')]
    bob.fails('argument', 'tasks', state='done', after='a1.999')


def searched(team, alice, bob):
    """a search covers the recent tasks, says how many it left out, and covers all on request"""
    assert [row['untrusted']['title'] for row in bob.tool('tasks', query='word7x')['items']] == ['Idea 7 of word7x']
    assert bob.tool('tasks', query='"note 3" merged native')['total'] == 1
    assert len(all_pages(bob, query='common tag2')) == IMPORTED // 7

    async def narrow(agent):
        few = {'query': 'common', 'extra': {'recent_tasks': 50}}
        with warnings.catch_warnings(record=True) as warned:
            warnings.simplefilter('always')
            await agent._list(**few)
        return await agent._call('tasks', **few), await agent._call('tasks', **few, archive=True), warned

    recent, everything, warned = in_python(team, narrow)
    assert recent['total'] + recent['left_out'] == IMPORTED + 1 and '`archive`' in recent['note'] and warned, recent['note']
    assert everything['total'] == IMPORTED and 'left_out' not in everything
    cached = list((team.folder / 'bob/state/segments').iterdir())
    for file in cached:  # a damaged cache is noticed
        file.write_bytes(file.read_bytes().replace(b'word7x', b'forged'))
    assert cached and [bob.tool('tasks', query=word)['total'] for word in ('forged', 'word7x')] == [0, 1]


def other_clients(team, alice, bob):
    """A2A and the owner's page show and list archived tasks"""
    old = bob.tool('tasks', task='old-1')
    with WebDoor(None, '--home', str(team.folder / 'carol'), token=str(team.folder / 'token')) as web:
        def a2a(method, **params):
            return json.load(web.open('/a2a/', {'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params}))['result']

        assert a2a('GetTask', id=old['id'])['artifacts'][0]['parts'] == [{'text': 'Ended 1'}]
        for condition, total in ({}, IMPORTED + 1), ({'contextId': 'tag1'}, IMPORTED // 7):
            pages = [a2a('ListTasks', pageSize=64, **condition)]
            while pages[-1]['nextPageToken']:
                pages.append(a2a('ListTasks', pageSize=64, pageToken=pages[-1]['nextPageToken'], **condition))
            ids = [task['id'] for page in pages for task in page['tasks']]
            assert len(ids) == len(set(ids)) == pages[0]['totalSize'] == total, (condition, len(ids), pages[0]['totalSize'])
    page = Page(team, 'alice')
    task = page.call('page_task', task='old-1')
    assert task['result'] == 'Ended 1' and task['children']['total'] == 2 and task['history']['items'], task
    assert task['proof']['tool'] == 'read' and alice.tool('read', **task['proof']['arguments'])['items']
    assert page.call('page_task', task='old-2')['parent']['title'] == 'Idea 1 of word1x'
    assert page.call('page_view', tag='tag3')['counts']['cancelled'] == IMPORTED // 70


def without_a_gateway(team, alice, bob):
    """Python's Board and `coalition board` read archived tasks, and answer as they do for one on the board"""
    old = bob.tool('tasks', task='old-4')
    with board_of(team, 'carol') as board:
        assert board.card(old['task']) == board.card(old['id']) and board.card(old['id'])['state'] == 'done'
        assert board.texts(old['task']) == (old['untrusted']['text'].encode(), b'Ended 4')
        assert board.history(old['id'])[-1]['text'] == b'Ended 4'
        assert [len(board.tasks(state)) for state in ('all', 'cancelled')] == [IMPORTED + 1, IMPORTED // 10]
    for state in 'all', 'done', 'cancelled':
        assert board_list(team, '--state', state, '--limit', 150) == all_pages(bob, state=state)
    assert board_list(team, '--state', 'posted', '--tag', 'tag3', '--limit', 40) == all_pages(alice, state='posted', tag='tag3')
    assert board_command(team, 'list', '--state', 'done', '--after', old['id'])['tasks'][0]['task'] == old['task']
    assert 'has no task' in board_command(team, 'show', '--task', 't-00000000', status=1)
    assert board_command(team, 'show', '--task', old['task'])['body'] == 'Ended 4'
    with board_of(team, 'alice') as board:
        def views(task):
            return (board.show(task['task']), board.outcome(task['id']), board_command(team, 'show', '--task', task['task']),
                    board_command(team, 'show', '--task', task['id']))

        assert board.result(old['task']) == b'Ended 4'
        for name, act, rule in (('old-6', lambda task: refusal(lambda: board.mark(task, 1)), 'done: '),
                                ('old-7', lambda task: board_command(team, 'redo', '--task', task, status=1), 'review: '),
                                ('old-25', lambda task: board_command(team, 'claim', '--task', task, status=1), 'parked: ')):
            task = bob.tool('tasks', task=name)
            before = views(task)
            assert task['archived'] and rule in (said := act(task['task'])), said
            assert 'archived' not in bob.tool('tasks', task=name) and views(task) == before, (views(task), before)


def changed(team, alice, bob):
    """an archived task can be cited, waited for, commented on, edited and reopened"""
    old = alice.tool('tasks', task='old-10')
    alice.tool('say', text='See this', cites=[old['task']])
    new = alice.tool('tasks', task=alice.tool('post_task', text='Later', after=['old-10'], parent='old-11')['task'])
    assert new['state'] == 'ready' and new['after'] == [old['task']] and bob.tool('tasks', task='old-10')['archived'], new
    native, = all_pages(bob, state='done', tag='native')
    assert bob.tool('update_task', task=native, note='Still true')['note_added']
    assert alice.tool('update_task', task='old-12', priority=0)['changed'] == ['priority']
    assert alice.tool('review_task', task='old-15', verdict='redo', text='We want it after all')['state'] == 'ready'
    restored = in_python(team, lambda agent: agent.show_task(native))
    assert 'archived' not in restored.row and (restored.text, restored.history[-1].text) == (LONG_TEXT, 'Still true')
    assert len(all_pages(bob, state='all')) == IMPORTED + 2 and bob.tool('tasks', query='word12x')['total'] == 1


def imported_again(team, alice, bob):
    """a second import adds no task, by any member, but it adds a new comment"""
    for agent in 'alice', 'bob':
        for records in BACKLOG, BACKLOG[20:22]:  # a short one looks its tasks up
            assert load(team, records, agent=agent)['tasks'] == 0
    assert load(team, list(export(team)[0].values())[:3])['tasks'] == 0
    assert [load(team, [issue(30, comments=[{'text': 'New'}])])['notes'] for _ in range(2)] == [1, 0]
    assert bob.tool('tasks', task='old-30')['history'][-1]['untrusted'] == 'New'
    too_many = [{'id': f'open-{i}', 'title': 'Open'} for i in range(16384)]
    assert 'room for only 16382' in load(team, too_many, '--dry-run', status=1)


def exported(team, alice, bob):
    """an export has each task once, also while tasks are archived and restored"""
    before, report = export(team)
    assert len(before) == IMPORTED + 2 and report['omitted']['archived_tasks'] == 0, report
    assert before['old-40']['close_reason'] == 'Ended 40' and before['old-2']['dependencies'][0]['depends_on_id'] == 'old-1'
    assert before['old-15']['status'] == 'open'
    with concurrent.futures.ThreadPoolExecutor() as pool:
        importing = pool.submit(load, team, [issue(i, 'new', description='y' * 2000) for i in range(600)])
        restoring = pool.submit(lambda: [alice.tool('update_task', task=f'old-{i}', note='Back') for i in range(50, 70)])
        while not (importing.done() and restoring.done()):
            assert export(team)[0].keys() >= before.keys()
        assert importing.result()['tasks'] == 600 and restoring.result()
    after, _ = export(team)
    assert len(after) == len(before) + 600 and all(after[f'old-{i}']['comments'] for i in range(50, 70))


def import_waits(team, alice, bob):
    """an import waits while the board is full, and goes on when the host can store segments again"""
    first = alice.tool('post_task', text='Named by its ref')
    alice.tool('review_task', task=first['task'], verdict='cancel')
    post = ('post', '--body', 'Posted twice', '--nonce', 1)
    posted = board_command(team, *post)['task']
    board_command(team, 'cancel', '--task', posted)
    with board_of(team, 'carol') as board:
        large = board.post(b'Large', nonce=1)
        task = board.claim(large)
        for _ in range(5):  # so that its record needs several commands to be restored
            alice.tool('update_task', task=large, note='x' * 60000)
        task.release()
        alice.tool('take_task', task=large)
        alice.tool('finish_task', task=large, result='x' + 'é' * 20000)
        entry = board.show(large)
    folder = segment_with(team, 200).parent
    path = team.folder / 'large.jsonl'
    path.write_text(''.join(json.dumps(issue(i, 'large', description='z' * 16000)) + '\n' for i in range(1100)))
    with subprocess.Popen([PROGRAM, 'agent', 'import', 'alice', path, '--yes'], cwd=team.folder, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        assert any('of 1100 tasks, ' in line for line in process.stderr)
        folder.rename(folder.with_name('aside'))
        folder.touch()
        lines = []
        waited = any(lines.append(line) or 'waiting for the hosts' in line for line in process.stderr)
        folder.unlink()
        folder.with_name('aside').rename(folder)
        out, err = process.communicate(timeout=4 * PATIENCE)
    assert waited and 'Imported 1100 tasks' in out, (lines, out, err)
    # Once a minute the host checks its files. Those that were away at that moment, it looks for again after 30 s.
    until(lambda: team.board_at('founder')['files']['missing'] == 0, 'the host to find its files', 2 * PATIENCE)
    # The stream of traces has moved on meanwhile, but a ref still names its task.
    until(lambda: bob.tool('tasks', task=first['id']).get('archived'), 'archiving')
    with team.door('carol') as carol:
        assert carol.tool('tasks', task=first['ref'])['id'] == first['id']
    # A repeated post still gives its task.
    until(lambda: all(bob.tool('tasks', task=task).get('archived') for task in (posted, large)), 'archiving')
    assert board_command(team, *post)['task'] == posted
    assert board_command(team, 'show', '--task', large)['body'].encode() == entry['body']
    with board_of(team, 'carol') as board:
        assert board.show(large) == entry and board.result(large).decode() == 'x' + 'é' * 20000
        assert board.post(b'Large', nonce=1) == large


def lost(team, alice, bob):
    """if no host has a segment, every reader says so"""
    total = bob.tool('tasks', state='all')['total']
    segment_with(team, 100).unlink()
    for name in 'alice', 'bob':
        shutil.rmtree(team.folder / name / 'state/segments', ignore_errors=True)
    assert 'cannot be fetched' in bob.fails('not_found', 'tasks', task='old-100')['what']
    assert 'cannot be fetched' in board_command(team, 'list', '--state', 'done', '--tag', 'tag1', status=1)
    missing = bob.tool('tasks', query='word100x')['unavailable']
    (team.folder / 'export.jsonl').write_text('Earlier')
    ran = run('agent', 'export', 'bob', '-o', 'export.jsonl', cwd=team.folder)
    assert ran.status != 0 and '--ignore-lost' in ran.err and (team.folder / 'export.jsonl').read_text() == 'Earlier', ran
    tasks, report = export(team, '--ignore-lost')
    assert report['omitted']['lost_tasks'] == missing == total - len(tasks) > 0, (report, missing)
    assert '--ignore-lost' in load(team, BACKLOG, status=ran.status)


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        team = Team(pathlib.Path(folder), board='results_mib = 8\n')
        with team.stack:
            team.founder.says('ready')
            join_alice_and(team, 'bob', 'carol')
            with team.door('alice') as alice, team.door('bob') as bob:
                return play([shown, listed, searched, other_clients, without_a_gateway, changed, imported_again, exported,
                             import_waits, lost], team, alice, bob)


if __name__ == '__main__':
    sys.exit(1 if main() else 0)
