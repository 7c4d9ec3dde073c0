"""What release 0.5.0 stored opens with this build, and takes writes. Speaks TAP.

  test_40b40474.py PROGRAM CLOCK_SHIFT BUILD
"""
import json
import os
import re
import shutil
import sys
import time
from pathlib import Path

from build_bed import use_engine
from clocks import DAY
from program import PROGRAM
from stored_bed import (WAIT, Client, agree, ask, at_dates, berths, call, code, exported, facts, holds, hosting, hosts_of, ids, is_out,
                        join, ledger, lines, main, members, nodes, noise, own_logs, own_replay, pick, pledge, proposals, reads, recorded,
                        refused, replayed, run, same, stored_proof, surfaces_of, total, unharmed, until, up)
from tap import PATIENCE


def admit(f):
    """The rotation that was proposed, and that one of three owners had agreed to."""
    return 'rotate', 'north', '--component', 'berths', '--admit', f['writer'], '--key', 'south.key', '-o', 'august'


def operators_then(f):
    with nodes('north', 'south', 'east') as said:
        same('the hosts and their names', lambda: hosts_of('south'))
        same('the open proposals, and who has agreed or refused', lambda: {
            node: {name: pick(proposals(node)[f[name]], 'kind', 'decision', 'needed', 'ended') | {'agreed': sorted(proposals(node)[f[name]]['agreed'])}
                   for name in ('join', 'refused', 'rotation')} for node in ('north', 'south')})
        for site in 'first-site', 'site':
            same(f'{site}: a client finds the carried state', lambda: [total(site, name) for name in ('ann', 'größe', 'carl')])
        same('the ordered map', lambda: berths('site'))
        same("the Atlas's cards", lambda: ask('atlas', 'list', 'site', *WAIT)['cards'])
        with holds('the Chronicle verifies'):
            run('chronicle', 'verify', 'site', *WAIT)
        with holds('the admitted writer writes with the first handshake, and a stranger does not'):
            before = total('site', 'ann')
            pledge('first-site', 'ann', 1, 'writer.key')
            assert pledge('site', 'ann', 2, 'stranger.key', status=None).returncode != 0 and total('site', 'ann') == before + 1
        with holds('the key of the replaced host does not write'):
            assert pledge('site', 'ann', 2, 'east-old/node.key', status=None).returncode != 0
        with holds('a repeat of the finished rotation changes nothing'):
            run('rotate', 'north', '--component', 'pledges', '--admit', f['writer'], '--key', 'south.key', '-o', 'july', *WAIT)
            assert total('site', 'ann') == before + 1
        with nodes('west', ready=()), holds('one more consent seats the host that had asked to join, and not the refused one'):
            agree('south', f['join'])
            until(lambda: all(['west', f['west'], 'voter'] in seats and len(seats) == 4 for seats in hosts_of('north').values()), 'the seat', 2 * PATIENCE)
            run('host', 'remove', 'north', 'west')
        own_logs('then', said())


def operators_later(f):
    """A host's proposal lasts 30 days, and a rotation's 179."""
    with nodes('north', 'south', 'east') as said:
        with holds('later: the expired proposal seats nobody'), nodes('west', ready=()):
            run('host', 'agree', 'south', f['join'], '--timeout', 3, status=None)
            time.sleep(3)
            assert all(len(seats) == 3 for seats in hosts_of('north').values())
        with holds('later: the proposed rotation resumes from its folder after one more consent, and keeps the data'):
            agree('south', f['rotation'])
            agree('east', f['rotation'])
            run(*admit(f), '--timeout', 100)
            run('put', 'site', 'quay/9', 9, '--component', 'berths', '--key', 'writer.key', *WAIT)
            assert berths('site') == recorded['the ordered map'] + ['quay/9', '9']
        own_logs('later', said())
    with holds('later: old and new entries replay together'):
        assert own_replay('pledges.py', 'north')


def operators_today(f):
    with holds("today: a host's backup is restored, and it catches up"):
        shutil.rmtree('north')
        run('restore', 'north-backup', 'north', '--program', 'pledges.py')
        with nodes('north', 'south', 'east'):
            pledge('site', 'dora', 4, 'south.key')
    with holds('today: the stored fork has its data, and takes writes of its operator'), nodes('fork'):
        assert [total('fork/public/coalition.toml', name) for name in ('ann', 'forked')] == [f['ann'], 5]
        pledge('fork/public/coalition.toml', 'forked', 1, 'fork/operator.key')
    for name, source, more, ann in ('a new fork', 'south', (), f['ann']), ('a fork of the retired log', 'east', ('--retired', '--component', 'pledges'), 60):
        with holds(f'today: {name} has the data'):
            made = ask('fork', source, *more, '--at', f'127.0.0.1:{f["port"] + 8}', '--timeout', 1, '-o', f'{source}-fork')
            file = next(f'{source}-fork/{c["file"]}' for c in made['components'] if c['continues']['name'] == 'pledges')
            with nodes(f'{source}-fork'):
                assert int(run('get', file, 'ann', '--map', 'totals', *WAIT)) == ann


