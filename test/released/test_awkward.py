"""States that releases 0.3.0 and 0.4.0 left at a bad moment open with this build, and take writes. Speaks TAP.

  test_awkward.py PROGRAM CLOCK_SHIFT BUILD
"""
import contextlib
import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from awkward_bed import StoredOwners
from clocks import DAY
from door_bed import let_agent_answer
from stored_bed import WAIT, Client, ask, dated, digest, exported, facts, hosting, lines, main, missing, orderings, replayed, run, same, until


@contextlib.contextmanager
def opened(seconds=60):
    """Gives the facts, so many seconds after the release stopped."""
    f = facts()
    for host in f['hosts']:
        same(f'{host}: replay', lambda: replayed(host))
    with dated(f['stopped'] + seconds):
        yield f
    for host in f['hosts']:
        assert ask('replay', host)['ok']


def both_trusts(case):
    """Three hosts of 0.3.0 with the default trust, and in NAME-trust hosts with majority trust."""
    def with_trust():
        case()

    with_trust.__name__, with_trust.__doc__ = f'{case.__name__}_trust', 'the same with majority trust'
    return case, with_trust


# --- maps --------------------------------------------------------------------------------------------------

@contextlib.contextmanager
def owners():
    with opened() as f:
        o = StoredOwners('.', f)
        try:
            yield o, f
            o.stop(list(o.running))
        finally:
            o.end()


def settles(o, f):
    """The whole roster runs."""
    o.healthy()
    if 'trust' in o.file.read_text():
        until(lambda: orderings(o.file) == {'simplex'}, 'the switch')
    o.put('settled', 'yes')
    o.check_entries()
    until(lambda: run('committee', o.file, '--check', *o.operator, *WAIT), 'one state')
    assert not missing(f['ids'], ask('organism', o.file))


def lagging():
    """the last host has missed 20 writes, and is needed for the first quorum"""
    with owners() as (o, f):
        o.start(o.first[1:])
        o.put('without a', 'yes')
        o.check_entries()
        o.start('a')
        settles(o, f)


def tail():
    """only the leader has the last write; it is kept on all hosts or on none, and is dropped if the others go on first"""
    shutil.copytree('.', copy := f'{Path.cwd()}-together')
    with contextlib.chdir(copy), owners() as (o, f):
        o.start(o.first)
        settles(o, f)
    with owners() as (o, f):
        o.start(o.first.replace(f['leader'], ''))
        o.put('without the leader', 'yes')
        o.start(f['leader'])
        settles(o, f)
        assert 'unanswered' not in o.read()


def lost():
    """the last host is gone with its key; the others serve, and replace it"""
    with owners() as (o, f):
        o.start(f['hosts'])
        o.put('without it', 'yes')
        o.check_entries()
        o.start('e')
        run('committee', o.file, '--remove', o.peer[o.first[-1]], '--add', o.peer['e'], *o.keys(f['hosts']), '--wait', *WAIT)
        settles(o, f)


def replaced():
    """writes stopped when e replaced a running host while c was dead"""
    with owners() as (o, f):
        o.start(f['hosts'] + 'e')
        o.put('after', 'upgraded')
        o.check_entries()
        assert json.loads(run('committee', o.file, '--json', status=None).stdout)['epoch'] == 2
        run('committee', o.file, '--remove', o.peer['c'], *o.keys('abe'), '--wait', *WAIT)
        o.put('without c', 'yes')
        o.check_entries()


def added():
    """writes stopped when e was added while c was dead"""
    replaced()


def removal_confirmed():
    """a and b have confirmed an order that replaces d with e by force, and c has only asked; the owners are told to finish it, and do"""
    def force(host):
        run('committee', o.file, '--force', '--remove', o.peer['d'], '--add', o.peer['e'], '--key', o.key(host), '--yes', *WAIT)

    with owners() as (o, f), ThreadPoolExecutor() as pool:
        o.start('abce')
        for host in 'ab':
            until(lambda: '--force' in Path(f'{host}.log').read_text(), 'the warning')
        nodes = json.loads(run('status', o.file, '--json', '--timeout', 3, status=None).stdout)['nodes']
        assert {n['peer'] for n in nodes for c in n.get('components', ()) if '--force' in c.get('warning', '')} == {o.peer['a'], o.peer['b']}, nodes
        assert '--force' in run('doctor', o.file, '--timeout', 3, status=None).stdout
        list(pool.map(force, 'abc'))
        settles(o, f)


