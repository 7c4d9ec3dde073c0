#!/usr/bin/env python3
"""A rolling upgrade of a board under load, from the last release without revisions. Speaks TAP.

  test_upgrade_board.py PROGRAM

The released program posts, claims and finishes throughout.
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from builds import built, date_of, must, replace
from door_bed import Door
from live_bed import PROGRAM, ROOT, Up, unharmed
from program import use_program
from tap import PATIENCE, note, play, until
from versions_bed import nodes

RELEASE = Path('22289b03')
WAIT = ('-t', str(PATIENCE))


def board(program, up, *words, key=None):
    """The status, the answer and the error of one command."""
    ran = subprocess.run([program, 'board', words[0], up.file, *map(str, words[1:]), '--key', key or up.key, '--json', *WAIT],
                         capture_output=True, text=True)
    return ran.returncode, json.loads(ran.stdout) if ran.returncode == 0 else None, ran.stdout + ran.stderr


class Worker(threading.Thread):
    """Posts a task, claims it and finishes it, again and again."""

    def __init__(self, program, up, key):
        super().__init__(daemon=True)
        must(program, 'key', 'new', key)
        self.program, self.up, self.key = program, up, key
        self.done, self.failed, self.stopping = [], [], False
        self.start()

    def write(self, *words):
        status, answer, said = board(self.program, self.up, *words, key=self.key)
        if status != 0:
            self.failed.append(said)
        return answer

    def run(self):
        while not self.stopping and (task := self.write('post', '--body', len(self.done))):
            claim = self.write('claim', '--task', task['task'])
            if claim and self.write('done', '--task', task['task'], '--fence', claim['fence'], '--result', len(self.done)):
                self.done.append(task['task'])

    def goes_on(self):
        before = len(self.done)
        until(lambda: self.failed or len(self.done) > before + 3, 'more tasks')
        assert not self.failed, self.failed


def revisions(up, which='in_force'):
    return [r[which] for n in nodes(up) for c in n.get('components', []) for r in c.get('revisions', [])]


def at_the_door(up, name):
    """What our door can do at revision 0, with a member of either build."""
    must(PROGRAM, 'agent', 'new', name, '-o', home := Path(up.dir).parent / name)
    with Door(up.file, '--home', str(home)) as door:
        def act(tool, **arguments):
            return door.tool(tool, once=str(next(door.ids)), **arguments)

        tasks = [act('post_task', text=f'{name} {i}')['task'] for i in range(2)]
        assert [row['untrusted']['title'] for row in door.tool('tasks', state='posted')['items']] == [f'{name} 0', f'{name} 1']
        assert tasks[0] in [row['task'] for row in board(PROGRAM, up, 'list')[1]['tasks']]
        assert 'upgraded' in door.fails('refused', 'post_task', once='plan', text='later', after=tasks)['what']
        act('take_task', task=tasks[0])
        assert act('finish_task', task=tasks[0], outcome='failed')['state'] == 'ready'
        for minutes in 1, 2:
            assert act('take_task', task=tasks[1], minutes=minutes)['untrusted'] == f'{name} 1'
        act('finish_task', task=tasks[1], result='ok')
        assert door.tool('tasks', task=tasks[1])['untrusted'] == {'text': f'{name} 1', 'result': 'ok'}


def reads_own_posts(up):
    """Each member lags in turn, so the copy of the map can fall behind that of the stream."""
    for agent in range(12):  # each picks at random which members it reads from
        must(PROGRAM, 'agent', 'new', f'poster-{agent}', '-o', home := Path(up.dir).parent / f'poster-{agent}')
        with Door(up.file, '--home', str(home)) as door:
            door.tool('tasks')
            for count, member in enumerate(up.members, 1):
                os.kill(pid := up.pid(member), signal.SIGSTOP)
                (resume := threading.Timer(0.2, os.kill, (pid, signal.SIGCONT))).start()
                posted = door.tool('post_task', once=member, text=member)
                listed = door.tool('tasks', state='posted')['items']
                resume.join()
                assert 'ref' in posted and len(listed) == count, (agent, posted, listed)


def roll(up, old, workers):
    unwanted = board(old, up, 'post', '--body', 'unwanted')[1]['task']
    for member in sorted(up.members):
        status, _, said = board(PROGRAM, up, 'cancel', '--task', unwanted)
        assert status != 0 and 'once every member of the committee is upgraded' in said, said
        assert not any(revisions(up))
        at_the_door(up, 'at-' + member)
        for leader in up.members.values():  # each build leads the other, and all have one state
            must(PROGRAM, 'committee', up.file, '--transfer', leader['peer'], '--key', up.key)
            must(PROGRAM, 'committee', up.file, '--check', '--key', up.key, *WAIT)
        replace(up, member, PROGRAM)
        for worker in workers:
            worker.goes_on()
    until(lambda: revisions(up) == [revisions(up, 'known')[0]] * len(up.members), 'the newest revision')
    assert board(PROGRAM, up, 'cancel', '--task', unwanted)[0] == 0
    assert board(old, up, 'show', '--task', unwanted)[1]['state'] == 'Parked'
    for worker in workers:
        worker.goes_on()
    must(PROGRAM, 'committee', up.file, '--check', '--key', up.key, *WAIT)


def upgrade(folder):
    """no write fails, and the new commands work once the last member is new"""
    date_of(RELEASE)
    old = built(RELEASE)
    file = Path(folder, 'board.toml')
    file.write_text(Path(ROOT, 'organisms/board/example.toml').read_text().replace('"5s"', '"10m"'))
    use_program(installed := shutil.copy2(old, folder))
    up = Up(folder, str(file))
    up.program = installed
    use_program(PROGRAM)
    workers = []
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        reads_own_posts(up)
        workers += [Worker(old, up, f'{folder}/{i}.key') for i in range(2)]
        roll(up, old, workers)
        for worker in workers:
            worker.stopping = True
            worker.join()
            assert not worker.failed, worker.failed
            for number in 0, len(worker.done) - 1:
                assert board(old, up, 'show', '--task', worker.done[number])[1]['body'] == str(number)
        note(f'{3 * sum(len(w.done) for w in workers)} writes, none failed')
    finally:
        for worker in workers:
            worker.stopping = True
        up.stop()
    unharmed(up)
    must(PROGRAM, 'replay', up.dir, '--snapshots')


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as home:
    sys.exit(1 if play([upgrade], home) else 0)
