#!/usr/bin/env python3
"""A call that is repeated with its `once` ends, in the first call's outcome or in a definite refusal.

  MK_WIRE=WIRE live_retries.py COALITION

Speaks TAP.
"""
import contextlib
import functools
import json
import sys

from door_bed import door_pid
from tap import play, until
from two_hosts import TwoHosts


class Team(TwoHosts):
    """Ann is on the host. Bob is so far from it that he claims and finishes without asking first."""

    def __init__(self):
        super().__init__(stack)
        wan = self.wan
        wan.path('ann', 'bob', rtt_ms=60)
        wan.sh('bob', 'echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries')  # it goes on sending what a dead process wrote
        self.journal = wan.dir / 'bob/acts.jsonl'
        self.ann, self.bob = self.door('ann'), self.door('bob')

    def door(self, name):
        return stack.enter_context(super().door(name))

    def post(self, text, **more):
        return self.ann.tool('post_task', text=text, **more)['task']

    def records(self):
        return [json.loads(line) for line in self.journal.read_text().splitlines()]

    def lose_command(self, tool, **arguments):
        """Bob's gateway journals the call, and dies before its command gets through."""
        self.bob.tool('overview')
        self.bob.tool('tasks')
        self.wan.cut('ann', 'bob')
        self.bob.send(self.bob.calling(tool, arguments))
        until(lambda: f'"once":"{arguments["once"]}"' in self.journal.read_text(), 'the journal')
        self.bob.kill()
        until(lambda: door_pid(self.wan.dir / 'bob') is None, 'the gateway to end')
        until(lambda: not self.wan.run('bob', 'ss', '-Htn', 'state', 'fin-wait-1').out, 'the kernel to give up its connections')
        self.wan.cut('ann', 'bob', cut=False)
        self.bob = self.door('bob')

    def lose_outcomes(self, *keys, **changes):
        """Bob's gateway restarts with the journal of a crash just before those outcomes."""
        self.bob.kill()
        kept = [r | changes if r['once'] in keys else r for r in self.records() if not (r['once'] in keys and 'outcome' in r)]
        self.journal.write_text(''.join(json.dumps(r) + '\n' for r in kept))
        self.bob = self.door('bob')

    def refuses(self, code, tool, **arguments):
        """The refusal is the call's stored outcome from then on."""
        self.bob.fails(code, tool, **arguments)
        again = self.bob.value(tool, **arguments)
        assert again['repeated'] and again['error']['code'] == code, again

    def ann_does(self, task):
        self.ann.tool('take_task', task=task)
        self.ann.tool('finish_task', task=task, result='By Ann')


team = functools.cache(Team)


def lost_claim():
    """a claim that never arrived takes the next task, or is refused if it named one that is done now"""
    t = team()
    first = t.post('One')
    t.lose_command('take_task', once='any')
    t.ann_does(first)
    second, third = t.post('Two'), t.post('Three', priority=4)
    assert t.bob.tool('take_task', once='any')['task'] == second
    assert t.bob.tool('take_task', once='any')['task'] == second
    t.lose_command('take_task', task=third, once='named')
    t.ann_does(third)
    t.refuses('stale', 'take_task', task=third, once='named')
    assert [row['task'] for row in t.ann.tool('tasks', state='held')['items']] == [second]
    t.bob.tool('finish_task', task=second, result='Done')


def lost_claim_answer():
    """a claim whose answer was lost gets the same task again, also once that is done, and never a second"""
    t = team()
    first, second = t.post('First'), t.post('Second')
    answer = t.bob.tool('take_task', once='answer')
    assert answer['task'] == first
    t.lose_outcomes('answer')
    again = t.bob.tool('take_task', once='answer')
    assert (again['task'], again['untrusted'], again['ref']) == (first, 'First', answer['ref']) and 'state' not in again, again
    t.bob.tool('finish_task', task=first, result='Done')
    t.lose_outcomes('answer')
    again = t.bob.tool('take_task', once='answer')
    assert (again['task'], again['state']) == (first, 'done'), again
    t.ann_does(second)


def lost_result():
    """a result that never arrived is refused once the task is cancelled, or has another result"""
    t = team()
    for once, overtake in (('cancelled', lambda task: t.ann.tool('review_task', task=task, verdict='cancel')),
                           ('replaced', lambda task: t.bob.tool('finish_task', task=task, result='Second'))):
        task = t.bob.tool('take_task', task=t.post(once))['task']
        t.lose_command('finish_task', task=task, result='First', once=once)
        overtake(task)
        t.refuses('stale', 'finish_task', task=task, result='First', once=once)


def lost_answers():
    """calls that did arrive report that, although the board would refuse them now"""
    t = team()
    taken, own = t.post('Taken'), t.bob.tool('post_task', text='Reviewed', review=True)['task']
    t.ann_does(own)
    (t.wan.dir / 'bob/outbox').mkdir(exist_ok=True)
    file = t.wan.dir / 'bob/outbox/log.txt'
    file.write_text('A log')
    calls = {'take_task': {'task': taken}, 'finish_task': {'task': taken, 'outcome': 'give_back'},
             'update_task': {'task': own, 'priority': 1, 'if_version': 1}, 'review_task': {'task': own, 'verdict': 'accept'},
             'attach': {'path': str(file), 'public': True}}
    first = {tool: t.bob.tool(tool, once='arrived', **arguments) for tool, arguments in calls.items()}
    t.ann_does(taken)
    t.bob.tool('review_task', task=own, verdict='redo', text='Again')
    file.unlink()
    t.lose_outcomes('arrived')
    again = {tool: t.bob.tool(tool, once='arrived', **arguments) for tool, arguments in calls.items()}
    assert again['take_task']['state'] == 'done' and again['review_task']['state'] == 'ready', again
    assert again['update_task']['version'] == 2 and again['attach']['artifact'] == first['attach']['artifact'], again
    t.bob.tool('review_task', task=own, verdict='cancel')


def lost_edit_and_verdict():
    """an edit and a verdict that never arrived are refused once the task has moved on"""
    t = team()
    task = t.bob.tool('post_task', text='Edited', review=True)['task']
    t.ann_does(task)
    calls = {'update_task': {'task': task, 'priority': 1, 'if_version': 1}, 'review_task': {'task': task, 'verdict': 'redo', 'text': 'No'}}
    for tool, arguments in calls.items():
        t.bob.tool(tool, once='overtaken', **arguments)
    t.bob.tool('update_task', task=task, note='Later')
    # These tools ask the board before they send. Dating their records after their effects makes those another call's.
    t.lose_outcomes('overtaken', **{'from': t.records()[-1]['from']})
    for tool, arguments in calls.items():
        t.refuses('stale', tool, once='overtaken', **arguments)


with contextlib.ExitStack() as stack:
    failed = play([lost_claim, lost_claim_answer, lost_result, lost_answers, lost_edit_and_verdict], go_on=True)
sys.exit(1 if failed else 0)
