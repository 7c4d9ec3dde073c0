"""What release 0.6.0 stored opens with this build, and takes writes. Speaks TAP.

  test_95eec5b0.py PROGRAM CLOCK_SHIFT BUILD
"""
import contextlib
import http.client
import json
import shutil
import sys
import time
from pathlib import Path

from build_bed import use_engine
from clocks import DAY
from door_bed import let_agent_answer
from program import PROGRAM
from stored_bed import (WAIT, Client, agree, ask, at_dates, berths, events, facts, fetch, holds, hosting, hosts_of, ids, ledger, main,
                        no_repair, nodes, noise, ordering, own_logs, own_replay, pick, pledge, proposals, recorded, refused, replayed, run,
                        same, started, stored_proof, surfaces_of, total, unharmed, until, up)
from tap import PATIENCE


def moor(file, key, *pairs, **options):
    return run('put', file, *pairs, '--component', 'berths', '--key', key, *WAIT, **options)


SEATED = 'north', 'south', 'east', 'new-west'


def simplex_then(f):
    with nodes(*SEATED, ready=()) as said:
        with holds('the hosts have all moved, and find each other at their stored addresses'):
            until(lambda: [said()] and all(member['linked'] for port in f['http'] for member in
                                           json.loads(fetch(f'http://127.0.0.1:{port}/status')[1])['components'][0]['members']), 'the links')
        until(lambda: run('committee', 'site', '--wait', '--timeout', 10), 'the committee', 2 * PATIENCE)
        same('the ordering and the quorum', lambda: ordering('site'))
        same('the hosts and their names', lambda: hosts_of('site'))
        same('the map, with the writes just before the power failed', lambda: berths('site'))
        with holds('a write succeeds, and its proof verifies against the first handshake'):
            moor('site', 'operator.key', 'quay/9', 9)
            run('get', 'site', 'quay/9', '--proof', 'new.proof', *WAIT)
            run('check', 'proof', 'new.proof', '--trust', 'first-site')
        with holds('the members still have the evidence, and `status` reports it'):
            fetched = ask('conflicts', 'site', '--key', 'north/node.key', '--node', 'north/node.toml', '-o', 'fetched', *WAIT)['files']
            assert ask('check', 'conflict', fetched[0], '--trust', 'berths.toml', status=1)['signed_both'] == [f['liar']]
            assert ask('status', '--node', 'north/node.toml', *WAIT, status=1)['nodes'][0]['components'][0]['conflicts']
        with holds('once it is set aside, `status` succeeds'):
            for host in SEATED:
                run('conflicts', 'site', '--key', f'{host}/node.key', '--node', f'{host}/node.toml', '--set-aside', *WAIT)
            until(lambda: run('status', 'site', *WAIT), 'a healthy committee')
        own_logs('then', said())
    with holds('old and new entries replay together'):
        assert ask('replay', 'north', '--snapshots')['ok']


def simplex_today(f):
    with holds('today: three of the four hosts serve'), nodes('south', 'east', 'new-west', ready=()) as said:
        until(lambda: moor('site', 'operator.key', 'quay/9', 9), 'a write', 2 * PATIENCE)
        assert berths('site') == recorded['the map, with the writes just before the power failed'] + ['quay/9', '9']
        no_repair(said())
    with holds("today: a host's backup is restored, and it catches up"):
        shutil.rmtree('north')
        run('restore', 'north-backup', 'north')
        with nodes(*SEATED, ready=('site',)):
            moor('site', 'operator.key', 'quay/9', 10)
    with holds("today: a fork of one host's copy has the data"):
        made = ask('fork', 'south', '--at', f'127.0.0.1:{f["port"] + 9}', '--timeout', 1, '-o', 'fork')
        with nodes('fork'):
            assert run('get', f'fork/{made["components"][0]["file"]}', 'quay/9', *WAIT).split() == ['10']


def simplex():
    """It was founded on Simplex. West voted twice and was replaced, the quorum was raised, all hosts moved, and the power failed."""
    f = facts()
    for folder in SEATED:
        same(f'{folder}: replay', lambda: replayed(folder))
    for file in 'first.proof', 'replaced.proof', 'range.proof':
        same(f'{file} verifies', lambda: stored_proof(file, 'first-site'))
    same('the stored evidence convicts one member', lambda: pick(
        ask('check', 'conflict', f['evidence'], '--trust', 'berths.toml', status=1), 'verdict', 'kind', 'signed_both'))
    same('the backup verifies', lambda: ask('restore', 'north-backup', '--check'))
    at_dates(f, ('then', 60, simplex_then), ('today', 200 * DAY, simplex_today))


