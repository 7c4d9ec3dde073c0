#!/usr/bin/env python3
"""Far from the board, a gateway claims and finishes from its copy without a query. An outdated copy must not show.

  MK_WIRE=WIRE live_far_claims.py COALITION

Speaks TAP.
"""
import contextlib
import functools
import os
import sys

from door_bed import Door
from program import PROGRAM
from tap import PATIENCE, play, until
from wan import Wan


@functools.cache
def team():
    """Ann is on the host, and Bob is far from it."""
    wan = stack.enter_context(Wan(os.environ['MK_WIRE'], 'ann bob', rtt_ms=0))

    def does(host, *words):
        ran = wan.run(host, PROGRAM, *words)
        assert ran.status == 0, ran

    does('ann', 'society', 'new', 'team', '--at', wan.ip['ann'])
    wan.start('ann', PROGRAM, 'host', 'start', '--unsupervised', 'team')
    does('ann', 'agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--timeout', PATIENCE)
    does('ann', 'society', 'invite', 'team', '--name', 'bob')
    does('bob', 'agent', 'join', '--no-offline', '--no-keep-tasks', 'bob.invite', '--yes', '--timeout', PATIENCE)
    wan.path('ann', 'bob', rtt_ms=60)
    return wan, *(stack.enter_context(Door(None, '--home', str(wan.dir / name), under=wan.command(name))) for name in wan.public)


@contextlib.contextmanager
def bob_receives_nothing():
    wan, _, bob = team()
    bob.tool('overview')
    bob.tool('tasks')
    wan.cut('ann', 'bob', both=False)
    try:
        yield
    finally:
        wan.cut('ann', 'bob', cut=False, both=False)


def begin(door, tool, **arguments):
    door.send(door.calling(tool, arguments))


def answer(door):
    while 'id' not in (message := door.receive()):
        pass
    return message['result']['structuredContent']


def without_a_query():
    """a claim and a result reach the board while no answer reaches their gateway"""
    _, ann, bob = team()
    task = bob.tool('post_task', text='First')['task']
    for tool, arguments, state in ('take_task', {}, 'held'), ('finish_task', {'task': task, 'result': 'Done'}, 'done'):
        with bob_receives_nothing():
            begin(bob, tool, **arguments)
            until(lambda: ann.tool('tasks', state=state)['items'], f'the task to be {state}')
        assert answer(bob)['task'] == task


def missing_from_the_copy():
    """a task that the copy lacks, or still shows as held, is taken all the same"""
    _, ann, bob = team()
    with bob_receives_nothing():
        task = ann.tool('post_task', text='New')['task']
        begin(bob, 'take_task')
    assert answer(bob).get('task') == task
    task = ann.tool('take_task', task=ann.tool('post_task', text='Returned')['task'])['task']
    with bob_receives_nothing():
        ann.tool('finish_task', task=task)
        begin(bob, 'take_task', task=task)
    assert answer(bob).get('task') == task


def taken_meanwhile():
    """where another agent has taken the copy's best task, the claim gets the next; by name it fails as stale"""
    _, ann, bob = team()
    first, second = (ann.tool('post_task', text=text)['task'] for text in ('One', 'Two'))
    with bob_receives_nothing():
        ann.tool('take_task', task=first)
        begin(bob, 'take_task')
    assert answer(bob).get('task') == second
    third = ann.tool('post_task', text='Three')['task']
    with bob_receives_nothing():
        ann.tool('take_task', task=third)
        begin(bob, 'take_task', task=third)
    assert answer(bob)['error']['code'] == 'stale'


with contextlib.ExitStack() as stack:
    failed = play([without_a_query, missing_from_the_copy, taken_meanwhile])
sys.exit(1 if failed else 0)
