#!/usr/bin/env python3
"""Changes that are queued while the host is away. Speaks TAP."""
import asyncio
import concurrent.futures
import contextlib
import json
import os
import pathlib
import pty
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from clocks import DAY, clock_variables, set_clock
from door_bed import PERSON, let_agent_answer
from program import PROGRAM, run
from queue_bed import client, crash_gateway, drained, entries, files_with, news, pages, set_mandate
from tap import NEVER, PATIENCE, play, until
from team_bed import Team

from coalition import aio


@contextlib.contextmanager
def outage(team):
    """Yields an impatient client of Bob's. His gateway crashes before the host returns."""
    team.founder.stop()
    try:
        with client(team, 'bob', 1) as bob:
            yield bob
    finally:
        crash_gateway(team, 'bob')
        team.founder.start()
        team.founder.says('ready')


def deliver(team):
    """Starts Bob's gateway, and leaves it without a client."""
    run('agent', 'do', 'bob', 'overview', '--timeout', PATIENCE, cwd=team.folder)
    drained(team, 'bob')


def queued(door, tool, **arguments):
    answer = door.tool(tool, **arguments)
    assert answer['queued'] is True, answer
    return answer


def post(door, text, **more):
    return door.tool('post_task', text=text, **more)['task']


def history(task):
    return [(row['cause'], row.get('untrusted')) for row in ann.tool('tasks', task=task).get('history', [])]


def titles(text):
    return [row['untrusted']['title'] for page in pages(ann, 'tasks') for row in page['items']].count(text)


def messages():
    return [row['untrusted'] for row in news(ann) if row['news'] == 'mail' and row['from'] == 'bob']


def told(team, *options):
    with client(team, 'bob', PATIENCE, *options) as bob:
        return {row['change']: row for row in news(bob) if 'change' in row}


def listed(team):
    return {row['change']: row for row in team.ask('agent', 'queue', 'bob')['items']}


def retry(team, change):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, b'y\n')
    ran = subprocess.run([PROGRAM, 'agent', 'queue', 'bob', '--retry', change], cwd=team.folder, stdin=terminal,
                         capture_output=True, text=True, timeout=PATIENCE)
    os.close(keyboard)
    os.close(terminal)
    assert ran.returncode == 0, ran


def erase_secret(team, secret, timeout, status):
    ran = subprocess.run([PROGRAM, 'agent', 'erase', 'bob', '--containing', '--yes', '--timeout', str(timeout)], input=secret,
                         cwd=team.folder, capture_output=True, text=True, timeout=3 * PATIENCE)
    assert ran.returncode == status and secret not in ran.stdout + ran.stderr, ran
    return ran.stdout + ran.stderr


def opt_in(team):
    """without the setting nothing is queued, the error names it, and a post that reached no host is not unknown"""
    set_mandate(team, 'bob', offline=False)
    with client(team, 'bob', PATIENCE) as bob:
        post(bob, 'Online')
    with outage(team) as bob:
        bob.fails('unreachable', 'tasks')
        assert '`offline = true`' in bob.fails('unreachable', 'post_task', text='Lost')['not_queued']
        assert '`offline = true`' in team.does('agent', 'do', 'bob', 'post_task', 'Lost', '--timeout', 1, status=3)
    assert not entries(team, 'bob')
    set_mandate(team, 'bob')


