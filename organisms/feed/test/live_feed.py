#!/usr/bin/env python3
"""Feeds of books and records against the replay server, and a best bid over them.

  live_feed.py PROGRAM

Speaks TAP.
"""
import json
import os
import pathlib

from exchange_replay import Exchange
from frame import PATIENCE, facts, free_port, main, refused, run, until, write
from node_bed import toml
from oracle_bed import PAIR, Following, content_file
from service_bed import Running

MARKET = {'base': 'ETH', 'quote': 'USDC', 'scale': 2, 'size_scale': 2}


def book_file(folder, source, name='book', **more):
    return content_file(folder, name, 'feed', **{'interval': '100ms', **source, **MARKET, **more})


def step_of(line):
    """The server's step that a printed book shows."""
    return int(line['Depth']['bids'][0]['size']) // 100 if 'Depth' in line else 0


def books(folder):
    """each venue's book follows its updates"""
    with Exchange() as x:
        for venue, levels in ('binance', 5), ('binance', 22), ('kraken', 20), ('coinbase', 20):
            with Following('feed', 'read', book_file(folder, x.source(venue), levels=levels)) as reader:
                line = reader.wait(lambda line: step_of(line) >= 3)
            bids, asks = ([int(level['price']) for level in line['Depth'][side]] for side in ('bids', 'asks'))
            assert bids == [199900 + step_of(line) % 100] + [199900 - 100 * i for i in range(1, levels)], bids
            assert asks == [200100 + 100 * i for i in range(levels)], asks
        chinese = '\u5e01\u5b89\u4eba\u751fUSDC'
        with Following('feed', 'read', book_file(folder, x.source('binance', symbol=chinese), levels=22)) as reader:
            reader.wait(lambda line: step_of(line) >= 3)
        assert x.depth_symbols[-1] == chinese


def broken_books(folder):
    """dirty 59: after a gap, a wrong CRC32 or too fine a price, nothing is published and it subscribes again"""
    with Exchange() as x:
        for source, scale, rule in ((x.source('binance', 'gap'), 2, 'book: a gap in the updates'),
                                    (x.source('kraken', 'wrong-crc'), 2, 'book: a wrong checksum'),
                                    (x.source('coinbase'), 1, 'number: finer than the scale')):
            with Following('feed', 'read', book_file(folder, source, levels=25, scale=scale), '--counts') as reader:
                reader.wait(lambda line: 'counts' in line and line['counts']['refused'].get(rule, 0) >= 2)
            assert max(map(step_of, reader.lines)) < 3


def long_signature(folder):
    """a response whose signature would not fit into a record is refused"""
    with Exchange() as x:
        file = content_file(folder, 'page', 'feed', **x.page(), signature='x-long-signature')
        with Following('feed', 'read', file, '--counts') as reader:
            line = reader.wait(lambda line: 'Record' in line or 'counts' in line and line['counts']['refused'])
    assert list(line['counts']['refused']) == ['signature: longer than 4096 bytes'], line


def archive_limits(folder):
    """an archive drops its oldest bodies and nothing else"""
    archive = pathlib.Path(folder, 'bodies')
    archive.mkdir()
    for name in 'notes', '00' * 32:
        os.utime(write(archive, name, 'old'), (1, 1))
    file = content_file(folder, 'page', 'feed', file=os.path.join(folder, 'page'))
    settings = write(folder, 'settings.toml', f'archive = "{archive}, 7d, 1KiB"')
    for letter in 'ab':
        write(folder, 'page', letter * 600)
        record = json.loads(run('feed', 'read', file, '--once', '--settings', settings)[1].splitlines()[-1])['Record']
        assert set(os.listdir(archive)) == {'notes', record['evidence']} and record['body'] is None
    refused(2, '10GiB', 'feed', 'read', file, '--settings', write(folder, 'bad.toml', 'archive = "x, 7 days"'))


def certified(folder):
    """records are committed when they change and can be audited; a best bid spans two books"""
    os.mkdir(os.path.join(folder, 'seats'))
    peer, other = (run('key', 'new', f'seats/{name}.key', cwd=folder)[1].strip() for name in ('feeds', 'best'))
    alone, apart = (f'committee = ["{p}@127.0.0.1:{free_port()}"]\n' for p in (peer, other))
    with Exchange() as x:
        x.prices['kraken'] = 2005
        feeds = [book_file(folder, x.source(v), v, keys=alone, interval='1s') for v in ('binance', 'kraken')]
        ids = [facts('organism', file)['stable_id'] for file in feeds]
        span = toml([{'role': f'book-{i}', 'stable_id': stable_id} for i, stable_id in enumerate(ids)])
        best = content_file(folder, 'best', 'best-bid', f'{apart}span.organism = {span}', **MARKET, max_age='5m',
                            feeds=[{'stable_id': stable_id, 'operator': peer} for stable_id in ids])
        page = content_file(folder, 'page', 'feed', alone, **x.page(), keep_body=True, signature='x-signature')
        write(folder, 'page.settings.toml', 'archive = "bodies"')
        with Running(folder, best, *(word for file in (*feeds, page) for word in ('--with', file))) as up:
            def tail(name, *words):
                out = run('get', up.organism(name), '--stream', *words, '--json', '-t', PATIENCE)[1]
                return json.loads(out.splitlines()[-1])['value']

            top = until(lambda: (t := tail('best', PAIR, '-n', 1))['feeds'] == 2 and t, 'both books')
            assert int(top['bid']['price']) // 100 == 2004 and int(top['ask']['price']) == 200100
            assert ids[1].startswith(top['bid']['evidence']['member'])
            tail('page', 'records', '--oldest', '-n', 1)
            up.kill(list(up.members))  # its new reader sees the same body, which makes no record
            until(lambda: any(log.count('page: source 0 is fresh') > 1 for _, log in up.logs()), 'a second reading')
            x.prices['price'] = 7
            record = tail('page', 'records', '--oldest', '-n', 2)
            assert json.loads(bytes.fromhex(record['body'])) == {'data': [{'price': 7}]}
            assert (record['status'], bytes.fromhex(record['upstream_signature'])) == (200, b'signed')
            audit = 'feed', 'audit', up.organism('page'), '--archive', os.path.join(folder, 'bodies')
            assert facts(*audit) == {'records': 2, 'verified': 2, 'missing': 0, 'altered': 0}
            body = write(audit[-1], record['evidence'], 'forged')
            assert facts(*audit, status=1)['altered'] == 1
            os.remove(body)
            assert facts(*audit, status=1)['missing'] == 1


main(books, broken_books, long_signature, archive_limits, certified)
