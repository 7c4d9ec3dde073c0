#!/usr/bin/env python3
"""A running ticket issuer as real processes.

  live_issuer.py PROGRAM
"""
import json
import re
import signal
import subprocess
import time
import urllib.request
from pathlib import Path

import coalition
import program
from frame import PATIENCE, PROGRAM, facts, free_port, main, refused, run, until, write
from live_bed import GATED, nodes
from coalition import tickets
from coalition.atlas import Atlas
from service_bed import Running

WAIT = ('--timeout', int(PATIENCE))
ONE = f'committee = ["{"1" * 64}@127.0.0.1:1"]\n'  # `up` then runs one member


def new_key(folder, name):
    return facts('key', 'new', f'{folder}/{name}.key')['peer']


def requests(folder):
    """tickets are requested, listed and revoked while a signer is stopped and after all were killed"""
    secret, ann = coalition.new_key(), new_key(folder, 'ann')
    ben = new_key(folder, 'ben')
    acl = f'acl = [{{ require = "peers", peers = {json.dumps(sorted([ann, coalition.peer_of(secret)]))} }}]'
    write(folder, 'ticket_issuer.settings.toml', 'max_life = "30d"\nrenew_list = "1s"\n')
    with Running(folder, write(folder, 'gated.toml', GATED.replace('acl = []', acl)), '--http') as up:
        def request(name, *options):
            return ('tickets', 'request', up.dir, '--aud', 'atlas', '--key', f'{folder}/{name}.key',
                    '-o', f'{folder}/{name}.ticket', *WAIT, *options)

        def read():
            return run('atlas', 'list', up.dir, '--key', f'{folder}/ann.key', '--ticket', f'{folder}/ann.ticket', *WAIT)

        refused(1, 'clause 0 PeerList', *request('ben'))
        refused(1, 'max_life', *request('ann', '--days', 31))
        up.signal('atlas-1', signal.SIGSTOP)
        jti = facts(*request('ann'))['claims']['jti']
        up.signal('atlas-2', signal.SIGSTOP)
        refused(3, 'no majority', *request('ann', '--timeout', '200ms'))
        up.kill(list(up.members))
        assert read()[0] == 0
        operator = (up.dir, '--key', up.key, *WAIT)
        assert [t['jti'] for t in facts('tickets', 'list', *operator)['tickets']] == [jti]
        scrapes = ''.join(urllib.request.urlopen(m['http'] + '/metrics', timeout=PATIENCE).read().decode()
                          for m in up.members.values())
        assert re.search(r'cap_used\{component="issuer",.*"tickets_in_fullest_shard".*\} [1-9]', scrapes)
        assert facts('tickets', 'request', *operator, '--aud', 'atlas', '--scope', 'read write', '--sub', ben)['claims']['sub'] == ben

        version = facts('tickets', 'revoke', *operator, '--sub', ann)['version']
        until(lambda: all(n['issuers'][0]['list_ms'] > version for n in nodes(up)), 'the list to be renewed')
        assert 'revoked by its issuer' in str(read()[2])
        refused(1, 'was revoked', *request('ann'))
        assert 'atlas  revoked' in run('tickets', 'list', *operator, '--sub', ann)[1]
        with coalition.Agent(key=secret) as agent:
            pin = facts('handshake', up.file, '-o', f'{folder}/site')['pin']
            agent.renew([tickets.request(agent, f'{folder}/site', 'atlas', scope='read', expect=pin, timeout=PATIENCE)])
            assert len(Atlas(agent.bind_file(up.dir, 'atlas', expect=pin), timeout=PATIENCE).cards()) == 1


