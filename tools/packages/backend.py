"""The hooks that pip calls (PEP 517). They need compilers, and no root. An old Python must get as far as require()."""
from __future__ import annotations

import contextlib
import hashlib
import os
import platform
import shutil
import subprocess
import sys
import time
from pathlib import Path

from . import progress, source, wheel
from .project import LIBRARY, METADATA, PROGRAM, ROOT

BUILD = ROOT / 'build-wheel'
OPTIONS = ['-Dwerror=false', '-Dtests=false', '--buildtype=release']
KEPT_SECONDS = 600


def require(*compilers: str) -> None:
    if status := subprocess.run([ROOT / 'tools/check-toolchain', sys.executable, *compilers]).returncode:
        sys.exit(status)


def own_python() -> Path:
    """A folder whose `python3` is this interpreter. A build folder keeps that path, so it must outlast pip's environment."""
    link = ROOT / 'build-deps/pip-bin/python3'
    link.parent.mkdir(parents=True, exist_ok=True)
    link.unlink(missing_ok=True)
    link.symlink_to(os.path.realpath(sys.executable))
    return link.parent


def compiled() -> Path:
    require(os.environ.get('CC') or 'cc', os.environ.get('CXX') or 'c++')
    progress.show('building from source, which takes several minutes the first time')
    # pip's isolation would hide meson's own modules from meson, and pipx's would hide those beside our scripts.
    # The variables of its hooks would send the pip that downloads a pinned source to this backend.
    env = {k: v for k, v in os.environ.items() if k not in ('PYTHONPATH', 'PYTHONNOUSERSITE', 'PYTHONSAFEPATH') and
           not k.startswith(('_PYPROJECT_HOOKS_', 'PEP517_', 'PIP_BUILD_TRACKER'))}
    env['PATH'] = os.pathsep.join([str(own_python()), *os.get_exec_path()])
    # Never through sudo, because pip hides what a build does. If it fails, the pinned sources remain.
    # The source archive has them all.
    if os.geteuid() == 0 and shutil.which('apt-get') and not (ROOT / 'MANIFEST').exists():
        subprocess.run([ROOT / 'tools/setup'], env=env)
    if not progress.follow([ROOT / 'tools/build', BUILD, *OPTIONS, PROGRAM, LIBRARY], dict(env, SETUP='no')):
        sys.exit('coalition did not compile; the cause is above. See docs/development/dependencies.md.')
    return BUILD


def fingerprint() -> str:
    """Of this machine, its compiler settings and the source files."""
    settings = [os.environ.get(name) for name in ('CC', 'CXX', 'CFLAGS', 'CXXFLAGS', 'CPPFLAGS', 'LDFLAGS', 'PKG_CONFIG_PATH')]
    total = hashlib.sha256(repr((platform.node(), platform.platform(), settings)).encode())
    for folder, below, names in os.walk(ROOT):
        below[:] = sorted(name for name in below if name not in ('.git', '__pycache__', 'target') and
                          not (Path(folder) == ROOT and name.startswith(('build', 'dist'))))
        for path in sorted(Path(folder, name) for name in names):
            if path.is_file():
                total.update(os.fsencode(path.relative_to(ROOT)) + b'\0' + hashlib.sha256(path.read_bytes()).digest())
    return total.hexdigest()


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    """pipx installs a URL or an archive twice, from two fresh copies: first only to learn its name.
    So the last wheel is kept for the second call. It soon expires, because it depends on the system's libraries."""
    cache = Path(os.environ.get('XDG_CACHE_HOME') or os.path.expanduser('~/.cache'), 'coalition/wheel')
    folder = cache / fingerprint()
    with contextlib.suppress(OSError):
        for kept in folder.glob('*.whl'):
            if kept.stat().st_uid == os.geteuid() and 0 <= time.time() - kept.stat().st_mtime < KEPT_SECONDS:
                shutil.move(kept, Path(wheel_directory, kept.name))
                return kept.name
    built = wheel.native(compiled(), Path(wheel_directory))
    with contextlib.suppress(OSError):  # a home folder may be read-only
        shutil.rmtree(cache, ignore_errors=True)
        folder.mkdir(mode=0o700, parents=True)
        shutil.copyfile(built, folder / 'partial').rename(folder / built.name)
    return built.name


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: object = None) -> str:
    require()  # or pip would refuse an old Python itself, without naming the prebuilt packages
    folder = Path(metadata_directory, wheel.INFO)
    folder.mkdir()
    (folder / 'METADATA').write_text(METADATA, 'utf-8')
    return folder.name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    return source.build(Path(sdist_directory)).name
