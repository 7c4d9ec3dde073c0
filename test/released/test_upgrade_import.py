"""Tasks that 0.4.0 imported are imported again and updated after the upgrade. Speaks TAP.

  test_upgrade_import.py PROGRAM
"""
import contextlib
import json
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built, date_of, must
from program import PROGRAM as NEW
from tap import PATIENCE, free_port, play, until

RELEASE = Path('12b695db')
WAIT = '--timeout', str(PATIENCE)


def issue(name, *blockers, parent=None, **fields):
    links = [{'depends_on_id': b, 'type': 'blocks'} for b in blockers] + [{'depends_on_id': parent, 'type': 'parent-child'}] * bool(parent)
    return {'id': name, 'title': f'Do {name}', 'status': 'open', 'priority': 1, 'created_at': '2026-01-02T03:04:05Z', 'dependencies': links, **fields}


ISSUES = [issue('a-1', external_ref='https://tracker.example/1'), issue('a-2', 'a-1', 'a-3'), issue('a-3', parent='a-2'),
          issue('a-4', status='deferred'), issue('a-5', status='blocked'), issue('a-6', defer_until='2099-01-01T00:00:00Z'),
          issue('a-7', body='Hidden', blockedBy=['a-1']), issue('a-8', status='closed'), issue('a-9', description='Old')]


class Society:
    host = None

    def stop(self):
        if self.host:
            subprocess.run([NEW, 'agent', 'stop', 'ann'], capture_output=True)
            self.host.terminate()
            self.host.wait(PATIENCE)

    def start(self, program):
        self.stop()
        with open('team.log', 'w') as log:
            self.host = subprocess.Popen([program, 'society', 'run', 'team'], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until(lambda: 'ready:' in Path('team.log').read_text(), 'the host')


def run_import(program, issues, *options):
    Path('issues.jsonl').write_text(''.join(json.dumps(i) + '\n' for i in issues))
    return subprocess.run([program, 'agent', 'import', 'ann', 'issues.jsonl', '--yes', '--json', *WAIT, *options], capture_output=True, text=True)


def task(name):
    return json.loads(must(NEW, 'agent', 'do', 'ann', 'tasks', '--task', name, '--json', *WAIT))


def imported(s):
    """the release imports a backlog, and a task is edited"""
    date_of(RELEASE)
    s.old = built(RELEASE)
    must(s.old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    s.start(s.old)
    must(s.old, 'society', 'invite', 'team', '--name', 'ann')
    must(s.old, 'agent', 'join', 'ann.invite', '--yes', *WAIT)
    assert run_import(s.old, ISSUES).returncode == 0
    must(s.old, 'agent', 'do', 'ann', 'update_task', 'a-9', '--text', 'Do a-9\n\nMine', *WAIT)
    must(s.old, 'agent', 'stop', 'ann')


def old_host(_):
    """with the release's host an import adds nothing twice, and --update says what it needs"""
    assert json.loads(run_import(NEW, ISSUES).stdout)['present'] == len(ISSUES)
    ran = run_import(NEW, ISSUES, '--update')
    assert ran.returncode == 1 and 'upgrade the hosts' in ran.stderr, ran


def again(s):
    """after the upgrade a plain import changes nothing, and tasks show their address"""
    s.start(NEW)
    before = must(NEW, 'agent', 'export', 'ann', *WAIT)
    report = json.loads(run_import(NEW, ISSUES).stdout)
    assert report['tasks'] == report['notes'] == report['links'] == 0 and '--update' in str(report['unmapped']), report
    assert must(NEW, 'agent', 'export', 'ann', *WAIT) == before
    assert task('a-1')['source']['untrusted']['url'] == 'https://tracker.example/1'


def updated(_):
    """an update corrects what the release mapped wrongly, and keeps the edit"""
    issues = [*ISSUES[:7], issue('a-8'), issue('a-9', description='Theirs')]
    report = json.loads(until(lambda: run_import(NEW, issues, '--update').stdout, 'the new revision'))
    assert [(x['id'], x['field']) for x in report['left']] == [('a-9', 'text')], report
    tasks = [task(i['id']) for i in issues]
    assert ['withheld' in t or t['state'] == 'blocked' for t in tasks] == [False, *[True] * 6, False, False] and {t['priority'] for t in tasks} == {1}, tasks
    assert len(tasks[1]['after']) == 2 and 'after' not in tasks[2] and 'Hidden' in tasks[6]['untrusted']['text'], tasks
    assert json.loads(run_import(NEW, issues, '--update').stdout)['updated'] == 0


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder), contextlib.ExitStack() as stack:
        society = Society()
        stack.callback(society.stop)
        failed = play([imported, old_host, again, updated], society, go_on=False)
    sys.exit(1 if failed else 0)
