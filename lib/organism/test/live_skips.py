"""What operators see of skipped inputs and undecided runs: live_skips.py RUNAWAY. Speaks TAP."""
import json
import os
import re
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import program
from clocks import clock_variables, set_clock
from frame import PATIENCE, facts, main, refused, run, until, write
from service_bed import Running, organism

ORIGINAL_ENV = dict(os.environ)


def start(folder):
    os.environ.update(clock_variables(os.path.join(folder, 'clock'), env=ORIGINAL_ENV),
                      COALITION_RULES_TIME_MS='1000', RUNAWAY_UNLUCKY=folder)
    return Running(folder, organism(folder, 'runaway', 'runaway', keys='trust = "majority"'), '--http')


def act(up, how, seconds=int(PATIENCE)):
    return 'call', up.dir, 'runaway', 'act', json.dumps({'how': how}), '--timeout', seconds


def report(*words):
    return json.loads(run(*words, '--json')[1])


def components(up):
    return [c for node in report('status', up.dir)['nodes'] for c in node.get('components', [])]


def findings(up):
    return [f for f in report('doctor', up.dir)['findings'] if f['check'] == 'committees' and f['verdict'] != 'ok']


def metrics(up):
    opener = build_opener(ProxyHandler({}))
    return ''.join(opener.open(m['http'] + '/metrics', timeout=PATIENCE).read().decode() for m in up.members.values())


def logged(up, pattern):
    return sum(bool(re.search(pattern, log)) for _, log in up.logs())


def skipped(folder):
    """the log, status, doctor, metrics and replay name a skipped input, and warn of it for a day"""
    key = os.path.join(folder, 'caller.key')
    sender = facts('key', 'new', key)['peer']
    with start(folder) as up:
        facts(*act(up, 'good'))
        assert not any('skipped' in c or 'undecided' in c for c in components(up))
        refused(1, 'failed:', *act(up, 'loop'), '--key', key)
        facts(*act(up, 'good'))
        until(lambda: [c.get('skipped', {}).get('total') for c in components(up)] == [1] * 4, 'all to know the skip')
        runs = [c['skipped']['recent'][0] for c in components(up)]
        assert {(r['rule'], r['sender']) for r in runs} == {('Act', sender)}, runs
        assert sum(r.get('cause') == 'time' for r in runs) >= 3, runs
        text = f'rule Act in entry {runs[0]["entry"]}, sent by {sender[:16]}'
        assert logged(up, f'the committee skipped {text}.*correct the rule') == 4
        until(lambda: f'warning: the committee skipped {text}' in up.said(), '`up` to report it')
        status, out, _ = run('status', up.dir)
        assert status == 0 and f'warning: skipped {text}' in out, out
        finding, = until(lambda: len(found := findings(up)) == 1 and found, 'a healthy committee')
        assert finding['verdict'] == 'warning' and f'{text} (' in finding['what'] and 'time limit' in finding['what'], finding
        assert len(re.findall(r'component_skipped_total\{.*\} 1\n', metrics(up))) == 4
        assert len(re.findall(r'component_skipped_time_seconds\{.*rule="Act"\} [1-9]', metrics(up))) == 4

        result = facts('replay', up.dir, '--snapshots', '--live', up.dir)
        assert [[r['entry'] for r in one['skipped']] for one in result['replays']] == [[runs[0]['entry']]] * 4, result
        assert {c['verdict'] for c in result['certified']} == {'follows'}, result
        _, out, said = program.run('replay', up.dir)
        assert f'skipped: {text}' in out and 'did not finish here' not in said, 'a replay must not run a skipped input'
        facts('backup', os.path.join(up.dir, min(up.members), 'node.toml'), '-o', os.path.join(folder, 'saved'))

        set_clock(os.path.join(folder, 'clock'), 25 * 3600)
        until(lambda: [c['skipped'] for c in components(up)] == [{'total': 1, 'recent': []}] * 4, 'the warning to end')
        assert 'skipped' not in run('status', up.dir)[1] and not any('skipped' in f['what'] for f in findings(up))


def undecided(folder):
    """a run that fails on two of four members is explained, is left out of their replays, and ends when they recover"""
    with start(folder) as up:
        facts(*act(up, 'good'))
        unlucky = sorted(up.members)[:2]
        marks = [write(folder, str(up.pid(member)), '') for member in unlucky]
        assert run(*act(up, 'unlucky', 1))[0] != 0
        until(lambda: sum(c.get('undecided', {}).get('own', False) for c in components(up)) == 2, 'two members in doubt')
        assert logged(up, 'this member did not finish rule Act.*this host is unlucky') == 2

        status, _, lines = until(lambda: (r := run('status', up.dir))[0] == 1 and r, 'blocked writes')
        assert 'rule Act in entry' in lines[0] and 'no majority' not in lines[0], lines
        until(lambda: [row['verdict'] for c in components(up) for row in c['conduct']].count('not_signing') >= 4,
              'the others to miss their signatures')
        problems = until(lambda: len(found := findings(up)) == 2 and found, 'doctor to name both')
        assert all(f['verdict'] == 'problem' and 'rule Act' in f['what'] and 'restart' in f['next'] for f in problems), problems
        assert 'this host is unlucky' not in str(components(up)), "an author's text may quote data, and status is public"
        assert re.search(r'component_undecided\{.*rule="Act"\} [12]', metrics(up))

        def stopped_replays():
            result = report('replay', up.dir)
            assert result['ok'], result
            stopped = [one for one in result['replays'] if 'undecided' in one]
            return len(stopped) == 2 and stopped
        for one in until(stopped_replays, 'two replays that end early'):
            assert Path(one['member']).name in unlucky and one['last'] == one['undecided']['entry'] - 1, one
        facts('backup', os.path.join(up.dir, unlucky[0], 'node.toml'), '-o', os.path.join(folder, 'saved'))

        for mark in marks:
            os.remove(mark)
        facts(*act(up, 'good'))
        until(lambda: not any('undecided' in c or 'skipped' in c for c in components(up)) and not findings(up), 'the warnings to end')


main(skipped, undecided)
