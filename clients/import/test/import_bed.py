"""What the tests of `agent import` share."""
import json
import os
import pathlib

from program import ROOT, run
from tap import PATIENCE

VECTORS = pathlib.Path(os.environ.get('MK_VECTORS', f'{ROOT}/../shared/vectors'), 'open/backlogs').resolve()


def issue(name, *blockers, parent=None, **fields):
    links = [(parent, 'parent-child')] * bool(parent) + [(b, 'blocks') for b in blockers]
    if links:
        fields['dependencies'] = [{'depends_on_id': other, 'type': kind} for other, kind in links]
    return {'id': name, 'title': f'Do {name}', 'status': 'open', 'priority': 2, **fields}


def saved(team, records):
    path = team.folder / 'issues.jsonl'
    path.write_text(''.join(json.dumps(r) + '\n' for r in records))
    return path


def imported(team, what, *options, agent='alice'):
    path = saved(team, what) if isinstance(what, list) else what
    ran = run('agent', 'import', agent, path, '--json', *options, cwd=team.folder)
    assert ran.status == 0, ran
    return json.loads(ran.out)


def exported(team, report=None):
    """By id: all tasks, or those of one import's source."""
    team.does('agent', 'export', 'alice', '-o', 'export.jsonl')
    records = [json.loads(line) for line in (team.folder / 'export.jsonl').read_bytes().splitlines()]
    return {r['id']: r for r in records if report is None or r['coalition'].get('source') == report['source']}


def do(team, *words, agent='alice'):
    return team.ask('agent', 'do', agent, *words, '--timeout', PATIENCE)


def added(report):
    return report['tasks'], report['notes'], report['links']


def unmapped(report, words):
    return sum(entry['count'] for what, entry in report['unmapped'].items() if words in what)
