"""Other projects' libraries inside a package: their copies and their licence notices."""
from __future__ import annotations

import hashlib
import os
import re
from pathlib import Path
from typing import NamedTuple

from .project import LICENSE, ROOT, run

COMPILED_IN = {
    'BLAKE3': ['/usr/share/doc/librust-blake3-dev/copyright'],
    'expat': ['/usr/share/doc/libexpat1-dev/copyright'],
    'toml++': ['/usr/share/doc/libtomlplusplus-dev/copyright'],
    'llhttp': ['/usr/share/doc/node-llhttp/copyright',
               '/usr/local/src/node-llhttp/doc/node-llhttp/copyright'],
    'blst': [str(ROOT / 'build-deps/blst/LICENSE')],
}
# A manylinux wheel may expect these of the system.
SYSTEM = {'libc', 'libm', 'libdl', 'librt', 'libpthread', 'libgcc_s', 'libstdc++', 'libz'}


class Foreign(NamedTuple):
    """What a package holds of other projects."""
    shared: dict[str, Path]         # libraries to copy, by soname
    notices: dict[str, list[Path]]  # of these, and of what is compiled in
    prefix: Path | None = None      # where they were installed for the build alone


def compiled_in() -> dict[str, list[Path]]:
    return {name: [Path(path) for path in paths if os.path.exists(path)][:1] for name, paths in COMPILED_IN.items()}


def loaded_by(*binaries: Path) -> dict[str, Path]:
    """The shared libraries that they load, directly or not, and that not every system has; by soname."""
    return {name: Path(path) for name, path in re.findall(r'(\S+) => (/.*) \(', run('ldd', *binaries))
            if name.partition('.')[0] not in SYSTEM}


def of_debian(shared: dict[str, Path]) -> Foreign:
    notices = compiled_in()
    for name, path in shared.items():
        package = run('dpkg-query', '-S', f'*/{path.parent.name}/{name}').partition(':')[0]
        notices[package] = [Path('/usr/share/doc', package, 'copyright')]
    return Foreign(shared, notices)


def without_prefix(library: bytes, prefix: Path | None) -> bytes:
    """OpenSSL reads its configuration, modules and trusted roots below the prefix that it was installed in.
    On another machine anybody might own that folder, so the copy names one that only root can make."""
    if prefix is None:
        return library
    old = os.fsencode(prefix)
    new = b'/nonexistent'[:len(old)]
    return re.sub(re.escape(old) + rb'[^\0]*', lambda found: found[0].replace(old, new).ljust(len(found[0]), b'\0'),
                  library)


def bundle(foreign: Foreign, folder: Path, users: list[Path], installed: tuple[str, ...] = (),
           fixed: tuple[str, ...] = ()) -> None:
    """Copies the libraries into folder and makes users load the copies. installed: where the copies are
    after installation, seen from users, if that moves them. fixed: their absolute place, if they have one.
    A library that is reached through a link needs that, since its $ORIGIN is then the link's folder.

    Each copy gets a new soname, because a process has one library of a name and may hold the
    system's already: Python loads OpenSSL, for example.
    """
    copies = {}
    for name, path in foreign.shared.items():
        content = without_prefix(path.read_bytes(), foreign.prefix)
        copy = copies[name] = folder / name.replace('.so', f'-{hashlib.sha256(content).hexdigest()[:8]}.so', 1)
        folder.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
        run('strip', copy)
        run('patchelf', '--set-soname', copy.name, copy)
    for user in *users, *copies.values():
        needed = [name for name in run('patchelf', '--print-needed', user).split() if name in copies]
        for name in needed:
            run('patchelf', '--replace-needed', name, copies[name].name, user)
        if needed:
            places = [*(installed if user in users else ()), os.path.relpath(folder, user.parent)]
            run('patchelf', '--set-rpath', ':'.join([*(f'$ORIGIN/{place}' for place in places), *fixed]), user)


def notices(foreign: Foreign) -> str:
    """Our licence, and the notices of the libraries inside a package."""
    text = f'coalition\nSPDX-License-Identifier: {LICENSE}\n'
    for name, paths in foreign.notices.items():
        for path in paths:
            text += f'\n==== Included: {name} ====\n\n' + path.read_text('utf-8')
    return text
