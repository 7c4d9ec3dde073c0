#!/usr/bin/env python3
"""`agent import` of damaged records, of work that is started or assigned, and of promoted drafts."""
import copy
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from import_bed import do, exported, imported, issue, saved
from tap import play
from team_bed import Team, running_team

Record = dict[str, Any]
DATE = '2026-01-02T03:04:05Z'
FORMATS = {'beads': 'b-', 'GitHub': 'gh-', 'Task Master': 'tm-', 'Backlog.md': 'task-'}
ODD = [..., None, '', ' ', -7, True, [[]], {'a': 1}, '\0\x1b\n', '€' * 300, json.loads('[' * 70 + ']' * 70)]  # ... removes the field


def record(form: str, number: int, *blockers: int, who: str = 'alice') -> Record:
    title = f'Task {number}'
    if form == 'beads':
        made: Record = issue(f'b-{number}', *(f'b-{b}' for b in blockers), description='a', design='b', acceptance_criteria='c', notes='d',
                             close_reason='', labels=['x'], assignee=who, issue_type='bug', created_at=DATE, updated_at=DATE, defer_until='',
                             created_by='ann', comments=[{'text': 'e', 'author': 'ann', 'created_at': DATE}])
        return made
    if form == 'GitHub':
        return {'number': number, 'title': title, 'body': 'a', 'state': 'OPEN', 'stateReason': '', 'labels': [{'name': 'x'}], 'url': '',
                'assignees': [{'login': who}], 'author': {'login': 'ann'}, 'createdAt': DATE, 'parent': None, 'milestone': {'title': 'm'},
                'blockedBy': {'nodes': [{'number': b} for b in blockers]}, 'comments': [{'body': 'e', 'author': {'login': 'ann'}}]}
    if form == 'Task Master':
        return {'id': number, 'title': title, 'description': 'a', 'details': 'b', 'testStrategy': 'c', 'status': 'pending', 'priority': 'high',
                'assignee': who, 'dependencies': list(blockers), 'subtasks': [{'id': 1, 'title': 'Part', 'status': 'done', 'dependencies': []}]}
    return {'id': f'task-{number}', 'title': title, 'status': 'To Do', 'assignee': [who], 'labels': ['x'], 'priority': 'high',
            'created_date': '2026-01-02 03:04', 'parent_task_id': '', 'dependencies': [f'task-{b}' for b in blockers]}


def written(team: Team, form: str, records: dict[int, Record]) -> Path:
    path: Path = team.folder / form
    if form == 'Backlog.md':
        path.mkdir(exist_ok=True)
        for old in path.iterdir():
            old.unlink()
        for number, r in records.items():
            (path / f'task-{number} - A.md').write_text('---\n' + ''.join(f'{k}: {json.dumps(v)}\n' for k, v in r.items()) + '---\n')
    elif form == 'beads':
        path.write_text(''.join(json.dumps(r) + '\n' for r in records.values()))
    else:
        listed = list(records.values())
        path.write_text(json.dumps(listed if form == 'GitHub' else {'master': {'tasks': listed}}, indent=1))
    return path


def fields(value: Any) -> Iterator[list[Any]]:
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        yield [key]
        yield from ([key, *rest] for rest in fields(value[key]))


def damaged(sound: Record, field: list[Any], value: Any) -> Record:
    whole = inner = copy.deepcopy(sound)
    for key in field[:-1]:
        inner = inner[key]
    if value is ...:
        del inner[field[-1]]
    else:
        inner[field[-1]] = value
    return whole


def waits(task: Record) -> bool:
    return bool(task['coalition']['state'] == 'blocked' or task['coalition'].get('postponed'))


