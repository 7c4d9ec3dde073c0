"""The explorer, the poll's page and the README's page in Chromium, against real members. Speaks TAP.

  test_web_pages.py PROGRAM BUILD/client
"""
import json
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path

from browser_bed import chromium, need_chromium
from readme_bed import README
from tap import note, play, until
from web_bed import POLL, POLL_PAGE, call, need_module, served, suspended, url_of

MARKUP = '<img src=x onerror=alert(1)>'
LARGEST = str(2 ** 64 - 1)
STOCK, DELIVERIES = 'article[aria-label=stock]', 'article[aria-label=deliveries]'


def form(name):
    return f'form[aria-label={name}]'


def type_into(browser, name, *texts):
    browser('focus', f'{form(name)} input >> nth=0')
    for text in texts:
        browser('key', 'Control+a')
        browser('write', text)
        browser('key', 'Tab')


def send(browser, name, *texts):
    type_into(browser, name, *texts)
    browser('key', 'Enter')


def audit(browser, name):
    for width, scheme in (360, 'dark'), (1100, 'light'):
        browser('screen', width, scheme)
        browser('audit', f'{name}-{scheme}')


def live(browser, shop):
    """a command by keyboard changes the maps and the stream; integers stay exact, and all text stays text"""
    browser('open', url_of(shop, 'explorer'))
    browser('sees', STOCK, 'Verified')
    send(browser, 'Deliver', MARKUP, LARGEST)
    browser('sees', form('Deliver'), f'Verified answer{LARGEST}')
    browser('sees', STOCK, re.escape(MARKUP) + LARGEST)
    browser('sees', DELIVERIES, 'Verified.*' + re.escape(MARKUP))
    browser('sees', 'article[aria-label=lots]', f'ordered map.*Verified.*{LARGEST}' + re.escape(MARKUP))
    send(browser, 'Drop', MARKUP)
    until(lambda: browser('count', f'{STOCK} tbody tr') == 0, 'the removal')
    browser('sees', form('Drop'), 'Done')
    browser('key', 'Enter')
    browser('sees', form('Drop'), 'Refused.*there is no <img')
    assert browser('texts', 'blockquote') == ['Keeps <b>stock</b> & orders.', 'Adds to the stock of an <img src=x> item.']
    assert browser('count', 'main img, main b') == 0
    call(shop, 'shop', 'deliver', json.dumps({'item': 'a\u202eb', 'amount': 1}))
    browser('sees', STOCK, r'"a\\u202eb"')


def forms(browser, _):
    """each kind of argument reaches the rule, a wrong one is not sent, and a query's answer is marked as verified"""
    for label, text in ('floor', '-129'), ('buyer', 'ab'), ('code', '0xFF00'):
        browser('fill', label, text)
    browser('submit', 'floor')
    assert browser('count', f'{form("Echo")} input:invalid') == 2
    assert browser('texts', f'{form("Echo")} .outcome') == ['']
    browser('fill', 'floor', '-128')
    browser('fill', 'buyer', 'ab' * 32)
    browser('submit', 'floor')
    browser('sees', form('Echo'), re.escape(r"Verified answer(-128, False, 'abab', b'\xff\x00', None, None, [], Pickup())"))
    for box in 0, 1:
        browser('focus', f'{form("Echo")} [type=checkbox] >> nth={box}')
        browser('key', 'Space')
    browser('key', 'Tab')
    browser('write', 'é')
    for size in '1', 'wrong', LARGEST:
        browser('press', 'Add to sizes')
        browser('write', size)
    browser('press', 'Remove sizes 2')
    browser('choose', 'way', 'Post')
    browser('fill', 'street', 'High')
    browser('submit', 'street')
    browser('sees', form('Echo'), re.escape(rf"True, 'abab', b'\xff\x00', 'é', None, [1, {LARGEST}], Post(street='High'))"))
    browser('press', 'Ask', form('Size'))
    browser('sees', form('Size'), 'Verified answer1')


def logical(browser, _):
    """decimals, dates, times and UUIDs are typed and shown as texts, and an impossible one is not sent"""
    good = ['123e4567-e89b-12d3-a456-426614174000', '12.5', '2028-02-29', '2027-01-05T09:30:00+01:00']
    with served(Path(__file__).resolve().parents[1] / 'calls/invoices.py') as up:
        browser('open', url_of(up, 'explorer'))
        browser('sees', 'article[aria-label=invoices]', 'Verified')
        type_into(browser, 'Add', *good)
        browser('key', 'Space')  # sets the optional rate
        browser('key', 'Tab')
        browser('write', '-0.0001')
        browser('submit', 'tip')
        browser('sees', form('Add'), r'14\.25')  # with the default tip
        browser('sees', 'article[aria-label=invoices]', rf'{good[0]}.*12\.50.*2028-02-29.*2027-01-05T08:30:00Z')
        audit(browser, 'logical')
        for wrong in '2027-02-29', '2027-13-01', '0000-01-01':
            type_into(browser, 'Add', *good[:2], wrong, wrong + 'T09:30:00Z')
            assert browser('count', f'{form("Add")} input:invalid') == 2, wrong
        type_into(browser, 'Add', good[0][1:], '1.234', good[2], '2027-01-05T24:00:00Z')
        assert browser('count', f'{form("Add")} input:invalid') == 3


