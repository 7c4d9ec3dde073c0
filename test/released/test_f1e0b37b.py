"""What release 0.3.0 stored opens with this build, and takes writes. Speaks TAP.

  test_f1e0b37b.py PROGRAM CLOCK_SHIFT BUILD
"""
import concurrent.futures
import contextlib
import hashlib
import json
from pathlib import Path

import coalition
from clocks import DAY
from program import PROGRAM
from stored_bed import (WAIT, Client, ask, at_dates, block, code, events, facts, fetch, holds, hosting, ids, lines, main, members, missing,
                        noise, opened, own_logs, recorded, replayed, run, same, started, together, until, vote)
from tap import PATIENCE

FILES = {'report.txt': 'Größe: all tests pass.\r\n'.encode(), 'trace.bin': noise('trace', 1021) * 130}  # three chunks
FIRST_POST = {'once': 'the first post', 'text': 'Write the parser\nIt reads UTF-8: größe, 文字.', 'tags': ['parser', 'c'], 'review': True}


def admissions(when, f):
    with holds(f'{when}: who was removed, or has left, stays out'):
        for name in 'removed', 'left':
            p = run('agent', 'do', name, 'read', 'memory:notes', *WAIT, status=None)
            run('agent', 'stop', name, status=None)
            assert p.returncode == 1 and 'tabs' not in p.stdout, p
    with holds(f'{when}: a used and a withdrawn invitation admit nobody'):
        for name in 'bob', 'withdrawn':
            run('agent', 'join', f'{name}.invite', '--yes', '-o', f'not-{name}', *WAIT, status=1)
    with holds(f'{when}: the unused invitation admits'):
        run('agent', 'join', 'unused.invite', '--yes', '--expect', f['fingerprint'], *WAIT)
        with Client('unused') as newcomer:
            assert newcomer.entries('memory:notes')['style/indent'] == 'tabs'


def as_it_was(f):
    t = f['tasks']
    same('members', lambda: members('team'))
    same("members, as an agent's home has them", lambda: members('bob'))
    same('a saved answer is verified offline', lambda: ask('check', 'proof', 'answer.json', '--trust', 'bob/coalition.toml'))
    with hosting(*f['hosts']) as said, Client('alice') as alice, Client('bob') as bob:
        until(lambda: alice('tasks') and bob('tasks'), 'the board')
        same('the list of tasks', lambda: [alice('tasks', state='all')['counts'], alice.pages('tasks', state='all')])
        same('each task, with its text and result', lambda: {name: bob('tasks', task=task) for name, task in t.items()})
        same('tasks by tag and by worker', lambda: [[row['task'] for row in bob.pages('tasks', **how)] for how in ({'state': 'all', 'tag': 'parser'}, {'state': 'mine'})])
        same('notes', lambda: sorted(bob.entries('memory:notes').items()))
        same('names', lambda: sorted(bob.entries('names:names').items()))
        same('holds', lambda: sorted((name, hold['fence']) for name, hold in alice.entries('workspace:holds').items()))
        same('mail', lambda: [(i['ref'], i['untrusted']['signature']) for i in bob.pages('read', surface='workspace:mail', after='workspace:mail#0~00000000')])
        same('`wait` goes on where it stopped', lambda: sorted((i for i in bob.news(f['unread']) if i['news'] in ('mail', 'ready', 'redo', 'accepted')),
                                                                       key=lambda i: (i['news'], i.get('task') or i['ref'])))
        same("an agent's own act", lambda: [alice('verify', ref=f['act'])['items'][0][key] for key in ('ref', 'cites')])
        with holds('artifacts have their bytes'):
            for name, artifact in f['artifacts'].items():
                assert Path(bob('fetch', artifact=artifact)['path']).read_bytes() == FILES[name], name
            assert code(bob.tries('fetch', artifact=f['dropped'])) == 'not_found'
        with holds('a stored `once` does not act again'):
            again = alice('post_task', **FIRST_POST)
            assert (again['task'], again['repeated']) == (t['done'], True), again
        with holds("the mandate's rate counts stored acts"):
            assert code(bob.tries('say', text='A second letter today')) == 'mandate'
        with holds('a hold keeps others out, and the next fence is greater'):
            assert alice.tries('hold', names=['src/parse.c'])['error']['held_by'] == 'bob'
            bob('hold', names=['src/**'], minutes=0)
            assert alice('hold', names=['src/parse.c'])['fence'] > f['fence']
        with holds("a note's version counts"):
            assert code(bob.tries('write', key='plan', value='x', if_version=f['plan'] - 1)) == 'stale'
            bob('write', key='plan', value='later', if_version=f['plan'])
        with holds('a held task is finished by its holder alone, which unblocks the next'):
            assert code(alice.tries('take_task', task=t['held'])) == code(bob.tries('take_task', task=t['blocked'])) == 'stale'
            assert bob('finish_task', task=t['held'], result='late')['state'] == 'done'
            bob('take_task', task=t['blocked'])
        with holds('a result is accepted, and a failed task is opened again'):
            assert alice('review_task', task=t['review'], verdict='accept')['state'] == 'done'
            assert alice('review_task', task=t['failed'], verdict='redo')['state'] == 'ready'
        with holds("a member's ticket reads, and a removed one's is refused"):
            def read(who):
                return run('get', 'bob/memory.organism.toml', 'plan', '--key', f'{who}/peer.key', '--ticket', f'{who}.ticket', *WAIT, status=None)
            assert (statuses := [read(who).returncode for who in ('bob', 'removed')]) == [0, 1], statuses
        admissions('then', f)
        own_logs('then', said())


