#!/usr/bin/env python3
"""The board, filters, notes, postponing, questions, erasing and working offline on the owner's page, in Chromium.
SCREENSHOTS=DIR keeps pictures. Speaks TAP."""
import json
import os
import subprocess
import sys

from browser_bed import chromium, need_chromium
from door_bed import Door
from owner_bed import PROGRAM, Page, join_alice_and, mandate
from tap import play, until
from team_bed import running_team

MANDATE = mandate() + 'write = "9999/h"\nimport = "999/h"\n'
ISSUE = 'https://git.example/team/web/issues/7'
COMMIT = '3f9a12bc' * 5
SECRET = 'tok_0123456789'
os.environ['COALITION_WORKER'] = ''  # or the page would show the name of this checkout


class Scene:
    def __init__(self, team):
        join_alice_and(team, 'bob')
        self.team = team
        for name in 'alice', 'bob':
            (team.folder / name / 'mandate.toml').write_text(MANDATE)
        self.load('issues', [{
            'id': 'web-7', 'title': 'Login form', 'description': 'See #12.\n\n- [x] Fields\n- [ ] Errors\n- [ ] Tests',
            'status': 'open', 'priority': 1, 'external_ref': ISSUE, 'created_at': '2020-06-15T12:00:00Z'}])
        self.page = Page(team, 'alice', '--write')
        self.alice, self.bob = (team.stack.enter_context(team.door(name)) for name in ('alice', 'bob'))
        self.login = self.alice.tool('tasks', task='web-7')['task']
        self.epic = self.post('Payments', tags=['repo:api@3f9a12bc'])
        self.part = self.post('Refunds', parent=self.epic, assignee='bob', priority=1, tags=['repo:api', 'money'])
        self.held = self.post('Style guide', tags=['repo:web'])
        self.bob.tool('take_task', task=self.held)

    def load(self, name, records):
        (self.team.folder / f'{name}.jsonl').write_text(''.join(json.dumps(record) + '\n' for record in records))
        self.team.does('agent', 'import', 'alice', f'{name}.jsonl')

    def post(self, text, **arguments):
        return self.alice.tool('post_task', text=text, **arguments)['task']

    def show(self, do, task):
        do('open', f'{self.page.url}#task={task}')
        do('sees', '#task .head', task)


def titles(do, count):
    do('sees', '.filter', f'^{count} task')
    return sorted(do('texts', '#backlog .title'))


def filters(s, do):
    """rows have ids, dates and progress; filters combine, and live in the address"""
    do('open', s.page.url)
    do('sees', f'#{s.login}', f'1/3.*web-7{s.login}.*2020')
    do('choose', 'Filter by assignee', 'bob')
    assert titles(do, 2) == ['Refunds', 'Style guide']
    do('choose', 'Filter by repository', 'api')
    assert titles(do, 1) == ['Refunds']
    do('choose', 'Filter by assignee', 'Unassigned')
    do('sees', '.filter', 'without an assignee')
    assert titles(do, 1) == ['Payments']
    do('open', s.page.url + '#priority=1')
    do('reload')
    assert titles(do, 2) == ['Login form', 'Refunds'] and do('texts', '#menus .chosen option:checked') == ['P1 High']
    do('open', s.page.url + '#assignee=<b>nobody</b>&priority=x')
    assert titles(do, 0) == [] and do('count', 'main b') == 0


def board(s, do):
    """the board has a column for each state, keeps the filters, and works by keyboard and on a phone"""
    do('open', s.page.url + '#repository=api')
    do('tap', 'Board')
    do('sees', '.column.ready', 'Ready 2RefundsapimoneyP1.*Payments')
    do('tap', 'Clear filters')
    do('sees', '.column.held', 'In progress 1Style guidebob is working')
    do('focus', f'#{s.login}')
    assert [do('key', key)['name'] for key in ('ArrowDown', 'ArrowRight', 'ArrowRight', 'ArrowLeft')] == [s.part, s.held, s.held, s.login]
    do('key', 'Enter')
    do('sees', '#task:focus', 'Login form')
    do('key', 'Escape')
    do('sees', f'#{s.login}:focus', 'Login')
    for width, scheme in (390, 'dark'), (1360, 'light'):
        do('screen', width, scheme)
        do('audit', f'owner-board-{width}')


