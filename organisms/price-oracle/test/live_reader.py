#!/usr/bin/env python3
"""The reader and the offline commands, against the replay server.

  live_reader.py PROGRAM

Speaks TAP. "dirty N" is input N of lib/sources/test/dirty_inputs.txt.
"""
import json
import os
import pathlib

import live_bed
from exchange_replay import SEPARATORS, Exchange
from frame import ROOT, facts, free_port, main, refused, run, until, write
from node_bed import toml
from oracle_bed import Following, constant, oracle_file, pair

VECTORS = pathlib.Path(ROOT, 'test/vectors/data/oracle.json')


def read_once(folder, sources, *options):
    """For each source its mantissa, or the reason for having none."""
    status, out, errors = run('oracle', 'read', oracle_file(folder, pair(sources)), '--once', *options)
    assert status in (0, 1), errors
    *states, last = map(json.loads, out.splitlines())
    said = {s['source']: s['why'] for s in states} | {number: int(price) for number, price, _ in last['quotes']}
    assert status == (len(last['quotes']) < len(sources))
    return [said[i] for i in range(len(sources))]


def assert_reasons(folder, cases, *options):
    said = read_once(folder, [source for source, _ in cases], *options)
    assert all(reason in str(why) for why, (_, reason) in zip(said, cases)), said


def venues(folder):
    """each venue and a URL give their price over TLS, through `resolve` and with a credential"""
    with Exchange() as x:
        name = f'localhost:{free_port()}'
        settings = write(folder, 'settings.toml', f'resolve = {toml({name: x.address})}\nheaders.vendor.X-Key = "k"')
        sources = [x.source(venue) for venue in SEPARATORS]
        sources += [x.source('binance', fault) for fault in ('bytewise', 'fragments', 'ping-flood')]
        sources += [x.source('kraken', url=f'wss://{name}/kraken', pins=[x.leaf_pin])]
        assert read_once(folder, sources, '--settings', settings) == [200000] * len(sources)
        x.prices['price'] = 0.0005
        page = x.page(pointer='/data/0/price', credential='vendor', inverse=True)
        assert read_once(folder, [page], '--settings', settings) == [200000]
        assert x.last_headers['X-Key'] == 'k'
        refused(2, 'headers.vendor', 'oracle', 'read', oracle_file(folder, pair([page])))


def habits(folder):
    """a delisted symbol silences no other, a symbol may be Chinese, and a price moves without trades"""
    with Exchange() as x:
        for venue, fault in *((venue, '') for venue in SEPARATORS), ('coinbase', 'unnamed'):
            names = 'ETH', 'GONE', 'GONER', '\u5e01\u5b89\u4eba\u751f' if venue == 'binance' else 'ONE'
            sources = [x.source(venue, fault, symbol=f'{name}{SEPARATORS[venue]}USDC') for name in names]
            with Following('oracle', 'read', oracle_file(folder, pair(sources))) as reader:
                for x.prices[venue] in 2000, 2100:
                    wanted = [[i, f'{x.prices[venue]}00'] for i in (0, 3)]
                    reader.wait(lambda line: [q[:2] for q in line.get('quotes', [])] == wanted)
                blamed = {line['source'] for line in reader.lines if 'refused' in line.get('why', '')}
                assert fault or blamed == (set() if venue == 'binance' else {1, 2}), (venue, blamed)


def faults(folder):
    """dirty 60, and the server's faults by name: each gives its reason and no quote"""
    reasons = {'too-big': '1009', 'compressed': '1002', 'masked': '1002', 'binary': '1003', 'bad-utf8': '1007',
               'long-ping': '1002', 'maintenance': 'maintenance', 'unsupported': 'symbol', 'crossed': 'crossed',
               'wrong-accept': 'accept', '302': '302'}
    with Exchange() as x:
        assert_reasons(folder, [(x.source('kraken', fault), reason) for fault, reason in reasons.items()] + [
            (x.page('gzip', pointer='/data/0/price'), 'compressed'), (x.page(pointer='/data/1'), 'price: missing'),
            (x.page('500', pointer=''), '500'), (x.page(pointer='/data/0/price', time_pointer='/at'), 'time: missing')])


def certificates(folder):
    """dirty 37, 38, 39: no pinned key, an expired leaf, another name, TLS 1.2, a wrong address"""
    with Exchange(tls_fault='expired') as expired, Exchange(tls_fault='other-name') as other, \
            Exchange(tls_fault='tls-1.2') as old, Exchange() as x:
        source = expired.source('binance', pins=[expired.leaf_pin])
        until(lambda: 'expired' in str(read_once(folder, [source])), 'the certificate to expire')
        assert_reasons(folder, [(x.source('binance', pins=[old.pin]), 'pinned'), (other.source('binance'), 'mismatch'),
                                (old.source('binance'), 'version')])
        settings = write(folder, 'settings.toml', f'resolve = {toml({other.address: x.address})}')
        assert_reasons(folder, [(other.source('binance'), 'pinned')], '--settings', settings)