def switched():
    """The part `operators` of 40b40474, after this release has served it. Its four committees have left Raft."""
    def judge(when):
        def served(f):
            with nodes('north', 'south', 'east') as said:
                same(f'{when}: the ordering and the quorum', lambda: ordering('north'))
                same(f'{when}: the first handshake finds what was written on Raft and on Simplex', lambda: [
                    [total('first-site', name) for name in ('ann', 'größe', 'carl', 'dora')], berths('first-site')])
                same(f"{when}: the Atlas's cards", lambda: ask('atlas', 'list', 'site', *WAIT)['cards'])
                with holds(f'{when}: the Chronicle verifies'):
                    run('chronicle', 'verify', 'site', *WAIT)
                with holds(f'{when}: a write succeeds'):
                    before = total('site', 'dora')
                    pledge('first-site', 'dora', 1, 'writer.key')
                    assert total('site', 'dora') == before + 1
                own_logs(when, said())
            with holds(f'{when}: entries of both orderings replay together'):
                own_replay('pledges.py', 'north')
        return served

    for folder in 'north', 'south', 'east':
        same(f'{folder}: replay', lambda: own_replay('pledges.py', folder))
    for file, trust in ('first.proof', 'first-site'), ('carried.proof', 'site'), ('switched.proof', 'site'), ('switched.proof', 'first-site'):
        same(f'{file} verifies against {trust}', lambda: stored_proof(file, trust))
    at_dates(facts(), ('then', 60, judge('then')), ('today', 200 * DAY, judge('today')))


OWNERS = 'north', 'south', 'east'


def writers(file='site'):
    return ask('writers', file, '--component', 'pledges', *WAIT)


def raise_limit(limit, folder):
    return 'rotate', 'north', f'pledges-{limit}.toml', '--propose', '--key', 'new-operator.key', '-o', folder, '--detach'


def changes_then(f):
    with nodes(*OWNERS) as said:
        same('the writers and the operator', writers)
        same('the open proposals, and who has agreed', lambda: {
            name: pick(p := proposals('south')[f[name]], 'kind', 'decision', 'needed', 'ended') | {'agreed': sorted(p['agreed'])} for name in ('admission', 'rotation')})
        same('the first handshake finds the carried state', lambda: [[total('first-site', name) for name in ('ann', 'bob', 'größe')],
                                                                     berths('first-site', '--map', 'ships', '--prefix', '')])
        with holds('the listed writer writes; the excluded one, the former operator and a host do not'):
            pledge('first-site', 'ann', 1, 'ann.key')
            for key in 'bob.key', 'operator.key', 'north/node.key', 'carl.key':
                refused('call', 'site', 'pledges', 'add', '{"name": "x", "amount": 1}', '--key', key, *WAIT)
        with holds('the setting of the finished rotation is in force'):
            pledge('site', 'bob', 500, 'new-operator.key')
            assert 'limit:' in refused('call', 'site', 'pledges', 'add', '{"name": "bob", "amount": 501}', '--key', 'ann.key', *WAIT)
        with holds('one more consent admits the proposed writer'):
            agree('south', f['admission'])
            until(lambda: f['peers']['carl'] in writers()['writers'], 'the admission')
            pledge('site', 'carl', 1, 'carl.key')
        same('the budgets and the origins', lambda: [[ask('host', 'budget', node), ask('host', 'origins', node)] for node in OWNERS])
        with holds('a write beyond the budget is refused, and a delete makes room'):
            big = 'put', 'site', 'big/again', 'x' * 100_000, '--component', 'berths', '--map', 'cargo', '--key', 'operator.key', *WAIT
            assert 'full:' in refused(*big)
            run('del', 'site', 'big/0', '--component', 'berths', '--map', 'cargo', '--key', 'operator.key', *WAIT)
            run(*big)
        with holds('the first handshake is followed to the present one'):
            run('handshake', 'first-site', '--follow', '-o', 'followed', *WAIT)
        own_logs('then', said())