def started_or_assigned_work_is_withheld_in_every_format(team: Team) -> None:
    for form, prefix in FORMATS.items():
        free = {n: record(form, n, who='') for n in range(9001, 9005)}
        busy = {**free, 9002: record(form, 9002, who='dana'), 9003: record(form, 9003)}
        busy[9004] = record(form, 9004, who='eve') if form == 'GitHub' else {**free[9004], 'status': 'In Progress'}
        for records in busy, free, busy:
            imported(team, written(team, form, records), '--update')
            tasks = [do(team, 'tasks', '--task', f'{prefix}{n}') for n in free]
            found = [t.get('assignee') or t.get('withheld') for t in tasks]
            assert found == ([None, 'postponed', 'alice', 'postponed'] if records is busy else [None] * 4), (form, tasks)
    for _ in range(2):
        assert not imported(team, [damaged(record('GitHub', 9002), ['assignees'], ...)], '--update')['changes']


def each_field_is_damaged_in_turn(team: Team) -> None:
    for form, prefix in FORMATS.items():
        sound = {1: record(form, 1)}
        broken = dict(sound)
        for field in fields(record(form, 2, 1)):
            for value in ODD:  # an even task is damaged, and the next one waits for it
                n = len(sound) + 1
                sound[n], sound[n + 1] = record(form, n, 1), record(form, n + 1, n)
                broken[n], broken[n + 1] = damaged(sound[n], field, value), sound[n + 1]
        imported(team, written(team, form, sound), '--source', f'old {form}')
        for age in 'new', 'old':
            report = imported(team, written(team, form, broken), '--source', f'{age} {form}', '--update')
            tasks = {r['coalition'].get('source_id', r['id']): r for r in exported(team, report).values()}
            assert all(re.search(r':\d+: ', d['why']) for d in report['damaged']), report['damaged']
            assert not waits(tasks[f'{prefix}1'])
            assert all(waits(tasks[f'{prefix}{n}']) for n in range(3, len(sound) + 1, 2)), (form, age)
            skipped = sum(d['action'] == 'skipped' for d in report['damaged']) + len(report['skipped'])
            assert skipped > 0 and (form == 'Task Master' or report['tasks'] + report['present'] + skipped == len(sound)), (form, age)
        assert not {'closed', 'cancelled'} & report['changes'].keys(), report['changes']
        named = {d['id'] for d in report['damaged']}
        assert all(waits(tasks[f'{prefix}{n}']) for n in sound if f'{prefix}{n}' in named), form
        print(f'# {form}: {len(sound) // 2} cases, {skipped} skipped')


def a_corrected_source_completes_the_import(team: Team) -> None:
    records = [issue('c-1'), issue('c-2', 'c-1'), issue('c-3', description='Words'), issue('c-4'), issue('c-5', 'c-4')]
    path = saved(team, [*records[:2], issue('c-3', description=['Words']), issue('c-4', *['c-3'] * 1000), records[4]])
    path.write_text(path.read_text().replace('}', '', 1))
    said = team.does('agent', 'import', 'alice', path)
    assert all(words in said for words in ('2 repaired and 1 skipped', 'issues.jsonl:1: ', 'issues.jsonl:3: ', 'c-4: it is too large')), said
    assert all(do(team, 'tasks', '--task', f'c-{n}')['withheld'] == 'postponed' for n in (2, 3, 4))
    tasks = exported(team, imported(team, records, '--update'))
    assert {n for n, t in tasks.items() if waits(t)} == {'c-2', 'c-5'} and tasks['c-3']['description'] == 'Words', tasks


def an_archived_namesake_does_not_replace_a_skipped_record(team: Team) -> None:
    records = [issue('n-1'), issue('n-2', 'n-1'), issue('n-1', title='Earlier', status='archived')]
    imported(team, records)
    for broken in {'id': 'n-1'}, {'title': 'Do n-1'}:
        report = imported(team, [broken, *records[1:]], '--update')
        assert report['tasks'] == report['updated'] == 0, report


def a_new_blocker_that_is_skipped_still_withholds(team: Team) -> None:
    imported(team, [issue('s-1'), issue('s-2', 's-1')])
    records = [issue('s-1', status='closed'), issue('s-2', 's-1', 's-3')]
    assert imported(team, [*records, {'id': 's-3'}], '--update')['changes'] == {'closed': 1, 'postponed': 1}
    assert imported(team, [*records, issue('s-3')], '--update')['changes'] == {'blockers': 1, 'no longer postponed': 1}


