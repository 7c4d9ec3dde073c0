#!/usr/bin/env python3
"""docs/tutorials/rust.md as it is typed: with the installed crate, and with one from a git URL.

  test_tutorial.py PROGRAM BUILD SANITIZERS CC...

Speaks TAP.
"""
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

import installation
import tap
from cargo_bed import CRATE, ROOT, must, require, run

sys.path.append(str(ROOT / 'test/docs'))
import run_page  # noqa: E402


def repository() -> str:
    """The working tree's crate as a git repository. Its place stays the same, since cargo keeps a clone of each URL."""
    path = Path(installation.BUILD, 'test/rust/repository').resolve()
    shutil.rmtree(path, ignore_errors=True)
    shutil.copytree(CRATE, path / 'rust/coalition', ignore=shutil.ignore_patterns('target'))
    for words in 'init', 'add .', '-c user.name=test -c user.email=test@localhost commit -m crate':
        must('git', *words.split(), cwd=path)
    return path.as_uri()


def environment(folder: Path) -> dict[str, str]:
    """Nothing points at the build, and pkg-config looks only in folder."""
    homes = {f'{tool.upper()}_HOME': str(Path.home() / f'.{tool}') for tool in ('cargo', 'rustup')}
    env = {**homes, **os.environ, 'PKG_CONFIG_LIBDIR': str(folder), 'CARGO_PROFILE_DEV_DEBUG': 'false'}
    return {name: value for name, value in env.items() if name not in ('COALITION_LIB_DIR', 'PKG_CONFIG_PATH', 'LD_LIBRARY_PATH')}


def tutorial(folder: Path) -> None:
    """the tutorial's commands print what it says, without pkg-config's help"""
    require()
    assert installation.only('include/mosaik/ffi.h')
    (folder / 'hello').mkdir()
    shutil.copy(CRATE / 'Cargo.lock', folder / 'hello')  # so that a release on crates.io cannot fail this test
    page = run_page.Page(str(folder), [installation.only('bin/coalition')])
    page.env = {**environment(folder / 'nothing'), 'SOURCE': installation.only('share/coalition'), 'MACHINES': str(folder),
                'PATH': page.env['PATH']}
    run_page.PATIENCE *= 3  # a block may compile, or wait for another cargo
    try:
        for block in run_page.blocks((ROOT / 'docs/tutorials/rust.md').read_text(encoding='utf-8')):
            why = page.judge(block)
            assert why is None, f'line {block.line}: {why}'
    finally:
        page.stop()


def without_library(folder: Path) -> None:
    """a crate from git that finds no library says what to do"""
    must('cargo', 'remove', 'coalition', cwd=folder / 'hello')
    must('cargo', 'add', 'coalition', '--git', repository(), cwd=folder / 'hello')
    ran = run('cargo', 'build', cwd=folder / 'hello', env=environment(folder / 'nothing'))
    assert ran.returncode != 0 and 'pkg-config does not know `mosaik_ffi`' in ran.stderr, ran.stderr
    assert 'make install' in ran.stderr, ran.stderr


def through_pkg_config(folder: Path) -> None:
    """it builds once pkg-config knows the library"""
    (folder / 'pkgconfig').mkdir()
    installed = Path(installation.only('**/mosaik_ffi.pc')).read_text()
    (folder / 'pkgconfig/mosaik_ffi.pc').write_text(re.sub('(?m)^prefix=.*', f'prefix={installation.prefix()}', installed))
    must('cargo', 'build', cwd=folder / 'hello', env=environment(folder / 'pkgconfig'))


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as temporary:
        failed = tap.play([tutorial, without_library, through_pkg_config], Path(temporary))
    sys.exit(1 if failed else 0)
