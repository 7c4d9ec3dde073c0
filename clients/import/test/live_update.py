#!/usr/bin/env python3
"""`agent import --update`, what an import withholds and shows, and the CI step of docs/how-to/github.md."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap

from import_bed import added, do, exported, imported, issue, saved, unmapped
from program import PROGRAM, ROOT, run
from tap import PATIENCE, play, until
from team_bed import Team, running_team

CREATED = '2026-01-02T03:04:05Z'
APP = 'https://github.example/team/app'


def dated(name, *blockers, **fields):
    return issue(name, *blockers, created_at=CREATED, **fields)


def updated(team, records, *options, agent='alice'):
    return imported(team, records, '--update', '--yes', *options, agent=agent)


def task(team, name):
    return do(team, 'tasks', '--task', name)


def left(report):
    return {(entry['id'], entry['field']) for entry in report['left']}


def github(number, repository=APP, **fields):
    return {'number': number, 'url': f'{repository}/issues/{number}', 'title': f'Issue {number}', 'body': 'Words', 'state': 'OPEN',
            'stateReason': '', 'labels': [], 'createdAt': f'2026-01-02T03:04:{len(repository)}Z', **fields}


def what_changed_only_in_the_source_is_applied(team):
    first = [dated('a-1'), dated('a-2', 'a-1', labels=['x', 'y'], description='Old'), dated('a-3'), dated('a-4', status='closed'),
             dated('a-5', status='deferred'), dated('a-6', labels=list('abcdefgh')), dated('a-7')]
    second = [dated('a-1', 'a-2'),
              dated('a-2', 'a-8', title='New', description='€' * 30000, labels=['y', 'z'], priority=0, parent='a-5', assignee='bob'),
              dated('a-3', status='closed', close_reason='Merged', description='Corrected'), dated('a-4', title='Again'), dated('a-5'),
              dated('a-6', labels=list('abcdefgh'), defer_until='2099-01-01T10:00:00Z'), dated('a-7', status='tombstone'), dated('a-8')]
    source = imported(team, first)
    before = exported(team, source)
    assert unmapped(imported(team, second[:1]), '--update') == 1
    planned = updated(team, second, '--dry-run')
    assert exported(team, source) == before
    report = updated(team, second)
    assert {**planned, 'dry_run': False} == report and report['updated'] == 7 and not report['left'], report
    assert report['changes'] == {'title': 2, 'text': 2, 'priority': 1, 'parent': 1, 'assignee': 1, 'tags': 2, 'blockers': 2, 'closed': 1,
                                 'reopened': 1, 'cancelled': 1, 'postponed': 1, 'no longer postponed': 1}, report
    export = exported(team, source)
    assert [r['coalition']['state'] for r in export.values()] == ['blocked', 'blocked', 'done', 'ready', 'ready', 'ready', 'cancelled', 'ready']
    for record in second:
        got = export[record['id']]
        assert all(got[key] == value for key, value in record.items() if key != 'dependencies'), (record['id'], str(got)[:2000])
    assert task(team, 'a-2')['assignee'] == 'bob' and task(team, 'a-3')['untrusted']['result'] == 'Merged'
    assert task(team, 'a-6')['withheld'] == 'postponed until 2099-01-02'
    again = updated(team, second)
    assert again['updated'] == 0 and added(again) == (0, 0, 0) and not imported(team, second)['unmapped'], again
    assert not updated(team, first)['left']
    back = exported(team, source)
    for name, record in before.items():
        assert all(back[name].get(key) == record.get(key) for key in ('title', 'description', 'status', 'priority', 'dependencies')), name


def changes_on_the_board_stay_and_conflicts_are_reported(team):
    imported(team, [dated('b-1', labels=['x', 'y'], description='Old'), dated('b-2'), dated('b-3'), dated('b-4', description='Old')])
    do(team, 'update_task', 'b-1', '--text', 'Do b-1\n\nMine', '--priority', 1, '--tags', 'x', 'mine')
    do(team, 'update_task', 'b-4', '--text', 'Do b-4\n\nMine')
    do(team, 'review_task', 'b-2', 'close')
    do(team, 'take_task', '--task', 'b-3', agent='bob')
    records = [dated('b-1', labels=['y', 'z'], description='Theirs', priority=3), dated('b-2'), dated('b-3', status='closed'),
               dated('b-4', title='Renamed', description='Old')]
    for notes in 1, 0:
        report = updated(team, records)
        assert left(report) == {('b-1', 'text'), ('b-1', 'priority'), ('b-3', 'state')} and report['notes'] == notes, report
    one = task(team, 'b-1')
    assert one['untrusted'] == {'text': 'Do b-1\n\nMine', 'tags': ['mine', 'z']} and one['priority'] == 1, one
    assert task(team, 'b-4')['untrusted']['text'] == 'Renamed\n\nMine' and task(team, 'b-2')['state'] == 'done'
    held = task(team, 'b-3')
    assert held['state'] == 'held' and 'closed in its source' in held['history'][-1]['untrusted'], held
    do(team, 'finish_task', 'b-3', '--outcome', 'give_back', agent='bob')
    do(team, 'update_task', 'b-1', '--priority', 3)
    report = updated(team, records)
    assert left(report) == {('b-1', 'text')} and report['changes'] == {'closed': 1}, report
    records[0]['priority'] = 4
    assert updated(team, records)['changes'] == {'priority': 1}


def an_editor_updates_all_but_the_text_and_a_member_nothing(team):
    imported(team, [dated('c-1')])
    records = [dated('c-1', description='Corrected', priority=0)]
    report = updated(team, records, agent='bob')
    assert report['updated'] == report['notes'] == 0 and left(report) == {('c-1', 'text'), ('c-1', 'priority')}, report
    report = until(lambda: (r := updated(team, records, agent='eve'))['updated'] and r, "the editor's role")
    assert report['changes'] == {'priority': 1} and left(report) == {('c-1', 'text')}, report
    assert 'Corrected' in task(team, 'c-1')['history'][-1]['untrusted']
    assert updated(team, records)['changes'] == {'text': 1}


def an_older_or_partial_source_destroys_nothing(team):
    imported(team, [dated('d-1'), dated('d-2', 'd-1', updated_at='2026-02-02T00:00:00Z')])
    assert left(updated(team, [dated('d-2', title='Stale', updated_at='2026-02-01T00:00:00Z')])) == {('d-2', 'all')}
    report = updated(team, [dated('d-2', 'd-1')])
    assert report['updated'] == 0 and unmapped(report, 'no longer lists') == 1, report
    imported(team, [github(1, labels=['bug'], state='CLOSED', stateReason='NOT_PLANNED'), github(2, labels=['bug'], blockedBy=[github(3)]), github(3)])
    report = updated(team, [{'number': 1, 'title': 'Issue 1', 'state': 'CLOSED'}, {'number': 2, 'title': 'Renamed', 'state': 'OPEN'}])
    two = task(team, 'gh-2')
    assert report['changes'] == {'title': 1} and two['untrusted'] == {'text': 'Renamed\n\nWords', 'tags': ['bug']}, (report, two)
    assert two['state'] == 'blocked' and two['source']['untrusted']['url'] == f'{APP}/issues/2'
    source = imported(team, [issue('d-3')])['source']
    path = saved(team, [issue('d-3', title='Another project, or a correction')])
    assert f'--source {source}' in team.does('agent', 'import', 'alice', path, '--update', status=2)
    assert updated(team, path, '--source', source)['changes'] == {'title': 1}


def an_id_that_is_used_again_is_another_task(team):
    first = imported(team, [dated('i-1'), dated('i-2')])
    records = [dated('i-1'), issue('i-2', title='Another', created_at='2026-03-03T00:00:00Z'), dated('i-2', status='archived')]
    report = updated(team, records)
    assert report['tasks'] == 1 and report['changes'] == {'cancelled': 1}, report
    assert updated(team, records)['updated'] == imported(team, records)['tasks'] == 0 and len(exported(team, first)) == 3


def no_import_brings_back_what_was_erased(team):
    secret = 'tok_5f3a9c1e77'

    def records(words, **fields):
        said = f'{words} {secret}'
        return [dated('j-1', description=said, notes=said, external_ref=f'https://a.example/{said}', labels=[said],
                      comments=[{'text': said, 'created_at': CREATED}, {'text': words, 'created_at': '2099-01-01'}], **fields)]

    imported(team, records('first'))
    assert updated(team, records('second'))['changes'] == {'text': 1, 'tags': 1}
    team.does('agent', 'erase', 'alice', 'j-1', '--all', '--yes', '--timeout', PATIENCE)
    for options in (), ('--source', 'another'):
        assert imported(team, records('third'), *options)['tasks'] == 0
    report = updated(team, records('fourth', priority=0, status='closed', close_reason=secret))
    assert report['changes'] == {'closed': 1, 'priority': 1} and left(report) == {('j-1', 'text')}, report
    assert updated(team, records('fifth', priority=0))['changes'] == {'reopened': 1}
    shown = json.dumps([task(team, 'j-1'), exported(team), do(team, 'read', 'board:timeline', '--key', json.dumps(
        {'task': task(team, 'j-1')['id'], 'index': 0}))])
    assert secret not in shown and 'fifth' in shown


def an_update_resumes_after_it_was_killed(team):
    imported(team, [dated(f'e-{i}') for i in range(400)])
    path = saved(team, [dated(f'e-{i}', status='closed', priority=1, comments=[{'text': 'Once'}]) for i in range(400)])
    with subprocess.Popen([PROGRAM, 'agent', 'import', 'alice', path, '--update'], cwd=team.folder, stdin=subprocess.DEVNULL,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
        assert any('of 400 notes' in line for line in process.stderr)
        process.kill()
    # The batch that was under way may still arrive, and the board then refuses what was planned before it.
    report = json.loads(until(lambda: (ran := run('agent', 'import', 'alice', path, '--update', '--json', cwd=team.folder)).status == 0 and ran.out,
                              'an update'))
    assert 0 < report['updated'] < 400 and not report['left'], report
    assert all(r['status'] == 'closed' and r['priority'] == 1 and len(r['comments']) == 1 for r in exported(team, report).values())


def other_fields_are_shown_searched_or_named(team):
    record = dated('f-1', external_ref='JIRA-77', milestone='Zephyr', due_at='2027-03-04', references=['docs/quokka.md'], owner='ann',
                   dependencies=[{'depends_on_id': 'f-9', 'type': 'discovered-from'}], estimate=0)
    hostile = dated('f-2', external_ref='javascript:alert(1)', milestone='\u202e', references=list('abcdefghijklm'), owner='ann')
    assert imported(team, [record, hostile])['export_only'] == {'owner': 2, 'references': 1}
    shown = {'external_ref': 'JIRA-77', 'milestone': 'Zephyr', 'due': '2027-03-04', 'references': ['docs/quokka.md'],
             'links': ['discovered-from f-9']}
    assert shown.items() <= do(team, 'take_task', '--task', 'f-1', agent='bob')['source']['untrusted'].items()
    with team.door('alice') as door:
        source = door.tool('tasks', task='f-2')['source']['untrusted']
    assert 'url' not in source and source['milestone'] == '\\u{202e}', source
    assert updated(team, [{**record, 'milestone': 'Yonder'}])['updated'] == 1
    found = {word: do(team, 'tasks', '--query', word)['total'] for word in ('jira-77', 'quokka', 'f-9', 'yonder', 'zephyr', 'external_ref')}
    assert list(found.values()) == [1, 1, 1, 1, 0, 0], found


def postponements_survive_the_export(team):
    source = imported(team, [dated('g-1', status='in_progress'), dated('g-2', issue_type='gate'), dated('g-3', status='blocked'),
                             dated('g-4', defer_until='2099-01-01'), dated('g-5'), dated('g-6', issue_type='gate'), dated('g-7')])
    for name, when in ('g-3', 'no'), ('g-4', 'yes'), ('g-5', '2098-01-01'), ('g-6', 'no'):
        do(team, 'update_task', name, '--postpone', when)
    do(team, 'take_task', '--task', 'g-7')
    export = exported(team, source)
    assert [(r['status'], r.get('defer_until')) for r in list(export.values())[2:5]] == [
        ('open', None), ('deferred', None), ('open', '2098-01-01T00:00:00Z')], export
    imported(team, [{**r, 'id': 'copy-' + name, 'coalition': {**r['coalition'], 'task': '0' * 64}} for name, r in export.items()])
    assert [task(team, 'copy-' + name).get('withheld') for name in export] == [
        'postponed', 'postponed', None, 'postponed', 'postponed until 2098-01-01', None, None]


def finished_tasks_give_commands_that_close_their_issues(team):
    records = [github(11), github(12), github(13, url=f'{APP}/$(touch x)/issues/13'), github(14, state='CLOSED'), github(15, state='CLOSED')]
    imported(team, records)
    for name in 'gh-11', 'gh-13':
        do(team, 'review_task', name, 'close')
    records[3]['state'] = 'OPEN'
    text = team.does('agent', 'import', 'alice', saved(team, records), '--update', '--dry-run')
    assert re.findall('(?m)^gh .*', text) == [f'gh issue close {APP}/issues/11'] and 'no usable `url` (first: gh-13)' in text, text


def the_manuals_ci_step_closes_what_a_pull_request_names(team):
    page = pathlib.Path(ROOT, 'docs/how-to/github.md').read_text()
    script = textwrap.dedent(re.search(r'run: \|\n(.*?)```', page, re.S)[1])
    invite = re.search(r'coalition (society invite .*)', page)[1].split()

    def merge(invitation, body):
        env = {'PATH': f'{os.path.dirname(PROGRAM)}:{os.defpath}', 'HOME': str(team.folder), 'TMPDIR': str(team.folder), 'BODY': body,
               'COALITION_INVITATION': invitation.read_text().strip(), 'PULL_REQUEST': f'{APP}/pull/7', 'REPOSITORY': APP}
        return subprocess.run(['bash', '-e', '-c', script], cwd=team.folder, env=env, capture_output=True, text=True, timeout=4 * PATIENCE)

    imported(team, [github(21), github(22), github(24)])
    imported(team, [github(23, 'https://github.example/team/other')])
    posted, held = (do(team, 'post_task', text)['task'] for text in ('Posted', 'Held'))
    do(team, 'take_task', '--task', held, agent='bob')
    ran = merge(team.invite('plain', '--reusable'), 'Fixes #21')
    assert ran.returncode == 1 and 'editors' in ran.stdout + ran.stderr, ran
    team.does(*invite)
    ran = merge(team.folder / 'ci.invite',
                f'Closes {posted}, fixes: #21.\r\nSee #22. Prefixes #22. Fixes #23, fixes #99 "; touch x; $(touch x) `touch x` *')
    assert ran.returncode == 0 and not (team.folder / 'x').exists(), ran
    assert merge(team.folder / 'ci.invite', f'Closes {held}\nResolves #24').returncode == 1
    states = [task(team, name)['state'] for name in (posted, 'gh-21', 'gh-22', 'gh-23', 'gh-24', held)]
    assert states == ['done', 'done', 'ready', 'ready', 'done', 'held'], states
    assert task(team, posted)['untrusted']['result'] == f'Merged in {APP}/pull/7'


def archived_tasks_are_updated_and_reopened(_):
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        team = Team(pathlib.Path(folder), board='results_mib = 1\n')  # which keeps 33 ended tasks
        with team.stack:
            team.founder.says('ready')
            team.join('alice')
            records = [dated(f'h-{i}', status='closed') for i in range(60)]
            imported(team, records, '--yes')
            until(lambda: all('archived' in task(team, f'h-{i}') for i in range(3)), 'the archive')
            assert updated(team, records)['updated'] == 0
            records[:3] = dated('h-0', title='Back'), dated('h-1', status='closed', priority=0), dated('h-2', status='closed', title='Late')
            report = updated(team, records)
            assert report['changes'] == {'reopened': 1, 'title': 1, 'priority': 1} and report['notes'] == 1, report
            back = task(team, 'h-0')
            assert (back['state'], back['untrusted']['text'], task(team, 'h-1')['priority']) == ('ready', 'Back', 0), back
            again = updated(team, records)
            assert again['updated'] == again['notes'] == 0, again


def main():
    with running_team() as team:
        team.join('alice')
        team.join('bob')
        team.join('eve', '--role', 'editor')
        path = team.folder / 'alice/mandate.toml'
        path.write_text(path.read_text().replace('[may]', '[may]\nimport = "99/d"'))
        return play([what_changed_only_in_the_source_is_applied, changes_on_the_board_stay_and_conflicts_are_reported,
                     an_editor_updates_all_but_the_text_and_a_member_nothing, an_older_or_partial_source_destroys_nothing,
                     an_id_that_is_used_again_is_another_task, other_fields_are_shown_searched_or_named, postponements_survive_the_export,
                     finished_tasks_give_commands_that_close_their_issues, the_manuals_ci_step_closes_what_a_pull_request_names,
                     no_import_brings_back_what_was_erased, an_update_resumes_after_it_was_killed, archived_tasks_are_updated_and_reopened], team)


if __name__ == '__main__':
    sys.exit(1 if main() else 0)
