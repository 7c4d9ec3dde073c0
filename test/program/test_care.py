#!/usr/bin/env python3
"""No command replaces a secret, or lets others' control characters reach the terminal; none hides what it leaves open.

  test_care.py PROGRAM
"""
import contextlib
import http.client
import json
import os
import urllib.parse
from pathlib import Path
from unittest import mock

import frame
from frame import ROOT, facts, refused, on_terminal, run, until, write
from program import Up

TRICK = 'see \x1b[2J\x9b31m \u202egnp.exe \U000e0041 caf\xe9'
SHOWN = 'see \\u001b[2J\\u009b31m \\u202egnp.exe \\udb40\\udc41 caf\xe9'


@contextlib.contextmanager
def up(folder, file, *options):
    """Yields its directory and its events."""
    with Up(folder, file, options, 'up') as running:
        yield Path(running.dir), running.events


def files_in(folder):
    return {path: path.read_bytes() for path in Path(folder).rglob('*') if path.is_file()}


def new_spares_secrets(folder):
    """`new` refuses a folder that has any one of its secrets, and leaves it as it was"""
    for number, command in enumerate((['lattice', 'new', 'demo', '--only', 'zipnet,unseal'], ['broker', 'new', 'demo'],
                                      ['bridge', 'new'], ['bridge', 'new', '--shuffle'])):
        first = Path(folder, str(number))
        assert run(*command, '-o', first)[0] == 0
        secrets = [path.relative_to(first) for path in first.glob('seats/*') if path.stat().st_mode & 0o077 == 0]
        assert secrets
        for name in secrets:
            again = Path(folder, f'{number}-{name.name}')
            (again / 'seats').mkdir(parents=True)
            write(again, name, 'mine', 0o600)
            if command[0] == 'bridge':  # its settings and its secret come first, and are used again
                for path in first.glob('*'):
                    if path.name.startswith('bridge.s'):
                        write(again, path.name, path.read_bytes(), 0o600)
            before = files_in(again)
            refused(1, f'{name} exists', *command, '-o', again)
            assert files_in(again) == before, (command, name)


def outputs_spare_secrets(folder):
    """-o replaces an earlier output, but no kind of secret"""
    board = f'{ROOT}/organisms/board/example.toml'
    run('key', 'new', f'{folder}/peer.key')
    run('broker', 'seat', 'mint', '-o', f'{folder}/mint.seat')
    write(folder, 'share', 'mosaik-share-v1 none 00 00 00\n', 0o600)
    write(folder, 'account', '0x' + 'ab' * 32 + '\n', 0o600)
    write(folder, 'coupon', bytes(range(32)), 0o600)
    write(folder, 'login.json', '{"private_key": "-----BEGIN PRIVATE KEY-----"}', 0o600)
    write(folder, 'keystore.json', '{"crypto": {"kdf": {}, "cipher": {}}}', 0o600)
    secrets = files_in(folder)
    assert len(secrets) == 7
    with up(folder, board) as (directory, _):
        show = ['board', 'show', directory, '--task', facts('board', 'post', directory, '--body', 'work')['task'], '-o']
        for path, content in secrets.items():
            status, _, lines = run(*show, path)
            assert status == 2 and 'never overwritten' in lines[-1] and path.read_bytes() == content, path
        assert run(*show, write(folder, 'result', 'of the last time', 0o600))[0] == 0
        assert Path(folder, 'result').read_text() == 'work'


