"""Backups of a society's hosts and agents, and what the members see after a restore.

  live_restore.py PROGRAM
"""
import json
import os
import shutil
import subprocess

from program import run
from tap import PATIENCE, Missing, until
from team_bed import play_in_team

HOSTS = {}


def titles(gateway):
    return {task['untrusted']['title'] for task in gateway.tool('tasks')['items']}


def messages(gateway, last, **arguments):
    """What `wait` delivers, up to the message `last`."""
    texts = []

    def more():
        texts.extend(item['untrusted'] for item in gateway.tool('wait', wait_s=1, **arguments)['items'] if item['news'] == 'mail')
        return last in texts
    until(more, f'the message "{last}"')
    return texts


def reports_rollback(gateway, tool, **arguments):
    error = until(lambda: (e := gateway.value(tool, **arguments).get('error', {})).get('code') == 'refused' and e, 'a refusal')
    assert 'went back to older data' in error['what'] and 'coalition agent resync' in error['what'], error


def restore_host(team, host, backup, *options):
    host.stop()
    shutil.rmtree(host.folder)
    said = team.does('restore', backup, host.folder.name, *options)
    host.start()
    return said


def only_host(team):
    """the only host comes back with its members; a running agent is told, and accepts it with one command"""
    for name in 'alice', 'bob', 'removed':
        team.join(name)
    team.does('society', 'remove', 'team', 'removed')
    unused = team.invite('later')
    with team.door('alice') as alice, team.door('bob') as bob:
        alice.tool('post_task', text='Kept')
        for text in 'old 1', 'old 2':
            alice.tool('say', text=text, to='bob')
        assert team.ask('backup', 'team', '-o', 'team.backup', '--with-key')['left_out'] == []
        for i in range(3):
            alice.tool('post_task', text=f'Lost {i}')
            alice.tool('say', text=f'lost {i}', to='bob')
        messages(bob, 'lost 2')
        stale = bob.tool('wait', wait_s=0)['next']
        assert len(titles(bob)) == 4

        said = restore_host(team, team.founder, 'team.backup', '--accept-loss')
        assert 'agent resync' in said and 'repeat each later removal' in said, said
        reports_rollback(bob, 'tasks')
        reports_rollback(bob, 'wait', wait_s=1)
        reports_rollback(bob, 'post_task', text='Refused')
        assert 'agent resync' in team.does('agent', 'status', 'bob')
        team.does('agent', 'stop', 'alice')
        reports_rollback(alice, 'tasks')

        for name in 'alice', 'bob':
            assert os.listdir(team.folder / team.ask('agent', 'resync', name)['kept'])
        alice.tool('say', text='new', to='bob')
        assert messages(bob, 'new', after=stale) == ['new']
        assert titles(bob) == {'Kept'}
    assert 'was removed' in team.does('agent', 'do', 'removed', 'tasks', status=1)
    team.does('agent', 'join', '--no-offline', unused, '--yes', '--timeout', PATIENCE)


def overtaken(team):
    """an agent that was away until the restored host had passed its position misses no new message"""
    team.does('backup', 'team', '-o', 'second.backup', '--with-key')
    with team.door('alice') as alice, team.door('bob') as bob:
        alice.tool('say', text='lost', to='bob')
        messages(bob, 'lost')
    restore_host(team, team.founder, 'second.backup', '--accept-loss')
    team.does('agent', 'resync', 'alice')
    with team.door('alice') as alice:
        for text in 'abc':
            alice.tool('say', text=text, to='bob')
    with team.door('bob') as bob:
        reports_rollback(bob, 'wait', wait_s=1)
        team.does('agent', 'resync', 'bob')
        assert messages(bob, 'c') == list('abc')


def agent(team):
    """a running agent's directory comes back with its identity, files and idempotency keys"""
    bob = team.folder / 'bob'
    (bob / 'empty').mkdir()
    (bob / 'hook').touch(0o755)
    (bob / 'circle').symlink_to('.')
    with team.door('bob') as gateway:
        task = gateway.tool('post_task', text='Once', once='k')['task']
        gateway.tool('say', text='before', to='alice')
        team.does('backup', 'bob', '-o', 'bob/earlier', '--with-key')
        manifest = team.ask('backup', 'bob', '-o', 'bob.backup')
        gateway.tool('say', text='between', to='alice')
    assert manifest['left_out'] == ['bob/circle', 'bob/operator.key', 'bob/peer.key'], manifest['left_out']
    assert not [name for name in manifest['files'] if name.endswith('.key') or 'earlier' in name]
    assert 'verified' in team.does('restore', 'bob.backup', '--check')
    assert 'has a log' in team.does('restore', 'bob.backup', 'bob', '--accept-loss', status=1)
    assert 'differs' in team.does('restore', 'bob.backup', 'later', '--accept-loss', status=1)
    lost = bob.rename(team.folder / 'lost')
    assert '--accept-loss' in team.does('restore', 'bob.backup', 'bob', status=1) and not bob.exists()
    assert 'bob/peer.key is not in the backup' in team.does('restore', 'bob.backup', 'bob', '--accept-loss')
    assert 'own key' in team.does('backup', 'bob', '-o', 'keyless', status=2)
    for key in lost.glob('*.key'):
        shutil.copy(key, bob)
    assert (bob / 'empty').is_dir() and os.access(bob / 'hook', os.X_OK)
    with team.door('bob') as gateway, team.door('alice') as alice:
        again = gateway.tool('post_task', text='Once', once='k')
        assert again['repeated'] and again['task'] == task
        gateway.tool('say', text='after', to='alice')
        assert messages(alice, 'after') == ['before', 'between', 'after']


