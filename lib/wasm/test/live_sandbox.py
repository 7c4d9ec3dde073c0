"""A hostile WebAssembly module harms neither its hosts nor their other organisms: live_sandbox.py PROGRAM. Speaks TAP."""
import fcntl
import glob
import os
import shutil
import subprocess
import sys
from pathlib import Path
from unittest import mock

import program
import wasm_bed
from frame import PATIENCE, facts, main, refused, until
from node_bed import Node
from service_bed import PYTHON, need_python_library

WAIT = '--timeout', int(PATIENCE)


def composed(folder, name, module, *words):
    Path(folder, name + '.wasm').write_bytes(module)
    says('compose', 'organism', name, f'{folder}/{name}.wasm', *words, '-o', f'{folder}/{name}.toml')
    return f'{folder}/{name}.toml'


def says(*words, **options):
    ran = program.run(*words, **options)
    assert ran.status == 0, ran
    return ran.out.strip()


def runaways(folder):
    """a loop, a recursion and a trap fail without a restart; a restart compiles nothing; replay agrees"""
    cache = os.path.join(folder, 'cache')
    file = composed(folder, 'counter', wasm_bed.counter())
    Path(file).write_text('trust = "all"\n' + Path(file).read_text())
    with program.Up(folder, file, env=os.environ | {'COALITION_CODE_CACHE': cache}) as up:
        for total, (name, logged) in enumerate([('Loop', 'ran out of fuel'), ('Recurse', 'overflowed the stack'),
                                                ('Trap', 'it aborted in rule')], 1):
            refused(1, 'failed:', 'call', up.dir, name, '--key', up.key, *WAIT)
            assert says('call', up.dir, 'Add', *WAIT) == str(total)
            until(lambda: any(logged in log for _, log in up.logs()), f'a log to say that {logged}')
        refused(1, 'ran out of fuel', 'call', up.dir, 'Spin', *WAIT)
        assert not up.ended and not any('restarted' in log for _, log in up.logs())
        entry, = glob.glob(cache + '/*.code')
        compiled = os.stat(entry).st_ino
        up.kill(list(up.members))
        assert says('call', up.dir, 'Add', *WAIT) == '4'
        assert os.stat(entry).st_ino == compiled
    assert facts('replay', up.dir)['ok']


def endless_start(folder):
    """a module whose `start` never ends stops its own member, and the node's other organism goes on"""
    node = Node(folder, 'north')
    alone = '--hosts', node.contact, '--key', node.key, '--admit', 'all'
    files = [composed(node.folder, 'endless', wasm_bed.seal(wasm_bed.guest('(loop br 0)'), 'endless', [('m', 'u8>u8')]), *alone),
             composed(node.folder, 'counter', wasm_bed.counter(), *alone)]
    with node.running(files, '--found'):
        until(lambda: 'the rule start could not run here: it ran out of fuel' in node.log.read_text(), 'the member to stop')
        assert until(lambda: program.run('call', files[1], 'Add', *WAIT).out, 'the other to answer').strip() == '1'


def failing_start(folder):
    """a module whose `start` fails does not end a node whose other organism still compiles"""
    node, cache = Node(folder, 'north'), os.path.join(folder, 'cache')
    alone = '--hosts', node.contact, '--key', node.key, '--admit', 'all'
    files = [composed(node.folder, 'failing', wasm_bed.seal(wasm_bed.guest('unreachable'), 'failing', [('m', 'u8>u8')]), *alone),
             composed(node.folder, 'counter', wasm_bed.counter(), *alone)]
    with mock.patch.dict(os.environ, COALITION_CODE_CACHE=cache):
        program.run('check', 'organism', files[0].replace('.toml', '.wasm'), '--count', 0)
        with open(cache + '/lock', 'w') as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX, 0, 1)  # each compilation waits for one of these bytes
            with node.running(files, '--found'):
                until(lambda: 'the rule start failed' in node.log.read_text(), 'the member to stop')
                fcntl.lockf(lock, fcntl.LOCK_UN)
                assert until(lambda: program.run('call', files[1], 'Add', *WAIT).out, 'the other to answer').strip() == '1'


def installed_engine(folder):
    """the program finds the engine in its own Python environment, never in the working directory, and checks its version"""
    need_python_library()
    module = composed(folder, 'counter', wasm_bed.counter()).replace('.toml', '.wasm')
    packages = Path(folder, 'venv [1]/lib/python3.11/site-packages')
    for place in packages, Path(folder):
        (place / 'wasmtime-48.0.7.dist-info').mkdir(parents=True)
        (place / 'wasmtime/platform').mkdir(parents=True)
        (place / 'wasmtime/platform/_libwasmtime.so').write_text('not a library')
    copy = Path(folder, 'venv [1]/bin/coalition')
    copy.parent.mkdir()
    shutil.copy(sys.argv[1], copy)
    env = {k: v for k, v in os.environ.items() if k != 'COALITION_WASMTIME'} | {'HOME': folder}

    def check():
        ran = subprocess.run([copy, 'check', 'organism', module, '--count', '0'], env=env, cwd=folder, capture_output=True, text=True)
        return ran.stdout + ran.stderr

    assert f'cannot load Wasmtime ({packages}/wasmtime/platform/' in check()
    script = Path(folder, 'native.py')
    script.write_text(wasm_bed.NATIVE)
    toml = module.replace('.wasm', '.toml')
    built = Path(os.environ['MOSAIK_LIBRARY'])
    shutil.copytree(wasm_bed.ROOT / 'python/coalition', packages / 'coalition')
    library = shutil.copy(built, packages / 'coalition')
    for words, loaded in (([*PYTHON, script, 'check', 'organism', toml], library),
                          ([copy, 'check', 'organism', toml, '--program', script], built)):
        ran = subprocess.run(words, env=env | {'PYTHONPATH': str(packages), 'MOSAIK_LIBRARY': str(loaded)}, cwd=folder,
                             capture_output=True, text=True)
        assert f'cannot load Wasmtime ({packages}/' in ran.stderr, ran.stderr
    packages.chmod(0o777)
    assert 'cannot load Wasmtime' not in check()
    packages.chmod(0o755)
    # These two endings have the same hash in the loader's table, so the changed library still loads.
    changed = Path(wasm_bed.ENGINE).read_bytes().replace(b'set_vmctx_memory_', b'set_vmctx_memorz>')
    (packages / 'wasmtime/platform/_libwasmtime.so').write_bytes(changed)
    assert "is not Wasmtime's full C library" in check()
    (packages / 'wasmtime-48.0.7.dist-info').rename(packages / 'wasmtime-51.0.0.dist-info')
    assert str(packages) in check()
    (packages / 'wasmtime-51.0.0.dist-info').rename(packages / 'wasmtime-50.0.1.dist-info')
    assert str(packages) not in check()


if __name__ == '__main__':
    if not wasm_bed.ENGINE:
        print(f'1..0 # SKIP {wasm_bed.MISSING}')
        sys.exit(0)
    main(runaways, endless_start, failing_start, installed_engine)
