#!/usr/bin/env python3
"""An agent that joined through a proxy also reaches its society without the shell's variables.

  live_proxy.py PROGRAM
"""
import base64
import contextlib
import json
import os
import select
import socket
import socketserver
import threading
from pathlib import Path

import frame
from door_bed import Door
from program import run
from tap import PATIENCE, free_port, until
from team_bed import Host

PASSWORD = 'open-sesame'


class Tunnel(socketserver.StreamRequestHandler):
    """HTTP CONNECT with a password. Every name leads to the society's port on loopback."""
    rbufsize = 0

    def handle(self):
        head = b''.join(iter(lambda: self.rfile.readline().strip(), b''))
        if base64.b64encode(f'bob:{self.server.password}'.encode()) not in head:
            self.wfile.write(b'HTTP/1.1 407 Proxy Authentication Required\r\n\r\n')
            return
        with contextlib.suppress(OSError), socket.create_connection(('127.0.0.1', self.server.target)) as host:
            self.wfile.write(b'HTTP/1.1 200 OK\r\n\r\n')
            other = {host: self.request, self.request: host}
            while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                other[source].sendall(data)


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
        joined = run('agent', 'join', 'bob.invite', '--yes', '--timeout', PATIENCE, cwd=folder,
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


if __name__ == '__main__':
    for variable in [name for name in os.environ if name.lower().endswith('_proxy')]:
        del os.environ[variable]
    frame.main(remembered)
