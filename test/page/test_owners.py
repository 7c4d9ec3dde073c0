#!/usr/bin/env python3
"""The owners' page of a guest of a real society, in Chromium. SCREENSHOTS=DIR keeps pictures. Speaks TAP."""
import asyncio
import json
import os
import shlex
import signal
import sys
from urllib.parse import urlsplit

from browser_bed import chromium, need_chromium
from owner_bed import Page, join_alice_and, mandate
from tap import PATIENCE, play, until
from team_bed import running_team

from coalition import aio

MARKUP = '<img src=x onerror=alert(1)><b>bold</b>'
ARABIC = 'ترجمة رسائل الخطأ إلى العربية (الجزء 2)'
REPORT = b'412 passed, 0 failed\n' * 900
RESULT = 'The lexer reads UTF-8 and reports line and column.\n\nIt passes all 412 tests. Tabs count as one column.'
READY, DONE = 900, 1530  # the results of so many push the first traces out of the stream
os.environ['COALITION_WORKER'] = ''  # or the page would show the name of this checkout


class Scene:
    def __init__(self, team):
        self.team, self.folder, self.doors, self.tasks = team, team.folder, {}, {}
        join_alice_and(team, 'bob', 'carol')
        for name in 'alice', 'carol':
            self.doors[name] = team.stack.enter_context(team.door(name))
        self.page = Page(team, 'bob')
        self.url, self.request = self.page.url, self.page.request
        self.do = team.stack.enter_context(chromium(self))

    def act(self, name, tool, **arguments):
        return self.doors[name].tool(tool, **arguments)

    def post(self, key, text, after=(), **arguments):
        self.tasks[key] = self.act('alice', 'post_task', text=text, after=[self.tasks[k] for k in after], **arguments)['task']

    def finish(self, name, key, result, **arguments):
        self.act(name, 'take_task', task=self.tasks[key])
        self.act(name, 'finish_task', task=self.tasks[key], result=result, **arguments)

    def show(self, key):
        self.do('open', f'{self.url}#task={self.tasks[key]}')
        self.do('sees', '#task .head', self.tasks[key])

    def check_proof(self):
        """Downloads the proof of the task that is shown, and runs the page's own command on it."""
        name = self.do('save', 'Download the proof', str(self.folder))
        words = shlex.split(self.do('texts', '.proof .command')[0])[1:]
        assert 'items certified: 1' in self.team.does(*words)
        return self.folder / name, words


def guards(s):
    """it answers only with the secret, on loopback, to itself, and offers no act"""
    path, own = urlsplit(s.url).path, urlsplit(s.url).netloc
    status, headers, _ = s.request('GET', path)
    assert own.startswith('127.0.0.1:') and status == 200 and "default-src 'none'" in headers['Content-Security-Policy']
    for wrong in '/', '/main.js', f'/{"0" * 32}/', path[:-2] + '/', path[:-1], '//':
        assert s.request('GET', wrong)[0] == 403, wrong
    assert s.request('POST', '/page_view', '{}')[0] == 403
    for foreign in {'Host': 'evil.example'}, {'Origin': 'http://evil.example'}, {'Origin': 'http://127.0.0.1:1'}, {'Origin': 'null'}:
        assert s.request('POST', path + 'page_view', '{}', **foreign)[0] == 403, foreign
    assert s.request('POST', path + 'page_view', '{}', Origin=f'http://{own}')[0] == 200
    assert s.request('POST', path + 'post_task', '{"text": "x"}')[0] == 404
    assert s.request('GET', path + '../peer.key')[0] == 404
    assert s.request('POST', path + 'page_view', '[')[0] == 400
    assert 'error' in json.loads(s.request('POST', path + 'page_task', '{"task": 7}')[2])
    assert '--port' in s.team.does('agent', 'page', 'bob', '--port', urlsplit(s.url).port, status=1)


def empty(s):
    """a new society says what will appear, and names its members"""
    s.do('screen', 1440, 'light')
    s.do('open', s.url)
    for selector, text in (('#backlog', 'No tasks yet'), ('#holds', 'No file is reserved'), ('#mail', 'No messages yet'),
                           ('#members', 'alice.*bob your agent.*carol.*Hosted by founder'), ('#status', 'Live')):
        s.do('sees', selector, text)
    s.do('audit', 'owners-empty')


