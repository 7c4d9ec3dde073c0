#!/usr/bin/env python3
"""Owners see which member is faulty, whatever that member reports. Speaks TAP.

  live_reports.py PROGRAM DISHONEST
"""
import json
import os
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from browser_bed import chromium
from check_page import browser
from dishonest_bed import found, honest
from hosts_bed import FILE, Hosts, ask, misbehave, must, play_on_hosts, put
from monitor_bed import fetch
from program import run
from prometheus_bed import PANELS, prometheus
from stock import node_env
from tap import PATIENCE, Missing, until


def summary() -> Any:
    return ask('status', FILE)['spanned'][0]


def blamed_after_write(kind: str) -> list[str]:
    put(kind)
    return [fault['host_name'] for fault in summary()['faults'] if fault['kind'] == kind]


def flagged(h: Hosts, metric: str) -> list[str]:
    text = fetch(f'http://127.0.0.1:{h.port[honest(h)[0]] + 1}/metrics')[1]
    return re.findall(rf'^coalition_component_member_{metric}{{.*owner="(\w+)"}} 1$', text, re.M)


def transfer(*to: str) -> str:
    return must('committee', FILE, '--transfer', *to, '--key', 'operator.key', '--timeout', PATIENCE)


def healthy(h: Hosts) -> None:
    """a healthy committee shows its view and turns, but not in released piped output"""
    found(h, 4, liars=1)
    put('first')
    seen = ask('committee', FILE, '--wait')
    assert (seen['ordering'], seen['faults']) == ('simplex', []), seen
    assert seen['view_leader'] == seen['roster'][(seen['view'] - 1) % 4]
    assert {row['host_name'] for row in seen['turns']} == set(h.nodes)
    assert re.search(r'Simplex; it takes 2 to stop it; view \d+, led by host\d', must('status', FILE, '-v'))
    assert 'ordering: Simplex' in must('committee', FILE)
    assert len(flagged(h, 'leads_view')) == 1


def transfers(h: Hosts) -> None:
    """--transfer works many times in a row, and says that leaders rotate"""
    for host in 2 * list(h.nodes):
        assert 'leaders rotate' in transfer(h.peer[host])
        assert h.own(host)['state'] == 'leading'
    transfer()
    assert h.own(host)['state'] == 'following'
    must('key', 'new', 'stranger.key')
    assert run('committee', FILE, '--transfer', '--key', 'stranger.key').status == 1
    assert run('committee', FILE, '--transfer', ask('key', 'show', 'stranger.key')['peer'], '--key', 'operator.key').status == 1


def false_reports(h: Hosts) -> None:
    """a false report neither blames another member nor fails the committee, even from the leading one"""
    (liar,), victim = h.program, h.peer[honest(h)[0]]
    path, own, slander = Path(f'{liar}.misbehaviour.json'), h.own(liar), f'{victim[:16]} is at fault'
    lies = [{'turns': [{'peer': victim, 'total': 9999, 'missed': 9999, 'recent': 32, 'recent_missed': 32, 'failing': True}], 'view': 10**9},
            {'conflicts': [{'signed_both': [victim]}]},
            {'results_differ': [{'peer': victim, 'index': 1, 'at': 'entry 1'}], 'writes_blocked': slander},
            {'writes_blocked': slander, 'clock_ms': 1, 'why': slander},
            {'trust': {**own['trust'], 'quorum': 9}}, {'first_roster': []}, {'retired': {'in_effect': True}}, {'refuses_growth': 'full'},
            {'caps': [{'name': 'keys', 'used': 1, 'allowed': 1, 'verdict': 'full'}], 'revisions': [{'failed': {}}]},
            {'undecided': {'own': True, 'blocks': True}, 'skipped': {'total': 1, 'recent': [{'entry': 1}]}, 'writes_blocked': slander},
            {'commit': 10**9, 'members': []}, {'ordering': 'raft'}]
    for leader in victim, h.peer[liar]:
        transfer(leader)
        for lie in lies:
            path.write_text(json.dumps({'state': 'leading', 'leader': h.peer[liar], 'term': 9999, **lie}), encoding='utf-8')
            assert h.own(liar)['term'] == 9999
            seen = json.loads(must('status', FILE, '--json'))['spanned'][0]
            assert seen['available'] and 'retired' not in seen and seen['ordering'] == 'simplex', (lie, seen)
            assert max(seen['view'], seen['commit'], *(row['missed'] for row in seen['turns'])) < 9999, (lie, seen)
            said = str([seen['why'], seen['faults'], ask('committee', FILE)['problems'], must('doctor', FILE)])
            assert not any(h.peer[host][:16] in said for host in honest(h)), (lie, said)
        path.unlink()


