"""The keys that the JavaScript client left in a profile of Chromium, exported in Node, and printed.

  stored_browser.py PROGRAM

The club has replaced West since `first-site` was written. `next-site` has the same hosts, and one more call.
"""
import contextlib
import functools
import shutil
import sys
import urllib.request
from pathlib import Path

from archive_bed import HERE, hosts, load, main, same, started, stored, today
from client_bed import packed
from program import ROOT
from stock import Script
from tap import Missing, until

sys.path.append(f'{ROOT}/test/page')
from check_page import browser

PORT = 28400  # a profile keeps its data by origin
PAGE = '''<!doctype html><script type="importmap">{"imports": {"coalition-client": "/node_modules/coalition-client/index.js",
  "coalition-client/accounts": "/node_modules/coalition-client/accounts.js"}}</script>'''


def with_package(case):
    @functools.wraps(case)
    def run():
        packed()
        case()
    return run


@contextlib.contextmanager
def device(*arguments):
    """Gives a function that runs a step of device.mjs. Without North, every answer needs the host that replaced West."""
    shutil.copy(HERE / 'device.mjs', '.')
    Path('node_modules').symlink_to(packed())
    with hosts('south', 'east', 'west', healthy=False), Script('operations', HERE / 'driver.cjs', *arguments) as driver:
        def step(*words):
            answer = driver(*words)
            assert 'result' in answer, answer
            return answer['result']

        yield step


def check_visit(name, step, options):
    visit = step('visit', options, 'written today')
    same(name, visit['found'])
    assert visit['written'] == 'written today', visit


@with_package
@stored('club', today)
def chromium(_):
    """a page finds its key in IndexedDB, and so its account, and remembers the hosts of its last visit"""
    if not browser():
        raise Missing('no Chromium: run tools/setup page')
    url, pin = f'http://127.0.0.1:{PORT}/', load('first-site/handshake.json')['client_fingerprint']
    Path('index.html').write_text(PAGE, encoding='ascii')
    with started(sys.executable, '-m', 'http.server', '--bind', '127.0.0.1', PORT):
        until(lambda: urllib.request.urlopen(url).read(), 'the web server')
        with device(browser(), url) as step:
            assert step('causeOfFailure', {'handshake': '/next-site', 'expect': pin}) == 'outdated'  # `identity` on a first visit
            check_visit('the browser', step, {'handshake': '/first-site', 'expect': pin})


@with_package
@stored('club', today)
def node(_):
    """Node uses an exported key, and recovers the account with the printed one"""
    exported, printed = (Path(name).read_text(encoding='ascii') for name in ('exported.key', 'printed.key'))
    with device() as step:
        check_visit('Node', step, {'handshake': 'site', 'key': exported})
        assert [note['value'] for note in step('recover', {'handshake': 'site'}, printed)] == ['written today']


main(chromium, node)
