#!/usr/bin/env python3
"""Price oracles as real processes.

  live_oracle.py PROGRAM

Speaks TAP.
"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import urllib.request
from decimal import Decimal

import mosaik
from exchange_replay import Exchange
from frame import PATIENCE, PROGRAM, facts, free_port, main, refused, run, until, write
from mosaik.oracle import Tick
from oracle_bed import PAIR, Following, constant, content_file, hermes_client, oracle_file, pair, tick_where
from service_bed import Running


def get(url):
    with contextlib.suppress(OSError):
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=PATIENCE).read().decode()
    return ''


def committee(folder):
    """three members hold the price while a venue lies, a venue dies and a member is killed; Hermes serves it"""
    with Exchange() as x:
        sources = [x.source('binance'), x.source('coinbase'), x.source('kraken'), constant(2000.5)]
        with Running(folder, oracle_file(folder, pair(sources))) as up:
            file = up.organism('prices')
            first = tick_where(file, [0, 1, 2, 3])
            assert (first['price'], first['confidence'], first['stale']) == ('2000.00', '0.50', False)
            with mosaik.Agent() as agent:
                ticks = (Tick.of(item.value) for item in agent.bind_file(up.file, 'prices').open(PAIR).items(PATIENCE))
                assert next(t for t in ticks if t.seq == first['seq']).confidence == Decimal('0.5')
            x.prices['coinbase'] *= 10
            assert not tick_where(file, [0, 2, 3])['stale']
            up.kill([min(up.members)])
            del x.prices['kraken']
            last = tick_where(file, [0, 3])
            assert last['price'] == '2000.00' and last['stale']
            assert tick_where(file, [0, 1, 2, 3], '--seq', first['seq'])['seq'] == first['seq']
            refused(2, 'no pair', 'oracle', 'explain', file, 'A/B')
            with Following('oracle', 'serve', file, '--listen', '127.0.0.1:0', '--json') as server:
                answers = hermes_client(server.wait()['url'])
    assert answers['feeds'][0]['attributes']['base'] == 'ETH' and '404' in answers['unknown']
    for update in answers['streamed'], answers['latest'], answers['past']:
        price = update['parsed'][0]['price']
        assert (price['price'], price['expo']) == ('200000', -2) and update['binary']['data'][0]


class Node:
    """A committee of one, set up by hand as an operator would."""

    def __init__(self, folder, label, operator):
        self.folder = os.path.join(folder, label)
        os.mkdir(self.folder)
        self.listen, self.http = f'127.0.0.1:{free_port()}', f'127.0.0.1:{free_port()}'
        self.peer = run('key', 'new', 'node.key', cwd=self.folder)[1].strip()
        self.keys = f'operator = "{operator}"\ncommittee = ["{self.peer}@{self.listen}"]\n'
        self.log = pathlib.Path(self.folder, 'log')

    @contextlib.contextmanager
    def running(self, file, version=1, knows=None):
        facts('deploy', file, '-c', pathlib.Path(file).stem, '--key', '../operator.key', '--version', version,
              '-o', 'record', cwd=self.folder)
        config = write(self.folder, 'node.toml', f'''key = "node.key"
dir = "data"
listen = "{self.listen}"
http = "{self.http}"
peers = {json.dumps([f'{knows.peer}@{knows.listen}'] if knows else [])}
components = [{{ file = "{file}", deployment = "record" }}]
''')
        with self.log.open('w') as log, subprocess.Popen([PROGRAM, 'node', config, '--found'], stdout=log,
                                                         stderr=log, stdin=subprocess.DEVNULL) as process:
            try:
                until(lambda: self.metrics() or process.poll() is not None, 'the node to start')
                assert process.poll() is None, self.log.read_text()
                yield
            finally:
                process.terminate()
        assert process.returncode == 0, self.log.read_text()

    def metrics(self):
        return get(f'http://{self.http}/metrics')


def await_price(file, price):
    until(lambda: f'{price}.00' in run('stream', 'tail', file, PAIR, '-n', 1)[1], f'{file} to say {price}')


def rotation(folder):
    """a Hermes server, a fleet and another oracle follow an oracle to its next deployment"""
    operator = run('key', 'new', 'operator.key', cwd=folder)[1].strip()
    old, new, fleet, second = (Node(folder, label, operator) for label in ('old', 'new', 'fleet', 'second'))
    old_file = oracle_file(old.folder, pair([constant(100)]), keys=old.keys)
    new_file = oracle_file(new.folder, pair([constant(200)]), keys=new.keys)
    stable_id = facts('organism', old_file)['stable_id']
    fleet_file = content_file(fleet.folder, 'fleet', 'fleet',
                              f'{fleet.keys}span.organism = [{{role = "prices", stable_id = "{stable_id}"}}]',
                              pairs=[{'base': 'ETH', 'quote': 'USDC', 'scale': 2}], max_age='1m',
                              sources=[{'stable_id': stable_id, 'operator': operator}])
    second_file = oracle_file(second.folder, pair([{'oracle': stable_id, 'operator': operator}], scale=4),
                              name='second', keys=second.keys)
    with old.running(old_file), fleet.running(fleet_file, knows=old), second.running(second_file, knows=old), \
            Following('oracle', 'serve', old_file, '--listen', '127.0.0.1:0', '--json') as server:
        url = server.wait()['url']
        latest = f'{url}/v2/updates/price/latest?ids[]={json.loads(get(url + "/v2/price_feeds"))[0]["id"]}'

        def all_say(price):
            until(lambda: f'"price":"{price}00"' in get(latest), f'Hermes to say {price}')
            await_price(fleet_file, price)
            await_price(second_file, price)

        all_say(100)
        until(lambda: re.search(r'oracle_quotes_total\S+ [1-9]', old.metrics()), "the reader's counts")
        with new.running(new_file, version=2, knows=old):
            all_say(200)
            refused(1, 'rotated', 'oracle', 'explain', old_file, PAIR)
            retired = run('retire', old_file, 'prices', '--reason', 'rotation', '--to', f'{new_file}:prices',
                          '--key', os.path.join(folder, 'operator.key'))
            assert retired[0] == 0, retired
            until(lambda: re.search(r'oracle_source_state\S+ 0', old.metrics()), 'the old reader to stop')
            all_say(200)


def attested(folder):
    """one member under the TDX emulator publishes, but only for consumers who verify its quote"""
    emulator = os.path.join(folder, 'emulator')
    peer = run('key', 'new', 'any.key', cwd=folder)[1].strip()
    keys = (f'committee = ["{peer}@127.0.0.1:{free_port()}"]\n'
            f'acl = [{{ require = "peer-tdx", mr_td = "{facts("emulator", emulator)["mr_td"]}" }}]')
    with Running(folder, oracle_file(folder, pair([constant(5)]), keys=keys), '--tdx-emulator', emulator) as up:
        file = up.organism('prices')
        assert tick_where(file, [0], '--attest', os.path.join(emulator, 'attest.toml'))['price'] == '5.00'
        status, out, said = run('oracle', 'explain', file, PAIR, '--timeout', 2)
        assert status != 0 and not out, said


main(committee, rotation, attested)