def unwilling(h: Hosts) -> None:
    """--transfer also takes the lead from a member that answers no request"""
    (liar,) = h.program
    transfer(h.peer[liar])
    misbehave(liar, 'mute')
    transfer(h.peer[honest(h)[0]])
    assert h.own(honest(h)[0])['state'] == 'leading'
    misbehave(liar, '')


def bystanders(h: Hosts) -> None:
    """withheld blocks and late votes get no honest member blamed"""
    (liar,) = h.program
    for lies in 'withholds', 'late':
        misbehave(liar, lies)
        for _ in range(16):
            assert blamed_after_write('missed_turns') in ([], [liar])
    misbehave(liar, '')


def stopped(h: Hosts) -> None:
    """a stopped leader lags only by what it missed, and is not blamed after its return"""
    host, successor = honest(h)[:2]
    transfer(h.peer[host])
    h.kill(host)
    for i in range(12):
        put(f'without{i}')
    until(lambda: h.own(successor)['leader'] not in (None, h.peer[host]), 'another leader')
    leader = h.own(next(name for name in h.nodes if h.peer[name] == h.own(successor)['leader']))
    assert 0 < next(m['lag'] for m in leader['members'] if m['peer'] == h.peer[host]) < leader['last']
    h.start(host)
    seen = ask('committee', FILE, '--wait')
    assert seen['faults'] == [] and next(row['missed'] for row in seen['turns'] if row['host_name'] == host) > 0, seen


def forced(h: Hosts) -> None:
    """--force says that nothing pauses, and begins a new epoch"""
    with ThreadPoolExecutor(3) as pool:
        for said in pool.map(lambda host: must('committee', FILE, '--force', '--yes', '--key', f'{host}/node.key'), honest(h)):
            assert 'no member pauses' in said and 'the roster of epoch 2' in said, said


def conflicting(h: Hosts) -> None:
    """a member that votes twice is named, and that is not called a fork"""
    (liar,) = h.program
    misbehave(liar, 'equivocates')
    assert until(lambda: blamed_after_write('conflict'), 'the evidence') == [liar]
    for command in 'status', 'doctor':
        done = run(command, FILE)
        assert done.status == 1 and f'--replaces {liar}' in ' '.join(done.out.split()) and 'two histories' not in done.out + done.err, done
    assert summary()['available']
    done = run('committee', FILE, '--wait')  # scripts ask this before they stop a host
    assert done.status == 1 and 'replace it before' in done.err and 'can spare' not in done.out, done
    until(lambda: flagged(h, 'conflict') == [liar], 'the metric')


def late(h: Hosts) -> None:
    """a member that misses its turns is named, with the next step"""
    (liar,) = h.program
    misbehave(liar, 'delays')
    assert until(lambda: blamed_after_write('missed_turns'), 'missed turns') == [liar]
    until(lambda: flagged(h, 'failing') == [liar], 'the metric')
    for command in 'status', 'committee', 'doctor':
        said = ' '.join(run(command, FILE).out.split())
        assert re.search(rf'{liar} \(\w+\) is linked, but missed \d+ of its last \d+ turns.*host join.*host agree', said), said


def dashboard(h: Hosts) -> None:
    """the alert and the panels name it"""
    with prometheus(Path.cwd(), [f'127.0.0.1:{port + 1}' for port in h.port.values()]) as query:
        def owners(text: str) -> set[str]:
            put('watched')
            return {series['metric']['owner'] for series in query(f'{text} > 0.5')}
        for text in 'ALERTS{alertname="MemberMissesTurns"}', PANELS['Missed turns']['expr'], PANELS['Conflicting signatures']['expr']:
            until(lambda: owners(text) == set(h.program), text)
        assert {series['value'][1] for series in query('coalition_component_awaits_switch')} == {'0'}


def page(h: Hosts) -> None:
    """so does the page, also on a phone"""
    (liar,) = h.program
    os.environ.update(node_env('operations'))
    if browser() is None:
        raise Missing('no Chromium: run tools/setup page')
    with chromium(None) as do:
        do('open', ask('page', honest(h)[0])['link'])
        do('sees', '#health', 'conflicting signatures by 1 member.*1 member missing turns')
        do('sees', '#hosts tr', rf'{liar}\d+ of \d+ of \d+signed conflicting')
        do('audit', 'faulty-desktop')
        do('screen', 360, 'light')
        do('audit', 'faulty-phone')


sys.exit(play_on_hosts([healthy, transfers, false_reports, unwilling, stopped, bystanders, forced, conflicting, late, dashboard, page]))
