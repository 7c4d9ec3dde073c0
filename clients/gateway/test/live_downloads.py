#!/usr/bin/env python3
"""A gateway downloads what a call needs, keeps its copies across restarts, and reports a long download.

  MK_WIRE=WIRE live_downloads.py COALITION

Speaks TAP.
"""
import contextlib
import functools
import json
import os
import pty
import random
import re
import shutil
import signal
import stat
import subprocess
import sys

from door_bed import Door, door_pid
from program import PROGRAM
from tap import PATIENCE, note, play, until
from wan import Wan

TASKS, OPEN_EVERY, NOTES, MESSAGES = 1500, 10, 300, 200
SMALL = 100_000  # bytes; each of the maps and streams has several times as many
CHANCE = random.Random(1)


def prose(size):
    return CHANCE.randbytes(size // 2).hex()


class Team:
    """Ann is on the host. Bob is on a machine of his own, whose interface counts what he downloads."""

    def __init__(self):
        self.wan = stack.enter_context(Wan(os.environ['MK_WIRE'], 'ann bob', rtt_ms=0))
        self.home = self.wan.dir / 'bob'
        self.copies = self.home / 'state/copies'
        self.does('ann', 'society', 'new', 'team', '--at', self.wan.ip['ann'])
        self.wan.start('ann', PROGRAM, 'host', 'start', '--unsupervised', 'team')
        self.does('ann', 'agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--timeout', PATIENCE)
        self.does('ann', 'society', 'invite', 'team', '--name', 'bob')
        self.does('bob', 'agent', 'join', '--no-offline', '--no-keep-tasks', 'bob.invite', '--yes', '--timeout', PATIENCE)
        for name in 'ann', 'bob':
            mandate = self.wan.dir / name / 'mandate.toml'
            mandate.write_text(re.sub(r'"\d+/h"', '"9999/h"', mandate.read_text()))
        self.ann = stack.enter_context(Door(None, '--home', str(self.wan.dir / 'ann'), under=self.wan.command('ann')))
        stack.callback(self.stop)
        self.old, self.done = (self.ann.tool('post_task', text=text) for text in ('An old task', 'A done task'))
        self.ann.tool('take_task', task=self.done['task'])
        self.ann.tool('finish_task', task=self.done['task'], result='Its result')
        self.result_ref = self.ann.tool('tasks', task=self.done['task'])['result']
        self.ann.tool('say', to='bob', text='About the old task', cites=[self.old['task']])
        self.fill()
        self.first_news = self.read_news()

    def fill(self):
        records = ({'id': f'bd-{i}', 'title': f'Task {i}', 'description': prose(1000), 'status': 'closed' if i % OPEN_EVERY else 'open',
                    'comments': [{'author': 'dev', 'text': prose(300)}]} for i in range(TASKS))
        (self.wan.dir / 'issues.jsonl').write_text(''.join(json.dumps(record) + '\n' for record in records))
        self.does('ann', 'agent', 'import', 'ann', 'issues.jsonl', '--yes')
        for i in range(NOTES):
            self.ann.tool('write', key=f'note{i}', value=prose(2000))
        for _ in range(MESSAGES):
            self.ann.tool('say', to='ann', text=prose(1000), public=True)

    def does(self, host, *words):
        ran = self.wan.run(host, PROGRAM, *words)
        assert ran.status == 0, ran
        return ran.out

    def bob(self, *words, timeout=PATIENCE):
        return json.loads(self.wan.run('bob', PROGRAM, 'agent', 'do', 'bob', *words, '--json', '--timeout', timeout).out)

    def read_news(self):
        page = self.bob('wait', '--wait-s', 0)
        return page['items'] + (self.read_news() if page['more'] else [])

    def stop(self):
        self.wan.run('bob', PROGRAM, 'agent', 'stop', 'bob')

    def start_empty(self):
        self.stop()
        shutil.rmtree(self.copies, ignore_errors=True)

    def received(self):
        lines = self.wan.run('bob', 'cat', '/proc/net/dev').out.splitlines()[2:]
        return sum(int(line.split(':')[1].split()[0]) for line in lines if not line.strip().startswith('lo:'))

    def measure(self, *words):
        """The answer of a gateway that starts for this call, and the bytes that it has downloaded when it ends."""
        self.stop()
        before = self.received()
        answer = self.bob(*words)
        assert 'error' not in answer, answer
        self.stop()
        cost = self.received() - before
        note(f'{words[0]}: {cost} bytes')
        return answer, cost

    def cheaply(self, *words, most=SMALL):
        self.start_empty()
        answer, cost = self.measure(*words)
        assert cost < most, (words, cost)
        return answer

    def largest_copies(self):
        return sorted(self.copies.iterdir(), key=lambda path: -path.stat().st_size)


team = functools.cache(Team)


def single_calls():
    """a new gateway pays for one task, key or message, not for the board, the notes or the mail"""
    t = team()
    assert t.cheaply('hold', 'src/a.c')['holds']
    assert t.cheaply('say', '--to', 'ann', '--text', 'Hello')['mail']
    assert t.cheaply('read', 'memory:notes', '--key', 'note7')['items'][0]['untrusted']['key'] == 'note7'
    assert t.cheaply('write', '--key', 'mine', '--value', 'x')['ref']
    shown = t.cheaply('tasks', '--task', t.done['task'], most=2 * SMALL)
    assert (shown['state'], shown['untrusted']) == ('done', {'text': 'A done task', 'result': 'Its result'}), shown
    assert (shown['ref'], shown['result']) == (t.done['ref'], t.result_ref), shown
    assert t.cheaply('update_task', t.old['task'], '--note', 'Seen')['note_added']
    for words in (), ('--task', t.old['task']):
        taken = t.cheaply('take_task', *words, most=3 * SMALL)
        assert taken['untrusted'].startswith('An old task') and taken['ref'] == t.old['ref'], taken
    assert t.cheaply('post_task', '--text', 'A new task')['ref']
    assert t.cheaply('finish_task', t.old['task'], '--result', 'Done')['state'] == 'done'
    assert t.bob('tasks', '--task', 't-00000000')['error']['code'] == 'not_found'


def counting_news():
    """the count of news is that of `wait`, without a copy of the board"""
    t = team()
    noted, done, cancelled = (t.bob('post_task', '--text', text)['task'] for text in ('Noted', 'Done', 'Cancelled'))
    t.read_news()
    t.stop()
    t.ann.tool('update_task', task=noted, note='A note')
    t.ann.tool('take_task', task=done)
    t.ann.tool('finish_task', task=done, result='Done')
    t.ann.tool('post_task', text='For Bob', assignee='bob')
    t.ann.tool('post_task', text='For anybody')
    t.ann.tool('say', to='bob', text='Hello')
    t.bob('review_task', cancelled, 'cancel')
    t.start_empty()
    before = t.received()
    until(lambda: t.bob('hold', 'src/b.c').get('news') == 4, 'the count')
    assert t.received() - before < SMALL
    assert sorted(row['news'] for row in t.read_news()) == ['assigned', 'done', 'mail', 'note', 'ready']


def refs_and_proofs():
    """old refs and citations are still found, and a key that was looked up has a proof and a lasting ref"""
    t = team()
    assert [row['tasks'] for row in t.first_news if row['news'] == 'mail'] == [[t.old['task']]]
    t.start_empty()
    assert t.bob('verify', t.done['ref'])['items'][0]['untrusted']['body'] == 'A done task'
    t.start_empty()
    page = t.bob('tasks', '--task', t.old['task'])
    assert 'messages' not in page
    assert t.bob('tasks', '--task', t.old['task'], '--after', page['next'])['messages'][0]['untrusted'] == 'About the old task'
    t.start_empty()
    with Door(None, '--home', str(t.home), under=t.wan.command('bob')) as bob:
        answer = bob.call('read', {'surface': 'memory:notes', 'key': 'note1'})
        (t.wan.dir / 'answer.json').write_text(json.dumps(answer))
        t.does('bob', 'check', 'proof', 'answer.json', '--trust', 'bob/coalition.toml')
        item = answer['result']['structuredContent']['items'][0]
        t.ann.tool('write', key='note1', value='Changed')
        until(lambda: bob.tool('read', surface='memory:notes', key='note1')['items'][0]['untrusted']['value'] == 'Changed', 'the change')
        assert bob.tool('verify', ref=item['ref'], key='note1')['items'][0]['untrusted'] == item['untrusted']
        bob.send(bob.calling('read', {'surface': 'memory:notes', 'key': 'later', 'wait_s': 50}))
        bob.tool('say', to='ann', text='I have read it', cites=[item['ref']])
        t.ann.tool('write', key='later', value='Here')
        assert bob.receive()['result']['structuredContent']['items'][0]['untrusted']['value'] == 'Here'


def restart():
    """a restart fetches only what has changed, also after the gateway was killed"""
    t = team()
    t.start_empty()
    _, whole = t.measure('tasks', '--query', 'zebra')
    assert whole > 20 * SMALL and {stat.S_IMODE(path.stat().st_mode) for path in t.copies.iterdir()} == {0o600}
    task = t.ann.tool('post_task', text='A zebra')['task']
    found, cost = t.measure('tasks', '--query', 'zebra')
    assert [row['task'] for row in found['items']] == [task] and cost < SMALL
    t.start_empty()
    t.bob('verify', t.done['ref'])
    until(lambda: t.copies.exists() and any(path.stat().st_size > 10 * SMALL for path in t.copies.glob('?' * 64)), 'the stored traces')
    os.kill(door_pid(t.home), signal.SIGKILL)
    assert t.measure('verify', t.done['ref'])[1] < SMALL


def never_outdated():
    """a stored copy is shown only once a host has brought it up to date"""
    t = team()
    t.measure('read', 'memory:notes', '--prefix', 'note2')
    for i in range(100):  # more than one message of the host holds
        t.ann.tool('write', key=f'note{i}', value=prose(2000))
    t.ann.tool('write', key='newest', value='Here')
    t.wan.cut('ann', 'bob')
    assert 'error' in t.bob('read', 'memory:notes', '--prefix', 'note2', timeout=1)
    t.stop()
    t.wan.cut('ann', 'bob', cut=False)
    t.wan.line('ann', 8)
    answer, cost = t.measure('read', 'memory:notes', '--prefix', 'newest')
    t.wan.line('ann', 0)
    assert [item['untrusted']['value'] for item in answer['items']] == ['Here'] and cost < NOTES * 2000 * 2 / 3


def tampering():
    """an altered, cut or foreign copy is dropped and fetched again, and `agent resync` deletes all"""
    t = team()
    for words, text in (('tasks', '--task', 'bd-7'), b'bd-7'), (('verify', t.done['ref']), b'A done task'):
        t.start_empty()
        expected = t.measure(*words)[0]
        good = next(path for path in t.largest_copies() if text in path.read_bytes())
        content, other = good.read_bytes(), next(path for path in t.largest_copies() if path != good).read_bytes()
        for bad in content.replace(text, text[:-1] + b'?'), content[:-1], other:
            good.write_bytes(bad)
            answer, cost = t.measure(*words)
            assert (answer.get('task'), answer.get('items', [{}])[0].get('untrusted')) == (
                expected.get('task'), expected.get('items', [{}])[0].get('untrusted'))
            assert cost > len(content) * 0.9 and text in good.read_bytes()
    t.does('bob', 'agent', 'resync', 'bob')
    assert not t.largest_copies()


def slow_line():
    """a download outlasts its call and an idle gateway's time, and reports its progress"""
    t = team()
    t.start_empty()
    t.does('bob', 'agent', 'run', 'bob', '--background', '--linger', 1)
    pid, before = door_pid(t.home), t.received()
    t.wan.line('ann', 2)
    ours, theirs = pty.openpty()
    ran = subprocess.run(t.wan.command('bob', PROGRAM, 'agent', 'do', t.home, 'verify', t.done['ref'], '--json', '--timeout', 3),
                         stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=theirs, check=False)
    os.close(theirs)
    said = os.read(ours, 4096).decode()
    os.close(ours)
    error = json.loads(ran.stdout)['error']
    assert error['code'] == 'starting' and error['downloaded_bytes'] > 0 and 'hosts' not in json.dumps(error), error
    assert re.search(r'downloading: \d+\.\d MB so far', said), said
    until(lambda: not os.path.exists(f'/proc/{pid}/fd/0'), 'the gateway to end')
    t.wan.line('ann', 0)
    assert t.received() - before > 15 * SMALL
    assert t.measure('verify', t.done['ref'])[1] < SMALL


with contextlib.ExitStack() as stack:
    # A gateway that has sent a message stays for ten minutes, so the test of its idle exit comes first.
    failed = play([slow_line, single_calls, counting_news, refs_and_proofs, restart, never_outdated, tampering])
sys.exit(1 if failed else 0)
