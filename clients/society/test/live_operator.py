#!/usr/bin/env python3
"""With three hosts, the founder's keys and tickets work as in release 0.3.0 until the founder is no longer an admin.

  live_operator.py PROGRAM
"""
import contextlib
import os
import sys
import tempfile

from clocks import HOUR, clock_variables, set_clock
from door_bed import Child
from program import PROGRAM, run
from tap import PATIENCE, free_port, play, until
from team_bed import running_team

WAIT = '--timeout', PATIENCE
FILE = 'team/coalition.toml'
OPERATOR = '--key', 'team/operator.key', *WAIT
LIFE_HOURS = 30


def act(gateway, tool, **arguments):
    once = os.urandom(8).hex()
    return until(lambda: 'error' not in (answer := gateway.value(tool, once=once, **arguments)) and answer, tool)


def ticket(team, name):
    return team.ask('tickets', 'show', f'{name}/tickets/memory.ticket')


def renew(team, name, wanted):
    def renewed():
        with team.door(name) as gateway:
            gateway.value('overview')
            with contextlib.suppress(AssertionError):  # a gateway asks as it starts, and then only once a minute
                until(lambda: wanted(ticket(team, name)), 'a renewal', 3)
        team.does('agent', 'stop', name)
        return wanted(ticket(team, name))
    until(renewed, f"{name}'s new tickets")


def read(team, name, *options, with_ticket=True):
    shown = ('--ticket', f'{name}/tickets/memory.ticket') if with_ticket else ()
    return run('get', 'team/memory.organism.toml', '--stale', '--key', f'{name}/peer.key', *shown, *options, *WAIT, cwd=team.folder)


def as_operator(team, role):
    team.does('tickets', 'request', FILE, '--aud', role, '--days', 3, '-o', f'{role}.ticket', *OPERATOR)
    return *OPERATOR, '--ticket', f'{role}.ticket'


def attachments(team):
    with team.door('bob') as bob:
        count = len(bob.tool('read', surface='workspace:artifacts')['items'])
    team.does('agent', 'stop', 'bob')
    return count


def three_hosts(team):
    """agents join a society of three hosts, post tasks and attach files"""
    for host in [team.host(name) for name in ('carol', 'dave')]:
        host.says('ready:')
    for folder in 'team', 'carol-host', 'dave-host':
        until(lambda: team.ask('society', 'members', folder)['trust'] == 'majority', 'the trust')
    team.tasks = []
    for name in 'bob', 'eve', 'ivy':
        team.join(name)
        (team.folder / name / 'outbox').mkdir(exist_ok=True)
        (team.folder / name / 'outbox/report').write_text(name)
        with team.door(name) as gateway:
            team.tasks.append(act(gateway, 'post_task', text=name)['task'])
            until(lambda: 'error' not in gateway.value('attach', path='report', public=True), 'the attachment')
        team.does('agent', 'stop', name)
    members = team.ask('society', 'members', 'team')['members']
    team.peers = {m['name']: m['peer'] for m in members}
    team.contacts = [f'{m["peer"]}@{m["address"]}' for m in members if m['role'] == 'host']


def ticket_life(team):
    """the founder signs tickets, which last for its ticket_life"""
    for name in 'bob', 'eve', 'ivy':
        claims = ticket(team, name)['claims']
        assert claims['exp'] - claims['iat'] == LIFE_HOURS * HOUR, claims
        renew(team, name, lambda held: held['epoch'] == 1)


def replica(team):
    """a separate read replica serves a member, but nobody without a ticket"""
    peer, port = team.ask('key', 'new', 'replica.key')['peer'], free_port()
    team.does('tickets', 'issue', FILE, '--key', 'team/node.key', '--scope', 'read write', '--sub', peer, '--aud', 'memory', '-o', 'replica.ticket')
    (team.folder / 'replica.toml').write_text(
        f'key = "replica.key"\ndir = "replica"\nlisten = "127.0.0.1:{port}"\ntickets = ["replica.ticket"]\n'
        f'coalition = "{FILE}"\ncomponents = [{{ file = "team/memory.organism.toml", replica = true }}]\n')
    with Child(PROGRAM, 'host', 'start', '--unsupervised', team.folder / 'replica.toml'):
        through = '--through', f'{peer}@127.0.0.1:{port}'
        assert (ran := read(team, 'bob', *through)).status == 0, ran
        assert (ran := read(team, 'bob', *through, with_ticket=False)).status == 1, ran


def revocation(team):
    """every host refuses a member whose ticket is revoked, also if it withholds that ticket"""
    team.does('tickets', 'revoke', FILE, '--jti', ticket(team, 'eve')['claims']['jti'], '--key', 'team/node.key', *WAIT)
    assert 'revoked' in (ran := read(team, 'eve')).err, ran
    team.does('tickets', 'revoke', FILE, '--sub', team.peers['ivy'], *OPERATOR)
    for contact in team.contacts:
        until(lambda: 'revoked' in read(team, 'ivy', '--through', contact).err, 'the refusal')
        assert (ran := read(team, 'ivy', '--through', contact, with_ticket=False)).status == 1, ran
    assert 'ticket' in team.does('put', 'team/memory.organism.toml', 'plan', 'mine', '--key', 'ivy/peer.key', *WAIT, status=1)
    assert (ran := read(team, 'bob')).status == 0, ran


def board(team):
    """the operator cancels another's task"""
    team.does('board', 'cancel', FILE, 'board', '--task', team.tasks[0], *as_operator(team, 'board'))


def eviction(team):
    """the operator deletes a former member's attachments"""
    team.does('society', 'remove', 'team', 'eve', *WAIT)
    team.does('workspace', 'evict', FILE, team.peers['eve'], *as_operator(team, 'workspace'))
    until(lambda: attachments(team) == 2, 'the deletion')


