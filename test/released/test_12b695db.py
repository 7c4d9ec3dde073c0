"""What release 0.4.0 stored opens with this build, and takes writes. Speaks TAP.

  test_12b695db.py PROGRAM CLOCK_SHIFT BUILD
"""
import contextlib
import http.server
import json
import os
import shutil
import struct
import sys
import threading
from pathlib import Path

from clocks import DAY
from stored_bed import (WAIT, Client, ask, at_dates, call, code, dated, digest, exported, facts, holds, hosting, ids, is_out, join, lines,
                        main, members, missing, noise, own_logs, reads, recorded, replayed, run, same, same_entries, unharmed, until, up)

FILES = {'offer.pdf': noise('offer', 1021) * 130, 'report.txt': 'Größe: all tests pass.\r\n'.encode()}  # three chunks, and one
SECRET = 'The offer is 4200 €'


def admissions(when, f):
    with holds(f'{when}: a removed member, its own agent and a replaced key stay out'):
        assert not [home for home in ('removed', 'removed-helper', 'carl-old') if not is_out(home)]
    with holds(f'{when}: a sponsored agent and a new key are admitted'):
        assert reads('bob-review') and reads('carl')
    with holds(f'{when}: used and withdrawn invitations admit nobody'):
        for name in 'bob', 'withdrawn', 'leaked-ci':
            join(f'{name}.invite', f'not-{name}', status=1)
    with holds(f'{when}: an unused one-line invitation admits one key, also as a variable'):
        run('agent', 'join', '--yes', '--expect', f['fingerprint'], *WAIT, env={**os.environ, 'COALITION_INVITATION': Path('unused.invite').read_text()})
        assert reads('unused')
        join('unused.invite', 'not-unused', status=1)
    with holds(f"{when}: a member's own invitation admits"):
        join('bob-server.invite', 'bob-server')
        assert reads('bob-server') and members('bob')['members']['agent bob-server']['sponsor'] == 'bob'
    with holds(f'{when}: a reusable invitation has one of its two uses left'):
        join('ci.invite', 'job-2')
        assert reads('job-2')
        join('ci.invite', 'job-3', status=1)
    with holds(f'{when}: the allowances count'):
        run('agent', 'join', 'bob', '--name', 'bob-third', *WAIT)
        for sponsor in 'bob', 'eve', 'bob-review':
            assert run('agent', 'join', sponsor, '--name', 'one-too-many', *WAIT, status=None).returncode in (1, 2), sponsor
    with holds(f'{when}: an invitation for a lost key replaces that key'):
        join('eve.invite', 'eve-new')
        assert reads('eve-new') and until(lambda: is_out('eve'), 'the end of the old key')
    with holds(f'{when}: an agent that is an admin invites and removes, and another does not'):
        run('society', 'invite', 'dana', '--name', 'unused', '--extend', '--days', 5, *WAIT)
        assert run('society', 'remove', 'bob', 'unused', *WAIT, status=None).returncode in (1, 2) and reads('unused')
        run('society', 'remove', 'dana', 'unused', *WAIT)
        assert until(lambda: is_out('unused'), 'the removal')


def stored_work(when, f, alice, bob):
    """What does not end by itself. Claims do, so their tasks are left out."""
    t = f['tasks']
    same(f'{when}: each task, with its text, fields and history', lambda: {name: bob.task(task) for name, task in t.items() if name[:4] != 'held'})
    same(f'{when}: an imported id names its task', lambda: [bob('tasks', task=name)['task'] for name in ('app-1', 'app-2', 'gh-7')])
    same(f'{when}: searches and filters', lambda: [sorted(row['task'] for row in bob.pages('tasks', **how)) for how in (
        {'query': 'byte order'}, {'query': '"zeile 1999"'}, {'query': 'app-2'}, {'parent': t['parent']}, {'assignee': 'carl'})])
    with holds(f'{when}: the export has what the stored export has'):
        now, held = exported('alice'), [task for name, task in t.items() if name[:4] == 'held']
        wrong = missing({row['id']: row for row in map(json.loads, Path('export.jsonl').read_text().splitlines()) if row['id'] not in held}, now)
        assert not wrong, wrong[:3]
    with holds(f'{when}: a second import adds nothing'):
        for source in 'issues.jsonl', 'github.json', 'export.jsonl':
            said = ask('agent', 'import', 'alice', source, '--yes')
            assert (said['tasks'], said['notes'], said['links']) == (0, 0, 0), (source, said)
    same(f'{when}: notes', lambda: sorted(bob.entries('memory:notes').items()))
    with holds(f'{when}: both ends read a private message, and a third member does not'), Client('dana') as dana:
        assert [SECRET in json.dumps(who.tries('verify', ref=f['private']), ensure_ascii=False) for who in (alice, bob, dana)] == [True, True, False]
    with holds(f'{when}: the recipient of a private file gets its bytes, and a third member does not'), Client('dana') as dana:
        assert Path(bob('fetch', artifact=f['private file'])['path']).read_bytes() == FILES['offer.pdf']
        assert 'error' in (other := dana.tries('fetch', artifact=f['private file'])) or Path(other['path']).read_bytes() != FILES['offer.pdf']
    with holds(f'{when}: a pinned key stops a private message to a new one, until it is trusted'):
        assert 'error' in alice.tries('say', text='For Carl', to='carl', private=True)
        run('agent', 'trust', 'alice', 'carl', ask('agent', 'keys', 'carl')['key'])
        alice('say', text='For Carl', to='carl', private=True)