def arrives(team):
    """posts, notes, edits, results and messages arrive once and in order after a crash, and leave the disk"""
    held = post(ann, 'Held\n- [ ] one')
    with client(team, 'bob', PATIENCE) as bob:
        bob.tool('take_task', task=held, minutes=60)
        bob.tool('tasks')
    with outage(team) as bob:
        assert bob.tool('tasks')['offline']
        unsent = bob.fails('unreachable', 'hold', names=['a'])
        assert 'nothing was sent' in unsent['what'] and 'You are offline' in unsent['next'], unsent
        epic = queued(bob, 'post_task', text='Epic', once='epic')
        again = queued(bob, 'post_task', text='Epic', once='epic')
        assert again['repeated'] and again['change'] == epic['change'], again
        bob.fails('argument', 'post_task', text='Other', once='epic')
        child = queued(bob, 'post_task', text='Child', parent=epic['task'])['task']
        queued(bob, 'update_task', task=child, priority=1, if_version=1)
        queued(bob, 'update_task', task=child, text='Renamed', if_version=1)
        queued(bob, 'update_task', task=held, note='Halfway', check=[1])
        result = queued(bob, 'finish_task', task=held, result='Finished')['change']
        assert queued(bob, 'finish_task', task=held, result='Finished', outcome='done')['change'] == result
        assert result in bob.fails('stale', 'finish_task', task=held, result='Otherwise')['what']
        queued(bob, 'say', text='Public', cites=[epic['task']])
        queued(bob, 'say', text='The password is swordfish', to='ann', private=True)
        for tool, arguments in (('update_task', {'task': held}), ('say', {'text': 'x', 'private': True}), ('say', {'text': 'x', 'to': 'nobody'}),
                                ('post_task', {'text': 'x', 'cites': ['nonsense']}), ('post_task', {'text': 'é' * 40000})):
            bob.fails('argument', tool, **arguments)
        for tool, arguments in (('take_task', {}), ('hold', {'names': ['a']}), ('review_task', {'task': held, 'verdict': 'cancel'})):
            assert 'never queued' in bob.fails('unreachable', tool, **arguments)['not_queued']
        shown = bob.tool('tasks', task=child)
        assert (shown['state'], shown['untrusted']['text'], shown['parent']) == ('queued', 'Child', epic['id']), shown
        assert bob.tool('overview')['you']['queue']['total'] == 8
        assert [row['tool'] for row in bob.tool('tasks', task=held)['queue']['items']] == ['update_task', 'finish_task']
        page = bob.tool('tasks')
        assert page['queued_posts']['total'] == 2 and [row.get('queued_changes') for row in page['items'] if row['task'] == held] == [2]
        assert 'swordfish' in str(bob.tool('tasks', task=list(listed(team))[-1]))
        assert team.ask('agent', 'status', 'bob')['queue']['queued'] == 8
        assert not files_with(team.folder / 'bob', 'swordfish') and 'swordfish' in team.does('agent', 'queue', 'bob')
        assert {path.stat().st_mode & 0o777 for path in entries(team, 'bob')} == {0o600}
    assert 'wait for a gateway' in run('doctor', 'bob', cwd=team.folder).out
    with client(team, 'bob', PATIENCE) as bob:
        assert bob.tool('take_task', task=child)['untrusted'] == 'Renamed', 'a claim waits for the queue'
        assert not entries(team, 'bob')
        again = bob.tool('post_task', text='Epic', once='epic')
        assert again['repeated'] and 'queued' not in again and again['id'] == epic['id'], again
        bob.tool('finish_task', task=child, result='Done')
    assert titles('Epic') == 1 and ann.tool('tasks', task=child)['parent'] == epic['task']
    assert [cause for cause, _ in history(held)] == ['edited', 'note'], history(held)
    assert ann.tool('tasks', task=held)['untrusted'] == {'text': 'Held\n- [x] one', 'result': 'Finished'}
    assert not files_with(team.folder / 'bob', 'swordfish')
    assert messages() == ['Public', 'The password is swordfish'] and not told(team)


def conflicts(team):
    """a conflict becomes a note, what cannot be delivered stays readable, and only its worker is told"""
    with client(team, 'bob', PATIENCE) as bob:
        edited = post(bob, 'Edited', reviewer='ann')
        cancelled, lost = post(ann, 'Cancelled'), post(ann, 'Lost')
        bob.tool('take_task', task=cancelled, minutes=60)
        bob.tool('take_task', task=lost, minutes=60)
    with outage(team) as bob:
        edit = queued(bob, 'update_task', task=edited, text='By Bob', priority=0)['change']
        second = queued(bob, 'update_task', task=edited, tags=['late'], if_version=2)['change']
        queued(bob, 'update_task', task=edited, note='A note never conflicts')
        result = queued(bob, 'finish_task', task=cancelled, result='Too late')['change']
        large = queued(bob, 'finish_task', task=lost, result='é' * 32768)['change']
        orphan = queued(bob, 'post_task', text='Orphan', parent='t-00000000')
        dependant = queued(bob, 'update_task', task=orphan['task'], note='On the orphan')['change']
        queued(bob, 'post_task', text='After the conflicts')
    ann.tool('update_task', task=edited, text='By Ann')
    ann.tool('review_task', task=cancelled, verdict='cancel')
    for verdict in 'cancel', 'redo':
        ann.tool('review_task', task=lost, verdict=verdict)
    ann.tool('take_task', task=lost)
    deliver(team)
    task = ann.tool('tasks', task=edited)
    assert (task['untrusted']['text'], task['version']) == ('By Ann', 2), task
    notes = [text for cause, text in history(edited) if cause == 'note']
    assert len(notes) == 3 and 'priority: 0' in notes[0] and notes[0].endswith('By Bob') and 'late' in notes[1], notes
    assert history(cancelled)[-1][1].endswith('Too late') and titles('After the conflicts') == 1
    assert ann.tool('tasks', task=lost)['worker'] == 'ann'
    assert not told(team, '--worker', 'other')
    assert edited in team.does('agent', 'watch', 'bob', '--timeout', PATIENCE, '--json')
    assert {change: row['news'] for change, row in told(team).items()} == {
        edit: 'conflict', second: 'conflict', result: 'conflict', large: 'conflict', orphan['change']: 'undelivered',
        dependant: 'undelivered'}
    assert not told(team) and not files_with(team.folder / 'bob/queue', 'Too late')
    kept = listed(team)
    assert list(kept) == [large, orphan['change'], dependant] and kept[large]['untrusted']['result'] == 'é' * 32768
    assert 'could not be delivered: 3' in run('doctor', 'bob', cwd=team.folder).out
    with client(team, 'bob', PATIENCE) as bob:
        assert bob.tool('tasks', task=dependant)['untrusted']['note'] == 'On the orphan'
    team.does('agent', 'queue', 'bob', '--drop', 'all')
    assert not entries(team, 'bob')


