#!/usr/bin/env python3
"""The door over HTTP: tokens, cards, A2A, and stock clients. Numbers are cases of spec/agents.md.

  live_http.py PROGRAM
"""
import base64
import http.server
import json
import pathlib
import re
import subprocess
import threading
import time

from door_bed import EXAMPLES, PERSON, WebDoor, example, play_in_society
from live_bed import PROGRAM, ask, checked, run
from stock import node_env
from tap import PATIENCE, until

import coalition

CARD = '/.well-known/agent-card.json'


def web(bed, *options):
    return WebDoor(bed.file, *options, token=str(bed.folder / 'token'))


def cards(bed):
    """a card holds at its door alone, and for a peer that Atlas names (25, 26)"""
    class Copy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n' + served.encode())

    with web(bed, '--home', bed.insider) as door, http.server.HTTPServer(('127.0.0.1', 0), Copy) as thief:
        assert ask('check', 'card', door.url)['peer'] == bed.member['peer']
        assert 'Atlas does not name' in run('check', 'card', door.url, '--file', bed.file)[2]
        checked('atlas', 'publish', bed.file, '--member', bed.member['stable_id'], '--key', bed.up.key,
                '--hint', bed.member['peer'] + '@127.0.0.1:1')
        until(lambda: run('check', 'card', door.url, '--file', bed.file)[0] == 0, 'Atlas to name the peer')
        threading.Thread(target=thief.serve_forever, args=(0.02,), daemon=True).start()
        card, url = door.open(CARD + '?nonce=00').read().decode(), f'http://127.0.0.1:{thief.server_port}'
        stored = checked('agent', 'card', bed.file, '--home', bed.insider, '--url', url)
        for served, why in (card, 'another address'), (card.replace(door.url, url), 'signature is wrong'), (stored, 'nonce'):
            status, _, err = run('check', 'card', url)
            assert status == 1 and why in err, err
        thief.shutdown()


def admission(bed):
    """a web page, a token of another door, and too much are turned away (18, 19)"""
    with web(bed) as door, WebDoor(bed.file, token=str(bed.folder / 'other')) as other:
        ping = door.request('server/discover')
        for status, name, value in ((200, 'Origin', door.url), (403, 'Origin', 'https://page.example'),
                                    (403, 'Host', 'localhost.page.example'), (400, 'Mcp-Method', 'tools/list'),
                                    (401, 'Authorization', f'Bearer {other.token}'), (413, 'Content-Length', '2000000')):
            assert door.open('/mcp', ping, **{name: value}).status == status, name
        assert door.open('/mcp').status == 405 and (bed.folder / 'token').stat().st_mode & 0o77 == 0
        door.tool('overview')
        assert b'calls_total{tool="overview",code="ok"} 1' in door.open('/metrics').read()


def issuer(bed):
    """a JWT's audience and scope count, and a consent is its caller's alone (16, 19)"""
    key = coalition.new_key()
    public = base64.urlsafe_b64encode(bytes.fromhex(coalition.peer_of(key))).decode().rstrip('=')
    jwk = bed.write('jwk', json.dumps({'kty': 'OKP', 'crv': 'Ed25519', 'x': public}))
    home = bed.home(mandate='may = { say = "confirm 5/h" }')
    with WebDoor(bed.file, '--home', home, '--issuer', jwk, '--auth-server', 'https://id.example') as door, coalition.Agent() as agent:
        def log_in(**claims):
            door.token = coalition.issue_jwt(agent, key, {'aud': door.url, 'exp': int(time.time()) + 3600, **claims})

        log_in(aud='https://other.example', scope='write')
        assert 'oauth-protected-resource' in door.open('/mcp', door.request('ping')).headers['WWW-Authenticate']
        assert b'id.example' in door.open('/.well-known/oauth-protected-resource/mcp').read()
        word = {'once': 'a', 'text': 'b'}
        log_in(scope='read rewrite')
        assert 'say' not in door.tools() and door.call('say', word, meta=PERSON)['error']['code'] == -32602
        assert b'the scope write' in door.open('/v1/any/calls/any', door.request('ping')).read()
        log_in(scope='read write', sub='a')
        allowed = {'requestState': door.call('say', word, meta=PERSON)['result']['requestState'],
                   'inputResponses': {'consent': {'action': 'accept', 'content': {'allow': True}}}}
        log_in(scope='write', sub='b')
        assert door.call('say', word, **allowed)['error']['code'] == -32602
        log_in(scope='write', sub='a')
        assert door.call('say', word, **allowed)['result']['structuredContent']['ref']


def public_keys(*keys):
    points = (base64.urlsafe_b64encode(bytes.fromhex(coalition.peer_of(key))).decode().rstrip('=') for key in keys)
    return json.dumps({'keys': [{'kty': 'OKP', 'crv': 'Ed25519', 'x': x} for x in points]})


