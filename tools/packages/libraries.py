"""Other projects' libraries inside a package: their copies and their licence notices."""
import hashlib
import os
import re
import shutil
from pathlib import Path

from .project import LICENSE, ROOT, run

COMPILED_IN = {
    'BLAKE3': ['/usr/share/doc/librust-blake3-dev/copyright'],
    'expat': ['/usr/share/doc/libexpat1-dev/copyright'],
    'toml++': ['/usr/share/doc/libtomlplusplus-dev/copyright'],
    'llhttp': ['/usr/share/doc/node-llhttp/copyright',
               '/usr/local/src/node-llhttp/doc/node-llhttp/copyright'],
    'blst': [str(ROOT / 'build-deps/blst/LICENSE')],
}


def loaded_by(binary: Path) -> dict[str, Path]:
    """The shared libraries that it loads, directly or not, by soname."""
    return {name: Path(path) for name, path in re.findall(r'(\S+) => (/.*) \(', run('ldd', binary))}


def bundle(libraries: dict[str, Path], folder: Path, users: list[Path]) -> None:
    """Copies libraries into folder and makes users load the copies.

    Each copy gets a new soname, because a process has one library of a name and may hold the
    system's already: Python loads OpenSSL, for example.
    """
    copies = {}
    for name, path in libraries.items():
        digest = hashlib.sha256(path.read_bytes()).hexdigest()[:8]
        copy = copies[name] = folder / name.replace('.so', f'-{digest}.so', 1)
        folder.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, copy)
        run('patchelf', '--set-soname', copy.name, copy)
    for user in *users, *copies.values():
        needed = [name for name in run('patchelf', '--print-needed', user).split() if name in copies]
        for name in needed:
            run('patchelf', '--replace-needed', name, copies[name].name, user)
        if needed:
            run('patchelf', '--set-rpath', '$ORIGIN/' + os.path.relpath(folder, user.parent), user)


def notices(bundled: dict[str, Path]) -> str:
    """Our licence, and the notices that this system has of the libraries inside a package."""
    places = dict(COMPILED_IN)
    for name, path in bundled.items():
        package = run('dpkg-query', '-S', f'*/{path.parent.name}/{name}').partition(':')[0]
        places[package] = [f'/usr/share/doc/{package}/copyright']
    text = f'coalition\nSPDX-License-Identifier: {LICENSE}\n'
    for name, paths in places.items():
        if found := next(filter(os.path.exists, paths), None):
            text += f'\n==== Included: {name} ====\n\n' + Path(found).read_text('utf-8')
    return text
