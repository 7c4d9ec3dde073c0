"""A map that an author writes in C, Python or Rust, against the built-in map. Both run under `up`."""
import os
import shutil
import subprocess
import sys

from harness import ROOT, Bench, Figures, Skip
from servers import WARM_S, Up

OUTSTANDING = 64
HEAD = 'schema_version = 1\nkind = "organism"\nname = "kv"\nacl = []\n'
FILES = {'map': HEAD + '[[surface]]\nkind = "map"\nname = "kv"\nlayout = "bytes>bytes"\n',
         'organism': HEAD + '[content]\ntype = "kv"\n'}


def load(b: Bench, kind: str, *program: str) -> Figures:
    file = b.dir / f'{kind}.toml'
    file.write_text(FILES[kind])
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
    against_map(b, 'Python', '>= 0.25', 'env', f'PYTHONPATH={ROOT / "python"}', sys.executable,
                str(ROOT / 'bench/kv_organism.py'))


def rows_organism_rust(b: Bench) -> None:
    if not shutil.which('cargo'):
        raise Skip('cargo is missing; `tools/setup rust` installs it')
    target = b.build / 'bench/target'
    subprocess.run(['cargo', 'build', '--locked', '--release', '--example', 'kv'], cwd=ROOT / 'rust/coalition', check=True,
                   env={**os.environ, 'COALITION_LIB_DIR': str(b.build / 'src/ffi'), 'CARGO_TARGET_DIR': str(target)})
    against_map(b, 'Rust', '>= 0.8', str(target / 'release/examples/kv'))