def outage(browser, shop):
    """the marks go while nobody serves, and return; neither a double click nor a retry acts twice"""
    type_into(browser, 'Deliver', 'tea', '1')
    browser('doubleClick', f'{form("Deliver")} .primary')
    browser('sees', form('Deliver'), 'answer1$')
    with suspended(shop):
        start = time.monotonic()
        send(browser, 'Deliver', 'tea', '10')
        for card in STOCK, DELIVERIES:
            browser('sees', card, 'May be out of date')
        note(f'the marks went after {time.monotonic() - start:.1f} s')
        browser('sees', form('Deliver'), 'No answer.+The command may still')  # with the cause between them
        assert browser('count', 'article .good') == 0
        browser('audit', 'explorer-outage')
    for card in STOCK, DELIVERIES:
        browser('sees', card, 'Verified')
    browser('press', 'Retry')
    browser('sees', form('Deliver'), 'answer11$')
    assert call(shop, 'shop', 'deliver', '{"item": "tea", "amount": 0}') == '11'


def large(browser, shop):
    """a map of 20,000 keys is paged, filtered and live, also on a phone in the dark"""
    for first in range(0, 20000, 5000):
        call(shop, 'shop', 'fill', json.dumps({'start': first, 'stop': first + 5000}))
    start = time.monotonic()
    browser('reload')
    browser('sees', STOCK, 'Verified')
    note(f'20,000 keys were verified after {time.monotonic() - start:.1f} s')
    assert '1 to 20 of 20,002' in browser('texts', STOCK)[0]
    browser('press', 'Next', STOCK)
    assert browser('texts', f'{STOCK} tbody th') == [f'part {i}' for i in range(19, 39)]
    audit(browser, 'explorer')
    browser('fill', 'Filter stock', 'PART 19999')
    call(shop, 'shop', 'deliver', '{"item": "part 19999", "amount": 2}')
    browser('sees', f'{STOCK} tbody', '^part 1999920001$')
    assert browser('focused')['name'] == 'Filter stock'


def poll(browser, _):
    """two visitors of the poll vote once each and see both votes, also on the README's page; the marks go with the hosts"""
    with tempfile.TemporaryDirectory() as site, served(POLL, Path(site)) as up:
        shutil.copytree(POLL_PAGE, site, dirs_exist_ok=True)
        Path(site, 'readme.html').write_text(re.search(r'(?ms)^```html\n(.*?)^```', README)[1])
        for visitor, option in ('first', 'Tea'), ('second', 'Coffee'):
            browser('visitor', visitor)
            browser('open', url_of(up, 'site'))
            browser('sees', '#mark', 'Verified')
            browser('press', option)
            browser('sees', '#answer', 'You voted')
        for visitor in 'second', 'first':
            browser('visitor', visitor)
            browser('sees', 'ul', r'Tea\s+1 vote\s+Coffee\s+1 vote\s+Water\s+0')
        audit(browser, 'poll')
        browser('open', url_of(up, 'site') + 'readme.html')
        browser('sees', 'p', 'Verified')
        browser('sees', 'pre', 'coffee: 1')
        browser('press', 'Vote for tea')
        browser('sees', 'output', 'you have already voted')
    for visitor in 'second', 'first':
        browser('visitor', visitor)
        browser('sees', 'p', 'May be out of date')


def not_admitted(browser, shop):
    """a visitor who may not write, or not even read, is told which key to have admitted"""
    peer = next(iter(shop.members.values()))['peer']
    with served(POLL, settings=f'acl = [{{ require = "listed", peers = ["{peer}"] }}]') as up:
        browser('open', url_of(up, 'explorer'))
        browser('sees', 'article', 'Verified')
        visitor, = browser('texts', '#peer')
        send(browser, 'Vote', 'tea')
        browser('sees', form('Vote'), f'You are not admitted.*--component poll --admit {visitor}')
        audit(browser, 'not-admitted')
        browser('open', url_of(up, 'site'))
        browser('sees', '#mark', 'Verified')
        browser('press', 'Tea')
        browser('sees', '#answer', f'admit your key, {visitor}')
    with served(POLL, settings=f'acl = [{{ require = "peers", peers = ["{peer}"] }}, {{ require = "readers" }}]') as up:
        browser('open', url_of(up, 'explorer'))
        browser('sees', 'article', 'You are not admitted.*--admit')
        assert browser('count', '.good') == 0


CASES = live, forms, outage, large, logical, poll, not_admitted
need_chromium(CASES)
need_module(CASES)
with served(Path(__file__).resolve().with_name('shop.py'), settings='trust = "majority"') as hosts, chromium(None) as steps:
    sys.exit(play(CASES, steps, hosts) > 0)
