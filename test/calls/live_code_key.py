#!/usr/bin/env python3
"""The stock program reads, runs, backs up and forks an organism whose content names a WebAssembly module.

  live_code_key.py PROGRAM BANK
"""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

import wasm_bed
from door_bed import Door
from node_bed import Node, fetch
from program import Up, run
from tap import PATIENCE, play, skip_all, until

import coalition
from coalition.crypto import blake3

BANK = os.path.abspath(sys.argv[2])
WAIT = '--timeout', PATIENCE
NO_ENGINE = os.environ | {'COALITION_WASMTIME': '/nonexistent/libwasmtime.so'}
HEAD = 'schema_version = 1\nkind = "organism"\nname = "{}"\n'


def does(*words, status=0, env=None):
    ran = run(*words, env=env)
    assert ran.status == status, (words, ran)
    return (ran.err if status else ran.out).strip()


def facts(*words, **options):
    return json.loads(does(*words, '--json', **options))


def module(path, type='tally', extra=0, revision=0, content='Settings{step:u8}', **manifest):
    """Writes a module whose command Add raises the key "n" by the content's `step` and by `extra`. Returns its hash."""
    rule = f'''
        (if (i32.gt_u (local.get $kind) (i32.const {wasm_bed.SOURCE})) (then return))
        (drop (call $read (i32.const 1) (i32.const 9) (i32.const 8)))
        (if (call $get (i32.const 0) (i32.const 0) (i32.const 2))
            (then (drop (call $read (i32.const 3) (i32.const 8) (i32.const 1)))))
        (if (i32.ne (local.get $kind) (i32.const {wasm_bed.QUERY})) (then
            (i32.store8 (i32.const 8) (i32.add (i32.add (i32.load8_u (i32.const 8)) (i32.load8_u (i32.const 9))) (i32.const {extra})))
            (call $set (i32.const 0) (i32.const 0) (i32.const 2) (i32.const 8) (i32.const 1))))
        (if (i32.le_u (local.get $kind) (i32.const {wasm_bed.QUERY})) (then (call $answer (i32.const 8) (i32.const 1))))'''
    Path(path).parent.mkdir(exist_ok=True)
    Path(path).write_bytes(wasm_bed.seal(
        wasm_bed.guest(rule, '(data (i32.const 0) "\\01n")'), type,
        [('totals', 'str>u8')] + [('notes', 'str>u8', 1)] * min(revision, 1),
        [('Add', '', 'u8')] + [('Again', '', 'u8', 1)] * min(revision, 1), [('Total', '', 'u8')],
        revision=revision, content=content, **{'defaults': '{"step": 1}'} | manifest))
    ran = run('organism', path, '--json')
    return json.loads(ran.out)['code'] if ran.status == 0 else ran.err


def by_hand(path, name, code, type='tally', top='', step=1):
    Path(path).write_text(f'{HEAD.format(name)}{top}[content]\ntype = "{type}"\ncode = "{code}"\nstep = {step}\n')
    return path


def call(file, *words, **options):
    return does('call', file, *words, *WAIT, **options)


def changed(path, old, new):
    text = Path(path).read_text()
    assert old in text, (old, text)
    Path('changed.toml').write_text(text.replace(old, new))
    return 'changed.toml'


def hosted(node, name, *words):
    """Composes a file in the node's folder for a committee of that node alone."""
    does('compose', 'organism', name, *words, '--hosts', node.contact, '--key', node.key, '--admit', 'all', '-o', f'{node.folder}/{name}.toml')
    return f'{name}.toml'


def wait_ready(node):
    until(lambda: fetch(f'http://{node.http}/readyz')[0] == 200, 'the node to be ready')


@contextlib.contextmanager
def started(folder):
    """Runs the node of a folder as it is."""
    with open(f'{folder}/log', 'w') as log, subprocess.Popen([sys.argv[1], 'host', 'start', '--unsupervised', folder], stderr=log) as process:
        try:
            yield
        finally:
            process.terminate()