def after_a_pause(f):
    with hosting(*f['hosts']) as said, Client('alice') as alice, Client('bob') as bob:
        until(lambda: alice('tasks') and bob('tasks'), 'new tickets')
        with holds('later: the notes are there'):
            assert bob.entries('memory:notes') == dict(recorded['notes'])
        with holds('later: a task that was ready is taken and done'):
            assert bob('take_task', task=f['tasks']['ready'])['untrusted'] == 'The task that is ready'
            assert bob('finish_task', task=f['tasks']['ready'], result='at last')['state'] == 'done'
        with holds('later: a new letter arrives'):
            alice('say', text='Long time no see', to='bob')
            until(lambda: 'Long time no see' in str(bob('wait')), 'the letter')
        with holds('later: a membership of 30 days has ended, and can be extended'), Client('guest') as guest:
            assert code(guest.tries('tasks')) == 'refused'
            run('society', 'invite', 'team', '--name', 'guest', '--extend')
            run('agent', 'stop', 'guest')
            until(lambda: guest('tasks'), 'the extension')
        admissions('later', f)
        own_logs('later', said())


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
    """a society's tasks, notes, reservations, messages, attachments and invitations; its agents' idempotency keys, rates and news"""
    society()


def four_hosts():
    """the same with majority trust"""
    society()


def nodes(names, *options):
    return together(*(started(PROGRAM, 'host', 'start', '--unsupervised', f'{name}/node.toml', *options) for name in names))


def roster(file):
    said = until(lambda: ask('committee', file, '--wait', '--timeout', 10), 'the committee')
    return {key: value for key, value in said.items() if key in ('epoch', 'roster', 'trust')}


def keys_of(names):
    return [word for name in names for word in ('--key', f'{name}/node.key')]


def majority():
    """The roster was a b c d. Then e took the seat of d, and f that of c by force. The store of b is encrypted."""
    f, file, writer = facts(), 'notes.toml', ('--key', 'writer.key', *WAIT)
    same('ids', lambda: ask('organism', file))
    for proof in 'first.proof', 'last.proof', 'absent.proof':
        same(proof, lambda: ask('check', 'proof', proof, '--trust', file))
    same('an encrypted backup verifies', lambda: ask('restore', 'b-backup', '--check', '--store-key', 'store.key'))
    for name in 'abef':
        same(f'{name}: replay', lambda: replayed(name))
    with nodes('abef') as logs:
        same('the roster and its trust', lambda: roster(file))
        with holds('a reader with the first roster finds every entry'):
            assert {e['key']: e['value'] for e in ask('get', file, *WAIT)['entries']} == f['entries']
        same('the writer writes', lambda: ask('put', file, 'later', 'yes', *writer))
        with holds('a stranger does not'):
            run('put', file, 'later', 'no', *WAIT, status=1)
        with holds('a linearizable read in Python'):
            with coalition.Agent() as agent:
                assert coalition.lookup(agent.bind_file(file).wait(PATIENCE), 'notes', 'later', linear=True, timeout=PATIENCE) == 'yes'
        with holds('all members have one state'):
            until(lambda: run('committee', file, '--check', '--key', 'operator.key', *WAIT), 'the comparison')
        own_logs('majority', ''.join(said() for said in logs))
        with holds('neither the operator nor former members change the roster'):
            for keys in ('--key', 'operator.key'), keys_of('acd'):
                assert run('committee', file, '--remove', f['peers']['a'], *keys, '--timeout', 5, status=None).returncode != 0
            assert roster(file)['epoch'] == recorded['the roster and its trust']['epoch']
        with holds('three owners seat a new member, which takes up the old history'), nodes('g'):
            run('committee', file, '--add', f['peers']['g'], *keys_of('bef'), *WAIT)
            assert f['peers']['g'] in str(roster(file)['roster'])
            run('put', file, 'five', 'members', *writer)
    with holds('old and new entries replay together'):
        assert all(ask('replay', name)['ok'] for name in 'abefg')


