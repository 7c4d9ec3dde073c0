"""A society of 0.4.0 whose hosts have different archives is upgraded. Speaks TAP.

  test_upgrade_archive.py PROGRAM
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
HOSTS = 'team', 'carol', 'dave'
LONG = 'é' * 8000  # 44 such results fill two thirds of the board
KEPT = 43


class Society:
    def __init__(self):
        self.processes, self.imported = {}, 0

    def stop(self, name):
        if process := self.processes.pop(name, None):
            process.terminate()
            process.wait(PATIENCE)

    def start(self, program, name):
        self.stop(name)
        with open(f'{name}.log', 'w') as log:
            self.processes[name] = subprocess.Popen([program, 'society', 'run', name], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.says(name, 'ready:')

    def says(self, name, text):
        until(lambda: text in Path(f'{name}.log').read_text(), f'"{text}" from {name}')

    def import_done(self, count):
        issues = [{'id': f'bd-{i}', 'title': f'Job {i}', 'status': 'closed', 'close_reason': LONG,
                   'comments': [{'author': 'dev', 'text': f'Note {i}'}]} for i in range(self.imported, self.imported + count)]
        self.imported += count
        Path('issues.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
        must(self.old, 'agent', 'import', 'ann', 'issues.jsonl', '--yes', *WAIT)

    def on_board(self):
        return len(must(self.old, 'agent', 'export', 'ann', *WAIT).splitlines())

    def fill(self, count, host='team'):
        """Imports done tasks, and waits until the released rules have moved the surplus."""
        self.import_done(count)
        until(lambda: self.on_board() == KEPT, 'the removals')
        return files(host)


def files(host):
    return {path.stem: json.loads(path.read_text()) for path in Path(host, 'archive/tasks').glob('*.json')}


def archive(host, *options):
    rows = map(json.loads, must(NEW, 'society', 'archive', host, '--json', *options).splitlines())
    return {row.get('id') or row['card']['id']: row for row in rows}


def content(row):
    return {**row, 'card': {**row['card'], 'older': None, 'older_own': None}, 'stated_by': None}


def founded(s):
    """the founder archives tasks alone and loses one file; then two more hosts archive with it"""
    date_of(RELEASE)
    s.old = built(RELEASE)
    must(s.old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    with open('team/board.organism.toml', 'a') as board:
        board.write('results_mib = 1\n')
    s.start(s.old, 'team')
    must(s.old, 'society', 'invite', 'team', '--name', 'ann')
    must(s.old, 'agent', 'join', 'ann.invite', '--yes', *WAIT)
    s.early = s.fill(48)
    s.lost = s.early.popitem()[0]
    Path(f'team/archive/tasks/{s.lost}.json').rename('lost.json')
    for name in HOSTS[1:]:
        must(s.old, 'society', 'add-host', 'team', '--name', name)
        must(s.old, 'society', 'host', f'{name}.invite', '--at', f'127.0.0.1:{free_port()}', '-o', name, '--yes', *WAIT)
        s.start(s.old, name)
    until(lambda: json.loads(must(s.old, 'society', 'members', 'ann', '--json'))['trust'] == 'majority', 'majority trust')
    s.shared = s.fill(4, 'carol')
    assert len(s.early) == len(s.shared) == 4


def one_old_host(s):
    """while a host of the release is left, tasks go to the hosts' own files, and leave only once a majority has them"""
    for name in HOSTS[:2]:
        s.stop(name)
        Path(name, 'archive/warned-tasks').unlink(missing_ok=True)
        Path(name, 'archive/tasks').rename(f'{name}.aside')
        Path(name, 'archive/tasks').touch()
        s.start(NEW, name)
    s.import_done(3)
    for name in HOSTS[:2]:
        s.says(name, 'room for ended tasks')
        s.says(name, 'Not a directory')
    until(lambda: len(files('dave')) > len(s.shared), "dave's files")
    assert s.on_board() == KEPT + 3
    for name in HOSTS[:2]:
        Path(name, 'archive/tasks').unlink()
        Path(f'{name}.aside').rename(f'{name}/archive/tasks')
    until(lambda: s.on_board() == KEPT and len(files('carol')) == 7, 'the removals')
    s.shared = files('carol')
    until(lambda: files('dave') == s.shared, 'the same files from both releases')


