#!/usr/bin/env python3
"""Three hosts keep attachments and old mail as files, and adopt what earlier releases archived.

  live_files.py PROGRAM
"""
import json
import os
import pathlib
import re
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from tap import PATIENCE, free_port, play, until
from team_bed import Host, Team

HOSTS = 'team', 'bea-host', 'cem-host'


def act(gateway, tool, **arguments):
    return gateway.tool(tool, once=os.urandom(8).hex(), **arguments)


def attach(team, gateway, content, **options):
    (team.folder / 'ann/outbox').mkdir(exist_ok=True)
    (team.folder / 'ann/outbox/data.bin').write_bytes(content)
    return act(gateway, 'attach', path='data.bin', **(options or {'public': True}))['artifact']


def fetch(gateway, artifact):
    path = pathlib.Path(act(gateway, 'fetch', artifact=artifact)['path'])
    content = path.read_bytes()
    path.unlink()
    return content


def remove(team, artifact):
    team.does('artifact', 'rm', artifact, '--home', 'ann', '--yes')


def stored(team, host, artifact):
    return [path for path in (team.folder / host / 'state').rglob(f'*{artifact[-40:]}*') if path.is_file()]


def copies(gateway, artifact=''):
    items = gateway.tool('read', surface='workspace:artifacts', limit=50)['items']
    return [item for item in items if artifact[7:] in str(item['key'])]


def restart(team, name):
    team.hosts[name].stop()
    team.hosts[name].start()
    team.hosts[name].says('ready')


def majority(team):
    """a file is attached while a host is down, outside the log; that host gets it; removing it frees the disks"""
    content = os.urandom(3_000_000)
    team.hosts['cem-host'].kill()
    with team.door('ann') as ann:
        artifact = attach(team, ann, content)
    assert all(stored(team, host, artifact) for host in HOSTS[:2]) and not stored(team, 'cem-host', artifact)
    files = [path for path in (team.folder / 'team/state').rglob('*') if path.is_file()]
    assert sum(content[1000:1100] in path.read_bytes() for path in files) == 1
    team.hosts['cem-host'].start()
    until(lambda: stored(team, 'cem-host', artifact), 'the third copy')
    with team.door('bob') as bob:
        assert fetch(bob, artifact) == content
    remove(team, artifact)
    until(lambda: not any(stored(team, host, artifact) for host in HOSTS), 'the deletion')


def private_resumes(team):
    """a repeated private upload continues the interrupted one; a later one is encrypted anew"""
    content, uploads = os.urandom(20_000_000), team.folder / 'ann/private/uploads'
    (team.folder / 'ann/outbox/data.bin').write_bytes(content)
    with team.door('bob') as bob:
        with ThreadPoolExecutor() as pool, team.door('ann') as ann:
            attempt = pool.submit(act, ann, 'attach', path='data.bin', private=True)
            until(lambda: copies(bob) or attempt.done(), 'the declaration')
            ann.kill()
        interrupted, begun = any(uploads.iterdir()), copies(bob)
        with team.door('ann') as ann:
            artifact = attach(team, ann, content, private=True)
            assert not interrupted or (len(copies(ann)) == 1 and artifact[7:] in str(begun)), copies(ann)
            assert not any(uploads.iterdir())
            assert attach(team, ann, b'small', private=True) != attach(team, ann, b'small', private=True)
    remove(team, artifact)


def archive(team, host, files):
    folder = team.folder / host / 'archive/artifacts'
    folder.mkdir(exist_ok=True)
    for artifact, content in files:
        (folder / artifact[7:]).write_bytes(content)
        about = {'artifact': artifact, 'name': 'old.bin', 'by': 'old', 'bytes': len(content)}
        (folder / f'{artifact[7:]}.json').write_text(json.dumps(about))


def adoption(team):
    """archived files can be fetched again; only a quorum names their owner; lost ones are reported; removed ones stay so"""
    contents = [os.urandom(100_000) for _ in range(3)]
    with team.door('ann') as ann:
        agreed, disputed, lost = ids = [attach(team, ann, content) for content in contents]
        act(ann, 'post_task', text='Needs three files', attachments=ids)
    for artifact in ids:
        remove(team, artifact)
    team.join('old')  # the files' owner in the archives, which has not removed them
    with team.door('old') as old:
        owner = old.tool('overview')['you']['peer']
    files = list(zip(ids, contents))
    for host, count in ('team', 1), ('bea-host', 2):
        archive(team, host, files[:count])
        (team.folder / host / 'archive/artifacts-missing.jsonl').unlink()
        restart(team, host)
    team.founder.says('no host has 1 of the attachments')
    assert [json.loads(line)['artifact'] for line in (team.folder / 'team/archive/artifacts-missing.jsonl').open()] == [lost]
    with team.door('bob') as bob:
        assert [fetch(bob, artifact) for artifact in (agreed, disputed)] == contents[:2]
        found = copies(bob, agreed) + copies(bob, disputed)
        assert [owner in str(copy['key']) for copy in found] == [True, False], (owner, found)
    until(lambda: len(list(team.folder.glob('*/archive/artifacts/*.adopted'))) == 3, 'the marks')
    team.does('artifact', 'rm', disputed, '--home', 'bob', '--yes', status=1)
    with team.door('bob') as bob:
        assert copies(bob, disputed)
        for artifact in agreed, disputed:
            team.does('artifact', 'rm', artifact, '--home', 'old', '--yes')
        until(lambda: not copies(bob, disputed), 'the removal by its author')
        team.does('agent', 'leave', 'old', '--yes')
        until(lambda: 'old' not in [item['key'] for item in bob.tool('read', surface='names:names')['items']], 'the name to go')
        archive(team, 'cem-host', files[:2])
        restart(team, 'cem-host')
        until(lambda: len(list(team.folder.glob('*/archive/artifacts/*.adopted'))) == 5, "the late host's marks")
        assert not copies(bob, agreed) + copies(bob, disputed)