def operators():
    """East was replaced, and `pledges` was carried to a new ACL. Three proposals are open."""
    f = facts()
    for folder in 'north', 'south', 'east', 'fork':
        same(f'{folder}: replay', lambda: own_replay('pledges.py', folder))
    for file, trust in ('first.proof', 'first-site'), ('replaced.proof', 'first-site'), ('carried.proof', 'site'), ('quay.proof', 'site'):
        same(f'{file} verifies', lambda: stored_proof(file, trust))
    same('the backup verifies', lambda: ask('restore', 'north-backup', '--check', '--program', 'pledges.py'))
    at_dates(f, ('then', 60, operators_then), ('later', 40 * DAY, operators_later), ('today', 200 * DAY, operators_today))


RANGES = {
    'all': ('jobs', '--prefix', ''),
    'prefix': ('jobs', '--prefix', 'job/1'),
    'page': ('jobs', '--prefix', 'job/', '--after', 'job/17', '--limit', 5),
    'reverse': ('jobs', '--prefix', 'job/', '--reverse', '--limit', 3),
    'empty': ('jobs', '--from', 'job/990', '--to', 'job/999'),
    'numbers': ('depths', '--from=-70000', '--to', 256),
    'fields': ('allowances', '--prefix', '{"owner": "al"}'),
}


def ordered():
    """the order of text, number and struct keys; seven range proofs"""
    for name, (surface, *selection) in RANGES.items():
        same(f'{name}: the stored proof verifies', lambda: stored_proof(f'{name}.proof', 'site', *selection))
    with holds('a proof of another range is refused, and so is a shortened one'):
        refused('check', 'proof', 'prefix.proof', '--trust', 'site', '--prefix', 'job/')
        Path('short.proof').write_bytes(Path('all.proof').read_bytes()[:-66])
        assert run('check', 'proof', 'short.proof', '--trust', 'site', status=None).returncode in (1, 2)
    same('replay', lambda: replayed('run'))
    with up([PROGRAM], 'sorted.toml', '--dir', 'run') as urls:
        for name, (surface, *selection) in RANGES.items():
            same(f'{name}: `get` gives the same entries, in their order', lambda: lines('get', 'site', '--map', surface, *selection, *WAIT))
        with holds('a new key takes its place, with a proof'):
            run('put', 'site', 'job/170', 'new', '--map', 'jobs', *WAIT)
            selection = '--prefix', 'job/17'
            assert run('get', 'site', '--map', 'jobs', *selection, '--proof', 'new.proof', *WAIT).split()[::2] == ['job/17', 'job/170']
            run('check', 'proof', 'new.proof', '--trust', 'site', *selection)
        unharmed('run', urls)


def bank(command, status=0, key='alice.key', **arguments):
    words = 'call', 'site', 'bank', command, json.dumps(arguments), '--key', key, *WAIT
    return refused(*words) if status else ask(*words)['answer']


def entries(file, role, name):
    return lines('get', file, '--component', role, '--map', name, '--prefix', '', *WAIT)


