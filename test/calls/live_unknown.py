#!/usr/bin/env python3
"""Every client tells a refused command from one that may have been applied (docs/reference/calls.md).

The writers' tickets expire while the host runs a slow command, and their other commands wait behind it.

  live_unknown.py PROGRAM MODULE
"""
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import coalition
from door_bed import Door
from hosts_bed import ask, must
from program import ROOT, Up, run
from stock import node_modules
from tap import PATIENCE, Missing, play, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway

CLIENT_MODULE = os.path.abspath(os.environ.get('CLIENT_MODULE', sys.argv[2]))
OWN = '--program', 'slow.py'
WAIT = '--timeout', str(int(PATIENCE))
LIFE_S = 15
RULES = '''import time
from coalition.organism import Map, Organism, command, u64


class Slow(Organism):
    done: Map[str, u64]

    @command
    def work(self, name: str, until_s: u64) -> None:
        time.sleep(max(0, until_s - time.time()))
        self.done[name] = self.done.get(name, 0) + 1


Slow.main()
'''
SCRIPT = '''import {readFileSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {connect} from './npm/node.js';
const client = await connect({handshake: 'site', key: readFileSync('js.key', 'utf8'), tickets: [readFileSync('js.ticket')], timeoutMs: 60000});
for await (const line of createInterface({input: process.stdin}))
  console.log(await client.call('slow', 'work', JSON.parse(line)).then(() => 'done', (error) => error.code));
client.close();
'''
running = contextlib.ExitStack()
callers = {}
ends = []


def ticket(name, key):
    must('tickets', 'request', 'run', '--key', key, '--aud', ask('stable-id', 'slow')['stable_id'], '--seconds', LIFE_S, '-o', f'{name}.ticket', *WAIT)
    ends.append(ask('tickets', 'show', f'{name}.ticket')['claims']['exp'])
    return f'{name}.ticket'


def new_key(name):
    must('key', 'new', f'{name}.key')
    return f'{name}.key'


def command_line():
    options = '--key', new_key('cli'), '--ticket', ticket('cli', 'cli.key'), '--json', *WAIT
    return lambda arguments: {0: 'done', 1: 'refused', 3: 'unknown'}[run('call', 'site', 'slow', 'work', json.dumps(arguments), *options).status]


def python():
    key = new_key('python')
    agent = running.enter_context(coalition.Agent(key=coalition.read_key(key), tickets=[Path(ticket('python', key)).read_bytes()]))
    bond = agent.bind_file('site', 'slow')

    def call(arguments):
        try:
            bond.call('work', arguments, timeout=PATIENCE)
        except coalition.Refused:
            return 'refused'
        except (coalition.TimedOut, coalition.OutcomeUnknown):
            return 'unknown'
        return 'done'
    return call


def http():
    gateway = running.enter_context(Gateway('site', '--key', new_key('http'), '--ticket', ticket('http', 'http.key'), *WAIT))

    def call(arguments):
        status, answer = gateway.ask('/v1/slow/calls/work', json.dumps(arguments).encode())
        return 'done' if status == 200 else answer
    return call


def mcp():
    must('agent', 'new', 'me', '-o', 'me')
    Path('me/mandate.toml').write_text(run('call', 'site', 'slow', '--mandate', '99/h', '--allow-commands').out, encoding='utf-8')
    door = running.enter_context(Door('site', '--home', 'me', '--ticket', ticket('mcp', 'me/peer.key')))

    def call(arguments):
        value = door.value('call', role='slow', name='work', arguments=json.dumps(arguments), once=arguments['name'])
        return value['error']['code'] if 'error' in value else 'done'
    return call


def javascript():
    ticket('js', new_key('js'))
    node = running.enter_context(subprocess.Popen(['node', 'try.mjs'], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

    def call(arguments):
        print(json.dumps(arguments), file=node.stdin, flush=True)
        code = node.stdout.readline().strip()
        return {'timedout': 'unknown', 'not_admitted': 'refused'}.get(code, code)
    return call


def install_javascript():
    modules = node_modules('web')
    if 'CLIENT_MODULE' not in os.environ:
        built = subprocess.run([Path(ROOT, 'tools/client-wasm'), '--if-installed', CLIENT_MODULE],
                               capture_output=True, text=True, check=False)
        if built.returncode == 77:
            raise Missing(built.stdout + built.stderr)
        assert built.returncode == 0, built
    shutil.copytree(Path(ROOT, 'npm'), 'npm')
    shutil.copy(Path(CLIENT_MODULE, 'client.wasm'), 'npm')
    Path('node_modules').symlink_to(modules)
    Path('try.mjs').write_text(SCRIPT, encoding='utf-8')


def call_all(step, at_s=0, until_s=0):
    def call(name):
        head_start_s = name == 'command_line'  # it has no conversation yet, so the host must not be busy
        until(lambda: time.time() > at_s - head_start_s, 'its turn')
        return callers[name]({'name': f'{step} {name}', 'until_s': until_s})
    with ThreadPoolExecutor(len(callers)) as pool:
        return dict(zip(callers, pool.map(call, callers)))


def start():
    """each client writes with its ticket"""
    install_javascript()
    Path('slow.py').write_text(RULES, encoding='utf-8')
    Path('c.toml').write_text('schema_version = 1\ninstance_name = "c"\n[ticket_issuer]\nname = "t"\nacl = []\n', encoding='utf-8')
    Path('slow.toml').write_text('schema_version = 1\nkind = "organism"\nname = "slow"\ntrust = "all"\n'
                                 f'acl = [{{ require = "issuer", root = "{ask("freeze", "c.toml")["tickets_root"]}" }}]\n'
                                 '[content]\ntype = "slow"\n', encoding='utf-8')
    up = running.enter_context(Up('.', 'c.toml', ('--with', 'slow.toml', *OWN), name='run'))
    must('handshake', Path(up.dir, 'slow.toml'), '-o', 'site', *OWN)
    callers.update({make.__name__: make() for make in (command_line, python, http, mcp, javascript)})
    assert (said := call_all('first')) == dict.fromkeys(callers, 'done'), said


def in_flight():
    """a command that the host had when the ticket expired is not called refused"""
    said = call_all('slow', min(ends) - 3, max(ends) + 1)
    print('#', said)
    for name, outcome in said.items():
        is_applied = run('get', 'site', f'slow {name}', '--map', 'done', *WAIT).status == 0
        assert outcome == 'unknown' or is_applied == (outcome == 'done'), said
    assert 'unknown' in said.values(), said


def afterwards():
    """the next command is refused"""
    assert (said := call_all('late')) == dict.fromkeys(callers, 'refused'), said


with tempfile.TemporaryDirectory(prefix='unknown-') as top, contextlib.chdir(top), running:
    os.environ['XDG_STATE_HOME'] = top
    failed = play([start, in_flight, afterwards], go_on=False)
sys.exit(1 if failed else 0)