def changes_later(f):
    """A proposal of writers lasts 30 days, and a rotation's 179."""
    with nodes(*OWNERS) as said:
        with holds('later: the expired proposal admits nobody'):
            run('host', 'agree', 'south', f['admission'], '--timeout', 3, status=None)
            time.sleep(3)
            assert f['peers']['carl'] not in writers()['writers']
        with holds('later: after one more consent the nodes finish the detached rotation by themselves, and keep the data and the writers'):
            agree('south', f['rotation'])
            until(lambda: pledge('first-site', 'dora', 900, 'ann.key'), 'the new setting', 2 * PATIENCE)
            assert [total('site', name) for name in ('ann', 'bob', 'größe')] == recorded['the first handshake finds the carried state'][0]
            assert writers()['writers'] == recorded['the writers and the operator']['writers']
        own_logs('later', said())
    with holds('later: old and new entries replay together'):
        assert own_replay('pledges.py', 'north')


def changes_today(f):
    with nodes(*OWNERS) as said:
        with holds('today: the first handshake reads and writes, and the list holds'):
            pledge('first-site', 'erik', 4, 'ann.key')
            assert total('first-site', 'erik') == 4 and pledge('first-site', 'erik', 4, 'bob.key', status=None).returncode == 1
        with holds('today: the new operator proposes a detached rotation'):
            run('compose', 'organism', 'pledges', 'pledges.py', '--set', 'limit=2000', *f['compose'], '--public', '-o', 'pledges-2000.toml')
            assert ask(*raise_limit(2000, 'september'), *WAIT)['event'] == 'detached'
        own_logs('today', said())


def changes():
    """`pledges` is listed. It has lost its operator's key, and a detached rotation has raised its limit. Two proposals are open."""
    f = facts()
    for folder in OWNERS:
        same(f'{folder}: replay', lambda: own_replay('pledges.py', folder))
    for file in 'first.proof', 'carried.proof':
        same(f'{file} verifies against the first handshake', lambda: stored_proof(file, 'first-site'))

    def composed():
        run('compose', 'organism', 'pledges', 'pledges.py', '--set', 'limit=1000', *f['compose'], '--public', '-o', 'again.toml')
        return ask('organism', 'again.toml')
    # --public is the upgrade step for a command that left the organism readable.
    same('`compose --listed --quorum two-thirds` gives the same ids', composed)
    at_dates(f, ('then', 60, changes_then), ('later', 40 * DAY, changes_later), ('today', 200 * DAY, changes_today))


def rollback():
    """The part `wasm-organism` of 40b40474. Its owners have returned from revision 2 to the rules of 1, and East has then stopped those."""
    def judge(f):
        with nodes('north', 'south', 'east', ready=()) as said:
            same('the modules that have been in force', lambda: until(lambda: ask('code', 'site', *WAIT), 'the committee')['modules'])
            with holds('the earlier rules apply'):
                until(lambda: ledger('add', name='x', amount=1), 'a write')
                assert 'zero:' in ledger('add', 1, name='ann', amount=0)
            with holds('the host that has withdrawn its consent stays out, and catches up once its owner agrees'):
                assert run('committee', 'site', '--wait', '--timeout', 5, status=None).returncode != 0
                agree('east', f['rollback'])
                run('committee', 'site', '--wait', *WAIT)
            own_logs('today', said())
        with holds('old and new entries replay together'):
            assert ask('replay', 'north', '--snapshots')['ok']

    use_engine()
    for folder in 'north', 'south':
        same(f'{folder}: replay', lambda: surfaces_of(ask('replay', folder, '--snapshots')))
    same('a proof names the rollback', lambda: stored_proof('rollback.proof', 'site'))
    at_dates(facts(), ('today', 40 * DAY, judge))


SHOP = (sys.executable, 'shop.py'), 'shop.toml', '--dir', 'run'
GATEWAY = '127.0.0.1', 28090


@contextlib.contextmanager
def gateway(*more):
    with started(PROGRAM, 'gateway', 'site', '--dir', 'gateway', '--listen', '%s:%d' % GATEWAY, '--json', *WAIT, *more) as said:
        first, = until(lambda: events(said()), 'the gateway')
        until(lambda: request('/v1/shop/maps/totals')[0] == 200, 'the hosts')
        yield first


def send(path, body=None, method=None, **headers):
    connection = http.client.HTTPConnection(*GATEWAY, timeout=2 * PATIENCE)
    headers = {'Authorization': 'Bearer ' + Path('gateway/token').read_text().strip(), **{k.replace('_', '-'): v for k, v in headers.items()}}
    connection.request(method or ('GET' if body is None else 'POST'), path, body if isinstance(body, str | None) else json.dumps(body), headers)
    return contextlib.closing(connection)


