"""Rules verify real proofs and signatures: live_proofs.py NOTARY. Speaks TAP."""
import json
import os
import time
from dataclasses import asdict

import build_bed
from frame import PATIENCE, PROGRAM, ROOT, facts, main, refused, run
from notary import Once, Permit
from notary_bed import IN_PYTHON, file_and_samples, prove, put, start_notes, state_hashes
from service_bed import Running, organism

from coalition import Agent, crypto, peer_of, read_key


def languages(folder):
    """the organism has the same state hash in C and in Python"""
    in_c, in_python = state_hashes(folder, [PROGRAM], IN_PYTHON)
    assert in_c == in_python


def module(folder):
    """as a WebAssembly module, the source in C gives the same hashes and verdicts"""
    build_bed.use_engine()
    build_bed.use_zig()
    built = build_bed.build(os.path.join(ROOT, 'lib/organism/test/notary.c'), '-o', os.path.join(folder, 'module.wasm'))
    file, commands = file_and_samples(folder)
    build_bed.assert_same_as_native(built, [PROGRAM], file, '--commands', commands)


def python_module(folder):
    """so does the source in Python"""
    build_bed.use_python()
    built = build_bed.build(IN_PYTHON[-1], '-o', os.path.join(folder, 'module.wasm'), '--fuel', 10**10)  # for 65,536 items
    file, commands = file_and_samples(folder)
    build_bed.assert_same_as_native(built, [PROGRAM], file, '--commands', commands)


def send(notary, command, **arguments):
    facts('call', notary.dir, command, json.dumps(arguments), '--timeout', int(PATIENCE))


def items(notary, stream, n):
    status, out, lines = run('get', notary.dir, '--stream', stream, '--oldest', '--count', n, '--json')
    assert status == 0, lines
    return [json.loads(line)['value'] for line in out.splitlines()]


def permits(folder, notary):
    facts('key', 'new', os.path.join(folder, 'alice.key'))
    key = read_key(os.path.join(folder, 'alice.key'))
    permit, ids = Permit(peer_of(key), (5,), Once(1), None), facts('organism', notary.organism('notary'))
    with Agent() as agent:
        assert agent.bind_file(notary.dir).wait(PATIENCE).status()['deployment'] == ids['organism_id']
    for domain in ids['organism_id'], ids['stable_id']:
        send(notary, 'present', permit={**asdict(permit), 'uses': {'Once': {'nonce': 1}}},
             signature=crypto.sign(key, domain, permit).hex())
    assert items(notary, 'verdicts', 2) == [True, False]


def roster_change(folder):
    """members verify a permit, and another committee's proofs before and after its roster changes"""
    began_ms = time.time() * 1000
    with start_notes(folder, 'twin') as twin:  # the same ids, and other members
        put(twin, 'greeting', 'forged')
        forged = prove(twin, 'greeting')
    with start_notes(folder, keys='trust = "majority"') as notes:
        anchor = facts('anchor', notes.dir)
        assert (anchor['trust'], anchor['operator']) == ('majority', None), anchor
        assert facts('anchor', notes.dir, '--operator')['operator'] == facts('key', 'show', notes.key)['peer']
        put(notes, 'greeting', 'hello')
        proofs = [prove(notes, 'greeting')]
        leaving, *staying = sorted(notes.members)
        keys = [word for name in staying for word in ('--key', os.path.join(notes.dir, name, 'node.key'))]
        facts('committee', notes.dir, '--remove', notes.members[leaving]['peer'], '--yes', *keys)
        put(notes, 'greeting', 'later')
        proofs.append(prove(notes, 'greeting'))
    with Running(folder, organism(folder, 'notary', 'notary', f'anchor = "{anchor["anchor"]}"')) as notary:
        for n, value in (1, 'hello'), (2, 'later'):
            send(notary, 'prove', key='greeting', proof=proofs[n - 1])
            fact = facts('get', notary.dir, 'greeting')['value']
            assert fact.pop('time_ms') >= began_ms - 1000
            assert fact == {'value': value, 'version': n, 'epoch': n, 'deployment': anchor['deployment']}, fact
        send(notary, 'prove', key='greeting', proof=forged)
        assert items(notary, 'reasons', 1) == ['proof: the trusted committee has not certified it']
        permits(folder, notary)


def no_anchor(folder):
    """`anchor` refuses a file that trusts nobody"""
    refused(2, 'states no committee or operator', 'anchor', os.path.join(ROOT, 'examples/map.toml'))


main(languages, module, python_module, roster_change, no_anchor)
