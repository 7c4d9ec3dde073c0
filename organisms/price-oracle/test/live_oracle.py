#!/usr/bin/env python3
"""Price oracles as real processes.

  live_oracle.py PROGRAM

Speaks TAP.
"""
import contextlib
import http.client
import os
from decimal import Decimal

import mosaik
from exchange_replay import Exchange
from frame import PATIENCE, facts, free_port, main, refused, run, until
from mosaik.oracle import Tick
from oracle_bed import PAIR, Following, constant, hermes_client, oracle_file, pair, tick_where
from service_bed import Running


def probe(url, path, method='GET'):
    """The status of an answer, which a web page must be allowed to read."""
    with contextlib.closing(http.client.HTTPConnection(url.removeprefix('http://'), timeout=PATIENCE)) as link:
        link.request(method, path, headers={'Origin': 'https://page.example'})
        answer = link.getresponse()
    assert answer.headers['Access-Control-Allow-Origin'] == '*', path
    return answer.status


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
            until(lambda: [s['verdict'] for s in tick_where(file, [0, 3])['sources']]
                  == ['counted', 'outlier', 'no quote', 'counted'], 'the liar told from the dead venue')
            assert tick_where(file, [0, 1, 2, 3], '--seq', first['seq'])['seq'] == first['seq']
            refused(2, 'no pair', 'oracle', 'explain', file, 'A/B')
            with Following('oracle', 'serve', file, '--listen', '127.0.0.1:0', '--json') as server:
                url = server.wait()['url']
                answers = hermes_client(url)
                assert [probe(url, path) for path in ('/live', '/ready', '/v2/price_feeds', '/ws', '/')] == [200, 200, 200, 400, 404]
                assert probe(url, '/v2/price_feeds', 'OPTIONS') == 204
    *responses, pushed = answers['socket']['heard']
    assert [r['status'] for r in responses] == ['error', 'error', 'success'] and answers['socket']['code'] == 1000
    assert pushed['price_feed']['price']['price'] == '200000' and pushed['price_feed']['vaa'] and pushed['price_feed']['metadata']
    assert answers['feeds'][0]['attributes']['base'] == 'ETH' and '404' in answers['unknown']
    for update in answers['streamed'], answers['latest'], answers['past']:
        price = update['parsed'][0]['price']
        assert (price['price'], price['expo']) == ('200000', -2) and update['binary']['data'][0]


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


def silent(folder):
    """without a tick, `explain` points to the members' logs, and the Hermes server is alive but not ready"""
    with Running(folder, oracle_file(folder, pair([{'command': 'false'}]))) as up:
        refused(1, "a member's log", 'oracle', 'explain', up.organism('prices'), PAIR, '--timeout', PATIENCE)
        with Following('oracle', 'serve', up.organism('prices'), '--listen', '127.0.0.1:0', '--json') as server:
            assert [probe(server.wait()['url'], path) for path in ('/live', '/ready')] == [200, 503]


main(committee, attested, silent)