def in_a_checkout(team):
    """git stages nothing of a backup or a restore, and still sees the user's own files"""
    if not shutil.which('git'):
        raise Missing('needs git')
    checkout = team.folder / 'checkout'
    subprocess.run(['git', 'init', '-q', checkout], check=True)
    team.does('backup', 'bob', '-o', 'checkout/backup', '--with-key')
    for target in 'checkout/new', 'checkout':
        team.does('restore', 'checkout/backup', target, '--accept-loss')
    (checkout / 'own.txt').touch()
    assert subprocess.check_output(['git', 'status', '--porcelain', '-uall'], cwd=checkout, text=True) == '?? own.txt\n'


def not_verified(team):
    """a backup is not called verified with a damaged member, or without the members"""
    team.founder.stop()
    record = team.folder / 'team/members.list'
    good = record.read_bytes()
    record.write_bytes(good[:20])
    assert record.name in team.does('backup', 'team', '-o', 'bad', status=1) and not (team.folder / 'bad').exists()
    record.write_bytes(good)
    team.founder.start()

    manifest = team.ask('backup', 'team', '-o', 'old')
    assert manifest['left_out'] == ['team/node.key', 'team/operator.key']
    del manifest['folders'], manifest['files']['files/membership.json']  # as release 0.3.0 wrote it
    (team.folder / 'old/manifest.json').write_text(json.dumps(manifest))
    assert "lacks the society's members" in team.does('restore', 'old', '--check', status=1)


def healthy(team):
    for part in 'board', 'memory', 'workspace', 'names':
        command = 'committee', 'team/coalition.toml', '--component', part, '--wait', '--timeout', 5
        until(lambda: run(*command, cwd=team.folder).status == 0, f'a healthy {part}')


def three_hosts(team):
    """of three hosts, the founder and another are restored in turn, and nothing is lost"""
    team.join('idle')
    team.does('backup', 'team', '-o', 'team.of-one', '--with-key')
    for name in 'second', 'third':
        other = HOSTS[name] = team.host(name)
        until(lambda: team.states(role='host')[name] == 'seated', f'a seat for {name}')
    for host in team.founder, other:
        healthy(team)
        name = host.folder.name
        team.does('backup', name, '-o', f'{name}.of-three', '--with-key')
        with team.door('alice') as alice:
            alice.tool('post_task', text=f'After the backup of {name}')
        assert 'agent resync' not in restore_host(team, host, f'{name}.of-three')
        host.says('ready')
        healthy(team)
        with team.door('alice') as alice:
            assert f'After the backup of {name}' in titles(alice)


def backup_of_one_host(team):
    """the founder restores a backup from before the other hosts: it signs nothing alone, and rejoins by itself"""
    team.founder.stop()
    shutil.rmtree(team.founder.folder)
    assert 'the backup names no other member' in team.does('restore', 'team.of-one', 'team', status=1)
    assert 'will first listen' in team.does('restore', 'team.of-one', 'team', '--accept-loss')
    team.founder.start()
    with team.door('idle') as idle:  # it knows only the founder
        until(lambda: 'error' not in idle.value('post_task', text='By the idle guest', once='k'), 'the task')
    team.founder.says('listens for')
    team.founder.says('set aside in diverged/')
    team.founder.says('ready')
    healthy(team)
    with team.door('alice') as alice:
        until(lambda: {'By the idle guest', 'After the backup of team'} <= titles(alice), 'both tasks')
    assert len(list(team.founder.folder.glob('*/diverged/*/log/top'))) == 4
    assert not [name for name in team.ask('backup', 'team', '-o', 'team.after')['files'] if 'diverged' in name]
    for host in team.founder.folder.parent.glob('*.log'):
        assert 'conflict' not in host.read_text(), host.read_text()


def later_hosts_were_away(team):
    """the same while the other hosts are stopped: the founder serves alone, and yields when they return"""
    for host in HOSTS.values():
        host.stop()
    restore_host(team, team.founder, 'team.of-one', '--accept-loss')
    team.founder.says('ready')
    team.join('misled')
    with team.door('misled') as misled:
        misled.tool('post_task', text='Only in the old epoch')
    for host in HOSTS.values():
        host.start()
    team.founder.says('set aside in diverged/')
    healthy(team)
    with team.door('alice') as alice:
        until(lambda: 'error' not in alice.value('post_task', text='Together again', once='k'), 'the task')
        assert 'By the idle guest' in titles(alice) and 'Only in the old epoch' not in titles(alice)
    until(lambda: team.states(role='host').get('third') == 'seated' and 'misled' not in team.states(), "the founder's member list")
    assert any(b'Only in the old epoch' in file.read_bytes() for file in team.founder.folder.glob('*/diverged/*/log/*.seg'))
    assert 'has set aside a log' in run('doctor', team.founder.folder)[1]


play_in_team(only_host, overtaken, agent, in_a_checkout, not_verified, three_hosts, backup_of_one_host, later_hosts_were_away)
