#!/usr/bin/env python3
"""Four real hosts run an organism in Python, an Atlas and a Chronicle, while one of them is a generated liar. Speaks TAP.

  live_generated.py PROGRAM LIBRARY [PLAN...]

A PLAN is a seed, or the words that the liar has logged. The cases build on each other.
"""
import os
import re
import sys
import time
from pathlib import Path
from unittest import mock

from four_hosts_bed import OPERATOR, OWNERS, WAIT, four_hosts
from hosts_bed import misbehave, must
from program import run
from service_bed import need_python_library
from tap import PATIENCE, note, play, until

LIBRARY = os.path.abspath(sys.argv[2])
PLANS = sys.argv[3:] or ['1', '2', '3']
RULES = '--program', str(Path(__file__).resolve().with_name('counts.py'))
FILE = 'quay.toml'
ROUNDS = 3  # with each plan, at least
LATEST_RULE = 2.5  # seconds after which each rule of a plan has begun

serials: list[int] = []  # of the acknowledged commands


def liar_of(h):
    """It leads first, and clients dial it first."""
    return min(OWNERS, key=h.peer.__getitem__)


def log_of(host):
    return Path(f'{host}.log').read_text(encoding='utf-8')


def since_asked(h):
    return log_of(liar_of(h)).rpartition('is asked to misbehave')[2]


def used(h):
    return set(re.findall(r'misbehaves: \d+ (\S+)', since_asked(h)))


def begin(h, plan):
    misbehave(liar_of(h), plan)
    note(until(lambda: re.search(r'misbehaves: (plan .*)\n', since_asked(h)), 'the plan to begin')[1])


def work():
    """A new client makes each call once."""
    from coalition import Agent, Refused, read_key
    with Agent(key=read_key('operator.key')) as agent:
        counts, serial = agent.bind_file('site', 'counts'), len(serials) + 1
        assert counts.call('add', serial=serial, timeout=PATIENCE) == serial
        serials.append(serial)
        for name, arguments, truth in ('total', {}, serial), ('count', {'serial': serial}, 1):
            result = counts.query_with(name, arguments, certified=True, proof=serial % 2 == 0, timeout=PATIENCE)
            assert (result.value, result.certified) == (truth, True), (name, result, truth)
        try:
            result = counts.query_with('count', {'serial': serial + 1}, certified=True, timeout=PATIENCE)
        except Refused as refusal:
            assert refusal.certified and 'no such serial' in str(refusal), refusal
        else:
            raise AssertionError(f'a query that the rules refuse has given {result}')
        with counts.read(timeout=PATIENCE) as moment:
            assert (moment.lookup('totals', 0), moment.lookup('serials', serial)) == (serial, 1)


def check_history():
    from coalition import Agent, read_key
    with Agent(key=read_key('operator.key')) as agent:
        records = agent.bind_file('site', 'counts').wait(PATIENCE).history(complete=True, timeout=PATIENCE)
        assert [r.arguments['serial'] for r in records if r.changes] == serials


def use_atlas(word):
    must('atlas', 'publish', 'site', '--member', 'counts', '--hint', word, *OPERATOR, *WAIT)
    assert word in must('atlas', 'list', 'site', '--json', *WAIT)


def check_hosts(h):
    for host, node in h.nodes.items():
        assert node.poll() is None, f'{host} has ended: {log_of(host)[-2000:]}'


def founded(h):
    """four hosts start, and the liar is honest without a plan"""
    need_python_library()
    h.compose('organism', 'counts', RULES[1], '--listed', '-o', 'counts.toml')
    h.compose('coalition', 'quay', 'counts=counts.toml', '--module=atlas', '--module=chronicle', '-o', FILE)
    for host in OWNERS:
        must('host', 'configure', FILE, '--found', *RULES, *h.place(host))
        must('host', 'journal', host, h.operator)
        with mock.patch.dict(os.environ, {'MOSAIK_LIBRARY': LIBRARY} if host == liar_of(h) else {}):
            h.start(host)
    h.await_health(liar_of(h))
    h.publish()
    until(lambda: run('call', 'site', 'counts', 'total', *WAIT).status == 0, 'the first query')
    work()
    assert 'misbehaves' not in log_of(liar_of(h))


def playing(plan):
    def case(h):
        def has_lied():
            work()
            return len(serials) >= first + ROUNDS and time.monotonic() > began + LATEST_RULE and used(h)

        begin(h, plan)
        first, began = len(serials), time.monotonic()
        until(has_lied, 'a lie', 3 * PATIENCE)
        use_atlas(f'after{len(serials)}')
        check_history()
        check_hosts(h)
        note(f'{len(serials) - first} rounds; used: {" ".join(sorted(used(h)))}')
    case.__doc__ = f'writes, certified queries, transactions and the history are true beside the plan {plan}'
    return case


def pages(h):
    """each lie about its journal is told to a reader, which gets the whole history"""
    for action in 'alter', 'old', 'delay,ms=500', 'withhold':
        begin(h, f'plan,hosts=4,liars=1 journal.Page:{action},by=1')
        until(lambda: check_history() or used(h), 'a reader to ask the liar', 3 * PATIENCE)


def behaves(h):
    """an empty file ends the lies, and the liar then does the work of an honest host that has stopped"""
    misbehave(liar_of(h), '')
    until(lambda: 'behaves' in since_asked(h), 'the plan to end')
    absent = max(OWNERS, key=h.peer.__getitem__)
    h.kill(absent)
    work()
    assert 'misbehaves' not in since_asked(h).partition('behaves\n')[2]
    h.start(absent)
    h.await_health(absent)


def replaced(h):
    """the others replace it while it lies, and it keeps running"""
    begin(h, '3')
    h.present.remove(liar_of(h))
    h.publish()
    proposal = re.findall(r'host agree NODE (\w+)', h.join('new', '--replaces', liar_of(h), *RULES))[-1]
    answers = [run('host', 'agree', host, proposal, *WAIT) for host in h.present]
    assert answers[-1].status == 0, answers
    h.await_health('new')
    assert h.peer[liar_of(h)] not in must('committee', 'new', '-c', 'counts', '--json', *WAIT)
    begin(h, '1')
    work()
    check_history()
    check_hosts(h)


with four_hosts() as hosts:
    failed = play([founded, *map(playing, PLANS), pages, behaves, replaced], hosts, go_on=False)
    for name in hosts.nodes if failed else ():
        for line in log_of(name).splitlines()[-12:]:
            note(f'{name}: {line}')
    sys.exit(1 if failed else 0)
