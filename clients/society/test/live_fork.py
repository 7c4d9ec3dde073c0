"""`society fork` and `agent follow`: either of two hosts can be deleted without losing a task.

  live_fork.py PROGRAM
"""
import json
import os
import shutil
from pathlib import Path

from tap import PATIENCE, free_port, until
from team_bed import Host, play_in_team

CONTENT = os.urandom(700_000)  # several chunks


def fork(team, source, name):
    return team.ask('society', 'fork', source, '--at', f'127.0.0.1:{free_port()}', '-o', name)


def serve(team, name):
    host = team.stack.enter_context(Host(team.folder / name))
    host.says('ready:')
    return host


def follow(team, agent, source, *options, status=0):
    return team.does('agent', 'follow', agent, source, '--yes', '--json', *(options or ('--timeout', PATIENCE)), status=status)


def files(team, name):
    return {path: path.read_bytes() for path in (team.folder / name).rglob('*') if path.is_file()}


def listing(team, agent):
    with team.door(agent) as door:
        return json.dumps(door.tool('tasks'))


def has_everything(team, agent):
    shutil.rmtree(team.folder / agent / 'inbox', ignore_errors=True)
    with team.door(agent) as door:
        shown = json.dumps(door.tool('tasks', task=team.done))
        assert all(text in shown for text in ('Write the parser', 'a progress note', 'the result', 'bob', 'done')), shown
        assert 'Still open' in json.dumps(door.tool('tasks', task=team.open))
        assert 'use tabs' in json.dumps(door.tool('read', surface='memory:notes'))
        assert Path(door.tool('fetch', artifact=team.artifact)['path']).read_bytes() == CONTENT


def add_host(team, society, name):
    team.does('society', 'add-host', society, '--name', name, '-o', f'{name}.seat')
    team.does('society', 'host', f'{name}.seat', '--at', f'127.0.0.1:{free_port()}', '-o', name, '--yes', '--timeout', PATIENCE)
    return team.stack.enter_context(Host(team.folder / name))


def running(team):
    """a fork of a running host has the tasks with their history, notes, attachments and members"""
    for name in 'alice', 'bob', 'carol', 'eve':
        team.join(name)
    team.invite('late')
    (team.folder / 'bob/outbox/parser.tar').write_bytes(CONTENT)
    with team.door('alice') as alice, team.door('bob') as bob:
        team.done = alice.tool('post_task', text='Write the parser')['task']
        team.open = alice.tool('post_task', text='Still open')['task']
        alice.tool('write', surface='memory:notes', key='style', value='use tabs')
        alice.tool('say', to='bob', text='an old message', public=True)
        bob.tool('take_task', task=team.done)
        bob.tool('update_task', task=team.done, note='a progress note')
        team.artifact = bob.tool('attach', path='parser.tar')['artifact']
        bob.tool('finish_task', task=team.done, result='the result', attachments=[team.artifact])
    team.does('society', 'remove', 'team', 'eve', '--timeout', PATIENCE)
    archived = team.folder / 'team/archive/artifacts' / ('0' * 64)
    archived.parent.mkdir(parents=True, exist_ok=True)
    archived.write_bytes(b'archived')
    (team.folder / 'team/archive/notes').mkdir(exist_ok=True)
    (team.folder / 'team/archive/notes/1-0.jsonl').write_text('{"key": "style", "by": "eve", "text": "use spaces"}\n')
    made = fork(team, 'team', 'split')
    assert 'use spaces' in team.does('society', 'archive', 'split', '--notes')
    assert made['fingerprint'] != team.fingerprint and made['members'] == ['alice', 'bob', 'carol'], made
    assert list(files(team, 'split/archive/artifacts').values()) == [b'archived']
    assert 'nothing was changed' in follow(team, 'bob', made['file'], '--timeout', 1, status=3)
    team.split, key = serve(team, 'split'), (team.folder / 'bob/peer.key').read_bytes()
    team.does('agent', 'run', 'bob', '--background')
    team.previous = json.loads(follow(team, 'bob', made['file']))['previous']
    assert (team.folder / 'bob/peer.key').read_bytes() == key
    has_everything(team, 'bob')
    assert team.states('split').get('late') != team.states()['late']


def refusals(team):
    """a removed member stays out, and nothing changes without consent or with bad input"""
    before = files(team, 'eve') | files(team, 'carol')
    assert 'was removed' in follow(team, 'eve', 'split/fork.json', status=1)
    assert '--yes' in team.does('agent', 'follow', 'carol', 'split/fork.json', status=2)
    assert 'expected' in follow(team, 'carol', 'split/fork.json', '--expect', team.fingerprint, status=1)
    assert 'fork.json' in follow(team, 'carol', 'late.invite', status=2)
    assert 'agent directory' in follow(team, 'team', 'split', status=2)
    assert 'only a host' in team.does('society', 'fork', 'carol', '--at', '127.0.0.1', '-o', 'none', status=2)
    assert 'exists' in team.does('society', 'fork', 'team', '--at', '127.0.0.1', '-o', 'carol', status=1)
    assert files(team, 'eve') | files(team, 'carol') == before