def native_organism():
    """`bank` has skipped a loop and a crash. Revision 1 added a field and a variant, and the upgrade to revision 2 failed."""
    def then(f):
        with up((sys.executable, 'bank.py'), 'bank.toml', '--dir', 'run') as urls:
            same('the stock program reads values with added fields and variants', lambda: entries('site', 'bank', 'accounts'))
            same('the stream', lambda: lines('get', 'site', '-c', 'bank', '--stream', 'events', '--oldest', '-n', f['events'], *WAIT))
            same('the published calls', lambda: lines('call', 'site', 'bank'))
            with holds('revision 1 is still in force'):
                assert bank('show_revision') == 1
            with holds('the skipped command is refused again'):
                assert re.search('paused:|failed:', bank('spin', 1, turns=0))
            with holds('a permit that the release signed is accepted once'):
                bank('redeem', **f['permit'])
                assert 'nonce:' in bank('redeem', 1, **f['permit'])
            same("a rule verifies the release's proof against its anchor", lambda: bank('witness', proof=f['proof'], name='ann'))
            same('a query knows its caller', lambda: bank('whoami'))
            with holds('another loop is skipped, and the next write succeeds'):
                bank('deposit', key='bob.key', name='zoe', amount=1)
                assert 'failed:' in bank('spin', 1, 'bob.key', turns=2**50)
                bank('deposit', name='zoe', amount=1)
            unharmed('run', urls)
        with holds('old and new entries replay together'):
            own_replay('bank.py', 'run')

    def today(f):
        same('today: `check upgrade` tries the corrected revision on the stored data', lambda: [
            pick(u, 'component', 'revision', 'ok') for u in ask('check', 'upgrade', 'run', '--program', 'corrected/bank.py')['upgrades']])
        with holds('today: `check upgrade` fails for the faulty one'):
            refused('check', 'upgrade', 'run', '--program', 'bank.py')
        with up((sys.executable, 'corrected/bank.py'), 'bank.toml', '--dir', 'run'):
            with holds('today: the corrected revision comes into force'):
                until(lambda: bank('show_revision') == 2, 'revision 2')
            same('today: its data', lambda: entries('site', 'bank', 'accounts'))

    os.environ['COALITION_RULES_TIME_MS'] = '1500'
    same('replay, which does not run a skipped input', lambda: own_replay('bank.py', 'run'))
    same('the anchor', lambda: ask('anchor', 'site'))
    at_dates(facts(), ('then', 30, then), ('today', 40 * DAY, today))


def wasm_organism():
    """Revision 1 is in force, to which East has not agreed. North has proposed revision 2."""
    def history():
        return ask('code', 'site', *WAIT)

    def then(f):
        with nodes('north', 'south', 'east', ready=()) as said:
            same('the modules that have been in force', lambda: until(history, 'the committee')['modules'])
            same('the ordered map', lambda: entries('site', 'ledger', 'balances'))
            same('which module wrote a value', lambda: [ask('get', 'site', name, '--map', 'balances', '--code', *WAIT) for name in ('ann', 'bob')])
            same('which module wrote an item', lambda: ask('code', 'site', '--stream', 'moves', '--item', 1, *WAIT))
            same('a query reads a range, and a rule hashes', lambda: [ledger('names', prefix='a'), ledger('add', name='anna', amount=3)])
            with holds('revision 1 refuses what revision 0 allowed'):
                assert 'zero:' in ledger('add', 1, name='ann', amount=0)
            with holds('a rule that runs out of fuel is skipped'):
                assert 'failed:' in ledger('spin', 1, name='again')
            with holds('the host that had not agreed still waits for its owner, and then catches up'):
                missed, = until(lambda: ask('host', 'agree', 'east', '--list').get('missed'), 'the question')
                assert (missed['hash'], missed['agreed']) == (f['modules'][1], False), missed
                agree('east', missed['hash'])
                run('committee', 'site', '--wait', *WAIT)
            with holds('one more consent puts the proposed module in force'):
                assert ask('upgrade', 'north', 'modules/ledger-2.wasm', *WAIT)['hash'] == f['upgrade']
                agree('south', f['upgrade'])
                until(lambda: [m['module'] for m in history()['modules']] == f['modules'], 'revision 2')
                assert 'short:' in ledger('add', 1, name='x', amount=1)
            own_logs('then', said())
        with holds('old and new entries replay together'):
            assert ask('replay', 'north', '--snapshots')['ok']

    def today(f):
        with holds("today: a fork of the backup runs the module, and its stored timers"):
            made = ask('fork', 'north-backup', '--at', f'127.0.0.1:{f["port"] + 8}', '--timeout', 1, '-o', 'fork')
            file = f'fork/{made["components"][0]["file"]}'
            with nodes('fork'):
                until(lambda: run('get', file, '--map', 'balances', '--prefix', '', *WAIT).split() == ['bob', '7'], 'the timers')

    use_engine()
    same('the manifests', lambda: [pick(ask('build', '--show', f'modules/ledger-{n}.wasm'), 'hash', 'size', 'type', 'revision', 'limits', 'language') for n in range(3)])
    same('the ids', lambda: ask('organism', 'ledger.toml'))
    for folder in 'north', 'south', 'east':
        same(f'{folder}: replay', lambda: surfaces_of(ask('replay', folder, '--snapshots')))
    same('a proof names the module that wrote the value', lambda: stored_proof('ann.proof', 'site'))
    same('`check upgrade` tries the proposed module', lambda: pick(ask('check', 'upgrade', 'north', '--program', 'modules/ledger-2.wasm')['upgrades'], 'revision', 'ok'))
    at_dates(facts(), ('then', 60, then), ('today', 40 * DAY, today))


