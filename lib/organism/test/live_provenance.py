"""A reader learns which WebAssembly module wrote a result: live_provenance.py PROGRAM. Speaks TAP."""
import json
import os

import build_bed
import wasm_bed
from door_bed import Door
from frame import PATIENCE, facts, main, refused, run, until, write
from program import Up

import coalition
from coalition import provenance

WAIT = '--timeout', int(PATIENCE)


def module(folder, revision):
    """Mark sets its key to the revision, and appends that. Churn makes more commits than a map retains."""
    rule = f'''
        (if (local.get $kind) (then return))
        (if (local.get $index) (then
            (loop $again
                (i32.store (i32.const 8) (i32.add (i32.load (i32.const 8)) (i32.const 1)))
                (call $set (i32.const 0) (i32.const 4) (i32.const 1) (i32.const 8) (i32.const 1))
                (br_if $again (i32.lt_u (i32.load (i32.const 8)) (i32.const 66000))))
            return))
        (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1)))
        (i32.store8 (i32.const 1) (i32.const {revision}))
        (call $set (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 1) (i32.const 1))
        (call $append (i32.const 1) (i32.const 1) (i32.const 1))'''
    return write(folder, f'r{revision}.wasm', wasm_bed.seal(
        wasm_bed.guest(rule), 'marks', [('marks', 'u8>u8'), ('log', 'u8')], [('Mark', 'Mark{key:u8}'), ('Churn',)],
        revision=revision, fuel=2_000_000_000))


def mark(up, key):
    facts('call', up.dir, 'Mark', json.dumps({'key': key}), *WAIT)
    until(lambda: run('get', up.dir, key, *WAIT)[0] == 0, 'the mark to be certified')


def author(up, folder, *words):
    """The module and whether it is exact, on which the reader and the verifier of its proof agree."""
    path = os.path.join(folder, 'proof')
    read, checked = facts(*words, '--proof', path, *WAIT), facts('check', 'proof', path, '--trust', up.dir)
    for key in 'module', 'exact', 'revision', 'written', 'value':
        assert read[key] == checked[key], (read, checked)
    return read['module'], read['exact']


def refuses_changes(up, folder):
    with open(os.path.join(folder, 'proof'), encoding='ascii') as file:
        proof = file.read().strip()
    in_force = facts('code', up.dir, *WAIT)['modules'][-1]['module']
    assert in_force in proof
    altered = write(folder, 'altered', proof.replace(in_force, in_force[::-1]))
    assert facts('check', 'proof', altered, '--trust', up.dir, status=1)['verdict'] == 'refused'
    for options in ('--key', 9), ('--surface', 'log'), ('--max-age', 1, '--at', 2**33):
        assert run('check', 'proof', os.path.join(folder, 'proof'), '--trust', up.dir, *options)[0] == 1, options


def keeps_sources(up, folder):
    """--proof replaces a temporary file or an earlier proof, but no source or key."""
    key = os.path.join(folder, 'spare.key')
    run('key', 'new', key)
    for path in write(folder, 'rules.py', 'print(1)\n' * 50), key:
        size = os.path.getsize(path)
        for words in ('get', up.dir, 1), ('get', up.dir, 1, '--code'), ('code', up.dir, '--stream', 'log', '--item', 1):
            status, _, err = run(*words, '--proof', path, *WAIT)
            assert status == 2 and 'overwrit' in err[0] and os.path.getsize(path) == size, err
    for path in 2 * (write(folder, 'tmp.x1', 'scratch'), write(folder, 'empty.py', '')):
        facts('get', up.dir, 1, '--proof', path, *WAIT)
        facts('check', 'proof', path, '--trust', up.dir)


def in_python(up, first, second):
    with coalition.Agent() as agent:
        bond = agent.bind_file(up.dir).wait(PATIENCE)
        for surface, key, value, wanted in ('marks', 1, 0, first), ('marks', 2, 1, second), ('log', 2, 1, second):
            origin = provenance.prove(bond, surface, key, timeout=PATIENCE)
            assert (origin.value, origin.module.id, origin.exact) == (value, wanted, True), origin
            assert provenance.check_proof(origin.proof.hex(), up.dir) == origin
        assert [m.id for m in provenance.history(bond, timeout=PATIENCE).modules] == [first, second]


def upgrade(folder):
    """the command line, Python and MCP name the module of each result, before and after an upgrade"""
    build_bed.use_engine()
    with Up(folder, module(folder, 0)) as up:
        until(lambda: facts('code', up.dir, *WAIT)['modules'], 'the organism to start')
        mark(up, 1)
        first = facts('build', '--show', os.path.join(folder, 'r0.wasm'))['hash']
        assert author(up, folder, 'get', up.dir, 1, '--code') == (first, True)
        assert run('get', up.dir, 1, '--code', *WAIT)[1] == f'0\nwritten by module {first} (revision 0)\n'
        refused(1, 'not there', 'get', up.dir, 7, '--code', *WAIT)
        with Door(up.file) as door:
            assert first in json.dumps(door.tool('read', surface='marks:coalition.code', key='current'))
        second = facts('upgrade', up.dir, module(folder, 1), *WAIT)['module']
        mark(up, 2)
        for index, wanted in (1, first), (2, second):
            assert author(up, folder, 'code', up.dir, '--stream', 'log', '--item', index) == (wanted, True)
            assert author(up, folder, 'get', up.dir, index, '--code') == (wanted, True)
        refuses_changes(up, folder)
        keeps_sources(up, folder)
        modules = facts('code', up.dir, *WAIT)['modules']
        assert [(m['module'], m['began_after']) for m in modules] == [(first, {}), (second, {'marks': 1, 'log': 1})]
        in_python(up, first, second)
        run('call', up.dir, 'Churn', *WAIT)  # it commits, but has too many commits to be proven
        until(lambda: author(up, folder, 'get', up.dir, 1, '--code') == (second, False), 'the write to be forgotten')


def native(folder):
    """a native organism answers that no id covers its code, also if it has a map of that name"""
    file = write(folder, 'fake.toml', 'schema_version = 1\nkind = "organism"\nname = "fake"\n'
                                      '[[surface]]\nkind = "map"\nname = "coalition.code"\nlayout = "str>str"\n')
    with Up(folder, file) as up, coalition.Agent() as agent:
        refused(1, 'no id covers its code', 'code', up.dir)
        refused(1, 'no id covers its code', 'get', up.dir, 'current', '--code')
        assert facts('code', up.dir, status=1)['native'] is True
        try:
            provenance.history(agent.bind_file(up.dir))
        except coalition.Refused as e:
            assert 'no id covers its code' in str(e)
        else:
            raise AssertionError('it has a history')


main(upgrade, native)
