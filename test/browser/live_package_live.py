"""Live data in Chromium, on four hosts that run the library of test/dishonest.

$RENDERS is the number of renders beside the liars, and $ROWS the size of the map whose newest rows are followed."""
import contextlib
import itertools
import json
import os
import shutil
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import coalition
from hosts_bed import ask, misbehave, must, told
from package_bed import BRIEFLY, HERE, OPTIONS, Project, Visitor, play_in_project
from tap import PATIENCE, free_port, free_ports, note, until

RENDERS, ROWS = int(os.environ.get('RENDERS', '200')), int(os.environ.get('ROWS', '10000'))
RULES = '--program', 'club.py'
RELAY = free_port()
LIES = 'alters', 'omits', 'replays', 'drips', 'mute'


def started(p: Project) -> None:
    """four hosts start, and a relay in front of them"""
    h = p.hosts
    p.install()
    shutil.copy(HERE / 'club.py', '.')
    h.port = {host: free_ports(2) for host in 'abcd'}
    contacts = [ask('host', 'init', f'127.0.0.1:{port}', '--name', host, '--dir', host)['contact'] for host, port in h.port.items()]
    must('key', 'new', 'operator.key')
    must('compose', 'organism', 'club', 'club.py', '--key', 'operator.key', '--admit', 'all', '--quorum', 'two-thirds', '--hosts', *contacts,
         '-o', 'club.toml')
    for host in h.port:
        must('host', 'configure', 'club.toml', '--found', '--origin', p.origin, *RULES, *h.place(host))
    h.start(*h.port)
    must('committee', 'club.toml', '--wait', '--timeout', PATIENCE, *RULES)
    must('handshake', 'club.toml', '-o', 'site', *RULES)
    p.drive('relay', RELAY, [f'127.0.0.1:{port}' for port in h.port.values()])


def relayed(p: Project) -> Visitor:
    return p.tab('ann', f'{p.origin}/relayed.html?{RELAY}').connect()


def reaches(page: Visitor, live: int, state: str, **fields: object) -> Any:
    def snapshot() -> Any:
        got = page('club', 'snapshot', live)
        return (fields | {'state': state}).items() <= got.items() and got
    return until(snapshot, f'the state {state} with {fields}')


@contextlib.contextmanager
def spending() -> Iterator[None]:
    stop = threading.Event()

    def spend(first: int) -> None:
        with coalition.Agent() as agent:
            club = agent.bind_file('site', 'club')
            for n in itertools.takewhile(lambda _: not stop.is_set(), itertools.count(first)):
                club.call('spend', payer=n, cents=1 + n % 97, timeout=PATIENCE)

    with ThreadPoolExecutor(2) as pool:
        spenders = [pool.submit(spend, first) for first in (0, 1)]
        try:
            yield
        finally:
            stop.set()
            for spender in spenders:
                spender.result()


def own_writes(p: Project) -> None:
    """includes() waits for the page's own write, and what has not changed stays the same object"""
    page = p.tab('ann').connect()
    live = page('club', 'follow', {'latest': {'map': 'expenses', 'reverse': True, 'limit': 3}, 'later': {'map': 'expenses', 'after': 2},
                                   'count': {'map': 'counts', 'key': 'expenses'}, 'archive': {}})
    assert reaches(page, live, 'current')['data'] == {'latest': [], 'later': [], 'archive': []}
    for n in range(1, 9):
        got = page('club', 'write', live, 'spend', {'payer': n, 'cents': n})
        assert got['answer']['versions'] == {'balances': 4 * n, 'expenses': n, 'counts': n} and got['data']['count'] == f'{n}n', got
        assert [row['key'] for row in got['data']['latest']] == [f'{i}n' for i in range(n, max(n - 3, 0), -1)], got
        assert [row['key'] for row in got['data']['later']] == [f'{i}n' for i in range(3, n + 1)], got
    assert got['kept'] == {'latest': 2, 'later': 5, 'archive': True}, got['kept']
    renders = page('club', 'report', live)['renders']
    assert page('club', 'write', live, 'write', {'text': 'elsewhere'})['answer']['versions'] == {}
    assert page('club', 'includes', live) is None and page('club', 'report', live) == {'renders': renders, 'states': ['current'], 'wrong': []}
    counted = page('club', 'follow', {'count': {'map': 'counts', 'key': 'archive'}})
    reaches(page, counted, 'current')
    got = page('club', 'write', counted, 'fill_and_count', {'n': 2000})
    assert 'counts' not in got['answer']['versions'] and got['data'] == {'count': '2000n'}, 'an answer names only its first changes'
    page('close')
    reaches(page, live, 'failed', cause='canceled')


def whole_commands(p: Project) -> None:
    """a watch marks the events after which its copy has whole commands, and reaches the version of an answer"""
    me = p.node().connect()
    sums = me('club', 'sums', 20)
    assert sums['last'] == ['0n'] and set(sums['other']) - {'0n'}, sums
    me('close')


