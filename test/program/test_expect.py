#!/usr/bin/env python3
"""Every command that reads a handshake as a client takes its pin.

  test_expect.py PROGRAM

A command's row is the example in its help, unless ROWS has one. No host runs, since a pin is checked before anything is sent.
Speaks TAP.
"""
import json
import os
import re
import shlex
import shutil
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import coalition
import frame
import program
from frame import ROOT, facts

REFUSED = 'does not have the expected pin'
KEYLESS = 'ask the operator for the pin, which `coalition handshake` prints'
GATEWAY = {'mcp', 'gateway', 'agent run', 'agent page', 'check trial'}  # these exit with 1

# The commands that connect, and take no pin.
EXEMPT = {
    'its operator names a file of its own': ['up', 'deploy', 'rotate', 'upgrade', 'retire', 'bridge sweep', 'bridge retire',
                                             'searcher promote'],
    'it gives or gets a ticket, which each host checks against its own file': ['tickets request', 'tickets issue', 'tickets list', 'tickets revoke', 'tickets show'],
    'it uses the file in an agent directory': ['artifact put', 'artifact get', 'artifact rm'],
    'it reads no handshake': ['stream publish', 'check card'],
    "it pins a society's fingerprint, which covers the founder": ['agent join', 'agent follow', 'society host'],
}

# @ is the handshake.
ROWS = {
    'mcp': '@',
    'gateway': '@ --listen 127.0.0.1:0',
    'agent run': 'home --file @',
    'agent page': 'home --file @',
    'check proof': 'a.proof --trust @',
    'check trial': 'a/b#1 --file @',
    'seal': 'me.key --signer @ --to image -o sealed',
    'seal open': 'me.key --signer @ --signer-key 00',
    'seal derive': '--signer @ --signer-key 00 --label node',
    'signer carry': '@ signer.json --key me.key',
    'chronicle seal': '@ site.json --key me.key',
}


def pages(*words):
    page = facts('help', *words)
    for child in page['commands']:
        yield from pages(*words, *child['name'].split())
    if words and (not page['commands'] or words == ('seal',)):
        yield ' '.join(words), page


def options(page):
    return {row['name'].split()[0] for row in page['options'] + page['connection_options']}


class Bed:
    """A coalition with a signer, and that signer alone. Its hosts' addresses are sockets that never answer."""

    def __init__(self, folder):
        os.chdir(folder)
        self.sockets = [socket.create_server(('127.0.0.1', 0), backlog=1024) for _ in range(3)]
        self.addresses = [f'127.0.0.1:{s.getsockname()[1]}' for s in self.sockets]
        self.operator, self.stranger, *self.hosts = (coalition.peer_of(coalition.new_key()) for _ in range(5))
        self.contacts = [f'{host}@{address}' for host, address in zip(self.hosts, self.addresses)]
        common = '--admit', 'all', '--operator', self.operator, '--hosts', *self.contacts
        self.must('key', 'new', 'me.key')
        self.must('account', 'new', 'me.account')
        self.must('agent', 'new', 'home', '-o', 'home')
        self.must('compose', 'organism', 'keys', f'{ROOT}/organisms/signer/example.toml', *common, '-o', 'signer.toml')
        self.must('compose', 'coalition', 'shop', 'keys=signer.toml', '-m', 'atlas', '-m', 'chronicle', *common, '-o', 'site.toml')
        self.facts = {name: self.publish(name, name) for name in ('signer', 'site')}
        for what, old in ('hosts', self.hosts[0]), ('operator', self.operator):
            os.mkdir(what)
            for name in self.facts:
                Path(what, f'{name}.toml').write_text(Path(f'{name}.toml').read_text().replace(old, self.stranger))
                self.publish(f'{what}/{name}', f'{name}-{what}')

    def publish(self, file, name):
        self.must('handshake', f'{file}.toml', '-o', name)
        shutil.copy(f'{name}/handshake.json', f'{name}.json')
        return json.loads(Path(f'{name}.json').read_text())

    @staticmethod
    def must(*words):
        ran = program.run(*words)
        assert ran.status == 0, (words, ran.err)

    def row(self, name, page):
        if name in ROWS:
            return [*name.split(), *ROWS[name].split()]
        line = page['examples'][0]
        for old, new in ((r'\$(ID|PEER|VALUE|PROOF)\b', self.stranger), (r'\$ADDRESS', '0x' + '11' * 20), (r'\$TX', '00'), (r'\$LEASE', '1'),
                         (r'\$RPC', f'http://{self.addresses[0]}'), (r'\S+\.key\b', 'me.key'), (r'(--listen) \S+', r'\1 127.0.0.1:0')):
            line = re.sub(old, new, line)
        words = shlex.split(line, comments=True)[1:]
        words[len(name.split())] = '@'
        return words