def as_it_was(f):
    t = f['tasks']
    for folder in *f['hosts'][:2], 'bob':
        same(f'members, as {folder} has them', lambda: members(folder))
    same('pinned keys', lambda: ask('agent', 'keys', 'alice'))
    same('a proof is checked against the trust file', lambda: ask('check', 'proof', 'task.proof.json', '--trust', 'team.trust', '--expect', f['trust']))
    with hosting(*f['hosts']) as said, Client('alice') as alice, Client('bob') as bob, Client('bob', '--worker', 'parser') as parser:
        until(lambda: alice('tasks') and bob('tasks'), 'the board')
        counts, rows = recorded['the list of tasks, by priority']  # the release withheld no task
        counts |= {'ready': counts['ready'] - 2, 'withheld': 2}
        rows[16]['state'] = rows[19]['state'] = 'withheld'
        same('the list of tasks, by priority', lambda: [alice('tasks', state='all')['counts'], [{**row, 'last': 'last' in row} for row in alice.pages('tasks', state='all')]])
        same('the versions of notes', lambda: bob.pages('read', surface='memory:notes', history=True))
        same("a worker's `wait` continues where it stopped", lambda: sorted(
            (i for i in parser.news(f['unread']) if i['news'] in ('mail', 'note', 'changed', 'assigned')), key=lambda i: (i['news'], i.get('task') or i['ref'])))
        same('an action waits for the owner', lambda: ask('agent', 'approvals', 'eve'))
        stored_work('then', f, alice, bob)
        with holds('a new proof is checked against the old trust file'):
            Path('new.proof.json').write_text(json.dumps(bob.result('read', surface='board:finished', key=bob('tasks', task=t['done'])['id'])))
            assert ask('check', 'proof', 'new.proof.json', '--trust', 'team.trust', '--expect', f['trust'])['valid']
        with holds("a worker's stored `once` does not act again"):
            again = parser('post_task', once='by the parser', text='Found a bug')
            assert (again['task'], again['repeated']) == (t['by a worker'], True), again
        with holds("a worker's claim and reservation keep the member's other workers out"), Client('bob', '--worker', 'docs') as docs:
            assert code(docs.tries('take_task', task=t['held'])) == code(docs.tries('hold', names=['src/parse.c'])) == 'stale'
            assert alice.tries('hold', names=['app/[id]/page.tsx'])['error']['held_by'] == 'bob' and alice('hold', names=['app/new/page.tsx'])
        with holds('a result for an earlier text is marked'):
            assert parser('finish_task', task=t['held'], result='late')['state'] == 'done' and alice('tasks', task=t['held'])['result_outdated']
        with holds("a task's version counts"):
            version = alice('tasks', task=t['edited'])['version']
            assert code(alice.tries('update_task', task=t['edited'], priority=4, if_version=version - 1)) == 'stale'
            assert alice('update_task', task=t['edited'], priority=4, if_version=version)['version'] == version + 1
        with holds("the reviewer, an admin and the author's new key may edit or review, and others may not"), Client('dana') as dana, Client('carl') as carl:
            assert 'error' in bob.tries('update_task', task=t['edited'], text='Mine') and 'error' in bob.tries('review_task', task=t['review'], verdict='accept')
            assert carl('review_task', task=t['review'], verdict='accept')['state'] == 'done'
            assert dana('update_task', task=t['edited'], tags=['admin']) and carl('update_task', task=t['by the old key'], priority=3)
        with holds('the most urgent task comes first'):
            assert bob('take_task')['task'] == t['urgent']
        admissions('then', f)
        own_logs('then', said())


