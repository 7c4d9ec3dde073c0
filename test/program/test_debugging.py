"""What the author and the operator of a WebAssembly module can see: test_debugging.py COALITION. Speaks TAP."""
import json
import os
import re
import subprocess
import urllib.request
from pathlib import Path

from build_bed import COMPILE_S, build, file_for, use_engine, use_zig
from frame import PATIENCE, PROGRAM, ROOT, facts, main, run, write
from program import Up
from tap import free_port, until

WAIT = '--timeout', int(PATIENCE)


def module(folder, name='debugged', revision=0):
    """Builds debugged.c in a folder of its own, and returns the organism's file."""
    use_engine()
    use_zig()
    os.makedirs(project := Path(folder, f'{name}{revision}'))
    write(project, 'main.c', f'#define TYPE "{name}"\n#define REVISION {revision}\n' + Path(ROOT, 'test/program/debugged.c').read_text())
    head = f'schema_version = 1\nkind = "organism"\nname = "{name}"\ntrust = "all"\n[content]\ntype = "{name}"\nenrol = "curated"\n'
    return file_for(build(project, '--memory-mib', 1), write(project, 'native.toml', head))


def check(file, *acts, options=()):
    samples = write(file.parent, 'samples', '\n'.join(json.dumps({'Act': {'what': what, 'n': n}}) for what, n in acts))
    return subprocess.run([PROGRAM, 'check', 'organism', file, '--commands', samples, '--count', '0', *options],
                          capture_output=True, text=True, timeout=COMPILE_S)


def output_and_fuel(folder):
    """`check organism` shows bounded, escaped output once, and the greatest use of fuel"""
    file = module(folder)

    def printed(*acts):
        return re.findall('(?m)^  output of Act: (.*)', check(file, *acts, options=['--verbose']).stderr)

    assert printed(('one\ntwo\n\x1b[2J\r\u202e', 1)) == ['one', 'two', r'\u{1b}[2J\u{d}\u{202e}']
    assert printed(('é', 2**40)) == ['é' * 2048, '(further output is omitted)']
    assert printed(('\n', 2000)) == [''] * 1000 + ['(further lines are omitted)']
    quiet = check(file, ('x', 100))
    assert 'output of' not in quiet.stdout + quiet.stderr, quiet
    few, many = (json.loads(check(file, ('x', n), ('x', 1), options=['--json']).stdout)['fuel']['Act'] for n in (1, 100))
    assert few + 99 * 100 < many and re.search(rf'Act +{many}\n', quiet.stdout), (few, many, quiet)
    assert 'raise `fuel`' in check(file, ('', 2**40)).stderr


def memory(folder):
    """a write through NULL fails the rule, and long scans fit into a small memory"""
    file = module(folder)
    for act in ('null', 0), ('null', 511), ('null and refuse', 8):
        assert 'it wrote through a null pointer' in (ran := check(file, act)).stderr, ran
    assert (ran := check(file, ('fill', 1000), ('numbers', 40), ('release', 10), ('keep', 1))).returncode == 0, ran
    assert 'coa_release_reads()' in (ran := check(file, ('fill', 1000), ('keep', 10))).stderr, ran


def rollback_source(folder):
    """`build --check` compares a rollback's origin with the source"""
    built = module(folder).with_suffix('.wasm')
    (rollback := Path(folder, 'rollback.wasm')).write_bytes(built.read_bytes() + b'\0\x15\x12coalition.rollback\2\0')
    for project, status in (built.parent, 0), (module(folder, revision=1).parent, 1):
        ran = subprocess.run([PROGRAM, 'build', project, '--memory-mib', '1', '--check', rollback], capture_output=True, text=True, timeout=COMPILE_S)
        assert ran.returncode == status and 'is a rollback to' in ran.stdout, ran


def call(target, rule, what, n, *options):
    return run('call', target, rule, json.dumps({'what': what, 'n': n}), *options, *WAIT)[0]


