"""The explorer's history and that of the JavaScript client, in Chromium against real members. Speaks TAP.

  test_history_page.py PROGRAM BUILD/client
"""
import json
import os
import re
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from browser_bed import chromium, need_chromium
from program import ROOT, Up, run
from tap import play, until
from web_bed import call, need_module, served, url_of

Browser = Callable[..., Any]
MARKUP = '<img src=x onerror=alert(1)>'
LARGE = 2**62 + 1
ROWS = '#history .records > li'


def transfer(up: Up, target: str, amount: int) -> None:
    ran = run('call', up.dir, 'books', 'transfer', json.dumps({'source': 'ann', 'target': target, 'amount': amount, 'memo': 'rent'}), '--timeout', 60)
    assert ran.status == (1 if amount == 13 else 0), ran


def keep_journal(up: Up, readers: str) -> None:
    """`up` restarts the member."""
    member, since = min(up.members), len(up.events)
    path = next(path for path in Path(up.dir).rglob('*.toml') if member in (path.stem, path.parent.name) and path.stem in (member, 'node'))
    path.write_text(f'journals = [{{ name = "books", keep = true, readers = {readers} }}]\n' +
                    re.sub(r'(?m)^journal.*\n', '', path.read_text(encoding='utf-8')), encoding='utf-8')
    os.kill(up.pid(member), signal.SIGKILL)
    up.event(lambda event: event['event'] == 'started' and event['member'] == member, 'the restart', since)


def await_complete(up: Up) -> None:
    until(lambda: run('history', up.dir, '--key', up.key, '--complete').status == 0, 'the records')


def show_until(browser: Browser, words: str) -> None:
    def is_shown() -> bool:
        browser('press', 'Show history')
        until(lambda: 'Reading' not in browser('texts', '#history .outcome')[0], 'an answer')
        return words in browser('texts', '#history')[0]
    until(is_shown, f'"{words}"')


def audit(browser: Browser, name: str) -> None:
    for width in 360, 1100:
        for scheme in 'dark', 'light':
            browser('screen', width, scheme)
            browser('audit', f'{name}-{width}-{scheme}')


def not_readable(browser: Browser, up: Up) -> None:
    """it says what to do if no host keeps a journal, or none lets the visitor read"""
    call(up, 'books', 'transfer', '{"source": "ann", "target": "bob", "amount": 1, "memo": ""}')
    browser('open', url_of(up, 'explorer'))
    show_until(browser, 'No journal')
    keep_journal(up, '[]')
    show_until(browser, 'coalition host journal NODE ' + browser('texts', '#peer')[0])


def commands(browser: Browser, up: Up) -> None:
    """it lists commands page by page after a gap; integers stay exact, and all text stays text"""
    await_complete(up)  # so that the restart begins a second segment
    keep_journal(up, '"everyone"')
    show_until(browser, 'nothing newer')
    for target, amount in (MARKUP, LARGE), ('bob', 13), ('bob', 2), *[('cy', 1)] * 20:
        transfer(up, target, amount)
    await_complete(up)
    for path in list(Path(up.dir).rglob('journal/*/' + '0' * 20 + '-*')):  # the segment from before the restart
        path.unlink()
    keep_journal(up, '"everyone"')
    show_until(browser, 'Gap')
    rows = browser('texts', ROWS)
    assert 'Gap' in rows[0] and f'Answer{LARGE}' in rows[1] and f'balancesset{MARKUP}={LARGE}' in rows[1] and 'Verified' in rows[1], rows
    assert 'Refused' in rows[2] and '<b>unlucky</b>' in rows[2] and browser('count', 'main img, main b') == 0
    audit(browser, 'commands')
    until(lambda: browser('press', 'Show more') or browser('count', ROWS) == 24, 'the other rows')


def one_key(browser: Browser, _: Up) -> None:
    """it lists the changes of one key"""
    browser('choose', 'History of', 'balances')
    browser('focus', '#history input')
    browser('write', MARKUP)
    show_until(browser, 'nothing newer')
    assert [row for row in browser('texts', ROWS) if 'Gap' not in row][0].endswith(f'balancesset{MARKUP}={LARGE}') and browser('count', f'{ROWS} h3') == 1
    audit(browser, 'key')


def library(browser: Browser, up: Up) -> None:
    """client.history() fails at a gap unless that is accepted, proves the rest complete, and follows"""
    browser('open', url_of(up, 'site'))
    browser('sees', '#result', '.')
    assert (got := json.loads(browser('texts', '#result')[0])) == {
        'unaccepted': 'stale', 'gaps': [True], 'answer': f'{LARGE}n', 'amounts': ['13n', '2n'], 'complete': True, 'followed': '4n'}, got


CASES = not_readable, commands, one_key, library
need_chromium(CASES)
need_module(CASES)
with (served(Path(ROOT, 'test/calls/books.py'), Path(__file__).resolve().with_name('history-page'), 'trust = "majority"', '--no-journal') as hosts,
      chromium(None) as steps):
    sys.exit(play(CASES, steps, hosts, go_on=False) > 0)
