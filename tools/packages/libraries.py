"""A shared library of the system, copied into a Debian package."""
from __future__ import annotations

import hashlib
import os
import re
from pathlib import Path

from .project import run


def loaded_by(binary: Path, name: str) -> list[Path]:
    """The library of that name, if the binary loads one."""
    return [Path(path) for path in re.findall(rf'\s{name}\.so\S* => (/.*) \(', run('ldd', binary))]


def bundle(library: Path, folder: Path, users: list[Path], installed: str) -> None:
    """Copies the library into folder and makes users load the copy. installed: that folder's absolute place.
    A library that is reached through a link needs that, since its $ORIGIN is then the link's folder.

    The copy gets a new soname, because a process has one library of a name and may have the system's already.
    """
    content = library.read_bytes()
    copy = folder / library.name.replace('.so', f'-{hashlib.sha256(content).hexdigest()[:8]}.so', 1)
    folder.mkdir(parents=True, exist_ok=True)
    copy.write_bytes(content)
    run('strip', copy)
    run('patchelf', '--set-soname', copy.name, copy)
    for user in users:
        if library.name in run('patchelf', '--print-needed', user).split():
            run('patchelf', '--replace-needed', library.name, copy.name, user)
            run('patchelf', '--set-rpath', f'$ORIGIN/{os.path.relpath(folder, user.parent)}:{installed}', user)
