"""Serves the story on loopback, with its proofs and two of the nodes' own pages."""
import contextlib
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from node_bed import fetch

HERE = Path(__file__).resolve().parent
TYPES = {'': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.json': 'application/json'}
FILES = {'/': 'page.html', '/page.js': 'page.js', '/page.css': 'page.css'}
# The nodes may be in a network of their own, which a browser cannot reach.
RELAYED = {'atlas-1': r'/society(\.js|\.json)?', 'dev.zipnet-1': r'/lattice(\.js)?|/(zipnet|unseal|offer|atelier|relay|tally)\.json'}


class Handler(BaseHTTPRequestHandler):
    timeout = 10

    def log_message(self, *_):
        pass

    def do_GET(self):
        path = self.path.partition('?')[0]
        if self.headers.get('Host', '').partition(':')[0] not in ('127.0.0.1', 'localhost'):
            return self.send_error(403)
        with contextlib.suppress(OSError):  # the browser left, or the coalition is stopping
            if (body := self.body_of(path)) is None:
                return self.send_error(404)
            self.send_response(200)
            self.send_header('Content-Type', TYPES.get(Path(path).suffix, 'application/octet-stream') + '; charset=utf-8')
            self.send_header('Content-Security-Policy', "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:")
            self.send_header('Cache-Control', 'no-store')
            self.end_headers()
            self.wfile.write(body)

    def body_of(self, path):
        narrator, up = self.server.narrator, self.server.society.up
        if path in FILES:
            return (HERE / FILES[path]).read_bytes()
        if path == '/story.json':
            return narrator.as_json().encode()
        if proof := narrator.proofs.get(path.removeprefix('/proofs/')):
            return proof.read_bytes()
        for member, pattern in RELAYED.items():
            if up and re.fullmatch(pattern, path):
                status, text = fetch(up.members[member]['http'] + self.path)
                return text.encode() if status == 200 else None


class Page(ThreadingHTTPServer):
    def __init__(self, port):
        super().__init__(('127.0.0.1', port), Handler)
        self.url = f'http://127.0.0.1:{self.server_port}/'

    def serve(self, narrator, society):
        """Until the process ends."""
        self.narrator, self.society = narrator, society
        threading.Thread(target=self.serve_forever, daemon=True).start()
