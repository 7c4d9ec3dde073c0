#!/usr/bin/env python3
"""The operators' page of a real node in Chromium. SCREENSHOTS=DIR keeps pictures. Speaks TAP."""
import re

from browser_bed import chromium, need_chromium
from live_bed import ask, checked, run
from monitor_bed import MARKUP, play_on_scene

DAY_MS = 86400000
HOSTILE = '<img src=x onerror=alert(1)>\u202egnp.exe\x1b[2J\nYou have agreed. ' + 'W' * 300 + ' z' + '\u0301' * 40


def login(scene, do):
    """a wrong token is explained, the right one signs in; so does a link, which leaves the address bar"""
    do('open', scene['a'].url)
    do('type', scene['b'].token)
    do('sees', '[role=alert]', 'not made for this node')
    do('audit', 'login')
    do('type', f' {scene["a"].token} ')
    do('sees', '[role=status]', 'Healthy')
    do('press', 'Sign out')
    assert do('count', 'table') == 0
    do('reload')
    do('sees', '#login', 'Sign in')
    do('open', ask('page', scene['a'].folder)['link'])
    do('sees', '[role=status]', 'Healthy')
    assert do('address') == scene['a'].url


def live(scene, do):
    """writes and refusals appear by themselves; every section has its facts; a name stays text"""
    do('choose', 'Component', MARKUP)
    do('sees', '#commits', 'no commits')
    checked('put', scene.folder / 'notes.toml', 'key', 'value', '--timeout', '50')
    do('sees', '#commits tr', 'notes #1 .*[23] signed')
    do('sees', '#components th', MARKUP)
    scene.be_refused()
    do('sees', '#refusals tr', 'atlasRecogniseOwnIssuer')
    do('sees', '#tickets tr', 'atlas90 days')
    do('sees', '#spanned tr', scene.ids['east'][:8] + r'correlate.eurheard1 of 1\d+ commit')
    do('choose', 'Component', 'correlate.eur')
    do('sees', '#commits li', scene.ids['west'][:8] + r' at \d+')
    do('choose', 'Range', '24 hours')
    do('sees', '#charts', '24 h ago')
    do('choose', 'Range', '5 minutes')
    do('sees', '#charts', '5 min ago')
    do('audit', 'desktop')


def keyboard(scene, do):
    """Tab reaches every control with a visible focus, which outlasts an update; arrows read a chart; it pauses"""
    do('press', 'Pause')
    assert do('requestsInAMinute') == 0
    stops = [do('key', 'Tab') for _ in range(3 + do('count', '.plot'))]
    names = [stop['name'] for stop in stops]
    assert names[:3] == ['sign-out', 'range', 'Commits per second'] and names[-1] == 'component', names
    assert all(stop['outline'] == 'solid' for stop in stops), stops
    do('press', 'Resume')
    for _ in range(3):
        do('key', 'Tab')
    chart = do('key', 'ArrowLeft')
    assert re.match(r'2 s ago: .*correlate.eur', chart['value']), chart
    do('refreshed')
    assert do('focused') == chart
    assert do('key', 'Home')['value'].startswith('5 min ago')
    do('key', 'Shift+Tab')


def phone(scene, do):
    """on a phone nothing overflows, touch works, and a screen reader still finds tables and charts"""
    do('screen', 360, 'light')
    do('audit', 'phone')
    do('tap', 'Charts')
    assert 70 < do('tapChart') < 80
    do('tap', 'Components')
    spoken = do('spoken')
    for part in ('status:', 'region "Observed components"', 'table "Components"', 'columnheader "Term"', 'rowheader "atlas"',
                 'cell "3 of 3"', 'slider "Commits per second"'):
        assert part in spoken, (part, spoken)


def horizons(scene, do):
    """a ticket is a problem three weeks before its end, a short one in its last third"""
    node = scene['a'].data('overview')
    for life, left, levels in (90, 22, []), (90, 20, ['warning']), (7, 3, []), (7, 2, ['warning']), (90, 0, ['critical']):
        node['tickets'][0] |= {'expires_ms': node['unix_ms'] + left * DAY_MS, 'issued_ms': node['unix_ms'] + (left - life) * DAY_MS}
        assert [p.split(':')[0] for p in do('problems', node) if 'ticket for atlas' in p] == levels, (life, left)


def trouble(scene, do):
    """it shows a dark feed, a missing member, a lost majority with growing lag, a stopped node, and the recovery"""
    do('screen', 1360, 'dark')
    scene['west'].stop()
    do('sees', '#health li', scene.ids['west'][:8] + ' is unreachable')
    scene['b'].stop()
    do('sees', '#health li', 'atlas cannot reach 1 member')
    do('sees', '#hosts tr', 'b .*does not answer')
    scene['c'].stop()
    do('sees', '#health li', 'atlas has no majority')
    do('sees', '[role=status]', 'Not ready')
    do('sees', '#components tr', 'atlasno leader1 of 3')
    do('sees', '#spanned tr', scene.ids['east'][:8] + r'.* commits, [\d.]+ s')
    do('audit', 'trouble')
    scene['a'].stop()
    do('sees', '[role=status]', 'does not answer')
    for name in ('a', 'b', 'c', 'west'):
        scene[name].start()
    do('sees', '[role=status]', 'Healthy')


def coalition(scene, do):
    """it shows the coalition, its hosts and a proposal, whose text stays text on a desktop and on a phone"""
    do('screen', 1360, 'light')
    do('sees', '#coalition', 'watchedFingerprint ' + ask('freeze', scene.file)['coalition_id'])
    do('sees', '#coalition tr', f'atlasmodule{scene.operator[:8]}a, b, c')
    do('sees', '#hosts tr', f'b {scene["b"].peer[:8]}{scene["b"].address}answersatlas, ')
    do('sees', '#proposals', 'No proposal is open')
    proposed = ask('host', 'remove', scene['b'].folder, 'c')['hash']
    command = f'coalition host agree {scene["a"].folder.resolve()} {proposed}'
    do('sees', '#proposals li', f'1 of 2 have agreed: b.*{command}')
    for words in ('status', scene['a'].folder), ('doctor', scene['a'].folder):
        said = run(*words, '--timeout', '1')[1]
        assert f'proposal {proposed[:16]} has 1 of 2 agreements (b): ' in said and f'{proposed}`' in said, said
    do('audit', 'proposal')
    do('rewriteProposals', {'summary': HOSTILE})
    do('sees', '#proposals blockquote', r'^<img src=x onerror=alert\(1\)>\\u\{202e\}.*\\u\{a\}You have agreed')
    assert do('count', '#proposals img') == 0
    do('audit', 'hostile-desktop')
    do('screen', 360, 'light')
    do('audit', 'hostile-phone')


def replica(scene, do):
    """a replica has its row and its commits, on the narrowest screen"""
    do('screen', 320, 'dark')
    do('open', ask('page', scene['west'].folder)['link'])
    do('sees', '#components tr', 'feed.eastreplica1 of 1')
    do('choose', 'Component', 'feed.east')
    do('sees', '#commits tr', 'EUR/USD #.*verified')
    do('audit', 'replica')


CASES = [login, live, keyboard, phone, horizons, trouble, coalition, replica]
need_chromium(CASES)
play_on_scene(CASES, chromium)