@contextlib.contextmanager
def remote_signer(f):
    with started(PROGRAM, 'signer', 'http', 'run/validators.toml', '--listen', '127.0.0.1:0', '--deadline', 30, '--json') as said:
        url = f'http://127.0.0.1:{until(lambda: events(said()), "the port")[0]["port"]}'
        fork = {'fork': {'previous_version': '0x70000038', 'current_version': '0x70000038', 'epoch': '0'}, 'genesis_validators_root': '0x' + f['chain']}
        until(lambda: {'0x' + key for key in f['keys']} <= set(json.loads(fetch(url + '/api/v1/eth2/publicKeys')[1])), 'all keys')

        def sign(duty, keys=None):
            """Each key's status and answer. `duty` gets the key's number, so no two guards are alike."""
            with concurrent.futures.ThreadPoolExecutor(16) as pool:
                return list(pool.map(lambda k: fetch(f'{url}/api/v1/eth2/sign/0x{k[1]}', {**duty(k[0]), 'fork_info': fork}), enumerate(keys or f['keys'])))
        yield sign


def signatures(answers):
    assert all(status == 200 for status, _ in answers), [a for a in answers if a[0] != 200][:1]
    return [hashlib.sha256(text.encode()).hexdigest()[:16] for _, text in answers]


def validators():
    """Key i has signed the block of slot 1000 + i, and the vote from epoch 100 + i to the next."""
    f, file, operator = facts(), 'run/validators.toml', ('--key', 'run/operator.key', *WAIT)
    with opened('run', 'validators.toml', changing=('keys',)):
        same('the keys', lambda: lines('signer', 'keys', file, *WAIT))
        same('the chain', lambda: ask('signer', 'chain', file, *WAIT))
        with remote_signer(f) as sign:
            for name, duty in {'a second block': lambda i: block(1000 + i, 1), 'an earlier block': lambda i: block(999 + i),
                               'a second vote': lambda i: vote(100 + i, 101 + i, '44'), 'a surrounding vote': lambda i: vote(99 + i, 102 + i)}.items():
                with holds(f"each key's guard refuses {name}"):
                    assert (statuses := {status for status, _ in sign(duty)}) == {412}, statuses
            with holds('the last blocks get the same signatures'):
                assert signatures(sign(lambda i: block(1000 + i))) == f['blocks']
            same('each key signs its next vote', lambda: signatures(sign(lambda i: vote(101 + i, 102 + i))))
            with holds('an imported history counts, and a key without one signs nothing'):
                assert sign(lambda i: block(5000), [f['quiet']])[0][0] == sign(lambda i: block(5000), [f['waiting']])[0][0] == 412
                signatures(sign(lambda i: block(5001), [f['quiet']]))
            with holds('a block of the far future is refused'):
                assert sign(lambda i: block(1 << 40), f['keys'][-1:])[0][0] in (400, 412)
            with holds('the old shares are renewed, and a key is added'):
                run('signer', 'reshare', file, *operator)
                run('signer', 'create', file, '--keys', len(f['keys']) + 3, *operator)
            same('the new shares sign under the old keys', lambda: signatures(sign(lambda i: block(2000), f['keys'][::10])))


def chronicle():
    """batches, proofs, the archive and the anchors"""
    f, file, author = facts(), 'run/local.toml', ('--key', 'author.key', *WAIT)
    same("a batched entry's proof names its author", lambda: ask('chronicle', 'check', file, 'batched.tlog-proof'))
    same('the archive', lambda: lines('chronicle', 'list', file, '--from', 'kept'))
    with opened('run', 'audit.toml', changing=('entries',)):
        with holds('the log has the entries of the archive'):
            for listed in lines('chronicle', 'list', file, *WAIT)[:f['size']], lines('chronicle', 'tail', file, '--oldest', '-n', f['size'], *WAIT):
                assert not (wrong := missing(recorded['the archive'], listed)), wrong[:2]
        with holds('a stored batch is not appended again'):
            run('chronicle', 'append', file, 'other:audit', '-', '--lines', '--nonce', 1000, *author, input='event 1000\nevent 1001\n', status=None)
            assert [e['value'] for e in lines('chronicle', 'list', file, *WAIT)].count('event 1000') == 1
        with holds('the next batch'):
            batch = ask('chronicle', 'append', file, 'other:audit', '-', '--lines', *author, input='one\ntwo\n')
            assert f['size'] < batch['seq'] == batch['last'] - 1, batch
        with holds('an old batched entry gets a new proof'):
            Path('new.tlog-proof').write_text(run('chronicle', 'prove', file, 77, *WAIT))
            assert not missing(recorded['the archive'][76], ask('chronicle', 'check', file, 'new.tlog-proof'))
        with holds('the log agrees with its archive, proof and anchors'):
            assert not ask('chronicle', 'verify', file, '--archive', 'kept', '--proof', 'batched.tlog-proof', '--anchors', 'anchors', *WAIT)['findings']
            run('chronicle', 'archive', file, 'kept', *WAIT)


main('f1e0b37b', ids, one_host, four_hosts, majority, validators, chronicle)
