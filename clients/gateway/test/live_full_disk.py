#!/usr/bin/env python3
"""A gateway whose disk is full says so, does nothing that it cannot record, and works again when there is room."""
import contextlib
import json
import os
import resource
import subprocess

from door_bed import door_pid
from tap import PATIENCE, until
from team_bed import play_in_team
from wire_bed import tmpfs


@contextlib.contextmanager
def full(disk):
    with contextlib.suppress(OSError), open(disk / 'filler', 'wb', buffering=0) as file:
        while True:
            file.write(bytes(1 << 20))
    try:
        yield
    finally:
        (disk / 'filler').unlink()


@contextlib.contextmanager
def room_in_journal(home, more):
    """The gateway's writes stop that many bytes behind the journal's present end."""
    pid = door_pid(home)
    before = resource.prlimit(pid, resource.RLIMIT_FSIZE)
    resource.prlimit(pid, resource.RLIMIT_FSIZE, ((home / 'acts.jsonl').stat().st_size + more, before[1]))
    try:
        yield
    finally:
        resource.prlimit(pid, resource.RLIMIT_FSIZE, before)


def records(home):
    return [json.loads(line) for line in (home / 'acts.jsonl').read_text().splitlines()]


def titles(door):
    return sorted(row['untrusted']['title'] for row in door.tool('tasks')['items'])


def refused_for_lack_of_room(error, home):
    assert error['code'] == 'refused' and 'did nothing' in error['what'] and str(home) in error['what'], error
    assert error['retry_s'] > 0 and 'free space' in error['next'], error


def a_torn_record(team):
    """half a record is removed, the refused call uses up no rate, and its key works afterwards"""
    team.join('alice')
    home = team.folder / 'alice'
    (home / 'mandate.toml').write_text('[may]\npost_task = "3/h"\n')
    with team.door('alice') as door:
        door.tool('post_task', text='A', once='a')
        before = records(home)
        with room_in_journal(home, 20):
            for once in 'b', 'b', 'x', 'y':
                refused_for_lack_of_room(door.value('post_task', text='B', once=once)['error'], home)
            assert door.tool('post_task', text='A', once='a')['repeated']
        assert records(home) == before and titles(door) == ['A']
        assert 'repeated' not in door.tool('post_task', text='B', once='b')

        # There is room for the record, but not for the line with its outcome.
        with room_in_journal(home, len(json.dumps(before[0])) + 20):
            posted = door.tool('post_task', text='C', once='c')
            assert 'outcome' not in records(home)[-1]
        until(lambda: records(home)[-1].get('outcome', {}).get('task') == posted['task'], 'the outcome to be written')
        door.kill()
    with team.door('alice') as door:
        assert door.tool('post_task', text='C', once='c')['repeated'] and titles(door) == ['A', 'B', 'C']
        door.fails('mandate', 'post_task', text='D')


def a_full_disk(team):
    """actions and downloads name the cause, and the same calls succeed once there is room"""
    disk = team.folder / 'disk'
    tmpfs(disk, '40m')
    team.stack.callback(subprocess.run, ['umount', '-l', disk], check=True)
    team.stack.callback(team.stop_gateways)
    home = disk / 'bob'
    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', team.invite('bob'), '-o', home, '--yes', '--timeout', PATIENCE)
    (home / 'outbox').mkdir(exist_ok=True)
    (home / 'outbox/data').write_bytes(data := os.urandom(100_000))
    with team.door('disk/bob') as door:
        artifact = door.tool('attach', path=str(home / 'outbox/data'), public=True)['artifact']
        with full(disk):
            error = door.value('fetch', artifact=artifact, once='f')['error']
            refused_for_lack_of_room(error, home)
            assert 'No space left' in error['what']
            n = 0
            while 'error' not in (answer := door.value('post_task', text=f'Task {n}', once=str(n))):
                n += 1  # the journal's last block has some room
            refused_for_lack_of_room(answer['error'], home)
            shown = team.does('agent', 'do', home, 'hold', '--names', 'src/' + 'a' * 190, status=1)
            assert 'No space left' in shown and 'free space' in shown, shown
        door.tool('post_task', text=f'Task {n}', once=str(n))
        assert [t for t in titles(door) if t.startswith('Task')] == sorted(f'Task {i}' for i in range(n + 1))
        with open(door.tool('fetch', artifact=artifact, once='f')['path'], 'rb') as file:
            assert file.read() == data
        door.tool('say', text='There is room again')


play_in_team(a_torn_record, a_full_disk)
