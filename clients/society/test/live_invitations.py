#!/usr/bin/env python3
"""One-line and reusable invitations, an owner's agents, the expiry notice and key changes.

  live_invitations.py PROGRAM
"""
import base64
import concurrent.futures
import json
import os
import shutil
import subprocess
import time

from program import PROGRAM, run
from tap import PATIENCE, until
from team_bed import play_in_team

WAIT = '--timeout', str(PATIENCE)


def rows(team, folder='team'):
    return {m['name']: m for m in team.ask('society', 'members', folder)['members']}


def messages(door):
    return [item['untrusted'] for item in door.tool('wait', wait_s=1)['items'] if item['news'] == 'mail']


def start_job(team, line, folder, stdin=False):
    return subprocess.run([PROGRAM, 'agent', 'join', *['-'] * stdin, '--yes', '-o', folder, '--json', *WAIT], cwd=team.folder,
                          env={**os.environ, 'COALITION_INVITATION': '' if stdin else line}, input=line if stdin else '',
                          capture_output=True, text=True, timeout=5 * PATIENCE)


def pasted(team):
    """the line works as an argument, and no error repeats it"""
    team.ask('agent', 'join', 'team', '--name', 'alice', *WAIT)
    line = team.invite('bob', '--allowance', 2).read_text().strip()
    assert list(team.ask('agent', 'join', line, '--yes', '--entry', 'team', *WAIT)['mcpServers']) == ['team']
    for text, status in (line, 1), (line[:100], 2), (line[27:-25], 2):
        assert line[30:60] not in team.does('agent', 'join', text, '--yes', '-o', 'nobody', *WAIT, status=status)
    assert 'COALITION_INVITATION' in team.does('agent', 'join', status=2)


def only_joins(team):
    """the key that an invitation contains neither reads nor writes, and gets no ticket"""
    armored = team.invite('waiting').read_text().strip().removeprefix('BEGIN-COALITION-INVITATION-').partition('-END')[0]
    word = (team.folder / 'team/operator.key').read_text().split()[0]
    (key := team.folder / 'waiting.key').touch(0o600)
    key.write_text(f'{word} {base64.b64decode(armored[:48])[1:33].hex()}\n')
    for words in ('get', 'team/memory.organism.toml', '--map', 'notes'), ('put', 'team/memory.organism.toml', '--map', 'notes', 'k', 'v'):
        assert 'ticket' in team.does(*words, '--key', key, *WAIT, status=1)
    team.does('tickets', 'request', 'team/coalition.toml', '--aud', 'memory', '--days', 1, '-o', 'waiting.ticket', '--key', key, status=1)


def not_attached(team):
    """`attach` refuses an invitation of either form, also quoted in a mail, but not a text that names the markers"""
    outbox, markers = team.folder / 'alice/outbox', 'Copy from BEGIN-COALITION-INVITATION- to -END-COALITION-INVITATION.\n'
    line, long = team.invite('unused').read_text(), team.invite('unused-long', *team.long_form()).read_text()
    (outbox / 'line').write_text(line)
    (outbox / 'long').write_text(long)
    (outbox / 'mail').write_text(markers + 'BEGIN COALITION INVITATION\n' + long.replace('\n', '\r\n> '), 'utf-16')
    (outbox / 'manual').write_text(markers + line[:40] + line[-30:])
    with team.door('alice') as alice:
        for name in 'line', 'long', 'mail':
            assert 'invitation' in alice.fails('mandate', 'attach', once=name, path=name)['what']
        alice.tool('attach', once='manual', path='manual')


