#!/usr/bin/env python3
"""A pasted secret is erased from three hosts and five gateways, and everything else still verifies.

  live_erase.py PROGRAM
"""
import base64
import functools
import json
import os
import pathlib
import pty
import select
import shutil
import subprocess
import sys
import tempfile

import erase_posts
from erase_bed import await_no_leaks, do, find_leaks
from program import PROGRAM
from tap import PATIENCE, free_port, play, until
from team_bed import Host, Team

SECRET = 'sk-live-7f3a9c51d2e8"b604'  # JSON escapes the quote
TRACE = SECRET[:20].encode()
FORMS = [TRACE, TRACE.hex().encode(), *(base64.b64encode(TRACE[i:])[:20] for i in range(3))]
RUNNING = ('team', 'carol-host', 'dave-host', 'ann', 'bob', 'eve')
STATED = 'ab' * 32
leaks = functools.partial(find_leaks, FORMS)
await_clean = functools.partial(await_no_leaks, FORMS)


def erase_secret(team, name, *options, status=0, secret=SECRET):
    ran = subprocess.run([PROGRAM, 'agent', 'erase', name, '--containing', '--timeout', str(PATIENCE), *options],
                         input=secret + '\n', text=True, capture_output=True, cwd=team.folder, timeout=3 * PATIENCE)
    said = ran.stdout + ran.stderr
    assert ran.returncode == status and SECRET[:12] not in said, ran
    return said


def import_backlog(team, name, *options):
    return team.does('agent', 'import', name, 'issues.jsonl', '--yes', '--timeout', PATIENCE, *options)


def save_proof(team, name, ref, file):
    with team.door(name) as door:
        (team.folder / file).write_text(json.dumps(door.call('verify', {'ref': ref})['result']))


def queue_edit(team):
    """While the hosts are away, kim edits the text that she has read, and then stops."""
    do(team, 'kim', 'tasks', '--task', team.task)
    hosts = team.founder, *team.hosts.values()
    for host in hosts:
        host.stop()
    edit = team.ask('agent', 'do', 'kim', 'update_task', team.task, '--text', f'{SECRET} and more', '--timeout', 1)
    assert edit['queued'], edit
    team.does('agent', 'stop', 'kim')
    for host in hosts:
        host.start()
    for host in hosts:
        host.says('ready:')


def society(team):
    """three hosts, an admin's agent and four guests"""
    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--yes', '--timeout', PATIENCE)
    team.hosts = {}
    for name in 'carol', 'dave':
        team.hosts[name] = team.host(name)
        team.hosts[name].says('ready:')
    until(lambda: team.ask('society', 'members', 'team')['may_fail'] == 1, 'three votes')
    for name in 'bob', 'eve', 'zoe', 'kim':
        team.join(name)
    for mandate in team.folder / 'eve/mandate.toml', team.folder / 'kim/mandate.toml':  # these keep whole copies
        mandate.write_text('offline = true\n' + mandate.read_text())
    for name in 'ann', 'bob', 'eve', 'zoe', 'kim':
        until(lambda name=name: team.ask('society', 'members', name)['trust'] == 'majority', 'the new files')
        team.does('agent', 'run', name, '--background')


