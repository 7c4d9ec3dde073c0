#!/usr/bin/env python3
"""A bridge from `new` to `retire`, with one metal host.

  live_bridge.py PROGRAM
"""
import json
import os
import re
import socket

from bridge_bed import GATEWAY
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


def names(m):
    """a workload knows `localhost`, and its image is fetched through a resolver that it can reach"""
    assert m.rental.shell('for name in localhost grant; do ping -c1 $name >/dev/null && echo $name; done').split() == ['localhost', 'grant']
    m.hosts[0].run('echo nameserver 127.0.0.53 >/run/stub; mount --bind /run/stub /etc/resolv.conf')
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.bind((GATEWAY, 53))
        resolver.settimeout(PATIENCE)
        rental = m.rent()
        shell = rental.start('cat /etc/resolv.conf; kill 1', '--from', 'http://store.example')
        assert b'store' in resolver.recv(512)
    assert f'nameserver {GATEWAY}' in shell.communicate(timeout=PATIENCE)[0]
    rental.closed('process 1')


def checks(m):
    """`coalition-run check` names a firewall that drops, a resolver on loopback and a missing controller"""
    def check(script):
        return m.hosts[0].run(f"unshare --net --mount sh -ec 'echo 1 >/proc/sys/net/ipv4/ip_forward; {script}; "
                              f"{m.runner} check 2>&1 || true; ip -brief link | grep -v ^lo || true'")

    drop = 'nft "add table ip filter; add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }"'
    assert check('true') == 'ready\n' and 'FORWARD' in check(drop)
    accept = [f'nft add rule ip filter FORWARD {side} \\"coa*\\" accept' for side in ('iifname', 'oifname')]
    assert 'FORWARD' in check(f'{drop}; {accept[0]}') and check('; '.join([drop, *accept])) == 'ready\n'
    assert 'resolve no names' in check('mount --bind /run/stub /run/systemd/resolve/resolv.conf')
    assert 'no memory cgroup' in check('mount -t tmpfs none /sys/fs/cgroup; echo cpu pids >/sys/fs/cgroup/cgroup.controllers')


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
    assert m.get('/', 'POST').status == 405 and m.get('/', 'HEAD').status == m.get('/').status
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
                        (good.replace('"50.00"', '50'), '"50.00" for dollars'),
                        (good.replace('"0.02"', '2'), '"0.000002"'),
                        (good.replace('"home"', '"away"'), 'region = "away"')):
        path.write_text(text)
        status, _, said = run('bridge', 'sweep', m.node)
        assert status == 2 and words in said, said
    path.write_text(good.replace(f'key = "{m.folder}/', 'key = "~/'))
    assert '~/' in path.read_text() and m.start('bridge', 'sweep', m.node, env={**os.environ, 'HOME': str(m.folder)}).wait(PATIENCE) == 0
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


main(sells, restarts, dashboard, files, names, checks, retires)
