"""The three APIs on one port of loopback, and their faults."""
import contextlib
import threading
import time
from collections import Counter
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from .aws import Aws
from .azure import Azure
from .common import Answer, Refusal
from .gcp import Gcp

HELD_SECONDS = 40
THROTTLED = {'aws': '503 RequestLimitExceeded', 'gcp': '403 rateLimitExceeded', 'azure': '429 TooManyRequests'}


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, host, handler):
        super().__init__((host, 0), handler)
        self.url = f'http://{host}:{self.server_address[1]}'
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self):
        """Without the look-up of its own name."""
        self.socket.bind(self.server_address)
        self.server_address = self.socket.getsockname()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Request(BaseHTTPRequestHandler):
    def do_GET(self):
        cloud, url = self.server.cloud, urlsplit(self.path)
        if self.server.url == cloud.other_url:
            return cloud.strays.append(self.path)
        _, kind, *self.parts = url.path.split('/')
        self.body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        self.query, self.form = dict(parse_qsl(url.query)), dict(parse_qsl(self.body.decode()))
        threading.Event().wait(cloud.latency)
        with cloud.lock:
            answer = cloud.answer(cloud.apis[kind], self)
        if self.fault == 'held':
            threading.Event().wait(HELD_SECONDS)
        cloud.after(f'{kind}.{self.call}')
        if self.fault not in ('no-answer', 'untold'):
            with contextlib.suppress(ConnectionError):
                self.reply(answer)

    do_POST = do_PUT = do_DELETE = do_GET

    def reply(self, answer):
        body = answer.encoded() + (b' ' * (5 << 20) if self.fault == 'huge' else b'')
        sent = body[:len(body) // 2] if self.fault in ('cut', 'half') else body
        self.send_response_only(answer.status)
        for name, value in {'Date': formatdate(self.server.cloud.now(), usegmt=True), **answer.headers,
                            'Content-Length': len(body if self.fault == 'cut' else sent)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(sent)


class Cloud(contextlib.ExitStack):
    def __init__(self, lag=1.0, latency=0.0):
        super().__init__()
        self.lag, self.latency, self.skew, self.throttle_every = lag, latency, 0, 0
        self.lock, self.calls, self.faults = threading.Lock(), Counter(), {}
        self.after = lambda call: None  # runs when a call has had its effect, before its answer
        self.secrets = []  # all that it has handed out
        self.strays = []  # requests that reached `other_url`
        self.callback(lambda: [i.end() for api in self.apis.values() for i in api.instances])
        ours, other = (self.enter_context(Server('127.0.0.1', Request)) for _ in range(2))
        ours.cloud = other.cloud = self
        self.url, self.other_url = ours.url, other.url
        self.apis = {api.kind: api for api in (Aws(self), Gcp(self), Azure(self))}

    def now(self):
        return time.time() + self.skew

    def fail(self, call, *faults):
        """The next calls of that name, such as 'gcp.insert', meet these faults in turn; None is no fault."""
        self.faults[call] = list(faults)

    def answer(self, api, r):
        r.call = api.route(r)
        name = f'{api.kind}.{r.call}'
        self.calls[name] += 1
        r.fault = self.faults[name].pop(0) if self.faults.get(name) else None
        if self.throttle_every and self.calls.total() % self.throttle_every == 0:
            r.fault = THROTTLED[api.kind]
        if r.fault == 'token-ends':
            api.tokens.clear()
        if r.fault in ('html', 'no-answer'):
            return Answer('<html><body><h1>Bad Gateway</h1></body></html>', 502)
        if r.fault == 'redirect':
            return Answer(status=307, headers={'Location': self.other_url})
        try:
            api.admit(r)
            if r.fault and r.fault[:3].isdigit():
                raise Refusal(int(r.fault[:3]), *r.fault[4:].split(' ', 1))
            return getattr(api, r.call)(r)
        except Refusal as refusal:
            return api.refuse(r, *refusal.args)

    def backend(self, kind, folder, machines=4):
        """Writes the API's login into the folder, and returns its [[backend]]."""
        api, login = self.apis[kind], folder / f'{kind}.login'
        login.touch(0o600)
        login.write_text(api.login)
        types = ', '.join(f'{{ name = "{name}", millicores = 2000, ram_mib = 8192, hour = "0.36" }}' for name in ('first', 'second'))
        return (f'[[backend]]\nkind = "{kind}"\nendpoint = "{api.endpoint}"\nlogin = "{login}"\nmachines = {machines}\n'
                f'types = [{types}]\n{api.settings()}')
