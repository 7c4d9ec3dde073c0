#!/usr/bin/env python3
"""Actions that need confirmation, which no client could ask for. Speaks TAP."""
import json
import os
import pty
import signal
import subprocess
import sys

from door_bed import PERSON
from owner_bed import join_alice_and, mandate
from program import PROGRAM, run
from tap import PATIENCE, play, until
from team_bed import running_team

DAY_MS = 86_400_000
ALLOW = {'action': 'accept', 'content': {'allow': True}}


def do(team, *words):
    return json.loads(run('agent', 'do', 'alice', *words, '--json', cwd=team.folder).out.splitlines()[0])


def request(team, text, *options):
    return do(team, 'post_task', text, *options)['error']['approval']


def states(team):
    return {item['approval']: item['state'] for item in team.ask('agent', 'approvals', 'alice', '--all')['items']}


def posted(team, text):
    return [item['untrusted']['title'] for item in do(team, 'tasks')['items']].count(text)


def news(team, *options):
    return {item['approval']: item for item in do(team, 'wait', '--wait-s', '0', *options)['items'] if item['news'] == 'approval'}


def approve(team, approval, reply=b'y\n', status=0):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, reply)
    ran = subprocess.run([PROGRAM, 'agent', 'approve', 'alice', approval], cwd=team.folder, stdin=terminal,
                         capture_output=True, text=True, timeout=PATIENCE)
    os.close(keyboard)
    os.close(terminal)
    assert ran.returncode == status, ran
    return ran.stdout + ran.stderr


def rewrite(team, approval, state, days_ago=0, **more):
    """Leaves the file as a gateway would that had crashed so long ago."""
    team.does('agent', 'stop', 'alice')
    file = team.folder / 'alice/approvals.json'
    kept = json.loads(file.read_text())
    at_ms = kept[approval]['asked_ms'] - days_ago * DAY_MS
    kept[approval] |= {'state': state, 'asked_ms': at_ms, 'decided_ms': at_ms, **more}
    file.write_text(json.dumps(kept))


def approved(team):
    """a request survives kill -9, needs a person at a terminal, runs once, and is news to its worker once"""
    words = 'First', '--once', 'k', '--worker', 'two'
    approval = request(team, *words)
    assert request(team, 'First', '--worker', 'two') == approval
    os.kill(team.ask('agent', 'status', 'alice')['pid'], signal.SIGKILL)
    assert 'text: First' in team.does('agent', 'approvals', 'alice')
    piped = subprocess.run([PROGRAM, 'agent', 'approve', 'alice', approval], cwd=team.folder, input=b'y\n', capture_output=True)
    assert piped.returncode == 1 and b'terminal' in piped.stderr, piped
    approve(team, approval, b'\n', status=1)
    assert posted(team, 'First') == 0 and states(team) == {approval: 'waiting'}
    assert 'text: First' in approve(team, approval)
    approve(team, approval)
    team.does('agent', 'decline', 'alice', approval, status=1)
    assert news(team) == {} and do(team, 'tasks', '--worker', 'two')['news'] == 1
    outcome = news(team, '--worker', 'two')[approval]
    assert outcome['state'] == 'done' and outcome['result']['task'] == do(team, 'post_task', *words)['task']
    team.does('agent', 'stop', 'alice')
    assert news(team, '--worker', 'two') == {} and posted(team, 'First') == 1


def crashed(team):
    """a crash before or after the action leaves it done once; one that is too old to tell is not repeated"""
    approval = request(team, 'Second')
    arguments = json.loads((team.folder / 'alice/approvals.json').read_text())[approval]['arguments']
    for _ in 'before', 'after':
        rewrite(team, approval, 'approved', arguments=arguments)
        until(lambda: states(team)[approval] == 'done', 'the action')
        assert posted(team, 'Second') == 1
    approval = request(team, 'Late')
    rewrite(team, approval, 'approved', days_ago=2)
    assert states(team)[approval] == 'unknown' and posted(team, 'Late') == 0


def refused(team):
    """a declined or expired request never runs, nor one that the mandate has since forbidden"""
    declined, expired, forbidden = (request(team, 'Never', '--tags', tag) for tag in 'abc')
    team.does('agent', 'decline', 'alice', declined)
    rewrite(team, expired, 'waiting', days_ago=8)
    for approval in declined, expired, 'a-00000000':
        approve(team, approval, status=1)
    (team.folder / 'alice/mandate.toml').write_text('[may]\n')
    assert 'mandate' in approve(team, forbidden, status=1)
    (team.folder / 'alice/mandate.toml').write_text(mandate('post_task'))
    told = news(team)
    assert [told[a]['state'] for a in (declined, expired, forbidden)] == ['declined', 'expired', 'failed']
    assert posted(team, 'Never') == 0


def clients(team):
    """MCP keeps what nobody answered, but not what a person declined; a model cannot approve"""
    with team.door('alice') as door:
        def answer(text, reply):
            asked = door.call('post_task', {'text': text}, meta=PERSON)['result']
            return door.call('post_task', {'text': text}, requestState=asked['requestState'],
                             inputResponses={'consent': reply})['result']['structuredContent']

        approval = door.call('post_task', {'text': 'Third'})['error']['data']['approval']
        assert door.call('approve', {'approval': approval})['error']['code'] == -32602
        team.does('agent', 'do', 'alice', 'approve', approval, status=2)
        assert answer('Third', {'action': 'cancel'})['error']['approval'] == approval
        assert 'approval' not in answer('Other', {'action': 'decline'})['error']
        assert answer('Third', ALLOW)['task']
        approve(team, approval, status=1)  # the client's confirmation has replaced it
        assert posted(team, 'Third') == 1
        door.legacy = True
        door.rpc('initialize', protocolVersion='2024-11-05', capabilities={})
        approve(team, door.fails('consent', 'post_task', text='Fourth')['approval'])
        assert posted(team, 'Fourth') == 1


def bounded(team):
    """32 requests wait at most, shown without control characters; a damaged file is not overwritten"""
    waiting = [request(team, f'Flood {i} \x1b[2J\u202e') for i in range(32)]
    assert not {'\x1b', '\u202e'} & set(team.does('agent', 'approvals', 'alice'))
    error = do(team, 'post_task', 'One more')['error']
    assert 'approval' not in error and '32' in error['what'], error
    team.does('agent', 'decline', 'alice', waiting[0])
    request(team, 'One more')
    team.does('agent', 'stop', 'alice')
    (team.folder / 'alice/approvals.json').write_text('{')
    assert 'approvals.json' in team.does('agent', 'approvals', 'alice', status=1)
    assert 'approvals.json' in do(team, 'post_task', 'x')['error']['what']
    assert (team.folder / 'alice/approvals.json').read_text() == '{'


with running_team() as society:
    join_alice_and(society)
    (society.folder / 'alice/mandate.toml').write_text(mandate('post_task'))
    failed = play([approved, crashed, refused, clients, bounded], society)
sys.exit(1 if failed else 0)
