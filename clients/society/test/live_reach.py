#!/usr/bin/env python3
"""Owners behind NAT share societies through a relay and through nginx, and follow a host that moves. Speaks TAP.

  MK_WIRE=WIRE live_reach.py COALITION
"""
import json
import os
import re
import socket
import sys
from pathlib import Path

from program import PROGRAM
from tap import PATIENCE, Missing, play, skip_all, until
from wan import Wan, need

PAGE = Path(__file__).resolve().parents[3] / 'docs/how-to/society-network.md'
UPGRADE = (b'GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n'
           b'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n')


class World(Wan):
    """An agent's directory is named OWNER.SOCIETY, and each owner has a machine."""

    def __init__(self):
        super().__init__(os.environ['MK_WIRE'], 'web left right office', rtt_ms=10)
        self.env = {'SSL_CERT_FILE': str(self.dir / 'host.example.pem')}
        self.node, self.proxies = {}, {}

    def tries(self, host, *words, **env):
        return self.run(host, PROGRAM, *words, env=self.env | self.proxies.get(host, {}) | env)

    def does(self, host, *words):
        ran = self.tries(host, *words)
        assert ran.status == 0, (words, ran)
        return ran.out

    def says(self, text, host, *words, **env):
        def fails():
            ran = self.tries(host, *words, **env)
            if ran.status == 0 or text not in ran.out + ran.err:
                raise LookupError(ran)
            return True
        until(fails, text)

    def serve(self, host, folder):
        (self.dir / f'{host}.log').touch()
        before = self.log(host).count('ready:')
        self.node[folder] = self.start(host, PROGRAM, 'host', 'start', '--unsupervised', folder, env=self.env)
        until(lambda: self.log(host).count('ready:') > before, f'the host in {folder}')

    def relay(self, folder, *options):
        process = self.start('web', PROGRAM, 'relay', folder, *options, piped=True)
        process.stdout.readline()
        return process.stdout.readline().split()[1]

    def invite(self, host, society, owner):
        self.does(host, 'society', 'invite', society, '--name', owner, '-o', f'{owner}.{society}.invite')
        return owner, 'agent', 'join', '--no-offline', f'{owner}.{society}.invite', '--yes', '-o', f'{owner}.{society}'

    def do(self, agent, *words):
        return self.does(agent.split('.')[0], 'agent', 'do', agent, *words, '--json')

    def reads(self, agent, text):
        until(lambda: text in self.tries(agent.split('.')[0], 'agent', 'do', agent, 'tasks').out, f'{agent} to read {text}')

    def collaborate(self, poster, worker):
        self.do(poster, 'post_task', '--text', 'Write the parser')
        self.reads(worker, 'Write the parser')
        assert 'Write the parser' in self.do(worker, 'take_task')

    def address(self, host, folder, *options):
        return json.loads(self.does(host, 'society', 'address', folder, *options, '--json'))

    def knows(self, folder):
        return (self.dir / folder / 'coalition.toml').read_text()

    def learns(self, agent, text):
        """A gateway renews when it starts, and then only once a minute."""
        self.tries(agent.split('.')[0], 'agent', 'stop', agent)
        self.tries(agent.split('.')[0], 'agent', 'do', agent, 'tasks')
        return text in self.knows(agent)

    def connect(self, host, address):
        with self.inside(host):
            return socket.create_connection(address, PATIENCE)


def relayed(w):
    """owners behind two NATs work through a relay, once it allows their host"""
    w.via = w.relay('relay', '--at', w.ip['web'] + ':7800')
    allow = re.search('--allow ([0-9a-f]{64})', w.does('alice', 'society', 'new', 'home', '--via', w.via))
    w.serve('alice', 'home')
    w.does('alice', 'agent', 'join', '--no-offline', 'home', '--name', 'alice', '-o', 'alice.home')
    join = w.invite('alice', 'home', 'bob')
    w.says(allow[0], *join, '--timeout', 2)
    w.does('web', 'relay', '--allow', allow[1])
    w.does(*join)
    w.collaborate('alice.home', 'bob.home')
    assert 'uses a relay, answers' in w.does('bob', 'doctor', 'bob.home')