def after_a_pause(f):
    """Of four hosts, the founder's returns late. The stored invitations name it alone."""
    hosts = f['hosts'][1:] or f['hosts']
    with hosting(*hosts, whole=len(hosts) == 1) as said, Client('alice') as alice, Client('bob') as bob:
        until(lambda: alice('tasks') and bob('tasks'), 'new tickets')
        stored_work('later', f, alice, bob)
        with holds('later: the result still awaits its review'):
            assert alice('tasks', task=f['tasks']['review'])['state'] == 'review'
        with holds('later: the job of a reusable invitation has ended'):
            assert until(lambda: is_out('job-1'), 'its end')
        with holds('later: a host that is an admin invites, and one that is not does not'):
            run('society', 'invite', hosts[0], '--name', 'late', *WAIT)
            join('late.invite', 'late')
            assert len(hosts) == 1 or run('society', 'invite', 'erin', '--name', 'later', *WAIT, status=None).returncode in (1, 2)
        with hosting(*set(f['hosts']) - set(hosts), whole=False):
            admissions('later', f)
        own_logs('later', said())
    with holds("later: a fork of one host's copy has the tasks and the members"):
        run('society', 'fork', hosts[-1], '--at', f'127.0.0.1:{f["port"] + 9}', '-o', 'fork')
        with hosting('fork'):
            run('agent', 'follow', 'bob', 'fork/fork.json', '--yes', *WAIT)
            with Client('bob') as bob:
                assert until(lambda: bob.task(f['tasks']['edited']), 'the fork')['untrusted'] == recorded['later: each task, with its text, fields and history']['edited']['untrusted']


def society():
    def then_replayed(judge):
        def judged(f):
            judge(f)
            assert all(ask('replay', host)['ok'] for host in f['hosts'])
        return judged

    f = facts()
    for host in f['hosts']:
        same(f'{host}: replay', lambda: replayed(host))
    at_dates(f, ('then', 60, then_replayed(as_it_was)), ('later', 40 * DAY, then_replayed(after_a_pause)))


def one_host():
    """membership in the log; edited and imported tasks; workers; versions of notes; private messages; approvals; an export and a fork"""
    society()


def four_hosts():
    """the same with majority trust"""
    society()


def backup():
    """Backups of the running `one-host` society and of two of its agents. Nothing else of it is left."""
    f = facts()
    for name in 'team', 'alice', 'bob':
        same(f'the backup of {name} verifies', lambda: ask('restore', f'{name}-backup', '--check'))
    with dated(f['stopped'] + 40 * DAY):
        with holds('the backups are restored'):
            for name in 'team', 'alice', 'bob':
                run('restore', f'{name}-backup', name, '--accept-loss')
        with hosting('team'), Client('alice') as alice, Client('bob') as bob:
            until(lambda: alice('tasks') and bob('tasks'), 'new tickets')
            same('the members', lambda: {name: (m.get('peer'), m['state']) for name, m in members('team')['members'].items() if ' ci-' not in name})
            same('each task, with its text, fields and history', lambda: {name: bob.task(task) for name, task in f['tasks'].items() if name[:4] != 'held'})
            with holds('a private message and its file are read'):
                assert SECRET in json.dumps(bob('verify', ref=f['private']), ensure_ascii=False)
                assert Path(bob('fetch', artifact=f['private file'])['path']).read_bytes() == FILES['offer.pdf']
            with holds('a removed member stays out, and an unused invitation admits'):
                join('unused.invite', 'unused')
                assert is_out('removed') and reads('unused')
    run('society', 'new', 'other', '--at', f'127.0.0.1:{f["port"] + 1}')
    with hosting('other'), Client(ask('agent', 'join', 'other', '--name', 'zoe', *WAIT) and 'zoe'):
        same('the export is imported into a new society', lambda: {k: v for k, v in ask('agent', 'import', 'zoe', 'export.jsonl', '--yes').items() if k in ('tasks', 'notes', 'links')})

        def content(row):
            return [row.get(key) for key in ('title', 'priority', 'labels', 'close_reason')] + [
                digest(row.get('description', '')), row['status'] == 'closed', [digest(c['text']) for c in row.get('comments', ())],
                sorted((d['type'], d['depends_on_id']) for d in row.get('dependencies', ()))]
        same('its tasks are those of the export', lambda: {name: content(row) for name, row in exported('zoe').items()})


def pledge(name, amount, **options):
    return run('call', 'site', 'pledges', 'add', json.dumps({'name': name, 'amount': amount}), *WAIT, **options)


