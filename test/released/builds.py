"""The last release's programs, made from git into build-deps/released once. No test builds an earlier release."""
import contextlib
import fcntl
import os
import shutil
import subprocess
from pathlib import Path

from program import ROOT
from tap import Missing

RELEASE = '2ab77541c'  # 0.7.0
TREE = Path(ROOT, 'build-deps/released', RELEASE)


def must(*command, **options):
    ran = subprocess.run(command, capture_output=True, **options)
    assert ran.returncode == 0, (command, ran.stdout[-3000:], ran.stderr)
    return ran.stdout


def configure():
    source = subprocess.run(['git', '-C', ROOT, 'archive', RELEASE], capture_output=True)
    if source.returncode != 0:
        raise Missing(f'needs a clone with the commit {RELEASE}')
    shutil.rmtree(TREE, ignore_errors=True)
    (TREE / 'build-deps').mkdir(parents=True)
    must('tar', '-xC', TREE, input=source.stdout)
    if Path(ROOT, 'build-deps/src').exists():  # the pinned sources that this checkout has fetched, named by their hashes
        (TREE / 'build-deps/src').symlink_to(Path(ROOT, 'build-deps/src'))
    must('meson', 'setup', 'build', '-Doptimization=0', '-Ddebug=false', '-Dwerror=false', cwd=TREE)


@contextlib.contextmanager
def locked():
    """Several tests may need the release at once."""
    TREE.parent.mkdir(parents=True, exist_ok=True)
    with TREE.with_suffix('.lock').open('w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def target(name):
    with locked():
        if not (TREE / 'build/build.ninja').exists():
            configure()
        if not (TREE / 'build' / name).exists():
            must('ninja', '-C', TREE / 'build', f'-j{os.process_cpu_count()}', name)
    return TREE / 'build' / name


def built():
    return str(target('programs/coalition/coalition'))


def library():
    """The library of its Python package, which is in TREE/python."""
    return target('src/ffi/libmosaik_ffi.so')


def wheel():
    """Made by the release's own packaging, for this machine."""
    built()
    library()
    with locked():
        if not any(TREE.glob('dist/*.whl')):
            must('tools/package', '--wheel-of', 'build', 'dist', cwd=TREE)
    return next(TREE.glob('dist/*.whl'))
