#!/usr/bin/env python3
"""No command replaces a secret, or lets others' control characters reach the terminal; none hides what it leaves open.

  test_care.py PROGRAM
"""
import contextlib
import http.client
import json
import os
import shutil
import tempfile
import tomllib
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


def found_in_the_open(file, key):
    """What a host with that key says when it founds the file at an address that others reach; None if it agrees."""
    with tempfile.TemporaryDirectory() as home:
        shutil.copy(key, f'{home}/node.key')
        status, _, said = run('host', 'configure', file, '--dir', home, '--listen', '0.0.0.0:7700', '--found')
    return ' '.join(said) if status else None


def stated(path):
    return tomllib.loads(Path(path).read_text())


def new_states_choices(folder):
    """the files of each `new` can be founded beyond loopback, or are refused until their owners choose"""
    with contextlib.chdir(folder):
        member, reader = 'seats/member-1.key', facts('key', 'new', 'reader.key')['peer']
        chain = '--chain', 1, '--rpc', 'http://127.0.0.1:1', '--settlement', '0x' + '11' * 20, '--proposer', '0x' + '22' * 20
        for name, options in ('unchosen', ()), ('open', ('--pool-readers', 'all')), ('closed', ('--pool-readers', reader)):
            facts('lattice', 'new', name, *chain, *options, '-o', name)
            facts('lattice', 'check', f'{name}/lattice.toml')
            said = found_in_the_open(f'{name}/lattice.toml', f'{name}/{member}')
            assert said is None if options else 'unseal: anybody could read' in said, said
        access = {o: stated(f'closed/{o}.toml').get('public') for o in ('zipnet', 'offer', 'unseal', 'atelier', 'relay', 'tally')}
        assert list(access.values()) == ['write', 'write', None, 'read', 'read', 'read'], access
        assert reader in stated('closed/unseal.toml')['acl'][0]['peers'] and stated('closed/tally.toml')['trust'] == 'majority'

        facts('broker', 'new', 'shop', '--model', 'toy.v1', '-o', 'broker')
        for key in member, 'seats/worker-0.key':
            assert (said := found_in_the_open('broker/coalition.toml', f'broker/{key}')) is None, said

        for name, options, public in ('own', (), 'read'), ('anybody', ('--admit', 'all'), 'write'):
            facts('bridge', 'new', '-o', name, *options)
            with open(f'{name}/coalition.toml', 'a') as file:
                file.write(f'committee = {stated(f"{name}/bridge.toml")["committee"]}\n')
            assert stated(file.name)['compute']['public'] == public
            assert (said := found_in_the_open(file.name, f'{name}/seats/bridge.key')) is None, said

        facts('ledger', 'new', f'{ROOT}/organisms/ledger/example.toml', '-o', 'ledger')
        assert stated('ledger/ledger.toml')['trust'] == 'majority'
        assert 'anybody could read and write' in found_in_the_open('ledger/ledger.toml', f'ledger/{member}')

        for name, options in ('public', ['--public']), ('private', []):
            facts('agent', 'new', name, '-o', name, '--listen', '192.0.2.1:7700', *options)
            assert ({'require': 'readers'} in stated(f'{name}/agent.toml')['acl']) == (name == 'private')
            assert (said := found_in_the_open(f'{name}/agent.toml', f'{name}/peer.key')) is None, said


def new_asks_owners(folder):
    """`new` writes nothing while the owners have a choice to make, and a gateway starts no agent whose file omits one"""
    with contextlib.chdir(folder):
        refused(2, '--hosts needs --pool-readers', 'lattice', 'new', 'mix', '--only', 'zipnet,unseal', '--hosts', 'a.deal', '-o', 'made')
        refused(2, 'expected `all` alone', 'lattice', 'new', 'mix', '--only', 'zipnet,unseal', '--pool-readers', 'bob', '-o', 'made')
        assert not os.path.exists('made')
        refused(2, '`--admit all`', 'bridge', 'new', '-o', 'shop', '--hidden')
        assert not os.path.exists('shop/coalition.toml')

        facts('lattice', 'new', 'dev', '--chain', 1, '--rpc', 'http://127.0.0.1:1', '--settlement', '0x' + '11' * 20, '--proposer', '0x' + '22' * 20, '-o', 'dev')
        run('account', 'new', 'me.account')
        refused(2, '`searcher new --public`', 'searcher', 'new', 'dev/lattice.toml', '--rpc', 'http://127.0.0.1:1', '--account', 'me.account',
                '--wrapped', '0x' + '33' * 20, '--listen', '192.0.2.1:7700', '-o', 'bot')

        peer = facts('agent', 'new', 'ann', '-o', 'ann')['peer']
        write('ann', 'agent.toml', f'committee = ["{peer}@192.0.2.1:7700"]\n' + Path('ann/agent.toml').read_text().replace('\nacl =', '\n# acl ='))
        write('.', 'empty.toml', 'schema_version = 1\ninstance_name = "empty"\n')
        status, _, said = run('agent', 'do', 'ann', 'say', 'hello', '--file', 'empty.toml')
        assert status != 0 and 'anybody could read and write' in ' '.join(said), said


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
    secrets = {path: content for path, content in files_in(folder).items() if path.name != '.gitignore'}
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
    frame.main(new_spares_secrets, new_states_choices, new_asks_owners, outputs_spare_secrets, texts, board, tilde, hosts, prices)