def backlog(s):
    """work appears by itself: states, workers, reasons, tags, holds and mail"""
    (s.folder / 'carol/outbox').mkdir(exist_ok=True)
    (s.folder / 'carol/outbox/test-report.txt').write_bytes(REPORT)
    report = [s.act('carol', 'attach', path='test-report.txt')['artifact']]
    s.post('lexer', 'Write the lexer for the query language\nKeep positions, since error messages need them.', tags=['parser'])
    s.post('parser', 'Parse expressions with precedence and good error recovery', ['lexer'], tags=['parser'])
    s.post('fuzz', 'Fuzz the parser for an hour', ['parser'], tags=['parser', 'tests'])
    s.post('manual', 'Document the grammar', ['lexer', 'parser'], tags=['docs'])
    s.post('cache', 'Cache compiled queries between requests', review=True, tags=['speed'])
    s.post('windows', 'Set up a Windows runner', tags=['ci'])
    s.post('installer', 'Build the Windows installer', ['windows'], tags=['ci'])
    s.post('notes', 'Draft the release notes for 2.0', tags=['docs'])
    s.post('flaky', 'Find out why test_reconnect fails once in fifty runs', tags=['tests'])
    s.post('bench', 'Compare join speed with the last release', tags=['speed'])
    s.finish('carol', 'lexer', RESULT, attachments=report)
    s.finish('carol', 'cache', 'An LRU of 256 plans.')
    s.finish('carol', 'flaky', 'It needs a machine with IPv6', outcome='give_back')
    s.act('alice', 'review_task', task=s.tasks['windows'], verdict='cancel', text='No budget this quarter')
    s.act('carol', 'take_task', task=s.tasks['parser'], minutes=45)
    s.act('alice', 'take_task', task=s.tasks['notes'], minutes=20)
    s.act('carol', 'hold', names=['src/parser/**', 'docs/grammar.md'], minutes=45)
    s.act('alice', 'say', text='The parser comes first this week. Please leave src/parser to whoever holds it.')
    s.act('carol', 'say', text='The lexer is in. The report is attached.', to='alice', attachments=report, public=True)
    s.do('sees', '#states', 'All tasks 10In review 1In progress 2Ready 2Blocked 3Failed 0Done 1Cancelled 1')
    for key, text in (('parser', r'carol is working on it until .* \(4\d min\)'), ('fuzz', 'Waits for Parse expressions'),
                      ('installer', 'Stuck: Set up a Windows runner was cancelled'), ('cache', 'carol submitted a result'),
                      ('flaky', 'Released by carol: It needs'), ('windows', 'Cancelled by alice .agent of founder.: No budget')):
        s.do('sees', f'#{s.tasks[key]}', text)
    s.do('sees', '#members li', 'carolParse expressions with precedence and good error recovery')
    s.do('sees', '#holds li', r'src/parser/\*\*carol until')
    s.do('sees', '#mail li', 'carol to alice.*The lexer is in.*test-report.txt')
    for width, scheme in (1440, 'light'), (1920, 'dark'), (360, 'light'):
        s.do('screen', width, scheme)
        s.do('audit', f'owners-backlog-{width}')
    s.do('tap', 'parser 2')
    s.do('sees', '#states', 'All tasks 3In review 0In progress 1Ready 0Blocked 1Failed 0Done 1')


def result(s):
    """a result has its file and its proof, which the page's command accepts, and refuses once it is altered"""
    s.show('lexer')
    s.do('sees', '#task', 'Needed by.*Document the grammar')
    s.do('sees', '.proof', 'Certified by founder, the only host')
    for width, scheme in (360, 'dark'), (1920, 'light'), (1440, 'dark'):
        s.do('screen', width, scheme)
        s.do('audit', f'owners-result-{width}')
    assert (s.folder / s.do('save', 'test-report.txt', str(s.folder))).read_bytes() == REPORT
    s.saved, s.command = s.check_proof()
    altered = s.folder / 'altered.json'
    altered.write_text(s.saved.read_text().replace('all 412 tests', 'all 413 tests'))
    s.team.does(*[altered if word == s.saved.name else word for word in s.command], status=1)
    (s.folder / 'bob/mandate.toml').write_text('[may]\n')
    s.do('press', 'test-report.txt')
    s.do('sees', '#task .note', 'andate')
    s.show('cache')
    s.check_proof()
    s.do('open', s.url + '#task=t-00000000')
    s.do('sees', '#task', 'no such task')


def keyboard(s):
    """Enter opens a task and Escape returns to its row; focus, selection and position outlast an update"""
    s.do('open', s.url)
    s.do('reload')
    s.do('sees', '#status', 'Live')
    stops = [s.do('key', 'Tab') for _ in range(s.do('count', 'nav a, #menus select') + 2)]
    assert stops[-1]['name'] == s.tasks['cache'] and all(stop['outline'] == 'solid' for stop in stops), stops
    s.do('key', 'Enter')
    s.do('sees', '#task:focus', 'An LRU')
    s.do('key', 'Escape')
    s.do('sees', f'#{s.tasks["cache"]}:focus', 'Cache')
    s.do('screen', 360, 'light')
    s.do('select', f'#{s.tasks["installer"]} .title')
    before = s.do('reading')
    assert before['scrolled'] and before['selection'].strip() == 'Build the Windows installer', before
    s.finish('carol', 'parser', 'Pratt parsing')
    s.act('alice', 'review_task', task=s.tasks['cache'], verdict='accept')
    s.do('sees', '#states', 'In review 0In progress 1Ready 4Blocked 1')
    after = s.do('reading')
    assert abs(after.pop('top') - before.pop('top')) <= 1 and after == before, (before, after)


