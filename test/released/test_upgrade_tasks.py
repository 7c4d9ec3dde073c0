"""Gateways and hosts of 0.3.0 and of this build share one backlog. Speaks TAP.

  test_upgrade_tasks.py PROGRAM
"""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built, date_of, must
from program import PROGRAM
from tap import PATIENCE, free_port, play, until

RELEASE = Path('f1e0b37b')
LONG = 'A long task\n' + 'One more criterion.\n' * 3000


class Society:
    def __init__(self):
        self.programs, self.host, self.tasks = {}, None, {}

    def run_host(self, program):
        self.stop_host()
        with open('host.log', 'w') as log:
            self.host = subprocess.Popen([program, 'society', 'run', 'team'], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until(lambda: 'ready' in Path('host.log').read_text(), 'the host')

    def stop_host(self):
        if self.host:
            self.host.terminate()
            self.host.wait(PATIENCE)

    def join(self, name, program, inviter, *options):
        self.programs[name] = program
        must(inviter, 'society', 'invite', 'team', '--name', name, *options)
        must(program, 'agent', 'join', f'{name}.invite', '--yes', '--timeout', str(PATIENCE))

    def attempt(self, name, *words):
        command = [self.programs[name], 'agent', 'do', name, *words, '--json', '--timeout', str(PATIENCE)]
        return json.loads(subprocess.run(command, capture_output=True).stdout)

    def do(self, name, *words):
        answer = self.attempt(name, *words)
        assert 'error' not in answer, answer
        return answer


def old_host(s):
    """against a host of 0.3.0 the new gateway does the old work, and says that the new features need an upgrade"""
    date_of(RELEASE)
    old = built(RELEASE)
    must(old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    s.run_host(old)
    s.join('old', old, old)
    s.join('new', PROGRAM, old)
    s.join('early', PROGRAM, PROGRAM)  # the host is still old, so this invitation has the long form
    done, task = (s.do('new', 'post_task', text, '--review', '--priority', '2')['task'] for text in ('Write the parser', 'Port 8008'))
    for verdict in 'redo', 'accept':
        assert s.do('new', 'take_task', '--task', done)['untrusted'] == 'Write the parser'
        s.do('new', 'finish_task', done, '--result', 'Written')
        s.do('new', 'review_task', done, verdict, '--text', 'So')
    s.do('new', 'take_task', '--task', task)
    for words in (('update_task', task, '--note', 'x'), ('post_task', LONG), ('post_task', 'x', '--priority', '0'),
                  ('post_task', 'x', '--parent', task), ('post_task', 'x', '--assignee', 'old'), ('post_task', 'x', '--reviewer', 'old'),
                  ('tasks', '--query', 'x'), ('tasks', '--parent', task), ('review_task', done, 'redo'),
                  ('finish_task', task, '--result', LONG), ('review_task', task, 'cancel', '--text', 'x' * 2000)):
        assert 'upgraded' in str(s.attempt('new', *words).get('error')), words[:3]
    s.do('new', 'finish_task', task, '--outcome', 'give_back', '--result', 'No time')
    assert s.do('new', 'tasks')['counts'] == {'ready': 1, 'done': 1}
    s.do('old', 'wait', '--wait-s', '0')
    s.tasks = {'done': done, 'edited': task}


def old_gateway(s):
    """after the host's upgrade, gateways of 0.3.0 take and finish edited, long and reopened tasks"""
    date_of(RELEASE)
    done, edited = s.tasks.values()
    s.run_host(PROGRAM)
    until(lambda: 'error' not in s.attempt('new', 'tasks', '--query', 'parser'), 'the new revision')
    assert [row['task'] for row in s.do('new', 'tasks', '--query', 'parser')['items']] == [done]
    assert s.do('new', 'tasks', '--task', done)['untrusted'] == {'text': 'Write the parser', 'result': 'Written'}
    s.join('late', s.programs['old'], PROGRAM, '--long')
    s.do('new', 'update_task', edited, '--text', 'Port 8080', '--priority', '0')
    s.do('new', 'review_task', done, 'redo', '--text', 'It was reverted')
    long = s.do('new', 'post_task', LONG, '--review', '--assignee', 'old')['task']
    for name, task, text in ('old', edited, 'Port 8080'), ('old', long, LONG[:5000]), ('late', done, 'Write the parser'):
        assert s.do(name, 'take_task', '--task', task)['untrusted'].startswith(text)
        s.do('new', 'update_task', task, '--note', 'Thanks')
        assert s.do(name, 'finish_task', task, '--result', 'By 0.3.0')['state'] == 'review'
        s.do('new', 'review_task', task, 'accept')
        assert s.do('new', 'tasks', '--task', task)['untrusted']['result'] == 'By 0.3.0'
    assert 'cut' in s.do('old', 'tasks', '--task', long)['untrusted']['text'][-300:].lower()
    assert [row['task'] for row in s.do('old', 'tasks', '--state', 'done')['items']] == [done, long, edited]
    assert [row['news'] for row in s.do('old', 'wait')['items']] == ['accepted'] * 2


def work_in_flight(s):
    """a program in a git checkout keeps its claim, reservation, idempotency key and news position through its upgrade"""
    date_of(RELEASE)
    must('git', 'init', '-q', '.')
    task = s.do('old', 'post_task', 'In flight', '--once', 'key')['task']
    s.do('old', 'take_task', '--task', task)
    s.do('old', 'hold', 'a.c')
    s.do('new', 'say', 'Read', '--to', 'old')
    until(lambda: 'Read' in str(s.do('old', 'wait')), 'the first message')
    s.do('new', 'say', 'Unread', '--to', 'old')
    must(s.programs['old'], 'agent', 'stop', 'old')
    s.programs['old'] = PROGRAM
    you = s.do('old', 'overview')['you']
    assert 'worker_label' not in you and (you['tasks'][0]['task'], you['holds'][0]['name']) == (task, 'a.c')
    assert s.do('old', 'post_task', 'In flight', '--once', 'key')['task'] == task
    assert [row['untrusted'] for row in s.do('old', 'wait')['items']] == ['Unread']
    assert s.do('old', 'finish_task', task, '--result', 'Done')['state'] == 'done'
    assert s.do('old', 'hold', '**', '--minutes', '0')['holds'] == []


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as folder:
    os.chdir(folder)
    society = Society()
    try:
        failed = play([old_host, old_gateway, work_in_flight], society)
    finally:
        for agent, its_program in society.programs.items():
            subprocess.run([its_program, 'agent', 'stop', agent], capture_output=True)
        society.stop_host()
sys.exit(1 if failed else 0)