def old_mail(team):
    """mail goes on past its cap; an absent agent gets its messages from the archive, and every host has them"""
    with team.door('bob') as bob:
        while bob.tool('wait')['more']:
            pass
    with team.door('ann') as ann:
        secret = attach(team, ann, b'the offer', private=True)
        act(ann, 'say', text='first', to='bob', public=True)
        act(ann, 'say', text='second', to='bob', private=True, attachments=[secret])
        team.hosts['cem-host'].kill()
        for i in range(1150):
            act(ann, 'say', text='😀' * 4000, to='ann' if i != 1149 else 'bob', public=True)
    team.hosts['cem-host'].start()
    news = []
    with team.door('bob') as bob:
        until(lambda: news.extend(i for i in bob.tool('wait')['items'] if i['news'] in ('mail', 'missed')) or len(news) >= 3, 'mail')
        assert [(i['untrusted'][:6], i.get('archived')) for i in news] == [('first', True), ('second', True), ('😀' * 6, None)], news
        assert fetch(bob, secret) == b'the offer'
    until(lambda: len(list((team.folder / 'cem-host/archive/mail').glob('*.jsonl'))) >= 17, 'the archive of the third host')
    mail = [json.loads(line) for line in team.does('society', 'archive', 'cem-host', '--mail', '--json').splitlines()]
    assert [m['index'] for m in mail] == list(range(1, len(mail) + 1)) and mail[0]['text'] == 'first'


def forked(team):
    """a fork's host has every old message in its archive, also those that no host had copied there, and new mail works"""
    def mail(host):
        return [json.loads(line) for line in team.does('society', 'archive', host, '--mail', '--json').splitlines()]

    with team.door('ann') as ann:
        artifact = attach(team, ann, b'kept')
    until(lambda: stored(team, 'cem-host', artifact), 'the third copy')
    for host in team.hosts.values():
        host.stop()
    for path in sorted((team.folder / 'cem-host/archive/mail').iterdir())[3:]:
        path.unlink()
    for source, name in ('cem-host', 'fork'), ('fork', 'again'):
        team.does('society', 'fork', source, '--at', f'127.0.0.1:{free_port()}', '-o', name)
    old = mail('again')
    assert [m['index'] for m in old] == list(range(1, 1153)) and (old[0]['text'], old[-1]['by']) == ('first', 'ann')
    with Host(team.folder / 'again') as host:
        host.says('ready:')
        team.does('agent', 'follow', 'ann', 'again', '--yes', '--timeout', PATIENCE)
        with team.door('ann') as ann:
            assert fetch(ann, artifact) == b'kept'
            for _ in range(70):
                act(ann, 'say', text='🙂' * 4000, to='ann', public=True)
        until(lambda: list(team.folder.glob('again/archive/mail/*.jsonl')), "the fork's own archive")
    assert mail('again')[len(old)]['text'][0] == '🙂'


def erased(team):
    """an admin erases a message that has left the stream, and every host replaces its segment"""
    def has_first(host):
        return json.loads(team.does('society', 'archive', host, '--mail', '--json').splitlines()[0])['index'] == 1

    for host in team.hosts.values():
        host.start()
    team.founder.says('ready')
    team.does('agent', 'join', 'team', '--name', 'ida', '--yes', '--timeout', PATIENCE)
    words = '--message', 1, '--yes', '--timeout', PATIENCE
    assert 'author and admins' in team.does('agent', 'erase', 'bob', *words, status=1)
    said = team.does('agent', 'erase', 'ida', *words)
    assert 'Erased 1 text' in said and 'warning' not in said, said
    assert 'erased already' in team.does('agent', 'erase', 'ida', *words, status=1)
    until(lambda: not any(map(has_first, HOSTS)), 'the archives')


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    bed = Team(pathlib.Path(scratch))
    with bed.stack:
        bed.founder.says('ready')
        mandate = bed.folder / 'team/mandate.toml'
        mandate.write_text(re.sub(r'"\d+/h"', '"9999/h"', mandate.read_text()))
        bed.hosts = dict(zip(HOSTS, [bed.founder, bed.host('bea'), bed.host('cem')]))
        bed.founder.says('has taken trust')
        for member in 'ann', 'bob':
            bed.join(member)
        failed = play([majority, private_resumes, adoption, old_mail, forked, erased], bed, go_on=True)
sys.exit(1 if failed else 0)
