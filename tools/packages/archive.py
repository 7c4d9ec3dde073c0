"""Archives of the program: one for each system, and the npm package with all of them."""
from __future__ import annotations

import gzip
import io
import json
import tarfile
from collections.abc import Mapping
from pathlib import Path

from . import notices
from .project import LICENSES, NAME, SUMMARY, VERSION, npm_repository

LAUNCHER = Path(__file__).with_name('npm-launcher')
DATE = 946684800  # fixed, so that two builds are identical; tar warns about 1970


def write(path: Path, top: str, files: Mapping[str, bytes]) -> Path:
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode='w') as tar:
        for name, data in sorted(files.items()):
            entry = tarfile.TarInfo(f'{top}/{name}')
            entry.size, entry.mtime = len(data), DATE
            entry.mode = 0o755 if Path(name).name == 'coalition' else 0o644
            tar.addfile(entry, io.BytesIO(data))
    with gzip.GzipFile(path, 'wb', compresslevel=6, mtime=0) as packed:
        packed.write(plain.getvalue())
    return path


def of_program(system: str, program: Path, texts: notices.Texts, out: Path) -> Path:
    top = f'coalition-{VERSION}-{system}'
    return write(out / f'{top}.tar.gz', top, {'coalition': program.read_bytes(), **notices.files(texts)})


def for_npm(programs: Mapping[str, Path], verifier: Path, texts: notices.Texts, out: Path) -> Path:
    """programs: by system. One package has them all, because optional dependencies need a registry."""
    manifest = {
        'name': NAME, 'version': VERSION, 'description': SUMMARY, 'license': LICENSES, **npm_repository(),
        'bin': {'coalition': 'bin/coalition'},
        'exports': {'./verify': {'types': './verify.d.mts', 'default': './verify.mjs'},
                    './verify.wasm': './verify.wasm', './verify.html': './verify.html', './package.json': './package.json'},
        'preferUnplugged': True,  # Yarn must unpack it for the program to run
    }
    return write(out / f'{NAME}-{VERSION}.tgz', 'package', {
        'package.json': (json.dumps(manifest, indent=2) + '\n').encode(), 'bin/coalition': LAUNCHER.read_bytes(),
        **{f'bin/{system}/coalition': path.read_bytes() for system, path in programs.items()},
        **{path.name: path.read_bytes() for path in verifier.glob('verify.*')}, **notices.files(texts)})
