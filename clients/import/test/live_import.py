#!/usr/bin/env python3
"""`agent import` and `agent export` between two real societies."""
import base64
import contextlib
import json
import os
import pty
import random
import signal
import socket
import subprocess
import sys

from door_bed import door_pid
from import_bed import VECTORS, added, do, exported, imported, issue, saved, unmapped
from program import PROGRAM, run
from tap import PATIENCE, Missing, play, until
from team_bed import running_team

from coalition.agent import hash_of


def contains(whole, part):
    """Does whole have all of part, and at most further keys?"""
    if isinstance(part, dict):
        return all(key in whole and contains(whole[key], value) for key, value in part.items())
    if isinstance(part, list):
        return len(whole) == len(part) and all(map(contains, whole, part))
    return whole == part


def assert_kept(records, export):
    assert len(export) == len(records), (len(export), len(records))
    for record in records:
        assert contains(export[record['id']], record), str((record, export[record['id']]))[:3000]


def assert_moves(export, other):
    """Imports an export into the other society, whose export must say the same."""
    again = exported(other, imported(other, list(export.values())))
    assert again.keys() == export.keys()
    for name, record in export.items():
        assert {**again[name], 'coalition': 0} == {**record, 'coalition': 0}, str((record, again[name]))[:3000]
    return again


@contextlib.contextmanager
def mandate(team, agent, text):
    path = team.folder / agent / 'mandate.toml'
    before = path.read_text()
    path.write_text(text)
    try:
        yield
    finally:
        path.write_text(before)


def a_backlog_becomes_work_and_comes_back_whole(team, other):
    same = {'author': 'reviewer', 'text': 'Still broken', 'created_at': '2026-01-02T03:04:05+01:00'}
    records = [
        issue('a-1', status='closed', close_reason='Fixed', description='ü\r\n\0 \u202e\x1b[2J', design='How', size=1.5),
        issue('a-2', 'a-1', priority=0, labels=['a'], notes='So far', comments=[same, same, {'text': ''}]),
        issue('a-3', 'a-2', 'a-4', issue_type='epic', labels=['a']),
        issue('a-4', parent='a-3', labels=['a'], assignee='@Bob'),
        issue('a-5', status='tombstone'),
        issue('a-6', 'a-5', 'gone', status='in_progress', labels=list('abcdefghi'), assignee='nobody'),
        issue('a-7', status='deferred', priority=0, labels=['a'])]
    assert added(imported(team, records, '--dry-run')) == (7, 3, 4) and not exported(team)
    report = imported(team, records)
    assert added(report) == (7, 3, 4), report
    for words in 'cancelled', 'not in the source', 'not members':
        assert unmapped(report, words) == 1, (words, report)
    assert unmapped(report, 'labels') == 2 and list(report['postponed']) == ['in progress', 'deferred or drafts'], report
    export = exported(team)
    assert_kept(records, export)
    states = ['done', 'ready', 'blocked', 'ready', 'cancelled', 'ready', 'ready']
    assert [r['coalition']['state'] for r in export.values()] == states
    assert [r['coalition']['state'] for r in assert_moves(export, other).values()] == states
    text = team.does('agent', 'export', 'alice')
    assert text == team.does('agent', 'export', 'bob') and '\u202e' not in text
    for again in records, list(export.values()):
        for agent in 'alice', 'bob':
            assert added(imported(team, again, agent=agent)) == (0, 0, 0)
    assert exported(team) == export
    assert do(team, 'tasks', '--task', 'a-4')['assignee'] == 'bob'
    taken = json.dumps(do(team, 'take_task', agent='bob'))
    assert 'Do a-2' in taken and 'Still broken' in taken, taken