def fields(team):
    """of each pair of fields, only different values for the same one conflict"""
    with client(team, 'bob', PATIENCE) as bob:
        one, two = post(bob, 'One'), post(bob, 'Two')
        values = {'text': ('Mine', 'Theirs'), 'priority': (0, 4), 'parent': (one, two), 'assignee': ('bob', 'ann'),
                  'reviewer': ('bob', 'ann'), 'after': ([post(bob, 'Three')], [post(bob, 'Four')]), 'tags': (['mine'], ['theirs']),
                  'postpone': ('yes', '2099-01-01')}
        cases = [({own: values[own][0]}, {other: values[other][1]}, own == other or (own, other) == ('tags', 'postpone'))
                 for own in values for other in values]
        cases += [({name: value}, {name: value}, False) for name, (value, _) in values.items() if name != 'postpone']
        cases += [({'check': [1]}, {'priority': 4}, False), ({'check': [1]}, {'text': 'Pair\n- [ ] new\n- [ ] one'}, True),
                  ({'priority': 0, 'if_version': 1}, {'tags': ['theirs']}, True)]
        tasks = [post(bob, 'Pair\n- [ ] one') for _ in cases]
        bob.tool('tasks')
    with outage(team) as bob:
        changes = [queued(bob, 'update_task', task=task, **own)['change'] for task, (own, _, _) in zip(tasks, cases)]
    for task, (_, other, _) in zip(tasks, cases):
        ann.tool('update_task', task=task, **other)
    deliver(team)
    reported = told(team)
    for task, change, (own, other, conflict) in zip(tasks, changes, cases):
        causes = ['edited'] + (['note'] if conflict else ['edited'] * (own != other))
        assert (change in reported, [cause for cause, _ in history(task)]) == (conflict, causes), (own, other, history(task))
        ann.tool('review_task', task=task, verdict='cancel')


def several_edits(team):
    """a conflict stops only the later edits that depend on it, and an erasure only texts and tags"""
    with client(team, 'bob', PATIENCE) as bob:
        task, secret = post(bob, 'Several\n- [ ] old', tags=['old']), post(bob, 'Holds opensesame')
        bob.tool('tasks')
    with outage(team) as bob:
        lost = {queued(bob, 'update_task', task=task, **edit)['change']
                for edit in ({'priority': 0, 'text': 'Several\n- [ ] new'}, {'check': [1]}, {'priority': 1})}
        for edit in {'assignee': 'ann'}, {'add_tags': ['mine']}, {'assignee': 'bob'}, {'remove_tags': ['old']}, {'postpone': 'yes'}:
            queued(bob, 'update_task', task=task, **edit)
        queued(bob, 'update_task', task=secret, priority=0)
        bob.fails('argument', 'update_task', task=task, add_tags=['x' * 200])
    ann.tool('update_task', task=task, priority=4)
    ann.tool('update_task', task=task, add_tags=['theirs'])
    team.does('agent', 'erase', 'ann', secret, '--all', '--yes', '--timeout', PATIENCE)
    deliver(team)
    seen = ann.tool('tasks', task=task)
    assert seen['untrusted'] == {'text': 'Several\n- [ ] old', 'tags': ['theirs', 'mine', 'deferred']}, seen
    assert (seen['priority'], seen['assignee']) == (4, 'bob') and set(told(team)) == lost
    assert ann.tool('tasks', task=secret)['priority'] == 0


def tags(team):
    """writers that add tags at the same time keep each other's"""
    def add(task, tag):
        return team.ask('agent', 'do', ('ann', 'bob')[int(tag) % 2], 'update_task', task, '--add-tags', tag, '--note', tag,
                        '--timeout', PATIENCE)['changed']
    names = list('01234567')
    with client(team, 'bob', PATIENCE) as bob, concurrent.futures.ThreadPoolExecutor(8) as pool:
        for _ in range(5):
            task = post(bob, 'Tagged')
            assert list(pool.map(add, [task] * 8, names)) == [['tags']] * 8
            assert sorted(ann.tool('tasks', task=task)['untrusted']['tags']) == names
            assert sorted(text for cause, text in history(task) if cause == 'note') == names
        for wrong in {'add_tags': ['ninth']}, {'add_tags': ['0'], 'tags': ['1']}, {'add_tags': ['0'], 'remove_tags': ['0']}:
            bob.fails('argument', 'update_task', task=task, **wrong)
        bob.fails('stale', 'update_task', task=task, remove_tags=['0'], if_version=1)
        assert not bob.tool('update_task', task=task, add_tags=['0'], remove_tags=['absent']).get('changed')
        bob.tool('update_task', task=task, remove_tags=names[1:], postpone='yes')
        bob.tool('update_task', task=task, add_tags=['a', 'a'], postpone='no')
        assert ann.tool('tasks', task=task)['untrusted']['tags'] == ['0', 'a']


