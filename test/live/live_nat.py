#!/usr/bin/env python3
"""Members and agents behind NATs and behind Debian's proxies. Speaks TAP.

  MK_WIRE=WIRE live_nat.py COALITION
"""
import contextlib
import json
import os
import socket
import sys

from door_bed import MANDATE, Door
from live_bed import ask
from program import PROGRAM
from service_bed import PYTHON, PYTHON_ENV
from tap import PATIENCE, Missing, play, skip_all, until
from wan import Wan, need
from wan_bed import PORT, Committee

PASSWORD = 'hunter2'


def links(wan, host, peer):
    """The peers that a node has links to, each with whether the link is relayed."""
    said = json.loads(wan.run(host, PROGRAM, 'status', '--node', f'{peer}@127.0.0.1:{PORT}', '--key', f'{host}/node.key', '--json').out)
    return {link['peer']: link['remote'].endswith(':relay') for link in said['nodes'][0]['links']}


def add_to_node_file(wan, host, lines):
    with open(wan.dir / host / 'node.toml', 'a') as file:
        file.write(lines)


def founding(wan, committee):
    """two members behind two NATs are linked by the third, and a desk reaches them"""
    committee.found()
    assert committee.run('desk', 'put', 'key', 'value', '--timeout', PATIENCE).status == 0
    until(lambda: links(wan, 'b', committee.peer['b'])[committee.peer['c']], 'a relayed link')
    said = json.loads(committee.run('desk', 'status', '--json', '--timeout', PATIENCE).out)
    assert not [node for node in said['nodes'] if 'error' in node], said


def transfer(wan, committee):
    """the operator's key reaches a leader behind NAT"""
    committee.lead('c')
    ran = committee.run('desk', 'committee', '--transfer', committee.peer['a'], '--key', committee.key, '--timeout', PATIENCE)
    assert ran.status == 0, ran


def doors(wan, committee):
    """two agents behind two NATs verify each other's acts, and a third does so through a proxy; no relay opens one without an `acl`"""
    file = wan.dir / 'coalition.toml'
    file.write_text('schema_version = 1\ninstance_name = "far"\n')
    homes = {name: wan.dir / name for name in ('ann', 'ben', 'clerk', 'silent')}
    for name, home in homes.items():
        ask('agent', 'new', name, '-o', home, *(['--public'] if name != 'silent' else []))
        (home / 'mandate.toml').write_text(MANDATE)
    omitting = homes['silent'] / 'agent.toml'
    omitting.write_text(omitting.read_text().replace('\nacl =', '\n# acl ='))
    with contextlib.ExitStack() as stack:
        def start(name, env=None):
            others = [f'--with={home}' for home in (committee.file, *homes.values()) if home not in (homes[name], homes['silent'])]
            return stack.enter_context(Door(file, '--home', homes[name], *others, under=wan.command(name), env=env))
        silent = stack.enter_context(Door(file, '--home', homes['silent'], f'--with={committee.file}', under=wan.command('ben')))
        silent.tool('say', once='hello', text='for this machine')
        agents = [start('ann'), start('ben'), start('clerk', os.environ | wan.proxy('office'))]
        for i, speaker in enumerate(agents):
            ref = speaker.tool('say', once='hello', text=f'from {i}')['ref']
            for hearer in agents:
                heard, = until(lambda: hearer.value('verify', ref=ref)['items'], f'{ref} to be heard')  # noqa: B023
                assert f'from {i}' in heard['untrusted'].values(), heard
        assert silent.value('read', surface='silent:acts')['items']
        known = [f'--with={home}' for home in (committee.file, homes['silent'], homes['ben'])]
        stranger = stack.enter_context(Door(file, *known, '--timeout=3', under=wan.command('ann')))
        until(lambda: stranger.value('read', surface='ben:acts').get('items'), 'the public agent on the same machine')
        assert 'error' in stranger.value('read', surface='silent:acts')
    assert f'{wan.ip["a"]}:{PORT}' in wan.proxied


def serve(wan, port, *command):
    """Starts a proxy on the office's gateway, and returns where it listens."""
    need(command[0])
    wan.start('office', *command)
    address = wan.ip['clerk'].rpartition('.')[0] + '.1'

    def listens():
        with wan.inside('clerk'), socket.create_connection((address, port)):
            return True
    until(listens, command[0])
    return f'{address}:{port}'


