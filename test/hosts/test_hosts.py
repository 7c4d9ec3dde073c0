#!/usr/bin/env python3
"""docs/how-to/servers.md as four owners type it, the unit as docs/how-to/install.md describes it, and changes that
the owners sign by hand. Speaks TAP.

Each owner works on a host of its own, and no key leaves its host.
"""
import re
import shutil
import subprocess
from pathlib import Path

from hosts_bed import ROOT, play_on_hosts
from installation import prefix
from run_page import blocks
from tap import Missing, until

FIRST = {'north': 'a.example', 'south': 'b.example', 'east': 'c.example', 'west': 'd.example'}
OWNERS = FIRST | {'new': 'e.example', 'late': 'f.example'}
QUORUM = 'north', 'south', 'east'
INIT, START, JOIN, AGREE, UPGRADE = blocks((ROOT / 'docs/how-to/servers.md').read_text())
NODE = '/var/lib/coalition'
HEALTHY = 'coalition committee site --wait'


def follow(hosts, block):
    """Returns what the last owner saw."""
    return [hosts[OWNERS[owner]].run(block.script, block.prints or '') for owner in block.options['on'].split(',')][-1]


def send(hosts, sender, *names):
    files = [hosts[OWNERS[sender]].home / name for name in names]
    for other in OWNERS.keys() - {sender}:
        subprocess.run(['cp', '-r', *files, hosts[OWNERS[other]].home], check=True)


def publish(hosts):
    hosts['a.example'].run(f'rm -rf site; coalition handshake {NODE} -o site')
    send(hosts, 'north', 'site')


def sign(hosts, command):
    """Three owners sign a command with their hosts' keys. Returns the options that pass their signatures."""
    for owner in QUORUM:
        hosts[OWNERS[owner]].run(f'{command} --message --key {NODE}/node.key >$ME.signed')
        send(hosts, owner, f'{owner}.signed')
    return ' '.join(f'--signature={owner}.signed' for owner in QUORUM)


def agree(hosts, printed):
    for name in OWNERS.values():
        hosts[name].env['HASH'] = re.search('host agree NODE ([0-9a-f]{64})', printed)[1]
    return follow(hosts, AGREE)


def node_pid(host):
    return (host.folder / 'run/coalition.pid').read_text()


def founding(hosts):
    """four owners found a coalition on four hosts, and use it"""
    north, south = hosts['a.example'], hosts['b.example']
    for owner, name in OWNERS.items():
        hosts[name].env.update(ME=owner, HOST=name)
        hosts[name].install()
    follow(hosts, INIT)
    for owner in FIRST:
        send(hosts, owner, f'{owner}.host')
    south.run('''printf 'schema_version = 1\\nkind = "organism"\\nname = "berths"\\n' >map.toml
                 echo 'surface = [{ kind = "map", name = "ships", layout = "u16>str" }]' >>map.toml
                 coalition key new south.key
                 coalition compose organism berths map.toml --key south.key --public --hosts *.host -o berths.toml''')
    send(hosts, 'south', 'berths.toml')
    north.run('''coalition key new north.key
                 coalition compose coalition harbour berths.toml --module atlas --key north.key --hosts *.host -o harbour.toml''')
    send(hosts, 'north', 'harbour.toml')
    follow(hosts, START)
    north.run('coalition committee harbour.toml --wait', 'atlas: epoch 1, every member votes\n3 of 4 sign')
    publish(hosts)
    south.run('coalition put site --map ships 7 Albatross --key south.key')
    north.eventually('coalition get site --map ships 7', 'Albatross')
    north.run('sudo coalition page', 'http://127.0.0.1:9464/#token=')


def refusals(hosts):
    """a stranger's read is no refusal, and its write is one"""
    north = hosts['a.example']
    assert 'refused (' not in north.run('coalition get berths.toml 7; coalition status -v berths.toml')
    north.run('coalition put berths.toml 7 Gull', status=1)
    north.run('coalition status -v berths.toml', 'refused (1): clause 0 Listed')


def confined(hosts):
    """the unit is enabled, runs as its own user, founds only once, and serves HTTP on loopback alone"""
    a = hosts['a.example']
    assert Path('/proc', node_pid(a)).stat().st_uid == int(a.run('id -u coalition')) != 0
    assert a.run(f'find {NODE} ! -user coalition') == ''
    a.run(f'systemctl is-enabled coalition; stat -c %a {NODE}/node.key', 'enabled\n600')
    a.eventually(f'test ! -e {NODE}/state/found-once; curl -fsS http://127.0.0.1:9464/readyz', 'ready')
    hosts['b.example'].run('curl -fsS http://a.example:9464/livez', 'Connection refused', status=1)
    a.run('install -m 600 harbour.toml /etc/coalition/own.toml; coalition host configure /etc/coalition/own.toml',
          'own.toml: Permission denied', status=2)


def killed(hosts):
    """the unit restarts a node that was killed, which gets its lost data back"""
    b = hosts['b.example']
    before = node_pid(b)
    b.run(f'kill -STOP {before}; rm -r {NODE}/state; kill -KILL {before}')
    until(lambda: node_pid(b) != before, 'the restart')
    hosts['a.example'].run(HEALTHY)


