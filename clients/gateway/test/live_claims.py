#!/usr/bin/env python3
"""`take_task` without a name lets the board choose.

  MK_WIRE=WIRE live_claims.py COALITION

Speaks TAP.
"""
import contextlib
import functools
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from tap import play, until
from two_hosts import TwoHosts


class Team(TwoHosts):
    def __init__(self):
        super().__init__(stack)
        self.ann = stack.enter_context(self.door('ann'))

    def post(self, text, **more):
        return self.ann.tool('post_task', text=text, **more)

    def received(self):
        """Bytes that Bob's machine has received."""
        return json.loads(self.wan.run('bob', 'ip', '-j', '-s', 'link', 'show', 'wire').out)[0]['stats64']['rx']['bytes']

    def commands(self):
        """How many claims the board has decided."""
        return len(self.ann.tool('read', surface='board:claims', limit=50)['items'])


team = functools.cache(Team)


def idle_worker():
    """calls that find no task add one entry to the log in all, use up neither their key nor their rate, and wake for a task"""
    t = team()
    (t.wan.dir / 'bob/mandate.toml').write_text('[may]\ntake_task = "1/h"\nupdate_task = "9/h"\nfinish_task = "9/h"\n')
    first = t.post('For Ann', assignee='ann')['task']
    t.post('Blocked', after=[first], tags=['later'])
    with t.door('bob') as bob, ThreadPoolExecutor(1) as pool:
        for wait_s in 0, 0, 1:
            what = bob.fails('not_found', 'take_task', once='idle', wait_s=wait_s)['what']
            assert what == 'task: none is ready for you; 1 blocked, 0 held, 0 in review, 1 assigned or with open subtasks', what
        waiting = pool.submit(bob.tool, 'take_task', once='idle', wait_s=25)
        for n in range(5):
            t.ann.tool('update_task', task=first, note=f'Note {n}')
        assert t.commands() == 1
        t.ann.tool('take_task', task=first)
        t.ann.tool('finish_task', task=first, result='Done')
        taken = waiting.result()
        assert (taken['untrusted'], taken['after']) == ('Blocked', [first]), taken
        until(lambda: t.commands() == 2, 'the second claim')
        bob.tool('finish_task', task=taken['task'], result='Done')
    (t.wan.dir / 'bob/mandate.toml').write_text('[may]\ntake_task = "99/h"\nupdate_task = "9/h"\nfinish_task = "99/h"\n')


def whole_answer():
    """the answer has what that of a claim by name has"""
    t = team()
    parent = t.post('Parent', assignee='ann')['task']
    with t.door('bob') as bob:
        for text, notes in ('Short', 2), ('Long\n' + 'x' * 20000, 20):
            task = t.post(text, parent=parent, tags=['whole'], priority=1)
            for n in range(notes):
                t.ann.tool('update_task', task=task['task'], note=f'Note {n}')
            chosen, named = bob.tool('take_task', tags=['WHOLE']), bob.tool('take_task', task=task['task'])
            assert chosen['ref'] == task['ref'] and len(chosen['history']) == notes, chosen
            assert chosen | {'news': 0} == named | {'news': 0}, (chosen, named)
            bob.tool('finish_task', task=task['task'], result='Done')


def no_download():
    """a new gateway's claims do not download the backlog, and those at the same moment get different tasks"""
    t = team()
    file = t.wan.dir / 'issues.jsonl'
    file.write_text(''.join(json.dumps({'id': f'x-{i}', 'title': f'Task {i} ' + 'y' * 70, 'status': 'open'}) + '\n' for i in range(1000)))
    t.does('ann', 'agent', 'import', 'ann', file, '--yes')
    before = t.received()
    with t.door('bob') as bob:
        calls = [bob.send(bob.calling('take_task', {'once': f'many{i}'})) for i in range(4)]
        answers = []
        while len(answers) < len(calls):
            if 'id' in (message := bob.receive()):
                answers.append(message['result']['structuredContent'])
        assert sorted(answer['untrusted'].split()[1] for answer in answers) == ['0', '1', '2', '3'], answers
        assert t.received() - before < 150_000, t.received() - before  # the cards alone have 230,000


with contextlib.ExitStack() as stack:
    failed = play([idle_worker, whole_answer, no_download])
sys.exit(1 if failed else 0)
