"""Following a key or a prefix of a served map, from Python and from the command line."""
import json
import pathlib
import subprocess

import test_served as served
from coalition import Change, Closed, TimedOut, Watch
from committee import PATIENCE, until
from program import PROGRAM

NOTES = ('work.toml', '-m', 'notes', *served.WAIT)


class Watching(served.OnCommittee):
    def watch(self, *args, **more):
        return Watch(self.bond, *args, timeout=PATIENCE, **more)

    def test_a_key_and_a_prefix(self):
        notes, long = self.open('notes'), 'job/' + 'é' * 100  # its length takes two bytes
        first = notes.extend({'job/1': 'open', 'job': 'x', 'a job/2': 'x'}).version
        jobs, one, absent = self.watch('notes', prefix='job/'), self.watch('notes', 'job/1'), self.watch('notes', long)
        notes.extend({'job/1': 'open', 'other': 'x', long: ''})
        notes.compare_exchange('job/1', 'open', 'done')
        notes.remove('job/1', 'job')
        notes.clear()
        changes = [Change('job/1', 'open', first), Change(long, '', first + 1), Change('job/1', 'done', first + 2),
                   Change('job/1', None, first + 3, True), Change(long, None, first + 4, True)]
        for watch, keys in (jobs, ('job/1', long)), (one, ('job/1',)), (absent, (long,)):
            expected = [c for c in changes if c.key in keys]
            self.assertEqual([watch.next(PATIENCE) for _ in expected], expected)
            self.assertRaises(TimedOut, watch.next, 0)

    def test_typed_keys(self):
        self.open('jobs').extend({0: served.JOB, 1: served.JOB})
        self.assertEqual(next(iter(self.watch('jobs', 0))), Change(0, served.JOB, 1))
        self.assertEqual(json.loads(served.run('get', 'work.toml', '-m', 'jobs', '1', '-w', '-n', '1', '--json', *served.WAIT)),
                         {'key': 1, 'value': served.JOB, 'removed': False, 'version': 1})

    def test_the_command(self):
        served.run('put', *NOTES, 'user/a', '1', 'used', '2')
        with subprocess.Popen([PROGRAM, 'get', *NOTES, '--prefix', 'user/', '--watch', '--count', '3'],
                              stdout=subprocess.PIPE, text=True, env=served.ENVIRONMENT) as watcher:
            try:
                self.assertEqual(watcher.stdout.readline(), 'put\tuser/a\t1\n')
                served.run('put', *NOTES, 'user/b', '3', 'used', '4')
                served.run('del', *NOTES, 'user/a')
                self.assertEqual(watcher.communicate(timeout=PATIENCE)[0], 'put\tuser/b\t3\ndel\tuser/a\t\n')
                self.assertEqual(watcher.returncode, 0)
            finally:
                watcher.kill()

    def test_the_command_reports_an_outage(self):
        served.run('put', *NOTES, 'outage', '1')
        errors = pathlib.Path('watch.err')
        with errors.open('w') as file, subprocess.Popen([PROGRAM, 'get', *NOTES, 'outage', '--watch'], stdout=subprocess.PIPE,
                                                        stderr=file, text=True, env=served.ENVIRONMENT) as watcher:
            try:
                self.assertEqual(watcher.stdout.readline(), 'put\toutage\t1\n')
                self.stop()
                try:
                    until(lambda: 'no member is reachable' in errors.read_text(), 'the warning')
                finally:
                    self.start()
                until(lambda: 'reachable again' in errors.read_text(), 'the end of the outage')
                served.run('put', *NOTES, 'outage', '2')
                self.assertEqual(watcher.stdout.readline(), 'put\toutage\t2\n')
            finally:
                watcher.kill()

    def test_unread_changes_are_bounded(self):
        notes, watch = self.open('notes'), self.watch('notes', prefix='large')
        for i in range(560):
            notes.extend({f'large{k}': f'{i:65000}' for k in range(2)})
        with self.assertRaisesRegex(Closed, 'open a new watch'):
            for i in range(1120):
                self.assertEqual(int(watch.next(PATIENCE).value), i // 2)

    def test_mistakes(self):
        self.assertRaisesRegex(ValueError, 'not a map', self.watch, 'events')
        self.assertRaisesRegex(ValueError, 'not both', self.watch, 'notes', 'a', prefix='a')
        self.assertRaisesRegex(TypeError, 'are i16', self.watch, 'jobs', prefix='1')
        self.assertIn('text, bytes or ids', served.run('get', 'work.toml', '-m', 'jobs', '--prefix', '1', '-w', status=2))
        self.assertIn('at most 1024 bytes', served.run('get', *NOTES, 'k' * 2000, '-w', status=2))
        self.assertIn('needs --watch', served.run('get', *NOTES, '-n', '1', status=2))
