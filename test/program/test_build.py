"""`coalition build` for C: test_build.py COALITION COUNTER BANK SCORES EDGES, of which the last four are native. Speaks TAP."""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from build_bed import assert_same_as_native, build, file_for, renumbered, run_build, surfaces_hash, use_engine, use_zig
from frame import PATIENCE, PROGRAM, ROOT, facts, main, refused, write

COUNTER, BANK, SCORES, EDGES = map(os.path.abspath, sys.argv[2:6])
SAMPLES = Path(ROOT, 'lib/organism/test')
EDGES_C = Path(ROOT, 'test/program/edges.c')
HEAD = 'schema_version = 1\nkind = "organism"\nname = "test"\n[content]\n'


def new_project(folder):
    use_engine()
    use_zig()
    os.makedirs(folder, exist_ok=True)
    facts('new', 'organism', 'pledges', '--lang', 'c', cwd=folder)
    return Path(folder, 'pledges')


def build_file(folder, source, *options):
    use_engine()
    use_zig()
    return build(source, '-o', Path(folder, 'module.wasm'), *options)


def replace(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def fails(status, part, *args, **how):
    ran = run_build(*args, **how)
    assert (ran.returncode, ran.stdout) == (status, '') and part in ran.stderr, ran
    return ran.stderr


def examples(folder):
    """timers, revisions, grown types and ranges give the native results"""
    counter = assert_same_as_native(build_file(folder, Path(ROOT, 'examples/counter.c')), [COUNTER],
                                    Path(ROOT, 'examples/counter.toml'))
    bank = assert_same_as_native(build_file(folder, SAMPLES / 'bank.c'), [BANK], SAMPLES / 'bank.toml',
                                 '--commands', SAMPLES / 'bank.samples')
    assert_same_as_native(build_file(folder, SAMPLES / 'scores.c', '--type', 'scores'), [SCORES], SAMPLES / 'scores.toml',
                          '--commands', SAMPLES / 'scores.samples')
    assert counter != bank


def edges(folder):
    """wide integers, narrow types, defaults, sources and gaps give the native results"""
    built = build_file(folder, EDGES_C, '--type', 'edges')
    samples = write(folder, 'samples', '\n'.join(map(json.dumps, [
        {'Wide': {'small': 1, 'large': str(2**127 + 5), 'more': [str(-2**100)]}},
        {'Tagged': {'tag': 'a', 'text': 'odd'}}, {'Tagged': {'tag': 'a', 'text': 'even'}}])))
    members = f'members = [{{ stable_id = "{"11" * 32}", operator = "{facts("key", "new", Path(folder, "key"))["peer"]}" }}]\n'
    span = f'[[span.organism]]\nrole = "other"\nstable_id = "{"11" * 32}"\n'
    results = {assert_same_as_native(built, [EDGES], write(folder, 'native.toml', f'{HEAD}type = "edges"\n{keys}{members}{span}'),
                                     '--commands', samples) for keys in ('owner = "North"\n', 'owner = "South"\nscale = 2.5\n')}
    assert len(results) == 2
    refused(2, 'owner', 'organism', file_for(built, write(folder, 'native.toml', f'{HEAD}type = "edges"\n{members}{span}')))


def failure(folder, program, file, bug):
    samples = write(folder, 'samples', json.dumps({'Bug': {'tag': '', 'text': bug}}))
    ran = subprocess.run([program, 'check', 'organism', file, '--commands', samples, '--count', '0'],
                         capture_output=True, text=True, timeout=4 * PATIENCE)
    assert ran.returncode == 1, ran
    return re.search('the rule Bug failed: (.*)', ran.stderr)[1]


def failures(folder):
    """a rule's bugs fail as they do natively, and the module has no more than its own memory"""
    native = write(folder, 'native.toml', HEAD + 'type = "failing"\n')
    module = file_for(build_file(folder, EDGES_C, '--type', 'failing'), native)
    for bug in 'surface', 'value', 'answer', 'timer', 'result':
        assert failure(folder, PROGRAM, module, bug) == failure(folder, EDGES, native, bug)
    for bug, part in {'memory': '--memory-mib', 'stack': 'out of bounds', 'world': 'there is no world', 'assert': 'edges.c'}.items():
        assert part in (why := failure(folder, PROGRAM, module, bug)), why


def heap(folder):
    """a rule can allocate most of its memory at once, and reuse freed blocks for larger ones"""
    project = new_project(folder)
    replace(project / 'pledges.c', '#include "pledges.h"', '#include "pledges.h"\n#include <assert.h>\n#include <stdlib.h>')
    replace(project / 'pledges.c', '    total += add->amount;', """
    for (size_t n = 1; n <= 48; n *= n == 16 ? 3 : 4) {
        void *volatile blocks[48];
        for (size_t i = 0; i < 48 / n; i++)
            assert((blocks[i] = malloc(n << 20)) != NULL);
        for (size_t i = 0; i < 48 / n; i++)
            free(blocks[i]);
    }
    total += add->amount;""")
    surfaces_hash([PROGRAM], file_for(build(project), project / 'example.toml'), '--count', 20)


def next_release(folder):
    """the module's hash does not depend on our release number"""
    project = new_project(folder)
    assert build(project, '--check', build(project)['hash'], program=renumbered(folder))['matches']


def reproducible(folder):
    """two users get the same module in different folders, and no Makefile runs"""
    first, second = new_project(Path(folder, 'north')), new_project(Path(folder, 'some where/else'))
    for project in first, second:
        replace(project / 'pledges.c', '    total += add->amount;', '    assert(add->amount < 1000);\n    total += add->amount;')
        replace(project / 'pledges.c', '#include "pledges.h"', '#include "pledges.h"\n#include <assert.h>')
        write(project, 'Makefile', '$(shell touch ran)\n')
    write(folder, 'stdio.h', '#error the environment reached the compiler\n')
    other = {**os.environ, 'HOME': folder, 'XDG_CACHE_HOME': '', 'CPATH': folder, 'TZ': 'Asia/Tokyo'}
    built = build(first)
    assert build(cwd=second, env=other)['hash'] == built['hash']
    assert (first / 'pledges.wasm').read_bytes() == (second / 'pledges.wasm').read_bytes()
    assert not (first / 'ran').exists() and not list(Path(folder, '.cache/coalition/build').glob('work-*'))
    assert 'guest library' not in run_build(second, env=other).stderr

    shown = facts('build', '--show', built['file'])
    assert (shown['hash'], shown['size']) == (built['hash'], os.path.getsize(built['file']))
    assert [command['name'] for command in shown['definition']['commands']] == ['Add']
    without_engine = run_build('--show', built['file'], env={**os.environ, 'COALITION_WASMTIME': '/nonexistent'})
    assert without_engine.returncode == 0 and 'totals: str>u64' in without_engine.stdout, without_engine


def hostile(folder):
    """a project can neither pass options to the compiler nor replace it"""
    project = new_project(folder)
    write(project, 'options', f'-MJ {folder}/ran')
    for settings in 'defines = ["@options"]', 'include = ["@options"]', 'sources = ["x/../-MJran.c"]':
        write(project, 'coalition-build.toml', settings)
        fails(2, 'cannot be passed to the compiler', project)
    (project / 'coalition-build.toml').unlink()
    write(project, '@pledges.c', '')
    fails(2, 'cannot be passed to the compiler', project)
    (project / '@pledges.c').unlink()

    write(project, 'zig', f'#!/bin/sh\n: >{folder}/ran\n', 0o755)
    Path(folder, 'zig').symlink_to(os.environ['COALITION_ZIG'])
    build(project, env={**os.environ, 'COALITION_ZIG': '', 'XDG_CACHE_HOME': folder, 'PATH': f'.::{folder}'})
    assert not Path(folder, 'ran').exists()


def differences(project, module, *options):
    ran = run_build(project, '--check', module, '--json', *options)
    said = json.loads(ran.stdout)
    assert ran.returncode == (0 if said['matches'] else 1), ran
    return said['matches'], said['differences']


def check(folder):
    """--check accepts a module only if the source gives its code, definition and limits"""
    project, module = new_project(folder), Path(folder, 'theirs.wasm')
    write(project, 'coalition-build.toml', 'memory_mib = 8\n')
    built = build(project, '-o', module, '--fuel', 2_000_000)
    assert built['limits'] == {'fuel': 2_000_000, 'memory_mib': 8, 'state_mib': 256}
    assert differences(project, module) == (False, ['limits'])
    assert differences(project, built['hash']) == (False, [])
    write(project, 'coalition-build.toml', 'memory_mib = 8\nfuel = 2000000\n')
    assert differences(project, built['hash']) == (True, [])

    fixed = build(project, '-o', Path(folder, 'fixed.wasm'), '--fixed-fuel')
    assert fixed['fixed_fuel'] and 'fixed_fuel' not in built
    assert differences(project, Path(folder, 'fixed.wasm')) == (False, ['limits'])
    write(project, 'coalition-build.toml', 'memory_mib = 8\nfuel = 2000000\nfixed_fuel = true\n')
    assert differences(project, fixed['hash']) == (True, [])
    assert differences(project, module) == (False, ['limits'])
    write(project, 'coalition-build.toml', 'memory_mib = 8\nfuel = 2000000\n')

    original = module.read_bytes()
    for old, new, expected in [(b'zig 0.', b'zig 9.', (True, ['compiler'])),
                               (b'over the limit', b'over the LIMIT', (False, ['code'])),
                               (b'"limit":100', b'"limit":999', (False, ['definition']))]:
        assert original.count(old) == 1, old
        module.write_bytes(original.replace(old, new))
        assert differences(project, module) == expected
    assert not (project / 'pledges.wasm').exists()


def mistakes(folder):
    """each mistake in a project says what to do"""
    project = new_project(folder)
    fails(1, 'choose it with --type', EDGES_C, '-o', Path(folder, 'module.wasm'))
    write(project, 'coalition-build.toml', 'fuel = 5\n')
    fails(2, 'coalition-build.toml:1', project)
    write(project, 'coalition-build.toml', 'sources = ["build.zig"]\n')
    fails(2, 'end with .c', project)
    write(project, 'coalition-build.toml', 'sources = ["pledges.c"]\n')
    fails(1, 'a module has one main()', project)
    (project / 'coalition-build.toml').unlink()

    source = (project / 'pledges.c').read_text()
    write(project, 'pledges.c', source + 'const char *when = __TIME__; /* \u202e */\n#error \x1b[2J\n')
    assert not {'\x1b', '\u202e'} & set(fails(1, 'not reproducible', project))
    driver = 'static int drive(struct coa_io *io, const void *c, const void *s, struct mk_fault *f) { return coa_io_leads(io); }\n'
    write(project, 'pledges.c', source.replace('const struct coa_organism pledges_organism = {',
                                               driver + 'const struct coa_organism pledges_organism = {.driver = drive,'))
    fails(1, 'driver', project)
    write(project, 'pledges.c', source.replace('.name = "Add",', '.name = "Add", .since = 1,'))
    fails(1, 'raise the revision', project)
    assert not (project / 'pledges.wasm').exists()


def compiler(folder):
    """a missing compiler is not installed without consent, and another version is refused"""
    use_engine()
    shutil.copy(Path(ROOT, 'examples/counter.c'), folder)
    write(folder, 'zig', '#!/bin/sh\necho 0.14.0\n', 0o755)
    env = {'COALITION_WASMTIME': os.environ['COALITION_WASMTIME'], 'HOME': folder, 'PATH': folder}
    assert '--install' in fails(1, 'ziglang==', folder, env=env)
    fails(1, 'python3-pip', folder, '--install', env=env)
    fails(1, 'is version 0.14.0', folder, env={**env, 'COALITION_ZIG': f'{folder}/zig'})


def without_tools(folder):
    """what is not a project or a module is refused, and so is a build without the engine"""
    fails(2, 'holds no source', folder)
    fails(2, 'No such file', Path(folder, 'absent'))
    fails(2, 'text.wasm', '--show', write(folder, 'text.wasm', 'text'))
    fails(2, 'must end with .wasm', folder, '-o', 'rules.c')
    fails(1, 'install', write(folder, 'empty.c', ''), env={**os.environ, 'COALITION_WASMTIME': '/nonexistent'})


main(examples, edges, failures, heap, reproducible, next_release, hostile, check, mistakes, compiler, without_tools)
