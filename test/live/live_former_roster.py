#!/usr/bin/env python3
"""A committee's first member runs again from an early copy of its disk, cut off from the later members.

  MK_READ_PROOF=build/test/calls/read_proof live_former_roster.py PROGRAM
"""
import contextlib
import ctypes
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from unittest import TestCase

from door_bed import Door
from owners_bed import WAIT, play_on_owners
from program import run
from tap import PATIENCE, until

import coalition
from coalition._library import _load

READ_PROOF = os.path.abspath(os.environ['MK_READ_PROOF'])
BRIEFLY = '--timeout', 1


def become(o, user):
    """Commands and agents that start from now on are this user's. Returns its store of rosters."""
    (o.folder / user).mkdir(exist_ok=True)
    os.environ['HOME'] = str(o.folder / user)
    return o.folder / user / '.local/state/coalition/rosters'


def changes(store):
    return {path.name: path.read_bytes() for path in store.glob('*/*')}


def swap_disk(o):
    state, other, spare = o.folder / 'a/state', o.folder / 'other', o.folder / 'spare'
    for old, new in (state, spare), (other, state), (spare, other):
        old.rename(new)


def check_proof(o, name, folder=None):
    return run('check', 'proof', o.folder / name, '--trust', o.folder / folder / o.file.name if folder else o.file)


def prove_transaction(o, name):
    """Its proof is that of a query's answer."""
    (o.folder / name).write_bytes(subprocess.run([READ_PROOF, o.file], check=True, stdout=subprocess.PIPE, timeout=2 * PATIENCE).stdout)


def grows(o):
    """the committee grows from one member to three, and concurrent readers store the same chain"""
    become(o, 'operator')
    o.start('a', '--found')
    o.put('k', 'old')
    assert run('get', o.file, 'k', '--proof', o.folder / 'early.proof', *WAIT).status == 0
    prove_transaction(o, 'early.read')
    o.stop('a')
    shutil.copytree(o.folder / 'a/state', o.folder / 'other')
    o.start('abc')
    o.put('k', 'newer')
    for host in 'bc':
        assert (ran := run('committee', o.file, '--add', o.peer[host], *o.operator, *WAIT)).status == 0, ran
        assert o.healthy()['trust']['rule'] == 'all'  # as its file states
    o.put('k', 'true')
    o.store = become(o, 'informed')
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda _: o.shows('k', 'true'), range(3)))
    assert run('get', o.file, 'k', '--proof', o.folder / 'true.proof', *WAIT).status == 0


def absent(o):
    """a user is not advised to forget the roster when members are merely absent"""
    o.stop('bc')
    ran = run('put', o.file, 'k', 'true', *BRIEFLY)
    assert ran.status == 3 and 'delete' not in ran.err, ran
    o.start('bc')
    o.healthy()


def copy_alone(o):
    """a user who never saw the later members believes the copy"""
    o.stop('abc')
    swap_disk(o)
    o.start('a')
    become(o, 'uninformed')
    o.shows('k', 'old')


def commands(o):
    """`get` and `put` of a user who has seen them do not, and name the way to accept a restore"""
    become(o, 'informed')
    for words in ('get', 'k', '--stale'), ('get', '--stale'), ('put', 'k', 'lost'):
        ran = run(words[0], o.file, *words[1:], *BRIEFLY)
        assert ran.status != 0 and ran.out == '', (words, ran)
    until(lambda: f'delete {o.store}/' in run('get', o.file, 'k', *BRIEFLY).err, 'the advice')
    assert run('status', o.file, *BRIEFLY).status != 0


def other_folder(o):
    """the same file by another path is the same reader, but a copy in another folder starts anew, with a warning"""
    (o.folder / 'link').symlink_to(o.file.parent)
    for name in o.folder / 'link' / o.file.name, os.path.relpath(o.file):
        assert (ran := run('get', name, 'k', '--stale', *BRIEFLY)).status != 0, ran
    (o.folder / 'trial').mkdir()
    ran = run('get', shutil.copy(o.file, o.folder / 'trial'), 'k', *WAIT)
    assert ran.status == 0 and 'old' in ran.out and 'former members' in ran.err, ran


