#!/usr/bin/env python3
"""A society gains hosts of other owners, takes the trust, and loses one.

  live_hosts.py PROGRAM
"""
import json
import re

from program import run
from tap import PATIENCE, until
from team_bed import play_in_team

HOSTS = {}


def seated(team, *names, folder='team'):
    until(lambda: {n for n, state in team.states(folder, 'host').items() if state == 'seated'} == {'founder', *names},
          f'the seats of {names}')


def post(door, text):
    """A call during a change of leader may fail, and is repeated as a model would."""
    until(lambda: 'error' not in door.value('post_task', once=text, text=text), f'"{text}"')


def doctor(team, folder, timeout=PATIENCE):
    return run('doctor', folder, '--timeout', timeout, cwd=team.folder).out


def second(team):
    """a second host gets its seat once it runs, and can be removed again"""
    team.join('bob')
    team.join('away')
    team.join('idle')
    with team.door('bob') as bob:
        post(bob, 'one host')
    host = team.host('brief')
    host.says('ready:')
    seated(team, 'brief')
    assert 'keeps a copy' in team.does('society', 'members', 'team')
    assert 'together with a third' in doctor(team, 'brief-host')
    assert 'society host' in team.does('agent', 'join', 'brief.seat', '--yes', status=2)
    team.does('host', 'remove', 'team', 'brief')
    host.says('brief was removed')
    host.stop()
    assert team.states(role='host')['brief'] == 'removed'


def third(team):
    """with three hosts the society takes the trust, and a guest that runs meanwhile goes on"""
    with team.door('bob') as bob:
        post(bob, 'before')
        HOSTS.update({name: team.host(name) for name in ('carol', 'dave')})
        team.founder.says('has taken trust')
        post(bob, 'after')
    seated(team, 'carol', 'dave', folder='carol-host')
    assert 'It takes 2 dishonest hosts to forge' in team.does('society', 'members', 'team')
    assert 'add another one' in team.does('host', 'remove', 'team', 'dave', status=1)
    team.join('late')
    assert team.does('committee', 'late/coalition.toml', '--wait').count('a minority may lie') == 4


def fourth(team):
    """from then on a seat needs another owner's consent, and so does its loss"""
    HOSTS['erin'] = team.host('erin')
    HOSTS['carol'].says('proposes that erin gets a seat')
    assert 'dave is a host already' in team.does('society', 'add-host', 'carol-host', '--name', 'dave')
    assert team.states(role='host')['erin'] == 'waiting'
    for folder in 'erin-host', 'carol-host':
        until(lambda: re.search('warning .* erin is waiting for its seat\n.*add-host DIR --name erin', doctor(team, folder)), 'a warning')
    team.does('society', 'add-host', 'carol-host', '--name', 'erin')
    seated(team, 'carol', 'dave', 'erin')
    said = team.does('host', 'remove', 'team', 'dave')
    assert 'has 1, needs 3 of 4 hosts)' in said, said
    HOSTS['erin'].says('proposes that dave loses its seat')
    team.does('host', 'remove', 'carol-host', 'dave')
    assert team.states(role='host')['dave'] == 'leaving'
    team.does('host', 'remove', 'erin-host', 'dave')
    HOSTS['dave'].says('dave was removed')
    HOSTS['dave'].stop()


def removal(team):
    """the revocation of a removed agent's tickets reaches the other hosts"""
    ticket = (team.folder / 'late/tickets/memory.ticket').rename(team.folder / 'late.ticket')
    team.does('society', 'remove', 'team', 'late')
    through = next(f'{m["peer"]}@{m["address"]}' for m in team.ask('society', 'members', 'team')['members']
                   if m['name'] == 'carol')
    until(lambda: 'revoked' in run('get', 'late/memory.organism.toml', '--stale', '--key', 'late/peer.key', '--ticket',
                                   ticket, '--through', through, cwd=team.folder).err, 'a refusal')


def without_founder(team):
    """a guest learns the hosts and the trust, and then works while the founder's host is down"""
    with team.door('bob'):
        seated(team, 'carol', 'erin', folder='bob')
    assert team.ask('society', 'members', 'bob')['trust'] == 'majority'
    assert 'waiting for its seat' not in doctor(team, 'erin-host')
    assert '`coalition society members idle`' in doctor(team, 'idle')
    until(lambda: team.ask('society', 'members', 'idle')['trust'] == 'majority', 'an agent without a gateway to learn the hosts')
    team.founder.stop()
    with team.door('idle') as idle:
        post(idle, 'no longer idle')
    with team.door('bob') as bob:
        post(bob, 'alone')
        assert 'one host' in json.dumps(bob.tool('read', surface='board:traces'))


def missed_hosts(team):
    """a guest that knows only the stopped founder reaches the later hosts through one's address line"""
    with team.door('away', timeout=1) as away:
        until(lambda: 'society address AGENT_DIR --follow' in json.dumps(away.call('tasks', {})), 'the advice')
    for words in ('doctor', 'away'), ('status', 'away'), ('society', 'invite', 'away', '--name', 'helper'):
        until(lambda: '`coalition society address away --follow LINE`' in str(run(*words, '--timeout', 1, cwd=team.folder)), f'the advice of {words}')
    line = team.ask('society', 'address', 'erin-host')['line']
    team.does('society', 'address', 'away', '--follow', line, '--timeout', PATIENCE)
    with team.door('away') as away:
        post(away, 'back')


def founders_keys(team):
    """once it is no admin, the founder's key can neither admit a stranger nor lock out a member; another admin invites and removes"""
    def write(name, ticket):
        return run('put', 'bob/coalition.toml', '--component', 'memory', '--map', 'notes', name, 'here', '--key', f'{name}/peer.key', '--ticket', ticket,
                   '-t', PATIENCE, cwd=team.folder)

    stranger = team.ask('agent', 'new', 'stranger', '-o', 'stranger')['peer']
    team.does('tickets', 'issue', 'team/coalition.toml', '--key', 'team/node.key', '--scope', 'read write', '--sub', stranger, '--aud', 'memory', '-o', 'forged')
    assert (ran := write('stranger', 'forged')).status == 0, ran
    for folder in 'carol-host', 'erin-host':
        team.does('society', 'admin', folder, 'founder', '--host', '--remove', '--timeout', PATIENCE)
    assert 'not a member' in (ran := write('stranger', 'forged')).err, ran
    team.does('society', 'invite', 'carol-host', '--name', 'new')
    team.does('agent', 'join', '--no-offline', 'new.invite', '--yes', '--timeout', PATIENCE)
    ticket = team.folder / 'new/tickets/memory.ticket'
    jti = re.search(rb'"jti":"(\w+)"', ticket.read_bytes())[1].decode()
    team.does('tickets', 'revoke', 'team/coalition.toml', '--key', 'team/node.key', '--jti', jti, '-t', PATIENCE, status=1)
    assert (ran := write('new', ticket)).status == 0, ran
    assert 'write' in team.does('put', 'bob/coalition.toml', '--component', 'names', '--map', 'names', 'bob', stranger,
                                '--key', 'new/peer.key', '-t', PATIENCE, status=1)
    team.does('society', 'remove', 'erin-host', 'new', '--timeout', PATIENCE)
    assert 'revoked' in write('new', ticket).err


play_in_team(second, third, fourth, removal, without_founder, missed_hosts, founders_keys, go_on=False)
