"""`coalition check upgrade` on real data: live_upgrade_trials.py REVISED. Speaks TAP."""
import os
import shutil
from pathlib import Path
from unittest.mock import patch

import program
from frame import facts, main, refused, run
from revised_bed import call, eventually, install
from service_bed import IS_TSAN, Running, coalition_of, need_interruptible_loops, organism

KEYS = 100000
LATER = str(2**64 - 2), str(2**64 - 3)  # the timer's time after each upgrade


def counts(changes):
    return changes['added'], changes['changed'], changes['removed']


def contents(folder):
    return {path: path.is_file() and path.read_bytes() for path in Path(folder).rglob('*')}


def fails(folder, target, version, reason, *more):
    """Returns the revisions that were tried."""
    install(folder, version)
    result = facts('check', 'upgrade', target, *more, status=1)
    *passed, last = result['upgrades']
    assert not result['ok'] and not last['ok'] and reason in last['error'] and all(u['ok'] for u in passed), result
    return [u['revision'] for u in result['upgrades']]


def check_report(folder, target):
    install(folder, '2')
    first, second = facts('check', 'upgrade', target, '--examples', 1)['upgrades']
    names, notes, initials = first['surfaces']
    assert [counts(s) for s in first['surfaces']] == [(0, 1, 1), (1, 0, 0), (2, 0, 0)], first
    assert sorted(names['examples'], key=lambda e: e['key']) == [
        {'change': 'changed', 'key': 1, 'before': 'ann', 'after': 'Ann'}, {'change': 'removed', 'key': 3, 'before': ''}]
    assert first['grown'] == second['grown'] == []
    assert notes['examples'] == [{'change': 'added', 'after': 1}] and len(initials['examples']) == 1
    assert [counts(s) for s in second['surfaces']] == [(0, 0, 0), (1, 0, 0), (0, 0, 0)], second
    assert counts(first['timers']) == (1, 0, 0) and 0 < first['bytes'] < first['limit_bytes'] == 256 << 20
    assert second['timers']['examples'] == [{'change': 'changed', 'key': 'later', 'before': LATER[0], 'after': LATER[1]}]


def check_failures(folder, target):
    assert fails(folder, target, '2 strict', 'it refused: name 3 is empty; it was reading names[3]') == [1]
    assert fails(folder, target, '2 fail', 'it has a bug') == [1, 2]
    assert fails(folder, target, '1 loop', 'exceeded the time limit', '--timeout', '1s') == [1]
    assert fails(folder, target, '1 crash', 'it crashed') == [1]
    with patch.dict(os.environ, {'COALITION_RULES_MEMORY_MIB': '8192'} if IS_TSAN else {}):  # its shadow memory counts
        assert fails(folder, target, '1 large', 'the changes have over', '--timeout', 600) == [1]


def trials(folder):
    """it reports changes and failures from running and stopped members and from backups, and writes nothing"""
    install(folder, '0')
    saved, whole = os.path.join(folder, 'saved'), os.path.join(folder, 'whole')
    with Running(folder, organism(folder, 'names', 'names')) as up:
        for id, name in enumerate(['ann', 'bob', ''], 1):
            call(up, 'names', 'set', id=id, name=name)
        eventually('committee', up.dir)
        node = os.path.join(up.dir, min(up.members))
        refused(2, 'name the new program with --program', 'check', 'upgrade', up.dir)
        check_report(folder, up.dir)
        check_report(folder, node)
        facts('backup', os.path.join(node, 'node.toml'), '-o', saved)
        replay = program.run('replay', up.dir, '--live', up.dir)
        assert replay.status == 0 and replay.err.count('from revision 0 to 2 is pending') == 1, replay
        run('call', up.dir, 'names', 'fill', f'{{"n": {KEYS}}}')  # committed, but too large to be proven
        call(up, 'names', 'fill', n=0)
        eventually('committee', up.dir)
    before = contents(up.dir)
    assert counts(facts('check', 'upgrade', up.dir, '--timeout', 600)['upgrades'][0]['surfaces'][2]) == (KEYS + 2, 0, 0)
    assert contents(up.dir) == before
    facts('backup', up.dir, '-o', whole, '--with-key')
    shutil.rmtree(up.dir)
    before = contents(saved)
    check_report(folder, saved)
    check_failures(folder, saved)
    assert contents(saved) == before
    install(folder, '1')
    status, out, _ = run('check', 'upgrade', whole, '--timeout', 600)
    assert status == 0 and f'map initials: {KEYS + 2} added, 0 changed, 0 removed' in out and 'changed 1: "ann" -> "Ann"' in out, out
    print(*(f'# {line}' for line in out.splitlines()), sep='\n')
    refused(2, 'that --component names', 'check', 'upgrade', whole, '--component', 'other')
    refused(2, 'is not the directory of a node', 'check', 'upgrade', os.path.join(folder, 'nothing'))


def leaks(folder):
    """an upgrade that leaks does not end the check of the other organisms"""
    need_interruptible_loops()
    install(folder, '0')
    roles = ['first', 'second', 'third']
    with coalition_of(folder, [organism(folder, role, 'names') for role in roles]) as up:
        for _ in range(5):  # the watchdog looks for leaks between rules, so this replay must take some time
            call(up, 'third', 'fill', n=2000)
        eventually('committee', up.dir)
    install(folder, '1 leak loop')
    with patch.dict(os.environ, COALITION_RULES_MEMORY_MIB='400'):
        tried = facts('check', 'upgrade', up.dir, '--timeout', '3s', status=1)['upgrades']
    assert [u['component'] for u in tried] == roles and all('time limit' in u['error'] for u in tried), tried


main(trials, leaks)
