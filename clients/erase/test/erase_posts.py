"""The steps of live_erase.py that erase a secret from messages and shared notes."""
import functools
import json
import subprocess

from erase_bed import await_no_leaks, do, find_leaks
from program import PROGRAM
from tap import PATIENCE, until

SECRET = 'pw-4c1e77d0a95b3f28'
leaks = functools.partial(find_leaks, [SECRET.encode()])
await_clean = functools.partial(await_no_leaks, [SECRET.encode()])


def erase(team, name, *words, status=0):
    ran = subprocess.run([PROGRAM, 'agent', 'erase', name, '--yes', '--timeout', str(PATIENCE), *map(str, words)],
                         input=SECRET, text=True, capture_output=True, cwd=team.folder, timeout=3 * PATIENCE)
    assert ran.returncode == status and SECRET not in ran.stdout + ran.stderr, ran
    return ran.stdout + ran.stderr


def read_all(team, name, surface):
    page, items = {'more': True, 'next': f'{surface}#0~00000000'}, []
    while page['more']:
        page = do(team, name, 'read', surface, '--after', page['next'])
        items += page['items']
    return items


def number(sent):
    return sent['mail'].split('#')[1].split('~')[0]


def pasted(team):
    """it is in an archived message, two new ones, two versions of a note, the key of another, and stored answers"""
    team.first = do(team, 'bob', 'say', 'Hello')
    team.old = do(team, 'bob', 'say', f'Use {SECRET}')
    for i in range(3):
        do(team, 'eve', 'say', f'{i} ' + 'x' * 3000)
    until(lambda: all(any('/archive/mail/' in path for path in leaks(team, host))
                      for host in ('team', 'carol-host', 'dave-host')), 'archived mail')
    team.messages = [team.old, do(team, 'eve', 'say', f'Bob said {SECRET}'),
                     do(team, 'bob', 'say', f'Again {SECRET}', '--to', 'eve', '--cites', team.before['task'])]
    do(team, 'bob', 'write', 'plan', '--value', f'Old {SECRET}')
    do(team, 'bob', 'write', 'plan', '--value', f'Keep {SECRET} this'.ljust(7990, '.') + SECRET)  # across two pages of the history
    do(team, 'eve', 'write', SECRET, '--value', 'a value')
    do(team, 'eve', 'write', 'other', '--value', 'private words')
    assert SECRET in json.dumps(do(team, 'bob', 'take_task', '--task', team.before['task'])['messages'])
    assert SECRET in team.does('agent', 'do', 'ann', 'write', 'plan', '--value', 'x', '--if-version', 0, '--json', status=1)
    assert {'ann/acts.jsonl', 'bob/acts.jsonl'} <= set(leaks(team, 'ann', 'bob'))
    for name in 'eve', 'zoe':
        assert SECRET in json.dumps([read_all(team, name, 'workspace:mail'), do(team, name, 'read', 'memory:notes')])
    team.does('agent', 'stop', 'zoe')
    assert leaks(team, 'zoe') and any('/state/files/' in path for path in leaks(team, 'dave-host'))


def erased(team):
    """a guest erases what it wrote, and an admin the rest"""
    team.hosts['dave'].stop()
    assert 'author and admins' in erase(team, 'eve', '--message', number(team.old), status=1)
    assert 'author and admins' in erase(team, 'bob', '--note', 'other', status=1)
    erase(team, 'bob', '--message', 99, status=1)
    erase(team, 'bob', '--message', 1, '--note', 'plan', status=2)
    said = erase(team, 'bob', '--containing', status=1)
    assert 'Erased 4 texts' in said and '2 texts could not be erased' in said, said
    assert 'Erased 2 texts' in erase(team, 'ann', '--containing')
    assert 'No text contains it' in erase(team, 'eve', '--containing')
    assert 'Erased 1 text' in erase(team, 'eve', '--note', 'other')


def recorded(team):
    """readers get the other messages and notes, and who erased what"""
    team.join('kit')
    for name in 'eve', 'kit':
        mail = json.dumps(read_all(team, name, 'workspace:mail'))
        assert SECRET not in mail and all(f'Message {number(sent)} was erased' in mail for sent in team.messages), mail
        do(team, name, 'verify', team.first['mail'])
        assert 'was erased' in team.does('agent', 'do', name, 'verify', team.old['mail'], status=1)
    assert json.dumps(read_all(team, 'kit', 'workspace:erasures')).count('"Message"') == 3
    assert 'Keep [erased] this' in json.dumps(do(team, 'kit', 'read', 'memory:notes', '--key', 'plan'))
    for key, by in ('other', 'eve'), ('[erased]', 'ann'):
        [row] = do(team, 'kit', 'read', 'memory:notes', '--history', '--key', key)['items']
        assert (row['author'], row['erased_by'], row['untrusted']['value']) == ('eve', by, '[erased]'), row
    do(team, 'bob', 'say', 'Still here', '--to', 'kit')
    until(lambda: 'Still here' in json.dumps(do(team, 'kit', 'wait')), 'the next message')


def gone(team):
    """it leaves every file of the hosts and gateways, also of those that were off"""
    await_clean(team, 'team', 'carol-host', 'ann', 'bob', 'eve', 'kit')
    assert 'Hello' in ''.join(path.read_text() for path in (team.folder / 'team/archive/mail').iterdir())
    assert leaks(team, 'dave-host')
    team.hosts['dave'].start()
    team.does('agent', 'run', 'zoe', '--background')
    await_clean(team, 'dave-host', 'zoe')
    until(lambda: '"pending":false' in (status := json.dumps(team.ask('status', 'team'), separators=(',', ':')))
          and '"pending":true' not in status, 'the status')


def private(team):
    """an erased private message leaves its recipient, who keeps the others for the keys of their files"""
    def kept():
        return list((team.folder / 'ann/private/messages').glob('*/*'))
    (team.folder / 'bob/outbox').mkdir(exist_ok=True)
    (team.folder / 'bob/outbox/file').write_text('Private')
    file = do(team, 'bob', 'attach', team.folder / 'bob/outbox/file', '--private')['artifact']
    sent = [do(team, 'bob', 'say', text, '--to', 'ann', '--private', '--attachments', file) for text in ('One', 'Two')]
    until(lambda: do(team, 'ann', 'wait') and len(kept()) == 2, 'both messages')
    erase(team, 'bob', '--message', number(sent[0]))
    until(lambda: len(kept()) == 1, 'one message')


STEPS = [pasted, erased, recorded, gone, private]
