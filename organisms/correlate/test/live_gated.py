#!/usr/bin/env python3
"""A correlator reads another operator's feed, which asks its readers for tickets.

  live_gated.py PROGRAM

The cases run in order. Each operator has one node, and the feed's also runs the issuers.
"""
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from frame import write
from live_bed import PROGRAM, ask, checked
from service_bed import organism
from tap import PATIENCE, free_port, play, until

WAIT = ('--timeout', str(PATIENCE))
ISSUERS = ('old', 'new')
HOUR = 3600


class Operator:
    """An operator's key and its one node."""

    def __init__(self, name):
        self.name, self.process, self.listen = name, None, f'127.0.0.1:{free_port()}'
        self.id, self.peer = (ask('key', 'new', file)['peer'] for file in (f'{name}.key', f'{name}-node.key'))
        self.address = f'{self.peer}@{self.listen}'
        self.anchors = f'operator = "{self.id}"\ncommittee = ["{self.address}"]\n'

    def start(self, lines, *options):
        self.stop()
        file = write('.', f'{self.name}-node.toml', f'key = "{self.name}-node.key"\nlisten = "{self.listen}"\n'
                     f'dir = "{self.name}"\ntickets = ["{self.name}.ticket"]\n{lines}\n')
        with open(f'{self.name}.log', 'a', encoding='utf-8') as log:
            self.process = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', file, '--found', *options],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self):
        if self.process:
            self.process.terminate()
            assert self.process.wait(PATIENCE) == 0, self.log()

    def log(self):
        return Path(f'{self.name}.log').read_text(encoding='utf-8')

    def status(self):
        return until(lambda: ask('status', '--node', self.address)['nodes'][0]['components'][0], 'its status')


class Scene:
    def __init__(self):
        self.seller, self.reader = Operator('seller'), Operator('reader')
        self.feed = ask('stable-id', 'feed')['stable_id']
        self.prices, self.ticks = None, 0
        for name in ISSUERS:
            write('.', f'{name}.toml', 'schema_version = 1\ninstance_name = "seller"\n'
                  f'[ticket_issuer]\nname = "{name}"\nacl = []\n{self.seller.anchors}')
        organism('.', 'correlator', 'correlate', 'base = "EUR"\nquote = "USD"\nscale = 5\nquorum = 1\n'
                 f'members = [{{ stable_id = "{self.feed}", operator = "{self.seller.id}" }}]\n'
                 f'[[span.organism]]\nrole = "feed"\nstable_id = "{self.feed}"', self.reader.anchors)

    def issue(self, issuer, bearer, seconds=HOUR):
        """Replaces the ticket of the bearer's node, and returns when it ends."""
        return ask('tickets', 'issue', f'{issuer}.toml', '--key', 'seller-node.key', '--sub', bearer.peer,
                   '--aud', self.feed, '--scope', 'read' if bearer is self.reader else 'read write',
                   '--seconds', str(seconds), '-o', f'{bearer.name}.ticket')['claims']['exp']

    def start_feed(self, issuer):
        root = ask('freeze', f'{issuer}.toml')['tickets_root']
        gate = f'{{ require = "issuer", root = "{root}", committee = ["{self.seller.address}"] }}'
        self.seller.stop()
        organism('.', 'feed', 'price-feed', 'pairs = [{ base = "EUR", quote = "USD", scale = 5 }]',
                 f'{self.seller.anchors}acl = [{gate}, {{ require = "readers" }}]')
        checked('deploy', 'feed.toml', '--component', 'feed', '--key', 'seller.key',
                '--version', str(ISSUERS.index(issuer) + 1), '-o', 'feed.deployment')
        self.issue(issuer, self.seller)
        self.prices = write('.', f'{issuer}.prices', '')
        self.seller.start(f'components = [{{ file = "feed.toml", deployment = "feed.deployment", source = "file:{self.prices}" }},'
                          f'{{ file = "{issuer}.toml", component = "ticket_issuer" }}]')

    def start_correlator(self, *options, more=''):
        self.reader.start(f'{more}\npeers = ["{self.seller.address}"]\ncomponents = [{{ file = "correlator.toml" }}]', *options)

    def tick(self):
        """Has the feed commit one more tick."""
        def committed():
            return self.seller.status()['surfaces'][0]['certified_index'] or 0

        until(lambda: self.seller.status()['surfaces'], 'the feed')
        before = committed()
        with open(self.prices, 'a', encoding='utf-8') as f:
            print(json.dumps({'pair': 'EUR/USD', 'price': '1.08', 'time_ms': int(time.time() * 1000)}), file=f)
        until(lambda: committed() > before, 'the tick')
        self.ticks += 1

    def missing(self):
        data = self.reader.status()['driver']['data']
        return self.ticks - data['taken'] - data['late']

    def trouble(self):
        return self.reader.status()['driver']['members'][0].get('trouble', '')

    def shut_out(self, why):
        until(lambda: why in self.trouble(), f'status to say "{why}"')
        self.tick()
        until(lambda: why in self.reader.log(), f'the log to say "{why}"')
        assert self.missing() == 1

    def caught_up(self):
        until(lambda: self.missing() == 0 and not self.trouble(), 'every tick to be observed')


def admitted(s):
    """with a ticket to read, the committee observes the feed"""
    s.start_feed('old')
    s.issue('old', s.reader)
    s.start_correlator()
    s.tick()
    s.caught_up()


def expired(s):
    """access ends with the ticket; a new one brings what was missed, without a restart"""
    s.issue('old', s.reader, seconds=2)
    s.shut_out('expired')
    s.issue('old', s.reader)
    s.caught_up()


def rotated(s):
    """when the feed moves to another ticket root the node says so, and goes on with a ticket of that root"""
    s.start_feed('new')
    s.shut_out('rotated')
    s.issue('new', s.reader)
    s.caught_up()


def renewed(s):
    """the node renews its ticket at the other operator's issuer"""
    end = s.issue('new', s.reader, seconds=3)
    s.start_correlator(more='coalition = "new.toml"')
    until(lambda: time.time() > end, 'the first ticket to end')
    s.tick()
    s.caught_up()


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-gated-') as folder:
        os.chdir(folder)
        s = Scene()
        try:
            failed = play([admitted, expired, rotated, renewed], s, go_on=False)
            if failed:
                print(s.seller.log(), s.reader.log(), s.reader.status()['driver'], sep='\n', file=sys.stderr)
            return failed
        finally:
            try:
                s.reader.stop()
            finally:
                s.seller.stop()


sys.exit(1 if main() else 0)
