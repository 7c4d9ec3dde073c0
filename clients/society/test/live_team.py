#!/usr/bin/env python3
"""A society with one host: invitations, renewal, removal, leaving.

  live_team.py PROGRAM
"""
import base64
import concurrent.futures
import json
import os
import pty
import re
import shutil
import signal
import subprocess
import textwrap
import time
import tomllib

from clocks import DAY, clock_variables
from door_bed import Door, door_pid
from program import PROGRAM, run
from tap import NEVER, PATIENCE, free_port, until
from team_bed import Host, play_in_team, running_team


def backlog(team):
    """the founder's agent and a guest share a backlog, and know each other's keys by name"""
    alice, bob = team.ask('agent', 'join', 'team', '--name', 'alice'), team.join('bob')
    assert bob['fingerprint'] == team.fingerprint
    assert bob['mcpServers']['coalition'] == {'command': os.path.realpath(PROGRAM),
                                              'args': ['mcp', '--home', os.path.realpath(team.folder / 'bob')]}
    assert team.ask('agent', 'join', 'team', '--name', 'alice') == alice
    with team.door('alice') as a, team.door('bob') as b:
        posted = a.tool('post_task', once='1', text='Write the tests')
        assert 'Write the tests' in json.dumps(b.tool('take_task', once='2', task=posted['ref']))
        b.tool('finish_task', once='3', task=posted['ref'], result='Done')
        until(lambda: bob['peer'] in json.dumps(a.value('read', surface='names:names', key='bob')), 'the name')
    assert team.states() == {'alice': 'member', 'bob': 'member'}
    assert "one host alone can forge" in team.does('society', 'members', 'team')
    assert 'founder' in team.does('society', 'members', 'bob')


def closed(team):
    """whoever has only the files reads nothing; a guest cannot write names; `--aud` takes a role"""
    with team.door('bob') as bob, Door(str(team.folder / 'bob/coalition.toml'), '--with', team.folder / 'bob') as stranger:
        bob.tool('verify', ref=bob.tool('say', once='said', text='Among us')['ref'])
        for surface in 'board:tasks', 'memory:notes', 'names:names', 'bob:acts':
            stranger.fails('refused', 'read', surface=surface)
    for role, value, status in ('memory', 'a note', 0), ('names', '1' * 64, 1):
        team.does('put', f'bob/{role}.organism.toml', 'alice', value, '--key', 'bob/peer.key', '--ticket',
                  f'bob/tickets/{role}.ticket', '-t', PATIENCE, status=status)
    request = 'tickets', 'request', 'team/coalition.toml', '--aud', 'board', '--days', 1, '-o', 'board.ticket', '--key'
    team.does(*request, 'bob/peer.key', status=1)
    team.does(*request, 'team/operator.key')


def asks_first(team):
    """join shows fingerprint and mandate, and writes nothing without a yes"""
    (team.folder / 'narrow.toml').write_text('[may]\ntake_task = "1/d"\n')
    (team.folder / 'greedy.toml').write_text('folders = ["/"]\n[may]\nattach = "1/d"\n')
    assert 'hand your files' in team.does('agent', 'join', team.invite('carol', '--mandate', 'greedy.toml'), status=2)
    file = team.invite('carol', '--mandate', 'narrow.toml')
    assert file.stat().st_mode & 0o777 == 0o600
    said = team.does('agent', 'join', file, status=2)
    assert team.fingerprint in said and 'take_task = "1/d"' in said and '--yes' in said
    assert team.fingerprint in team.does('agent', 'join', file, '--yes', '--expect', '1' * 16, status=1)
    for answer, status in (b'\n', 1), (b'y\n', 0):
        assert not (team.folder / 'carol').exists()
        ours, theirs = pty.openpty()
        os.write(ours, answer)
        ran = subprocess.run([PROGRAM, 'agent', 'join', file, '--expect', team.fingerprint[:16]], stdin=theirs,
                             capture_output=True, cwd=team.folder, timeout=2 * PATIENCE)
        os.close(ours)
        os.close(theirs)
        assert ran.returncode == status, ran
    mandate = tomllib.loads((team.folder / 'carol/mandate.toml').read_text())
    assert mandate == {'offline': True, 'keep_tasks': True, 'may': {'take_task': '1/d'}}, mandate


def mail(team):
    """an invitation survives CRLF, a byte order mark, UTF-16, wrapping and quoting; damage is named"""
    line = team.invite('dave').read_text()
    assert len(line.splitlines()) == 1 and len(line) < 400, len(line)
    mail_and_damage(team, line)
    mail_and_damage(team, team.invite('dora', *team.long_form()).read_text())


