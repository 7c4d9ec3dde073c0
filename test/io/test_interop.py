#!/usr/bin/env python3
"""Our HTTP against Python's and curl's, on loopback. Speaks TAP."""
import contextlib
import hashlib
import http.client
import http.server
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
from io_bed import PATIENCE, PEER, PROGRAM, Missing, free_port, main, output, running, until


class Shouter(http.server.BaseHTTPRequestHandler):
    """Answers with the request's path and its body in capitals."""

    def do_POST(self):
        body = self.path.encode() + self.rfile.read(int(self.headers['Content-Length'] or 0)).upper()
        self.send_response(200)
        self.send_header('Content-Length', len(body))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST

    def log_message(self, *_):
        pass


def python_server(tls=None):
    """The port of a server that lasts as long as this script."""
    server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Shouter)
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_port


def connect(port, request):
    s = socket.create_connection(('127.0.0.1', port), timeout=PATIENCE)
    s.sendall(request)
    return s


def get(port, path):
    """As netcat asks: it shuts its own side, then reads to the end."""
    with connect(port, f'GET {path} HTTP/1.0\r\n\r\n'.encode()) as s:
        s.shutdown(socket.SHUT_WR)
        return s.makefile('rb').read().partition(b'\r\n\r\n')[2]


@contextlib.contextmanager
def our_server():
    with running(PEER, 'serve', stdout=subprocess.PIPE) as p:
        port = int(p.stdout.readline())
        yield port
        get(port, '/close')
        assert p.wait(PATIENCE) == 0


def plain_client():
    """our client and http.server"""
    port = python_server()
    assert output(PEER, 'post', f'http://localhost:{port}/a?b', 'c') == b'200 /a?bC'


def tls_server():
    """The port of a server whose new certificate and key are cert.pem and key.pem."""
    output(*'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem '
           '-out cert.pem -subj /CN=test -addext subjectAltName=DNS:localhost'.split())
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain('cert.pem', 'key.pem')
    return python_server(tls)


def tls_client():
    """our client and ssl: roots, names, and a pin as the openssl program computes it"""
    url, trusting = f'https://localhost:{tls_server()}', {**os.environ, 'SSL_CERT_FILE': 'cert.pem'}
    pin = hashlib.sha256(output(*'openssl pkey -in key.pem -pubout -outform der'.split())).hexdigest()
    assert output(PEER, 'post', url, 'x' * 100000, env=trusting) == b'200 /' + b'X' * 100000
    assert output(PEER, 'post', url, 'x', pin) == b'200 /X'
    assert b'self-signed' in output(PEER, 'post', url, 'x')
    assert b'mismatch' in output(PEER, 'post', url.replace('localhost', '127.0.0.1'), 'x', env=trusting)
    assert b'pinned key' in output(PEER, 'post', url, 'x', '0' * 64, env=trusting)


def foreign_roots():
    """the roots of other distributions are found, unless the user names others"""
    if subprocess.run(['unshare', '-rm', 'mount', '-t', 'tmpfs', 'none', '/etc'], capture_output=True).returncode != 0:
        raise Missing('this user may have no mount namespace')
    url = f'https://localhost:{tls_server()}'
    plain = {k: v for k, v in os.environ.items() if not k.startswith('SSL_CERT_')}
    script = """mount -t tmpfs none /etc && echo 127.0.0.1 localhost >/etc/hosts &&
                mkdir -p "${0%/*}" && cp cert.pem "$0" && exec "$@" """

    def post(bundle, **env):
        return output('unshare', '-rm', 'sh', '-c', script, bundle, PEER, 'post', url, 'x', env={**plain, **env})

    for bundle in '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/ca-bundle.pem':
        assert post(bundle) == b'200 /X', bundle
        assert b'self-signed' in post(bundle, SSL_CERT_FILE='/dev/null')
        assert b'self-signed' in post(bundle, SSL_CERT_DIR='.')
    assert b'self-signed' in post('/etc/elsewhere.pem')


def python_client():
    """our server and http.client: one connection for all, chunks both ways, a body too large"""
    with our_server() as port:
        c = http.client.HTTPConnection('127.0.0.1', port, timeout=PATIENCE)
        c.connect()
        first = c.sock
        for method, path, body, expected in (('PUT', '/', iter([b'a', b'b']), b'ab'),
                                             ('HEAD', '/large', None, b''),
                                             ('GET', '/large', None, bytes(8 << 20)),
                                             ('GET', '/parts', None, b'abc')):
            c.request(method, path, body)
            assert c.getresponse().read() == expected and c.sock is first, path
        c.request('POST', '/', headers={'Content-Length': 2 << 20})
        assert c.getresponse().status == 413
        assert len(get(port, '/large')) == 8 << 20


def curl_client():
    """our server and curl: 100-continue, an offer of HTTP/2, a stream for HTTP/1.0"""
    if not shutil.which('curl'):
        raise Missing('no curl')
    with our_server() as port:
        curl, url, body = ('curl', '-qsSf', '--noproxy', '*'), f'http://127.0.0.1:{port}', os.urandom(500000)
        assert output(*curl, '--expect100-timeout', '600', '-T', '-', url + '/x', input=body) == body
        assert output(*curl, '--http2', '-d', 'x', '-w', '%{num_connects}', url, url) == b'x1x0'
        assert output(*curl, '--http1.0', url + '/parts') == b'abc'


def crowded_node():
    """a node's /livez answers beside a crowd of unfinished requests, and after they end together"""
    port = free_port()
    output(PROGRAM, 'key', 'new', 'node.key')
    pathlib.Path('node.toml').write_text('key = "node.key"\nlisten = "127.0.0.1:0"\ndir = "state"\n'
                                         f'http = "127.0.0.1:{port}"\ncomponents = []\n')
    with running(PROGRAM, 'host', 'start', '--unsupervised', 'node.toml') as node:
        until(lambda: get(port, '/livez'), 'the node to serve')
        for size in (32, 300):
            crowd = [connect(port, b'GET /livez HTTP/1.1\r\nX: ') for _ in range(size)]
            assert get(port, '/livez') == b'alive\n'
            for s in crowd:
                s.close()
            assert get(port, '/live%7a?verbose') == b'alive\n'
        with connect(port, b'GET /'):
            node.terminate()
            assert node.wait(PATIENCE) == 0


main(plain_client, tls_client, foreign_roots, python_client, curl_client, crowded_node)
