#!/usr/bin/env python3
"""The snippets of docs/how-to/frameworks.md in their frameworks, and MCP's conformance suite.

  live_frameworks.py PROGRAM

The frameworks get no keys, and run only where there is no route, so none can report to its maker.
"""
import collections
import contextlib
import fnmatch
import http.client
import http.server
import json
import os
import pathlib
import re
import socket
import subprocess
import threading
import tomllib

from door_bed import Door, WebDoor, example, play_in_society
from live_bed import PROGRAM, ROOT, ask, run
from stock import node_modules, outside
from tap import PATIENCE, Missing, note, until

HERE = pathlib.Path(__file__).resolve().parent
PAGE = pathlib.Path(ROOT, 'docs/how-to/frameworks.md').read_text()
QUIET = {'LANGSMITH_TRACING': 'false', 'OTEL_SDK_DISABLED': 'true', 'FASTMCP_CHECK_FOR_UPDATES': 'off', 'DO_NOT_TRACK': '1'}


def run_in(bed, *command, check=True, **env):
    """Runs a command in the page's folder, with little of this environment. Returns its output."""
    if socket.if_nameindex() != [(1, 'lo')] and len(pathlib.Path('/proc/net/route').read_text().splitlines()) > 1:
        raise Missing('needs a network namespace of its own')
    path = f'{pathlib.Path(PROGRAM).resolve().parent}:{os.environ["PATH"]}'
    done = subprocess.run(command, cwd=bed.folder, env={'PATH': path, 'HOME': str(bed.folder), **QUIET, **env},
                          capture_output=True, text=True, timeout=4 * PATIENCE)
    assert done.returncode == 0 or not check, done.stderr[-4000:]
    return done.stdout


def scripted(bed, environment, *arguments, **env):
    return run_in(bed, outside('frameworks') / environment / 'bin/python', HERE / 'scripted.py', *arguments, **env)


def node(bed, *arguments, **env):
    node_modules('agents')
    return run_in(bed, 'node', *arguments, **env)


def listening(bed):
    return WebDoor(bed.file, '--home', bed.home(), token=str(bed.folder / 'token'))


@contextlib.contextmanager
def one_task_done(bed):
    """Another door sees that a task was posted, taken and done meanwhile, and nothing else."""
    with Door(bed.file) as judge:
        before = judge.tool('read', surface='board:traces', limit=1)['next']
        try:
            yield
        finally:
            run('agent', 'stop', bed.folder / 'scout')
        traces = until(lambda: (t := [i['untrusted'] for i in judge.tool('read', surface='board:traces', after=before)['items']])[2] and t,
                       'three traces')
    assert [t['event'] for t in traces] == ['Posted', 'Claimed', 'Done'] and traces[2]['body'] == '4', traces


def page(bed):
    """the page names the versions that are pinned"""
    for name, text in re.findall(r'^```\w+ file=(\S+)\n(.*?)^```$', PAGE, re.S | re.M):
        bed.write(name, text)
    ask('agent', 'new', 'scout', '-o', bed.folder / 'scout')
    (bed.folder / 'society').symlink_to(bed.up.dir)
    (bed.folder / 'node_modules').symlink_to(pathlib.Path(ROOT, 'build-deps/npm/agents/node_modules'))
    pins = ''.join(f.read_text() for f in (*pathlib.Path(ROOT, 'test/outside/frameworks').glob('*.txt'),
                                           pathlib.Path(ROOT, 'test/npm/agents/package.json')))
    for version in re.findall(r'\d+\.\d+\.\d+', PAGE):
        assert re.search(rf'[="]{re.escape(version)}\b', pins), version


def langgraph(bed):
    """LangGraph, with a new process for each call"""
    with one_task_done(bed):
        scripted(bed, 'langgraph', 'langgraph')


def openai(bed):
    """the OpenAI Agents SDK, whose strict schemas make a model give every argument"""
    with one_task_done(bed):
        scripted(bed, 'sdk', 'openai')


def pydantic_ai(bed):
    """PydanticAI"""
    with one_task_done(bed):
        scripted(bed, 'sdk', 'pydantic_ai')


def python_sdk(bed):
    """MCP's SDK for Python"""
    with one_task_done(bed):
        scripted(bed, 'sdk', 'mcp')


def typescript_sdk(bed):
    """MCP's SDK for TypeScript"""
    with one_task_done(bed):
        node(bed, 'with_mcp.mjs')


def fetch(bed):
    """fetch"""
    with listening(bed) as door, one_task_done(bed):
        node(bed, '-e', f'import("./with_fetch.mjs").then(m => m.work("{door.url}", process.env.DOOR_TOKEN))', DOOR_TOKEN=door.token)


def a2a(bed):
    """A2A's SDK for Python sends, gets, lists and cancels"""
    outside('frameworks')
    with listening(bed) as door, example('guest.py', bed.file, bed.home()):
        assert scripted(bed, 'sdk', 'a2a', door.url, DOOR_TOKEN=door.token) == '3 words\n'


@contextlib.contextmanager
def with_token(door):
    """The URL of a proxy that adds the token, which the suite cannot send, and changes nothing else."""
    class Proxy(http.server.BaseHTTPRequestHandler):
        def forward(self):
            with contextlib.closing(http.client.HTTPConnection(door.url.removeprefix('http://'))) as onward, \
                    contextlib.suppress(OSError, http.client.IncompleteRead):  # a stream ends with the door
                onward.request(self.command, self.path, self.rfile.read(int(self.headers['Content-Length'] or 0)),
                               {**self.headers, 'Authorization': f'Bearer {door.token}'})
                answer = onward.getresponse()
                self.send_response_only(answer.status)
                for name, value in answer.getheaders():
                    if name.lower() not in ('transfer-encoding', 'connection'):
                        self.send_header(name, value)
                self.end_headers()
                while part := answer.read1():
                    self.wfile.write(part)

        do_GET = do_POST = do_DELETE = forward

    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
        yield f'http://127.0.0.1:{proxy.server_port}/mcp'
        proxy.shutdown()


def conformance(bed):
    """MCP's conformance suite: each check passes, but for those that conformance.toml says do not apply"""
    suite = node_modules('mcp') / '@modelcontextprotocol/conformance/dist/index.js'
    excused = [glob for group in tomllib.loads((HERE / 'conformance.toml').read_text())['excused'] for glob in group['checks']]
    failed = {}
    with listening(bed) as door, with_token(door) as url:
        for version, passes in ('2025-11-25', 39), ('2026-07-28', 105):
            node(bed, suite, 'server', '--url', url, '--requirements', version, '--output-dir', version, check=False)
            counts = collections.Counter()
            for file in (bed.folder / version).glob('*/checks.json'):
                scenario = re.fullmatch(r'server-(.*)-\d{4}-\d\d-\d\dT.*', file.parent.name)[1]
                for check in json.loads(file.read_text()):
                    counts[check['status']] += 1
                    if check['status'] in ('FAILURE', 'WARNING'):
                        failed[f'{scenario}:{check["id"]}'] = check.get('errorMessage')
            note(f'{version}: {dict(counts)}')
            assert counts['SUCCESS'] >= passes
    unexcused = {name: why for name, why in failed.items() if not any(fnmatch.fnmatch(name, glob) for glob in excused)}
    assert not unexcused, unexcused
    assert [glob for glob in excused if not fnmatch.filter(failed, glob)] == []


play_in_society(page, langgraph, openai, pydantic_ai, python_sdk, typescript_sdk, fetch, a2a, conformance)
