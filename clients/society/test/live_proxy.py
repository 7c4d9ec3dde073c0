#!/usr/bin/env python3
"""An agent that joined through a proxy, or with a private root certificate, also reaches its society without the shell's variables.

  live_proxy.py PROGRAM
"""
import base64
import contextlib
import json
import os
import select
import socket
import socketserver
import ssl
import subprocess
import threading
from pathlib import Path

import frame
from door_bed import Door
from program import run
from tap import PATIENCE, free_port, until
from team_bed import Host

PASSWORD = 'open-sesame'


def forward(client, port):
    with contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', port)) as host:
        other = {host: client, client: host}
        while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
            other[source].sendall(data)


class Tunnel(socketserver.StreamRequestHandler):
    """HTTP CONNECT with a password. Every name leads to the society's port on loopback."""
    rbufsize = 0

    def handle(self):
        head = b''.join(iter(lambda: self.rfile.readline().strip(), b''))
        if base64.b64encode(f'bob:{self.server.password}'.encode()) not in head:
            self.wfile.write(b'HTTP/1.1 407 Proxy Authentication Required\r\n\r\n')
            return
        self.wfile.write(b'HTTP/1.1 200 OK\r\n\r\n')
        forward(self.request, self.server.target)


class Https(socketserver.BaseRequestHandler):
    """Terminates TLS in front of the host. live_reach.py does that with nginx."""

    def handle(self):
        with contextlib.suppress(OSError), self.server.context.wrap_socket(self.request, server_side=True) as client:
            forward(client, self.server.target)


def remembered(folder):
    """the printed entry works and has no password; an error names the host, the proxy and its answer"""
    proxy = socketserver.ThreadingTCPServer(('127.0.0.1', 0), Tunnel)
    proxy.daemon_threads, proxy.password, proxy.target = True, PASSWORD, free_port()
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    at, via, home = f'society.invalid:{proxy.target}', f'127.0.0.1:{proxy.server_address[1]}', f'{folder}/bob'
    frame.facts('society', 'new', 'team', '--at', at, '--listen', f'127.0.0.1:{proxy.target}', cwd=folder)
    frame.facts('society', 'invite', 'team', '--name', 'bob', cwd=folder)
    with Host(Path(folder, 'team')) as host:
        host.says('ready')
        joined = run('agent', 'join', '--no-offline', 'bob.invite', '--yes', '--timeout', PATIENCE, cwd=folder,
                     env={**os.environ, 'HTTPS_PROXY': f'http://bob:{PASSWORD}@{via}'})
        assert joined.status == 0 and PASSWORD not in joined.out + joined.err, joined
        with Door(None, '--home', home) as bob:
            bob.tool('post_task', text='Write the parser')
        proxy.password = 'changed'
        with Door(None, '--home', home, timeout=1) as bob:
            for call in ('tasks', {}), ('post_task', {'text': 'Test it'}), ('read', {'surface': 'memory:notes'}):
                said = until(lambda: f'proxy {via}' in (text := json.dumps(bob.call(*call))) and text, f'the reason of {call}')
                assert at in said and '407' in said and PASSWORD not in said, said
    stored, = [path for path in Path(folder).rglob('*') if path.is_file() and PASSWORD.encode() in path.read_bytes()]
    assert stored.name == 'proxy.json' and stored.stat().st_mode & 0o777 == 0o600
    stored.write_text(stored.read_text()[:-5])
    broken = run('agent', 'do', home, 'tasks')
    assert broken.status != 0 and 'proxy.json' in broken.err and PASSWORD not in broken.err, broken


def private_root(folder):
    """an agent, its helper and a host remember the certificate; without it they connect to nothing, and doctor says why"""
    def does(*words, **variables):
        ran = run(*words, '--timeout', PATIENCE, cwd=folder, env=os.environ | variables)
        assert ran.status == 0, ran

    root = Path(folder, 'my roots/ca.pem')
    root.parent.mkdir()
    for words in 'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout ../key -out ca.pem', 'rehash .':
        subprocess.run(['openssl', *words.split()], cwd=root.parent, check=True, capture_output=True)
    web = socketserver.ThreadingTCPServer(('127.0.0.1', 0), Https)
    web.daemon_threads, web.target, web.context = True, free_port(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    web.context.load_cert_chain(root, f'{folder}/key')
    threading.Thread(target=web.serve_forever, daemon=True).start()
    frame.facts('society', 'new', 'team', '--at', f'wss://127.0.0.1:{web.server_address[1]}/team', '--listen', f'127.0.0.1:{web.target}', cwd=folder)
    with Host(Path(folder, 'team')) as host:
        host.says('ready')
        does('society', 'invite', 'team', '--name', 'bob')
        until(lambda: 'set SSL_CERT_FILE' in run('agent', 'join', 'bob.invite', '--yes', '--timeout', 1, cwd=folder).err, 'the advice')
        does('agent', 'join', 'bob.invite', '--yes', SSL_CERT_FILE='my roots/ca.pem')
        does('agent', 'join', '--no-offline', 'bob', '--name', 'helper')
        for name in 'bob', 'helper':
            with Door(None, '--home', f'{folder}/{name}') as agent:
                agent.tool('post_task', text='Write the parser')
        does('doctor', 'bob')
        root.rename(root.with_suffix('.moved'))
        advice = 'ca.pem is missing', 'certificate is refused', 'to bob/certificates.json'
        until(lambda: all(map(run('doctor', 'bob', '--timeout', 1, cwd=folder).out.count, advice)), 'the diagnosis')
        root.with_suffix('.moved').rename(root)
        frame.facts('society', 'add-host', 'team', '--name', 'erin', cwd=folder)
        does('society', 'host', 'erin.invite', '--at', f'127.0.0.1:{free_port()}', '-o', 'erin', '--yes', SSL_CERT_DIR='none::my roots')
        until(lambda: frame.facts('society', 'members', 'erin', cwd=folder)['members'][0]['answers'], "the founder's answer")
        with Host(Path(folder, 'erin')) as second:
            second.says('ready:')
    Path(folder, 'bob/certificates.json').write_text('{"roots": ["ca.pem"]}')
    assert 'certificates.json: expected' in run('agent', 'do', 'bob', 'tasks', cwd=folder).err


if __name__ == '__main__':
    for variable in [name for name in os.environ if name.lower().endswith('_proxy') or name.startswith('SSL_CERT_')]:
        del os.environ[variable]
    frame.main(remembered, private_root)
