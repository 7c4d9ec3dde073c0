#!/usr/bin/env python3
"""The owner acts on the page, in Chromium. SCREENSHOTS=DIR keeps pictures. Speaks TAP."""
import json
import sys

from browser_bed import chromium, need_chromium
from owner_bed import Page, join_alice_and, mandate
from tap import play, until
from team_bed import running_team

TEXT = '''Parse dates in queries

## Acceptance criteria
- [x] ISO 8601, as in `2026-01-31`
- [ ] **Relative** dates, see [the grammar](https://docs.example/grammar)

| input | days |
| --- | --- |
| yesterday | -1 |

![diagram](https://docs.example/d.png) [click](javascript:alert(1)) <b>plain</b>'''


class Scene:
    def __init__(self, team):
        join_alice_and(team, 'bob')
        self.team, self.page = team, Page(team, 'alice', '--write')
        self.alice, self.bob = (team.stack.enter_context(team.door(name)) for name in ('alice', 'bob'))
        self.epic = self.alice.tool('post_task', text='Query language 2.0')['task']
        self.task = None

    def allow(self, text):
        (self.team.folder / 'alice/mandate.toml').write_text(text)

    def read(self):
        return self.bob.tool('tasks', task=self.task)

    def submit(self, result):
        self.bob.tool('take_task', task=self.task)
        self.bob.tool('finish_task', task=self.task, result=result)


def post(s, do):
    """a draft survives an update, a refusal and a reload, and is posted once although its answer is lost"""
    do('open', s.page.url)
    do('sees', '#needs', 'Needs you 0')
    do('key', 'n')
    do('sees', 'textarea:focus', '')
    do('fill', 'Task (Markdown', TEXT)
    s.bob.tool('post_task', text='Speed up the index')
    do('sees', '#backlog', 'Speed up')
    assert do('count', 'textarea:focus') == 1
    do('choose', 'Priority', 'P1 High')
    do('choose', 'Assignee', 'bob')
    do('fill', 'Parent task', s.epic)
    s.allow('[may]\n')
    do('press', 'Post task')
    do('sees', '.problem', 'mandate.toml')
    do('audit', 'owner-new')
    s.allow(mandate('post_task'))  # the owner's own action needs no confirmation
    do('loseAnswer', 'post_task')
    do('press', 'Post task')
    do('sees', '.problem', 'does not answer')
    do('reload')
    do('press', 'Post task')
    do('sees', '#task dl', 'P1 High.*alice owner.*bob.*Query language 2.0')
    s.task, = (item['task'] for item in s.bob.tool('tasks', query='dates')['items'])
    assert s.read()['untrusted']['text'] == TEXT
    s.allow(mandate())


def markdown(_, do):
    """Markdown is rendered without HTML, images or scripts, and its source can be shown"""
    assert do('texts', '.markdown :is(h4, strong, th)') == ['Acceptance criteria', 'Relative', 'input', 'days']
    assert do('texts', '.markdown a[rel~=noreferrer]') == do('texts', '.markdown a') == ['the grammar', '[image] diagram']
    assert do('count', 'main img, main b') == 0 and do('count', '.checked') == 1
    do('press', 'View source')
    do('sees', '#task .prose', '## Acceptance')
    do('press', 'View formatted')


def edit(s, do):
    """comments and edits enter the history, and a concurrent edit is not overwritten unseen"""
    do('fill', 'Comment', 'Use the **local** time zone.')
    do('key', 'Control+Enter')
    do('sees', '.history', 'alice owner commented.*Use the local time zone')
    do('press', 'Edit')
    do('choose', 'Priority', 'P0 Critical')
    do('choose', 'Assignee', 'Anyone')
    do('fill', 'Task (Markdown', TEXT + ' Mine.')
    s.alice.tool('update_task', task=s.task, text=TEXT + ' Theirs.', tags=['parser'])
    do('sees', '.markdown', 'Theirs')
    do('press', 'Save')
    do('sees', '.problem', 'changed while you were editing')
    do('press', 'Save')
    do('sees', '#task dl', 'P0 Critical.*Anyone.*parser')
    do('sees', '.history', 'priority from P1 to P0')
    assert s.read()['untrusted']['text'].endswith('Mine.')