FILES = {'offer.pdf': noise('offer', 1021) * 130, 'report.txt': 'Größe: all tests pass.\r\n'.encode()}  # three chunks, and one
SECRET = 'The offer is 4200 €'
TOKEN = 'token-0a1b2c3d4e5f-not-real'
FILLERS = 4400  # the board keeps 4,096 ended tasks


def repository(name):
    """Its first commit is always the same."""
    env = {**os.environ, **{f'GIT_{who}_{what}': value for who in ('AUTHOR', 'COMMITTER') for what, value in (
        ('NAME', 'n'), ('EMAIL', 'n@example.org'), ('DATE', '2026-01-02T03:04:05Z'))}}
    call('git', 'init', '-b', 'main', name)
    call('git', 'commit', '--allow-empty', '-m', name, cwd=name, env=env)
    call('git', 'config', 'coalition.project', f'{name}@{call("git", "rev-parse", "HEAD", cwd=name)[:8]}', cwd=name)


def holders_of(text):
    return [str(p) for p in Path().rglob('*') if p.is_file() and text.encode() in p.read_bytes()]


def archived_work(when, f, alice, bob):
    t = f['tasks']
    same(f'{when}: archived and erased tasks, with their texts and history', lambda: {name: bob.task(t[name]) for name in t if name.startswith(('archived', 'erased'))})
    same(f'{when}: a search covers the archive', lambda: [sorted(row['task'] for row in bob.pages('tasks', **how)) for how in ({'query': 'byte order'}, {'query': 'old-17'})])
    with holds(f'{when}: a new agent fetches the attachments, also that of an archived task'):
        for name, artifact in f['files'].items():
            assert Path(bob('fetch', artifact=artifact)['path']).read_bytes() == FILES[name]
    with holds(f'{when}: the export has every task, and not the erased text'):
        now = exported('alice')
        assert sum(name.startswith('old-') for name in now) == FILLERS and TOKEN not in json.dumps(now)
    with holds(f'{when}: a second import adds nothing'):
        assert ask('agent', 'import', 'alice', '-', '--yes', *WAIT, input=fillers())['tasks'] == 0
    with holds(f'{when}: the erased message and note stay erased'):
        said = json.dumps([bob.pages('read', surface='workspace:mail'), bob.pages('read', surface='memory:notes', history=True)])
        assert 'Still here' in said and TOKEN not in said


def fillers():
    return ''.join(json.dumps({'id': f'old-{i}', 'title': f'Old {i}', 'status': 'closed', 'created_at': '2026-01-02T03:04:05Z'}) + '\n' for i in range(FILLERS))


def queue_of(home):
    return ask('agent', 'queue', home)['items']


def waiting(home):
    return [change for change in queue_of(home) if change['state'] == 'queued']


