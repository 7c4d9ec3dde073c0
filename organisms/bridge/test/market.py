"""What the bridge's live tests share: a bridge under `up`, seen as its operator and its requesters see it."""
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from bridge_bed import Site, isolate
from live_bed import PROGRAM, ask
from service_bed import Running
from tap import PATIENCE, play, skip_all, until

CLOSED = 4  # the phase of a grant with its final log
NODE = 'market.bridge-1'


class Rental:
    def __init__(self, market, workload, duration, *more):
        self.market, self.key = market, f'{workload}.key'
        ask('key', 'new', self.key)
        self.options = [market.up.file, '--workload', workload, '--key', self.key]
        self.grant = ask('compute', 'request', *self.options, '--for', duration, '--wait', f'{PATIENCE}s', *more)['grant']['request_id']
        market.grants.append(self.grant)

    def start(self, command, *more, **popen):
        return self.market.start('compute', 'shell', *self.options, '--grant', self.grant, '-c', command, *more, **popen)

    def shell(self, command='echo in', *more, **popen):
        """All that `compute shell` prints."""
        return self.start(command, *more, **popen).communicate(timeout=2 * PATIENCE)[0].strip()

    def enter(self):
        said = self.shell()
        assert said.splitlines()[-1] == 'in', said
        return self

    def end(self):
        """Logs in and ends the grant."""
        said = self.shell('echo in; kill 1')
        assert 'in' in said.splitlines(), said
        return self.closed('process 1')

    def log(self):
        return '\n'.join(line for line in self.market.log().splitlines() if self.grant[:16] in line)

    def closed(self, why):
        """Waits for the final log, and returns what was used."""
        until(lambda: ', final' in self.log(), f'a final log for "{why}"')
        job = ask('compute', 'show', self.market.up.file, self.grant)
        assert job['phase'] == CLOSED and why in self.log(), self.log()
        return job['used']


class Market(Site):
    def open(self, *backends, options=(), up=(), join=None, **settings):
        self.backends, self.settings = backends, {'dashboard': '127.0.0.1:0', 'log_every': '2s', **settings}
        self.busybox, self.grants = self.image(), []
        self.up = self.enter_context(Running(self.folder, *self.bridge(*backends, join=join, options=options, **self.settings), *up))
        self.node = os.path.join(self.up.dir, NODE, 'node.toml')
        self.all_open()

    def restart(self, **changes):
        """Kills the bridge with -9. It comes back with these changes to its first settings."""
        self.configure(*self.backends, **{**self.settings, **changes})
        self.up.kill([NODE])
        until(lambda: all(s['registered'] for s in self.state()['stalls']), 'the bridge to be back')

    def start(self, *args, **popen):
        process = subprocess.Popen([PROGRAM, *args], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   text=True, **popen)
        self.callback(process.wait)
        self.callback(process.terminate)
        return process

    def rent(self, image=None, duration='20m', **workload):
        return Rental(self, self.workload(image or self.busybox, **workload), duration, *['--trust-provider'] * ('mrtd' in workload))

    def log(self):
        return Path(self.up.dir, NODE, 'log').read_text()

    def dashboard(self):
        """Its port and token."""
        return re.findall(r'dashboard: http://127.0.0.1:(\d+)/\?token=(\w+)', self.log())[-1]

    def get(self, path, method='GET', **headers):
        port, token = self.dashboard()
        connection = http.client.HTTPConnection('127.0.0.1', int(port), timeout=PATIENCE)
        connection.request(method, path, headers={'Cookie': f'bridge{port}={token}', **headers})
        return connection.getresponse()

    def state(self):
        with self.get('/state.json') as answer:
            return json.load(answer) if answer.status == 200 else None

    def places(self, backend=''):
        return [p['state'] for p in self.state()['places'] if p['backend'].startswith(backend)]

    def all_open(self):
        until(lambda: set(self.places()) == {'open'}, 'all places to be open')

    def idle(self):
        until(lambda: not any(self.state()['grants'].values()), 'all grants to be done')

    def cards(self):
        lines = self.start('compute', 'list', self.up.file, 'providers', '--json').communicate()[0].splitlines()
        return {card['capabilities']['regions'][0]: card for card in map(json.loads, lines)}


def main(*cases):
    """The first case opens the market."""
    if why := isolate(PROGRAM):
        skip_all(cases, why)
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, Market(folder, PROGRAM) as market:
        failed = play(cases, market, go_on=False)
        if failed:
            print(*market.log().splitlines()[-40:], market.state(), sep='\n', file=sys.stderr)
    sys.exit(failed)