def adopted(s):
    """what two hosts had is certified, what one had is marked, and what none has is reported"""
    s.stop('dave')
    for path in Path('dave/archive/tasks').iterdir():  # so that it can show only what the board has adopted
        path.unlink()
    s.start(NEW, 'dave')

    def settled():
        rows = archive('dave')
        return {*s.early, *s.shared} <= {*rows} and not any('stated_by' in rows[task] for task in s.shared) and rows
    rows = until(settled, 'the adopted tasks')
    for task, row in {**s.early, **s.shared}.items():
        assert content(rows[task]) == content(row), (rows[task], row)
        assert rows[task].get('stated_by') == ('founder' if task in s.early else None)
    shown = must(NEW, 'society', 'archive', 'dave', '--task', next(iter(s.early))).decode()
    assert 'not certified: stated by host founder' in shown and LONG in shown
    assert [*archive('dave', '--missing')] == [s.lost]


def recovered(s):
    """a file from a backup is adopted at the next start, and a damaged one is named"""
    Path('lost.json').rename(f'carol/archive/tasks/{s.lost}.json')
    Path(f'carol/archive/tasks/{"0" * 64}.json').write_text('{"task":')
    s.start(NEW, 'carol')
    until(lambda: archive('dave').get(s.lost, {}).get('stated_by') == 'carol', 'the lost task')
    assert not archive('dave', '--missing')
    s.says('carol', 'cannot read 1 of the old tasks')


def for_agents(s):
    """agents see which adopted tasks are only a host's statement, and can change only the others"""
    def do(*words):
        ran = subprocess.run([NEW, 'agent', 'do', 'ann', *words, '--json', *WAIT], capture_output=True)
        return json.loads(ran.stdout)

    must(s.old, 'agent', 'stop', 'ann')
    stated, certified = next(iter(s.early)), next(iter(s.shared))
    shown = do('tasks', '--task', s.early[stated]['detail']['source']['id'])
    assert (shown['id'], shown['uncertified'], shown['stated_by']) == (stated, True, 'founder'), shown
    assert 'uncertified record' in do('update_task', stated, '--note', 'Late')['error']['what']
    rows = {row['coalition']['task']: row for row in map(json.loads, must(NEW, 'agent', 'export', 'ann', *WAIT).splitlines())}
    assert len(rows) == s.imported and {task for task in rows if 'stated_by' in rows[task]['coalition']} == {*s.early, s.lost}
    Path('issues.jsonl').write_text(json.dumps({'id': rows[stated]['id'], 'title': rows[stated]['title']}))
    report = json.loads(must(NEW, 'agent', 'import', 'ann', 'issues.jsonl', '--yes', '--json', *WAIT))
    assert report['tasks'] == 0 and any('uncertified' in what for what in report['unmapped']), report
    assert do('update_task', certified, '--note', 'Late')['note_added']


def erased(s):
    """a gateway of the release shows a task whose text was erased, and goes on working"""
    def old(*words):
        return must(s.old, 'agent', 'do', 'ann', *words, '--json', *WAIT).decode()

    task = json.loads(must(NEW, 'agent', 'do', 'ann', 'post_task', 'Use sk-51d2e8b6', '--json', *WAIT))['task']
    subprocess.run([NEW, 'agent', 'erase', 'ann', '--containing', '--yes', *WAIT], input=b'sk-51d2e8b6', capture_output=True, check=True)
    must(NEW, 'agent', 'stop', 'ann')
    for shown in old('tasks', '--task', task), old('take_task', '--task', task):
        assert 'Use [erased]' in shown and 'sk-51d2e8b6' not in shown, shown
    assert json.loads(old('finish_task', task, '--result', 'Done'))['state'] == 'done'


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder):
    society = Society()
    try:
        failed = play([founded, one_old_host, adopted, recovered, for_agents, erased], society)
    finally:
        if Path('ann').exists():
            subprocess.run([society.old, 'agent', 'stop', 'ann'], capture_output=True)
        for running in list(society.processes):
            society.stop(running)
sys.exit(1 if failed else 0)
