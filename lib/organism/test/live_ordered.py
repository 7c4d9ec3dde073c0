"""Ordered maps on real members: live_ordered.py SCORES. Speaks TAP."""
import os
import re
import subprocess
from pathlib import Path

from frame import PATIENCE, PROGRAM, facts, main, refused, until, write
from revised_bed import call, members, replays_alike, restart
from service_bed import PYTHON, PYTHON_ENV, Running, coalition_of, organism

from coalition import Agent, Lease, Watch, check_proof, crypto, prove
from coalition.organism import OrderedMap, Organism, Refusal, Replica, command, i64

HERE = Path(__file__).resolve().parent
STORE = '''schema_version = 1
kind = "organism"
name = "store"

[[surface]]
kind = "ordered"
name = "notes"
layout = "str>i64"
'''


def languages(folder):
    """the organism has the same ids and state hashes in C and in Python"""
    def said(program, *words):
        return subprocess.run([*program, *words], check=True, capture_output=True, text=True, env=PYTHON_ENV).stdout

    def summary(*program):
        checked = said(program, 'check', 'organism', HERE / 'scores.toml', '--commands', HERE / 'scores.samples',
                       '--count', '60', '--seed', '1')
        return re.findall(r'state hash \w{64}', checked)[0], said(program, 'organism', HERE / 'scores.toml')
    assert summary(PROGRAM) == summary(*PYTHON, HERE / 'scores.py')


def pages(folder):
    """accounts by page, one owner's allowances and a top ten, also after a restart, in an observer and in a replay"""
    scores = organism(folder, 'scores', 'scores')
    operator = facts('key', 'new', os.path.join(folder, 'operator.key'))['peer']
    member = f'stable_id = "{facts("organism", scores)["stable_id"]}"'
    mirror = organism(folder, 'mirror', 'mirror', f'members = [{{ {member}, operator = "{operator}", role = "scores" }}]\n'
                                                  f'[[span.organism]]\nrole = "scores"\n{member}')
    with coalition_of(folder, [scores, mirror]) as up:
        names = [f'a{n:02}' for n in range(12)]
        for n, name in enumerate(names):
            top = call(up, 'scores', 'set-balance', name=name, amount=100 * n)
        assert top == names[:1:-1]
        for owner, spender in ('ann', 'zoe'), ('anna', 'eve'), ('ann', 'bob'):
            call(up, 'scores', 'approve', owner=owner, spender=spender, amount=1)
        restart(up, members(up, 'scores'))
        assert call(up, 'scores', 'accounts', prefix='a') == names[:10]
        assert call(up, 'scores', 'accounts', prefix='a', after='a09') == names[10:]
        assert call(up, 'scores', 'spenders', owner='ann') == ['bob', 'zoe']
        call(up, 'scores', 'revoke', owner='ann')
        assert [call(up, 'scores', 'spenders', owner=owner) for owner in ('ann', 'anna')] == [[], ['eve']]
        until(lambda: call(up, 'mirror', 'accounts', prefix='a1') == names[10:], 'the observer to have the last accounts')
        replays_alike(up)


def verify_in_a_rule(proof, anchor):
    class Verifier(Organism):
        seen: OrderedMap[str, i64]

        @command
        def verify(self, key: str) -> i64:
            return crypto.verify_proof(proof, anchor, 'notes', OrderedMap[str, i64], key).value
    client = Replica(Verifier).client()
    assert client.verify('b') == 2
    try:
        client.verify('aa')
    except Refusal:
        return
    raise AssertionError('the proof of another key was accepted')


def like_a_map(folder):
    """writes, copies, watches, leases and proofs of keys work as for a map"""
    with Running(folder, write(folder, 'store.toml', STORE)) as up, Agent() as agent:
        facts('put', up.dir, 'b', 2, 'aa', 1, 'job/2', 4, 'job/1', 3, '--timeout', int(PATIENCE))
        assert facts('get', up.dir, 'aa', '--timeout', int(PATIENCE))['value'] == 1
        refused(1, 'the key is too long', 'put', up.dir, 'k' * 511, 0)
        bond = agent.bind_file(up.dir).wait(PATIENCE)
        notes = bond.open('notes', timeout=PATIENCE)
        notes['c'] = 5
        assert list(notes.keys()) == ['aa', 'b', 'c', 'job/1', 'job/2']

        proof = prove(bond, 'notes', 'b')
        assert check_proof(proof, up.dir, key='b').value == 2
        assert not check_proof(prove(bond, 'notes', 'a'), up.dir, key='a').present
        verify_in_a_rule(proof, facts('anchor', up.dir)['anchor'])

        with Watch(bond, 'notes', prefix='job/', timeout=PATIENCE) as jobs, Watch(bond, 'notes', 'b', timeout=PATIENCE) as one:
            changes = iter(jobs)
            assert [next(changes).key for _ in range(2)] == ['job/1', 'job/2']
            assert next(iter(one)).value == 2
            with Lease(bond, ttl=PATIENCE) as lease:
                notes.insert('job/0', 0, lease=lease)
            assert [(c.key, c.removed) for c in (next(changes), next(changes))] == [('job/0', False), ('job/0', True)]
            notes.clear()
            notes['job/9'] = 9
            assert [next(changes).key for _ in range(3)] == ['job/1', 'job/2', 'job/9']
        notes['aaa'] = 0
        assert list(notes.items()) == [('aaa', 0), ('job/9', 9)]


main(languages, pages, like_a_map)