def judge_proxy(wan, committee, scheme, address, refusal):
    def get(timeout, **env):
        return committee.run('clerk', 'get', 'key', '--timeout', timeout, env=env)

    def says(words, **env):
        ran = get(2, **env)
        assert ran.status == 3 and PASSWORD not in ran.out + ran.err, ran
        return words in ran.err

    url = f'{scheme}://clerk:{PASSWORD}@{address}'
    assert 'value' in get(PATIENCE, ALL_PROXY=url).out
    until(lambda: says(f'the proxy {address} {refusal}', https_proxy=url.replace(PASSWORD, PASSWORD + 'x')), 'the refusal')
    until(lambda: says(': no connection after', HTTPS_PROXY=url, NO_PROXY=wan.ip['a'] + '/16'), 'a direct attempt')
    agent = f'import coalition\ncoalition.Agent(proxy="{url}").bind_file("{committee.file}").wait({PATIENCE})'
    ran = wan.run('clerk', *PYTHON, '-c', agent, env=PYTHON_ENV | {'HTTPS_PROXY': 'http://nowhere'})
    assert ran.status == 0, ran


def tinyproxy(wan, committee):
    """tinyproxy carries a client; its refusal is named, and the password is not"""
    (wan.dir / 'tinyproxy.conf').write_text(f'Port 8888\nLogLevel Critical\nBasicAuth clerk {PASSWORD}\n')
    judge_proxy(wan, committee, 'http', serve(wan, 8888, 'tinyproxy', '-d', '-c', 'tinyproxy.conf'), 'answered 40')


def microsocks(wan, committee):
    """so does microsocks"""
    address = serve(wan, 1080, 'microsocks', '-p', 1080, '-u', 'clerk', '-P', PASSWORD)
    judge_proxy(wan, committee, 'socks5', address, 'refused the login')


def wrong_proxy(wan, committee):
    """a proxy that cannot be used is named once, also while the direct attempt is under way"""
    gateway = wan.ip['clerk'].rpartition('.')[0] + '.1'
    for url, cause in (f'https://{gateway}:9', 'must begin with http:// or socks5://'), (f'{gateway}:9', 'cannot be reached'):
        def is_named():
            err = committee.run('clerk', 'get', 'key', '--timeout', 2, env={'HTTPS_PROXY': url}).err  # noqa: B023
            assert 'coalition up' not in err, err
            return err.count(cause) == 1 and err.count('likewise') == 2  # noqa: B023
        until(is_named, cause)


def own_relay(wan, committee):
    """a node that only relays keeps the two members behind NAT a majority"""
    (wan.dir / 'desk').mkdir()
    relay = ask('key', 'new', wan.dir / 'desk/node.key')['peer']
    add_to_node_file(wan, 'desk', f'key = "node.key"\nlisten = "0.0.0.0:{PORT}"\ndir = "state"\ncomponents = []\n[relay]\n'
                                  f'acl = [{{ require = "peers", peers = {json.dumps(sorted(committee.peer.values()))} }}]\n')
    wan.start('desk', PROGRAM, 'host', 'start', '--unsupervised', 'desk/node.toml')
    committee.stop('a')
    for host in 'bc':
        committee.stop(host)
        add_to_node_file(wan, host, f'peers = ["{relay}@{wan.ip["desk"]}:{PORT}"]\nproxy = "none"\n'
                                    f'advertise = ["{wan.ip["desk"]}:1", "{wan.ip[host]}:{PORT}"]\n')
        committee.start(host, env={'ALL_PROXY': 'socks5://nowhere'})
    committee.leader()


def main():
    cases = [founding, transfer, doors, tinyproxy, microsocks, wrong_proxy, own_relay]
    try:
        with Wan(os.environ['MK_WIRE'], 'a home1 home2 office desk', rtt_ms=40) as wan:
            for gateway, host in ('home1', 'b'), ('home1', 'ann'), ('home2', 'c'), ('home2', 'ben'):
                wan.behind(gateway, host)
            wan.behind('office', 'clerk', nat=False)
            committee = Committee(wan, PROGRAM, 'a b c', address={'b': f'{wan.ip["home1"]}:{PORT}',
                                                                  'c': f'{wan.ip["home2"]}:{PORT}'})
            sys.exit(1 if play(cases, wan, committee) else 0)
    except Missing as e:
        skip_all(cases, e)


main()
