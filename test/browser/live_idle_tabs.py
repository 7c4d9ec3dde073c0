"""Three idle tabs with one key open no connection, in Chromium and in Firefox. $IDLE_SECONDS says for how long (default: 600).

The browsers run as a user's would, without a driver, so they slow their hidden tabs down."""
import collections
import http.server
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from check_page import browser
from package_bed import Project, certified, play_in_project
from tap import Missing, free_port, note, until

SECONDS = float(os.environ.get('IDLE_SECONDS', '600'))
TABS, HOSTS = 3, 3
reports: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)


class Site(http.server.SimpleHTTPRequestHandler):
    def do_POST(self) -> None:
        tab, what = self.path.split('/')[2:]
        reports[tab][what] += 1
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def all_report(tabs: list[str], what: str, times: int) -> None:
    for tab in tabs:
        until(lambda: reports[tab][what] >= times, f'{tab} to report {what}')


def launch(p: Project, name: str, *command: str) -> None:
    home = Path(name).resolve()
    home.mkdir()
    null = subprocess.DEVNULL
    process = p.enter_context(subprocess.Popen(command, stdin=null, stdout=null, stderr=null, env=os.environ | {'HOME': str(home)}, start_new_session=True))
    p.callback(os.killpg, process.pid, signal.SIGKILL)


def idle(p: Project) -> None:
    """three idle tabs with one key open no connection, in Chromium and in Firefox"""
    chromium, firefox = browser(), shutil.which('firefox-esr') or shutil.which('firefox')
    if chromium is None or firefox is None:
        raise Missing('no Chromium or Firefox: run tools/setup page firefox')
    if Path('/proc/net/route').read_text(encoding='ascii').count('\n') > 1:
        raise Missing('Firefox calls out, so this needs a network namespace without a route')
    server = http.server.ThreadingHTTPServer(('127.0.0.1', free_port()), Site)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    p.callback(server.shutdown)
    origin = f'http://127.0.0.1:{server.server_port}'
    p.allow(origin)
    tabs = [f'{name}{i}' for name in ('chromium', 'firefox') for i in range(TABS)]
    launch(p, 'chromium', chromium, '--headless', '--no-sandbox', '--disable-gpu', '--no-proxy-server', '--disable-popup-blocking',
           '--remote-debugging-port=0', '--user-data-dir=chromium', f'{origin}/tabs.html?{tabs[0]}#{",".join(tabs[1:TABS])}')
    launch(p, 'firefox', firefox, '--headless', '--no-remote', '--profile', 'firefox', *(f'{origin}/tabs.html?{tab}' for tab in tabs[TABS:]))
    all_report(tabs, 'current', 1)
    all_report(tabs, 'connection', HOSTS)
    assert len({what for tab in tabs for what in reports[tab] if what.startswith('peer-')}) == 2, reports
    before = {tab: reports[tab].copy() for tab in tabs}
    end = time.monotonic() + SECONDS
    while time.monotonic() < end and all(reports[tab] == before[tab] for tab in tabs):
        time.sleep(1)
    writer = p.node().connect()
    assert writer('call', 'note', {'key': 'end', 'text': ''}) == certified('')
    writer('close')
    all_report(tabs, 'set', 1)
    for tab in tabs:
        new = reports[tab] - before[tab]
        note(f'{tab}: {before[tab]["connection"]} connections at first, and {new["connection"]} in {SECONDS:.0f} s; stale {new["stale"]} times')
    assert all(reports[tab] - before[tab] == {'set': 1} for tab in tabs), reports


if __name__ == '__main__':
    sys.exit(play_in_project(idle))
