"""A map that an author writes in C, Python or Rust, against the built-in map. Both run under `up`.

The same sources also run as WebAssembly modules, against their native programs.
"""
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from unittest import mock

from harness import ROOT, Bench, Figures, Skip
from servers import WARM_S, Up

OUTSTANDING = 64
HEAD = 'schema_version = 1\nkind = "organism"\nname = "kv"\nacl = []\ntrust = "all"\n'
FILES = {'map': HEAD + '[[surface]]\nkind = "map"\nname = "kv"\nlayout = "bytes>bytes"\n',
         'organism': HEAD + '[content]\ntype = "kv"\n'}
IN_PYTHON = 'env', f'PYTHONPATH={ROOT / "python"}', sys.executable, str(ROOT / 'bench/kv_organism.py')


def load(b: Bench, kind: str, *program: str, keys: str = '') -> Figures:
    file = b.dir / f'{kind}.toml'
    file.write_text(FILES[kind] + keys)
    with Up(b, file, program=program) as up:
        return b.run('organism_load', up.run, kind, 'load', OUTSTANDING, WARM_S, b.seconds,
                     PIDS=' '.join(map(str, up.member_pids)))


def against_map(b: Bench, language: str, needed: str, *program: str) -> None:
    rounds = b.alternate(lambda: load(b, 'organism', *program), lambda: load(b, 'map'))
    name = f'organism in {language}, {OUTSTANDING} outstanding'
    b.compare(f'{name}: rate against the built-in map', rounds, 'rate', needed)
    b.compare(f'{name}: server CPU a write (us)', rounds, 'srv_cpu_us_per_op', '')


def rows_organism_c(b: Bench) -> None:
    against_map(b, 'C', '>= 0.9', *b.command('kv_organism'))


def rows_organism_python(b: Bench) -> None:
    against_map(b, 'Python', '>= 0.25', *IN_PYTHON)


def in_rust(b: Bench) -> str:
    if not shutil.which('cargo'):
        raise Skip('cargo is missing; `tools/setup rust` installs it')
    target = b.build / 'bench/target'
    subprocess.run(['cargo', 'build', '--locked', '--release', '--example', 'kv'], cwd=ROOT / 'rust/coalition', check=True,
                   env={**os.environ, 'COALITION_LIB_DIR': str(b.build / 'src/ffi'), 'CARGO_TARGET_DIR': str(target)})
    return str(target / 'release/examples/kv')


def rows_organism_rust(b: Bench) -> None:
    against_map(b, 'Rust', '>= 0.8', in_rust(b))


def installed_tools() -> dict[str, str]:
    """Variables that name what `tools/outside install wasmtime zig rust-wasm` has installed."""
    outside = ROOT / 'build-deps/outside'
    patterns = {'COALITION_WASMTIME': 'wasmtime/wasmtime/*/_libwasmtime.*', 'COALITION_ZIG': 'zig/ziglang/zig'}
    found = {name: str(path) for name, pattern in patterns.items() for path in outside.glob(pattern)}
    return {**{name: path for name, path in found.items() if name not in os.environ},
            'PATH': f'{outside}/rust-wasm/env/bin:{os.environ["PATH"]}'}


def build_module(b: Bench, source: Path) -> str:
    """Returns the key of [content] that names it."""
    built = subprocess.run([b.coalition, 'build', source, '--trust-source', '--json', '-o', b.dir / 'kv.wasm'],
                           stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if built.returncode != 0:
        raise Skip(built.stderr.splitlines()[-1])
    return f'code = "{json.loads(built.stdout)["hash"]}"\n'


def start_time(b: Bench, keys: str, cache: Path) -> Figures:
    """Until every member that `up` starts is ready."""
    file = b.dir / 'start.toml'
    file.write_text(FILES['organism'] + keys)
    began = time.monotonic()
    with mock.patch.dict(os.environ, COALITION_CODE_CACHE=str(cache)), Up(b, file):
        return {'seconds': time.monotonic() - began}


@mock.patch.dict(os.environ, installed_tools())
def against_native(b: Bench, language: str, needed: str, source: Path, *native: str) -> None:
    keys = build_module(b, source)
    rounds = b.alternate(lambda: load(b, 'organism', keys=keys), lambda: load(b, 'organism', *native))
    name = f'module in {language}'
    b.compare(f'{name}, {OUTSTANDING} outstanding: rate against native {language}', rounds, 'rate', needed)
    b.compare(f'{name}, {OUTSTANDING} outstanding: server CPU a write (us)', rounds, 'srv_cpu_us_per_op', '')
    starts = []
    for i in range(b.rounds):
        cache = b.dir / f'compiled-{language}-{i}'
        first = start_time(b, keys, cache)
        starts.append((start_time(b, keys, cache), first))
    b.compare(f'{name}: start with the compile cache against without (s)', starts, 'seconds', '')


def rows_module_c(b: Bench) -> None:
    against_native(b, 'C', '>= 0.7', ROOT / 'bench/kv_organism.c', *b.command('kv_organism'))


def rows_module_python(b: Bench) -> None:
    against_native(b, 'Python', '', ROOT / 'bench/kv_organism.py', *IN_PYTHON)


def rows_module_rust(b: Bench) -> None:
    native, project = in_rust(b), b.dir / 'kv'
    (project / 'src').mkdir(parents=True)
    shutil.copy(ROOT / 'rust/coalition/examples/kv.rs', project / 'src/main.rs')
    shutil.copy(ROOT / 'rust/coalition/Cargo.lock', project)
    (project / 'Cargo.toml').write_text(f"""
        package = {{ name = "kv", version = "0.0.0", edition = "2021" }}
        [dependencies]
        coalition = {{ path = {json.dumps(str(ROOT / 'rust/coalition'))} }}
        serde = {{ version = "1", features = ["derive"] }}
    """)
    subprocess.run(['cargo', 'update', '--quiet', '--workspace'], cwd=project, check=True)  # adds it to the lock file
    against_native(b, 'Rust', '>= 0.7', project, native)
