#!/usr/bin/env python3
"""Three owners on three hosts, 80 ms apart and one behind NAT. Each has only the installed wheel, and each agent only MCP.

  MK_WIRE=WIRE live_story.py COALITION

Speaks TAP.
"""
import contextlib
import json
import os
import pathlib
import random
import sys
import tempfile
import time

import wheel_bed
from door_bed import Child, door_pid, plain_names
from tap import PATIENCE, note, play, until
from wan import Wan


class Client(Child):
    """Starts the entry that `agent join` printed, and speaks MCP as it was before 2026."""

    def __init__(self, command, env):
        super().__init__(*command, env=env)
        self.ask('initialize', protocolVersion='2025-11-25', capabilities={}, clientInfo={'name': 'test', 'version': '1'})
        self.send(method='notifications/initialized')

    def send(self, **message):
        self.process.stdin.write(json.dumps({'jsonrpc': '2.0', **message}).encode() + b'\n')
        self.process.stdin.flush()

    def ask(self, method, **params):
        self.send(id=1, method=method, params=params)
        while 'id' not in (message := json.loads(self.line())):
            pass
        return message['result']


class Agent:
    """A careless one starts a process for each call, kills it afterwards, and sends "" for each optional argument."""

    def __init__(self, owners, name, entry):
        self.home, self.careless, self.client = owners.wan.dir / name / name, owners.careless, None
        self.command, self.env = owners.wan.command(name, entry['command'], *entry['args']), owners.env
        self.news, self.words = [], iter(range(1000))
        owners.stack.callback(self.leave)
        self.schemas = {t['name']: t['inputSchema'] for t in self.rpc('tools/list')['tools']}

    def rpc(self, method, **params):
        self.client = self.client or Client(self.command, self.env)
        try:
            return self.client.ask(method, **params)
        finally:
            if self.careless:
                self.close()

    def close(self):
        if self.client:
            self.client.kill()
        self.client = None

    def leave(self):
        """As when the laptop is shut: neither client nor door runs."""
        self.close()
        if pid := door_pid(self.home):
            os.kill(pid, 9)
            until(lambda: not door_pid(self.home), 'the door to end')

    def value(self, tool, **arguments):
        """As the errors advise, it calls again, with the same `once`, while the door starts or a slow machine is late."""
        schema = self.schemas['coalition_' + tool]
        if self.careless:
            arguments = dict.fromkeys(schema['properties'], '') | arguments
        elif 'once' in schema['properties']:
            arguments['once'] = f'act {next(self.words)}'

        def answered():
            value = plain_names(self.rpc('tools/call', name='coalition_' + tool, arguments=arguments)['structuredContent'])
            return value.get('error', {}).get('code') not in ('starting', 'unreachable', 'unknown') and [value]
        return until(answered, tool)[0]

    def do(self, tool, **arguments):
        value = self.value(tool, **arguments)
        assert 'error' not in value, (tool, value)
        return value

    def hears(self, kind, **fields):
        def heard():
            found = [n for n in self.news if n['news'] == kind and fields.items() <= n.items()]
            if not found:
                self.news += self.do('wait', wait_s=3)['items']
            return found
        return until(heard, f'news of the kind {kind}')[0]


class Owners:
    def __init__(self, stack, careless):
        self.stack, self.careless = stack, careless
        self.wan = stack.enter_context(Wan(os.environ['MK_WIRE'], 'alice bob gateway', rtt_ms=80, offload=True))
        self.wan.behind('gateway', 'carol')
        if not installed:
            installed.append(wheel_bed.installed(top))
        self.env = {k: v for k, v in wheel_bed.environment(installed[0]).items() if not k.lower().endswith('_proxy')}
        for name in 'alice', 'bob', 'carol':
            (self.wan.dir / name).mkdir()

    def command(self, owner, *words):
        return ['env', '-i', '-C', self.wan.dir / owner, f'PATH={self.env["PATH"]}', 'coalition', *words]

    def types(self, owner, *words):
        ran = self.wan.run(owner, *self.command(owner, *words))
        assert ran.status == 0, (words, ran)
        return ran.out

    def join(self, name, *words):
        printed = self.types(name, 'agent', 'join', *words)
        line, = (line for line in printed.splitlines() if line.startswith('{"mcpServers"'))
        entry = json.loads(line)['mcpServers']['coalition']
        assert entry['command'].startswith(top), entry
        return Agent(self, name, entry)

    def invite(self, name):
        self.types('alice', 'society', 'invite', 'team', '--name', name)
        (self.wan.dir / 'alice' / f'{name}.invite').rename(self.wan.dir / name / 'invitation')
        return self.join(name, 'invitation', '--yes', '--timeout', PATIENCE)