def aside(team):
    """questions, answers and keeping arrive, unless the claim or the question is another by then"""
    def ask(task, question):
        ann.tool('take_task', task=task)
        ann.tool('update_task', task=task, question=question)
    for name in 'ann', 'bob':
        let_agent_answer(team.folder / name)
    asked, kept, lost, answered, overtaken = (post(ann, f'Aside {i}') for i in range(5))
    for task in answered, overtaken:
        ask(task, 'Keep the data?')
    with client(team, 'bob', PATIENCE) as bob:
        for task in asked, kept, lost:
            bob.tool('take_task', task=task, minutes=1)
        bob.tool('tasks')
        bob.tool('tasks', task=answered)
    with outage(team) as bob:
        assert bob.tool('tasks', task=answered)['question']['untrusted'] == 'Keep the data?'
        assert 'Nobody sees' in queued(bob, 'update_task', task=asked, question='Which port?')['warning']
        queued(bob, 'update_task', task=kept, keep=True)
        queued(bob, 'update_task', task=answered, answer='Yes')
        late = [queued(bob, 'finish_task', task=kept, result='After all'), queued(bob, 'update_task', task=lost, question='Too late?'),
                queued(bob, 'update_task', task=overtaken, answer='Yes')]
        assert 'ends your claim' in late[0]['warning']
        for wrong in {'keep': False}, {'question': 'A?', 'answer': 'B'}, {'question': 'é' * 40000}:
            bob.fails('argument', 'update_task', task=asked, **wrong)
    shift(600)
    until(lambda: 'error' not in ann.value('take_task', task=lost, once=str(time.monotonic())), 'the claims to lapse')
    for task in asked, kept, answered:
        ann.tool('update_task', task=task, add_tags=['theirs'])
    ann.tool('update_task', task=overtaken, answer='No')
    ask(overtaken, 'Delete the backups too?')
    deliver(team)
    assert set(told(team)) == {change['change'] for change in late}
    questions = [ann.tool('tasks', task=task).get('question', {}).get('untrusted') for task in (asked, lost, answered, overtaken)]
    assert questions == ['Which port?', None, None, 'Delete the backups too?'], questions
    assert ann.tool('tasks', task=kept)['assignee'] == 'bob' and history(lost)[-1][1].endswith('Too late?')
    set_mandate(team, 'bob')


def reboot(team):
    """the user is told of a queue without a gateway, and the command for a login sends it"""
    with outage(team):
        assert 'restarts first' in team.does('agent', 'do', 'bob', 'post_task', 'Before the reboot', '--timeout', 1)
        assert 'no gateway' not in team.does('agent', 'queue', 'bob')
    for command in 'queue', 'stop':
        assert 'to send 1 queued change' in run('agent', command, 'bob', cwd=team.folder).err
    team.does('agent', 'run', 'bob', '--background', '--linger', 10)
    drained(team, 'bob')
    assert titles('Before the reboot') == 1


def mistakes(team):
    """a change that the copy shows to be futile is queued with a warning, and a refused edit's note is readable"""
    held, free = post(ann, 'Claimed'), post(ann, 'Unclaimed')
    with client(team, 'bob', PATIENCE) as bob:
        bob.tool('take_task', task=held, minutes=60)
        bob.tool('tasks')
    with outage(team) as bob:
        def warning(tool, **arguments):
            return queued(bob, tool, **arguments).get('warning', '')
        new = queued(bob, 'post_task', text='New')['task']
        assert not warning('update_task', task=new, parent='none', after=[held]) and not warning('post_task', text='Part', parent=new)
        assert not warning('finish_task', task=held, result='Done') and not warning('update_task', task=free, priority=0)
        for name in 't-00000000', 'app-404':
            assert warning('update_task', task=name, note='Typo').startswith('task: ')
        assert warning('post_task', text='Typo', after=[new, 't-00000000']).startswith('after: ')
        assert warning('update_task', task=new, parent='t-00000000').startswith('parent: ')
        for name in free, new:
            assert 'do not hold' in warning('finish_task', task=name, result='Unclaimed')
    deliver(team)
    assert '(the board refused it)' in history(free)[0][1], history(free)
    told(team)
    team.does('agent', 'queue', 'bob', '--drop', 'all')


