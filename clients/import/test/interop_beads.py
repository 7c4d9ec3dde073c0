#!/usr/bin/env python3
"""After an import, `take_task` offers what the real `bd ready` does, except where docs/how-to/import.md says otherwise.

bd reports its use unless told not to. So it has an empty home, and runs only where loopback is the sole network interface."""
import json
import socket
import subprocess
import sys

from import_bed import VECTORS, exported, imported, issue
from program import run
from stock import outside
from tap import PATIENCE, Missing, note, play
from team_bed import running_team


class Beads:
    def __init__(self, folder, prefix):
        if [name for _, name in socket.if_nameindex()] != ['lo']:
            raise Missing('a network namespace without a route')
        self.program, self.folder = outside('beads') / 'bin/bd', folder / 'project'
        self.folder.mkdir()
        (folder / 'home').mkdir()
        self.env = {'PATH': '/usr/bin:/bin', 'HOME': str(folder / 'home'), 'BD_DISABLE_METRICS': '1', 'DO_NOT_TRACK': '1',
                    'BEADS_ACTOR': 'test'}
        self('init', '--prefix', prefix, '--quiet', '--non-interactive', '--skip-agents', '--skip-hooks')

    def __call__(self, *words):
        ran = subprocess.run([self.program, *words], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, capture_output=True,
                             text=True, timeout=10 * PATIENCE)
        assert ran.returncode == 0, ran
        return ran.stdout

    def ready(self):
        return {r['id'] for r in json.loads(self('ready', '--limit', '0', '--json'))}

    def export(self):
        path = self.folder.parent / 'from-bd.jsonl'
        path.write_text(self('export'))
        return path


def offered(team):
    """Takes tasks until none is left, each as another worker, and gives them back."""
    taken = {}
    while True:
        worker = f'w{len(taken)}'
        answer = json.loads(run('agent', 'do', 'alice', 'take_task', '--worker', worker, '--json', cwd=team.folder).out)
        if 'error' in answer:
            break
        taken[answer['source']['untrusted']['id']] = worker
    assert answer['error']['code'] == 'not_found', answer
    for name, worker in taken.items():
        team.does('agent', 'do', 'alice', 'finish_task', name, '--outcome', 'give_back', '--worker', worker)
    return set(taken)


def joined(team):
    team.join('alice')
    (team.folder / 'alice/mandate.toml').write_text('[may]\nimport = "99/d"\ntake_task = "999/h"\nfinish_task = "999/h"\n')


def epics(path):
    """Those with open subtasks."""
    records = map(json.loads, path.read_text().splitlines())
    return {d['depends_on_id'] for r in records if r['status'] != 'closed' for d in r.get('dependencies', []) if d['type'] == 'parent-child'}


def real_backlogs():
    files = sorted(VECTORS.glob('beads*.jsonl'))
    if not files:
        raise Missing('../shared/vectors is not there')
    for path in files:
        with running_team() as team:
            joined(team)
            bd = Beads(team.folder, json.loads(path.read_text().splitlines()[0])['id'].rsplit('-', 1)[0])
            bd('import', path)
            imported(team, path)
            ours, theirs = offered(team), bd.ready()
            note(f'{path.name}: bd offers {len(theirs)}, of which {len(theirs & epics(path))} have open subtasks; we offer {len(ours)}')
            assert ours and ours == theirs - epics(path), ours ^ theirs


def linked(name, kind, to, **terms):
    return issue(name, dependencies=[{'depends_on_id': to, 'type': kind, 'metadata': json.dumps(terms)}])