def own_organism(program, third):
    """`run` has the log of four members, through revisions 0 and 1. `site` is its handshake, and `third` a later program."""
    f = facts()

    def own(*args):
        return json.loads(call(*program, *args, '--json').splitlines()[-1])

    def hashes(folder):
        said = own('replay', folder, '--snapshots')
        assert said['ok'], said
        return {Path(r['member']).name: {s['name']: s for s in r['surfaces']} for r in said['replays']}

    def entries(name):
        return ask('get', 'site', '-c', 'pledges', '--collection', name, *WAIT)['entries']

    def then(_):
        with up(program, 'example.toml', '--dir', 'run') as urls:
            for name in f['maps']:
                same_entries(f'the stock program reads the map {name}', 'site', '--map', name)
            same('the stream', lambda: lines('get', 'site', '-c', 'pledges', '--stream', 'added', '--oldest', '-n', f['added'], *WAIT))
            same('the published calls', lambda: lines('call', 'site', 'pledges'))
            same('a query', lambda: ask('call', 'site', 'pledges', 'total', '{"name": "ann"}', *WAIT) | {'certified': False})  # as it was then
            with holds('revision 1 is in force: a total is refused that revision 0 allowed'):
                assert 'the total is over the limit' in pledge('ann', 1, status=None).stderr
            with holds("an agent's mandate still allows its call, and a stored `once` does not act again"), Client('bob', 'site') as bob:
                again = bob('call', once='first', role='pledges', name='add', arguments='{"name": "bob", "amount": 7}')
                assert again['repeated'] and bob('call', role='pledges', name='add', arguments='{"name": "bob", "amount": 5}')['certified']
                assert code(bob.tries('call', role='pledges', name='total', arguments='{"name": "bob"}')) == 'mandate'
            unharmed('run', urls)
        with holds('old and new entries replay together'):
            hashes('run')

    def later(_):
        with holds('later: the backup is restored'):
            shutil.rmtree('run')
            call(*program, 'restore', 'saved', 'run', '--accept-loss')
            assert not missing(recorded['replay'], hashes('run'))
        with up(third, 'example.toml', '--dir', 'run'):
            with holds('later: a third revision comes into force'):
                until(lambda: 'a name has three letters' in pledge('x', 1000, status=None).stderr, 'revision 2')
            with holds('later: the stored timers run'):
                until(lambda: not entries('recent'), 'the timers')
            same_entries('later: the totals', 'site', '--map', 'totals')

    same('the ids', lambda: own('organism', 'example.toml'))
    same('replay', lambda: hashes('run'))
    same('a proof is checked without the code', lambda: ask('check', 'proof', 'ann.proof', '--trust', 'site'))
    at_dates(f, ('then', 60, then), ('later', 40 * DAY, later))


def python_organism():
    """the log of four members through two revisions, and an upgrade to a third"""
    own_organism((sys.executable, os.path.abspath('pledges.py')), (sys.executable, os.path.abspath('third/pledges.py')))


def c_organism():
    """the same in C"""
    for folder in '.', 'third':
        call('make', '-C', folder, 'pledges', 'CFLAGS=-w', 'LDFLAGS=-s')
    own_organism((os.path.abspath('pledges'),), (os.path.abspath('third/pledges'),))