def under_up(folder):
    """`up` shows each line once, and only the operator gets the last failures"""
    with Up(folder, module(folder)) as up:
        for rule, what in ('act', 'same\n'), ('act', 'same\n'), ('ask', 'asked\n'), ('act', ' the rule x failed: no\n'):
            assert call(up.dir, rule, what, 2) == 0
        until(lambda: all('failed: no' in log for _, log in up.logs()) and 'asked' in up.said(), 'all members')
        assert call(up.dir, 'act', 'last', 1) == 0
        until(lambda: 'Act: last' in up.said(), 'the output')
        assert [up.said().count(text) for text in ('Act: same', 'Ask: asked', 'failed: no')] == [4, 2, 2], up.said()

        def failures():
            return facts('failures', up.dir, '--key', up.key, *WAIT)['failures']

        assert failures() == []
        assert 'a rollback' in run('failures', up.dir, '--key', up.key, *WAIT)[1]
        for what, n in *(('fail', n) for n in (*range(17), 16, 16)), ('', 2**40):
            assert call(up.dir, 'act', what, n) == 1
        until(lambda: len(failures()) == 16 and 'out of fuel' in failures()[-1]['reason'], 'all members to agree')
        first = failures()[0]
        assert first['reason'] == 'the rule Act failed: #c' and len(first['members']) == 3, first
        assert call(up.dir, 'ask', 'fail', 0) == 1
        assert '\n  the rule Ask failed: #a\n' in run('failures', up.dir, '--key', up.key, *WAIT)[1]
        facts('key', 'new', stranger := Path(folder, 'stranger.key'))
        for key in stranger, Path(up.dir, 'debugged-1/node.key'):
            status, out, lines = run('failures', up.dir, '--key', key, *WAIT)
            assert (status, out) == (1, '') and "only the organism's operator" in lines[0], (status, out, lines)


def on_a_host(folder):
    """a host takes two modules, discards output at the same fuel, and `enrol` learns the roles from it"""
    def must(*words):
        status, out, lines = run(*words, cwd=folder)
        assert status == 0, (words, out, lines)
        return out

    def enrol(name, source, role):
        return run('enrol', 'all.json', name, f'{source}.deployment', '--as', role, '--key', 'operator.key', *WAIT, cwd=folder)

    files, http = {name: module(folder, name) for name in ('north', 'south')}, free_port()
    write(folder, 'one.host', must('host', 'init', f'127.0.0.1:{free_port()}', '--name', 'one', '--dir', 'node'))
    must('key', 'new', 'operator.key')
    common = '--key', 'operator.key', '--hosts', 'one.host'
    for name, file in files.items():
        must('compose', 'organism', name, file.with_suffix('.wasm'), '--set', 'enrol="curated"', '--admit', 'all', *common, '-o', f'{name}.toml')
        must('deploy', f'{name}.toml', '--component', name, '--key', 'operator.key', '-o', f'{name}.deployment')
    must('compose', 'coalition', 'all', 'north.toml', 'south.toml', '--module', 'atlas', *common, '-o', 'all.json')
    try:
        must('host', 'start', 'all.json', '--dir', 'node', '--no-systemd', '--http', http, '--wait', *WAIT,
             *(f'--program={file.with_suffix(".wasm")}' for file in files.values()))
        for name in files:
            until(lambda name=name: call(Path(folder, f'{name}.toml'), 'act', 'unseen\n', 1000) == 0, name)
        fuel = json.loads(check(files['north'], ('unseen\n', 1000), options=['--json']).stdout)['fuel']['Act']
        with urllib.request.urlopen(f'http://127.0.0.1:{http}/metrics', timeout=PATIENCE) as page:
            assert re.findall(r'coalition_rule_fuel_max\{.*rule="Act"\} (\d+)', page.read().decode()) == [str(fuel)] * 2
        assert 'unseen' not in Path(folder, 'node/host.log').read_text()
        assert call(Path(folder, 'north.toml'), 'act', 'assert', 1) == 1
        said = must('failures', 'all.json', '--key', 'operator.key', *WAIT)
        assert re.fullmatch(r'20.*Z north, entry \d+, reported by \w+\n  the rule Act failed: .*main.c: debugged_act: \d+\)\n', said), said

        assert 'one of: payer, seller' in (said := enrol('north', 'south', 'later'))[2][-1], said
        for role in 'seller', 1:
            assert (said := enrol('north', 'south', role))[0] == 0, said
        assert 'enrolled as seller' in (said := enrol('north', 'south', 'payer'))[2][-1], said
        must('upgrade', 'node', module(folder, 'south', 1).with_suffix('.wasm'), '--component', 'south', *WAIT)
        until(lambda: enrol('south', 'north', 'later')[0] == 0, 'the added role')
    finally:
        run('host', 'stop', 'node', cwd=folder)


main(output_and_fuel, memory, rollback_source, under_up, on_a_host)