def story(owners):
    began = time.monotonic()
    owners.types('alice', 'society', 'new', 'team', '--at', owners.wan.ip['alice'])
    owners.wan.start('alice', *owners.command('alice', 'host', 'start', '--unsupervised', 'team'))
    alice = owners.join('alice', 'team', '--name', 'alice', '--timeout', PATIENCE)
    bob, carol = owners.invite('bob'), owners.invite('carol')

    parser = alice.do('post_task', text='Write the parser', review=True)['task']
    tests = alice.do('post_task', text='Test the parser', after=[parser])['task']
    manual = alice.do('post_task', text='Document it', after=[parser, tests])['task']
    assert bob.do('take_task')['task'] == parser
    note(f'{time.monotonic() - began:.1f} s from `society new` to the first claim')
    counts = carol.do('tasks')['counts']
    assert (counts['held'], counts['blocked']) == (1, 2) and not carol.value('take_task').get('task'), counts

    bob.do('hold', names=['src/**'])
    assert carol.value('hold', names=['./src/parse.c'])['error']['held_by'] == 'bob'

    content = random.randbytes(5_000_000)
    (bob.home / 'outbox').mkdir(exist_ok=True)
    (bob.home / 'outbox/parser.tar').write_bytes(content)
    artifact = bob.do('attach', path='parser.tar')['artifact']
    bob.do('finish_task', task=parser, result='A first try', attachments=[artifact])
    alice.hears('submitted', task=parser)
    assert artifact in json.dumps(alice.do('tasks', task=parser))
    assert pathlib.Path(alice.do('fetch', artifact=artifact)['path']).read_bytes() == content

    alice.do('review_task', task=parser, verdict='redo', text='It drops the last line')
    bob.hears('redo', task=parser)
    assert 'It drops the last line' in json.dumps(bob.do('take_task', task=parser))
    bob.do('finish_task', task=parser, result='It keeps the last line', attachments=[artifact])
    bob.do('hold', names=['src/**'], minutes=0)
    alice.do('review_task', task=parser, verdict='accept')

    carol.leave()
    bob.do('say', to='carol', text='The tests are yours', attachments=[artifact], public=True)
    bob.leave()
    letter = carol.hears('mail', **{'from': 'bob'})
    assert 'The tests are yours' in json.dumps(letter['untrusted']) and letter['attachments'] == [artifact]
    assert pathlib.Path(carol.do('fetch', artifact=artifact)['path']).read_bytes() == content
    assert carol.do('take_task')['task'] == tests
    carol.do('hold', names=['./src/parse.c'])
    carol.do('finish_task', task=tests, result='Twelve cases pass')

    owners.types('alice', 'society', 'remove', 'team', 'carol')
    for tool, arguments in ('take_task', {}), ('tasks', {}), ('say', {'text': 'Still here', 'to': 'bob'}):
        assert 'carol was removed' in (said := json.dumps(carol.value(tool, **arguments))), (tool, said)
    assert bob.do('take_task')['task'] == manual
    bob.do('finish_task', task=manual, result='See README')
    assert [(t['task'], t['state']) for t in alice.do('tasks', state='all')['items']] == [
        (manual, 'done'), (tests, 'done'), (parser, 'done')]


def lasting_clients():
    """two guests are invited; three dependent tasks, a hold, 5 MB, a rejection, mail to an absent agent, a removal"""
    with contextlib.ExitStack() as stack:
        story(Owners(stack, careless=False))


def careless_clients():
    """the same with a new process for each call, and "" for each optional argument"""
    with contextlib.ExitStack() as stack:
        story(Owners(stack, careless=True))


installed = []
with tempfile.TemporaryDirectory(prefix='coalition-live-') as top:
    sys.exit(1 if play([lasting_clients, careless_clients]) else 0)