def under_up(folder):
    """`up` gives tickets to a gated module and a gated organism, and both outlive their first ones"""
    gate = '{ require = "readers" }'
    file = write(folder, 'c.toml', 'schema_version = 1\ninstance_name = "c"\n[ticket_issuer]\nname = "t"\nacl = []\n'
                 f'[almanac]\ninstance = "a"\ntrust = "all"\nacl = [{{ require = "own-issuer" }}, {gate}]\n')
    board = write(folder, 'board.toml', f'schema_version = 1\nkind = "organism"\nname = "board"\n{ONE}'
                  f'acl = [{{ require = "issuer", root = "{facts("freeze", file)["tickets_root"]}" }}]\n'
                  '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
    with Running(folder, file, '--with', board, '--ticket-seconds', '6') as up:
        def works(name, *command):
            return run(*command, '--key', up.key, '--ticket', f'{up.dir}/operator.{name}.ticket')[0] == 0

        first_end = facts('tickets', 'show', f'{up.dir}/operator.board.ticket')['claims']['exp']
        refused(1, 'no ticket', 'almanac', 'tail', up.dir, '-n', 1, *WAIT)
        until(lambda: time.time() > first_end, 'the first tickets to end')
        until(lambda: works('almanac', 'almanac', 'tail', up.dir, '-n', 1), 'a tick')
        until(lambda: works('board', 'put', up.organism('board'), 'k', 'v'), 'a write')


def rotation(folder):
    """one node signs for an old and a new issuer, and renews its own ticket; old tickets name the rotation"""
    peer, listen = new_key(folder, 'node'), f'127.0.0.1:{free_port()}'
    new_key(folder, 'ann')
    text = GATED.replace('acl =', f'committee = ["{peer}@{listen}"]\nacl =')
    old, new = (write(folder, f'{name}.toml', text.replace('gated.tickets', name)) for name in ('old', 'new'))
    own = Path(folder, 'own.ticket')
    facts('tickets', 'issue', old, '--key', f'{folder}/node.key', '--scope', 'read write', '--sub', peer, '--aud', 'atlas', '--seconds', 1, '-o', own)
    first = own.read_bytes()
    config = write(folder, 'node.toml', f'key = "node.key"\nlisten = "{listen}"\ndir = "state"\ntickets = ["own.ticket"]\n'
                   'components = [{ file = "old.toml", component = "ticket_issuer" },\n'
                   '  { file = "new.toml", component = "ticket_issuer" }, { file = "new.toml", component = "atlas" }]\n')
    with subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', config, '--found'], stderr=subprocess.DEVNULL) as node:
        try:
            ann = ('--key', f'{folder}/ann.key', *WAIT)
            for file in old, new:
                facts('tickets', 'request', file, '--aud', 'atlas', *ann, '-o', file + '.ticket')
            assert facts('atlas', 'list', new, *ann, '--ticket', new + '.ticket')['cards'] == []
            refused(1, 'rotated', 'atlas', 'list', new, *ann, '--ticket', old + '.ticket')
            until(lambda: own.read_bytes() != first, 'the node to renew its ticket')
            assert facts('tickets', 'show', own)['claims']['sub'] == peer
        finally:
            node.terminate()
    assert node.returncode == 0


def revocations(folder):
    """`revoke` carries the list to members that the signer never meets, and says when it may have no effect"""
    signer, member, operator, ann = (new_key(folder, name) for name in ('signer', 'member', 'operator', 'ann'))
    listen = {name: f'127.0.0.1:{free_port()}' for name in ('signer', 'member')}
    text = (f'schema_version = 1\ninstance_name = "c"\noperator = "{operator}"\n'
            f'[ticket_issuer]\nname = "t"\nacl = []\ncommittee = ["{signer}@{listen["signer"]}"]\n'
            '[atlas]\ninstance = "a"\nacl = [{ require = "own-issuer" }, { require = "readers" }]\n'
            f'committee = ["{member}@{listen["member"]}"]\n')
    file = write(folder, 'c.toml', text)
    write(folder, 'stale.toml', text.replace(listen['member'], f'127.0.0.1:{free_port()}'))
    as_operator, as_ann = (('--key', f'{folder}/{name}.key', *WAIT) for name in ('operator', 'ann'))
    running = []

    def start(name, component):
        config = write(folder, f'{name}.toml', f'key = "{name}.key"\nlisten = "{listen[name]}"\ndir = "{name}"\n'
                       f'components = [{{ {component} }}]\n')
        running.append(subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', config, '--found'], stderr=subprocess.DEVNULL))

    def revoke(*which, status=0):
        ran = program.run('tickets', 'revoke', file, *which, '--json')
        assert ran.status == status, (which, ran)
        return json.loads(ran.out or '{}').get('unverified'), ran.err

    try:
        start('signer', 'file = "stale.toml", component = "ticket_issuer"')
        ticket = f'{folder}/ann.ticket'
        jti = facts('tickets', 'request', file, '--aud', 'atlas', *as_ann, '-o', ticket)['claims']['jti']
        unverified, said = revoke('--jti', 'f' * 32, *as_operator)
        assert unverified == ['f' * 32] and "not on the signers' record" in said and 'did not answer: 1' in said, said
        start('member', 'file = "c.toml", component = "atlas"')
        facts('committee', file, '--wait', *WAIT)
        for which in ('--jti', jti), ('--file', ticket):
            assert revoke(*which, *as_operator) == ([], '')
            node, = facts('status', '--node', f'{member}@{listen["member"]}', *WAIT)['nodes']
            assert node['issuers'][0]['revoked'] == 2, node
        assert 'no unexpired ticket of this peer' in revoke('--jti', jti, '--sub', member, *as_operator)[1]
        by_key_file = '--key', f'{folder}/signer.key', *WAIT
        assert revoke('--jti', 'e' * 32, *by_key_file)[0] == ['e' * 32]
        assert 'tickets still work' in revoke('--file', ticket, '--offline', '-o', f'{folder}/list', *by_key_file)[1]
        other = write(folder, 'other.toml', text.replace('name = "t"', 'name = "u"'))
        refused(1, "another issuer's ticket", 'tickets', 'revoke', other, '--file', ticket, *by_key_file)
        facts('tickets', 'issue', file, '--scope', 'read write', '--sub', ann, '--aud', 'atlas', '--seconds', 1, '-o', ticket, *by_key_file)
        until(lambda: 'has expired' in revoke('--file', ticket, *as_operator)[1], 'the ticket to expire')
        facts('retire', file, 'atlas', '--reason', 'emergency', *as_operator)
        assert 'under the new file' in revoke('--jti', jti, *as_operator, status=1)[1]
    finally:
        for node in running:
            node.terminate()
            node.wait(PATIENCE)


main(requests, under_up, rotation, revocations)
