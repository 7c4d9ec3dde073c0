"""The coalition of examples/agents, HOMEs in it, and MCP clients that speak the wire themselves."""
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import queue
import signal
import socket
import struct
import re
import subprocess
import sys
import tempfile
import threading

from live_bed import PROGRAM, ROOT, ask, run
from service_bed import ALL, PYTHON_ENV, Running
from tap import PATIENCE, play, until

import coalition

EXAMPLES = pathlib.Path(ROOT, 'examples', 'agents')
LONG = os.environ.get('TEST_LONG') == '1'
MODERN, META = '2026-07-28', 'io.modelcontextprotocol/'
PERSON = {META + 'clientCapabilities': {'elicitation': {'form': {}}}}
NAME_FIELD = re.compile(r'(\w+_)?(by|sponsor|worker|labels?)|from|assignee|reviewer|author|reply_to|name')
MANDATE = '''[may]
say = "60/h"
forecast = "60/h"
label = "60/h"
post_task = "99/h"
take_task = "99/h"
finish_task = "99/h"
review_task = "99/h"
update_task = "99/h"
bid = "confirm 20/d"
[spend]
per_act = 50_000
per_day = 500_000
'''
MORE_SURFACES = '''
[[surface]]
kind = "map"
name = "notes"
layout = "str>str"
[[surface]]
kind = "map"
name = "labels"
layout = "id>u32"
[[surface]]
kind = "stream"
name = "raw data"
layout = "bytes"
'''


def posted_lot(up, market, duration, *options):
    """A short lot may be over before it reaches a busy market; the next one is posted then."""
    def post():
        status, out, err = run('market', 'post', up.file, market, '--for', duration, *options, '--key', up.key,
                               '-t', str(PATIENCE), '--json')
        assert status == 0 or 'closes:' in err, err
        return status == 0 and json.loads(out)['lot']
    return until(post, 'a lot')


class Bed:
    """The example, with more surfaces and a member `insider` that runs from a HOME."""

    def __init__(self, folder):
        self.folder, self.homes = pathlib.Path(folder), itertools.count()
        self.insider = str(self.folder / 'insider')
        self.member = ask('agent', 'new', 'insider', '-o', self.insider, '--public')
        text = (EXAMPLES / 'society.toml').read_text()
        text += f'[[organism]]\nrole = "insider"\nstable_id = "{self.member["stable_id"]}"\n'
        board = pathlib.Path(ROOT, 'organisms/board/example.toml').read_text()
        files = [self.write('weather.toml', ALL + (EXAMPLES / 'prophet/weather.toml').read_text() + MORE_SURFACES),
                 self.write('board.toml', board.replace('"5s"', '"15s"')),  # a lease outlasts a door's restarts
                 *(f'{ROOT}/organisms/{name}/example.toml' for name in ('market', 'price-feed'))]
        self.up = Running(folder, self.write('society.toml', text), *(f'--with={file}' for file in files),
                          f'--source=price-feed.example=exec:{ROOT}/examples/prices')
        self.file = self.up.file

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return str(self.folder / name)

    def home(self, *options, mandate=MANDATE):
        name = f'agent{next(self.homes)}'
        ask('agent', 'new', name, '-o', str(self.folder / name), '--public', *options)
        self.write(f'{name}/mandate.toml', mandate)
        return str(self.folder / name)

    @contextlib.contextmanager
    def bond(self, role):
        with coalition.Agent() as agent:
            yield agent.bind_file(self.file, role).wait(PATIENCE)

    def append(self, stream, *values):
        with self.bond('weather') as bond:
            for value in values:
                coalition.append(bond, bond.surface(stream), value, timeout=PATIENCE)

    def post_lot(self, duration):
        return posted_lot(self.up, 'market', duration)

    def members(self, name):
        return [m for m in self.up.members if m.startswith(name)]

    def check_answer(self, answer, *options):
        """The status of `check proof`, and its complaint or its reason for refusing."""
        status, out, err = run('check', 'proof', self.write('answer.json', json.dumps(answer)), '--trust', self.file, *options)
        return status, err + out if status else err


def plain_names(value, key=''):
    """An MCP answer with its names as programs get them: "bob" in place of {"untrusted": "bob"}."""
    if isinstance(value, list):
        return [plain_names(item) for item in value]
    if not isinstance(value, dict) or key == 'untrusted':
        return value
    if list(value) == ['untrusted'] and NAME_FIELD.fullmatch(key):
        return value['untrusted']
    return {name: plain_names(item, name) for name, item in value.items()}


def stop_gateways(folder):
    """A gateway outlives the command that started it, and would write into a folder that is being deleted."""
    for directory, _, files in os.walk(folder):
        if 'door.sock' in files:
            run('agent', 'stop', directory)


def let_agent_answer(home):
    """Lets the agent's models and scripts answer questions and accept its own results."""
    mandate = pathlib.Path(home, 'mandate.toml')
    kept = [line for line in mandate.read_text().splitlines(keepends=True) if not line.startswith('answers')]
    mandate.with_suffix('.new').write_text('answers = "agent"\n' + ''.join(kept))
    mandate.with_suffix('.new').replace(mandate)