def postpone_and_close(s, do):
    """an epic is postponed until a date, which withholds its subtask; then it is resumed, and the subtask marked done"""
    s.show(do, s.epic)
    do('press', 'Postpone')
    do('fill', 'Until', '2099-01-05')
    do('audit', 'owner-postpone')
    do('press', 'Postpone')
    do('sees', '#task .standing', 'Postponed until 2099-01-05')
    do('sees', f'#{s.part}', 'Withheld: its epic Payments is postponed until 2099-01-05')
    do('press', 'Edit')
    do('fill', 'Tags', 'money, repo:api@3f9a12bc')
    do('press', 'Save')
    until(lambda: 'money' in s.bob.tool('tasks', task=s.epic)['untrusted']['tags'], 'the new tag')
    assert s.bob.tool('tasks', task=s.epic)['withheld'] == 'postponed until 2099-01-05'
    do('sees', '#task', 'money')
    do('press', 'Resume')
    do('sees', '#task .head', 'Ready')
    assert sorted(s.bob.tool('tasks', task=s.epic)['untrusted']['tags']) == ['money', 'repo:api@3f9a12bc']
    s.show(do, s.part)
    do('press', 'Mark done')
    do('sees', '#task .head', 'Done')


def links(s, do):
    """issues, task ids, branches and commits are linked, but only over http and https"""
    s.show(do, s.login)
    do('sees', '#task .markdown', 'See #12')
    assert [link for link in do('links', '#task') if link[0] != '#'] == [ISSUE, ISSUE.replace('/7', '/12')]
    hostile = s.post('Hostile')
    s.bob.tool('take_task', task=hostile)
    for task, remote in (s.held, 'ssh://git.example:2222/team/web'), (hostile, 'javascript:alert(1)//'):
        s.bob.tool('finish_task', task=task, result=f'As in {s.login}.\n\ngit: remote={remote} branch=bob/a#<b> commit={COMMIT} pushed=no')
    s.show(do, hostile)
    do('sees', '.code', 'javascript:alert.*bob/a#<b>.*not pushed')
    assert do('links', '.code') == []
    s.show(do, s.held)
    do('sees', '.code', 'git.example/team/web')
    assert do('links', '.code') == ['https://git.example/team/web' + path for path in ('', '/tree/bob/a%23%3Cb%3E', f'/commit/{COMMIT}')]
    do('audit', 'owner-code')
    do('tapFirst', '#task .markdown a')
    do('sees', '#task h2', 'Login form')


def notes(s, do):
    """notes are listed, searched, written and deleted, and a concurrent change is not overwritten unseen"""
    def stored():
        return {item['untrusted']['key']: item['untrusted']['value'] for item in s.bob.tool('read', surface='memory:notes')['items']}

    s.bob.tool('write', key='<b>style</b>', value='Use **four** spaces.')
    do('tap', 'Notes')
    do('tap', '<b>style</b>')
    do('sees', '#task', 'Written by bob.*Use four spaces')
    do('press', 'Edit')
    do('fill', 'Note (Markdown)', 'Use tabs.')
    s.bob.tool('write', key='<b>style</b>', value='Use two spaces.')
    do('press', 'Save')
    do('sees', '#task', 'changed while you were editing.*two spaces')
    do('audit', 'owner-note')
    do('press', 'Save')
    do('sees', '#task .markdown', 'Use tabs')
    do('press', 'New note')
    do('sees', '#task h2', 'New note')
    do('fill', 'Name', 'plan')
    do('fill', 'Note (Markdown)', 'Ship on Friday.')
    do('press', 'Save')
    do('sees', '#task .markdown', 'Friday')
    until(lambda: stored() == {'<b>style</b>': 'Use tabs.', 'plan': 'Ship on Friday.'}, 'both notes')
    do('fill', 'Search notes', 'TABS')
    do('sees', '#backlog', 'Shared notes 1<b>style')
    do('press', 'Edit')
    do('press', 'Delete note')
    until(lambda: list(stored()) == ['<b>style</b>'], 'the deletion')
    assert do('count', 'main b') == 0