def own_agents(team):
    """an owner admits and removes agents within the allowance, and they admit nobody"""
    team.does('agent', 'join', 'bob', '--name', 'bob-a', *WAIT)
    team.does('society', 'invite', 'bob', '--name', 'bob-b', '--days', 999, *WAIT)
    team.does('agent', 'join', 'bob-b.invite', '--yes', *WAIT)
    for sponsor in 'bob', 'bob-a':
        assert 'allowance' in team.does('agent', 'join', sponsor, '--name', 'bob-c', *WAIT, status=1)
    team.does('society', 'invite', 'bob', '--name', 'bob', '--extend', '--allowance', 9, *WAIT, status=1)
    team.does('society', 'remove', 'bob', 'alice', *WAIT, status=1)
    team.does('society', 'remove', 'bob', 'bob-a', *WAIT)
    team.does('agent', 'join', 'bob', '--name', 'bob-c', *WAIT)
    until(lambda: 'bob-b' in rows(team, 'bob'), "the list in an agent's directory")
    listed = rows(team)
    assert (listed['bob-b']['sponsor'], listed['bob-b']['until_s']) == ('bob', listed['bob']['until_s']), listed


def mismatch(team):
    """a newcomer refuses files other than the inviter's; the map `names` cannot add a member"""
    shutil.copytree(team.folder / 'alice', team.folder / 'edited')
    file = team.folder / 'edited/memory.organism.toml'
    file.write_text(file.read_text().replace(', { require = "readers" }', ''))
    team.does('society', 'invite', 'edited', '--name', 'misled', *WAIT)
    assert 'do not match' in start_job(team, (team.folder / 'misled.invite').read_text(), 'nobody').stderr
    key = rows(team)['bob']['peer']
    team.does('put', 'team/names.organism.toml', 'ghost', key, '--key', 'team/operator.key', *WAIT)
    with team.door('alice') as alice:
        until(lambda: any(m.get('state') for m in alice.tool('overview')['team']['members']), 'the member list')
        alice.fails('argument', 'say', once='ghost', to='ghost', text='Hello?')


def notice(team):
    """a member is warned in its last week, and not before"""
    for days, warned in (6, True), (8, False):
        team.join(name := f'guest{days}', '--days', days)
        with team.door(name) as guest:
            said = [guest.tool('wait', wait_s=0).get('warning', '')]
        said += [team.does(*words) for words in (('agent', 'status', name), ('society', 'members', name), ('society', 'members', 'team'))]
        said.append(run('doctor', name, cwd=team.folder).out)
        assert [f'--name {name} --extend' in ' '.join(text.split()) for text in said] == [warned] * 5, said


def job(team):
    """a job gets no old messages, stays while its gateway runs, and then ends by itself"""
    line = team.invite('brief', '--reusable', '--idle', '12s', '--uses', 1).read_text()
    with team.door('alice') as alice:
        alice.tool('say', once='old', text='Before the job')
        sent = time.time()
        until(lambda: time.time() > sent + 1.5, 'a later second')
        name = json.loads(start_job(team, line, 'job').stdout)['name']
        first_end = rows(team)[name]['until_s']
        with team.door('job') as door:
            alice.tool('say', once='new', text='During the job')
            assert until(lambda: messages(door), 'a message') == ['During the job']
            alice.tool('say', once='direct', to=name, text='For the job')
            assert until(lambda: messages(door), 'a message') == ['For the job']
            assert 'limit' in start_job(team, line, 'nobody').stderr
            until(lambda: time.time() > first_end, 'the end of the first lease')
            task = door.tool('post_task', once='late', text='From the job')['task']
        team.does('agent', 'stop', 'job')
        assert name in json.dumps(alice.tool('tasks', task=task))
    until(lambda: name not in rows(team), 'the end of the job')
    assert 'has ended' in start_job(team, line, 'job').stderr


def three_hosts(team):
    """keys that use one invitation at once, at three hosts: exactly one gets in"""
    early = team.invite('early')
    for name in 'carol', 'dave':
        team.host(name)
    until(lambda: all(team.ask('society', 'members', h)['trust'] == 'majority' for h in ('team', 'carol-host', 'dave-host')), 'the trust')
    team.does('agent', 'join', early, '--yes', *WAIT)
    team.does('society', 'invite', 'carol-host', '--name', 'erin', *WAIT)
    line = (team.folder / 'erin.invite').read_text()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        ran = list(pool.map(lambda i: start_job(team, line, f'erin{i}'), range(4)))
    winner, = (json.loads(r.stdout)['peer'] for r in ran if r.returncode == 0)
    assert sum('was used' in r.stderr for r in ran) == 3, ran
    until(lambda: {rows(team, h)['erin']['peer'] for h in ('team', 'carol-host', 'dave-host')} == {winner}, 'the same key everywhere')


