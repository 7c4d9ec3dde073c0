#!/usr/bin/env python3
"""An erasure covers attachments, or names those that it could not search. An admin can remove one.

  live_attachments.py PROGRAM
"""
import asyncio
import functools
import gzip
import json
import pathlib
import subprocess
import sys
import tempfile

from erase_bed import await_no_leaks, do, find_leaks
from program import PROGRAM
from tap import PATIENCE, play, until
from team_bed import Team

import coalition
from coalition import aio

SECRET = 'tok-9d41c07be35a62f8'
FORMS = [SECRET.encode(), SECRET.encode('utf-16-le')]
EVERYBODY = 'team', 'ann', 'bob', 'eve', 'zoe'
leaks = functools.partial(find_leaks, FORMS)
await_clean = functools.partial(await_no_leaks, FORMS)


def erase(team, name, *words, status=0, secret=SECRET):
    ran = subprocess.run([PROGRAM, 'agent', 'erase', name, '--yes', '--timeout', str(PATIENCE), *words],
                         input=secret, text=True, capture_output=True, cwd=team.folder, timeout=3 * PATIENCE)
    assert ran.returncode == status and secret not in ran.stdout + ran.stderr, ran
    return ran.stdout + ran.stderr


def attach(team, name, content, *options, file='data.log'):
    path = team.folder / name / 'outbox' / file
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(content)
    artifact = do(team, name, 'attach', path, *(options or ['--public']))['artifact']
    path.unlink()
    return artifact


def fetch(team, name, artifact):
    return pathlib.Path(do(team, name, 'fetch', artifact)['path'])


def remove(team, name, artifact, *options, status=0):
    return team.does('artifact', 'rm', artifact, '--home', name, '--yes', *options, '--timeout', PATIENCE, status=status)


def attached(team):
    items = do(team, 'ann', 'read', 'workspace:artifacts', '--limit', 50)['items']
    return {'blake3:' + item['untrusted']['key']['artifact'] for item in items}


def society(team):
    """an admin's agent and three members"""
    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--yes', '--timeout', PATIENCE)
    for name in 'bob', 'eve', 'zoe':
        team.join(name)
    for name in EVERYBODY[1:]:
        team.does('agent', 'run', name, '--background')


def removing(team):
    """an agent removes only its own copy, even as an admin's, and removing nothing fails unless it is allowed"""
    async def detach(artifact, **options):
        async with aio.Agent(team.folder / 'ann/coalition.toml', home=team.folder / 'ann', timeout=PATIENCE) as admin:
            await admin.detach(artifact, **options)

    file = attach(team, 'bob', b'A report')
    assert 'another member' in remove(team, 'eve', file, status=1)
    assert 'admins may remove' in erase(team, 'eve', '--attachment', file, status=1)
    try:
        asyncio.run(detach(file))
        raise AssertionError("a program removed another member's file")
    except coalition.Refused:
        pass
    kept = fetch(team, 'zoe', file)
    attach(team, 'eve', b'A report')
    assert 'can still be fetched' in remove(team, 'eve', file)
    attach(team, 'eve', b'A report')
    assert "another member's copy remains" in erase(team, 'eve', '--attachment', file, status=1)
    assert attached(team) == {file} and kept.exists()
    attach(team, 'ann', b'A report')
    remove(team, 'ann', file)
    assert 'agent erase HOME --attachment' in remove(team, 'ann', file, status=1)
    assert 'can still be fetched' in remove(team, 'ann', file, '--missing-ok')
    asyncio.run(detach(file, missing_ok=True))
    assert attached(team) == {file} and kept.exists()
    erase(team, 'ann', '--attachment', file)
    assert attached(team) == set()
    until(lambda: not kept.exists(), "the reader's copy to go")
    for name in 'ann', 'bob':
        assert 'nothing was removed' in remove(team, name, file, status=1)
        remove(team, name, file, '--missing-ok')
    asyncio.run(detach(file, missing_ok=True))
    assert 'artifact' in remove(team, 'ann', 'no id', '--missing-ok', status=2)
    assert 'no such attachment' in erase(team, 'ann', '--attachment', file, status=1)