def parted(hosts):
    """with West's host cut off the map takes writes, and the upgrade's check fails"""
    away = hosts['d.example'].index
    hosts.wire.part([away], [h.index for h in hosts.values() if h.index != away])
    hosts['b.example'].eventually('coalition put berths.toml 8 Petrel --key south.key')
    hosts['a.example'].run(HEALTHY + ' --timeout 5', status=3)
    hosts.wire.tell('clear')


def upgrade(hosts):
    """the upgrade restarts South's host"""
    before = node_pid(hosts['b.example'])
    follow(hosts, UPGRADE)
    assert not Path('/proc', before).exists()
    hosts['a.example'].eventually('coalition get berths.toml 8', 'Petrel')


def rotation_by_hand(hosts):
    """the owners copy a rotation's folder to their hosts, and three of them sign the retirement"""
    north = hosts['a.example']
    deliver = f'tar -c june | sudo -u coalition tar -x -C {NODE}/releases'
    rotate = f"coalition rotate harbour.toml june.toml --key north.key -o june --window 0 --deliver '{deliver}'"

    def deliver_everywhere():
        send(hosts, 'north', 'june', 'june.toml')
        for name in FIRST.values():
            hosts[name].run(deliver)

    north.run("sed 's/default/second/' harbour.toml >june.toml")
    north.run(rotate + ' --timeout 1', 'deploy: the new atlas is not ready', status=3)
    deliver_everywhere()
    north.run(rotate, 'only its members retire it', status=3)
    at = north.run('date -u -d tomorrow +%FT%TZ').strip()
    retire = f'coalition retire harbour.toml atlas --reason rotation --at {at} --to june/coalition.toml:atlas'
    north.run(f'{retire} {sign(hosts, retire)}')
    north.run(rotate, 'the rotation is complete')
    deliver_everywhere()
    north.run(f'grep Complete {NODE}/releases/june/release.json')
    publish(hosts)


def joining(hosts):
    """a new host replaces West's with `host join` and `host agree`, which leave no file of root's"""
    printed = follow(hosts, JOIN)
    assert 'sudo systemctl enable --now coalition' in printed, printed
    assert 'has ended: done' in agree(hosts, printed)
    publish(hosts)
    hosts['e.example'].run(HEALTHY, 'atlas: epoch 2, every member votes')
    for name in 'a.example', 'e.example':
        assert hosts[name].run(f'find {NODE} ! -user coalition') == ''


def own_program(hosts):
    """under sudo, `host agree` runs the service's program as the service's user, and no other directory's"""
    a = hosts['a.example']
    a.run(f'''printf '#!/bin/sh\\necho "run by $(id -un)"\\nexec coalition "$@"\\n' >/opt/own
              chmod 755 /opt/own
              sed -i '1i program = "/opt/own"' {NODE}/node.toml
              cp -a {NODE}/node.toml /opt''')
    a.run(f'sudo coalition host agree {NODE} --list', 'run by coalition')
    a.run('sudo coalition host agree /opt --list', 'belongs to another user, so its `program` is not run', status=2)


def admitting(hosts):
    """the services carry out a proposed rotation, and keep the data"""
    south = hosts['b.example']
    south.run('coalition key new writer.key')
    rotate = 'coalition rotate site --component berths --admit all --key south.key -o july'
    agree(hosts, south.run(rotate + ' --timeout 1', 'nothing has changed yet', status=3))
    south.run(rotate, 'the rotation is complete')
    south.run('coalition put site --map ships 9 Skua --key writer.key; coalition get site --map ships 7', 'Albatross')


def joining_by_hand(hosts):
    """a host joins the Atlas by three signatures, with the OPTIONS that 0.7.0 needed in /etc/default/coalition"""
    late = hosts['f.example']
    late.run('''sudo coalition host init $HOST >late.host
                sed -i "s/^peers *= *\\[/&'$(cat late.host)', /" june.toml
                sudo install -D -m 644 -t /etc/coalition june.toml berths.toml
                sudo coalition host configure /etc/coalition/june.toml --join atlas
                echo OPTIONS=--join | sudo tee /etc/default/coalition
                sudo systemctl enable --now coalition''')
    send(hosts, 'late', 'late.host')
    change = 'coalition committee site --component atlas --add $(cat late.host) --remove $(cat east.host)'
    late.run(f'{change} {sign(hosts, change)} --wait', 'atlas: epoch 3, every member votes')


def removal(hosts):
    """removing the package stops and disables the node, and keeps its key and data"""
    for name in OWNERS.values():
        # The script also clears Python's caches, which are not this host's own.
        hosts[name].run('mount -n -t tmpfs tmpfs /usr/lib/python3; prerm remove')
    hosts['a.example'].run(f'cd {NODE}; ls -d node.key state/log; systemctl is-active coalition || '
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
                sed -e "1a committee = ['$(coalition host init bare.example)']" -e '1a public = "write"' $PREFIX/share/coalition/examples/map.toml >/etc/map.toml
                coalition host configure /etc/map.toml --found
                systemctl enable --now coalition
                coalition committee /etc/map.toml --wait
                systemctl stop coalition''', 'every member votes')


play_on_hosts([*OWNERS.values(), 'bare.example'],
              [founding, refusals, confined, killed, parted, upgrade, rotation_by_hand, joining, own_program, admitting,
               joining_by_hand, removal, other_prefix])