def line(words, file, pin):
    words = [file if word == '@' else word for word in words]
    end = words.index('--') if '--' in words else len(words)
    return [*words[:end], '--expect', pin, *words[end:]]


def test_every_client_command(folder):
    """swapped hosts or a swapped operator are refused under the pin, and the fingerprint is refused as a pin"""
    bed, exempt = Bed(folder), {name for names in EXEMPT.values() for name in names}
    clients = {name: page for name, page in pages() if options(page) & {'--ticket', '--expect'} and name not in exempt}
    assert len(clients) > 100, sorted(clients)

    def check(name):
        if '--expect' not in options(clients[name]):
            return f'{name}: it connects, but has no --expect and is not in EXEMPT'
        file = 'signer' if name.startswith('signer ') else 'site'
        words, own = bed.row(name, clients[name]), bed.facts[file]
        for path, pin, why in ((f'{file}-hosts.json', own['pin'], REFUSED), (f'{file}-operator.json', own['pin'], REFUSED),
                               (f'{file}.json', own.get('coalition_id') or own['organism_id'], KEYLESS)):
            ran = program.run(*line(words, path, pin))
            if (ran.status, ran.out) != (1 if name in GATEWAY else 2, '') or why not in ran.err or own['pin'] in ran.err:
                return f'{words}: {ran}'
        return None

    with ThreadPoolExecutor(2) as pool:
        wrong = [*filter(None, pool.map(check, sorted(clients.keys() - GATEWAY))), *filter(None, map(check, sorted(GATEWAY)))]
    program.run('agent', 'stop', 'home')
    assert not wrong, '\n'.join(wrong)


def test_the_right_pin_is_silent(folder):
    """the pin and the trust fingerprint pass"""
    own = Bed(folder).facts['site']
    for pin in own['pin'], facts('trust', 'export', 'site.json')['fingerprint']:
        ran = program.run('atlas', 'list', 'site.json', '--timeout', '100ms', '--expect', pin)
        assert ran.status == 3 and 'pin' not in ran.err.split(), ran
    for words in ('bind', 'site.json', 'signer.json'), ('signer', 'request', 'signer.json', 'site.json', '--text', 'x'):
        assert 'pins one file' in program.run(*words, '--expect', own['pin']).err
    assert program.run('help', '--check', 'market', 'bid', 'f', '--lot', 'x', '--e', '1:1', '--key', 'k').status == 0


def test_a_running_gateway_refuses(folder):
    """a shared gateway that runs already refuses the fingerprint too"""
    own = Bed(folder).facts['site']
    try:
        for pin, status in ('pin', 0), ('coalition_id', 1):
            ran = program.run('mcp', 'site.json', '--home', 'home', '--expect', own[pin])
            assert (ran.status, KEYLESS in ran.err) == (status, status != 0), ran
    finally:
        program.run('agent', 'stop', 'home')


def test_a_signers_own_file_is_covered(folder):
    """a coalition's entry with the right hosts does not vouch for a signer's file with others"""
    bed = Bed(folder)
    own = bed.facts['site']
    signer, = (f for f in own['files'] if 'neutral-content' in f['text'])
    entry, = (f for f in own['files'] if '[[organism]]' in f['text'])
    committee = json.dumps(bed.contacts)
    entry['text'] = entry['text'].replace('[[organism]]\n', f'[[organism]]\ncommittee = {committee}\n')
    honest = signer['text']
    for old in bed.hosts[0], bed.operator:
        signer['text'] = honest.replace(old, bed.stranger)
        Path('forged.json').write_text(json.dumps(own))
        ran = program.run('signer', 'keys', 'forged.json', '--expect', own['pin'], '--timeout', '100ms')
        assert ran.status == 2 and 'does not cover the committee in the config of keys' in ran.err, ran


def test_python_refuses(folder):
    """Python refuses a forged handshake under the pin, and the fingerprint as a pin"""
    own = Bed(folder).facts['site']
    with coalition.Agent() as agent:
        agent.bind_file('site.json', 'keys', expect=own['pin'])
        for file, pin, why in ('site-hosts.json', 'pin', REFUSED), ('site.json', 'coalition_id', KEYLESS):
            try:
                agent.bind_file(file, 'keys', expect=own[pin])
            except coalition.MosaikError as e:
                assert why in str(e), e
            else:
                raise AssertionError(f'{file} was accepted under its {pin}')


if __name__ == '__main__':
    frame.main(test_every_client_command, test_the_right_pin_is_silent, test_a_running_gateway_refuses,
               test_a_signers_own_file_is_covered, test_python_refuses)