def texts(s):
    """markup, one long word, Arabic and 12,000 characters stay text, and within the window"""
    long = ('All work and no play. ' * 600)[:11997] + 'END'
    s.post('markup', f'{MARKUP}\n{long}'[:11997] + 'END', tags=['<i>x</i>'])
    s.post('word', 'W' * 3000, tags=['w' * 24])
    s.post('arabic', ARABIC, ['word'])
    s.finish('carol', 'markup', long)
    s.act('carol', 'hold', names=['<script>/' + 'n' * 150])
    s.act('carol', 'say', text=f'{MARKUP} \u202e{"M" * 3000}')
    s.act('alice', 'say', text=ARABIC)
    s.do('screen', 1920, 'light')
    s.show('markup')
    s.do('sees', '#mail', 'ترجمة')
    assert s.do('texts', '#task h2') == [MARKUP] and s.do('count', 'main img, aside img, b, i, body script') == 0
    s.do('press', 'Show all 12,000 characters')
    assert s.do('texts', '#task .markdown')[1] == long
    s.check_proof()
    s.do('audit', 'owners-texts-1920')
    s.do('screen', 360, 'dark')
    s.show('word')
    s.do('audit', 'owners-word-360')
    s.do('key', 'Escape')
    s.do('sees', '#backlog:visible', 'ترجمة')
    s.do('audit', 'owners-texts-360')


def thousands(s):
    """counts are those of the board, and the pages of a state have each task once"""
    async def work(me):
        for i in range(DONE // 9):
            async with me.task(await me.post_task(f'Old job {i}')) as task:
                await task.done('x' * 12000)

    async def fill(name):
        async with aio.Agent(s.folder / name / 'coalition.toml', home=s.folder / name, timeout=PATIENCE) as me:
            await asyncio.gather(*(work(me) for _ in range(3)))
            for at in range(0, READY // 3, 50):
                await asyncio.gather(*(me.post_task(f'Port module {name}-{i}', tags=['port'] + ['few'] * (i < 40))
                                       for i in range(at, at + 50)))

    async def fill_all():
        await asyncio.gather(*map(fill, ('alice', 'bob', 'carol')))

    (s.folder / 'bob/mandate.toml').write_text(mandate())
    asyncio.run(fill_all())
    s.do('screen', 1440, 'light')
    s.do('sees', '#states', f'Ready {READY + 5}.*Done {DONE + 4:,}')
    s.do('sees', '#tags', f'port {READY}few 120')
    s.do('audit', 'owners-thousands')
    s.do('tap', 'few 120')
    s.do('tap', 'Show all 120')
    seen = []
    for page in 1, 2, 3:
        s.do('sees', '#backlog .pager', f'Page {page}')
        seen += s.do('texts', '.row .title')
        if page < 3:
            s.do('tap', 'Next page')
    assert len(seen) == len(set(seen)) == 120 and s.do('texts', '.group h2') == ['Ready 120']
    s.do('audit', 'owners-pages')
    s.do('tap', 'Previous page')
    s.do('sees', '#backlog .pager', 'Page 2')


def hosts(s):
    """it outlives its door, names the signers among three hosts, and proves a result whose trace is gone"""
    s.second, _ = s.team.host('dave'), s.team.host('erin')
    s.team.founder.says('has taken trust')
    until(lambda: set(s.team.states(role='host').values()) == {'seated'}, 'the seats')
    os.kill(s.team.ask('agent', 'status', 'bob')['pid'], signal.SIGKILL)
    s.finish('carol', 'bench', 'As fast as before')  # so the entries are certified under the new trust
    s.show('lexer')
    s.do('sees', '#task', 'all 412 tests.*the hash of the result')
    s.do('sees', '.proof', r'Certified by ((founder|dave|erin)(, | and |, and )?){2,3}: [23] of the 3 hostsNo host can forge')
    s.check_proof()
    s.do('audit', 'owners-hosts')


def silence(s):
    """it says that the hosts are silent and answers from its copy, tells of a removal, and ends with `agent stop`"""
    s.do('open', s.url)
    s.do('sees', '#backlog', 'Port module')
    s.team.founder.stop()
    s.second.stop()
    s.do('sees', '[role=alert]', 'hosts are not responding.*what was certified at')
    s.do('sees', '#states', f'Ready {READY + 4}')
    s.do('audit', 'owners-silent')
    s.do('tap', 'few 120')
    s.do('sees', '#states', 'All tasks 120')
    assert 'items certified: 1' in s.team.does(*s.command)
    s.team.founder.start()
    s.second.start()
    s.do('sees', '#status', 'Live')
    s.team.does('society', 'remove', 'team', 'bob')
    s.do('sees', '[role=alert]', 'was removed')
    s.team.does('agent', 'stop', 'bob')
    until(lambda: s.page.process.poll() == 0, 'the end of the page')
    s.do('sees', '#status', 'Disconnected')


CASES = [guards, empty, backlog, result, keyboard, texts, thousands, hosts, silence]
need_chromium(CASES)
with running_team() as society:
    failed = play(CASES, Scene(society), go_on=False)
sys.exit(1 if failed else 0)
