"""The wheel: program, library and Python package. That uses ctypes, so one wheel serves every Python 3 of a platform."""
from __future__ import annotations

import base64
import hashlib
import platform
import re
import shutil
import tempfile
import zipfile
from pathlib import Path

from . import libraries
from .project import LIBRARY, METADATA, PROGRAM, ROOT, VERSION, files_below, run

INFO = f'coalition-{VERSION}.dist-info'
DATA = f'coalition-{VERSION}.data'


def lay_out_python(tree: Path) -> None:
    """Here the alias `mosaik` is a single file.

    An unrelated published package owns the folder mosaik/. A single file mosaik.py overwrites
    nothing of it, and Python prefers the folder where both are installed.
    """
    shutil.copytree(ROOT / 'python/coalition', tree / 'coalition')
    shutil.copy(ROOT / 'python/mosaik/__init__.py', tree / 'mosaik.py')


def archive(tree: Path, path: Path) -> None:
    entries = {str(p.relative_to(tree)): p.read_bytes() for p in files_below(tree)}
    record = ''
    for name, data in entries.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip('=')
        record += f'{name},sha256={digest},{len(data)}\n'
    entries[f'{INFO}/RECORD'] = f'{record}{INFO}/RECORD,,\n'.encode()
    with zipfile.ZipFile(path, 'w') as wheel:
        for name, data in entries.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if name.startswith(f'{DATA}/scripts/') else 0o100644) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)


def lay_out_binaries(tree: Path, compiled: Path, foreign: libraries.Foreign) -> None:
    """The program itself goes into the environment's bin/, so it starts without Python, and its path
    does not hold Python's version. The way from there to site-packages differs among installers, so
    the program and the library each have a copy of what they load."""
    program, library = tree / DATA / 'scripts/coalition', tree / 'coalition' / Path(LIBRARY).name
    program.parent.mkdir(parents=True)
    run('strip', '-o', program, compiled / PROGRAM)
    run('strip', '-o', library, compiled / LIBRARY)
    if foreign.shared:
        # pip's --target drops lib/, and puts bin/ beside the library's copies.
        libraries.bundle(foreign, tree / DATA / 'data/lib/coalition', [program], ('../lib/coalition', '../coalition.libs'))
        libraries.bundle(foreign, tree / 'coalition.libs', [library])


def lay_out_licences(folder: Path, notices: str) -> None:
    """With the texts to which Debian's notices only refer."""
    (folder / 'NOTICE').write_text(notices, 'utf-8')
    shutil.copy(ROOT / 'LICENSE', folder)
    for path in map(Path, set(re.findall(r'/usr/share/common-licenses/[\w.-]*\w', notices))):
        if path.exists():
            (folder / 'licenses').mkdir(exist_ok=True)
            shutil.copy(path, folder / 'licenses')


def build(compiled: Path, out: Path, foreign: libraries.Foreign, glibc: str | None) -> Path:
    """Of a build folder. glibc: the oldest that it runs on; None: it is for this machine alone."""
    system = 'manylinux_' + glibc.replace('.', '_') if glibc else 'linux'
    tag = f'py3-none-{system}_{platform.machine()}'
    path = out / f'coalition-{VERSION}-{tag}.whl'
    with tempfile.TemporaryDirectory() as folder:
        tree = Path(folder)
        lay_out_python(tree)
        lay_out_binaries(tree, compiled, foreign)
        (tree / INFO).mkdir()
        lay_out_licences(tree / INFO, libraries.notices(foreign))
        (tree / INFO / 'METADATA').write_text(METADATA)
        (tree / INFO / 'WHEEL').write_text(
            f'Wheel-Version: 1.0\nGenerator: coalition\nRoot-Is-Purelib: false\nTag: {tag}\n')
        archive(tree, path)
    return path


def of_debian(compiled: Path, out: Path) -> Path:
    """With this machine's libraries inside, for its glibc and newer ones."""
    foreign = libraries.of_debian(libraries.loaded_by(compiled / PROGRAM, compiled / LIBRARY))
    return build(compiled, out, foreign, platform.libc_ver()[1])