def mail_and_damage(team, text):
    mailed = team.folder / 'mailed'
    wrapped = textwrap.fill(text, 30)
    for content in (b'\xef\xbb\xbf' + text.replace('\n', '\r\n').encode(), text.encode('utf-16'),
                    f'Hello!\n{textwrap.indent(wrapped, "> ")}\n-- \nAlice'.encode()):
        mailed.write_bytes(content)
        team.does('agent', 'join', mailed, '--yes')
    at = text.index('BEGIN') + 60
    for content, why in ((text[:at] + 'AB'[text[at] == 'A'] + text[at + 1:], 'altered'), (text[:at], 'cut short'),
                         ('Hello', 'not an invitation'), ('', 'not an invitation')):
        mailed.write_text(content)
        assert why in team.does('agent', 'join', mailed, '--yes', '-o', 'nobody', status=2)
    assert not (team.folder / 'nobody').exists()


def end_now(team, name):
    """One day from a clock that is a day behind."""
    ran = run('society', 'invite', 'team', '--name', name, '--extend', '--days', 1, cwd=team.folder,
              env=os.environ | clock_variables(team.folder / 'shift', -DAY))
    assert ran.status == 0, ran


def one_use(team):
    """of six who join at once one gets in, and may repeat it; every bad invitation has its message"""
    def refused(file):
        return team.does('agent', 'join', file, '--yes', '-o', 'nobody', status=1)

    file = team.invite('erin')
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        ran = list(pool.map(lambda i: run('agent', 'join', file, '--yes', '-o', f'erin{i}', '--timeout', PATIENCE,
                                          cwd=team.folder), range(6)))
    assert sorted(r.status for r in ran) == [0, 1, 1, 1, 1, 1], ran
    home = team.folder / f'erin{[r.status for r in ran].index(0)}'
    for lost in [home / 'membership.json', home / 'coalition.toml', *home.glob('tickets/*')]:  # as if it broke off
        lost.unlink()
    team.does('agent', 'join', file, '--yes', '-o', home)
    assert len(list(home.glob('tickets/*'))) == 4 and 'was used' in refused(file)
    assert 'member already' in team.does('society', 'invite', 'team', '--name', 'Erin', '-o', 'again', status=1)

    first = team.invite('fred').rename(team.folder / 'first')
    second = team.invite('fred')
    assert 'replaced' in refused(first)
    assert 'another one' in team.does('agent', 'join', second, '--yes', '-o', home, status=1)
    assert 'in use' in team.does('agent', 'join', second, '--yes', '-o', 'team', status=1)
    third = team.invite('fred')
    team.does('society', 'remove', 'team', 'fred')
    assert 'withdrawn' in refused(third)
    brief = team.invite('fred', '--expires', '1s')
    until(lambda: team.states()['fred'] == 'expired', 'its end')
    assert 'expired' in refused(brief) and not (team.folder / 'nobody').exists()


def secrets(team):
    """neither the founder's folder nor its log holds the secret"""
    file = team.invite('gina', '--days', 0)
    team.does('agent', 'join', file, '--yes')
    secret = base64.b64decode(file.read_text().split('-')[3] + '==')[1:33]  # after the version
    for path in [team.founder.log, *(team.folder / 'team').rglob('*'), *(team.folder / 'gina').rglob('*')]:
        assert not path.is_file() or not any(s in path.read_bytes() for s in (secret, secret.hex().encode())), path


def removal(team):
    """a removed agent is refused at once, also in a read that waits, and is told why; it can be invited again"""
    with team.door('bob') as bob:
        after = bob.tool('read', surface='board:traces')['next']
        waiting = bob.send(bob.calling('read', {'surface': 'board:traces', 'after': after, 'wait_s': 50}))
        kept = (team.folder / 'bob/tickets/memory.ticket').read_bytes()
        shutil.copy(team.folder / 'bob/tickets/names.ticket', team.folder / 'other.ticket')
        team.does('society', 'remove', 'team', 'bob', '--reason', 'The project is over')
        while (answer := bob.receive()).get('id') != waiting['id']:
            pass
        for error in (answer['result']['structuredContent']['error'], bob.fails('refused', 'read', surface='memory:notes'),
                      bob.fails('refused', 'post_task', once='4', text='More')):
            assert 'bob was removed' in error['what'] and error['untrusted'] == 'The project is over', error
        closed = [item for item in bob.tool('overview')['items'] if item['surface'] != 'bob:acts']
        assert all(item['can'] == [] and 'bob was removed' in item['why_not'] for item in closed), closed
        (team.folder / 'kept.ticket').write_bytes(kept)
        assert 'revoked' in team.does('get', 'bob/memory.organism.toml', 'alice', '--stale', '--key', 'bob/peer.key',
                                      '--ticket', 'kept.ticket', '--ticket', 'other.ticket', status=1)
        assert 'removed' in team.does('agent', 'join', 'bob.invite', '--yes', status=1)
        team.does('society', 'invite', 'team', '--name', 'BOB', '-o', 'back')
        assert team.ask('agent', 'join', 'back', '--yes')['name'] == 'bob'
        bob.tool('post_task', once='5', text='Back again')