def removal_accepted():
    """all three have confirmed that order, and a and c have accepted it; the members finish it"""
    with owners() as (o, f):
        o.start('abce')
        until(lambda: o.peer['e'] in str(ask('committee', o.file, '--wait', '--timeout', 10)['roster']), 'the new roster')
        settles(o, f)


def clocks():
    """all clocks were once a year ahead, which stopped every signed write"""
    with owners() as (o, f):
        o.start(o.first)
        o.healthy()
        until(lambda: run('put', o.file, 'k', 'upgraded', '--key', o.key('e'), *WAIT), 'a write')
        assert run('get', o.file, 'k', *WAIT) == 'upgraded\n'


# --- societies ---------------------------------------------------------------------------------------------

def check_files(agent, files):
    for artifact, expected in files.items():
        assert digest((path := Path(agent('fetch', artifact=artifact)['path'])).read_bytes()) == expected
        path.unlink()


def archived(host, *options):
    return {row.get('id') or row['card']['id']: row for row in lines('society', 'archive', host, *options)}


def archive():
    """each host kept its own archive: what two had is certified, what one had is marked, and what none has is reported"""
    def content(row):
        return {**row, 'card': {**row['card'], 'older': None, 'older_own': None}, 'stated_by': None}

    def settled():
        rows = archived('dave')
        return {*early, *shared} <= {*rows} and not any('stated_by' in rows[task] for task in shared) and rows

    with opened() as f:
        early, shared = ({task: json.loads(Path(f'team/archive/tasks/{task}.json').read_text()) for task in f[name]} for name in ('early', 'shared'))
        for path in Path('dave/archive/tasks').iterdir():  # so that it can show only what the board has adopted
            path.unlink()
        with hosting('team', 'dave', whole=False):
            with hosting('carol'):
                rows = until(settled, 'the adopted tasks')
            for task, row in (early | shared).items():
                assert content(rows[task]) == content(row), (rows[task], row)
                assert rows[task].get('stated_by') == ('founder' if task in early else None)
            assert 'not certified: stated by host founder' in run('society', 'archive', 'dave', '--task', f['early'][0])
            assert [*archived('dave', '--missing')] == [f['lost']]

            # A file from a backup is adopted at the next start, and a damaged one is named.
            Path('lost.json').rename(f'carol/archive/tasks/{f["lost"]}.json')
            Path(f'carol/archive/tasks/{"0" * 64}.json').write_text('{"task":')
            with hosting('carol') as said, Client('ann') as ann:
                until(lambda: archived('dave').get(f['lost'], {}).get('stated_by') == 'carol', 'the lost task')
                assert not archived('dave', '--missing')
                until(lambda: 'cannot read 1 of the old tasks' in said(), 'the warning')
                check_statements(ann, f, early[f['early'][0]]['detail']['source']['id'])


def check_statements(ann, f, name):
    """Agents see which adopted tasks are only a host's statement, and can change only the others."""
    shown = ann('tasks', task=name)
    assert (shown['id'], shown['uncertified'], shown['stated_by']) == (f['early'][0], True, 'founder'), shown
    assert 'uncertified record' in ann.tries('update_task', task=shown['id'], note='Late')['error']['what']
    rows = exported('ann')
    assert len(rows) == f['imported']
    assert {row['coalition']['task'] for row in rows.values() if 'stated_by' in row['coalition']} == {*f['early'], f['lost']}
    report = ask('agent', 'import', 'ann', '-', '--yes', *WAIT, input=json.dumps({'id': name, 'title': rows[name]['title']}))
    assert report['tasks'] == 0 and any('uncertified' in what for what in report['unmapped']), report
    assert ann('update_task', task=f['shared'][0], note='Late')['note_added']


