#!/usr/bin/env python3
"""Stands for exchanges, on loopback, over TLS 1.3 and WebSocket under a CA of its own.

  /VENUE          tickers or books of whatever is subscribed to: binance, coinbase, kraken, kraken-v1
  /VENUE/FAULT    the same with a fault
  /capture/NAME   the frames of DIR/NAME.jsonl
  /price[/gzip]   a price over HTTPS, at the pointer /data/0/price

No venue lists a symbol that begins with GONE. Nobody trades at Kraken, so its tickers of trades speak once.
"""
import argparse
import base64
import contextlib
import datetime
import gzip
import hashlib
import http.server
import itertools
import json
import pathlib
import select
import ssl
import struct
import subprocess
import tempfile
import threading
import time
import urllib.parse
import zlib

TEXT, BINARY, CLOSE, PING = 0x81, 0x82, 0x88, 0x89
SEPARATORS = {'binance': '', 'coinbase': '-', 'kraken': '/', 'kraken-v1': '/'}
BOOK_LEVELS = 25
SNAPSHOT_ID = 15  # inside of the second of Binance's differences, which have ten ids each


def frame(payload, head=TEXT):
    n = len(payload)
    length = bytes([n]) if n < 126 else struct.pack('>BH', 126, n) if n < 1 << 16 else struct.pack('>BQ', 127, n)
    return bytes([head]) + length + payload


def fragments(message):
    heads = [0x01] + [0] * (len(message) - 2) + [0x80]
    return [frame(bytes([byte]), head) + frame(b'', PING) for byte, head in zip(message, heads)]


