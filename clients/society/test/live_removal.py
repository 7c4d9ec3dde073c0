#!/usr/bin/env python3
"""A removal holds under wrong clocks and damaged files, and is reported only once it holds.

  live_removal.py PROGRAM
"""
import contextlib
import json
import os
import shutil
from unittest import mock

from clocks import DAY, HOUR, clock_variables
from program import run
from tap import PATIENCE, Missing, free_port, until
from team_bed import Host, play_in_team



def write(team, name):
    """With the stored ticket, which no gateway has renewed or deleted."""
    return run('put', f'{name}/memory.organism.toml', name, 'here', '--key', f'{name}/peer.key', '--ticket',
               f'{name}/tickets/memory.ticket', '-t', PATIENCE, cwd=team.folder)


def is_out(team, name):
    return 'revoked' in write(team, name).err


def remove(team, name, status=0, folder='team', timeout=PATIENCE):
    return team.does('society', 'remove', folder, name, '--timeout', timeout, status=status)


@contextlib.contextmanager
def stopped(team):
    team.founder.stop()
    yield team.folder / 'team/state'
    team.founder.start()
    team.founder.says('ready')


@contextlib.contextmanager
def clock_ahead(team, seconds):
    """For the host, and for all commands within the block."""
    with mock.patch.dict(os.environ, clock_variables(team.folder / 'shift', seconds)):
        with stopped(team):
            pass
        yield
    with stopped(team):
        pass


def reads(team, name):
    with team.door(name) as door:
        until(lambda: not door.call('read', {'surface': 'memory:notes'})['result'].get('isError'), f'{name} to read')


def lost_ledger(team):
    """a removal needs no record of the tickets, and a new invitation readmits the same key"""
    team.join('bob')
    key = team.join('eve')['peer']
    with stopped(team) as state:
        shutil.rmtree(next(state.glob('notes/*/issued-*')).parent)
    remove(team, 'eve')
    assert is_out(team, 'eve')
    assert team.join('eve')['peer'] == key and write(team, 'eve').status == 0


def older_record(team):
    """a log from before the removal does not readmit a member that the revocation list still names"""
    team.join('ivy')
    with stopped(team) as state:
        shutil.copytree(state.parent, team.folder / 'before')
    remove(team, 'ivy')
    with stopped(team):
        shutil.copytree(state / 'revocations', team.folder / 'before/state/revocations', dirs_exist_ok=True)
        shutil.rmtree(state.parent)
        (team.folder / 'before').rename(state.parent)
    assert is_out(team, 'ivy')
    team.does('agent', 'join', 'ivy.invite', '--yes', status=1)
    with team.door('ivy') as ivy:
        assert 'was removed' in json.dumps(ivy.fails('refused', 'tasks'))
    assert team.states()['ivy'] == 'removed'


def damaged_list(team):
    """the founder rebuilds a damaged list"""
    remove(team, 'eve')
    with stopped(team) as state:
        next(state.glob('revocations/*')).write_bytes(b'damaged')
    assert is_out(team, 'eve') and write(team, 'bob').status == 0


def damaged_copy(team):
    """a damaged copy of the member list is replaced from the log"""
    team.join('dan')
    with stopped(team):
        (team.folder / 'team/members.list').write_bytes(b'damaged')
        assert 'restart the host' in remove(team, 'dan', status=1)
    assert is_out(team, 'eve') and write(team, 'dan').status == 0 and team.states()['dan'] == 'member'


def damaged_record(team):
    """an unreadable record postpones the import, and commands work on the files meanwhile"""
    team.does('society', 'new', 'early', '--at', f'127.0.0.1:{free_port()}')
    damaged = team.folder / 'early/members/damaged.json'
    damaged.write_text('{')
    with Host(team.folder / 'early') as host:
        host.says('not replicated until')
        for name in 'ann', 'ben':
            team.does('agent', 'join', 'early', '--name', name, '--timeout', PATIENCE)
        assert damaged.name in remove(team, 'other', status=1, folder='early')
        shutil.copytree(team.folder / 'early', team.folder / 'twin', ignore=shutil.ignore_patterns('state', '*.new'))
        assert 'runs from this directory' in remove(team, 'ann', status=1, folder='twin', timeout=5)
        remove(team, 'ann', folder='early')
        record = next(team.folder.glob('early/members/ben-*.json'))
        record.rename(team.folder / 'aside')
        until(lambda: is_out(team, 'ben'), 'the refusal of a key without a record')
        (team.folder / 'aside').rename(record)
        damaged.unlink()
        until((team.folder / 'early/members.list').exists, 'the import')
        assert is_out(team, 'ann') and write(team, 'ben').status == 0


def by_operator(team):
    """a ticket that the operator revoked is not replaced early"""
    said = team.does('tickets', 'revoke', 'team/coalition.toml', '--key', 'team/operator.key', '--sub', team.join('joe')['peer'])
    assert 'society remove' in said
    team.does('agent', 'join', 'joe.invite', '--yes')
    assert is_out(team, 'joe')