def providers(bed):
    """iss and --audience count, providers' scopes are read, and keys rotate in a file and at a URL"""
    old, new, file, iss = coalition.new_key(), coalition.new_key(), bed.folder / 'jwks', 'https://id.example'

    class Keys(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n' + file.read_bytes())

    def status(key, **claims):
        claims = {'iss': iss, 'aud': 'api://a', 'exp': int(time.time()) + 3600, 'scp': 'read', **claims}
        door.token = coalition.issue_jwt(agent, key, {name: value for name, value in claims.items() if value})
        return door.open('/metrics').status

    with http.server.HTTPServer(('127.0.0.1', 0), Keys) as server, coalition.Agent() as agent:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        url = f'http://127.0.0.1:{server.server_port}/keys'
        for source in url, file:
            file.write_text(public_keys(old))
            with WebDoor(bed.file, '--home', bed.home(), '--issuer', source, '--auth-server', iss, '--audience', 'api://a') as door:
                until(lambda: status(old) == 200, 'the keys')
                for wanted, claims in ((200, {'scp': ['x', 'read']}), (200, {'scope': 'api://a/read'}), (403, {'scope': 'api://b/read'}),
                                       (200, {'scp': None, 'roles': ['read']}), (403, {'scp': 'x', 'roles': ['read']}),
                                       (403, {'scp': None, 'roles': ['read'], 'nonce': 'n'}), (401, {'aud': door.url}),
                                       (200, {'iss': iss + '/'}), (401, {'iss': iss + '/b'}), (401 if source == url else 200, {'iss': None})):
                    assert status(old, **claims) == wanted, claims
                file.write_text(public_keys(new))
                until(lambda: status(new) == 200, 'the new key')
                assert status(old) == 401
                if source == file:
                    file.write_text(public_keys())
                    until(lambda: status(new) == 401, 'the withdrawal of all keys')
        file.write_text(json.dumps({'keys': [{'kty': 'oct', 'alg': 'HS256', 'k': 'A' * 43}]}))
        with WebDoor(bed.file, '--issuer', url, '--auth-server', iss) as door:
            until(lambda: b'shared secret' in door.open('/metrics').read(), 'the refusal of a published secret')
        for source, why in (url, 'needs --auth-server'), ('http://keys.invalid', 'https://'):
            assert why in run('mcp', bed.file, '--listen', '127.0.0.1:0', '--issuer', source)[2]
        server.shutdown()


def a2a(bed):
    """a message is one task, whose claim can be extended and whose states A2A shows"""
    with web(bed, '--home', bed.home()) as door:
        def call(method, version='1.0', **params):
            answer = json.load(door.open('/a2a', door.request(method, **params), **{'A2A-Version': version}))
            return answer.get('result') or answer['error']['code']

        def lease():
            return door.tool('read', surface='board:tasks', key=task['id'])['items'][0]['untrusted']['state']

        message = {'messageId': 'm', 'parts': [{'text': 'add'}]}
        task = call('SendMessage', message=message, configuration={'returnImmediately': True})['task']
        assert task['status']['state'] == 'TASK_STATE_SUBMITTED'
        taken = door.tool('take_task', once='t')
        assert call('GetTask', id=task['id'])['status']['state'] == 'TASK_STATE_WORKING'
        end = lease()['Held']['until_ms']
        door.tool('take_task', once='more', task=taken['ref'], minutes=30)
        assert int(lease()['Held']['until_ms']) >= int(end) + 20 * 60_000
        waiting = door.open('/a2a', door.request('SendMessage', message=message))
        assert waiting.read(1) == b' ', 'a proxy must not see silence'
        done = door.tool('finish_task', once='f', task=taken['ref'], result='4')
        assert json.load(waiting)['result']['task']['id'] == task['id']
        artifact, = call('SendMessage', message=message)['task']['artifacts']
        assert (artifact['parts'], artifact['metadata']) == ([{'text': '4'}], {'ref': done['ref']})
        door.fails('stale', 'take_task', once='u', task=taken['ref'])


def stock(bed):
    """the official MCP clients work on both transports; the A2A client gets a result of guest.py"""
    with web(bed, '--home', bed.home()) as door, example('guest.py', bed.file, bed.home()):
        subprocess.run(['node', pathlib.Path(__file__).with_name('stock_clients.js'), door.url, PROGRAM, 'mcp', bed.file,
                        '--home', bed.home(), '--timeout', str(PATIENCE)],
                       env={**node_env('agents'), 'DOOR_TOKEN': door.token}, check=True, timeout=4 * PATIENCE)


def stock_cards(bed):
    """the official A2A SDK verifies each signature of every kind of card, and refuses an altered one"""
    env, found = node_env('agents'), []
    for options in (), ('--home', bed.home(mandate='')), ('--home', home := bed.home()):
        with web(bed, *options) as door:
            key, = json.load(door.open('/.well-known/jwks.json'))['keys']
            found += [(json.load(door.open(CARD + query)), key) for query in ('', '?nonce=' + 'ab' * 16)]
    for notes in '', 'Zürich 東京 😀 "a/b"\t\\ \u2028':
        line = notes and 'notes = ' + json.dumps(notes, ensure_ascii=False)
        text = line.join(re.split(r'(?m)^notes *=.*', (EXAMPLES / 'society.toml').read_text()))
        card = json.loads(checked('agent', 'card', bed.write('notes.toml', text), '--home', home, '--url', door.url))
        assert notes in card['description'], card
        found.append((card, key))
    subprocess.run(['node', pathlib.Path(__file__).with_name('stock_cards.js')], input=json.dumps(found), text=True,
                   env=env, check=True, timeout=PATIENCE)


play_in_society(cards, admission, issuer, providers, a2a, stock, stock_cards)