def composing(bed):
    """compose and organism need no engine, and the ids cover the module and the keys"""
    bed.code = module('author/tally.wasm')
    does('compose', 'organism', 'tally', 'author/tally.wasm', '--set', 'step = 2', '-o', 'tally.toml', env=NO_ENGINE)
    ids = facts('organism', 'tally.toml', env=NO_ENGINE)  # the module is not beside it
    assert ids['code'] == bed.code and set(ids['surfaces']) == {'totals', 'coalition.code'}
    assert facts('organism', by_hand('author/a.toml', 'tally', bed.code, step=2)) == ids
    Path('author/native.toml').write_text(HEAD.format('tally') + '[content]\ntype = "tally"\nstep = 2\n')
    assert facts('organism', 'author/native.toml', '--program', 'author/tally.wasm') == ids
    other = module('author/other.wasm', extra=10)
    for file in by_hand('author/b.toml', 'tally', other, step=2), by_hand('author/c.toml', 'tally', bed.code):
        theirs = facts('organism', file)
        assert theirs['stable_id'] == ids['stable_id'] and theirs['content_hash'] != ids['content_hash']
    size = Path('author/tally.wasm').stat().st_size
    expected = b'\xffcoalition wasm code v1\xff' + bytes.fromhex(bed.code) + bytes([size & 127 | 128, size >> 7]) + b'\x05tally\x02'
    assert f'"content":"{expected.hex()}"' in Path('tally.toml').read_text()
    described = facts('services', 'author/tally.wasm', env=NO_ENGINE)
    assert described['type'] == 'wasm:tally' and described['content'][0]['name'] == 'step'
    assert f'code = "{bed.code}"' in does('services', 'author/tally.wasm', '--example')


def mistakes(bed):
    """a changed byte, a missing module, a wrong type and a false neutral form are refused"""
    Path('bad').mkdir()
    assert 'put the module beside' in does('organism', by_hand('bad/a.toml', 'tally', bed.code), status=2)
    Path('bad/tally.wasm').write_bytes(Path('author/tally.wasm').read_bytes().replace(b'\x01n', b'\x01m'))
    shutil.copy('tally.toml', 'bad')
    for file in 'bad/a.toml', 'bad/tally.toml':
        assert 'tally.wasm has another hash' in does('up', file, '--dir', 'bad/run', status=2)
    assert 'has the type "tally"' in does('organism', by_hand('author/x.toml', 'x', bed.code, 'poll'), status=2)
    assert '64 hex digits' in does('organism', by_hand('author/x.toml', 'x', 'tally.wasm', 'poll'), status=2)
    assert '`code` is reserved' in module('bad/own.wasm', content='Settings{code:u8}', defaults='')
    module('bad/needy.wasm', content='Settings{days:u8}', defaults='')
    assert 'no default for its parameter days; name' in does('up', 'bad/needy.wasm', '--dir', 'bad/run', status=2)
    assert 'wasm' in does('up', 'author/tally.wasm', '--dir', 'bad/run', status=2, env=NO_ENGINE).lower()
    # Anybody can compute a neutral form's check, so it is made here for bytes that the text does not give.
    text = Path('tally.toml').read_text()
    content = re.search('"content":"([0-9a-f]+)"', text)[1]
    for edited, command, why in ((text.replace(bed.code, 'ab' * 32, 1), 'organism', 'another WebAssembly module'),
                                 (re.sub('code = .*\n', '', text), 'organism', 'does not name that module'),
                                 (text.replace('step = 2', 'step = 3'), 'up', "not what the file's neutral form says")):
        Path('author/false.toml').write_text(re.sub('"check":"[0-9a-f]+"', f'"check":"{neutral_check(edited, content)}"', edited))
        assert why in does(command, 'author/false.toml', status=2)


def neutral_check(text, content):
    def blob(b):
        return bytes([len(b)]) + b

    keys = re.findall(r'(?m)^(\w+) = (.*)', text.partition('[content]')[2])
    values = [blob(k.encode()) + (blob(v.strip('"').encode()) if v[0] == '"' else bytes([2 * int(v)])) for k, v in keys]
    return blake3(blob(bytes.fromhex(content)) + blob(b'content') + bytes([len(keys)]) + b''.join(values)).hex()


def native_key(_):
    """a native organism's own key `code` keeps its meaning, and a module of its type does not run its rules"""
    code = module('author/bank.wasm', 'bank')
    ran = subprocess.run([BANK, 'organism', by_hand('author/bank.toml', 'bank', code, 'bank'), '--json'], capture_output=True, check=True)
    assert set(json.loads(ran.stdout)['surfaces']) == {'totals', 'coalition.code'}
    Path('author/pin.toml').write_text(HEAD.format('pin') + f'[content]\ntype = "bank"\ncode = "{code}"\n')
    env = os.environ | {'BANK_WITH_PIN': '1'}
    subprocess.run([BANK, 'compose', 'organism', 'pin', 'author/pin.toml', '-o', 'author/pinned.toml'], env=env, check=True)
    assert f'"content":"{code}"' in Path('author/pinned.toml').read_text()
    assert 'code' not in facts('organism', 'author/pinned.toml')


def no_native_program(_):
    """in a project's folder, a module or a file that names one does not start the project's program"""
    env = os.environ | {'HOME': os.getcwd(), 'XDG_STATE_HOME': os.path.abspath('marks')}
    does('new', 'organism', 'project', '--lang', 'python', env=env)
    Path('project/project.py').write_text('raise SystemExit("the native program ran")')
    shutil.copy('author/tally.wasm', 'project')
    shutil.copy('author/a.toml', 'project')
    assert 'the native program ran' in does('organism', 'project/example.toml', status=1, env=env)
    for file in 'project/a.toml', 'project/tally.wasm':
        does('organism', file, env=env)