def pasted(team):
    """the secret is pasted in a title, a text, a note, a result and an archived task, and others read it"""
    team.before = do(team, 'bob', 'post_task', 'An unrelated task')
    team.task = do(team, 'bob', 'post_task', f'Use {SECRET} here\n\nThe key is {SECRET}.', '--review')['task']
    do(team, 'bob', 'update_task', team.task, '--text', f'Call with {SECRET}\n\nKeep this line.', '--note', f'Or {SECRET}?')
    team.taken = do(team, 'eve', 'take_task', '--task', team.task, '--once', 'first')
    do(team, 'eve', 'finish_task', team.task, '--result', f'Worked with {SECRET}')
    save_proof(team, 'eve', team.before['ref'], 'before.json')
    issues = [{'id': f'bd-{i}', 'title': f'Job {i}', 'status': 'closed', 'close_reason': f'Result {i}'} for i in range(40)]
    issues[0] |= {'description': f'Log in with {SECRET}', 'external_ref': SECRET, 'labels': ['auth'],
                  'comments': [{'author': 'kim', 'text': f'Still {SECRET}'}]}
    issues[1] |= {'labels': ['private-label']}
    (team.folder / 'issues.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
    import_backlog(team, 'bob')
    team.old = until(lambda: (task := do(team, 'ann', 'tasks', '--task', 'bd-0')).get('archived') and task, 'the archive')
    for name in 'ann', 'eve', 'zoe':
        assert len(do(team, name, 'tasks', '--query', SECRET[:12])['items']) == 2
    mandate = team.folder / 'zoe/mandate.toml'
    mandate.write_text('[may]\nupdate_task = "confirm 9/h"\n')
    assert 'waits for the owner' in team.does('agent', 'do', 'zoe', 'update_task', team.task, '--text', f'{SECRET} again', status=1)
    team.does('agent', 'stop', 'zoe')
    shutil.copy(team.folder / 'eve/acts.jsonl', team.folder / 'eve/acts.jsonl.1')  # as after a rotation
    record = until(lambda: team.ask('society', 'archive', 'team', '--task', team.old['id']), "the host's record")
    for host in RUNNING[:3]:  # what a host writes after 4 MiB of traces, and what one of 0.4.0 wrote
        rows = [{'seq': i, 'task': task, 'event': 'Posted', 'by': 'bob', 'text': text, 'index': i}
                for i, task, text in ((1, '0' * 64, 'An unrelated task'), (2, team.old['id'], SECRET))]
        for file, lines in (f'traces/{2:012}.jsonl', rows), (f'tasks/{team.old["id"]}.json', [record]):
            path = team.folder / host / 'archive' / file
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(''.join(json.dumps(row, separators=(',', ':')) + '\n' for row in lines))
    team.hosts['dave'].stop()  # it alone has another such file, which the board adopts as its statement
    stated = json.dumps(record).replace(team.old['id'], STATED).replace('"bd-0"', '"old-1"')
    (team.folder / f'dave-host/archive/tasks/{STATED}.json').write_text(stated + '\n')
    team.hosts['dave'].start()
    until(lambda: 'stated by host dave' in team.does('society', 'archive', 'team'), 'the statement')
    queue_edit(team)
    found = leaks(team, *RUNNING, 'zoe', 'kim')
    for place in 'team/state/log', 'dave-host/state/files', 'eve/acts.jsonl', 'ann/state/segments', 'zoe/state/copies', 'zoe/approvals', 'kim/queue':
        assert any(path.startswith(place) for path in found), (place, found)


def guarded(team):
    """no model can erase, nothing is erased unasked, and a guest erases only what it wrote"""
    with team.door('bob') as door:
        assert 'erase' not in door.tools() and 'error' in door.call('erase', {'task': team.task, 'all': True})
    team.does('agent', 'do', 'bob', 'erase', team.task, status=2)
    assert SECRET not in team.does('agent', 'erase', 'bob', '--containing', SECRET, status=2)
    assert f'{team.task}: the text, by bob' in erase_secret(team, 'bob', status=1)
    assert 'entry 2 (a note), by bob' in team.does('agent', 'erase', 'bob', team.task)
    assert 'writer and admins' in team.does('agent', 'erase', 'eve', team.task, '--entry', 2, '--yes', status=1)
    assert 'has 4' in team.does('agent', 'erase', 'bob', team.task, '--entry', 9, '--yes', status=1)
    assert SECRET in do(team, 'ann', 'tasks', '--task', team.task)['untrusted']['text']


def erased(team):
    """its writer erases it but for another's result and a host's statement, which an admin erases at a hidden prompt"""
    team.hosts['dave'].stop()
    said = erase_secret(team, 'bob', '--yes', status=1)
    assert 'Erased 6 texts' in said and '4 texts could not be erased' in said and 'Revoke' in said, said
    ours, theirs = pty.openpty()
    screen = b''
    with subprocess.Popen([PROGRAM, 'agent', 'erase', 'ann', '--containing', '--timeout', str(PATIENCE)], cwd=team.folder,
                          stdin=theirs, stdout=theirs, stderr=theirs) as command:
        try:
            for prompt, typed in (b'Secret', SECRET + 'x\x7f\n'), (b'undone', 'y\n'), (b'Revoke', ''):
                while prompt not in screen:
                    assert select.select([ours], [], [], PATIENCE)[0], screen
                    screen += os.read(ours, 4096)
                os.write(ours, typed.encode())
            assert command.wait(PATIENCE) == 0 and b'(a result), by eve' in screen and TRACE not in screen, screen
        finally:
            command.kill()
    task = do(team, 'eve', 'tasks', '--task', team.task)
    assert task['untrusted']['text'] == 'Call with [erased]\n\nKeep this line.', task
    assert task['untrusted']['result'] == 'Worked with [erased]' and 'result_outdated' not in task, task
    assert [entry['by'] for entry in task['history'] if entry['cause'] == 'erased' and entry['at']] == ['bob/owner', 'ann/owner']
    assert do(team, 'ann', 'tasks', '--task', 'bd-0')['untrusted']['text'] == 'Job 0\n\nLog in with [erased]'
    assert do(team, 'bob', 'review_task', team.task, 'accept')['state'] == 'done'


def gone(team):
    """it leaves every file of the running hosts and idle gateways, and of the others once they are back"""
    await_clean(team, 'team', 'carol-host', 'ann', 'bob', 'eve')
    assert 'An unrelated task' in (team.folder / f'team/archive/traces/{2:012}.jsonl').read_text()
    again = do(team, 'eve', 'take_task', '--task', team.task, '--once', 'first')
    assert again['repeated'] and again['task'] == team.taken['task'] and 'erased' in again['untrusted'], again
    assert leaks(team, 'dave-host') and leaks(team, 'zoe')
    team.hosts['dave'].start()
    for name in 'zoe', 'kim':
        team.does('agent', 'run', name, '--background')
    until(lambda: team.does('status', '-v', 'bob/coalition.toml').count('removed from this disk') == 6, "the hosts' status")  # the board's, and the workspace's for the traces
    assert leaks(team, 'dave-host') == []
    await_clean(team, 'zoe', 'kim')
    assert 'was erased' in do(team, 'kim', 'overview')['you']['queue']['items'][0]['why']
    assert [item['state'] for item in team.ask('agent', 'approvals', 'zoe', '--all')['items']] == ['expired']


def others_verify(team):
    """other tasks, their refs and their proofs from before and after are as valid as ever"""
    after = do(team, 'bob', 'post_task', 'A later task')
    team.join('new')
    for task, text in (team.before, 'An unrelated task'), (after, 'A later task'):
        assert do(team, 'new', 'tasks', '--task', task['ref'])['untrusted']['text'] == text
        save_proof(team, 'new', task['ref'], 'after.json')
        for file in 'before.json', 'after.json':
            team.does('check', 'proof', file, '--trust', 'new/coalition.toml')
    neighbour = do(team, 'new', 'tasks', '--task', 'bd-1')
    assert neighbour['archived'] and neighbour['untrusted']['result'] == 'Result 1', neighbour
    assert do(team, 'new', 'tasks', '--task', team.taken['ref'])['task'] == team.task
    assert 'No text contains it' in erase_secret(team, 'new')


def stays_gone(team):
    """no later import, export, host or fork has it"""
    team.does('agent', 'erase', 'bob', 'bd-1', '--all', '--yes', '--timeout', PATIENCE)
    source = team.folder / 'issues.jsonl'
    source.write_text(source.read_text().replace('Log in with', 'Sign in with'))
    for name, options in ('bob', ()), ('ann', ()), ('bob', ('--update',)):
        import_backlog(team, name, *options)
    exported = team.does('agent', 'export', 'eve', '--timeout', PATIENCE)
    assert exported.count('"id":"bd-') == 40 and not any(word in exported for word in (SECRET[:12], 'private-label', 'Result 1"'))
    assert do(team, 'eve', 'tasks', '--state', 'all')['total'] == 43
    team.does('society', 'fork', 'carol-host', '--at', f'127.0.0.1:{free_port()}', '-o', 'fork')
    team.does('society', 'add-host', 'team', '--name', 'erin', '-o', 'erin.seat')
    team.does('society', 'host', 'erin.seat', '--at', f'127.0.0.1:{free_port()}', '-o', 'erin-host', '--yes', '--timeout', PATIENCE)
    with Host(team.folder / 'erin-host') as erin:
        team.hosts['carol'].says('proposes that erin gets a seat')
        team.does('society', 'add-host', 'carol-host', '--name', 'erin')
        erin.says('ready:')
    assert 'Job 2' in team.does('society', 'archive', 'erin-host')
    assert leaks(team, *RUNNING, 'zoe', 'kim', 'new', 'fork', 'erin-host') == []


def unerasable(team):
    """the command fails, and does not call a secret absent, while an imported id has it"""
    assert 'imported id' in erase_secret(team, 'bob', '--yes', secret='bd-39', status=1)
    assert 'No text contains it' not in erase_secret(team, 'bob', '--yes', secret='bd-39', status=1)


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    small = Team(pathlib.Path(folder), board='results_mib = 1\n', workspace='mail_kib = 64\n')
    with small.stack:
        small.founder.says('ready')
        failed = play([society, pasted, guarded, erased, gone, others_verify, *erase_posts.STEPS, stays_gone, unerasable], small, go_on=False)
sys.exit(1 if failed else 0)
