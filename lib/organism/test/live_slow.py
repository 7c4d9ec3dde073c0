"""Slow queries and repeated bad inputs on real members: live_slow.py slow.py. Speaks TAP."""
import json
import os
from concurrent.futures import ThreadPoolExecutor

from frame import PATIENCE, facts, main, refused, run, until
from service_bed import Running, coalition_of, organism

os.environ.update(COALITION_RULES_TIME_MS='1000', COALITION_RULES_QUERY_MS='1500')


def words(up, call, role='slow', **arguments):
    return 'call', up.dir, role, call, json.dumps(arguments), '--timeout', int(PATIENCE)


def answer(up, call, role='slow', **arguments):
    return facts(*words(up, call, role, **arguments)).get('answer')


def logged(up, text):
    return sum(log.count(text) for _, log in up.logs())


def queries(up, key, peer):
    until(lambda: answer(up, 'get', how='driver') == 4, "each driver's query to have its member as the caller")
    assert {facts(*words(up, 'who'), '--key', key)['answer'] for _ in range(6)} == {peer}
    refused(1, 'failed: the query Scan did not finish', *words(up, 'scan', how='loop once'))
    answer(up, 'scan', how='good')
    assert logged(up, 'begins: loop once') == 1
    with ThreadPoolExecutor(6) as pool:
        flood = [pool.submit(run, *words(up, 'scan', how=f'loop {i}.')) for i in range(6)]
        writes = 0
        while not all(call.done() for call in flood):
            answer(up, 'act', how='write')
            writes += 1
            assert answer(up, 'get', how='write') == writes
    assert all(call.result()[0] == 1 for call in flood), [call.result() for call in flood]
    assert [logged(up, f'begins: loop {i}.') for i in range(6)] == [1] * 6
    refused(1, 'failed:', *words(up, 'crash'))
    assert logged(up, 'restarted after the query Crash') == 1


def commands(up, key):
    facts(*words(up, 'act', how='good'), '--key', key)
    with ThreadPoolExecutor(8) as pool:
        texts = [lines[0] for _, _, lines in pool.map(lambda i: run(*words(up, 'act', how=f'loop {i}')), range(8))]
    assert sum('failed:' in text for text in texts) == 2, texts
    assert sum('paused:' in text and 'try again in' in text for text in texts) == 6, texts
    facts(*words(up, 'act', how='good'), '--key', key)
    answer(up, 'emit', names=[])
    up.check_replay()


def callers(folder):
    """a query knows its caller, and a slow or crashing one runs at one member; a batch of bad commands costs two skips"""
    key = os.path.join(folder, 'regular.key')
    peer = facts('key', 'new', key)['peer']
    with Running(folder, organism(folder, 'slow', 'slow', keys='trust = "majority"')) as up:
        queries(up, key, peer)
        commands(up, key)


def observed(folder):
    """a source whose items keep failing waits after two of them"""
    source = organism(folder, 'slow', 'slow')
    stable_id = facts('organism', source)['stable_id']
    operator = facts('key', 'new', os.path.join(folder, 'operator.key'))['peer']
    observer = organism(folder, 'observer', 'observer', content=(
        f'members = [{{ stable_id = "{stable_id}", operator = "{operator}" }}]\n'
        f'[[span.organism]]\nrole = "slow"\nstable_id = "{stable_id}"'))
    with coalition_of(folder, [source, observer]) as up:
        answer(up, 'emit', names=['before', 'huge 1', 'huge 2', 'between', 'huge 3'])
        until(lambda: answer(up, 'get', 'observer', how='before') == 1, 'the item before the bad ones')
        until(lambda: [d['data']['taken'] for d in up.drivers('observer') if d] == [3] * 3, 'the two bad items to be skipped')
        assert answer(up, 'get', 'observer', how='between') == 0


main(callers, observed)
