#!/usr/bin/env python3
"""A rule refuses with the runtime's own messages, and every client reports a rule's refusal (docs/reference/errors.md).

  live_refusals.py PROGRAM C_CLIENT MODULE some|all [CLIENT...]

test/rust/test_refusals.py has Rust's part.
"""
import asyncio
import contextlib
import itertools
import json
import os
import pickle
import shutil
import subprocess
import sys
from pathlib import Path

import coalition
import coalition.aio
from door_bed import Door
from hosts_bed import must
from program import ROOT, run
from refusal_bed import CALLS, TRUSTS, check, committees, compiled_client, line_client
from stock import node_modules
from tap import PATIENCE, Missing, play

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway

C_CLIENT, CLIENT_MODULE = map(os.path.abspath, sys.argv[2:4])
EVERYTHING = sys.argv[4] == 'all'
WAIT = '--timeout', str(int(PATIENCE))
SCRIPT = """import {createInterface} from 'node:readline';
import {connect} from './npm/node.js';
const client = await connect({handshake: process.argv[2], timeoutMs: 60000});
for await (const line of createInterface({input: process.stdin})) {
  const [name, why] = JSON.parse(line);
  const {code, cause, applied, words, message, retry} = await client.call('shop', name, {why}).catch((error) => error);
  console.log(JSON.stringify({status: code, cause, applied, words, message, retry: Boolean(retry)}));
}
client.close();
"""
keys = itertools.count()


def report_of(error):
    copy = pickle.loads(pickle.dumps(error))
    assert (type(copy), str(copy), vars(copy)) == (type(error), str(error), vars(error))
    return {'status': type(error).__name__, 'message': str(error), **vars(error)}


def new_agent(name, site):
    must('agent', 'new', name, '-o', name)
    Path(name, 'mandate.toml').write_text(run('call', site, 'shop', '--mandate', '100000/h', '--allow-commands').out, encoding='utf-8')
    return name


def c():
    """C"""
    check(lambda site: compiled_client(C_CLIENT, site), '-11', EVERYTHING)


def command_line():
    """the command line"""
    def client(site):
        def call(name, why):
            ran = run('call', site, 'shop', name, json.dumps({'why': why}), '--json=errors', *WAIT)
            return {'status': ran.status, 'stderr': ran.err, **json.loads(ran.out)['error']}
        return contextlib.nullcontext(call)
    check(client, 1, EVERYTHING, share=1 if EVERYTHING else len(TRUSTS) * len(CALLS))


def http():
    """HTTP, also when an idempotency key repeats the outcome"""
    @contextlib.contextmanager
    def client(site):
        def call(name, why):
            request = f'/v1/shop/calls/{name}', json.dumps({'why': why}).encode(), {'Idempotency-Key': f'k{next(keys)}'}
            first, repeat = [{'status': gateway.ask(*request)[0], **gateway.error} for _ in range(2)]
            assert first == repeat
            return first
        with Gateway(site, '--dir', new_agent(f'http-{site}', site), *WAIT) as gateway:
            yield call
    check(client, 422, EVERYTHING)


def mcp():
    """MCP"""
    @contextlib.contextmanager
    def client(site):
        def call(name, why):
            error = door.value('call', role='shop', name=name, arguments=json.dumps({'why': why}), once=f'k{next(keys)}')['error']
            assert 'words' not in error, error  # a model gets the rule's text under `untrusted` only
            return {'status': error['code'], 'words': error.pop('untrusted'), **error}
        with Door(site, '--home', new_agent(f'mcp-{site}', site)) as door:
            yield call
    check(client, 'refused', EVERYTHING)


def python():
    """Python"""
    @contextlib.contextmanager
    def client(site):
        def call(name, why):
            try:
                return {'answer': bond.call(name, why=why, timeout=PATIENCE)}
            except coalition.MosaikError as error:
                return report_of(error)
        with coalition.Agent() as agent:
            bond = agent.bind_file(site, 'shop')
            yield call
    check(client, 'Refused', EVERYTHING)


def python_asyncio():
    """Python with asyncio"""
    @contextlib.contextmanager
    def client(site):
        def call(name, why):
            try:
                return {'answer': runner.run(agent.call('shop', name, why=why))}
            except coalition.MosaikError as error:
                return report_of(error)
        with asyncio.Runner() as runner:
            agent = runner.run(coalition.aio.Agent(site, timeout=PATIENCE).__aenter__())
            try:
                yield call
            finally:
                runner.run(agent.__aexit__(None, None, None))
    check(client, 'Refused', EVERYTHING)


def javascript():
    """JavaScript"""
    modules = node_modules('web')
    built = subprocess.run([Path(ROOT, 'tools/client-wasm'), '--if-installed', CLIENT_MODULE], capture_output=True, text=True, check=False)
    if built.returncode == 77:
        raise Missing(built.stdout + built.stderr)
    assert built.returncode == 0, built
    shutil.copytree(Path(ROOT, 'npm'), 'npm')
    shutil.copy(Path(CLIENT_MODULE, 'client.wasm'), 'npm')
    Path('node_modules').symlink_to(modules)
    Path('try.mjs').write_text(SCRIPT, encoding='utf-8')
    check(lambda site: line_client(['node', 'try.mjs', site], lambda *request: json.dumps(request), json.loads), 'refused', EVERYTHING)


CLIENTS = c, command_line, http, mcp, python, python_asyncio, javascript
with committees():
    failed = play([case for case in CLIENTS if case.__name__ in sys.argv[5:] or not sys.argv[5:]])
sys.exit(1 if failed else 0)