def files():
    """attachments are chunks in the log, and one is only in the hosts' archives; all become files that their owners can remove"""
    def copies(artifact):
        return [any(path.is_file() for path in Path(host, 'state').rglob(f'*{artifact[-40:]}*')) for host in f['hosts']]

    with opened() as f, hosting(*f['hosts']), Client('three') as three, Client('four') as four:
        until(lambda: all(all(copies(artifact)) for artifact in f['files']), 'the files')
        until(lambda: not four('read', surface='workspace:pending')['items'], 'the reports')
        kept = list(Path().glob('*/archive/artifacts/*.json'))
        until(lambda: kept and all(path.with_suffix('.adopted').exists() for path in kept), 'the adoption')
        for agent in three, four:
            check_files(agent, f['files'])
        run('artifact', 'rm', f['archived'], '--home', 'four', *WAIT)
        until(lambda: not any(copies(f['archived'])), 'the deletion')


def imported():
    """a second import changes nothing; an update corrects what 0.4.0 mapped wrongly, and keeps an edit"""
    def take(source, *options):
        return ask('agent', 'import', 'ann', source, '--yes', *WAIT, *options)

    with opened(), hosting('team'), Client('ann') as ann:
        before, report = until(lambda: exported('ann'), 'the board'), take('issues.jsonl')
        assert report['tasks'] == report['notes'] == report['links'] == 0 and '--update' in str(report['unmapped']), report
        assert exported('ann') == before
        assert ann('tasks', task='a-1')['source']['untrusted']['url'] == 'https://tracker.example/1'
        report = until(lambda: take('changed.jsonl', '--update'), 'the new revision')
        assert [(x['id'], x['field']) for x in report['left']] == [('a-9', 'text')], report
        tasks = [ann('tasks', task=f'a-{n}') for n in range(1, 10)]
        assert ['withheld' in t or t['state'] == 'blocked' for t in tasks] == [False, *[True] * 6, False, False], tasks
        assert {t['priority'] for t in tasks} == {1}, tasks
        assert len(tasks[1]['after']) == 2 and 'after' not in tasks[2] and 'Hidden' in tasks[6]['untrusted']['text'], tasks
        assert take('changed.jsonl', '--update')['updated'] == 0


def private():
    """a host of 0.3.0 has carried a private message that its recipient's gateway could not read; its notes gain a history"""
    with opened() as f, hosting('team'), Client('alice') as alice, Client('bob') as bob:
        until(lambda: alice('read', surface='memory:notes', history=True), 'the revision')
        bob('write', key='plan', value='two')
        until(lambda: [(v['untrusted']['value'], v.get('author')) for v in alice.pages('read', surface='memory:notes', history=True)]
              == [('two', 'bob'), ('one', None)], 'both versions')
        assert 'the offer' in str(bob('verify', ref=f['private']))


def check_nothing_is_lost(f):
    let_agent_answer('ann')  # the changelog's upgrade step
    with Client('ann') as ann:
        until(lambda: ann('tasks', task=f['tasks'][1])['minutes_left'] is None, 'the limits to be lifted')
        assert [ann('tasks', task=task)['state'] for task in f['tasks']] == ['done', 'review']
        check_files(ann, f['files'])
        assert ann('review_task', task=f['tasks'][1], verdict='accept')['state'] == 'done'


def retention():
    """0.3.0 would by now have deleted a task and accepted a result; after 20 days the host does neither"""
    with opened(20 * DAY) as f, hosting('team'):
        check_nothing_is_lost(f)


def retention_trust():
    """two of three such hosts do the same without the third"""
    with opened(20 * DAY) as f, hosting('team', 'carol', whole=False):
        check_nothing_is_lost(f)


main('awkward', *both_trusts(lagging), *both_trusts(tail), *both_trusts(lost), added, *both_trusts(replaced), removal_confirmed,
     removal_accepted, clocks, archive, files, imported, private, retention, retention_trust)
