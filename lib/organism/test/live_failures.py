"""Failing rules, drivers and composites on real members: live_failures.py FAULTY. Speaks TAP."""
import glob
import json
import os
import shutil
import signal

from frame import PATIENCE, facts, main, refused, run, until, write
from live_bed import nodes
from service_bed import Running, coalition_of, organism


def words(up, call, name, role='faulty'):
    return 'call', up.dir, role, call, json.dumps({'name': name}), '--timeout', int(PATIENCE)


def answer(*args):
    return facts(*words(*args))['answer']


def start(folder, keys=''):
    os.environ['FAULTS'] = folder
    return Running(folder, organism(folder, 'faulty', 'faulty', keys=keys))


def member(up, state):
    peers = until(lambda: [n['peer'] for n in nodes(up) if n['components'][0]['state'] == state], f'a {state} member')
    return next(name for name, m in up.members.items() if m['peer'] == peers[0])


def agree(up):
    """Every member applies what is committed now, and all logs replay to the same hashes."""
    def applied():
        return [n['components'][0].get('applied', 0) for n in nodes(up)]
    newest = max(applied())
    until(lambda: min(applied()) >= newest, 'every member to catch up')
    # A member in doubt applies entries too, but may yet replace its state with another member's snapshot.
    until(lambda: not any('undecided' in n['components'][0] for n in nodes(up)), 'no member to be in doubt')
    up.check_replay()


def halt_on_one(up, folder):
    victim = member(up, 'leading')
    marker = write(folder, f'halt-{up.pid(victim)}', '')
    assert answer(up, 'count', 'halt') == 1
    until(lambda: 'could not run here: out of memory' in dict(up.logs())[victim], 'the reason in its log')
    os.remove(marker)
    assert answer(up, 'count', 'halt') == 2
    agree(up)
    assert not up.ended


def failure_on_one(up, folder, state):
    victim = member(up, state)
    starts = up.members[victim]['starts']
    write(folder, f'fail-{up.pid(victim)}', '')
    run(*words(up, 'count', state))  # it fails if the victim is asked
    up.wait(lambda: up.members[victim]['starts'] > starts, 'the member to stop and restart')
    assert 'division by zero' in dict(up.logs())[victim]
    assert answer(up, 'count', state) == 2
    agree(up)


def failure_in_doubt(up, folder):
    """The member may restart or fetch a snapshot, so only its state is checked."""
    victim = member(up, 'following')
    pid = up.pid(victim)

    def is_in_doubt():
        return any('undecided' in n['components'][0] for n in nodes(up) if n.get('peer') == up.members[victim]['peer'])
    markers = [write(folder, f'halt-{pid}', '')]
    assert answer(up, 'count', 'doubt') == 1
    until(is_in_doubt, 'the member to be in doubt')
    markers.append(write(folder, f'fail-{pid}', ''))
    run(*words(up, 'count', 'doubt'))  # it fails if the victim is asked
    until(lambda: not is_in_doubt(), 'the doubt to end')
    for marker in markers:
        os.remove(marker)
    assert answer(up, 'count', 'doubt') == 3
    agree(up)


def bug_and_fix(up, folder):
    assert 'a rule has failed' not in run('doctor', up.dir)[1]
    refused(1, 'failed: the rule has a bug', *words(up, 'count', 'bug'))
    assert answer(up, 'get', 'bug') == 0
    until(lambda: 'a rule has failed' in run('doctor', up.dir)[1], 'the warning')
    until(lambda: all('Count failed: division by zero' in log for _, log in up.logs()), 'the reason in each log')
    until(lambda: all(d and d['failures_agreed'] for d in up.drivers('faulty')), 'agreement on the failure')
    until(lambda: all(glob.glob(f'{up.dir}/{m}/**/*.snap', recursive=True) for m in up.members), 'snapshots')
    assert answer(up, 'count', 'after') == 1
    write(folder, 'fixed-0', '')
    agree(up)
    up.kill(list(up.members))
    assert answer(up, 'count', 'bug') == 1, 'the fix must not change what was refused'
    agree(up)