def the_export_has_what_happened_on_the_board(team, other):
    report = imported(team, [issue('b-1', design='Old', labels=['x', 'y']), issue('b-2', 'b-1'),
                             issue('b-3', status='closed', close_reason='Too early')])
    (team.folder / 'alice/outbox').mkdir(exist_ok=True)
    (team.folder / 'alice/outbox/log').write_text('log')
    artifact = do(team, 'attach', '--path', 'alice/outbox/log')['artifact']
    text = 'Native\nwithout a blank line\n'
    native = do(team, 'post_task', text, '--attachments', artifact)['task']
    do(team, 'update_task', 'b-1', '--text', 'New\n\nWords', '--priority', 1, '--tags', 'y', 'z')
    do(team, 'update_task', 'b-2', '--after', native)
    do(team, 'update_task', native, '--note', 'Mine', agent='bob')
    do(team, 'take_task', '--task', native, agent='bob')
    do(team, 'finish_task', '--task', native, '--result', 'Merged', agent='bob')
    do(team, 'review_task', '--task', 'b-3', '--verdict', 'redo', '--text', 'It is back')
    export = {**exported(team, report), native: exported(team)[native]}
    assert_kept([
        issue('b-1', title='New', description='Words', priority=1, labels=['y', 'z'],
              coalition={'history': [{'from': {'text': 'Do b-1\n\n## Design\n\nOld', 'priority': 2}}]}),
        issue('b-2', native),
        issue('b-3', coalition={'history': [{'text': 'Too early'}, {'event': 'redo', 'text': 'It is back'}]}),
        issue(native, title='Native', status='closed', close_reason='Merged', comments=[{'author': 'bob', 'text': 'Mine'}],
              coalition={'history': [{'event': e} for e in ('note', 'claimed', 'result')]})], export)
    assert 'design' not in export['b-1'] and 'close_reason' not in export['b-3']
    assert export[native]['coalition']['attachments'] == [artifact]
    moved = assert_moves(export, other)[native]['coalition']
    assert moved['earlier'][0]['history'] == export[native]['coalition']['history']
    assert do(other, 'tasks', '--task', moved['task'])['untrusted']['text'] == text


def a_later_import_adds_what_is_new_and_another_source_stays_apart(team, _):
    records = [issue('c-1'), issue('c-2', 'c-1', comments=[{'text': 'First'}]), issue('c-3')]
    first = imported(team, records)
    records[1]['comments'].insert(0, {'text': 'Second'})
    records[2]['title'] = 'Renamed'
    report = imported(team, [*records, issue('c-4', 'c-2')])
    assert added(report) == (1, 1, 1) and unmapped(report, 'differ') == 1 and report['source'] == first['source']
    assert [c['text'] for c in exported(team)['c-2']['comments']] == ['First', 'Second']
    stranger = [issue('c-1'), issue('c-2', 'c-1', title='Other'), issue('c-3', 'c-3', 'c-4', title='Project')]
    report = imported(team, stranger)
    by_source_id = {r['coalition']['source_id']: r for r in exported(team, report).values()}
    assert by_source_id['c-2']['dependencies'][0]['depends_on_id'] == by_source_id['c-1']['id'] != 'c-1'
    itself, dangling = (d['depends_on_id'] for d in by_source_id['c-3']['dependencies'])
    assert itself == by_source_id['c-3']['id'] and dangling.startswith('external:')
    assert added(report) == (3, 0, 1) and added(imported(team, stranger)) == (0, 0, 0)
    assert [imported(team, stranger, '--source', 'fork')['tasks'] for _ in range(2)] == [3, 0]


def dates_may_be_respelled_and_ids_used_again(team, _):
    def dated(date):
        return [issue(f'r-{i}', created_at=date, comments=[{'text': 'Once', 'created_at': date}]) for i in range(3)]

    assert added(imported(team, dated('2026-01-02T03:04:05.678Z'))) == (3, 3, 0)
    records = [issue('r-0', title='Another task', created_at='2026-02-01'), *dated('2026-01-02 08:34:05+05:30')[1:]]
    assert [added(imported(team, records)) for _ in range(2)] == [(1, 0, 0), (0, 0, 0)]


def long_texts_and_tangled_links_lose_nothing(team, other):
    long = ''.join(f'{i}€' for i in range(20000))
    records = [issue('d-long', status='closed', description=long, close_reason=long, notes=long, custom=long,
                     comments=[{'text': long}]),
               issue('d-chatty', comments=[{'text': str(i)} for i in range(770)]),
               issue('d-wide', *(f'd-{i}' for i in range(20)))]
    dice = random.Random(1)
    for i in range(200):
        near = [f'd-{i // 8 * 8 + dice.randrange(8)}' for _ in range(3)]
        records.append(issue(f'd-{i}', *near[:dice.randrange(3)], parent=dice.choice([None, near[2]]),
                             status=dice.choice(['open', 'open', 'closed', 'tombstone']) if i >= 20 else 'open'))
    report = imported(team, records)
    assert [unmapped(report, words) for words in ('continued', 'comments beyond', 'beyond 16')] == [5, 2, 4], report
    assert unmapped(report, 'cycle') > 0
    export = exported(team, report)
    assert_kept(records, export)
    assert added(imported(team, records)) == (0, 0, 0)
    assert_moves(export, other)