def a_refusal_is_named_and_the_rest_arrives(team: Team) -> None:
    imported(team, [issue(f'r-{n}') for n in (1, 2, 3)])
    do(team, 'update_task', 'r-1', '--after', 'r-2')
    path = saved(team, [issue('r-1'), issue('r-2', 'r-1'), issue('r-3', priority=0), {'id': 'r-4'}])
    said = team.does('agent', 'import', 'alice', path, '--update', status=1)
    assert all(words in said for words in ('the update of r-2', 'refused 1 change', 'skipped r-4')), said
    assert do(team, 'tasks', '--task', 'r-3')['priority'] == 0


def an_update_leaves_a_question_and_a_kept_task(team: Team) -> None:
    imported(team, [issue('q-1'), issue('q-2')])
    with team.door('alice') as door:
        for name, how in ('q-1', {'question': 'Which?'}), ('q-2', {'keep': True}):
            door.tool('take_task', task=name)
            door.tool('update_task', task=name, **how)
    for status in 'in_progress', 'open':
        report = imported(team, [issue(name, labels=[status], status=status) for name in ('q-1', 'q-2')], '--update')
        assert report['changes']['tags'] == 2 and not report['left'], report
        assert 'question' in do(team, 'tasks', '--task', 'q-1') and do(team, 'tasks', '--task', 'q-2')['assignee'] == 'alice'
    kept = exported(team, report)['q-2']
    assert kept['labels'] == ['open'] and 'assignee' not in kept, kept


def a_promoted_draft_leaves_one_open_task(team: Team) -> None:
    task = record('Backlog.md', 8001)
    imported(team, written(team, 'Backlog.md', {1: {**task, 'id': 'DRAFT-1', 'status': 'Draft'}}))
    for name, changes in ('task-8001', {'promoted': 1}), ('task-8001', {}), ('DRAFT-2', {'demoted': 1}):
        report = imported(team, written(team, 'Backlog.md', {1: {**task, 'id': name}}), '--update')
        assert report['changes'] == changes and not report['unmapped'], report
        assert [n for n, r in exported(team, report).items() if r['status'] != 'closed'] == [name]


def a_promoted_draft_with_work_stays_the_only_one_offered(team: Team) -> None:
    def update(prefix: str, **more: str) -> Any:
        records = {n: {**record('Backlog.md', n, who=''), 'id': f'{prefix}-{n}', **more} for n in numbers}
        return imported(team, written(team, 'Backlog.md', records), '--update', '--source', 'drafts')

    def offered() -> list[int]:
        return [n for n in numbers if not do(team, 'tasks', '--task', f'task-{n}').get('withheld')]

    numbers = range(8101, 8108)
    report = update('DRAFT')
    with team.door('alice') as door:
        for name, how in ('DRAFT-8101', {'question': 'Which?'}), ('DRAFT-8102', {'keep': True}):
            door.tool('take_task', task=name)
            door.tool('update_task', task=name, **how)
        door.tool('update_task', task='DRAFT-8103', priority=4)
        door.tool('update_task', task='DRAFT-8104', note='Mind the cache.')
        door.tool('update_task', task='DRAFT-8105', after=['DRAFT-8106'])
        before = exported(team, report)
        del before['DRAFT-8107']  # which nobody touched
        for more in {}, {}, {'title': 'Renamed'}, {}:
            report = update('task', **more)
            assert {x['id'] for x in report['left']} == set(before) and offered() == [8107], report
        after = exported(team, report)
        assert {name: after[name] for name in before} == before
        door.tool('take_task', task='DRAFT-8102')
        door.tool('finish_task', task='DRAFT-8102', result='Done.')
        door.tool('review_task', task='DRAFT-8103', verdict='cancel')
    assert 'it is done here' in str(update('task')['left']) and offered() == [8103, 8107]


