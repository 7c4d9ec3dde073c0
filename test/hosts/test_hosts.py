#!/usr/bin/env python3
"""docs/how-to/servers.md as four owners type it, and the unit as docs/how-to/install.md describes it. Speaks TAP.

Each owner can log in only to its own hosts, and gets only the files that the text says are sent.
"""
import re
import shutil
import subprocess
from pathlib import Path

from hosts_bed import ROOT, play_on_hosts
from installation import prefix
from run_page import blocks
from tap import Missing, until

LOGINS = {'north': ['a.example'], 'south': ['b.example'], 'east': ['c.example'], 'west': ['d.example', 'e.example']}
HOSTS = [name for names in LOGINS.values() for name in names]
FOUNDING, UPGRADE, ROTATION, JOINING = re.split('## (?:Upgrade|Rotate|Replace a host)\n',
                                                (ROOT / 'docs/how-to/servers.md').read_text())
SENDS = re.compile(r'^(\w+) sends (.*?) to the others', re.M)
HEALTHY = 'coalition committee harbour.toml --wait'


def owners(word):
    return list(LOGINS) if word == 'each' else [word]


def follow(hosts, text):
    sent = SENDS.search(text)
    for block in blocks(text[:sent.start()] if sent else text):
        for owner in owners(block.options['on']):
            hosts[owner].type(block)
    if not sent:
        return
    for sender in owners(sent[1].lower()):
        files = [hosts[sender].home / name for name in re.findall('`(.*?)`', sent[2].replace('$ME', sender))]
        for other in LOGINS.keys() - {sender}:
            subprocess.run(['cp', '-r', *files, hosts[other].home], check=True)
    follow(hosts, text[sent.end():])


def node_pid(host):
    return (host.folder / 'run/coalition.pid').read_text()


def founding(hosts):
    """four owners found a coalition on four hosts, and use it"""
    for owner, names in LOGINS.items():
        hosts[owner].env.update(LOGINS=' '.join(names), ME=owner, HOST=names[0])
        for name in (owner, *names):
            hosts[name].install()
    follow(hosts, FOUNDING)


def refusals(hosts):
    """a stranger's read is no refusal, and its write is one"""
    north = hosts['north']
    assert 'refused (' not in north.run('coalition get berths.toml 7; coalition status berths.toml')
    north.run('coalition put berths.toml 7 Gull', status=1)
    north.run('coalition status berths.toml', 'refused (1): clause 0 PeerList')


def confined(hosts):
    """the unit is enabled, runs as its own user, founds only once, and serves HTTP on loopback alone"""
    a = hosts['a.example']
    assert Path('/proc', node_pid(a)).stat().st_uid == int(a.run('id -u coalition')) != 0
    assert a.run('find /var/lib/coalition ! -user coalition') == ''
    a.run('systemctl is-enabled coalition; stat -c %a /var/lib/coalition/node.key', 'enabled\n600')
    a.eventually('test ! -e /var/lib/coalition/state/found-once; curl -fsS http://127.0.0.1:9464/readyz', 'ready')
    hosts['north'].run('curl -fsS http://a.example:9464/livez', 'Connection refused', status=1)
    a.run('install -m 600 harbour.toml /etc/coalition/own.toml; coalition host configure /etc/coalition/own.toml',
          'own.toml: Permission denied', status=2)


def killed(hosts):
    """the unit restarts a node that was killed, which gets its lost data back"""
    b = hosts['b.example']
    before = node_pid(b)
    b.run(f'kill -STOP {before}; rm -r /var/lib/coalition/state; kill -KILL {before}')
    until(lambda: node_pid(b) != before, 'the restart')
    hosts['north'].run(HEALTHY)


def parted(hosts):
    """with West's host cut off the map takes writes, and the upgrade's check fails"""
    away = [hosts[name].index for name in LOGINS['west']]
    hosts.wire.part(away, [h.index for h in hosts.values() if h.index not in away])
    hosts['south'].eventually('coalition put berths.toml 8 Petrel --key south.key')
    hosts['north'].run(HEALTHY + ' --timeout 5', status=3)
    hosts.wire.tell('clear')


def upgrade(hosts):
    """the upgrade restarts South's host"""
    before = [node_pid(hosts[name]) for name in LOGINS['south']]
    follow(hosts, UPGRADE)
    assert not any(Path('/proc', pid).exists() for pid in before)
    hosts['north'].eventually('coalition get berths.toml 8', 'Petrel')


def rotation(hosts):
    """the owners rotate the coalition, and every host has the last copy"""
    follow(hosts, ROTATION)
    for name in HOSTS[:4]:
        hosts[name].run('grep Complete /var/lib/coalition/releases/june/release.json')


def joining(hosts):
    """a new host replaces another by three owners' signatures, with OPTIONS in /etc/default/coalition"""
    follow(hosts, JOINING)


def removal(hosts):
    """removing the package stops and disables the node, and keeps its key and data"""
    for name in HOSTS:
        # The script also clears Python's caches, which are not this host's own.
        hosts[name].run('mount -n -t tmpfs tmpfs /usr/lib/python3; prerm remove')
    hosts['a.example'].run('cd /var/lib/coalition; ls -d node.key state/log; systemctl is-active coalition || '
                           'systemctl is-enabled coalition', 'inactive\ndisabled', status=3)


def other_prefix(hosts):
    """with another prefix the unit starts after the steps of install.md, and not without them"""
    if not shutil.which('systemd-sysusers'):
        raise Missing('needs systemd-sysusers')
    host = hosts['bare.example']
    host.env['PREFIX'] = '/opt/coalition'
    steps = re.search(r'For another prefix:\n\n((?:    .*\n)+)', (ROOT / 'docs/how-to/install.md').read_text())[1]
    host.run(f'cp -a {prefix()} $PREFIX; sed -i s,/usr/local,$PREFIX, $PREFIX/lib/systemd/system/coalition.service')
    host.run('systemctl start coalition', 'not found', status=1)
    host.run(steps.splitlines()[-1] + '; systemctl start coalition', 'the user coalition does not exist', status=1)
    host.run(steps)
    host.run('''PATH=$PREFIX/bin:$PATH
                sed "1a committee = ['$(coalition host init bare.example)']" $PREFIX/share/coalition/examples/map.toml >/etc/map.toml
                coalition host configure /etc/map.toml --found
                systemctl enable --now coalition
                coalition committee /etc/map.toml --wait
                systemctl stop coalition''', 'every member votes')


play_on_hosts([*LOGINS, *HOSTS, 'bare.example'],
              [founding, refusals, confined, killed, parted, upgrade, rotation, joining, removal, other_prefix])