def checking(_):
    """check organism runs a module, also with a file that has no `code`"""
    alone = facts('check', 'organism', 'author/tally.wasm', '--count', 10)
    stepping = facts('check', 'organism', 'author/native.toml', '--program', 'author/tally.wasm', '--count', 10)
    assert alone['steps'] == stepping['steps'] > 0 and alone['state_hash'] != stepping['state_hash']


def under_up(_):
    """two modules with a built-in service's type run in one coalition; clients need neither them nor the engine"""
    for name, extra in ('one', 0), ('two', 20):
        module(f'gone/{name}.wasm', 'collections', extra)
        does('compose', 'organism', name, f'gone/{name}.wasm', '-o', f'gone/{name}.toml')
    does('compose', 'coalition', 'pair', 'gone/one.toml', 'gone/two.toml', '-o', 'gone/pair.toml')
    with Up('.', 'gone/pair.toml', name='run'):
        shutil.rmtree('gone')
        does('handshake', 'run', '-o', 'site', env=NO_ENGINE)
        assert (call('site', 'one', 'Add', env=NO_ENGINE), call('site', 'two', 'Add', env=NO_ENGINE)) == ('1', '21')
        assert does('get', 'site', 'n', '--component', 'two', '--map', 'totals', *WAIT, env=NO_ENGINE) == '21'
        assert 'coalition call' in does('put', 'site', 'n', 1, '--component', 'one', '--map', 'totals', status=2)
        Path('bare.toml').write_text(re.sub(r'(?m)^config *=.*', '', Path('run/local.toml').read_text()))
        assert call('bare.toml', 'two', 'Total', env=NO_ENGINE) == '21'
        with coalition.Agent() as agent:
            one = agent.bind_file('site', 'one').wait(PATIENCE)
            assert one.call('add', {}, PATIENCE) == 2 == one.open('totals', PATIENCE)['n']
        does('agent', 'new', 'alice', '-o', 'alice')
        Path('alice/mandate.toml').write_text(call('site', 'one', 'Add', '--mandate', '9/h') + '\n')
        with Door('site', '--home', 'alice', env=NO_ENGINE) as gateway:
            assert gateway.tool('call', role='one', name='Add')['untrusted'] == 3
            assert 'write' not in gateway.tools()
    assert facts('replay', 'run')['ok']
    assert 'not replayed' in does('replay', 'run', status=1, env=NO_ENGINE)
    does('backup', 'run', '-o', 'whole', '--with-key')
    assert does('restore', 'whole', 'again', '--accept-loss', env=NO_ENGINE).count('will run the WebAssembly module') == 2


def observing(_):
    """a module with a source is composed from its members, and `up` puts its operators into that content"""
    module('author/watch.wasm', 'watch', 40, sources=[('voice', 'totals', 'str>u8')])
    does('key', 'new', 'operator.key')
    does('compose', 'organism', 'watch', 'author/watch.wasm', 'author/a.toml', '--key', 'operator.key', '-o', 'author/watch.toml')
    with Up('.', 'author/watch.toml', ['--with=author/a.toml'], 'watching'):
        assert call('watching/tally.toml', 'Add') == '2'
        until(lambda: call('watching', 'Total') == '41', 'the observer to see it')


def in_a_node(bed):
    """a node keeps its module, and one that cannot be opened does not stop the others"""
    bed.node = node = Node('.', 'north')
    shutil.copy('author/tally.wasm', 'north')
    lost = module('away/lost.wasm', extra=30)
    files = [hosted(node, 'tally', 'north/tally.wasm'), hosted(node, 'lost', 'away/lost.wasm'),
             Path(by_hand('north/unread.toml', 'unread', lost)).name]
    with node.running(files, '--found'):
        assert call('north/tally.toml', 'Add') == '1'
        assert 'unread.toml:6:8: cannot read its WebAssembly module' in node.log.read_text()
        assert fetch(f'http://{node.http}/readyz')[0] != 200
    Path('north/tally.wasm').unlink()
    with node.running(files[:1]):
        assert call('north/tally.toml', 'Add') == '2'
    Path(f'north/code/{bed.code}.wasm').write_bytes(b'damaged')  # the file store has it too
    with node.running(files[:1]):
        assert call('north/tally.toml', 'Add') == '3'
    assert 'wasm' in run('host', 'start', '--unsupervised', 'north', env=NO_ENGINE).err.lower()