def erase(s, do):
    """a comment and a message are erased after a confirmation that says what cannot be recalled"""
    reader = Page(s.team, 'alice')
    for tool in 'erase', 'message_erase', 'write', 'queue_drop':
        assert reader.request('POST', reader.path + tool, '{}', Origin=reader.origin)[0] == 404, tool
    s.bob.tool('update_task', task=s.epic, note=f'Use {SECRET}')
    s.show(do, s.epic)
    do('press', 'Erase the text of entry')
    do('sees', '.confirm', 'cannot be undone.*cannot be recalled')
    do('audit', 'owner-erase')
    assert SECRET in str(s.bob.tool('tasks', task=s.epic))
    do('press', 'Erase this text')
    do('sees', '.history', 'bob commented.*This text was erased.*erased a text')
    assert SECRET not in do('markup') + str(s.bob.tool('tasks', task=s.epic))
    s.alice.tool('say', text=f'Use {SECRET}')
    do('key', 'Escape')
    do('press', 'Erase this message')
    do('press', 'Erase this text')
    until(lambda: SECRET not in do('markup') + str(s.bob.tool('read', surface='workspace:mail')), 'the erasure of the message')


def questions(s, do):
    """Needs you shows a question as plain text; a draft does not answer a newer one unseen; an answer resumes the task"""
    def ask(text):
        s.bob.tool('take_task', task=task)
        s.bob.tool('update_task', task=task, question=text)

    task = s.post('Choose a <b>database</b>')
    ask('Which licence?')
    do('open', Page(s.team, 'alice').url)
    do('sees', '#needs .question', 'Which licence')
    assert do('count', '#needs form') == 0
    do('open', s.page.url)
    do('press', 'Answer and resume')
    do('sees', '#needs .problem', 'Write an answer')
    assert do('title').startswith('(1)')
    do('fill', 'Your answer', 'Use <b>SQLite</b>.')
    s.page.call('update_task', task=task, answer='MIT')
    ask(text := 'SQLite or <b>Postgres</b>?\n[Both](https://db.example) pass **all** "tests" & <img src=x>.\n' + 'x' * 150)
    do('sees', '#needs .question', 'bob asks about Choose a <b>database.*Postgres')
    assert do('texts', '.question .prose') == [text] and do('count', 'main :is(b, img)') == 0
    for width, scheme in (390, 'dark'), (1360, 'light'):
        do('screen', width, scheme)
        do('audit', f'owner-question-{width}')
    do('press', 'Answer and resume')
    do('sees', '#needs .problem', 'changed while you were writing')
    do('press', 'Answer and resume')
    do('sees', '#needs', 'Needs you 0')
    assert 'SQLite</b>' in str(s.page.call('page_task', task=task)['history'])
    ask('Which version?')
    s.show(do, task)
    do('sees', '#task', 'Waits for an answer.*Questionbob asks.*Which version.*asked a question.*answered the question')
    do('audit', 'owner-question-task')
    s.page.call('review_task', task=task, verdict='cancel', text='Not needed')
    do('sees', '#needs', 'Needs you 0')