def queries(p: Project) -> None:
    """a query follows a closed map, also after it was refused, and the closed map itself is refused"""
    laptop, other_tab = p.tab('cem').connect(), p.tab('cem').connect()
    live = laptop('club', 'follow', {'note': {'query': 'note'}, 'count': {'map': 'counts', 'key': 'expenses'}})
    reaches(laptop, live, 'failed', cause='rule')
    assert laptop('club', 'write', live, 'write', {'text': 'first'})['data']['note'] == 'first'
    for text in 'second', 'third':
        other_tab('club', 'call', 'write', {'text': text})
        until(lambda: laptop('club', 'snapshot', live)['data']['note'] == text, 'the new note')  # noqa: B023
    reaches(laptop, laptop('club', 'follow', {'notes': {}}), 'failed', cause='no_surface')
    laptop('close')
    other_tab('close')


def mistakes(p: Project) -> None:
    """a wrong part is refused with the reason, and data without a subscriber is stale until it has one again"""
    me = p.node().connect()
    for parts, words in (({}, 'names what to follow'), ({'balance': {}}, 'balances, expenses'), ({'balances': {'limit': 3}}, 'has no order'),
                         ({'expenses': {'limt': 3}}, 'unknown option "limt"'), ({'x': {'query': 'spend'}}, 'no query "spend"'),
                         ({'counts': {'key': 'a', 'limit': 1}}, 'unknown option "limit"'), ({'balances': None}, 'object of options')):
        assert words in me('club', 'follow', parts)['message'], parts
    assert 'undefined' in me('club', 'followKey', 'counts')['message']
    assert 'emoji' in me('club', 'call', 'write', {'text': '\ud83d'})['message']
    assert 'U+0000' in me('club', 'call', 'write', {'text': 'a\0'})['message']
    reaches(me, me('club', 'follow', {'expenses': {'from': 'x', 'limit': 1}}), 'failed', code='malformed')
    live = me('club', 'followLedger')
    count = reaches(me, live, 'current')['data']['count']
    me('club', 'leave', live)
    reaches(me, live, 'stale')
    me('club', 'call', 'spend', {'payer': 0, 'cents': 1})
    assert reaches(me, me('club', 'again', live), 'current')['data']['count'] == f'{int(count[:-1]) + 1}n'
    me('close')


