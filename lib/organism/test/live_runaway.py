"""Rules that do not finish, on real members: live_runaway.py PROGRAM CASE... Speaks TAP.

PROGRAM is runaway.c, runaway.py or the Rust example `runaway`. The case `defaults` uses the default limits, prints how long
each outage lasts, and needs 6 GiB."""
import json
import os
import re
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import patch

from clocks import HOUR, clock_variables, set_clock
from frame import PATIENCE, PROGRAM, facts, main, refused, run, until, write
from live_bed import nodes
from service_bed import IS_TSAN, Running, coalition_of, need_interruptible_loops, organism

LIMITS = {'COALITION_RULES_TIME_MS': '1000', 'COALITION_RULES_QUERY_MS': '500', 'COALITION_RULES_MEMORY_MIB': '64'}
IS_PYTHON = PROGRAM.endswith('.py')
IS_RUST = os.path.basename(os.path.dirname(PROGRAM)) == 'examples'
CAUSES = {'loop': 'time limit', 'block': 'time limit', 'read': 'time limit', 'deaf': 'time limit', 'scan': 'time limit', 'grow': 'memory limit',
          'crash': r'crashed \(', 'stack': '(overflowed the stack|RecursionError)',
          'exit': 'SystemExit' if IS_PYTHON else 'ended its process'}


def words(up, call, how, role='runaway'):
    return 'call', up.dir, role, call, json.dumps({'how': how}), '--timeout', int(PATIENCE)


def answer(*args):
    return facts(*words(*args)).get('answer')


def configure(limits=LIMITS, **more):
    for name in *LIMITS, 'RUNAWAY_UPGRADE', 'RUNAWAY_GATES', 'RUNAWAY_HOLD':
        os.environ.pop(name, None)
    os.environ.update(limits, **more)


def start(folder, keys='trust = "majority"'):
    return Running(folder, organism(folder, 'runaway', 'runaway', keys=keys))


def start_alone(folder):
    peer = facts('key', 'new', os.path.join(folder, 'member.key'))['peer']
    return start(folder, f'committee = ["{peer}@127.0.0.1:7701"]')


def starts(up):
    return sum(log.count(' listens on ') for _, log in up.logs())


def count_logs(up, pattern):
    return sum(bool(re.search(pattern, log)) for _, log in up.logs())


def agree(up):
    def applied():
        return [n['components'][0].get('applied', 0) for n in nodes(up)]
    newest = max(applied())
    until(lambda: min(applied()) >= newest, 'every member to catch up')


def survive(up, how):
    """Returns the seconds from the bad command to the answer to the next one."""
    count = answer(up, 'act', 'good')
    agree(up)
    before = time.monotonic()
    refused(1, 'failed:', *words(up, 'act', how))
    assert answer(up, 'act', 'good') == count + 1
    seconds = time.monotonic() - before
    assert answer(up, 'get', how) == 0, 'what the rule wrote must not count'
    until(lambda: count_logs(up, f'Act.*{CAUSES[how]}') >= 3, f'the logs to name the rule and the cause of {how}')
    return seconds


def commands(folder):
    """after a command that loops, crashes, or exhausts memory or stack, four members take the next write by themselves"""
    configure()
    with start(folder) as up:
        assert len(up.members) == 4
        survive(up, 'loop')
        assert starts(up) == 4 or IS_RUST or IS_TSAN, 'a loop needs no restart'
        for how in 'crash', 'grow', 'stack':
            survive(up, how)
        assert not up.ended, 'the supervisor must have had no part in it'
        up.check_replay()


def rare_commands(folder):
    """the same under the default trust for a command that blocks, exits, ignores the signal, or is killed"""
    configure()
    with start(folder, '') as up:
        for how in 'block', 'exit', 'deaf':
            survive(up, how)
        assert not up.ended
        refused(1, 'failed:', *words(up, 'act', 'kill'))
        assert sum(m['starts'] >= 3 for m in up.members.values()) >= 2, 'one unexplained death must not count'
        assert answer(up, 'act', 'after') == 1


def timer_and_upgrade(folder):
    """after a timer that loops and an upgrade that exhausts memory, the next write succeeds, and so does the next timer"""
    configure()
    with start(folder) as up:
        answer(up, 'later', 'loop')
        until(lambda: count_logs(up, 'timer.*time limit') >= 3, 'the timer to be ended')
        answer(up, 'later', 'good')
        until(lambda: answer(up, 'get', 'good') == 1, 'the next timer')
        assert answer(up, 'get', 'loop') == 0
    configure(RUNAWAY_UPGRADE='grow')
    with start(folder) as up:
        until(lambda: count_logs(up, 'upgrade.*memory limit') >= 3, 'the upgrade to be ended')
        assert answer(up, 'act', 'good') == 2
        assert answer(up, 'get', 'grow') == 0
        assert not up.ended