def kept_and_withheld(s, do):
    """a kept task says for whom, and stays kept when its tags are edited; it and withheld imported work can be released"""
    task = s.post('Half done', tags=['aside'])
    s.bob.tool('take_task', task=task)
    s.bob.tool('update_task', task=task, keep=True)
    s.load('started', [{'id': 's-1', 'title': 'Started elsewhere', 'status': 'in_progress', 'assignee': '<b>dora</b>', 'labels': ['aside']}])
    do('open', f'{s.page.url}#tag=aside&task={task}')
    do('press', 'Edit')
    do('fill', 'Tags', 'aside, lunch')
    s.alice.tool('update_task', task=task, add_tags=['theirs'])
    do('sees', '.history', 'tags from aside to aside, theirs')
    do('press', 'Save')
    do('sees', '#task .problem', 'tags are now: aside, theirs')
    do('press', 'Save')
    do('sees', f'#{task}', 'Kept for bob until.*lunch')
    do('sees', '#backlog', 'in its source it is in progress and assigned to <b>dora')
    assert 'kept:' not in str(do('texts', '#backlog, #tags, #task'))
    for width, scheme in (390, 'dark'), (1360, 'light'):
        do('screen', width, scheme)
        do('audit', f'owner-kept-{width}')
    do('press', 'Release to anyone')
    do('sees', '#task', 'AssigneeAnyone')
    do('tap', 'Started elsewhere')
    do('press', 'Resume')
    do('sees', '.group', 'Ready 2')
    assert task in [s.alice.tool('take_task', task=name)['task'] for name in (task, 's-1')]


def kept_blocker(s, do):
    """a kept task is under its member, and under Needs you while it blocks all work; Edit shows whether there is a review"""
    task = s.post('Design the schema')
    blocked = s.post('Write the queries', after=[task])
    s.bob.tool('take_task', task=task)
    s.bob.tool('update_task', task=task, keep=True)
    do('open', s.page.url)
    do('sees', '#members', 'bob.*Design the schemakept until')
    do('sees', '#needs', 'Needs you 0')
    assert do('texts', '[name=to] option') == ['Everyone else', 'alice', 'bob']
    others = [row['task'] for row in s.page.call('page_view', state='ready')['groups']['ready']['items'] if row['task'] != task]
    for other in others:
        s.alice.tool('update_task', task=other, postpone='yes')
    do('sees', '#needs', 'Needs you 1Design the schema is kept for bob.*blocks 1 task')
    do('audit', 'owner-blocker')
    for other in others:
        s.alice.tool('update_task', task=other, postpone='no')
    s.show(do, blocked)
    do('press', 'Edit')
    do('sees', '#task', 'ReviewerNo review')
    do('audit', 'owner-no-review')
    do('choose', 'Reviewer', 'alice')
    do('press', 'Save')
    until(lambda: s.bob.tool('tasks', task=blocked).get('review'), 'the review')


def branches(s, do):
    """History tells a claim's last branch from those before it"""
    web, home, task = s.team.folder / 'web', s.team.folder / 'bob', s.post('Migrate the orders')
    git = ['git', '-c', 'user.name=Bob', '-c', 'user.email=bob@example.org']
    web.mkdir()
    for command in [*git, 'init', '-b', 'main'], [*git, 'commit', '-m', 'Begin', '--allow-empty'], [PROGRAM, 'agent', 'setup', home, 'git', '--yes']:
        subprocess.run(command, cwd=web, check=True, capture_output=True)
    with Door(None, '--home', str(home), '--directory', str(web)) as bob:
        bob.tool('take_task', task=task)
        s.show(do, task)
        do('sees', '.history', 'branch=main')
        subprocess.run([*git, 'checkout', '-qb', 'orders'], cwd=web, check=True)
        bob.tool('update_task', task=task, note='Started')
        do('sees', '.history', 'branch=orders.*checked out earlier: git: branch=main')
        do('audit', 'owner-branches')


def epics_last(s, do):
    """Ready ends with the epics, however urgent, and its pages have each task once"""
    def pages(**filter_by):
        found, after = [], ''
        while after is not None:
            group = s.page.call('page_view', state='ready', after=after, **filter_by)['groups']['ready']
            found.append(''.join(task['title'][0] for task in group['items']))
            after = group.get('next')
        return found

    s.load('epics', [{'id': f'e-{i}', 'title': 'Epic', 'status': 'open', 'priority': 0, 'labels': ['all', 'fifty']} for i in range(52)] +
           [{'id': f'p-{i}', 'title': 'Part', 'status': 'open', 'priority': 4, 'labels': ['all'] + ['fifty'] * (i < 50),
             'dependencies': [{'depends_on_id': f'e-{i}', 'type': 'parent-child'}]} for i in range(52)])
    do('open', s.page.url + '#tag=all&state=ready')
    do('sees', '.group', '^Ready 104Part')
    assert pages(tag='all') == ['P' * 50, 'PP' + 'E' * 48, 'EEEE']
    assert pages(tag='fifty') == ['P' * 50, 'E' * 50, 'EE']
    assert pages(tag='all', priority=0) == ['E' * 50, 'EE']
    do('tap', 'Next page')
    do('sees', '.group', 'Epic with 1 open subtask')