def python(o):
    """nor does that user's Python"""
    with coalition.Agent() as agent:
        bond = agent.bind_file(o.file)
        bond.wait(PATIENCE)
        try:
            shown = coalition.lookup(bond, bond.surface('notes'), 'k', timeout=1)
        except coalition.MosaikError:
            return
    raise AssertionError(shown)


def proofs(o):
    """`check proof` accepts a proof of the first epoch, but not one that was signed beyond its end"""
    become(o, 'uninformed')
    for value in 'one', 'two', 'three', 'false':
        o.put('k', value)
    assert run('get', o.file, 'k', '--proof', o.folder / 'false.proof', *WAIT).status == 0
    prove_transaction(o, 'false.read')
    assert check_proof(o, 'false.proof').status == check_proof(o, 'false.read').status == 0
    become(o, 'informed')
    assert (ran := check_proof(o, 'early.read')).status == 0, ran
    assert 'later than the change' in (ran := check_proof(o, 'false.read')).out and ran.status == 1, ran
    assert (ran := check_proof(o, 'early.proof')).status == 0, ran
    assert 'beyond its last' in (ran := check_proof(o, 'false.proof')).out and ran.status == 1, ran
    assert 'former members' in (ran := check_proof(o, 'false.proof', 'trial')).err, ran
    assert (ran := check_proof(o, 'early.proof', 'trial')).status == 0 and not ran.err, ran


def library_proofs(o):
    """Python's check of a proof remembers the same rosters, and so does the function that Rust calls"""
    early, false = ((o.folder / name).read_bytes() for name in ('early.proof', 'false.proof'))
    become(o, 'uninformed')
    assert coalition.check_proof(false, o.file).value == 'false'
    become(o, 'informed')
    assert coalition.check_proof(early, o.file).value == 'old'
    with contextlib.suppress(coalition.BadSignature):
        raise AssertionError(coalition.check_proof(false, o.file))
    c, file, out, error = _load(), ctypes.c_void_p(), ctypes.create_string_buffer(16), ctypes.create_string_buffer(4096)
    assert c.mkf_file_new(ctypes.byref(file), bytes(o.file), error) == 0
    status = c.mkf_file_check_entry(file, false, ctypes.c_size_t(len(false)), out, error)
    c.mkf_file_free(file)
    assert status != 0 and b'beyond its last' in error.value, error.value


def exported(o):
    """`trust export` keeps its fingerprint and warns; with --newest it accepts only the present members"""
    def check(proof, *options):
        ran = run('trust', 'export', o.file, '-o', o.folder / 'trust', *options)
        return ran, run('check', 'proof', o.folder / proof, '--trust', o.folder / 'trust', '--expect', ran.out.strip()).status

    become(o, 'uninformed')
    first, _ = check('early.proof')
    become(o, 'informed')
    ran, status = check('early.proof')
    assert (ran.out, status) == (first.out, 0) and '--newest' in ran.err and not first.err, ran
    assert [check(proof, '--newest')[1] for proof in ('false.proof', 'true.proof')] == [1, 0]


def damaged_store(o):
    """a store that is altered, or cannot be written, stops no command"""
    store = become(o, 'damaged')
    shutil.copytree(o.store, store)
    for path in store.glob('*/*'):
        path.write_bytes(path.read_bytes()[:-1] + bytes([path.read_bytes()[-1] ^ 1]))
    o.shows('k', 'false')
    assert 'former members' not in (ran := run('get', o.folder / 'trial' / o.file.name, 'k', *WAIT)).err, ran
    become(o, 'blocked')
    (o.folder / 'blocked/.local').write_text('')
    o.shows('k', 'false')


def running_readers(o):
    """readers that were misled change to the true history without a restart"""
    store = become(o, 'uninformed')
    with Door(o.file) as gateway, coalition.Agent() as agent:
        notes = agent.bind_file(o.file).open('notes')
        assert notes['k'] == 'false'
        until(lambda: 'false' in str(gateway.value('read', surface='notes:notes', key='k')), 'the false value')
        shutil.copytree(o.store, store)  # as if another program of that user had met the later members

        def value():
            agent.run(0.1)
            with contextlib.suppress(coalition.Stale):
                return notes.get('k')
            return 'stale'
        notes.timeout = 0.1
        until(lambda: value() == 'stale', 'Python to drop its copy')
        o.stop('a')
        swap_disk(o)
        o.start('abc')
        until(lambda: "'true'" in str(gateway.value('read', surface='notes:notes', key='k')), 'the true value')
        until(lambda: value() == 'true', 'the true value in Python')