def jobs(team):
    """a job follows a fork, and removing the invitation or its sponsor ends it"""
    team.does('society', 'invite', 'split', '--name', 'gus', '--allowance', 1)
    team.does('agent', 'join', '--no-offline', 'gus.invite', '--yes', '--timeout', PATIENCE)
    for inviter, name in ('split', 'ci'), ('gus', 'nightly'):
        team.does('society', 'invite', inviter, '--name', name, '--reusable', '--timeout', PATIENCE)
        team.does('agent', 'join', '--no-offline', f'{name}.invite', '--yes', '-o', name, '--timeout', PATIENCE)
    fork(team, 'split', 'with-jobs')
    serve(team, 'with-jobs')
    assert team.states('with-jobs').get('ci') != team.states('split')['ci']
    for job, removed in ('ci', 'ci'), ('nightly', 'gus'):
        follow(team, job, 'with-jobs')
        with team.door(job) as door:
            door.tool('post_task', text='From a job')
            team.does('society', 'remove', 'with-jobs', removed, '--timeout', PATIENCE)
            door.fails('refused', 'post_task', text='Too late')


def both_go_on(team):
    """the two societies go on separately, and a member can return, also after an interrupted switch"""
    with team.door('bob') as bob:
        bob.tool('post_task', text='Only in the fork')
        bob.tool('take_task', task=team.open)
        bob.tool('say', to='carol', text='a new message')
    follow(team, 'carol', 'split')
    with team.door('carol') as carol:
        until(lambda: 'a new message' in json.dumps(carol.tool('wait')), 'the message')
    assert 'Only in the fork' in listing(team, 'carol') and 'Only in the fork' not in listing(team, 'alice')
    (team.folder / 'bob/membership.json').unlink()
    follow(team, 'bob', team.previous)
    shown = listing(team, 'bob')
    assert 'Still open' in shown and 'Only in the fork' not in shown


def founder_deleted(team):
    """with the first of two hosts deleted, the second forks with everything, and keeps its queued removal"""
    second = add_host(team, 'team', 'second')
    second.says('ready:')
    until(lambda: team.states('second', 'host').get('second') == 'seated', 'the second host')
    team.founder.stop()
    shutil.rmtree(team.folder / 'team')
    second.stop()
    assert 'is recorded' in team.does('society', 'remove', 'second', 'bob', '--timeout', 1, status=3)
    before = files(team, 'second')
    assert fork(team, 'second', 'heir')['members'] == ['alice', 'carol']
    assert files(team, 'second') == before
    heir = serve(team, 'heir')
    follow(team, 'alice', 'heir/fork.json')
    follow(team, 'bob', 'heir/fork.json', status=1)
    has_everything(team, 'alice')
    heir.stop()
    snapshot, = (path for path in (team.folder / 'heir/state/snap').rglob('*.snap') if b'parser.tar' in path.read_bytes())
    snapshot.write_bytes(snapshot.read_bytes()[:-100])
    assert 'cannot fork team.workspace' in team.does('society', 'fork', 'heir', '--at', '127.0.0.1', '-o', 'none', status=1)
    assert not (team.folder / 'none').exists()


def lost_majority(team):
    """a fork grows to three hosts, and one of them alone forks it again"""
    hosts = [team.split, add_host(team, 'split', 'h2'), add_host(team, 'split', 'h3')]
    until(lambda: 'majority' in (team.folder / 'h3/workspace.organism.toml').read_text(), 'majority trust', 3 * PATIENCE)
    has_everything(team, 'carol')
    for host in hosts:
        host.stop()
    fork(team, 'h3', 'last')
    serve(team, 'last')
    follow(team, 'carol', 'last/fork.json')
    has_everything(team, 'carol')
    assert 'Only in the fork' in listing(team, 'carol')


def second_deleted(team):
    """with the second of two hosts deleted, the first goes on"""
    spare = add_host(team, 'last', 'spare')
    spare.says('ready:')
    spare.stop()
    shutil.rmtree(team.folder / 'spare')
    team.does('society', 'invite', 'last', '--name', 'dan')
    team.does('agent', 'join', '--no-offline', 'dan.invite', '--yes', '--timeout', PATIENCE)
    has_everything(team, 'dan')


if __name__ == '__main__':
    play_in_team(running, refusals, jobs, both_go_on, founder_deleted, lost_majority, second_deleted)