def lines(folder):
    """dirty 61, 62: a command is restarted after an endless line; a file is truncated, then replaced"""
    command = f'''cd {folder}; if mkdir ran 2>&-; then printf %70000s x; else {constant(7)['command']}; fi'''
    path = write(folder, 'prices', '{"price": 1}\n')
    with Following('oracle', 'read', oracle_file(folder, pair([{'command': command}, {'file': path}]))) as reader:
        def quoted(source, price):
            return reader.wait(lambda line: [source, f'{price}00'] in [q[:2] for q in line.get('quotes', [])])

        reader.wait(lambda line: '64 KiB' in line.get('why', ''))
        reader.wait(lambda line: line.get('why') == 'time: missing')
        now = quoted(0, 7)['time_ms']
        for name, price in ('new', 1000), ('prices', 2), ('new', 3):
            os.rename(write(folder, name, f'\ufeff{{"price": "{price}", "time_ms": {now}}} \r\n'), path)
            quoted(1, price)


def files(folder):
    """dirty 17, 18: markets that do not fit their pair, and other mistakes in a file"""
    market = {'venue': 'coinbase', 'symbol': 'ETH-USDC', 'url': 'ws://127.0.0.1:1'}
    for symbol, warning in ('ETH-USD', 'ETH-USD names other'), ('USDCETH', 'inverse = true'), ('ETH-USDC', ''):
        status, _, said = live_bed.run('organism', oracle_file(folder, pair([market | {'symbol': symbol}])))
        assert status == 0 and warning in said and bool(warning) == bool(said), said
    for mistake, part in ((pair([market], base='USDC', quote='ETH'), 'lesser'), (pair([market] * 2), 'twice'),
                          (pair([market] * 16), 'at most 15'), (pair([market], min_sources=2), 'min_sources'),
                          (pair([market | {'weight': 0}]), 'weight'), (pair([{}]), 'one of venue'),
                          (pair([market | {'url': 'wss://localhost'}]), 'pins'),
                          (pair([market | {'url': 'ws://localhost'}]), 'loopback'),
                          (pair([market], policy={'vwap': {'k': 0}}), 'k is')):
        refused(2, part, 'organism', oracle_file(folder, mistake))


def short_form(folder):
    """the specification's example has the ids of the vectors"""
    want = json.loads(VECTORS.read_text())['digests']

    def endpoint(url):
        at = want['content'].index(url.encode().hex()) + 2 * len(url) + 2
        return {'url': url, 'pins': [want['content'][at:at + 64]]}

    rpc = endpoint('https://rpc.example')
    sources = [{'venue': 'binance', 'symbol': 'ETHUSDC', 'weight': 2,
                **endpoint('wss://stream.binance.com:9443/stream')},
               {'venue': 'kraken', 'symbol': 'ETH/USDC', **endpoint('wss://ws.kraken.com/v2')},
               {'chain_id': 1, 'pool': '88e6a0c2ddd26feeb64f039a2c41296fcb3f5640', 'protocol': 'uniswap-v3',
                'window_s': 60, 'decimals': [6, 18], 'inverse': True, 'beacon': [endpoint('https://beacon.example')],
                'execution': [rpc], 'checkpoint': want['content'].split(rpc['pins'][0])[1][:64]}]
    file = oracle_file(folder, pair([], scale=8) | {'sources': sources}, name=want['name'], cadence='1s',
                       evm={'deviation_bps': 50, 'heartbeat': '1h'})
    got = facts('organism', file)  # this only hashes the file; nothing is dialed
    assert (got['organism_id'], got['catalog_digest']) == (want['organism_id'], want['catalog_digest'])


def checks(folder):
    """`check frames` agrees with the reader on a capture, and `check ticks` finds a wrong tick"""
    frames = [{'u': u, 's': 'ETHUSDC', 'b': bid, 'a': '101'} for u, bid in ((2, '99'), (1, '98'), (3, '102'))]
    path = write(folder, 'few.jsonl', ''.join(json.dumps({'recv_ts': 1.5, 'raw': json.dumps(f)}) + '\n' for f in frames))
    assert run('check', 'frames', path, '--venue', 'binance', '--scale', 2)[:2] == (
        1, '1 quote ETHUSDC 100.00\n2 ignored not newer\n3 refused book: crossed\n')
    with Exchange(folder) as x:
        assert read_once(folder, [x.source('binance', url=f'wss://{x.address}/capture/few')]) == [10000]
    case = {'quotes': [2000, 2001, 20000]}
    tick = facts('check', 'ticks', write(folder, 'case', json.dumps(case)))['tick']
    assert tick == {'price': '2000', 'confidence': '1', 'sources': [0, 1], 'stale': False}
    cases = json.dumps([case | {'tick': tick}, case | {'tick': None}])
    status, out, _ = run('check', 'ticks', write(folder, 'cases', cases))
    assert status == 1 and [line.split()[1] for line in out.splitlines()] == ['agrees', 'differs']


main(venues, habits, faults, certificates, lines, files, short_form, checks)