def request(*args, **options):
    """The status, the body without the wording of an error, and the headers that a program reads."""
    with send(*args, **options) as connection:
        answer = connection.getresponse()
        body = json.loads(answer.read())
    if 'error' in body:
        assert body['error'].pop('message')
    return answer.status, body, {name: answer.getheader(name) for name in ('Content-Type', 'Idempotent-Replayed')}


def heard(path, last=None):
    """[event, data, id] up to the first `synced`."""
    out, fields = [], {}
    with send(path, **{'Last_Event_ID': last} if last else {}) as connection:
        answer = connection.getresponse()
        assert (answer.status, answer.getheader('Content-Type')) == (200, 'text/event-stream'), answer.status
        for line in map(bytes.decode, answer):
            name, _, value = line.rstrip('\n').partition(': ')
            fields[name] = value
            if line == '\n' and 'event' in fields:
                out.append([fields['event'], json.loads(fields['data']), fields.get('id')])
                if fields.pop('event') == 'synced':
                    return out
    raise AssertionError(f'the watch ended after {out}')


def opaque(value):
    """Cursors and proofs may change their form."""
    return {k: type(v).__name__ if k in ('next', 'proof') else opaque(v) for k, v in value.items()} if isinstance(value, dict) else value


READS = ('maps/items', 'maps/items?limit=2', 'maps/items?prefix=tea/', 'maps/items?from=jam&to=tea/green', 'maps/items?reverse=true&limit=1',
         'maps/items/entry/tea%2Fgreen', 'maps/items/entry?key=..', 'maps/items/entry/gr%C3%B6%C3%9Fe', 'maps/totals/entry/ann', 'maps/totals?prefix=a',
         'maps/totals/entry/ann?proof=true', 'streams/sales', 'streams/sales?limit=1')


def http_then(f):
    pin = f['pins']['client_fingerprint']
    with up(*SHOP) as urls, gateway('--expect', pin) as first:
        with holds("the gateway keeps its key and its token"):
            assert first['peer'] == f['peer'] == request('/v1/shop/calls/whoami', {})[1]['answer']
        for path in READS:
            same(f'GET {path}', lambda: [opaque(x) for x in request(f'/v1/shop/{path}')])
        same('stored cursors continue their pages', lambda: [opaque(request(f'/v1/shop/{path}&after={after}')[1]) for path, after in f['cursors'].items()])
        for path, kept in f['ids'].items():
            same(f'{path}: the events of a new watch', lambda: [event[:2] for event in heard(f'/v1/shop/{path}/watch')])
            for name, last in kept.items():
                same(f'{path}: the stored id of {name} resumes the watch', lambda: [event[:2] for event in heard(f'/v1/shop/{path}/watch', last)])
        same('a stored idempotency key gives the first answer, and acts no more', lambda: [
            request('/v1/shop/calls/add', {'name': 'ann', 'amount': 60}, Idempotency_Key='order-17'),
            request('/v1/shop/calls/add', {'name': 'ann', 'amount': 61}, Idempotency_Key='order-17'), request('/v1/shop/maps/totals/entry/ann')[1]['value']])
        same('a command, and its repeat', lambda: [request('/v1/shop/calls/Add', {'name': 'zoe', 'amount': '5'}, Idempotency_Key='order-18') for _ in 'ab'])
        with holds('a new proof verifies'):
            Path('new.json').write_text(json.dumps(request('/v1/shop/maps/items?prefix=tea/&proof=true')[1]))
            assert ask('check', 'proof', 'new.json', '--trust', 'shop.trust', '--expect', f['trust'])['valid']
        with holds('a handshake that is written again has the stored pins, and its own pin fits the stored handshake'):
            run('handshake', 'run', '--program', 'shop.py', '-o', 'again')
            add = 'shop', 'add', '{"name": "again", "amount": 1}', *WAIT, '--expect'
            run('call', 'again', *add, pin)
            run('call', 'site', *add, json.loads(Path('again/handshake.json').read_text())['pin'])
            for value, status in (f['pins']['trust_fingerprint'], 0), (pin[::-1], 2):
                run('get', 'again', 'again', '--map', 'totals', '--expect', value, *WAIT, status=status)
        with holds('commands accept the stored pins, and exit with 2 for another'):
            add = 'call', 'site', 'shop', 'add', '{"name": "pinned", "amount": 1}', *WAIT, '--expect'
            run(*add, pin)
            run(*add, f['pins']['trust_fingerprint'], status=2)
            for value, status in (pin, 0), (f['pins']['trust_fingerprint'], 0), (pin[::-1], 2):
                run('get', 'site', 'pinned', '--map', 'totals', '--expect', value, *WAIT, status=status)
        unharmed('run', urls)


