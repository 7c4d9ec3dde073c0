"""400 days of a society that release 0.3.0 made, whose host sleeps every night. It is `backlog` of awkward.tar.gz.

  test_upgrade_society.py PROGRAM CLOCK_SHIFT

The processes are real, and their clocks are shifted. Bob's machine never sleeps, and his gateway keeps running.
"""
import contextlib
import hashlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import program
from awkward_bed import unpack
from clocks import HOUR, clock_variables, set_clock
from tap import PATIENCE, note, play, until

SHIFT = os.path.abspath(sys.argv[2])
NIGHT_HOURS = 10


def digest(content):
    return hashlib.sha256(content).hexdigest()[:16]


class Machine:
    def __init__(self, name, ahead):
        self.clock, self.ahead, self.asleep, self.awake = Path(f'{name}.clock').resolve(), ahead, 0, 0
        self.env = os.environ | clock_variables(self.clock, ahead, library=SHIFT)
        self.log, self.process = Path(f'{name}.log'), None

    def advance(self, asleep=0, awake=0):
        self.asleep += asleep * HOUR
        self.awake += awake * HOUR
        set_clock(self.clock, self.ahead, asleep=self.asleep, awake=self.awake)

    def run(self, *words, status=0):
        ran = program.run(*words, env=self.env)
        assert ran.status == status, (words, ran)
        return ran.out if status == 0 else ran.out + ran.err

    def do(self, agent, *words):
        return json.loads(self.run('agent', 'do', agent, *words, '--json', '--timeout', PATIENCE))

    def start(self, ready, *words):
        with self.log.open('w') as log:
            self.process = subprocess.Popen([program.PROGRAM, *words], env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until(lambda: ready in self.log.read_text() or self.process.poll() is not None, ' '.join(words))
        assert self.process.poll() is None, self.log.read_text()

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait(PATIENCE)


class Society:
    def __init__(self, facts):
        self.laptop, self.server = (Machine(name, facts['stopped'] + HOUR - time.time()) for name in ('laptop', 'server'))
        self.day, self.tasks, self.files = 5, facts['tasks'], facts['files']

    def alice(self, *words):
        return self.laptop.do('alice', *words)

    def bob(self, *words):
        return self.server.do('bob', *words)

    def start(self):
        self.laptop.start('ready', 'host', 'start', '--unsupervised', 'team')
        self.server.start('running', 'agent', 'run', 'bob')

    def stop(self):
        self.server.stop()
        for agent in 'alice', 'bob', 'removed':
            program.run('agent', 'stop', agent)
        self.laptop.stop()

    def pass_hours(self, asleep, awake):
        self.laptop.process.send_signal(signal.SIGSTOP)
        self.laptop.advance(asleep, awake)
        self.server.advance(awake=asleep + awake)
        self.laptop.process.send_signal(signal.SIGCONT)

    def next_day(self):
        self.day += 1
        self.pass_hours(NIGHT_HOURS, 24 - NIGHT_HOURS)

    def attach(self, agent):
        content = os.urandom(50_000)
        path = Path(agent, 'outbox', f'{len(self.files)}.bin')
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(content)
        artifact = getattr(self, agent)('attach', '--path', path.name)['artifact']
        path.unlink()
        self.files[artifact] = digest(content)
        return '--attachments', artifact

    def post(self, text, *options):
        task = self.alice('post_task', '--text', text, *options)['task']
        self.tasks[task] = {'text': text, 'state': self.alice('tasks', '--task', task)['state']}
        return task

    def finish(self, task, result, state, *options):
        self.bob('take_task', '--task', task)
        self.bob('finish_task', task, '--result', result, *options)
        self.tasks[task].update(state=state, result=result)

    def hand_in(self, text):
        self.finish(self.post(text, '--review'), f'The result of: {text}', 'review', *self.attach('bob'))

    def check_export(self):
        records = {r['id']: r for r in map(json.loads, self.laptop.run('agent', 'export', 'alice').splitlines())}
        assert records.keys() == self.tasks.keys()
        for task, expected in self.tasks.items():
            record = records[task]
            found = {'text': '\n\n'.join(record[key] for key in ('title', 'description') if key in record),
                     'result': record.get('close_reason'), **record['coalition']}
            assert {key: found[key] for key in expected} == expected, (record, expected)

    def check(self):
        shutil.rmtree('alice/inbox', ignore_errors=True)
        assert self.alice('tasks', '--state', 'all')['total'] == len(self.tasks)
        for task, expected in self.tasks.items():
            shown = self.alice('tasks', '--task', task)
            found = {'state': shown['state'], **shown['untrusted']}
            assert {key: found.get(key) for key in expected} == expected, (shown, expected)
        self.check_export()
        for artifact, expected in self.files.items():
            assert digest(Path(self.alice('fetch', artifact)['path']).read_bytes()) == expected
        program.run('agent', 'stop', 'removed')
        shutil.rmtree('removed')
        shutil.copytree('before-removal', 'removed')
        assert 'was removed' in self.server.run('agent', 'do', 'removed', 'post_task', 'Back again', '--timeout', PATIENCE, status=1)
        note(f'day {self.day}: {len(self.tasks)} tasks, {sum("result" in t for t in self.tasks.values())} results, {len(self.files)} attachments')


def upgrade(s):
    """it is upgraded on day 5, between two results that nobody reviews"""
    s.start()
    s.hand_in('Handed in after the upgrade')
    s.check()


def day_400(s):
    """Bob works each morning; on day 400 everything is there, both results wait, and the removed member is out"""
    while s.day < 400:
        s.next_day()
        s.bob('tasks')
        s.bob('say', f'Day {s.day}', '--to', 'alice')
        assert [hold['minutes_left'] for hold in s.bob('hold', f'day/{s.day}')['holds']] == [30], s.day
    s.check()


def restored(s):
    """the same holds after every directory is lost and restored from its backup"""
    owners = {'alice': s.laptop, 'bob': s.server, 'team': s.laptop}
    for name, machine in owners.items():
        assert 'verified' in machine.run('backup', name, '-o', f'{name}.backup', '--with-key')
    s.stop()
    for name, machine in owners.items():
        shutil.rmtree(name)
        machine.run('restore', f'{name}.backup', name, '--accept-loss')
    s.start()
    s.next_day()
    s.hand_in('Handed in after the restore')
    s.check()


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder):
    society = Society(unpack('backlog', folder))
    try:
        failed = play([upgrade, day_400, restored], society, go_on=False)
        if failed:
            for line in society.laptop.log.read_text().splitlines()[-20:]:
                note(f'day {society.day}: {line}')
    finally:
        society.stop()
sys.exit(1 if failed else 0)