def keccak(data):
    def turn(x, n):
        return (x << n | x >> 64 - n) & 2**64 - 1
    data, a = bytearray(data + b'\1' + bytes(-(len(data) + 1) % 136)), [0] * 25
    data[-1] |= 0x80
    for at in range(0, len(data), 136):
        a, r = [x ^ y for x, y in zip(a, struct.unpack_from('<17Q', data, at) + (0,) * 8)], 1
        for _ in range(24):
            c = [a[x] ^ a[x + 5] ^ a[x + 10] ^ a[x + 15] ^ a[x + 20] for x in range(5)]
            a, (x, y) = [v ^ c[i % 5 - 1] ^ turn(c[(i + 1) % 5], 1) for i, v in enumerate(a)], (1, 0)
            carried = a[1]
            for t in range(24):
                x, y = y, (2 * x + 3 * y) % 5
                carried, a[x + 5 * y] = a[x + 5 * y], turn(carried, (t + 1) * (t + 2) // 2 % 64)
            a = [v ^ ~a[i - i % 5 + (i + 1) % 5] & a[i - i % 5 + (i + 2) % 5] for i, v in enumerate(a)]
            for j in range(7):
                r = (r << 1 ^ (r >> 7) * 0x71) % 256
                a[0] ^= (r >> 1 & 1) << 2**j - 1
    return '0x' + struct.pack('<4Q', *a[:4]).hex()


class Chain(http.server.BaseHTTPRequestHandler):
    """A node with one account and a rail, at 200 gwei. Block N has the Nth transaction, and is final at once."""
    mined, sent, mines = [], [], True

    def block(self, n):
        return None if n > len(self.mined) else {
            'number': hex(n), 'hash': f'0x{n + 1:064x}', 'parentHash': f'0x{n:064x}', 'timestamp': hex(facts()['stopped']), 'gasLimit': hex(30_000_000),
            'baseFeePerGas': hex(199 * 10**9), 'transactions': [keccak(bytes.fromhex(raw[2:])) for raw in self.mined[n - 1:n]]}

    def result(self, method, first=None, second=None, *_):
        def height(tag):
            return int(tag['blockHash'], 16) - 1 if isinstance(tag, dict) else int(tag, 16) if str(tag)[:2] == '0x' else len(self.mined)
        if method == 'eth_sendRawTransaction':
            self.sent.append(first)
            self.mined.extend([first] * (self.mines and first not in self.mined))
            return keccak(bytes.fromhex(first[2:]))
        if method == 'eth_getTransactionReceipt':
            return next(({'status': '0x1', 'transactionHash': first, 'blockNumber': b['number'], 'blockHash': b['hash'], 'gasUsed': '0x10000', 'logs': []}
                         for b in map(self.block, range(len(self.mined) + 1)) if first in b['transactions']), None)
        if method == 'eth_call':
            payment = int(facts()['address'], 16), 500_000, facts()['stopped'] + 3600, 0, 0, 0, 0
            views = {keccak(b'units()')[:10]: [1], keccak(b'count(address)')[:10]: [height(second)], keccak(b'payments(bytes32)')[:10]: payment}
            return '0x' + ''.join(f'{word:064x}' for word in views.get((first.get('data') or first['input'])[:10], [0]))
        return {'eth_chainId': lambda: '0x7a69', 'eth_blockNumber': lambda: hex(len(self.mined)), 'eth_getTransactionCount': lambda: hex(height(second)),
                'eth_getBlockByNumber': lambda: self.block(height(first)), 'eth_getBlockByHash': lambda: self.block(int(first, 16) - 1),
                'eth_gasPrice': lambda: hex(200 * 10**9), 'eth_maxPriorityFeePerGas': lambda: hex(10**9), 'eth_estimateGas': lambda: '0x10000',
                'eth_getBalance': lambda: hex(10**20), 'eth_getCode': lambda: '0x' + '5b' * 64, 'eth_getLogs': list}[method]()

    def answer(self, request):
        try:
            return {'jsonrpc': '2.0', 'id': request['id'], 'result': self.result(request['method'], *request.get('params', ()))}
        except KeyError:
            return {'jsonrpc': '2.0', 'id': request['id'], 'error': {'code': -32601, 'message': 'the method does not exist'}}

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        body = json.dumps([*map(self.answer, request)] if isinstance(request, list) else self.answer(request)).encode()
        with contextlib.suppress(ConnectionError):
            self.send_response(200)
            self.send_header('Content-Length', len(body))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def chain(mined, mines=True):
    Chain.mined, Chain.sent, Chain.mines = list(mined), [], mines
    with http.server.ThreadingHTTPServer(('127.0.0.1', 27945), Chain) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield 'http://127.0.0.1:27945'
        finally:
            server.shutdown()


def journal():
    """One payment was made with `--once`. The command for a second was killed after it had sent its transaction."""
    f, pay = facts(), ('compute', 'pay', '--rail', 'rail.toml')
    call('cp', '-a', '.', '../journal-dropped')
    with dated(f['stopped'] + 29 * DAY), chain(f['sent']):
        same('the repeated command resumes its payment', lambda: ask(*pay, '0.50'))
        same('a stored `--once` gives the first payment', lambda: ask(*pay, '0.25', '--once', 'order 17'))
        with holds('neither pays again'):
            assert Chain.mined == f['sent'] and not set(Chain.sent) - set(f['sent'])
        with holds("the account's settings allow a new payment at 200 gwei"):
            ask(*pay, '0.75')
            assert len(Chain.mined) == 3
    with holds('`account follow` sends a dropped transaction again'), contextlib.chdir('../journal-dropped'):
        with dated(f['stopped'] + 60), chain(f['sent'][:1]) as url:
            run('account', 'follow', 'me.account', '--rpc', url)
            assert len(Chain.mined) == 2 and f['call'] in Chain.mined[1]


main('12b695db', ids, one_host, four_hosts, backup, python_organism, c_organism, journal)