def observed(folder):
    """a composite skips an item on which its rule crashes, and goes on with the next"""
    configure()
    source = organism(folder, 'runaway', 'runaway')
    stable_id = facts('organism', source)['stable_id']
    operator = facts('key', 'new', os.path.join(folder, 'operator.key'))['peer']
    observer = organism(folder, 'observer', 'observer', keys='trust = "majority"', content=(
        f'members = [{{ stable_id = "{stable_id}", operator = "{operator}" }}]\n'
        f'[[span.organism]]\nrole = "runaway"\nstable_id = "{stable_id}"'))
    with coalition_of(folder, [source, observer]) as up:
        for how in 'before', 'crash', 'after':
            answer(up, 'emit', how)
        until(lambda: answer(up, 'get', 'after', 'observer') == 1, 'the item after the bad one')
        answer(up, 'emit', 'last')
        until(lambda: answer(up, 'get', 'last', 'observer') == 1, 'a later item')
        assert [answer(up, 'get', how, 'observer') for how in ('before', 'crash', 'after')] == [1, 0, 1]
        until(lambda: count_logs(up, 'names.*crashed') >= 3, 'the logs to name the source')
        assert all(log.count('the node restarted') <= 1 for _, log in up.logs()), 'the item must not be sent again'


def expect_refusal(up, query, how):
    status, _, lines = run(*words(up, query, how))
    assert status == 1 and re.search(f'failed: the query {query.title()} did not finish: .*{CAUSES[how]}', lines[0]), (how, lines)


def queries(folder):
    """a query that loops or blocks is refused by name; it runs once, restarts nobody, and writes go on"""
    need_interruptible_loops()
    configure()
    with start(folder) as up:
        for count, how in enumerate(('read',) if IS_RUST else ('loop', 'block', 'read'), 1):  # Rust unwinds only in a call
            expect_refusal(up, f'ask{count}', how)
            assert answer(up, 'act', 'good') == count
            assert answer(up, f'ask{count}', 'good') == count
        until(lambda: count_logs(up, 'Ask1.*time limit'), 'the log to name the query')
        assert count_logs(up, 'Ask1.*time limit') == 1
        assert starts(up) == 4


def fatal_queries(folder):
    """a query ends a member's process only once, and is then refused with the cause, or answered"""
    configure()
    with start_alone(folder) as up:
        assert answer(up, 'act', 'good') == 1
        run(*words(up, 'ask1', 'crash'))
        until(lambda: count_logs(up, 'restarted after the query Ask1.*crashed'), 'the restart')
        for how in 'crash', 'stack', 'grow', *(('loop', 'block') if IS_RUST else ('deaf',)):
            expect_refusal(up, 'ask1', how)
        assert answer(up, 'ask1', 'good') == 1
        assert starts(up) == 2 and not up.ended
        facts('backup', os.path.join(up.dir, *up.members), '-o', os.path.join(folder, 'backup'))
        assert 'running-rule' not in os.listdir(os.path.join(folder, 'backup/data'))


def one_restart(folder):
    """a query that has crashed one member crashes no other, even if the first one stays away and the client moves on"""
    configure(RUNAWAY_HOLD=os.path.join(folder, 'hold'))
    with start(folder) as up:
        assert answer(up, 'act', 'good') == 1
        hold = write(folder, 'hold', '')
        expect_refusal(up, 'ask1', 'crash')
        os.remove(hold)
        until(lambda: starts(up) >= 5, 'the member to return')
        agree(up)
        assert starts(up) == 5 and count_logs(up, 'restarted after the query') == 1


def leaking_queries(folder):
    """a query whose leak has restarted a member cannot do so again"""
    configure(COALITION_RULES_MEMORY_MIB='400', COALITION_RULES_QUERY_MS='1000')
    with start_alone(folder) as up:
        assert answer(up, 'act', 'good') == 1
        run(*words(up, 'ask1', 'leak'))
        until(lambda: count_logs(up, 'restarted to free'), 'the leak to be freed')
        member, = up.members
        refused(1, 'did not finish', *words(up, 'ask1', 'leak'))
        assert up.peak(member) < 300 << 20, 'the leak must stay in a child process'
        assert starts(up) == 2


def starved(folder):
    """a cheap rule that hardly gets the CPU is not ended, although its time limit passes"""
    def is_stopped():
        with open(f'/proc/{up.pid(member)}/stat', encoding='utf-8') as stat:
            return stat.read().rpartition(') ')[2][0] == 'T'

    configure()
    with ThreadPoolExecutor() as pool, start_alone(folder) as up:
        member, = up.members
        result = pool.submit(run, *words(up, 'act', 'stutter'))
        while until(lambda: result.done() or is_stopped(), 'the rule to stop its process') and not result.done():
            resume = time.monotonic() + 0.13
            until(lambda: time.monotonic() > resume, 'the watchdog to be overdue')
            up.signal(member, signal.SIGCONT)
        assert result.result()[0] == 0, result.result()
        assert not count_logs(up, 'time limit')