def needs(s, do):
    """the page opens with requests, results and messages, and counts them in its title"""
    s.submit('Dates parse. See `src/dates.c`.')
    s.bob.tool('say', to='alice', text='Should *last week* start on Monday?')
    s.allow(mandate('post_task'))
    for text in 'Drop the old syntax', 'Rewrite everything':
        s.alice.call('post_task', {'text': text})
    do('key', 'Escape')
    until(lambda: do('title').startswith('(4) '), 'the count')
    for width, scheme in (360, 'dark'), (1440, 'light'):
        do('screen', width, scheme)
        do('audit', f'owner-needs-{width}')
    do('press', 'Approve', '.approval:has-text("Drop the old")')
    do('sees', '#needs', 'Approved and done')
    do('press', 'Decline')
    do('sees', '#needs', 'Declined')
    assert [s.bob.tool('tasks', query=word)['total'] for word in ('Drop', 'Rewrite')] == [1, 0]
    do('press', 'Reply', '#needs')
    do('fill', 'New message', 'Yes, Monday.')
    do('press', 'Send')
    do('sees', '#mail li', 'alice owner to bob.*Yes, Monday')
    do('press', 'Mark as read')
    do('sees', '#needs', 'Needs you 1')
    s.bob.tool('say', to='alice', text='Is 4200 enough?')
    do('sees', '#needs', 'bob.* to alice private.*Is 4200 enough')
    do('press', 'Reply', '#needs')
    do('fill', 'New message', 'It is.')
    do('audit', 'owner-private')
    do('press', 'Send')
    do('sees', '#mail li', 'alice owner to bob private.*It is')
    do('press', 'Mark as read')
    do('sees', '#needs', 'Needs you 1')


def review(s, do):
    """on a phone a result is sent back with a reason, accepted, and reopened"""
    do('screen', 360, 'light')
    do('tap', 'Parse dates')
    do('press', 'Request changes')
    do('sees', '.problem', 'Write a reason')
    do('fill', 'Comment', 'Leap years fail.')
    do('press', 'Request changes')
    do('sees', '.history', 'alice owner requested changes.*Leap years')
    s.submit('Leap years work.')
    do('sees', '#task', 'In review.*Leap years work')
    for width in 1440, 360:
        do('screen', width, 'light')
        do('audit', f'owner-review-{width}')
    do('press', 'Accept')
    do('sees', '#task .head', 'Done')
    until(lambda: not do('title').startswith('('), 'no count')
    do('fill', 'Comment', 'It broke again.')
    do('press', 'Reopen')
    do('sees', '#task .head', 'Ready')


def search(s, do):
    """search finds words of the description; a parent lists its subtasks, and history and messages have pages"""
    do('screen', 1440, 'light')
    do('open', f'{s.page.url}#task={s.epic}')
    do('sees', '#task', 'SubtasksParse dates')
    assert do('key', '/')['name'] == 'query'
    do('fill', 'Search tasks', 'YESTERDAY iso')
    do('sees', '.filter', '1 task matching')
    assert do('texts', '.row .title') == ['Parse dates in queries']
    for i in range(22):
        s.bob.tool('update_task', task=s.epic, note=f'Note {i}')
    do('sees', '.history', 'Note 21')
    do('tap', 'Older entries')
    do('sees', '.history', 'Note 0.*Note 1Erase…$')
    for i in range(10):
        s.bob.tool('say', text=f'Message {i}', to='alice')
    do('key', 'Escape')
    do('sees', '#mail', 'Message 9')
    do('tap', 'Older messages')
    do('sees', '#mail', 'last week')


def large(s, do):
    """with 10,000 imported tasks it shows true counts and few rows, and finds one of them"""
    (s.team.folder / 'issues.jsonl').write_text(''.join(json.dumps({
        'id': f'old-{i}', 'title': f'Port module {i}', 'description': f'Marker m{i}x. ' + 'Some details. ' * 45,
        'status': 'open' if i % 2 else 'closed', 'priority': i % 5, 'labels': [f'area-{i % 7}'],
        'comments': [{'author': 'carol', 'text': 'An old remark', 'created_at': '2020-06-01T00:00:00Z'}] * (i == 7777),
    }) + '\n' for i in range(10000)))
    s.allow(mandate() + 'import = "9999/h"\n')
    s.team.does('agent', 'import', 'alice', 'issues.jsonl')
    do('open', s.page.url)
    do('sees', '#states', 'All tasks 10,004')
    assert do('count', '.row') <= 15
    do('fill', 'Search tasks', 'm7777x')
    do('tap', 'Port module 7777')
    do('sees', '#task', 'old-7777.*by carol.*2020.*An old remark')
    do('fill', 'Search tasks', 'm8888x')
    do('tap', 'Port module 8888')
    do('sees', '#task', 'Done.*old-8888')
    do('fill', 'Search tasks', 'details')
    do('sees', '.filter', '10,000 tasks')
    do('tap', 'Next page')
    do('sees', '#backlog .pager', 'Page 2')
    assert do('count', '.row') == 50
    do('audit', 'owner-large')


def foreign(s, do):
    """a read-only page has no forms, and another origin cannot write even with the secret"""
    do('open', f'{Page(s.team, "alice").url}#task={s.task}')
    do('sees', '#needs', 'read-only')
    do('tap', 'Mark all 10 as read')
    do('sees', '#needs', 'Needs you 0')
    assert do('count', 'textarea, #new:visible') == 0
    assert do('postFromAnotherOrigin', s.page.url + 'post_task', '{"text": "Forged"}') == 403
    assert s.bob.tool('tasks', query='Forged')['total'] == 0


CASES = [post, markdown, edit, needs, review, search, large, foreign]
need_chromium(CASES)
with running_team() as society, chromium(None) as browser:
    failed = play(CASES, Scene(society), browser, go_on=False)
sys.exit(1 if failed else 0)
