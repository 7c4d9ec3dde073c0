#!/usr/bin/env python3
"""Price oracles as real processes.

  live_oracle.py PROGRAM

Speaks TAP.
"""
import contextlib
import http.client
import json
import os
import socket
from decimal import Decimal

import coalition
from exchange_replay import CLOSE, PING, TEXT, Exchange
from frame import PATIENCE, facts, free_port, main, refused, run, until
from coalition.oracle import Tick
from oracle_bed import PAIR, Following, constant, hermes_client, oracle_file, pair, tick_where
from service_bed import Running


def probe(url, path, method='GET'):
    """The status of an answer, which a web page must be allowed to read."""
    with contextlib.closing(http.client.HTTPConnection(url.removeprefix('http://'), timeout=PATIENCE)) as link:
        link.request(method, path, headers={'Origin': 'https://page.example'})
        answer = link.getresponse()
    assert answer.headers['Access-Control-Allow-Origin'] == '*', path
    return answer.status


def talk(url, price_id):
    """What /ws answers to two bad messages and a subscription in two fragments, and its first update."""
    host, port = url.removeprefix('http://').split(':')
    with socket.create_connection((host, int(port)), PATIENCE) as link, link.makefile('rb') as stream:
        def send(head, payload):
            masked = bytes(byte ^ b'mask'[i % 4] for i, byte in enumerate(payload))
            link.sendall(bytes([head, 0xfe]) + len(payload).to_bytes(2, 'big') + b'mask' + masked)

        def receive(wanted=TEXT):
            head, n = stream.read(2)
            payload = stream.read(n if n < 126 else int.from_bytes(stream.read(2 if n == 126 else 8), 'big'))
            return payload if head == wanted else receive(wanted)

        link.sendall(f'GET /ws HTTP/1.1\r\nHost: {host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
                     'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n'.encode())
        assert b'Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n' in list(iter(stream.readline, b'\r\n'))  # RFC 6455, 1.3
        good = json.dumps({'type': 'subscribe', 'ids': [price_id], 'verbose': True, 'binary': True}).encode()
        for head, payload in (TEXT, good.replace(price_id.encode(), b'0' * 64)), (TEXT, b'[]'), (0x01, good[:9]), (0x80, good[9:]):
            send(head, payload)
        heard = [json.loads(receive()) for _ in range(4)]
        link.sendall(bytes([PING, 0x81, 0, 0, 0, 0, 7, CLOSE, 0x82, 0, 0, 0, 0]) + (1001).to_bytes(2, 'big'))
        assert (receive(PING + 1), receive(CLOSE), stream.read()) == (b'\x07', (1001).to_bytes(2, 'big'), b'')
    for request, wanted in ('HEAD /v2/price_feeds', b' 200 '), ('PUT /v2/price_feeds', b'Allow: GET, HEAD'), ('GET /ws', b'Sec-WebSocket-Version: 13'):
        with socket.create_connection((host, int(port)), PATIENCE) as link, link.makefile('rb') as stream:
            link.sendall(f'{request} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n'.encode())
            assert wanted in stream.read(), request
    return heard


def committee(folder):
    """three members hold the price while a venue lies, a venue dies and a member is killed; Hermes serves it"""
    with Exchange() as x:
        sources = [x.source('binance'), x.source('coinbase'), x.source('kraken'), constant(2000.5)]
        with Running(folder, oracle_file(folder, pair(sources))) as up:
            file = up.organism('prices')
            first = tick_where(file, [0, 1, 2, 3])
            assert (first['price'], first['confidence'], first['stale']) == ('2000.00', '0.50', False)
            with coalition.Agent() as agent:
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
                *responses, pushed = talk(url, answers['feeds'][0]['id'])
    assert [r['status'] for r in responses] == ['error', 'error', 'success']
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