def a_title_alone_cancels_nothing(team: Team) -> None:
    task = damaged(record('Backlog.md', 8201), ['created_date'], ...)
    for name in 'DRAFT-8201', 'task-8201':
        report = imported(team, written(team, 'Backlog.md', {1: {**task, 'id': name}}), '--update', '--source', 'undated')
    assert not report['changes'] and 'DRAFT-8201' in str(report['unmapped']), report


def a_dependency_blocks_or_its_unknown_type_is_named(team: Team) -> None:
    wide = ''.join(chr(ord(c) + 0xfee0) for c in 'blocks')
    records = [issue('u-0'), *(issue(f'u-{n}', dependencies=[{'depends_on_id': 'u-0', 'type': kind}])
                               for n, kind in enumerate(('BLOCKS', wide, 'bloks', 'related'), 1))]
    for _ in range(2):
        report = imported(team, records, '--update')
        assert {what.split('"')[1]: x['first'] for what, x in report['unmapped'].items()} == {wide: 'u-2', 'bloks': 'u-3'}, report
    assert waits(exported(team, report)['u-1'])


def strict_imports_nothing_from_a_damaged_source(team: Team) -> None:
    def refusal(path: Path) -> str:
        return str(team.does('agent', 'import', 'alice', path, '--strict', status=2))

    before = exported(team).keys()
    for form in FORMATS:
        sound = {n: record(form, n) for n in (7001, 7002)}
        assert '1 damaged record' in refusal(written(team, form, {**sound, 7002: damaged(sound[7002], ['title'], [[]])})), form
    assert 'too large' in refusal(saved(team, [issue('x-1'), issue('x-2', *['x-1'] * 1000)]))
    path = saved(team, [issue('x-1'), issue('x-2')])
    first, last = path.read_bytes().splitlines()[0], '{"id": "x-2", "owner": {}, "title": "€\\u20ac", "n": true}'.encode()
    for length in range(1, len(last), 3):
        path.write_bytes(first + b'\n' + last[:length] + b'\n' * (length % 2))
        assert 'looks cut off' in refusal(path), last[:length]
    assert exported(team).keys() == before
    assert 'looks cut off' in team.does('agent', 'import', 'alice', path) and imported(team, path)['cut_off']
    for text in first + b'\n{"id": }\n', b'{"id": "x\n' + first:
        path.write_bytes(text)
        report = imported(team, path)
        assert report['damaged'] and not report['cut_off'], report
    assert imported(team, [issue('x-1'), issue('x-2')], '--strict')['tasks'] == 1


def unknown_assignees_can_be_ignored(team: Team) -> None:
    def found(prefix: str) -> list[Any]:
        return [t.get('assignee') or t.get('withheld') for t in (do(team, 'tasks', '--task', f'{prefix}{n}') for n in records)]

    for form, prefix in FORMATS.items():
        records = {9101: record(form, 9101, who='dana'), 9102: record(form, 9102)}
        path = written(team, form, records)
        for options, withheld in (['--ignore-unknown-assignees'], None), ([], 'postponed'), (['--ignore-unknown-assignees'], None):
            imported(team, path, '--update', '--source', f'assigned {form}', *options)
            assert found(prefix) == [withheld, 'alice'], (form, options)


def main() -> int:
    with running_team() as team:
        team.join('alice')
        path = team.folder / 'alice/mandate.toml'
        path.write_text(path.read_text().replace('[may]', '[may]\nimport = "99/d"'))
        return int(play([started_or_assigned_work_is_withheld_in_every_format, a_corrected_source_completes_the_import,
                         an_archived_namesake_does_not_replace_a_skipped_record, a_promoted_draft_leaves_one_open_task,
                         a_new_blocker_that_is_skipped_still_withholds, a_refusal_is_named_and_the_rest_arrives,
                         a_promoted_draft_with_work_stays_the_only_one_offered, a_title_alone_cancels_nothing,
                         a_dependency_blocks_or_its_unknown_type_is_named, strict_imports_nothing_from_a_damaged_source,
                         unknown_assignees_can_be_ignored,
                         an_update_leaves_a_question_and_a_kept_task, each_field_is_damaged_in_turn], team))


if __name__ == '__main__':
    sys.exit(1 if main() else 0)