def beside_liars(p: Project) -> None:
    """during writes, no render contradicts itself, beside a host and a relay that lie"""
    def goes_on(lie: str, renders: int) -> bool:
        report = page('club', 'report', live)
        assert not report['wrong'], report
        if report['renders'] >= renders and lie not in told('d'):  # a page soon stops asking a liar
            page('club', 'includes', page('club', 'followLedger'), BRIEFLY)
        return report['renders'] >= renders and lie in told('d')

    began, total, stale = time.monotonic(), 0, 0
    p.drive('setRelay', {'every': 60})
    with spending():
        for lie in LIES:
            misbehave('d', lie)
            page = relayed(p)
            live = page('club', 'followLedger')
            until(lambda: goes_on(lie, RENDERS // len(LIES)), f'the renders beside a host that {lie}', 5 * PATIENCE)  # noqa: B023
            reports = [page('club', 'report', i) for i in range(page('club', 'followLedger'))]
            assert not [report for report in reports if report['wrong'] or set(report['states']) - {'current', 'stale'}], reports
            total, stale = total + reports[0]['renders'], stale + reports[0]['states'].count('stale')
            page('close')
        misbehave('d', '')
    lies = p.drive('setRelay', {'every': 0})['told']
    note(f'{total} renders in {time.monotonic() - began:.0f} s, {stale} times stale; the relay: {lies}')
    assert len(lies) == 6, lies


def cut_off(p: Project) -> None:
    """behind a silent relay the data turns stale and stays, and then catches up"""
    page = relayed(p)
    live = page('club', 'followLedger')
    data = reaches(page, live, 'current')['data']
    p.drive('setRelay', {'mute': True})
    must('call', 'site', 'club', 'spend', '{"payer": 1, "cents": 5}')
    assert page('club', 'includes', live, BRIEFLY)['code'] == 'timedout'
    assert reaches(page, live, 'stale')['data'] == data
    p.drive('setRelay', {'mute': False})
    assert len(reaches(page, live, 'current')['data']['all']) == len(data['all']) + 1 and not page('club', 'report', live)['wrong']
    page('close')


def newest_rows(p: Project) -> None:
    """the newest 20 rows of a large map cost under 10 KB a change"""
    def spent() -> int:
        return int(p.drive('setRelay', {})['bytes'])

    writer, changes = p.node().connect(), 20
    for _ in range(ROWS // 2000 - 1):  # own_writes has added the first
        assert 'value' in writer('club', 'call', 'fill', {'n': 2000})
    page, before = relayed(p), spent()
    live = page('club', 'follow', {'archive': {'reverse': True, 'limit': 20}})
    reaches(page, live, 'current')
    loaded = spent()
    for row in range(ROWS, ROWS + changes):
        writer('club', 'call', 'fill', {'n': 1})
        until(lambda: page('club', 'snapshot', live)['data']['archive'][0]['key'] == f'{row}n', 'the new row')  # noqa: B023
    each = (spent() - loaded) // changes
    note(f'20 of {ROWS} rows: {loaded - before} bytes to connect and load, and {each} for each change, in both directions')
    assert each < 10_000
    page('close')
    writer('close')


def keys(p: Project) -> None:
    """a visitor exports and forgets a key, and one without storage reads but sends no command"""
    page = p.tab('dee').connect()
    first = page('key')
    assert first['storage'] in ('evictable', 'persistent') and p.node().connect(key=first['secret']).peer == page.peer
    assert page('withKey', first['secret']) == {'peer': page.peer, 'storage': 'given'} != page('withKey')
    stale_tab, old = p.tab('dee').connect(), page.peer
    page('forgetKey')
    assert page('club', 'call', 'write', {'text': ''})['code'] == 'closed' and page.connect().peer != old
    stale_tab('forgetKey')
    assert stale_tab.connect().peer == page.peer, 'a tab has deleted a key that was not its own'
    reader = p.tab('eve', f'{p.origin}/unstored.html').connect()
    reaches(reader, reader('club', 'follow', {'balances': {}}), 'current')
    refusal = reader('club', 'call', 'write', {'text': ''})
    assert reader('key')['storage'] == 'none' and (refusal['code'], refusal['applied']) == ('io', 'no'), refusal
    for visitor in page, stale_tab, reader:
        visitor('close')


def policy(p: Project) -> None:
    """a page whose Content Security Policy forbids the hosts is told so"""
    page = p.tab('ann', f'{p.origin}/policy.html').connect()
    until(lambda: '`connect-src`' in page('club', 'includes', page('club', 'follow', {'balances': {}}, BRIEFLY), {'timeoutMs': 2500})['message'], 'the cause')
    page('close')


def upgrade(p: Project) -> None:
    """after an upgrade, an open page keeps the rows that it can read and is told to reload, and so is one with the old pin"""
    old = json.loads(Path('site/handshake.json').read_text(encoding='utf-8'))
    pin, trust = {'expect': old['pin']}, must('trust', 'export', 'site').strip()
    page = p.tab('ann').connect(**pin)
    count = int(page('club', 'call', 'spend', {'payer': 0, 'cents': 1})['value'][:-1])
    lives = [page('club', 'follow', {'part': part}) for part in (
        {'map': 'expenses', 'from': count}, {'map': 'expenses', 'from': count, 'limit': 5}, {'map': 'expenses', 'key': count + 1}, {'query': 'last_kind'})]
    for live in lives:
        reaches(page, live, 'current')
    source = Path('club.py').read_text(encoding='utf-8').replace('Refusal, command', 'Refusal, added, command')
    source = source.replace('class Kind(Enum):', "@added('RENT', since=1)\nclass Kind(Enum):").replace('FOOD = 0', 'FOOD = 0\n    RENT = 1')
    Path('club.py').write_text(source.replace('class Club(Organism)', 'class Club(Organism, revision=1)'), encoding='utf-8')
    for host in p.hosts.port:
        p.hosts.kill(host)
        must('host', 'configure', 'club.toml', '--origin', p.origin, *RULES, *p.hosts.place(host))
        p.hosts.start(host)
        must('committee', 'club.toml', '--wait', '--timeout', PATIENCE, *RULES)
    must('handshake', 'club.toml', '-o', 'site', *RULES)
    new = p.node().connect()
    until(lambda: 'value' in new('club', 'call', 'spend', {'payer': 0, 'cents': 1, 'kind': 'RENT'}), 'the new revision')
    shown = [reaches(page, live, 'outdated', cause='outdated')['data'].get('part') for live in lives]
    assert [rows and [row['key'] for row in rows] for rows in shown] == [[f'{count}n'], [f'{count}n'], None, None], shown
    assert len(page('club', 'write', lives[0], 'spend', {'payer': 0, 'cents': 1})['data']['part']) == 2
    assert {'code': 'malformed', 'cause': 'outdated'}.items() <= page('club', 'range', 'expenses').items()
    new('club', 'call', 'forget', {'number': count + 1})
    for live in lives:
        reaches(page, live, 'current')

    other = '0' * 64
    for profile, options, cause in (('ann', {}, 'outdated'), ('new', {}, 'identity'), ('new', {'trust': trust}, 'outdated'),
                                    ('ann', {'trust': other}, 'identity')):
        assert p.tab(profile)('refusal', OPTIONS | pin | options) == {'code': 'identity', 'cause': cause}, (profile, options)
    page('close')
    new('close')


if __name__ == '__main__':
    sys.exit(play_in_project(own_writes, whole_commands, queries, mistakes, beside_liars, cut_off, newest_rows, keys, policy, upgrade, first=started))