def a_project_folder_is_checked_before_anything_is_written(team, _):
    project = team.folder / 'project'
    for name, number, status in ('tasks', 1, 'Shipped'), ('completed', 2, 'Fertig'), ('archive/tasks', 1, 'To Do'):
        (project / 'backlog' / name).mkdir(parents=True)
        (project / 'backlog' / name / f'e-{number} - Title.md').write_text(
            f'---\r\nid: e-{number}\r\ntitle: {name}\r\nstatus: {status}\r\n---\r\n', 'utf-16')
    bad = project / 'backlog/completed/e-9.md'
    bad.write_text('---\nid: e-9\ntitle: a: b\n---\n')
    assert 'project/backlog/completed/e-9.md:3: ' in team.does('agent', 'import', 'alice', 'project', '--dry-run')
    bad.unlink()
    assert '"Shipped", imported as open' in team.does('agent', 'import', 'alice', 'project', '--dry-run')
    report = imported(team, project, '--done', 'shipped')
    states = {name: r['coalition']['state'] for name, r in exported(team, report).items()}
    assert report['tasks'] == 3 and states == {'e-1': 'done', 'e-2': 'done', 'e-1~2': 'cancelled'}
    (project / 'tasks.json').write_text('{}')
    assert 'name one of them' in team.does('agent', 'import', 'alice', 'project', status=2)


def write_files(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text if isinstance(text, bytes) else text.encode())


def the_settings_of_backlog_md_are_read_and_stray_files_named(team, _):
    def task(name, status):
        return f'---\nid: {name}\ntitle: A\nstatus: {status}\npriority: high\n---\n'

    project = team.folder / 'configured'
    strays = {'tasks/plan-1.md': '# A plan', 'tasks/empty-1.md': '', 'tasks/doc-1.md': '---\ndate: 2026\n---\n', 'tasks/a.png': b'\x89PNG',
              'drafts/latin-1.md': b'# Gr\xfc\xdfe', 'tasks/folder-1.md/x': ''}
    write_files(project, {'backlog.config.yml': 'project_name: A: B\nbacklog_directory: "docs/plans"\nstatuses:\n  - To Do\n  - Fertig\nx: 1\n'})
    write_files(project / 'docs/plans', {'tasks/s-1.md': task('s-1', 'fertig'), 'archive/tasks/s-2.md': task('s-2', 'Fertig'),
                                        'drafts/s-3.md': task('s-3', 'To Do'), 'tasks/s-4.md': task('s-4', 'Blocked'), **strays})
    os.mkfifo(project / 'docs/plans/tasks/pipe-1.md')
    report = imported(team, project)
    causes = {os.path.basename(entry['file']): entry['why'] for entry in report['skipped']}
    assert len(causes) == 7 and len(set(causes.values())) == 6 and 'front matter' in causes['plan-1.md'], causes
    tasks = [do(team, 'tasks', '--task', f's-{i}') for i in range(1, 5)]
    assert [(t.get('withheld', t['state']), t['priority']) for t in tasks] == [('done', 1)] * 2 + [('postponed', 1)] * 2, tasks
    write_files(project / 'docs/plans', {f'tasks/bad-{i}.md': f'---\nid: b-{i}\ntitle: a: b\n---\n' for i in range(3)})
    said = team.does('agent', 'import', 'alice', project)
    assert all(f'bad-{i}.md:3: invalid YAML' in said for i in range(3)), said
    write_files(project, {'backlog.config.yml': 'backlog_directory: ../project/backlog\n'})
    assert 'inside the project' in team.does('agent', 'import', 'alice', project, status=2)


def a_beads_file_beside_a_database_is_not_taken_in_silence(team, _):
    project = team.folder / 'beads'
    write_files(project, {'.beads/issues.jsonl': json.dumps(issue('t-1')), '.beads/metadata.json': '{"database": "beads.db"}'})
    assert 'Dolt' not in team.does('agent', 'import', 'alice', project, '--dry-run')
    write_files(project, {'.beads/metadata.json': ''})
    assert 'bd export' in team.does('agent', 'import', 'alice', project, status=2)
    write_files(project, {'.beads/metadata.json': '{"database": "dolt", "backend": "dolt"}'})
    for path, status in (project, 2), (project / '.beads', 2), (project / '.beads/issues.jsonl', 0):
        assert 'bd export' in team.does('agent', 'import', 'alice', path, '--dry-run', status=status)


def answered_on_a_terminal(team, path, answer):
    """The backlog comes through standard input, as from `gh issue list |`."""
    master, slave = pty.openpty()
    with open(master, 'r+b', buffering=0) as terminal, open(slave, 'wb') as screen, path.open() as backlog:
        terminal.write(answer)
        ran = subprocess.run([PROGRAM, 'agent', 'import', 'bob', '-'], cwd=team.folder, stdin=backlog, stderr=screen,
                             stdout=subprocess.DEVNULL, timeout=PATIENCE)
        assert b'Import 3 tasks' in terminal.read(4096)
        return ran.returncode