def society_then(f):
    t = f['tasks']
    same('the queued changes', lambda: queue_of('otto'))
    with Client('otto', timeout=2) as otto, holds('without hosts, an agent reads its stored copy and its queue'):
        shown = until(lambda: otto('tasks', task=t['taken offline']), 'the copy')
        assert shown['offline'] and shown['queue'] and shown['untrusted']['text'] == 'The task that is taken offline', shown
        assert otto('read', surface='memory:notes', key='style/indent')['offline']
    with hosting(*f['hosts']) as said, Client('alice') as alice, Client('bob') as bob, Client('otto') as otto:
        until(lambda: alice('tasks') and bob('tasks'), 'the board')
        same('members, roles and open votes', lambda: members('carol'))
        with holds('the queued changes arrive once and in order, and the edit that conflicts becomes a note'):
            until(lambda: not waiting('otto'), 'the delivery')
            assert alice('tasks', task=t['taken offline'])['state'] == 'done'
            assert [row['task'] for row in alice.pages('tasks', query='"posted on the train"')] == [t['posted offline']]
            assert json.dumps(alice.task(t['posted offline'])['history']).count('A note on the train') == 1
            edited = alice.task(t['edited twice'])
            assert edited['untrusted']['text'] == "Alice's text" and "Otto's text" in json.dumps(edited['history'])
            mail = [i for i in alice.news(3) if i['news'] == 'mail' and i['from'] == 'otto']
            assert [(i['private'], SECRET in json.dumps(i['untrusted'], ensure_ascii=False)) for i in mail] == [(True, True)], mail
            assert 'conflict' in [i['news'] for i in otto.news(1)]
        archived_work('then', f, alice, bob)
        same('postponed and held-back tasks', lambda: {name: bob.task(t[name]) for name in t if name.startswith('withheld')})
        with holds('none of them is handed out'):
            assert 'error' in bob.tries('take_task', tags=['later'])
        with holds('an archived task is reopened'):
            assert alice('review_task', task=t['archived'], verdict='redo', text='Once more')['state'] == 'ready'
        with holds("an update merges the source's change with the board's"):
            Path('issues.jsonl').write_text(Path('issues.jsonl').read_text().replace('Test the header', 'Test the footer'))
            run('agent', 'import', 'alice', 'issues.jsonl', '--update', '--yes', *WAIT)
            merged = alice('tasks', task='app-2')
            assert merged['priority'] == 0 and 'Test the footer' in merged['untrusted']['text'], merged
        with holds("tasks and reservations keep their repository"):
            for name in 'web', 'api':
                repository(name)
            do = 'agent', 'do', '../alice'
            run(*do, 'hold', 'README.md', *WAIT, cwd='api')
            refused(*do, 'hold', 'README.md', *WAIT, cwd='web')
            assert run(*do, 'take_task', '--tags', 'site', *WAIT, cwd='api', status=None).returncode != 0
            assert ask(*do, 'take_task', '--tags', 'site', *WAIT, cwd='web')['task'] == t['of a repository']
        with holds('a reader does not write, and an editor triages but does not rewrite'), Client('rita') as rita, Client('ed') as ed:
            assert until(lambda: rita('tasks'), 'the board') and code(rita.tries('post_task', text='No')) in ('refused', 'mandate')
            assert ed('update_task', task=t['edited twice'], priority=4) and 'error' in ed.tries('update_task', task=t['edited twice'], text='Mine')
        with holds("a name's new key needs the vote that is still open"):
            assert join('carl.invite', 'carl-new', status=None).returncode != 0 and reads('carl')
            run('society', 'approve', 'dave', 'carl', f['vote'], *WAIT)
            join('carl.invite', 'carl-newer')
            assert reads('carl-newer') and until(lambda: is_out('carl'), 'the end of the old key')
        own_logs('then', said())
    with holds('no file has the erased text'):
        assert not holders_of(TOKEN)


def society_today(f):
    """The founder's host is lost, and so are the gateways' copies."""
    t = f['tasks']
    shutil.rmtree('team')
    for home in 'alice', 'bob':
        shutil.rmtree(f'{home}/state', ignore_errors=True)
    with hosting('carol', 'dave', whole=False) as said, Client('alice') as alice, Client('bob') as bob:
        until(lambda: alice('tasks') and bob('tasks'), 'new tickets', 2 * PATIENCE)
        archived_work('today', f, alice, bob)
        with holds('today: the task that was postponed to a day is handed out, and no other'):
            assert bob('take_task', tags=['later'])['task'] == t['withheld for a week'] and 'error' in bob.tries('take_task', tags=['later'])
        with holds('today: the changes that waited for weeks arrive'), Client('otto') as otto:
            until(lambda: otto('tasks') and not waiting('otto'), 'the delivery')
            assert [row['task'] for row in alice.pages('tasks', query='"posted on the train"')] == [t['posted offline']]
        own_logs('today', said())
    with holds("today: a fork of one host's copy has the archive and the attachments"):
        run('society', 'fork', 'dave', '--at', f'127.0.0.1:{f["port"] + 9}', '-o', 'fork')
        with hosting('fork'):
            run('agent', 'follow', 'ed', 'fork/fork.json', '--yes', *WAIT)
            with Client('ed') as ed:
                assert 'byte order' in json.dumps(until(lambda: ed.task(t['archived']), 'the fork'))
                assert Path(ed('fetch', artifact=f['files']['offer.pdf'])['path']).read_bytes() == FILES['offer.pdf']


def society():
    """the certified archive and the attachments; erasures, roles, a vote on a name, postponed tasks, repositories and an offline queue"""
    f = facts()
    for host in f['hosts']:
        same(f'{host}: replay', lambda: replayed(host))
    same("a stopped host's archive", lambda: lines('society', 'archive', 'carol', '--task', f['tasks']['archived']))
    same('a proof from before the erasure verifies', lambda: ask('check', 'proof', 'task.proof.json', '--trust', 'team.trust', '--expect', f['trust']))
    at_dates(f, ('then', 60, society_then), ('today', 40 * DAY, society_today))


main('40b40474', ids, operators, ordered, native_organism, wasm_organism, society)