def containing(team):
    """it is found in contents, across pages, in UTF-16, in names and in private files, and leaves every disk"""
    harmless = attach(team, 'bob', b'Nothing here')
    log = attach(team, 'bob', f'TOKEN={SECRET}\n'.encode())
    large = attach(team, 'eve', b'.' * ((4 << 20) - 7) + SECRET.encode())
    wide = attach(team, 'bob', f'TOKEN={SECRET}'.encode('utf-16'))
    named = attach(team, 'bob', b'Only its name', file=f'{SECRET}.txt')
    private = attach(team, 'bob', SECRET.encode(), '--private')
    do(team, 'bob', 'say', 'For you', '--to', 'ann', '--private', '--attachments', private)
    edited = fetch(team, 'eve', wide)
    edited.write_text('What eve made of it')
    for name, artifact in ('eve', log), ('zoe', log), ('zoe', named), ('ann', private):
        fetch(team, name, artifact)
    team.does('agent', 'stop', 'zoe')
    old = team.folder / 'team/archive/artifacts' / log[7:]  # as release 0.4.0 left it
    old.parent.mkdir(parents=True, exist_ok=True)
    old.write_text(SECRET)
    old.with_suffix('.adopted').touch()
    assert 'Erased 4 texts' in erase(team, 'bob', '--containing', status=1)
    assert attached(team) == {harmless, large}
    assert 'Erased 1 text' in erase(team, 'ann', '--containing')
    await_clean(team, *EVERYBODY[:-1])
    assert leaks(team, 'zoe') and edited.read_text() == 'What eve made of it' and attached(team) == {harmless}
    team.does('agent', 'run', 'zoe', '--background')
    await_clean(team, 'zoe')
    assert 'No text contains it, and no attachment' in erase(team, 'ann', '--containing')
    (team.folder / 'ann/outbox').mkdir(exist_ok=True)
    (team.folder / 'ann/outbox/own.txt').write_text(SECRET)
    said = erase(team, 'ann', '--containing')
    assert 'outbox/own.txt contains it' in said and 'No text' not in said, said
    staged = do(team, 'ann', 'attach', team.folder / 'ann/outbox/own.txt')['artifact']
    (team.folder / 'ann/outbox/own.txt').unlink()
    assert 'private/staged' in erase(team, 'ann', '--containing')
    assert 'Erased 1 text' in erase(team, 'ann', '--attachment', staged)


def by_encrypted_id(team):
    """erasing a private file by the id that the hosts know also takes its name from the author's journal"""
    before, path = attached(team), team.folder / f'bob/outbox/{SECRET}.txt'
    path.write_text('Only its name')
    staged = do(team, 'bob', 'attach', path)['artifact']
    path.unlink()
    do(team, 'bob', 'say', 'For you', '--to', 'ann', '--attachments', staged)
    [encrypted] = until(lambda: attached(team) - before, 'the upload')
    assert encrypted != staged and leaks(team, 'bob')
    erase(team, 'ann', '--attachment', encrypted)
    await_clean(team, 'bob')


def whole_task(team):
    """--all erases the attachments of an archived task and its notes, but not a file that it only cites"""
    posted, noted, result = (attach(team, name, f'{i} {SECRET}'.encode()) for i, name in enumerate(('bob', 'eve', 'eve')))
    cited = attach(team, 'zoe', b"Zoe's work")
    task = do(team, 'bob', 'post_task', 'Spam', '--attachments', posted, '--attachments', cited)['task']
    do(team, 'eve', 'update_task', task, '--note', 'See this', '--attachments', noted)
    do(team, 'eve', 'take_task', '--task', task)
    do(team, 'eve', 'finish_task', task, '--result', 'Done', '--attachments', result)
    issues = [{'id': f'old-{i}', 'title': f'Job {i}', 'status': 'closed', 'close_reason': 'Done'} for i in range(40)]
    (team.folder / 'issues.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
    team.does('agent', 'import', 'bob', 'issues.jsonl', '--yes', '--timeout', PATIENCE)
    until(lambda: 'archived' in do(team, 'ann', 'tasks', '--task', task), 'the archive')
    assert f'--attachment {posted}' in erase(team, 'ann', task)
    assert f'erase it with --attachment {cited}' in erase(team, 'ann', task, '--all', status=1)
    assert attached(team) & {posted, noted, result, cited} == {cited}
    await_clean(team, *EVERYBODY)
    sent = do(team, 'zoe', 'say', 'Here', '--attachments', cited)
    assert f'--attachment {cited}' in erase(team, 'zoe', '--message', sent['mail'].split('#')[1].split('~')[0])


def unsearched(team):
    """the command names what it cannot search or erase, and fails"""
    packed = attach(team, 'bob', gzip.compress(SECRET.encode() * 9))
    private = attach(team, 'bob', SECRET.encode(), '--private')
    sent = do(team, 'bob', 'say', SECRET, '--to', 'eve', '--private')
    lost = attach(team, 'bob', b'No host has this')
    [file] = (team.folder / 'team/state').rglob(f'*{lost[-40:]}*')
    file.unlink()
    do(team, 'bob', 'hold', f'keys/{SECRET}')
    said = erase(team, 'ann', '--containing', '--json', status=1)
    for part in (f'{packed}, by bob, was not searched: it is compressed', f'{private}, by bob, was not searched: it is private',
                 f'{lost}, by bob, was not searched', f'can read one: {sent["mail"].split("#")[1].split("~")[0]}', 'name of a reservation'):
        assert said.count(part) == 2, (part, said)  # as a warning, and in the JSON
    assert 'No text contains it' not in said
    for artifact in packed, private, lost:
        erase(team, 'ann', '--attachment', artifact)
    assert 'attachment' not in erase(team, 'ann', '--containing', status=1)


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    small = Team(pathlib.Path(folder), board='results_mib = 1\n')
    with small.stack:
        small.founder.says('ready')
        failed = play([society, removing, containing, by_encrypted_id, whole_task, unsearched], small, go_on=False)
sys.exit(1 if failed else 0)
