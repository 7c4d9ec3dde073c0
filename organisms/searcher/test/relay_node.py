"""A chain's node that passes requests on to anvil, so that a test can change what one party is told."""
import http.client
import http.server
import json
import threading
from contextlib import closing, suppress


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = self.rfile.read(int(self.headers['Content-Length'])).decode()
        for old, new in self.server.replace.items():
            request = request.replace(json.dumps(old), json.dumps(new))
        with closing(http.client.HTTPConnection('127.0.0.1', self.server.chain.port)) as link, suppress(ConnectionError):
            link.request('POST', '/', request, {'Content-Type': 'application/json'})
            answer = link.getresponse().read()
            self.send_response(200)
            self.send_header('Content-Length', str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

    def log_message(self, *_):
        pass


class RelayNode(http.server.ThreadingHTTPServer):
    """replace: {text in a request: what anvil gets instead}."""

    def __init__(self, chain, replace):
        super().__init__(('127.0.0.1', 0), Handler)
        self.chain, self.replace, self.url = chain, replace, f'http://127.0.0.1:{self.server_port}'
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *failure):
        self.shutdown()
        super().__exit__(*failure)