def ended_by_others(folder):
    """a crash outside a rule ends the node, and a node that has restarted itself still dies with its supervisor"""
    configure()
    up = start_alone(folder).__enter__()
    try:
        member, = up.members
        up.signal(member, signal.SIGABRT)
        up.wait(lambda: up.members[member]['starts'] == 2, 'the supervisor to restart it')
        assert up.ended[member] & 0x7f == signal.SIGABRT
        run(*words(up, 'ask1', 'deaf'))
        until(lambda: count_logs(up, 'restarted after the query Ask1.*time limit'), 'the watchdog to restart it')
        assert answer(up, 'act', 'good') == 1
        up.process.kill()
        until(lambda: count_logs(up, r'node \w+ stops'), 'the node to stop')
    finally:
        up.stop()


def allowances(folder):
    """a scan earns time, but an endless loop over the same state does not; leaks end in a restart"""
    need_interruptible_loops()
    configure(COALITION_RULES_MEMORY_MIB='400')
    with start_alone(folder) as up:
        assert answer(up, 'act', 'fill') == 1
        assert answer(up, 'act', 'scan') == 1
        expect_refusal(up, 'ask1', 'scan')
        refused(1, 'failed:', *words(up, 'act', 'loop'))
        assert answer(up, 'act', 'good') == 1  # two skips in a row would pause the command
        refused(1, 'failed:', *words(up, 'act', 'leak'))
        until(lambda: count_logs(up, 'restarted to free'), 'the leak to be freed')
        assert answer(up, 'act', 'scan') == 2 and not up.ended


def threads(pid):
    """The kernel's status of each thread of a process, by its id."""
    return {int(path.parent.name): dict(re.findall(r'(\w+):\s*(.*)', path.read_text(encoding='utf-8')))
            for path in Path(f'/proc/{pid}/task').glob('*/status')}


def wait_for_watchdog(pid):
    """Waits until it has checked the running rule. It sleeps between checks, while the other threads stay idle."""
    def sleeps():
        return {tid: int(t['voluntary_ctxt_switches']) for tid, t in threads(pid).items() if tid != pid}
    before = sleeps()
    until(lambda: any(n >= before.get(tid, n) + 5 for tid, n in sleeps().items()), 'the watchdog to check the rule')


def owner_signals(folder):
    """time under SIGSTOP does not count against a rule, and a restart does not swallow SIGTERM"""
    def begin(how):
        result = pool.submit(run, *words(up, 'act', 'wait, then ' + how))
        until(lambda: os.path.exists(os.path.join(folder, how)), 'the rule to begin')
        return result

    clock = os.path.join(folder, 'clock')
    configure(COALITION_RULES_TIME_MS=f'{HOUR}000', RUNAWAY_GATES=folder)
    with patch.dict(os.environ, clock_variables(clock)):
        up = start_alone(folder)
    with ThreadPoolExecutor() as pool, up:
        member, = up.members
        pid = up.members[member]['pid']
        result = begin('return')
        wait_for_watchdog(pid)
        up.signal(member, signal.SIGSTOP)
        until(lambda: all(t['State'].startswith('T') for t in threads(pid).values()), 'the node to be stopped')
        set_clock(clock, awake=2 * HOUR, ahead=-2 * HOUR)  # the wall clock stays that of the client
        up.signal(member, signal.SIGCONT)
        wait_for_watchdog(pid)
        write(folder, 'return/open', '')
        assert result.result()[0] == 0
        result = begin('crash')
        up.signal(member, signal.SIGTERM)
        write(folder, 'crash/open', '')
        up.wait(lambda: up.ended, 'the node to end')
        assert result.result()[0] == 1


def settings(folder):
    """the node file sets the limits, and a bad value there or in the environment is refused"""
    need_interruptible_loops()
    configure({})
    with start_alone(folder) as up:
        member, = up.members
        config = os.path.join(up.dir, member, 'node.toml')
        with open(config, 'a', encoding='utf-8') as file:
            file.write('\n[rules]\nquery_ms = 123\n')
        up.kill([member])
        assert 'query_ms = 123' in run(*words(up, 'ask1', 'loop'))[2][0]
    configure({}, COALITION_RULES_TIME_MS='1s')
    refused(2, 'COALITION_RULES_TIME_MS must be a whole number', 'host', 'start', '--unsupervised', config)
    configure({})
    with open(config, 'a', encoding='utf-8') as file:
        file.write('memory_mib = 0\n')
    refused(2, 'memory_mib', 'host', 'start', '--unsupervised', config)


def defaults(folder):
    """the default limits end a command that loops, crashes, or exhausts memory or stack"""
    configure({})
    with start(folder) as up:
        for how in 'loop', 'crash', 'grow', 'stack':
            print(f'# {how}: the next write was answered after {survive(up, how):.1f} s', flush=True)


main(*(globals()[name] for name in sys.argv[2:]))