def only_the_owner_can_allow_an_import(team, _):
    path = saved(team, [issue(f'f-{i}') for i in range(3)])
    for text in '[may]\nsay = "9/h"', '[may]\npost_task = "9/h"\nimport = "0/d"', \
            'until = 2020-01-01T00:00:00Z\n[may]\nimport = "9/d"':
        with mandate(team, 'bob', text):
            assert 'forbids' in team.does('agent', 'import', 'bob', path, status=1)
    with mandate(team, 'bob', '[may]\npost_task = "2/h"'):  # his note in an earlier case has used one
        assert 'consent' in team.does('agent', 'import', 'bob', path, status=1)
        assert answered_on_a_terminal(team, path, b'n\n') == 1 and 'f-0' not in exported(team)
        assert answered_on_a_terminal(team, path, b'y\n') == 0 and 'f-2' in exported(team)
        do(team, 'post_task', 'The hourly rate is untouched', agent='bob')
    with mandate(team, 'bob', '[may]\nimport = "2/d"'):
        imported(team, [issue('f-3')], agent='bob')
        assert 'rate' in team.does('agent', 'import', 'bob', saved(team, [issue('f-4')]), status=1)
    path = saved(team, [issue('f-5')])
    for line in 'post_task = "confirm 9/h"', 'post_task = "9/h"\nimport = "confirm 9/d"':
        with mandate(team, 'bob', '[may]\n' + line):
            assert 'must confirm' in team.does('agent', 'import', 'bob', path, '--yes', status=1)
    with mandate(team, 'bob', '[may]\npost_task = "9/h"'):
        assert imported(team, path, '--yes', agent='bob')['tasks'] == 1
    with team.door('alice') as door:
        for tool in 'import', 'import_batch':
            assert 'error' in door.exchange(door.calling(tool, {}))
            assert 'no tool' in team.does('agent', 'do', 'alice', tool, status=2)


def consent_covers_only_the_batches_that_were_announced(team, _):
    imported(team, [issue('g-1')])
    home = team.folder / 'alice'
    permit = json.loads((home / 'acts.jsonl').read_text().splitlines()[-1])['outcome']['import']
    with team.door('alice') as door, socket.socket(socket.AF_UNIX) as connection:
        door.tool('tasks')
        connection.connect(str(home / 'door.sock'))
        lines = connection.makefile('rw')

        def ask(**message):
            print(json.dumps(message), file=lines, flush=True)
            return json.loads(lines.readline())

        def call(tool, **arguments):
            return ask(call={'tool': tool, 'arguments': arguments})['answer']['value']

        def send(permit, batches, command, **group):
            value = call('import_batch', batches=batches, command=base64.b64encode(command).decode(), **{'import': permit}, **group)
            return value.get('error', {}).get('code')

        welcome = ask(hello={'protocol': 1, 'kind': 'command', 'timeout_ms': 1000 * PATIENCE,
                             'folder': bytes(team.folder).hex(), 'home': bytes(home).hex()})
        assert 'welcome' in welcome, welcome
        empty_import, retain = bytes([23, 0]), bytes([17])
        batches = hash_of(empty_import) + hash_of(retain)
        assert send(permit, batches, empty_import) == send('', batches, empty_import) == 'mandate'
        permit = call('import', digest=hash_of(batches.encode()))['import']
        assert [send(permit, batches, c) for c in (empty_import, retain, b'other')] == [None, 'argument', 'mandate']
        # An allowed command whose text names another is no group of commands.
        group, naming = hash_of(empty_import), '\x17' + hash_of(empty_import)
        groups = hash_of(group.encode()) + hash_of(naming.encode())
        grouped = call('import', digest=hash_of(groups.encode()))['import']
        assert [send(grouped, groups, empty_import, group=g) for g in (group, naming, group * 2)] == [None, 'mandate', 'mandate']
        assert send(grouped, groups, retain, group=group) == 'mandate'
        with mandate(team, 'alice', '[may]\nsay = "1/h"'):
            assert send(permit, batches, empty_import) == 'mandate'