def engine_key(bed):
    """only the node's own commands load the library that its file names; a fork keeps it, and the limits of rules"""
    env = {k: v for k, v in os.environ.items() if k != 'COALITION_WASMTIME'}
    config = Path(bed.node.file)
    text = config.read_text()
    config.write_text('wasmtime = "absent.so"\n' + text)
    ran = run('host', 'start', '--unsupervised', 'north', env=env)
    assert 'absent.so' in ran.err, ran
    assert 'absent.so' not in run('replay', 'north', env=env).err
    config.chmod(0o666)
    assert 'is not loaded' in does('host', 'start', '--unsupervised', 'north', status=2, env=env)
    config.chmod(0o644)
    does('backup', 'north', '-o', 'keyed', '--with-key')
    does('restore', 'keyed', 'unkeyed', '--accept-loss')
    assert Path('unkeyed/node.toml').read_text() == text
    config.write_text(f'wasmtime = "absent.so"\n{text}\n[rules]\ntime_ms = 40000\nmemory_mib = 900\n')
    for source, engine in ('north', os.path.abspath('north/absent.so')), ('keyed', None):
        does('fork', source, '-o', f'{source}.fork', '--yes', '--timeout', '100ms')
        assert tomllib.loads(Path(f'{source}.fork/node.toml').read_text()).get('wasmtime') == engine
    assert tomllib.loads(Path('north.fork/node.toml').read_text())['rules'] == {'time_ms': 40000, 'memory_mib': 900}
    config.write_text(text)


def upgraded(bed):
    """after an upgrade, the node's directory, its handshake and replay follow the new module"""
    bed.second = module('author/second.wasm', extra=10, revision=1, content='Settings{step:u8,spare:u8}', n_added=1,
                        defaults='{"step": 1, "spare": 7}')
    with bed.node.running(['tally.toml']):
        wait_ready(bed.node)
        does('upgrade', 'north', 'author/second.wasm', *WAIT)
        assert until(lambda: run('call', 'north', 'Again', *WAIT).out, 'the new command').strip() == '14'
        third = module('author/third.wasm', revision=2, content='Settings{step:u8,spare:u8}', n_added=1, defaults='{"step": 1, "spare": 7}')
        does('handshake', 'north', '-o', 'later')
        assert json.loads(Path('later/handshake.json').read_text())['code'] == bed.code
        assert call('later', 'Again') == '25'
    assert facts('replay', 'north')['ok']
    record, = Path('north/code').glob(f'*-{bed.code}.allowed')
    record.write_text(record.read_text() + third + '\n')  # allowed, and never in force
    shutil.copy('author/third.wasm', f'north/code/{third}.wasm')
    bed.third = third


def backing_up(bed):
    """restore and fork need only the backup, show the code, and take no compiled code"""
    shutil.rmtree('author')
    Path('north/state/compiled').mkdir()
    Path('north/state/compiled/x.code').write_text('machine code')
    assert not [f for f in facts('backup', 'north', '-o', 'monday', '--with-key')['files'] if 'compiled' in f]
    assert 'verified' not in (said := does('backup', 'north', '-o', 'unloaded', '--with-key', env=NO_ENGINE)), said
    assert 'not loaded: tally' in (said := does('restore', 'unloaded', '--check', env=NO_ENGINE)), said
    assert 'verified' in (said := does('restore', 'unloaded', '--check')), said
    assert 'verified' in (said := does('restore', 'monday', '--check', env=NO_ENGINE)), said
    shutil.rmtree('north')
    manifest = json.loads(Path('monday/manifest.json').read_text())
    log = next(name for name in manifest['files'] if '/log/' in name)
    planted = Path('monday', log.partition('/log/')[0], 'compiled/x.code')
    planted.parent.mkdir()
    planted.write_bytes(b'machine code')
    manifest['files'][str(planted.relative_to('monday'))] = blake3(b'machine code').hex()
    Path('monday/manifest.json').write_text(json.dumps(manifest))
    restored = facts('restore', 'monday', 'south', '--accept-loss', env=NO_ENGINE)
    assert [c['modules'] for c in restored['code'].values()] == [[bed.code, bed.second, bed.third]]
    assert not list(Path('south').rglob('x.code')) and facts('replay', 'south')['ok']
    assert f'runs the WebAssembly module {bed.second}' in does('fork', 'monday', '-o', 'east', '--yes', '--timeout', '100ms')
    assert not Path(f'east/code/{bed.third}.wasm').exists()
    with started('east'):
        assert call('east', 'Again') == '36'


class Bed:
    pass


def main():
    cases = composing, mistakes, native_key, no_native_program, checking, under_up, observing, in_a_node, engine_key, upgraded, backing_up
    if not wasm_bed.ENGINE:
        skip_all(cases, wasm_bed.MISSING)
    sys.argv[1] = os.path.abspath(sys.argv[1])
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        sys.exit(play(cases, Bed()))


if __name__ == '__main__':
    main()
