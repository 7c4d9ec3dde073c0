"""The wheel. It uses ctypes, so one wheel serves every Python 3 of a platform."""
import base64
import hashlib
import platform
import shutil
import tempfile
import zipfile
from pathlib import Path

from . import libraries
from .project import METADATA, ROOT, VERSION, files_below, run

INFO = f'coalition-{VERSION}.dist-info'
# A manylinux wheel may expect these of the system.
SYSTEM = {'libc', 'libm', 'libdl', 'librt', 'libpthread', 'libgcc_s', 'libstdc++', 'libz'}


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
            entry.external_attr = 0o100644 << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)


def build(library: Path, out: Path, portable: bool) -> Path:
    """A portable wheel also holds what the library loads; any other is for this machine."""
    system, bundled = 'linux', {}
    if portable:
        system = 'manylinux_' + platform.libc_ver()[1].replace('.', '_')
        bundled = {name: path for name, path in libraries.loaded_by(library).items()
                   if name.partition('.')[0] not in SYSTEM}
    tag = f'py3-none-{system}_{platform.machine()}'
    path = out / f'coalition-{VERSION}-{tag}.whl'
    with tempfile.TemporaryDirectory() as folder:
        tree = Path(folder)
        lay_out_python(tree)
        copy = tree / 'coalition' / library.name
        run('strip', '-o', copy, library)
        if bundled:
            libraries.bundle(bundled, tree / 'coalition.libs', [copy])
        (tree / INFO).mkdir()
        (tree / INFO / 'METADATA').write_text(METADATA)
        (tree / INFO / 'NOTICE').write_text(libraries.notices(bundled), 'utf-8')
        (tree / INFO / 'WHEEL').write_text(
            f'Wheel-Version: 1.0\nGenerator: coalition\nRoot-Is-Purelib: false\nTag: {tag}\n')
        archive(tree, path)
    return path
