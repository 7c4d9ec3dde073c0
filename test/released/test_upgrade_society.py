"""400 days of a society that release 0.3.0 made, with a real backlog and a host that sleeps every night.

  test_upgrade_society.py PROGRAM CLOCK_SHIFT

The processes are real, and their clocks are shifted. Bob's machine never sleeps, and his gateway keeps running.
"""
import contextlib
import graphlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import program
from builds import built
from clocks import HOUR, clock_variables, set_clock
from tap import PATIENCE, Missing, free_port, note, play, until

NEW, SHIFT = program.PROGRAM, os.path.abspath(sys.argv[2])
BACKLOG = Path(os.environ.get('MK_VECTORS', f'{program.ROOT}/../shared/vectors'), 'open/backlogs/beads-otzar.jsonl').resolve()
NIGHT_HOURS = 10


class Machine:
    def __init__(self, name):
        self.clock, self.asleep, self.awake = Path(f'{name}.clock').resolve(), 0, 0
        self.env = os.environ | clock_variables(self.clock, library=SHIFT)
        self.log, self.process = Path(f'{name}.log'), None

    def advance(self, asleep=0, awake=0):
        self.asleep += asleep * HOUR
        self.awake += awake * HOUR
        set_clock(self.clock, asleep=self.asleep, awake=self.awake)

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
    def __init__(self):
        self.laptop, self.server = Machine('laptop'), Machine('server')
        self.day, self.tasks, self.files = 0, {}, {}

    def alice(self, *words):
        return self.laptop.do('alice', *words)

    def bob(self, *words):
        return self.server.do('bob', *words)

    def start(self):
        self.laptop.start('ready', 'society', 'run', 'team')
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
        self.files[artifact] = content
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
        if program.PROGRAM == NEW:
            self.check_export()
        for artifact, content in self.files.items():
            assert Path(self.alice('fetch', artifact)['path']).read_bytes() == content
        program.run('agent', 'stop', 'removed')
        shutil.rmtree('removed')
        shutil.copytree('before-removal', 'removed')
        assert 'was removed' in self.server.run('agent', 'do', 'removed', 'post_task', 'Back again', '--timeout', PATIENCE, status=1)
        note(f'day {self.day}: {len(self.tasks)} tasks, {sum("result" in t for t in self.tasks.values())} results, {len(self.files)} attachments')


def load(s):
    rows = {row['id']: row for row in map(json.loads, BACKLOG.read_text().splitlines())}
    blockers = {name: [d['depends_on_id'] for d in row.get('dependencies', ()) if d['type'] == 'blocks'] for name, row in rows.items()}
    ids = {}
    for i, name in enumerate(graphlib.TopologicalSorter(blockers).static_order()):
        row = rows[name]
        after = [word for blocker in blockers[name] for word in ('--after', ids[blocker])]
        ids[name] = task = s.post(f'{row["title"]}\n\n{row["description"]}', *after, *(s.attach('alice') if i % 10 == 0 else ()))
        if row['status'] == 'closed' and s.tasks[task]['state'] == 'ready':
            s.finish(task, row['close_reason'], 'done', *(s.attach('bob') if i % 10 == 5 else ()))


def first_days(s):
    """release 0.3.0 makes the society with the README's commands, takes a backlog and removes a member"""
    if not BACKLOG.exists():
        raise Missing('needs the public backlogs in MK_VECTORS')
    program.use_program(built(Path('f1e0b37b')))
    s.laptop.run('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    s.laptop.start('ready', 'society', 'run', 'team')
    s.laptop.run('agent', 'join', 'team', '--name', 'alice', '--timeout', PATIENCE)
    for name in 'bob', 'removed':
        s.laptop.run('society', 'invite', 'team', '--name', name)
        s.server.run('agent', 'join', f'{name}.invite', '--yes', '--timeout', PATIENCE)
        s.laptop.run('society', 'invite', 'team', '--name', name, '--extend', '--days', 0)  # a guest has 30 days by default
    s.server.start('running', 'agent', 'run', 'bob')
    load(s)
    shutil.copytree('removed', 'before-removal')
    s.laptop.run('society', 'remove', 'team', 'removed')
    s.check()
    while s.day < 5:
        s.next_day()
        s.bob('tasks')


def upgrade(s):
    """it is upgraded on day 5, between two results that nobody reviews"""
    s.hand_in('Handed in an hour before the upgrade')
    s.pass_hours(0, 1)
    s.stop()
    program.use_program(NEW)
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
    society = Society()
    try:
        failed = play([first_days, upgrade, day_400, restored], society, go_on=False)
        if failed:
            for line in society.laptop.log.read_text().splitlines()[-20:]:
                note(f'day {society.day}: {line}')
    finally:
        society.stop()
sys.exit(1 if failed else 0)