def every_kind():
    statuses = 'open', 'in_progress', 'blocked', 'deferred', 'closed', 'pinned', 'hooked', 'review'
    types = 'bug', 'feature', 'epic', 'chore', 'decision', 'spike', 'story', 'milestone', 'molecule', 'gate', 'merge-request', 'rig'
    links = ('blocks', 'conditional-blocks', 'waits-for', 'related', 'discovered-from', 'replies-to', 'relates-to', 'duplicates',
             'supersedes', 'tracks', 'until', 'caused-by', 'validates', 'delegated-from')
    records = [issue(f'x-type_{kind}', issue_type=kind) for kind in types]
    for status in statuses:
        records += [issue(f'x-{status}', status=status), issue(f'x-after_{status}', f'x-{status}'),
                    issue(f'x-epic_{status}', status=status), issue(f'x-under_{status}', parent=f'x-epic_{status}')]
    records += [linked(f'x-{kind}_{to}', kind, f'x-{to}') for kind in links for to in ('open', 'closed')]
    records += [
        issue('x-later', defer_until='2099-01-01T00:00:00Z'), issue('x-under_later', parent='x-later'),
        issue('x-deep_under_later', parent='x-under_later'),
        issue('x-past', defer_until='2020-01-01T00:00:00Z'), issue('x-woken', status='deferred', defer_until='2020-01-01T00:00:00Z'),
        issue('x-flagged', pinned=True), issue('x-label', labels=['deferred']), issue('x-after_gate', 'x-type_gate'),
        issue('x-molecule', issue_type='molecule'), issue('x-step', parent='x-molecule'),
        issue('x-stopped', 'x-open'), issue('x-under_stopped', parent='x-stopped'), issue('x-deep_stopped', parent='x-under_stopped'),
        issue('x-fan'), issue('x-fan_1', parent='x-fan'), issue('x-fan_2', parent='x-fan'),
        issue('x-half'), issue('x-half_1', parent='x-half'), issue('x-half_2', parent='x-half', status='closed'),
        linked('x-all_of_half', 'waits-for', 'x-half'), linked('x-any_of_half', 'waits-for', 'x-half', gate='any-children'),
        linked('x-any_of_fan', 'waits-for', 'x-fan', gate='any-children'), linked('x-also', 'waits-for', 'x-open', also_blocks=True),
        issue('x-two_parents', dependencies=[{'depends_on_id': p, 'type': 'parent-child'} for p in ('x-fan', 'x-stopped')])]
    return [{**r, 'created_at': '2026-01-02T03:04:05Z'} for r in records]


ONLY_BD = {'x-under_deferred', 'x-under_blocked', 'x-deep_under_later', 'x-label'}
ONLY_WE = {'x-two_parents'}


def assert_agree(team, bd, path):
    ours, theirs = offered(team), bd.ready() - epics(path)
    note(f'bd offers {len(theirs)} without open subtasks; we offer {len(ours)}')
    assert (theirs - ours, ours - theirs) == (ONLY_BD, ONLY_WE), (theirs - ours, ours - theirs)


def every_status_type_and_link_also_after_changes():
    with running_team() as team:
        joined(team)
        bd = Beads(team.folder, 'x')
        bd('config', 'set', 'status.custom', 'review')
        bd('config', 'set', 'types.custom', 'merge-request,rig')
        path = team.folder / 'all.jsonl'
        path.write_text(''.join(json.dumps(r) + '\n' for r in every_kind()))
        bd('import', path)
        for folder in bd.folder, bd.folder / '.beads':
            assert 'bd export' in team.does('agent', 'import', 'alice', folder, status=2)
        assert imported(team, bd.export())['tasks'] == len(every_kind())
        assert_agree(team, bd, path)
        bd('close', 'x-half_1', 'x-fan_1', 'x-in_progress')
        bd('reopen', 'x-closed')
        bd('undefer', 'x-deferred')
        bd('defer', 'x-type_bug', '--until', '2098-01-01')
        bd('update', 'x-type_chore', '--claim')
        bd('dep', 'add', 'x-type_spike', 'x-type_story')
        assert not imported(team, bd.export(), '--update')['left']
        assert_agree(team, bd, bd.export())


def bd_withholds_what_was_postponed_on_the_board():
    with running_team() as team:
        team.join('alice')
        imported(team, [issue(f'x-{i}') for i in range(3)], '--yes')
        for name, when in ('x-1', 'yes'), ('x-2', '2099-01-01'):
            team.does('agent', 'do', 'alice', 'update_task', name, '--postpone', when)
        assert len(exported(team)) == 3
        bd = Beads(team.folder, 'x')
        bd('import', team.folder / 'export.jsonl')
        assert bd.ready() == {'x-0'}


if __name__ == '__main__':
    sys.exit(1 if play([real_backlogs, every_status_type_and_link_also_after_changes, bd_withholds_what_was_postponed_on_the_board]) else 0)