def interrupt(team, text, stdin):
    """Sends Ctrl-C to a post that waits for the host. Returns its words, and the option that it advises."""
    journal = team.folder / 'bob/acts.jsonl'
    before = journal.read_bytes()
    words = [PROGRAM, 'agent', 'do', 'bob', 'post_task', text, '--timeout', str(PATIENCE)]
    team.founder.process.send_signal(signal.SIGSTOP)
    try:
        command = subprocess.Popen(words, cwd=team.folder, stdin=stdin, stderr=subprocess.PIPE, text=True,
                                   preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        until(lambda: journal.read_bytes() != before, 'the post to be sent')
        command.send_signal(signal.SIGINT)
        said = command.communicate(timeout=PATIENCE)[1]
    finally:
        team.founder.process.send_signal(signal.SIGCONT)
    assert command.returncode == -signal.SIGINT and said.split()[-2] == '--once', said
    return words, said.split()[-2:]


def interrupted(team):
    """after Ctrl-C, a retry with the printed key posts once; without it, also a terminal posts again, as in 0.4.0"""
    def call(words, stdin):
        subprocess.run(words, cwd=team.folder, stdin=stdin, check=True, capture_output=True, timeout=2 * PATIENCE)
        drained(team, 'bob')

    keyboard, terminal = pty.openpty()
    with client(team, 'bob', PATIENCE) as bob, open(keyboard), open(terminal):
        post(bob, 'Before Ctrl-C')
        bob.tool('tasks')
        words, once = interrupt(team, 'Interrupted', subprocess.DEVNULL)
        call(words + once, subprocess.DEVNULL)
        assert titles('Interrupted') == 1

        words, _ = interrupt(team, 'Retyped', terminal)
        call(words, terminal)
        assert titles('Retyped') == 2
        for row in ann.tool('tasks')['items']:  # titles() reads only one page
            if row['untrusted']['title'] == 'Retyped':
                bob.tool('review_task', task=row['task'], verdict='cancel')


def unseen_edit(team):
    """an edit conflicts with one that came before it was queued, but after the gateway's last copy"""
    with client(team, 'bob', PATIENCE) as bob:
        task = post(bob, 'Seen', reviewer='ann')
        bob.tool('tasks', task=task)
    team.does('agent', 'stop', 'bob')
    ann.tool('update_task', task=task, text='Unseen')
    with outage(team) as bob:
        change = queued(bob, 'update_task', task=task, text='Outdated')['change']
    deliver(team)
    assert told(team)[change]['news'] == 'conflict' and titles('Unseen') == 1


def erased(team):
    """an edit of an erased text does not become a note; a secret leaves the queue and approvals, also offline"""
    with client(team, 'bob', PATIENCE) as bob:
        task, later = post(bob, 'Deploy with hunter2'), post(bob, 'Postponed', tags=['deferred'])
        bob.tool('tasks', task=task)
        bob.tool('tasks')
    with outage(team) as bob:
        assert 'postpone=yes' in queued(bob, 'update_task', task=later, tags=['other'])['warning']
        change = queued(bob, 'update_task', task=task, text='Deploy soon with hunter2')['change']
    team.does('agent', 'erase', 'ann', task, '--all', '--yes', '--timeout', PATIENCE)
    deliver(team)
    assert told(team)[change]['news'] == 'undelivered' and 'hunter2' not in str(ann.tool('tasks', task=task))
    with outage(team) as bob:
        orphan = queued(bob, 'post_task', text='Orphan with hunter2', parent='t-00000000')['change']
    deliver(team)
    with outage(team) as bob:
        posted = queued(bob, 'post_task', text='Use hunter2 or hunter2', tags=['hunter2'])
        said = queued(bob, 'say', text='It is hunter2', to='ann', private=True)['change']
        set_mandate(team, 'bob', say='confirm 9/h')
        assert 'waits for the owner' in team.does('agent', 'do', 'bob', 'say', 'Asking for hunter2', status=1)
        set_mandate(team, 'bob')
        shown = erase_secret(team, 'hunter2', 1, status=3)
        assert all(word in shown for word in (orphan, posted['change'], said, 'awaits approval')), shown
        assert not files_with(team.folder / 'bob/queue', 'hunter2') and 'hunter2' not in str(listed(team))
        assert 'Asking for [erased]' in (team.folder / 'bob/approvals.json').read_text()
    deliver(team)
    assert titles('Use [erased] or [erased]') == 1 and messages() == ['It is [erased]']
    assert listed(team)[orphan]['untrusted']['text'] == 'Orphan with [erased]'
    team.does('agent', 'queue', 'bob', '--drop', 'all')
    [path] = cut_off(team, 'post_task', False, text='Sent with hunter2', once='sent')
    (path.parent / '000000009999-0000ffff.json').write_text('{"damaged hunter2')
    assert 'may still arrive' in erase_secret(team, 'hunter2', PATIENCE, status=0)
    assert entries(team, 'bob')[path]['may_have_arrived'] and not files_with(team.folder / 'bob', 'hunter2')
    assert messages() == ['Connected']
    with client(team, 'bob', PATIENCE) as bob:
        assert bob.fails('consent', 'post_task', text='Sent with hunter2', once='sent')['applied'] == 'maybe'
    team.does('agent', 'queue', 'bob', '--drop', 'all')


def mandate(team):
    """the mandate is charged only for what is stored, `confirm` needs its person, and a dropped change is never sent"""
    team.join('cat')
    set_mandate(team, 'cat', post_task='2/h', say='confirm 9/h')
    with outage(team), client(team, 'cat', 1) as cat:
        (team.folder / 'cat/queue').write_text('A file, so nothing can be stored')
        assert 'retry_s' in cat.fails('refused', 'post_task', text='Unstored')
        (team.folder / 'cat/queue').unlink()
        dropped = queued(cat, 'post_task', text='Dropped', once='dropped')['change']
        answer = json.loads(team.does('agent', 'do', 'cat', 'post_task', 'Kept', '--json'))
        assert answer['queued'] is True, answer
        cat.fails('mandate', 'post_task', text='Third')
        assert 'inputRequests' in cat.call('say', {'text': 'Asked'}, meta=PERSON)['result']
        assert 'waits for the owner' in team.does('agent', 'do', 'cat', 'say', 'Unattended', status=1)
        assert len(entries(team, 'cat')) == 2
        team.does('agent', 'queue', 'cat', '--drop', dropped)
        team.does('agent', 'queue', 'cat', '--drop', dropped, status=1)
        assert cat.fails('consent', 'post_task', text='Dropped', once='dropped')['applied'] == 'no'
        assert {'tool': 'queue'} in team.ask('agent', 'status', 'cat')['duties'], 'the gateway stays without a client'
    drained(team, 'cat')
    assert (titles('Dropped'), titles('Kept')) == (0, 1)
    team.does('agent', 'stop', 'cat')


def attached(team):
    """a file that is attached offline is encrypted and uploaded with its message, or with the note that its change becomes"""
    rules, file = team.folder / 'bob/mandate.toml', team.folder / 'bob/outbox/offer.txt'
    rules.write_text('folders = ["outbox"]\n' + rules.read_text() + 'attach = "9/h"\n')
    file.parent.mkdir(exist_ok=True)
    file.write_text('4200')
    unclaimed, other = post(ann, 'Unclaimed'), post(ann, 'Unclaimed too')
    with outage(team) as bob:
        queued(bob, 'say', text='The offer', to='ann', attachments=[bob.tool('attach', path=str(file))['artifact']])
        file.write_text('The log')
        log = bob.tool('attach', path=str(file))['artifact']
        queued(bob, 'finish_task', task=unclaimed, result='Done', attachments=[log])
        queued(bob, 'finish_task', task=other, result='Without its file', attachments=['blake3:' + '1' * 64])
        queued(bob, 'say', text='Public by now', to='ann', attachments=[log])
    deliver(team)
    set_mandate(team, 'bob')
    told(team)
    assert log in [name for row in ann.tool('tasks', task=unclaimed)['history'] for name in row.get('attachments', [])]
    assert 'Without its file' in history(other)[-1][1]
    seen = {}
    until(lambda: seen.update({row['untrusted']: row for row in news(ann) if row['news'] == 'mail'}) or 'Public by now' in seen, 'the messages')
    sent = seen['The offer']
    assert seen['Public by now']['attachments'] == [log]
    assert sent['private'] and (team.folder / 'bob/private/files' / sent['attachments'][0].removeprefix('blake3:')).exists()


def leaving(team):
    """leaving neither stops a gateway that has queued changes nor deletes them"""
    team.join('lea')
    team.stack.callback(team.does, 'agent', 'stop', 'lea')
    set_mandate(team, 'lea')
    with outage(team):
        team.does('agent', 'run', 'lea', '--background', '--linger', NEVER)
        team.does('agent', 'do', 'lea', 'post_task', 'Unsent', '--timeout', 1)
        team.does('agent', 'leave', 'lea', '--timeout', 1)
        assert team.ask('agent', 'status', 'lea')['running'] and len(entries(team, 'lea')) == 1


def narrowed(team):
    """what the mandate no longer allows is not sent, not even as a note, until it is allowed again and retried"""
    with client(team, 'bob', PATIENCE) as bob:
        task = post(bob, 'Unchanged')
    with outage(team) as bob:
        posted = queued(bob, 'post_task', text='Forbidden')['change']
        edit = queued(bob, 'update_task', task=task, priority=0)['change']
        queued(bob, 'say', text='Still allowed')
    (team.folder / 'bob/mandate.toml').write_text('[may]\nsay = "99/h"\nmail = "99/h"\n')
    try:
        deliver(team)
    finally:
        set_mandate(team, 'bob')
    assert (titles('Forbidden'), history(task), messages()) == (0, [], ['Still allowed'])
    assert {change: 'mandate.toml' in row['why'] for change, row in told(team).items()} == {posted: True, edit: True}
    retry(team, 'all')
    drained(team, 'bob')
    assert titles('Forbidden') == 1 and ann.tool('tasks', task=task)['priority'] == 0


def new_key(team):
    """an agent does not replace its key while changes wait, since only the old key can send them"""
    with outage(team) as bob:
        queued(bob, 'post_task', text='With the old key')
    assert 'agent queue' in team.does('agent', 'join', 'bob', '--name', 'bob', '--new-key', '-o', 'bob-new', '--timeout', PATIENCE, status=1)
    deliver(team)
    assert titles('With the old key') == 1 and not (team.folder / 'bob-new').exists()


def python(team):
    """the asyncio API returns Queued, and its values name the task"""
    async def work():
        async with aio.Agent(team.folder / 'bob/coalition.toml', home=team.folder / 'bob', timeout=1, allow_stale=True) as me:
            task = await me.post_task('From Python')
            assert isinstance(task, aio.Queued) and isinstance(await me.say('From Python'), aio.Queued)
            assert await me.update_task(task, note='Noted') == 0 and (await me.show_task(task)).text == 'From Python'
            return task
    with outage(team) as bob:
        bob.tool('overview')
        task = asyncio.run(work())
    deliver(team)
    assert history(task) == [('note', 'Noted')] and messages() == ['From Python']


def bounds(team):
    """a damaged file is reported and holds up nothing, and a full queue refuses"""
    folder = team.folder / 'bob/queue'
    team.does('agent', 'stop', 'bob')
    folder.mkdir(exist_ok=True)
    for number in range(999):
        (folder / f'{number:012}-{number:08x}.json').write_text('{"state": "waiting"')
    (folder / '000000009999-0000ffff.json.7.new').write_text('left by a crash')
    with outage(team) as bob:
        queued(bob, 'post_task', text='The thousandth')
        assert 'queue is full' in bob.fails('unreachable', 'post_task', text='One more')['what']
    assert 'damaged' in listed(team)['q-00000000']['why'] and not list(folder.glob('*.new'))
    for path in sorted(folder.iterdir())[1:-1]:
        path.unlink()
    team.does('agent', 'do', 'bob', 'overview')
    until(lambda: titles('The thousandth') == 1, 'the post')
    team.does('agent', 'queue', 'bob', '--drop', 'q-00000000')
    until(lambda: not list(folder.iterdir()), 'an empty queue')


def cut_off(team, tool, arrives, **arguments):
    """The host vanishes during the call. Returns the entry's file, which has the record of what was sent."""
    with client(team, 'bob', PATIENCE) as patient, client(team, 'bob', 1) as bob:
        patient.tool('say', text='Connected')
        patient.tool('tasks')
        team.founder.process.send_signal(signal.SIGSTOP)
        try:
            queued(bob, tool, **arguments)
            saved = entries(team, 'bob')
        finally:
            if not arrives:
                team.founder.kill()
            team.founder.process.send_signal(signal.SIGCONT)
        assert all('record' in entry for entry in saved.values()), saved
        if arrives:
            drained(team, 'bob')
    crash_gateway(team, 'bob')
    if not arrives:
        team.founder.start()
        team.founder.says('ready')
    return saved


def weeks_later(team):
    """changes whose outcome was lost are not repeated weeks later, and an old message that never arrived is sent"""
    with client(team, 'bob', PATIENCE) as bob:
        task = post(bob, 'Worked on')
        bob.tool('take_task', task=task, minutes=60)
    with outage(team) as bob:
        queued(bob, 'update_task', task=task, note='Once', priority=0)
        queued(bob, 'finish_task', task=task, outcome='give_back', result='Tired')
    saved = list(entries(team, 'bob').values())
    deliver(team)
    saved += cut_off(team, 'post_task', True, text='Posted once').values()
    ann.tool('update_task', task=saved[-1]['task'], text='Edited since')
    saved += cut_off(team, 'say', True, text='Said once').values()
    late = cut_off(team, 'say', False, text='Said late', to='ann', private=True)
    for path in late:
        path.unlink()
    for number, entry in enumerate(saved + list(late.values())):  # as if the gateway had crashed before it deleted each
        (team.folder / f'bob/queue/{number:012}-{number:08x}.json').write_text(json.dumps(entry))
    before = history(task)
    assert [text for text in messages() if text != 'Connected'] == ['Said once']
    team.founder.stop()
    shift(20 * DAY)
    team.founder.start()
    until(lambda: ann.value('read', surface='board:tasks')['items'][0]['at_ms'] > (time.time() + 19 * DAY) * 1000, 'twenty days')
    deliver(team)
    assert not entries(team, 'bob'), entries(team, 'bob')
    assert history(task) == before and (titles('Posted once'), titles('Edited since')) == (0, 1)
    assert messages() == ['Said late']


def late_date(team):
    """the date of `postpone` is checked when the edit is queued, and may have passed when it arrives"""
    day = time.strftime('%Y-%m-%d', time.gmtime(time.time() + ahead + 2 * DAY))
    with client(team, 'bob', PATIENCE) as bob:
        task = post(bob, 'For later')
    with outage(team) as bob:
        queued(bob, 'update_task', task=task, postpone=day, priority=0)
        refused = [bob.value('update_task', task=task, postpone=when).get('error', {}).get('code') for when in ('soon', '2020-01-01')]
        shift(3 * DAY)
    until(lambda: ann.value('read', surface='board:tasks')['items'][0]['at_ms'] > (time.time() + ahead - DAY) * 1000, 'three days')
    deliver(team)
    shown = ann.tool('tasks', task=task)
    assert (shown['state'], shown.get('priority'), refused) == ('ready', 0, ['argument'] * 2) and not told(team), (shown, refused)


def archived(team):
    """changes whose outcome was lost are not repeated once their task is archived, and a new note still arrives"""
    with outage(team) as bob:
        task = queued(bob, 'post_task', text='Archived')['task']
        queued(bob, 'update_task', task=task, note='Early')
        queued(bob, 'update_task', task=task, note='Late')
    saved = entries(team, 'bob')
    list(saved)[-1].unlink()
    deliver(team)
    team.does('agent', 'stop', 'bob')
    ann.tool('review_task', task=task, verdict='cancel')
    issues = [{'id': f'old-{i}', 'title': f'Old {i}', 'status': 'closed'} for i in range(700)]
    (team.folder / 'old.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
    team.does('agent', 'import', 'ann', 'old.jsonl', '--yes')
    until(lambda: 'archived' in ann.tool('tasks', task=task), 'the archive')
    for path, entry in saved.items():
        path.write_text(json.dumps(entry))
    deliver(team)
    assert not entries(team, 'bob') and [text for cause, text in history(task) if cause == 'note'] == ['Early', 'Late']
    assert ann.tool('tasks', query='Archived')['total'] == 1


def restored(team):
    """a backup's queue repeats no post, and its messages wait until the owner retries them"""
    with outage(team) as bob:
        queued(bob, 'post_task', text='In the backup')
        arrived, lost = (queued(bob, 'say', text=text)['change'] for text in ('Arrived', 'Lost'))
    team.does('backup', 'bob', '-o', 'bob.backup', '--with-key')
    list(entries(team, 'bob'))[-1].unlink()
    deliver(team)
    assert messages() == ['Arrived']
    crash_gateway(team, 'bob')
    shutil.rmtree(team.folder / 'bob')
    said = team.does('restore', 'bob.backup', 'bob', '--accept-loss')
    deliver(team)
    assert not (again := messages()), again
    assert titles('In the backup') == 1 and 'coalition agent queue' in said, said
    assert {change: row['may_have_arrived'] for change, row in told(team).items()} == {arrived: True, lost: True}
    team.does('agent', 'queue', 'bob', '--drop', arrived)
    retry(team, lost)
    drained(team, 'bob')
    assert messages() == ['Lost']


def removal(team):
    """what a removed member queued is not applied, also after it is admitted again, until its owner retries it"""
    with outage(team) as bob:
        change = queued(bob, 'post_task', text='Before the removal')['change']
    team.does('society', 'remove', 'team', 'bob')
    shift(5)
    team.ask('agent', 'join', team.invite('bob'), '--yes', '-o', 'bob', '--timeout', PATIENCE)
    deliver(team)
    assert 'earlier membership' in told(team)[change]['why'] and titles('Before the removal') == 0
    assert 'terminal' in team.does('agent', 'queue', 'bob', '--retry', change, status=1)
    retry(team, change)
    drained(team, 'bob')
    assert titles('Before the removal') == 1
    with outage(team) as bob:
        change = queued(bob, 'say', text='Never')['change']
    team.does('society', 'remove', 'team', 'bob')
    deliver(team)
    assert 'removed' in listed(team)[change]['why'], listed(team)
    assert not messages()


def shift(seconds):
    global ahead
    ahead += seconds
    set_clock(os.environ['CLOCK_SHIFT'], asleep=ahead)


ahead = 0
with tempfile.TemporaryDirectory(prefix='coalition-live-') as temporary:
    os.environ.update(clock_variables(f'{temporary}/clock'))
    society = Team(pathlib.Path(temporary), board='results_mib = 8\n')  # it archives all but about 256 ended tasks
    with society.stack:
        society.founder.says('ready')
        society.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--yes', '--timeout', PATIENCE)
        society.join('bob')
        set_mandate(society, 'ann', offline=False)
        with client(society, 'ann', PATIENCE) as ann:
            failed = play([opt_in, arrives, conflicts, fields, several_edits, tags, aside, attached, reboot,
                           unseen_edit, erased, mandate, leaving, narrowed, new_key, python, bounds, mistakes,
                           interrupted, weeks_later, late_date, archived, restored, removal], society, go_on=True)
sys.exit(1 if failed else 0)
