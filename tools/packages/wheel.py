"""The wheel: program, library and Python package. That uses ctypes, so one wheel serves every Python 3 of a platform."""
from __future__ import annotations

import base64
import hashlib
import re
import shutil
import sysconfig
import tempfile
import zipfile
from pathlib import Path

from . import notices
from .project import LIBRARY, METADATA, PROGRAM, ROOT, STEM, files_below, run

INFO = f'{STEM}.dist-info'
# The program itself goes into the environment's bin/, so it starts without Python, and its path
# does not contain Python's version.
SCRIPT = f'{STEM}.data/scripts/coalition'


def python_files() -> dict[str, bytes]:
    top = ROOT / 'python'
    return {str(path.relative_to(top)): path.read_bytes() for path in files_below(top / 'coalition')
            if path.suffix in ('.py', '.pyi', '.typed')}


def crate_files() -> dict[str, bytes]:
    """`coalition new organism --lang rust` finds them from the program's own path."""
    crate = ROOT / 'rust/coalition'
    return {f'{STEM}.data/data/share/coalition/{path.relative_to(ROOT)}': path.read_bytes()
            for path in (crate / 'Cargo.toml', crate / 'build.rs', *files_below(crate / 'src'))}


def record(entries: dict[str, bytes]) -> bytes:
    lines = ''
    for name, data in entries.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip('=')
        lines += f'{name},sha256={digest},{len(data)}\n'
    return f'{lines}{INFO}/RECORD,,\n'.encode()


def build(program: Path, library: Path, texts: notices.Texts, platform: str, out: Path) -> Path:
    tag = f'py3-none-{platform}'
    info = {**notices.files(texts), 'METADATA': METADATA.encode(),
            'WHEEL': f'Wheel-Version: 1.0\nGenerator: coalition\nRoot-Is-Purelib: false\nTag: {tag}\n'.encode()}
    entries = {**python_files(), **crate_files(), f'coalition/{library.name}': library.read_bytes(),
               SCRIPT: program.read_bytes(), **{f'{INFO}/{name}': data for name, data in info.items()}}
    entries[f'{INFO}/RECORD'] = record(entries)
    path = out / f'{STEM}-{tag}.whl'
    with zipfile.ZipFile(path, 'w') as wheel:
        for name, data in entries.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if name == SCRIPT else 0o100644) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return path


def platform_tag(platform: str) -> str:
    """Of sysconfig's name. From macOS 11 on, installers expect the minor version 0; uv refuses any other."""
    mac = re.fullmatch(r'macosx-(\d+)(?:\.(\d+))?[\d.]*-(.+)', platform)
    if mac:
        platform = f'macosx-{mac[1]}.{mac[2] if int(mac[1]) < 11 and mac[2] else 0}-{mac[3]}'
    return re.sub(r'[-.]', '_', platform)


def native(compiled: Path, out: Path) -> Path:
    """Of a build folder. It may load this machine's libraries, so it is for this machine alone."""
    with tempfile.TemporaryDirectory() as folder:
        program, library = (Path(shutil.copy(compiled / name, folder)) for name in (PROGRAM, LIBRARY))
        if shutil.which('strip'):
            run('strip', '-x', '-S', program, library)
        return build(program, library, notices.of_build(compiled), platform_tag(sysconfig.get_platform()), out)