def http_today(f):
    with up(*SHOP), gateway('--expect', f['pins']['trust_fingerprint']):
        same('today: stored event ids still resume', lambda: [[event[:2] for event in heard(f'/v1/shop/{path}/watch', kept['`synced`'])] for path, kept in f['ids'].items()])
        same('today: a command', lambda: request('/v1/shop/calls/add', {'name': 'ann', 'amount': 1}))


def web():
    """`shop` runs under `up`, on Simplex. Its gateway has given out cursors, event ids and proofs."""
    f = facts()
    same('replay', lambda: own_replay('shop.py', 'run'))
    for file in 'entry.json', 'page.json', 'items.json':
        same(f'the saved answer {file} verifies', lambda: ask('check', 'proof', file, '--trust', 'shop.trust', '--expect', f['trust']))
    at_dates(f, ('then', 60, http_then), ('today', 40 * DAY, http_today))


FILES = {'offer.pdf': noise('offer', 1021) * 130, 'report.txt': 'Größe: all tests pass.\r\n'.encode()}  # three chunks, and one


def society_then(f):
    t = f['tasks']
    with hosting(*f['hosts']) as said, Client('alice') as alice, Client('bob') as bob, Client('carl') as carl:
        until(lambda: alice('tasks') and bob('tasks') and carl('tasks'), 'the board')
        same('the ordering and the quorum', lambda: ordering('team'))
        same('the tasks, with their questions, tags, assignees and history', lambda: {name: alice.task(task) for name, task in t.items()})
        with holds('the open question is listed'):
            assert [row['task'] for row in alice('tasks', tag='deferred:question')['items']] == [t['asked']]
        with holds('another member is given neither the kept tasks nor the one with a question'):
            assert 'error' in alice.tries('take_task', tags=['work'])
        with holds('the asker gets the stored answer, and the branch of the earlier work'):
            taken = bob('take_task', task=t['answered'])
            assert 'Acme' in json.dumps(taken) and 'payments' in json.dumps(taken), taken
        with holds('an answer resumes the task, and keeps it for the asker'):
            assert 'error' in alice.tries('update_task', task=t['asked'], answer='In euros')
            let_agent_answer('alice')
            alice('update_task', task=t['asked'], answer='In euros')
            until(lambda: alice('tasks', task=t['asked']).get('assignee') == 'bob', 'the assignment')
            until(lambda: 'In euros' in json.dumps(bob.news(1)), 'the news')
        with holds('the mandate still keeps what its agent takes'):
            task = alice('post_task', text='A new one', tags=['one', 'two'])['task']
            carl('take_task', task=task)
            until(lambda: alice('tasks', task=task).get('assignee') == 'carl', 'the assignment')
        with holds('the erased attachment stays erased, and the other is there'):
            assert 'error' in carl.tries('fetch', artifact=f['files']['report.txt'])
            assert Path(carl('fetch', artifact=f['files']['offer.pdf'])['path']).read_bytes() == FILES['offer.pdf']
        with holds('the other is erased too'):
            run('agent', 'erase', 'alice', '--attachment', f['files']['offer.pdf'], '--yes', *WAIT)
        own_logs('then', said())


def society_today(f):
    """The founder's host is lost."""
    t = f['tasks']
    shutil.rmtree('team')
    with hosting('carol', 'dave', whole=False) as said, Client('alice') as alice:
        until(lambda: alice('tasks'), 'new tickets', 2 * PATIENCE)
        with holds('today: the question is still open'):
            assert [row['task'] for row in alice.pages('tasks', tag='deferred:question')] == [t['asked']]
        with holds('today: the kept tasks are free again'):
            until(lambda: not any(alice('tasks', task=t[name]).get('assignee') for name in ('answered', 'kept')), 'the timers')
            assert alice('take_task', tags=['work'])['task'] in (t['answered'], t['kept'], t['kept by the mandate'])
        own_logs('today', said())


def society():
    """three hosts on Simplex: questions, kept tasks, branches and an erased attachment"""
    f = facts()
    for host in f['hosts']:
        same(f'{host}: replay', lambda: replayed(host))
    at_dates(f, ('then', 60, society_then), ('today', 40 * DAY, society_today))


main('95eec5b0', ids, simplex, switched, changes, rollback, web, society)