def repaired_store(o):
    """with the true members back, the altered store is repaired, and the blocked one is ignored"""
    store = become(o, 'damaged')
    o.shows('k', 'true')
    assert changes(store) == changes(o.store) and len(changes(store)) == 2
    become(o, 'blocked')
    o.shows('k', 'true')


def founded_anew(o):
    """the same keys found the committee anew, and the advice works"""
    o.stop('abc')
    shutil.rmtree(o.folder / 'a/state')
    o.start('a', '--found')
    become(o, 'newcomer')
    o.put('k', 'fresh')
    become(o, 'informed')
    shutil.copytree(o.store, o.folder / 'kept rosters')
    advice = until(lambda: run('put', o.file, 'k', 'lost', *BRIEFLY).err.partition('delete ')[2], 'the advice')
    shutil.rmtree(advice.partition(')')[0])
    o.shows('k', 'fresh')
    assert not (ran := run('get', o.folder / 'trial' / o.file.name, 'k', *WAIT)).err, ran


def follow_advice(o, user, refusal=None):
    store = become(o, user)
    shutil.copytree(o.folder / 'kept rosters', store)
    with coalition.Agent() as agent:
        bond = agent.bind_file(o.file)
        if refusal:
            with TestCase().assertRaises(refusal):
                coalition.lookup(bond, bond.surface('notes'), 'k', timeout=3)
        shutil.rmtree(store)
        assert coalition.lookup(bond, bond.surface('notes'), 'k', timeout=PATIENCE) == 'fresh'


def deleted_meanwhile(o):
    """a running program accepts the new committee once the folder is deleted, even if it has refused it before"""
    follow_advice(o, 'short history', coalition.Stale)
    become(o, 'newcomer')
    for i in range(5):  # beyond the head with which the first epoch ended
        o.put(f'k{i}', 'fresh')
    follow_advice(o, 'long history', coalition.Unreachable)
    follow_advice(o, 'not refused')


def own_founding(o):
    """a user's own founding forgets that folder's rosters, even for a command that has begun; a restart with --found does not"""
    store = become(o, 'tester')
    o.stop('a')
    for host in 'bc':
        shutil.rmtree(o.folder / host / 'state')
    o.start('ab')
    assert (ran := run('committee', o.file, '--add', o.peer['b'], *o.operator, *WAIT)).status == 0, ran
    for file in o.file, o.folder / 'trial' / o.file.name:
        until(lambda file=file: run('put', file, 'k', 'first run', *WAIT).status == 0, 'a write')
        assert run('get', file, 'k', *WAIT).status == 0
    chains = set(store.glob('*/*'))
    assert len(chains) == 2, chains
    o.stop('ab')
    o.start('ab', '--found')
    become(o, 'newcomer')  # who cannot write the tester's store again
    o.shows('k', 'first run')
    o.stop('ab')
    assert set(store.glob('*/*')) == chains
    become(o, 'tester')
    for host in 'ab':
        shutil.rmtree(o.folder / host / 'state')
    with coalition.Agent() as agent:
        bond = agent.bind_file(o.file)  # it has read the old chain
        o.start('a', '--found')
        until(lambda: (agent.run(0.1), len(set(store.glob('*/*'))))[1] == 1, 'one chain')
        o.put('k', 'second run')
        assert coalition.lookup(bond, bond.surface('notes'), 'k', timeout=PATIENCE) == 'second run'
    assert len(set(store.glob('*/*'))) == 1


CASES = [grows, absent, copy_alone, commands, other_folder, python, proofs, library_proofs, exported, damaged_store, running_readers,
         repaired_store, founded_anew, deleted_meanwhile, own_founding]
sys.exit(play_on_owners(CASES, 'a'))