def real_backlogs_survive_also_as_windows_saves_them(team, other):
    if not VECTORS.exists():
        raise Missing('../shared/vectors is not there')
    for name, counts in (('beads-otzar.jsonl', [103, 19, 10, 72, 4]), ('taskmaster-testcraft.json', [145, 54, 111, 73, 15]),
                         ('backlog-md', [51, 37, 13, 7, 16])):
        source = VECTORS / name
        for encoding in 'utf-16', 'utf-8-sig':
            for file in source.rglob('*.md') if source.is_dir() else [source]:
                copy = team.folder / encoding / file.relative_to(VECTORS)
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(file.read_text('utf-8').replace('\n', '\r\n').encode(encoding))
        export = exported(team, imported(team, team.folder / 'utf-16' / name))
        kinds = [{d['type'] for d in r.get('dependencies', [])} for r in export.values()]
        found = [len(export), sum(r['status'] != 'closed' for r in export.values()),
                 sum('parent-child' in k for k in kinds), sum('blocks' in k for k in kinds),
                 sum(bool(r.get('comments') or r.get('notes')) for r in export.values())]
        assert found == counts, (name, found)
        for again in source, team.folder / 'utf-8-sig' / name:
            report = imported(team, again)
            assert added(report) == (0, 0, 0) and not report['unmapped'], report
        if source.suffix == '.jsonl':
            assert_kept([json.loads(line) for line in source.read_bytes().splitlines()], export)
        assert_moves(export, other)


def an_import_resumes_after_it_and_its_gateway_were_killed(team, _):
    records = [issue(f'h-{i}', f'h-{i + 1}', comments=[{'text': 'One'}, {'text': 'Two'}]) for i in range(1000)]
    with subprocess.Popen([PROGRAM, 'agent', 'import', 'alice', saved(team, records)], cwd=team.folder,
                          stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
        # Only sending counts notes. A slow import also counts tasks while it checks them.
        assert any('of 2000 notes' in line for line in process.stderr)
        process.kill()
    pid = door_pid(team.folder / 'alice')
    os.kill(pid, signal.SIGKILL)
    until(lambda: door_pid(team.folder / 'alice') != pid, 'the end of the gateway')
    report = imported(team, records)
    assert report['present'] > 0 and report['tasks'] == 1000 - report['present'] > 0, report
    assert_kept(records, exported(team, report))


def a_corrected_title_is_the_same_task_and_a_blocked_one_is_reported(team, _):
    record = issue('q-1', status='blocked', created_at='2026-03-04T05:06:07Z')
    assert imported(team, [record])['postponed']['marked as blocked']['count'] == 1
    assert added(imported(team, [{**record, 'title': 'Corrected'}])) == (0, 0, 0)


def the_export_says_what_it_omits(_, team):
    file = team.folder / 'alice/outbox/log.txt'
    file.parent.mkdir(exist_ok=True)
    file.write_text('A log')
    do(team, 'post_task', 'Read the log', '--attachments', do(team, 'attach', file)['artifact'])
    ran = run('agent', 'export', 'alice', '-o', 'export.jsonl', '--json', cwd=team.folder)
    report = json.loads(ran.out)
    assert ran.status == 0 and report['tasks'] == len((team.folder / 'export.jsonl').read_bytes().splitlines()), ran
    assert report['omitted']['archived_tasks'] == 0 and report['omitted']['attachments'] == 1, report
    assert '1 attachment' in ran.err and 'private' in ran.err, ran
    assert 'never overwritten' in team.does('agent', 'export', 'alice', '-o', 'alice/peer.key', status=2)
    team.does('agent', 'export', 'alice', '--json', status=2)


def main():
    with running_team() as team, running_team() as other:
        for society, name in (team, 'alice'), (team, 'bob'), (other, 'alice'):
            society.join(name)
            society.stack.callback(society.does, 'agent', 'stop', name)
        for society in team, other:
            path = society.folder / 'alice/mandate.toml'
            path.write_text(path.read_text().replace('[may]', '[may]\nimport = "99/d"'))
        return play([a_backlog_becomes_work_and_comes_back_whole, the_export_has_what_happened_on_the_board,
                     a_later_import_adds_what_is_new_and_another_source_stays_apart,
                     dates_may_be_respelled_and_ids_used_again,
                     a_corrected_title_is_the_same_task_and_a_blocked_one_is_reported,
                     a_project_folder_is_checked_before_anything_is_written, only_the_owner_can_allow_an_import,
                     the_settings_of_backlog_md_are_read_and_stray_files_named, a_beads_file_beside_a_database_is_not_taken_in_silence,
                     consent_covers_only_the_batches_that_were_announced, long_texts_and_tangled_links_lose_nothing,
                     real_backlogs_survive_also_as_windows_saves_them,
                     an_import_resumes_after_it_and_its_gateway_were_killed, the_export_says_what_it_omits], team, other)


if __name__ == '__main__':
    sys.exit(1 if main() else 0)