def play_in_society(*cases):
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        bed = Bed(folder)
        with bed.up:
            try:
                sys.exit(1 if play(cases, bed) else 0)
            finally:
                stop_gateways(folder)


class Child:
    """A process whose lines are waited for."""

    def __init__(self, *command, env=None):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env)
        self.lines = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.put(line.decode())
        self.lines.put(None)

    def line(self):
        line = self.lines.get(timeout=2 * PATIENCE)
        assert line is not None, f'it ended with {self.process.wait()}'
        return line

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()


def example(name, *arguments):
    return Child(sys.executable, EXAMPLES / name, *arguments, env=PYTHON_ENV)


def door_pid(home):
    """Of the process that listens in a HOME, or None."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.path.join(home, 'door.sock'))
        return struct.unpack('3i', connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    return None


class Door(Child):
    """`coalition mcp` on stdio; file may be None. It must end with 0 unless the test killed it. Unless it
    `lingers`, as it does for users, the door of its HOME ends or is killed with its last client."""

    def __init__(self, file, *options, timeout=PATIENCE, under=(), env=None, lingers=False):
        super().__init__(*under, PROGRAM, 'mcp', *([file] if file else []), '--timeout', str(timeout), *options, env=env)
        self.ids, self.legacy, self.others = itertools.count(1), False, []
        self.home = options[options.index('--home') + 1] if '--home' in options and not lingers else None

    def stop(self):
        self.process.stdin.close()

    def kill(self):
        pid = self.home and door_pid(self.home)
        super().kill()
        if pid and b'\0agent\0run\0' in pathlib.Path(f'/proc/{pid}/cmdline').read_bytes():
            os.kill(pid, signal.SIGKILL)

    def __exit__(self, *_):
        try:
            if self.process.returncode is None:
                self.stop()
                assert self.process.wait(PATIENCE) == 0
        finally:
            super().kill()
        if self.home and door_pid(self.home):
            if all(client['pid'] == self.process.pid for client in ask('agent', 'status', self.home).get('clients', ())):
                run('agent', 'stop', self.home)

    def request(self, method, meta=(), **params):
        if not self.legacy:
            params['_meta'] = {META + 'protocolVersion': MODERN, META + 'clientCapabilities': {}, **dict(meta)}
        return {'jsonrpc': '2.0', 'id': next(self.ids), 'method': method, 'params': params}

    def send(self, message):
        self.process.stdin.write((message if isinstance(message, str) else json.dumps(message)).encode() + b'\n')
        self.process.stdin.flush()
        return message

    def receive(self):
        return json.loads(self.line())

    def exchange(self, request):
        self.send(request)
        while 'method' in (message := self.receive()) or message['id'] != request['id']:
            self.others.append(message)
        return message

    def rpc(self, method, **params):
        return self.exchange(self.request(method, **params))

    def calling(self, tool, arguments, **params):
        return self.request('tools/call', name='coalition_' + tool, arguments=arguments, **params)

    def call(self, tool, arguments, **params):
        return self.exchange(self.calling(tool, arguments, **params))

    def value(self, tool, **arguments):
        return plain_names(self.call(tool, arguments)['result']['structuredContent'])

    def tool(self, tool, **arguments):
        value = self.value(tool, **arguments)
        assert 'error' not in value, value
        return value

    def fails(self, code, tool, **arguments):
        result = self.call(tool, arguments)['result']
        assert result.get('isError') and result['structuredContent']['error']['code'] == code, result
        return plain_names(result['structuredContent']['error'])

    def newest(self, surface):
        return self.tool('read', surface=surface, limit=1, wait_s=50)['items'][0]

    def tools(self):
        return [t['name'].removeprefix('coalition_') for t in self.rpc('tools/list')['result']['tools']]


class WebDoor(Door):
    """The same over HTTP."""

    def __init__(self, file, *options, token=None, **more):
        super().__init__(file, '--listen', '127.0.0.1:0', *options, *(['--token', token] if token else []), **more)
        self.url = self.line().split()[-1].removesuffix('/mcp')
        self.token = token and pathlib.Path(token).read_text().strip()

    def stop(self):
        self.process.terminate()

    def open(self, path, message=None, **headers):
        if message:
            headers = {'MCP-Protocol-Version': MODERN, 'Mcp-Method': message['method'],
                       'Mcp-Name': message['params'].get('name', ''), 'A2A-Version': '1.0', **headers}
        connection = http.client.HTTPConnection(self.url.removeprefix('http://'), timeout=PATIENCE)
        connection.request('POST' if message else 'GET', path, message and json.dumps(message),
                           {'Authorization': f'Bearer {self.token}', 'Connection': 'close', **headers})
        return connection.getresponse()

    def exchange(self, request):
        return json.load(self.open('/mcp', request))