def failures(folder, keys=''):
    """a member that halts or fails alone agrees again; a bug on all is a refusal that outlasts its fix"""
    with start(folder, keys) as up:
        assert answer(up, 'count', 'first') == 1
        agree(up)
        halt_on_one(up, folder)
        failure_on_one(up, folder, 'following')
        failure_on_one(up, folder, 'leading')
        failure_in_doubt(up, folder)
        bug_and_fix(up, folder)


def failures_with_trust(folder):
    """the same on four members with trust = "majority\""""
    failures(folder, 'trust = "majority"')


def lost_disk_after_fix(folder):
    """a member with an empty disk and the fixed code does not run the failed input"""
    with start(folder) as up:
        bug_and_fix(up, folder)
        victim = member(up, 'following')
        up.signal(victim, signal.SIGSTOP)
        snapshots, = glob.glob(f'{up.dir}/{victim}/*/snap')
        shutil.rmtree(os.path.dirname(snapshots))
        up.kill([victim])
        agree(up)
        assert [d['rule_failures'] for d in up.drivers('faulty')] == [1] * 3


def crash(folder):
    """an input during which each member is killed once is not skipped, and is applied once"""
    with start(folder) as up:
        assert answer(up, 'count', 'first') == 1
        write(folder, 'fixed-0', '')  # for the processes that start from now on
        run(*words(up, 'count', 'crash'))
        up.wait(lambda: len(up.ended) == 3, 'every member to crash')
        assert answer(up, 'count', 'crash') == 2
        agree(up)


def count_during_outage(up, times):
    watchers = [name for name in up.members if name.startswith('watcher')]
    for name in watchers:
        up.signal(name, signal.SIGSTOP)
    counts = [answer(up, 'count', 'tea') for _ in range(times)]
    up.kill(watchers)
    return counts[-1]


def start_with_watcher(folder):
    source = organism(folder, 'faulty', 'faulty')
    stable_id = facts('organism', source)['stable_id']
    operator = facts('key', 'new', os.path.join(folder, 'operator.key'))['peer']
    watcher = organism(folder, 'watcher', 'watcher', (
        f'name = "driven"\nmembers = [{{ stable_id = "{stable_id}", operator = "{operator}", role = "the_counter" }}]\n'
        f'[[span.organism]]\nrole = "faulty"\nstable_id = "{stable_id}"'))
    return coalition_of(folder, [source, watcher])


def composite(folder):
    """a composite observes a stream and a map across outages, takes commands, and runs its timer and its driver"""
    with start_with_watcher(folder) as up:
        for times in 1, 3:
            count = count_during_outage(up, times)
            until(lambda: answer(up, 'get', 'entry', 'watcher') == count, "the map's retained changes")
        assert answer(up, 'get', 'entries', 'watcher') == count
        count = count_during_outage(up, 20)  # the map retains 8
        until(lambda: answer(up, 'count', 'tea') and answer(up, 'get', 'entry', 'watcher') > count, 'later changes')
        until(lambda: all(d and d['lost'] >= 20 - 8 for d in up.drivers('watcher')), 'the report of the lost ones')
        assert {d['members'][0]['role'] for d in up.drivers('watcher') if d} == {'the_counter'}
        count = answer(up, 'count', 'tea')
        until(lambda: answer(up, 'get', 'tea', 'watcher') == count, 'each item to be observed once')
        assert answer(up, 'count', 'tea', 'watcher') == count + 1
        until(lambda: answer(up, 'get', 'driven', 'watcher'), "the driver's command")
        until(lambda: answer(up, 'get', 'timer', 'watcher') == 1, 'the timer')
        assert any('the first start fails' in log for _, log in up.logs())
        up.check_replay()


main(failures, failures_with_trust, lost_disk_after_fix, crash, composite)