def stranger(team):
    """overview tells an agent without an invitation which ticket to ask for, to read and then to act"""
    peer = team.ask('agent', 'new', 'stranger', '-o', 'stranger')['peer']
    with Door(team.folder / 'team/coalition.toml', '--home', str(team.folder / 'stranger')) as door:
        def traces():
            return next(item for item in door.tool('overview')['items'] if item['surface'] == 'board:traces')

        def issue(scope):
            team.does('tickets', 'issue', 'team/coalition.toml', '--key', 'team/node.key', '--sub', peer, '--aud', 'board',
                      '--scope', scope, '-o', f'stranger/tickets/{scope}')

        door.fails('refused', 'take_task')
        assert traces()['can'] == [] and f'--sub {peer}' in traces()['why_not']
        issue('read')
        until(lambda: door.value('read', surface='board:traces')['items'] is not None, 'the ticket')
        assert '--scope write' in door.fails('refused', 'post_task', text='Let me in')['what']
        assert traces()['can'] == ['read'] and '--scope write' in traces()['why_not']
        (team.folder / 'stranger/tickets/read').unlink()
        issue('read write')
        until(lambda: 'post_task' in traces()['can'], 'the ticket')


def restart(team):
    """the host goes on after a restart; what was invited and removed meanwhile counts"""
    with team.door('alice') as alice:
        alice.tool('read', surface='memory:notes', key='alice')
        team.founder.stop()
        file = team.invite('hana')
        assert 'does not answer' in team.does('society', 'remove', 'team', 'dave', '--timeout', 1)
        assert 'host start' in team.does('agent', 'join', file, '--yes', '--timeout', 1, status=3)
        assert 'not told' in team.does('agent', 'leave', 'carol', '--timeout', 1)
        team.founder.start()
        team.does('agent', 'join', file, '--yes', '--timeout', PATIENCE)
        team.does('get', 'dave/memory.organism.toml', 'alice', '--stale', '--key', 'dave/peer.key', '--ticket',
                  'dave/tickets/memory.ticket', status=1)
        assert 'a note' in json.dumps(alice.tool('read', surface='memory:notes', key='alice'))
    assert 'running already' in team.does('host', 'start', '--unsupervised', 'team', status=1)
    with team.door('carol') as carol:
        assert 'carol left' in carol.fails('refused', 'read', surface='memory:notes')['what']


def leaving(team):
    """an agent leaves beside its running door"""
    with team.door('hana') as hana:
        hana.tool('read', surface='board:tasks')
        team.does('agent', 'leave', 'hana')
        assert 'hana left' in until(lambda: hana.value('read', surface='board:tasks')['error'], 'a refusal')['what']
    assert team.states()['hana'] == 'left' and not list((team.folder / 'hana/tickets').iterdir())


def gateway_after_leaving(team):
    """leaving stops a gateway that started on demand and has no client, so the folder can be deleted"""
    for name in 'idle', 'used', 'kept':
        team.join(name)
        team.stack.callback(team.does, 'agent', 'stop', name)
    team.does('agent', 'run', 'idle', '--background', '--linger', NEVER)
    team.does('agent', 'do', 'idle', 'tasks')
    team.does('agent', 'leave', 'idle')
    assert door_pid(team.folder / 'idle') is None
    team.does('agent', 'run', 'kept', '--background')
    with team.door('used') as client:
        client.tool('tasks')
        for name in 'used', 'kept':
            pid = door_pid(team.folder / name)
            team.does('agent', 'leave', name)
            assert pid and door_pid(team.folder / name) == pid, name


