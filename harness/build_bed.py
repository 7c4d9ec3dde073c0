"""`coalition build` in tests, and the comparison of a WebAssembly module with the native program of its source."""
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import wasm_bed
from program import PROGRAM, ROOT
from tap import PATIENCE, Missing

OUTSIDE = Path(ROOT, 'build-deps/outside')
COMPILE_S = 10 * PATIENCE  # the first build also compiles the C library


def use_engine():
    if not wasm_bed.ENGINE:
        raise Missing(wasm_bed.MISSING)


def use_zig():
    """Makes this process's children use the pinned C compiler, and share its compiled C library with all tests."""
    os.environ.setdefault('COALITION_ZIG', str(OUTSIDE / 'zig/ziglang/zig'))
    os.environ.setdefault('ZIG_GLOBAL_CACHE_DIR', str(OUTSIDE / 'zig/cache'))
    if not os.path.exists(os.environ['COALITION_ZIG']):
        raise Missing('run `tools/outside install zig`')


def use_python():
    """The same for the interpreter of Python organisms."""
    use_engine()
    pin = re.search(r'INTERPRETER_HASH "(\w+)"', Path(ROOT, 'programs/coalition/build/python_interpreter.c').read_text())[1]
    os.environ.setdefault('COALITION_INTERPRETER', str(OUTSIDE / f'python-wasm/{pin}.wasm'))
    if not os.path.exists(os.environ['COALITION_INTERPRETER']):
        raise Missing('run `tools/outside install python-wasm`')


def run_build(*args, cwd=None, env=None, program=PROGRAM):
    return subprocess.run([program, 'build', *map(str, args)], cwd=cwd, env=env, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=COMPILE_S)


def build(*args, **how):
    """The JSON object of a build that must succeed."""
    ran = run_build(*args, '--json', **how)
    assert ran.returncode == 0, ran
    return json.loads(ran.stdout)


def renumbered(folder: str | Path) -> Path:
    """Installs the program and the Rust crate as a release that differs only in its number. Returns that program."""
    old = re.findall(r'MK_RELEASE "(.*)"', Path(ROOT, 'include/mosaik/version.h').read_text())[0]
    new = re.sub(r'\d', '9', old)
    program, crate = Path(folder, new, 'bin/coalition'), Path(folder, new, 'share/coalition/rust/coalition')
    program.parent.mkdir(parents=True)
    program.write_bytes(Path(PROGRAM).read_bytes().replace(old.encode(), new.encode()))
    program.chmod(0o755)
    assert new in subprocess.check_output([program, '--version'], text=True)
    shutil.copytree(Path(ROOT, 'rust/coalition'), crate, ignore=shutil.ignore_patterns('target'))
    (crate / 'Cargo.toml').write_text((crate / 'Cargo.toml').read_text().replace(f'"{old}"', f'"{new}"', 1))
    return program


def file_for(built, native_file):
    """Copies an organism's file next to the module, and makes its content name that. `built` comes from build()."""
    path = Path(built['file']).with_suffix('.toml')
    text, n = re.subn(r'(?m)^\[content\]$', f'[content]\ncode = "{built["hash"]}"', Path(native_file).read_text())
    assert n == 1, native_file
    path.write_text(text)
    return path


def surfaces_hash(program, file, *options):
    """Of all maps, streams, answers and refusals in `check organism`. `program` is a list of words."""
    ran = subprocess.run([*map(str, program), 'check', 'organism', file, '--json', *map(str, options)],
                         capture_output=True, text=True, timeout=COMPILE_S)
    assert ran.returncode == 0, ran
    facts = json.loads(ran.stdout)
    assert facts['refused'] < facts['steps'], facts
    return facts['surfaces_hash']


def assert_same_as_native(built, native_program, native_file, *options, native_options=()):
    """The stock program with the module gives the native program's results. `options` are those of `check organism`."""
    options = '--count', 60, '--from-revision', built['revision'], *options
    native = surfaces_hash(native_program, native_file, *options, *native_options)
    assert surfaces_hash([PROGRAM], file_for(built, native_file), *options) == native, built
    return native
