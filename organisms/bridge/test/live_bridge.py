#!/usr/bin/env python3
"""A bridge from `new` to `retire`, with one metal host.

  live_bridge.py PROGRAM
"""
import json
import re

from live_bed import ask, run
from market import main
from service_bed import example
from tap import PATIENCE, until


def sells(m):
    """after `bridge new` and `up` there is a card, and `compute shell` gives root in a sandbox"""
    m.open(m.metal(), card_every='1s')
    m.rental = m.rent()
    card = m.cards()['home']
    assert card['schemes'] == ['bridge.v1'] and card['declared_rates'][0]['core_hour_microusd'] == 20000, card
    assert m.rental.shell('id -u; hostname; echo kept >/file').split() == ['0', 'grant']
    assert 'not its requester' in run('compute', 'shell', *m.rental.options[:3], '--grant', m.rental.grant, '-c', 'true')[2]


def restarts(m):
    """after -9 the machine is taken up again, and another login key gets receipt 2"""
    m.restart()
    assert m.rental.shell('cat /file') == 'kept'
    assert re.findall(r'receipt (\d)', m.rental.log()) == ['1', '2']


def dashboard(m):
    """the page wants its token and its own host, has 16 readers at most, and names nobody"""
    entry = m.get('/?token=' + m.dashboard()[1], Cookie='')
    assert (entry.status, entry.headers['Location']) == (303, '/') and 'HttpOnly; SameSite=Strict' in entry.headers['Set-Cookie']
    assert m.get('/', Cookie=entry.headers['Set-Cookie'].partition(';')[0]).status == 200
    assert m.get('/', Cookie='').status == m.get('/?token=' + '0' * 64, Cookie='').status == 401
    assert m.get('/', Host='other.example').status == m.get('/', **{'Sec-Fetch-Site': 'cross-site'}).status == 403
    assert m.get('/', 'POST').status == 405
    readers = [m.get('/events', **{'Last-Event-ID': str(i)}) for i in range(16)]
    assert {r.status for r in readers} == {200} and {m.get('/events').status for _ in range(984)} == {503}
    assert [readers[1].readline() for _ in range(3)][2] == b'id: 2\n'
    shown = json.dumps(m.state())
    while 'receipt 2' not in shown:
        shown += readers[0].readline().decode()
    assert not re.search(r'[0-9a-f]{16}|192\.0\.2', shown), shown


def files(m):
    """settings without a cap, `deny` or an endpoint, and keys that others may read, end with status 2"""
    path = m.home / 'bridge.settings.toml'
    good = path.read_text()
    for text, words in ((re.sub(r'cap = .*', '', good), '`cap`'), (re.sub(r'deny = .*', '', good), '`deny` has no default'),
                        (good + '[[backend]]\nkind = "aws"\n', '`endpoint` has no default'),
                        (good + '[[backend]]\nkind = "aws"\ntdx = true\n', 'cannot serve `tdx`'),
                        (good.replace('"home"', '"away"'), 'region = "away"')):
        path.write_text(text)
        status, _, said = run('bridge', 'sweep', m.node)
        assert status == 2 and words in said, said
    path.write_text(good)
    for secret in m.home / 'bridge.secret', m.hosts[0].key:
        secret.chmod(0o644)
        status, _, said = run('bridge', 'sweep', m.node)
        assert status == 2 and secret.name in said, said
        secret.chmod(0o600)
    assert run('bridge', 'new', '-o', m.home)[0] == 1
    assert ask('bridge', 'new', '-o', m.folder / 'blank')['stalls'][0]['region'] == 'home'
    joined = example(m.folder, 'atlas')
    ask('bridge', 'new', '-o', m.folder / 'joining', '--join', joined)
    assert re.search(r'module = "(\w+)"', (m.folder / 'joining/bridge.toml').read_text())[1] in run('freeze', joined, '--json')[1]
    assert ask('bridge', 'sweep', m.node) == {'backend': 'metal-1', 'machines': 1, 'ended': 0}


def retires(m):
    """`retire` empties the card, serves the last grant, withdraws the card and commits the marker"""
    retiring = m.start('bridge', 'retire', m.node, '--to', m.home / 'bridge.toml')
    until(lambda: 'offers 0 millicores' in m.log(), 'a card without room')
    assert retiring.poll() is None and m.rental.end()['ram_mib_seconds'] > 0
    said = retiring.communicate(timeout=PATIENCE)[0]
    assert retiring.returncode == 0 and not m.cards(), said
    until(lambda: m.state()['state'] == 'retired', 'the bridge to stop')
    assert m.hosts[0].run(f'{m.runner} list') == ''


main(sells, restarts, dashboard, files, retires)