def eviction(team):
    """however a membership ends, its holds end and its tasks are ready; its results and artifacts stay"""
    def while_stopped(name):
        team.founder.stop()
        team.does('society', 'remove', 'team', name, '--timeout', 1)
        team.founder.start()

    def remove(name):
        team.does('society', 'remove', 'team', name)

    with team.door('alice') as alice:
        for name, end in (('ivy', remove), ('ivy', remove), ('jon', lambda name: team.does('agent', 'leave', name)),
                          ('kim', lambda name: end_now(team, name)), ('lee', while_stopped)):
            team.join(name)
            held, handed = (alice.tool('post_task', text=text, review=True)['task'] for text in ('Held', 'Handed in'))
            (team.folder / name / 'outbox').mkdir(exist_ok=True)
            (team.folder / name / 'outbox/report').write_text(handed)
            with team.door(name) as guest:
                artifact = guest.tool('attach', path='report')['artifact']
                guest.tool('hold', names=['src/**'], minutes=480)
                for task in held, handed:
                    guest.tool('take_task', task=task, minutes=480)
                guest.tool('finish_task', task=handed, attachments=[artifact])
            alice.fails('stale', 'hold', names=['src/a.c'])
            end(name)
            until(lambda: alice.value('tasks', task=held).get('state') == 'ready', 'the task')
            assert 'membership' in alice.tool('tasks', task=held)['last']['untrusted']
            for minutes in 1, 0:
                alice.tool('hold', names=['src/a.c'], minutes=minutes)
            alice.tool('fetch', artifact=artifact)
            alice.tool('review_task', task=handed, verdict='accept')


def wait_for_end(ticket):
    until(lambda: time.time() > int(re.search(rb'"exp":(\d+)', ticket.read_bytes())[1]), 'the end of a ticket')


def renewal(_):
    """tickets renew themselves, also after they have run out, until the membership ends; it can be extended"""
    with running_team('3s') as team:
        team.join('bob')
        ticket = team.folder / 'bob/tickets/board.ticket'
        wait_for_end(ticket)
        with team.door('bob') as bob:
            bob.tool('post_task', once='1', text='After an absence')
            first = ticket.read_bytes()
            until(lambda: ticket.read_bytes() != first, 'a renewal that nobody asked for')
            pid = door_pid(team.folder / 'bob')
            os.kill(pid, signal.SIGSTOP)
            try:
                wait_for_end(ticket)
            finally:
                os.kill(pid, signal.SIGCONT)
            bob.tool('post_task', once='2', text='After a sleep')
            team.founder.stop()
            wait_for_end(ticket)
            team.founder.start()
            until(lambda: 'error' not in bob.value('read', surface='board:tasks'), 'a read after an outage')
            end_now(team, 'bob')
            assert 'end of its time' in until(lambda: bob.value('read', surface='board:tasks')['error'], 'the end')['what']
            team.does('society', 'invite', 'team', '--name', 'bob', '--extend', '--days', 2)
            bob.tool('post_task', once='3', text='Extended')


def own_agent(team):
    """the founder's own agent does not depend on the address that others dial"""
    team.does('society', 'new', 'behind', '--at', f'127.0.0.1:{free_port()}', '--listen', f'127.0.0.1:{free_port()}')
    with Host(team.folder / 'behind'):
        team.does('agent', 'join', 'behind', '--name', 'own', '--timeout', PATIENCE)
        with team.door('own') as own:
            own.tool('post_task', once='1', text='At home')


def mistakes(team):
    """wrong names, addresses and folders are refused"""
    for name in '../x', 'a b', '', 'é', 'x' * 33, 'board':
        team.does('society', 'invite', 'team', '--name', name, status=2)
    for at in '0.0.0.0', 'a b', 'http://x.example', 'wss://x.example/a?b', 'x.example:0', '':
        team.does('society', 'new', 'other', '--at', at, status=2)
    assert 'not empty' in team.does('society', 'new', 'team', '--at', 'x.example', status=1)
    assert 'only on this machine' in team.does('society', 'invite', 'team', '--name', 'near')
    team.does('society', 'new', 'far', '--at', 'x.example')
    assert 'dials x.example:7700, so' in team.does('society', 'invite', 'far', '--name', 'x')
    assert 'agent join' in team.does('agent', 'do', 'alcie', 'tasks', status=2)
    team.does('society', 'invite', 'team', '--name', 'alice', '--extend', '--allowance', 0)
    assert 'only an admin' in team.does('society', 'invite', 'alice', '--name', 'y', status=1)
    assert 'no agent' in team.does('society', 'remove', 'team', 'x', status=1)
    assert 'cannot be removed' in team.does('host', 'remove', 'team', 'founder', status=1)
    for words in ('host', 'start', '--unsupervised', 'alice'), ('society', 'members', 'nowhere'), ('agent', 'leave', 'team'):
        team.does(*words, status=2)


play_in_team(backlog, closed, asks_first, mail, one_use, secrets, removal, stranger, restart, leaving, gateway_after_leaving,
             eviction, renewal, own_agent, mistakes)