def unstored_list(team):
    """a removal holds although the revocation list cannot be stored"""
    shutil.copytree(team.folder / 'team', team.folder / 'copy', ignore=shutil.ignore_patterns('state', '*.new'))
    obstacle = next(team.folder.glob('team/state/revocations/*')).with_suffix('.tmp')
    (obstacle / 'full').mkdir(parents=True)
    remove(team, 'dan')
    with stopped(team):
        shutil.rmtree(obstacle)
    assert is_out(team, 'dan')


def another_user(team):
    """root changes nothing in another user's directory"""
    team.join('gus')
    paths = [path for name in ('copy', 'gus') for path in (team.folder / name).rglob('*')]
    try:
        for path in paths:
            os.chown(path, 61000, -1)
    except OSError:
        raise Missing('it needs root') from None
    for words in (('society', 'remove', 'copy', 'bob'), ('society', 'invite', 'copy', '--name', 'bob', '--extend'),
                  ('host', 'start', '--unsupervised', 'copy'), ('agent', 'do', 'gus', 'tasks'), ('agent', 'leave', 'gus')):
        ran = run(*words, cwd=team.folder)
        assert ran.status != 0 and 'without sudo' in ran.err, (words, ran)
    assert team.states('copy')['bob'] == 'member'
    assert not [path for name in ('copy', 'gus') for path in (team.folder / name).rglob('*') if path.stat().st_uid != 61000]


def fast_clock(team):
    """after a fast clock is corrected, removals hold and those who joined meanwhile get valid tickets"""
    team.join('fay')
    team.join('hal')
    with clock_ahead(team, 2 * HOUR):
        remove(team, 'fay')
        team.join('kim')
    remove(team, 'hal')
    assert is_out(team, 'fay') and is_out(team, 'hal')
    with team.door('kim') as kim:
        kim.tool('write', surface='memory:notes', key='kim', value='here')


def fortnight(team):
    """the first overview after a fortnight renews the tickets first"""
    with clock_ahead(team, 14 * DAY), team.door('bob') as bob:
        assert not [item for item in bob.tool('overview')['items'] if 'why_not' in item]
    reads(team, 'bob')


def first_list(team):
    """so does the first list of tasks, which would otherwise take the board for one without reviews"""
    with team.door('bob') as bob:
        task = bob.tool('post_task', text='Review this', review=True)['task']
        bob.tool('take_task', task=task)
        bob.tool('finish_task', task=task, result='Done')
    with clock_ahead(team, 14 * DAY), team.door('bob') as bob:
        assert bob.tool('tasks')['counts'] == {'review': 1}
    reads(team, 'bob')


def ended_too_early(team):
    """a membership that a fast clock ended is back once the clock is right"""
    team.join('lee', '--days', 5)
    team.does('society', 'invite', 'team', '--name', 'lee', '--extend', '--days', 1)
    with clock_ahead(team, 2 * DAY):
        assert is_out(team, 'lee')
    reads(team, 'lee')


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def full_list(team):
    """a full list fails neither the removal nor the host; --replace makes room, and earlier removals stay"""
    team.join('max')
    root, entries = bytes.fromhex(next(team.folder.glob('team/state/revocations/*')).name), 63400
    body = root + varint(1) + varint(1) + varint(entries) + b''.join(i.to_bytes(16, 'big') for i in range(entries))
    (team.folder / 'long.list').write_bytes(varint(len(body)) + body + varint(0))
    revoke = 'tickets', 'revoke', 'team/coalition.toml', '--key', 'team/node.key', '-t', PATIENCE
    team.does(*revoke, '--list', 'long.list')
    remove(team, 'max')
    assert is_out(team, 'max')
    with stopped(team):
        pass
    team.founder.says('list is full')
    team.does(*revoke, '--replace', '--jti', '1' * 32)
    remove(team, 'max')
    assert is_out(team, 'max') and is_out(team, 'hal')


def other_hosts(team):
    """with another host, remove succeeds only while the founder's host runs"""
    team.host('carol').says('ready')
    until(lambda: team.states(role='host')['carol'] == 'seated', 'the seat')
    with stopped(team):
        assert 'other hosts accept' in remove(team, 'kim', status=3, timeout=1)
    remove(team, 'kim')
    ours, theirs = (next(team.folder.glob(f'{name}/state/revocations/*')) for name in ('team', 'carol-host'))
    until(lambda: ours.read_bytes() == theirs.read_bytes(), 'the list to spread')


if __name__ == '__main__':
    play_in_team(lost_ledger, older_record, damaged_list, damaged_record, damaged_copy, by_operator, unstored_list, another_user, fast_clock,
                 fortnight, first_list, ended_too_early, full_list, other_hosts)