def second_host(w):
    """a second host behind NAT joins through the relay, which stays in the files"""
    w.does('alice', 'society', 'add-host', 'home', '--name', 'second')
    w.does('bob', 'society', 'host', 'second.invite', '--via', w.via, '--yes', '-o', 'second')
    peer = w.address('bob', 'second')['peer']
    w.does('web', 'relay', '--allow', peer)
    w.serve('bob', 'second')
    until(lambda: peer in w.knows('home'), 'the second host in the files')
    assert w.via in w.knows('home')
    w.address('bob', 'second', '--at', w.ip['right'], '--listen', '127.0.0.1')
    until(lambda: f'{peer}@{w.ip["right"]}:7700' in w.knows('home'), "the second host's address")


def nginx(w):
    """two societies share nginx's port 443, also for an agent behind a CONNECT proxy"""
    need('nginx', 'openssl')
    assert w.run('web', 'openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=test', '-addext',
                 f'subjectAltName=IP:{w.ip["web"]}', '-keyout', 'host.example.key', '-out', 'host.example.pem').status == 0
    server = re.search('```nginx\n(.*?)}\n```', PAGE.read_text(), re.S)[1].replace('/etc/ssl', str(w.dir))
    temporary = ''.join(f'{kind}_temp_path {w.dir}/tmp;' for kind in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
    (w.dir / 'nginx.conf').write_text(f'''daemon off; master_process off; pid nginx.pid; events {{}}
        http {{ access_log access.log; {temporary} {server}
            location = /relay {{ proxy_pass http://127.0.0.1:7801; proxy_read_timeout 20s; }}
            location = /silent {{ proxy_pass http://127.0.0.1:7802; proxy_read_timeout 25s; }} }} }}''')
    w.start('web', 'nginx', '-p', w.dir, '-c', 'nginx.conf', '-e', 'stderr')
    w.does('web', 'society', 'new', 'team', '--at', f'wss://{w.ip["web"]}/team')
    w.does('web', 'society', 'new', 'club', '--at', f'https://{w.ip["web"]}/club', '--listen', '127.0.0.1:7701')
    for society, guest in ('team', 'bob'), ('club', 'clerk'):
        w.serve('web', society)
        for owner in 'alice', guest:
            w.does(*w.invite('web', society, owner))
        w.collaborate(f'alice.{society}', f'{guest}.{society}')
    assert f'{w.ip["web"]}:443' in w.proxied
    large = w.dir / 'bob.team/outbox/large'
    large.parent.mkdir(exist_ok=True)
    large.write_bytes(os.urandom(3 << 20))
    w.do('bob.team', 'attach', '--path', large, '--public')


def diagnosis(w):
    """an unknown certificate is refused, and doctor names the web server's faults"""
    need('nginx')
    w.says('certificate is refused', *w.invite('web', 'team', 'clerk'), '--timeout', 2, SSL_CERT_FILE='/dev/null')
    assert '/team answers\n' in w.does('bob', 'doctor', 'bob.team')
    w.node['club'].terminate()
    w.says('answered 502', 'clerk', 'doctor', 'clerk.club', '--timeout', 2)


def browsers(w):
    """a web page gets no WebSocket"""
    for more, answer in (b'', b's3pPLMBiTxaQ9kYGzzhZRbK+xOo='), (b'Origin: https://a.example\r\n', b' 403 '):
        with w.connect('alice', ('127.0.0.1', 7700)) as s:
            s.sendall(UPGRADE + more + b'\r\n')
            assert answer in s.recv(1000)


def another_relay(w):
    """members follow to a relay behind nginx, and an idle link outlasts nginx's timeout"""
    need('nginx')
    peer = w.address('alice', 'home')['peer']
    via = w.relay('relay2', '--at', f'wss://{w.ip["web"]}/relay', '--listen', '127.0.0.1:7801', '--allow', peer)
    with w.inside('web'), socket.create_server(('127.0.0.1', 7802)):
        assert w.address('alice', 'home', '--via', via)['via'] == [via]
        # nginx logs a request when it ends, so one that times out later is the clock.
        w.run('web', sys.executable, '-c', f'import urllib.request as r; r.urlopen("https://{w.ip["web"]}/silent")', env=w.env)
    assert '/silent' in w.log('access') and 'timed out' in w.log('web')
    assert not re.search('timed out.*GET /relay', w.log('web'))
    until(lambda: w.learns('bob.home', via), "the new relay in bob's files")
    for host in peer, w.address('bob', 'second')['peer']:
        w.does('web', 'relay', '--deny', host)
    w.does(*w.invite('alice', 'home', 'clerk'))
    w.reads('clerk.home', 'Write the parser')


def moved(w):
    """the only host moves, and a running gateway follows its signed line"""
    w.does('left', 'society', 'new', 'trip', '--at', w.ip['left'])
    w.serve('left', 'trip')
    w.does(*w.invite('left', 'trip', 'bob'))
    w.does('bob', 'agent', 'run', 'bob.trip', '--background')
    w.do('bob.trip', 'post_task', '--text', 'Before')
    w.node['trip'].terminate()
    w.node['trip'].wait()
    line = w.address('office', 'trip', '--at', w.ip['office'] + ':7900')['line']
    w.serve('office', 'trip')
    follow = 'bob', 'society', 'address', 'bob.trip', '--follow'
    w.says('whole line', *follow, line[:-9])
    w.says('another society', *follow, w.address('alice', 'home')['line'])
    w.sh('office', f'cd {w.dir}; cp -a trip forged; cp home/node.key forged')
    w.says('not from a host', *follow, w.address('office', 'forged')['line'])
    w.does(*follow, line)
    w.does(*w.invite('office', 'trip', 'alice'))
    w.do('alice.trip', 'post_task', '--text', 'After')
    w.reads('bob.trip', 'After')
    until(lambda: w.ip['left'] + ':' not in w.knows('trip'), 'the old address to go')
    w.says('nobody could reach', 'office', 'society', 'address', 'trip', '--at', 'none')


def majority(w):
    """with three voters, a member learns the founder's new address from the hosts' common files"""
    for host in 'left', 'web':
        w.does('office', 'society', 'add-host', 'trip', '--name', host)
        w.does(host, 'society', 'host', f'{host}.invite', '--at', w.ip[host] + ':7900', '--yes', '-o', f'trip-{host}')
        w.serve(host, f'trip-{host}')
    until(lambda: json.loads(w.does('office', 'society', 'members', 'trip', '--json'))['trust'] == 'majority', 'majority trust')
    until(lambda: w.learns('bob.trip', w.ip['web'] + ':7900'), 'bob to know the third host')
    w.node['trip'].terminate()
    w.node['trip'].wait()
    w.address('right', 'trip', '--at', w.ip['right'] + ':7900')
    w.serve('right', 'trip')
    until(lambda: w.learns('bob.trip', w.ip['right'] + ':7900'), 'bob to follow')
    until(lambda: w.knows('trip') == w.knows('trip-left') == w.knows('trip-web'), 'equal files')


def names(w):
    """a name is sent as SNI, and its host listens on both families"""
    with w.inside('right'), socket.create_server(('127.0.0.1', 7950)) as listener:
        listener.settimeout(PATIENCE)
        w.start('right', PROGRAM, 'status', '--node', w.via[:65] + 'localhost:7950')
        with listener.accept()[0] as s:
            assert b'\0\x09localhost' in s.recv(4096)
    w.does('right', 'society', 'new', 'dual', '--at', 'host.example')
    w.serve('right', 'dual')
    w.connect('right', ('127.0.0.1', 7700)).close()
    if '::1' not in w.run('right', 'ip', 'address').out:
        raise Missing('this kernel has no IPv6')
    w.connect('right', ('::1', 7700)).close()


def main():
    cases = [relayed, second_host, nginx, diagnosis, browsers, another_relay, moved, majority, names]
    try:
        with World() as w:
            w.behind('left', 'alice')
            w.behind('right', 'bob')
            w.behind('office', 'clerk', nat=False)
            w.proxies['clerk'] = w.proxy('office')
            try:
                sys.exit(1 if play(cases, w) else 0)
            finally:
                for agent in w.dir.glob('*/agent.toml'):
                    w.tries(agent.parent.stem, 'agent', 'stop', agent.parent)
    except Missing as e:
        skip_all(cases, e)


main()