def texts(folder):
    """controls are escaped in facts, JSON and errors; `get` is exact unless it prints to a terminal"""
    file = write(folder, 'notes.toml', 'schema_version = 1\nkind = "organism"\nname = "notes"\n'
                                       '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
    long = '\u202e\u20ac' * 9000  # some character lies across the end of each buffer
    with up(folder, file) as (directory, _):
        assert run('put', directory, 'a', TRICK, 'b', long)[0] == 0
        assert run('get', directory, 'a')[1] == TRICK + '\n'
        assert on_terminal('get', directory, 'a') == SHOWN + '\r\n'
        assert SHOWN.lower() in run('get', directory, 'a', '--json')[1].lower()
        out = run('get', directory, 'b', '--json')[1]
        assert '\u202e' not in out and json.loads(out)['value'] == long
    refused(2, SHOWN, TRICK)


def board(folder):
    """a body that is no text is named by its size; a board is no collection; `up` names what has no acl"""
    with up(folder, f'{ROOT}/organisms/board/example.toml') as (directory, events):
        name, = next(e for e in events if e['event'] == 'ready')['without_acl']
        task = facts('board', 'post', directory, '--file', write(folder, 'task', 'r\xe9sum\xe9'.encode('cp1252')))['task']
        assert run('board', 'show', directory, '--task', task)[2] == ['body: 6 bytes, not UTF-8; use -o FILE']
        for command in (['write', directory, name, 'map', 'tasks', 'clear'], ['lease', 'grant', directory, name, '5'],
                        ['txn', directory, name, '--then', 'map', 'tasks', 'clear']):
            refused(2, 'is no collection', 'collection', *command)


def tilde(folder):
    """~/ is expanded in paths, and not in texts"""
    with mock.patch.dict(os.environ, HOME=folder):
        peer = facts('key', 'new', '~/a.key')
        assert facts('key', 'show', f'{folder}/a.key')['peer'] == peer['peer']
        assert run('agent', 'new', 'scout', '-o', '~/scout')[0] == 0 and Path(folder, 'scout/agent.toml').exists()
        assert facts('id', '~/a.key') != facts('id', f'{folder}/a.key')
        with up(folder, f'{ROOT}/organisms/board/example.toml'):
            task = facts('board', 'post', '~/up', '--body', '~/text', '--key=~/a.key')['task']
            assert facts('board', 'show', '~/up', '--task', task, '-o', '~/out')['body'] == '~/text'
            assert Path(folder, 'out').read_text() == '~/text'
            refused(2, '~ was not expanded', 'mcp', '~/up', '--home', '~nobody/scout')
        refused(2, '~ is expanded only', 'key', 'show', '~nobody/a.key')


def hosts(folder):
    """a node on loopback refuses a stranger's Host, but not to probes, scrapes and proxies"""
    def status(path, host, **fields):
        with contextlib.closing(http.client.HTTPConnection(address, timeout=120)) as connection:
            connection.request('GET', path, headers={'Host': host, **{k.replace('_', '-'): v for k, v in fields.items()}})
            return connection.getresponse().status

    with up(folder, f'{ROOT}/organisms/board/example.toml', '--http') as (_, events):
        address = urllib.parse.urlsplit(next(e['http'] for e in events if 'http' in e)).netloc
        for path in '/status', '/society.json':
            for host in address, 'LOCALHOST:1', '[::1]:80', '10.0.0.1:9464', 'tunnel', 'host.docker.internal':
                assert status(path, host) == 200, host
            for host in 'rebound.example', 'localhost.example:80', '127.0.0.1.example', 'example.':
                assert status(path, host) == 403, host
        for path in '/livez', '/metrics', '/':
            assert status(path, 'node.example') == 200
        assert status('/status', 'node.example', X_Forwarded_For='10.0.0.2') == 200
        assert status('/status', 'node.example', Via='1.1 proxy', Accept_Language='en') == 200
        assert status('/status', 'rebound.example', X_Forwarded_For='10.0.0.2', Accept_Language='en') == 403


def prices(folder):
    """a replaced price file is counted from line 1, and a last line without a newline is reported"""
    def logged(text):
        return any(text in path.read_text() for path in directory.glob('*/*log') if path.is_file())

    file = write(folder, 'prices', '{"pair": "EUR/USD", "price": "1.1"}\n' * 20 + 'bad\n')
    with mock.patch.dict(os.environ, HOME=folder), up(folder, f'{ROOT}/organisms/price-feed/example.toml', '--source',
                                                      'price-feed.example=file:~/prices') as (directory, _):
        until(lambda: logged('line 21 skipped'), 'the first file')
        os.replace(write(folder, 'next', '{"pair": "EUR/USD", "price": "1.2"}\nbad\n{"pair": "EUR/USD", "price": "1.3"}'), file)
        until(lambda: logged('line 2 skipped'), 'the second file')
        until(lambda: logged('has no newline'), 'a word about its last line')


if __name__ == '__main__':
    frame.main(new_spares_secrets, outputs_spare_secrets, texts, board, tilde, hosts, prices)