def source_dates(s, do):
    """a task that ended in its source has that source's last date, or none; one that ended here has today's"""
    created, updated, closed = ({f'{key}_at': f'{year}-06-15T12:00:00Z'} for year, key in enumerate(('created', 'updated', 'closed'), 2018))
    records = {'Closed': created | updated | closed, 'Updated': created | updated, 'Created': created, 'Undated': {},
               'Dropped': updated | {'resolution': 'cancelled'}, 'Here': updated | {'status': 'open'}, 'Again': closed}
    s.load('dates', [{'id': f'd-{title}', 'title': title, 'status': 'closed', 'labels': ['dated'], **more} for title, more in records.items()])
    for task, verdict in ('d-Again', 'redo'), ('d-Again', 'close'), ('d-Here', 'close'):
        s.alice.tool('review_task', task=task, verdict=verdict, text='Decided')
    groups = s.page.call('page_view', tag='dated', rows=9)['groups']
    rows = {task['title']: task for group in groups.values() for task in group['items']}
    now = rows['Here']['updated'][:4]
    years = {title: task.get('ended', '')[:4] for title, task in rows.items()}
    assert years == {'Closed': '2020', 'Updated': '2019', 'Created': '2018', 'Undated': '', 'Dropped': '2019', 'Here': now, 'Again': now}, years
    do('open', s.page.url + '#tag=dated&state=done')
    do('sees', f'#{rows["Updated"]["task"]} time', '2019')


def offline(s, do):
    """without the hosts it shows the copy under a banner; with the opt-in it queues changes, and delivers them"""
    s.bob.tool('take_task', task=(asked := s.post('Pick a colour')))
    s.bob.tool('update_task', task=asked, question='Red or blue?')
    do('open', s.page.url)
    do('sees', '#needs', 'Red or blue')
    s.team.founder.stop()
    do('sees', '[role=alert]', 'not responding.*certified at.*offline = true')
    do('open', s.page.url + '#view=notes')
    do('sees', '#backlog', 'Use tabs')
    (s.team.folder / 'alice/mandate.toml').write_text('offline = true\n' + MANDATE)
    s.show(do, s.login)
    do('sees', '[role=alert]', 'edits are queued')
    do('fill', 'Comment', 'Written on the train')
    do('key', 'Control+Enter')
    do('sees', '#task', 'Not yet on the boardQueued.*Written on the train')
    do('fill', 'Your answer', 'Blue')
    do('press', 'Answer and resume')
    do('sees', '#needs', 'Red or blue.*Your answer is queued')
    do('audit', 'owner-offline')
    do('press', 'New task')
    do('fill', 'Task (Markdown', 'Posted on the train')
    do('press', 'Post task')
    do('sees', '#task', 'Queued New task.*Posted on the train')
    s.team.founder.start()
    do('sees', '#task h2', 'Posted on the train')
    assert 'Written on the train' in str(s.bob.tool('tasks', task=s.login))
    do('sees', '#status', 'Live')
    until(lambda: do('count', '#queue li') == 0, 'an empty queue')
    assert 'withheld' not in s.bob.tool('tasks', task=asked)


CASES = [filters, board, postpone_and_close, links, notes, erase, questions, kept_and_withheld, kept_blocker, branches, source_dates, epics_last, offline]
need_chromium(CASES)
with running_team() as society, chromium(None) as browser:
    failed = play(CASES, Scene(society), browser, go_on=False)
sys.exit(1 if failed else 0)