def next_tickets(team):
    """a revoked ticket stays refused, and the member's next one works"""
    old, team.older_host_ticket = ticket(team, 'ivy'), ticket(team, 'carol-host')
    set_clock(os.environ['CLOCK_SHIFT'], (LIFE_HOURS // 3 + 1) * HOUR)
    assert 'revoked' in (ran := read(team, 'ivy')).err, ran
    renew(team, 'ivy', lambda held: held != old)
    assert (ran := read(team, 'ivy')).status == 0, ran


def hosts_stay(team):
    """revoking a host's tickets fails, and names the command that removes it"""
    until(lambda: ticket(team, 'carol-host')['claims'] != team.older_host_ticket['claims'], "the host's renewal")
    unexpired = [('--jti', held['claims']['jti']) for held in (ticket(team, 'carol-host'), team.older_host_ticket)]
    for which in ('--sub', team.peers['carol']), *unexpired:
        assert 'host remove DIR NAME' in team.does('tickets', 'revoke', FILE, *which, *OPERATOR, status=1)


def founder_away(team):
    """without the founder, the others sign tickets; when it returns, it signs them again"""
    team.founder.stop()
    set_clock(os.environ['CLOCK_SHIFT'], 2 * LIFE_HOURS * HOUR)
    renew(team, 'bob', lambda held: held['epoch'] > 1)
    claims = ticket(team, 'bob')['claims']
    team.founder.start()
    team.founder.says('ready:')
    renew(team, 'bob', lambda held: held['epoch'] == 1)
    assert ticket(team, 'bob')['claims'] == claims
    until(lambda: (held := ticket(team, 'carol-host'))['epoch'] == 1 and held['claims']['exp'] > claims['iat'], "the host's renewal")


def new_life(team):
    """the other hosts adopt a changed ticket_life"""
    expired = ticket(team, 'ivy')
    renew(team, 'ivy', lambda held: held != expired and held['epoch'] == 1)
    team.of_old_life = {name: ticket(team, name)['claims']['jti'] for name in ('carol-host', 'bob')}
    team.founder.stop()
    (team.folder / 'team/tickets.toml').write_text('ticket_life = "7d"\n')
    team.founder.start()
    team.founder.says('ready:')
    renew(team, 'bob', lambda held: held['epoch'] == 1 and held['claims']['exp'] - held['claims']['iat'] == 7 * 24 * HOUR)


def old_life(team):
    """a ticket from before that change is traced to its bearer, whom its revocation would not lock out"""
    for key in 'team/node.key', 'team/operator.key':
        for name, advice in ('carol-host', 'host remove DIR NAME'), ('bob', 'still admit the member by its key'):
            assert advice in team.does('tickets', 'revoke', FILE, '--jti', team.of_old_life[name], '--key', key, *WAIT, status=1)
    assert (ran := read(team, 'bob')).status == 0, ran


def sleeping_member(team):
    """--sub fails for a member that has not fetched its current tickets, since the hosts admit its key"""
    assert 'still admit' in team.does('tickets', 'revoke', FILE, '--sub', team.peers['ivy'], *OPERATOR, status=1)
    assert (ran := read(team, 'ivy', with_ticket=False)).status == 0, ran


def no_longer_admin(team):
    """once the founder is no admin, its revocations end and its commands fail"""
    revoke = 'tickets', 'revoke', FILE, '--jti', ticket(team, 'bob')['claims']['jti']
    team.does(*revoke, '--key', 'team/node.key', *WAIT)
    assert 'revoked' in (ran := read(team, 'bob')).err, ran
    for folder in 'carol-host', 'dave-host':
        team.does('society', 'admin', folder, 'founder', '--host', '--remove', *WAIT)
    until(lambda: read(team, 'bob').status == 0, 'the end of the revocation')
    for key in 'team/node.key', 'team/operator.key':
        assert 'society remove DIR NAME' in team.does(*revoke, '--key', key, *WAIT, status=1)
    assert "admin's agent" in team.does('workspace', 'evict', FILE, team.peers['eve'], *OPERATOR, status=1)
    with team.door('bob') as bob:
        until(lambda: not bob.tool('read', surface='board:admins')['items'], "the board's admins")
    team.does('agent', 'stop', 'bob')
    assert 'author' in team.does('board', 'cancel', FILE, 'board', '--task', team.tasks[1], *OPERATOR, status=1)


def admin_evicts(team):
    """without the founder, only an admin's agent deletes attachments, and only a former member's"""
    def evict(by, status):
        return team.does('workspace', 'evict', f'{by}/coalition.toml', team.peers['ivy'], '--key', f'{by}/peer.key', *WAIT, status=status)

    team.founder.stop()
    team.does('agent', 'join', 'carol-host', '--name', 'own', *WAIT)
    assert 'society remove DIR ivy' in evict('own', 1)
    team.does('society', 'remove', 'carol-host', 'ivy', *WAIT)
    assert "admin's agent" in evict('bob', 1)
    evict('own', 0)
    until(lambda: attachments(team) == 1, 'the deletion')


AS_RELEASED = [three_hosts, ticket_life, replica, revocation, board, eviction, next_tickets]

with tempfile.TemporaryDirectory(prefix='coalition-live-') as clocks:
    os.environ.update(clock_variables(f'{clocks}/clock'))
    with running_team(f'{LIFE_HOURS}h') as society:
        failed = play([*AS_RELEASED, hosts_stay, founder_away, new_life, old_life, sleeping_member, no_longer_admin,
                       admin_evicts], society, go_on=False)
sys.exit(1 if failed else 0)