# What is written in place of a message's frame.
FRAME_FAULTS = {
    'bytewise': lambda m: [bytes([byte]) for byte in frame(m)],
    'fragments': fragments,
    'ping-flood': lambda m: [frame(b'', PING) * 100, frame(m)],
    'half-json': lambda m: [frame(m[:len(m) // 2])],
    'too-big': lambda m: [frame(m.ljust((1 << 20) + 1))],
    'compressed': lambda m: [frame(m, TEXT | 0x40)],
    'masked': lambda m: [bytes([TEXT, 0x80]) + bytes(4)],
    'binary': lambda m: [frame(m, BINARY)],
    'bad-utf8': lambda m: [frame(b'\xff')],
    'long-ping': lambda m: [frame(bytes(126), PING)],
    'going-away': lambda m: [frame(m), frame(struct.pack('>H', 1001), CLOSE)],
    'shutdown': lambda m: [frame(m), frame(b'{"e":"serverShutdown"}')],
    'maintenance': lambda m: [frame(b'{"channel":"status","data":[{"system":"maintenance"}]}'), frame(m)],
    'unsupported': lambda m: [frame(b'{"success":false,"type":"error","status":"error","error":"no such pair"}')],
    'silence': lambda m: [],
}
OTHER_FAULTS = 'crossed', 'wrong-accept', 'gap', 'wrong-crc', 'unnamed', 'an HTTP status such as 302 or 429'
TLS_FAULTS = 'expired', 'other-name', 'tls-1.2'


def is_listed(symbol):
    return not symbol.startswith('GONE')


def refusal(venue, symbol):
    if venue == 'coinbase':
        return {'type': 'error', 'message': 'Failed to subscribe', 'reason': f'{symbol} is delisted'}
    reason = f'Currency pair not supported {symbol}'
    if venue == 'kraken':
        return {'method': 'subscribe', 'success': False, 'symbol': symbol, 'error': reason}
    return {'event': 'subscriptionStatus', 'status': 'error', 'pair': symbol, 'errorMessage': reason}


def ticker(venue, channel, symbol, sequence, bid, ask):
    if venue == 'binance':
        return {'stream': f'{symbol.lower()}@bookTicker',
                'data': {'u': sequence, 's': symbol, 'b': f'{bid:.8f}', 'B': '31.21000000',
                         'a': f'{ask:.8f}', 'A': '40.66000000'}}
    if venue == 'coinbase':
        now = datetime.datetime.now(datetime.timezone.utc).strftime('%Y-%m-%dT%H:%M:%S.%fZ')
        return {'type': 'ticker', 'sequence': sequence, 'product_id': symbol, 'time': now,
                'best_bid': f'{bid:.2f}', 'best_ask': f'{ask:.2f}'}
    if venue == 'kraken':
        return {'channel': 'ticker', 'type': 'update', 'data': [{'symbol': symbol, 'bid': bid, 'ask': ask}]}
    if channel == 'spread':
        return [1, [f'{bid:.5f}', f'{ask:.5f}', f'{time.time():.6f}', '1.0', '1.0'], 'spread', symbol]
    return [1, {'b': [f'{bid:.5f}', 1, '1.0'], 'a': [f'{ask:.5f}', 1, '1.0']}, 'ticker', symbol]


class Book:
    """Levels a dollar apart. Each step replaces the best bid, whose cents and size are the step's number."""

    def __init__(self, price):
        self.price = price
        self.bids = [[f'{price - i:.2f}', '0.50'] for i in range(1, BOOK_LEVELS + 1)]
        self.asks = [[f'{price + i:.2f}', '0.50'] for i in range(1, BOOK_LEVELS + 1)]

    def whole(self, **more):
        return {'bids': self.bids, 'asks': self.asks, **more}

    def step(self, n):
        removed = [self.bids[0][0], '0']
        self.bids[0] = [f'{self.price - 1 + n % 100 / 100:.2f}', f'{n}.00']
        return [removed, self.bids[0]]

    def message(self, channel, symbol, n, fault):
        changes = self.step(n) if n else []
        if channel == 'depth20@100ms':
            return {'data': {'lastUpdateId': n, 'bids': self.bids[:20], 'asks': self.asks[:20]}}
        if channel == 'depth':
            first = 10 * n + (fault == 'gap' and n >= 3)
            return {'data': {'e': 'depthUpdate', 's': symbol, 'U': first, 'u': 10 * n + 9, 'b': changes, 'a': []}}
        if channel == 'level2_batch':
            update = {'type': 'l2update', 'product_id': symbol, 'changes': [['buy', *c] for c in changes]}
            return update if n else self.whole(type='snapshot', product_id=symbol)
        digits = ''.join(x.replace('.', '').lstrip('0') for level in self.asks[:10] + self.bids[:10] for x in level)
        sides = {'bids': changes, 'asks': []} if n else self.whole()
        data = {side: [{'price': p, 'qty': q} for p, q in levels] for side, levels in sides.items()}
        data.update(symbol=symbol, checksum=zlib.crc32(digits.encode()) + (fault == 'wrong-crc' and n >= 3))
        return {'channel': 'book', 'type': 'update' if n else 'snapshot', 'data': [data]}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True
    at_trades = False

    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(OSError, struct.error):  # the client has gone
            self.handle_one_request()

    def answer(self, status, headers, body=b''):
        self.send_response(status)
        for name, value in {**headers, **({} if status == 101 else {'Content-Length': len(body)})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        self.venue, _, self.fault = url.path[1:].partition('/')
        self.server.last_headers = self.headers
        prices = self.server.prices
        if self.fault.isdigit():
            self.answer(int(self.fault), {'Location': '/' + self.venue})
        elif url.path == '/api/v3/depth':
            self.server.depth_symbols += urllib.parse.parse_qs(url.query)['symbol']
            self.answer(200, {}, json.dumps(Book(prices['binance']).whole(lastUpdateId=SNAPSHOT_ID)).encode())
        elif self.venue == 'price':
            body = json.dumps({'data': [{'price': prices['price']}]}).encode()
            if self.fault == 'gzip':
                self.answer(200, {'Content-Encoding': 'gzip'}, gzip.compress(body))
            else:
                self.answer(200, {'X-Signature': 'signed', 'X-Long-Signature': 's' * 4097}, body)
        elif self.venue == 'capture':
            self.upgrade()
            self.replay(pathlib.Path(self.server.captures, pathlib.Path(self.fault).name + '.jsonl'))
        elif self.venue in prices:
            self.upgrade()
            self.trade(*self.subscription(url.query))
        else:
            self.answer(503, {})

    def upgrade(self):
        guid = '' if self.fault == 'wrong-accept' else '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
        accept = base64.b64encode(hashlib.sha1((self.headers['Sec-WebSocket-Key'] + guid).encode()).digest())
        self.answer(101, {'Upgrade': 'websocket', 'Connection': 'Upgrade', 'Sec-WebSocket-Accept': accept.decode()})

    def receive(self):
        """The next message; None for a control frame."""
        head, n = struct.unpack('BB', self.rfile.read(2))
        n &= 0x7f
        if n == 126:
            n, = struct.unpack('>H', self.rfile.read(2))
        mask = self.rfile.read(4)
        payload = bytes(a ^ b for a, b in zip(self.rfile.read(n), itertools.cycle(mask)))
        return json.loads(payload) if head == TEXT else None

    def send(self, message):
        self.wfile.write(frame(json.dumps(message).encode()))

    def subscription(self, query):
        """The channel and the symbols that the venue accepts."""
        if self.venue == 'binance':
            streams = [urllib.parse.unquote(s).split('@', 1) for s in query.removeprefix('streams=').split('/')]
            return streams[0][1], [s.upper() for s, _ in streams if is_listed(s.upper())]
        asked = self.receive()
        if asked is None:
            return None, []
        if self.venue == 'coinbase':
            channel, symbols = asked['channels'][0], asked['product_ids']
        elif self.venue == 'kraken':
            channel, symbols = asked['params']['channel'], asked['params']['symbol']
            self.at_trades = channel == 'ticker' and asked['params'].get('event_trigger') != 'bbo'
        else:
            channel, symbols = asked['subscription']['name'], asked['pair']
            self.at_trades = channel == 'ticker'
        for symbol in itertools.filterfalse(is_listed, symbols):
            self.send(refusal(self.venue, 'a product' if self.fault == 'unnamed' else symbol))
            if self.venue == 'coinbase':
                return channel, []
        return channel, list(filter(is_listed, symbols))

    def replay(self, path):
        self.wfile.write(b''.join(frame(json.loads(line)['raw'].encode()) for line in path.read_text().splitlines()))
        self.server.stopping.wait()

    def trade(self, channel, symbols):
        """Each symbol gets ten messages a second, evenly spaced, until the venue has no price."""
        book, due = Book(self.server.prices.get(self.venue, 0)), time.monotonic()
        half_spread = -0.25 if self.fault == 'crossed' else 0.25
        for n in itertools.count():
            while not symbols or self.venue == 'coinbase' and select.select([self.connection], [], [], 0)[0]:
                symbols += self.subscription('')[1] if self.venue != 'binance' else self.receive() or []
                due = time.monotonic()
            symbol = symbols[n % len(symbols)]
            price = self.server.prices.get(self.venue)
            if price is None or self.server.stopping.wait(due - time.monotonic()):
                return
            if self.at_trades and n >= len(symbols):
                message = {'channel' if self.venue == 'kraken' else 'event': 'heartbeat'}
            elif channel in ('ticker', 'bookTicker', 'spread'):
                message = ticker(self.venue, channel, symbol, n, price - half_spread, price + half_spread)
            else:
                message = book.message(channel, symbol, n, self.fault)
            for piece in FRAME_FAULTS.get(self.fault, lambda m: [frame(m)])(json.dumps(message).encode()):
                self.wfile.write(piece)
            due += 0.1 / len(symbols)


def tls_context(fault):
    """A server's context, the pin of its CA, and the pin of its leaf."""
    with tempfile.TemporaryDirectory() as folder:
        def openssl(words):
            return subprocess.run(['openssl', *words.split()], cwd=folder, check=True, capture_output=True).stdout

        def pin(name):
            return hashlib.sha256(openssl(f'pkey -in {name}.key -pubout -outform der')).hexdigest()

        names = 'DNS:other.test' if fault == 'other-name' else 'IP:127.0.0.1,DNS:localhost'
        request = 'req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
        openssl(f'{request} -x509 -subj /CN=replay-ca -keyout ca.key -out ca.pem')
        openssl(f'{request} -subj /CN=replay -addext subjectAltName={names} -keyout leaf.key -out leaf.csr')
        leaf = openssl('x509 -req -in leaf.csr -CA ca.pem -CAkey ca.key -copy_extensions copy '
                       f'-days {0 if fault == "expired" else 30}')
        chain = pathlib.Path(folder, 'ca.pem')
        chain.write_bytes(leaf + chain.read_bytes())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(chain, chain.with_name('leaf.key'))
        if fault == 'tls-1.2':
            context.maximum_version = ssl.TLSVersion.TLSv1_2
        return context, pin('ca'), pin('leaf')


class Exchange(http.server.ThreadingHTTPServer):
    """Serves for the time of a block. Change a venue's entry of `prices`, or delete it to take the venue down."""
    request_queue_size = 128

    def __init__(self, captures='.', tls_fault=None):
        super().__init__(('127.0.0.1', 0), Handler)
        context, self.pin, self.leaf_pin = tls_context(tls_fault)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.address = f'127.0.0.1:{self.server_port}'
        self.captures, self.stopping, self.depth_symbols = captures, threading.Event(), []
        self.prices = dict.fromkeys([*SEPARATORS, 'price'], 2000)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.shutdown()
        self.server_close()

    def source(self, venue, fault='', **keys):
        """The market ETH/USDC as an organism file has it."""
        return {'venue': venue, 'symbol': f'ETH{SEPARATORS[venue]}USDC',
                'url': f'wss://{self.address}/{venue}/{fault}', 'pins': [self.pin], **keys}

    def page(self, fault='', **keys):
        return {'url': f'https://{self.address}/price/{fault}', 'pins': [self.pin], **keys}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog='\n  '.join(['faults:', *FRAME_FAULTS, *OTHER_FAULTS]))
    parser.add_argument('DIR', nargs='?', default='.', help='captures, with {"recv_ts", "raw"} on each line')
    parser.add_argument('--tls-fault', choices=TLS_FAULTS)
    parser.add_argument('--seconds', type=float, default=3600, help='after which it stops (default: an hour)')
    args = parser.parse_args()
    with Exchange(args.DIR, args.tls_fault) as exchange, contextlib.suppress(KeyboardInterrupt):
        print(json.dumps({'url': f'wss://{exchange.address}', 'pin': exchange.pin}), flush=True)
        exchange.stopping.wait(args.seconds)


if __name__ == '__main__':
    main()
