#!/usr/bin/env python3
"""The example of README.md with real processes: `up`, `bind`, `status`, Python, `enrol`, `replay`.

  live_correlate.py PROGRAM
"""
import json
import os
import sys
import tempfile

from live_bed import ROOT, Up, answered, ask, checked, nodes, run, unharmed
from tap import PATIENCE, play, until

import coalition

FOLDER = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
PRICES = 'exec:' + os.path.join(ROOT, 'examples', 'prices')


def example(name):
    return os.path.join(FOLDER, 'example', name + '.toml')


def joined(up, rows):
    """Waits for a new bin with so many rows."""
    with coalition.Agent() as agent:
        bond = agent.bind_file(up.file, 'correlator').wait(PATIENCE)
        bins = coalition.Feed(bond, bond.surface('joined'), from_newest=True)
        return until(lambda: len((b := bins.next(PATIENCE).value)['rows']) == rows and b,
                     f'a bin of {rows} feeds')


def reports(up):
    return [c['driver'] for n in nodes(up) for c in n['components']
            if c['component'] == 'correlate.eur']


def await_states(up, wanted):
    until(lambda: [[m['state'] for m in r['members']] for r in reports(up)] == [wanted] * 3,
          f'the members to be {wanted}')


def joins(up):
    """a bin has the prices that the feeds themselves certified"""
    found = joined(up, 2)
    prices = []
    with coalition.Agent() as agent:
        for role, row in zip(('east', 'west'), found['rows']):
            ticks = agent.bind_file(up.file, role).open('EUR/USD', PATIENCE)
            tick = [ticks.next(PATIENCE).value for _ in range(row['tick']['clock'])][-1]
            assert tick['timestamp_ms'] // 1000 == found['bin'], (tick, found)
            prices.append(tick['price']['mantissa'])
    assert [r['mantissa'] for r in found['rows']] == prices, (found, prices)
    assert found['median'] == min(prices), found
    assert found['spread_bps'] == (max(prices) - min(prices)) * 10000 // min(prices), found


def known(up):
    """bind, stream and status know it"""
    assert 'joined' in until(lambda: checked('bind', up.file), 'bind')
    _, out, err = answered('get', up.file, '-c', 'correlator', '--stream', 'joined', '--oldest', '-n', '1')
    assert 'spread_bps' in out, (out, err)
    await_states(up, ['heard', 'heard'])


def enrols(up):
    """a feed of another operator is enrolled by its record, and leaves again"""
    folder = os.path.dirname(up.dir)
    file = os.path.join(folder, 'north.toml')
    with open(example('east'), encoding='utf-8') as east, open(file, 'w', encoding='utf-8') as f:
        f.write(east.read().replace('feed.east', 'feed.north'))
    os.mkdir(os.path.join(folder, 'north'))
    north = Up(os.path.join(folder, 'north'), file, ['--source', 'feed.north=' + PRICES])
    try:
        north.wait(lambda: north.ready, 'the third feed')
        record = os.path.join(north.dir, 'feed.north.deployment')
        for role, path, key, wanted, text in (
                ('correlator', record, north.key, 1, "only this organism's operator"),
                ('correlator', file, up.key, 2, 'coalition deploy'),
                ('east', record, up.key, 2, 'enrols no members')):
            status, _, err = answered('enrol', up.file, role, path, '--key', key)
            assert status == wanted and text in err, (status, err)
        member = until(lambda: ask('enrol', up.file, 'correlator', record, '--key', up.key),
                       'the enrolment')['member']
        assert member in [r['tick']['member'] for r in joined(up, 3)['rows']]
        until(lambda: ask('dismiss', up.file, 'correlator', member, '--key', north.key), 'its end')
        joined(up, 2)
    finally:
        north.stop()


def survives(up):
    """after kill -9 of the whole committee it goes on, and has lost no tick"""
    before = joined(up, 2)['seq']
    up.kill([m for m in up.members if m.startswith('correlate')])
    until(lambda: joined(up, 2)['seq'] > before + 2, 'later bins')
    await_states(up, ['heard', 'heard', 'dismissed'])
    assert [r['lost'] for r in reports(up)] == [0] * 3


def replays(up):
    """replay recomputes it and finds its pointers in the logs of the feeds"""
    assert up.stop() == 0
    unharmed(up)
    status, out, err = run('replay', up.dir, '--snapshots', '--json')
    evidence = json.loads(out)['evidence']
    assert status == 0 and evidence['unresolved'] is None and evidence['in_logs'] > 0, (out, err)


def main():
    more = ['--with', os.path.join(FOLDER, 'example.toml')]
    for name in ('east', 'west'):
        more += ['--with', example(name), '--source', f'feed.{name}={PRICES}']
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        up = Up(folder, example('coalition'), more)
        try:
            up.wait(lambda: up.ready, '`up` to be ready')
            return 1 if play([joins, known, enrols, survives, replays], up) else 0
        finally:
            if up.process.poll() is None:
                up.stop()


sys.exit(main())