def key_change(team):
    """a member keeps its name, tasks, messages and agents after replacing a key, and after losing one"""
    with team.door('bob') as bob, team.door('alice') as alice:
        task = bob.tool('post_task', once='1', text='Posted with the first key')['task']
        alice.tool('say', once='unread', to='bob', text='For the first key', public=True)
    team.does('agent', 'join', 'bob', '--name', 'bob', '--new-key', *WAIT, status=1)
    team.does('society', 'invite', 'guest8', '--name', 'bob', '--new-key', '-o', 'stolen', *WAIT, status=1)
    team.does('agent', 'join', 'bob', '--name', 'bob', '--new-key', '-o', 'bob2', *WAIT)
    shutil.rmtree(team.folder / 'bob2')
    code = team.ask('society', 'invite', 'team', '--name', 'bob', '--new-key', '-o', 'lost.invite', *WAIT)['approval_code']
    team.does('society', 'approve', 'carol-host', 'bob', code, *WAIT)
    team.does('agent', 'join', 'lost.invite', '--yes', '-o', 'bob3', *WAIT)
    with team.door('bob') as old, team.door('bob3') as bob:
        assert 'replaced' in json.dumps(old.fails('refused', 'post_task', once='2', text='Too late'))
        until(lambda: 'For the first key' in messages(bob), 'the unread message')
        until(lambda: task in json.dumps(bob.tool('tasks', state='posted')), 'the transfer')
        assert '"bob"' in json.dumps(bob.tool('tasks', task=task))
        bob.tool('review_task', once='3', task=task, verdict='cancel')
    team.does('society', 'remove', 'bob3', 'bob-c', *WAIT)


def removed(team):
    """a removed member and its agents are shown as removed, and messages to them are refused"""
    team.does('society', 'remove', 'team', 'bob', *WAIT)
    with team.door('alice') as alice:
        def states():
            return {m['name']: m.get('state') for m in alice.tool('overview')['team']['members']}
        until(lambda: states().items() >= {'bob': 'removed', 'bob-b': 'removed', 'alice': None}.items(), 'the states')
        assert 'no longer a member' in json.dumps(alice.fails('argument', 'say', once='gone', to='bob', text='Hello?'))


def twenty_jobs(team):
    """20 jobs join at once with one secret, without the founder's host; withdrawing it ends them all"""
    line = team.invite('ci', '--reusable', *WAIT).read_text()
    team.founder.stop()
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        ran = list(pool.map(lambda i: start_job(team, line, f'job{i}', stdin=i % 2), range(20)))
    assert all(r.returncode == 0 for r in ran), ran
    jobs = {j['name']: j['peer'] for j in (json.loads(r.stdout) for r in ran)}
    assert len(set(jobs.values())) == 20
    assert {name: m['peer'] for name, m in rows(team, 'carol-host').items() if m.get('sponsor') == 'ci'} == jobs
    team.does('society', 'invite', 'carol-host', '--name', 'ci', '--extend', '--days', 3, *WAIT)
    assert 'lasts only until' in start_job(team, line, 'job0').stderr
    with team.door('job0') as door:
        door.tool('post_task', once='1', text='From a job')
        team.does('society', 'remove', 'carol-host', 'ci', *WAIT)
        door.fails('refused', 'post_task', once='2', text='Too late')
    assert 'withdrawn' in start_job(team, line, 'nobody').stderr


play_in_team(pasted, only_joins, not_attached, own_agents, mismatch, notice, job, three_hosts, key_change, removed, twenty_jobs)
