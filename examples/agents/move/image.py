"""Packs an image in which a living agent can run, from the programs of this machine.

    python3 examples/agents/move/image.py IMAGE.tar POLICY.py...

It has busybox, ssh, `coalition`, Debian's Python with this package, and the policies in /app.
"""
from __future__ import annotations

import io
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Iterable, Optional

import coalition
from coalition._library import _find, find_program

PYTHON = '/usr/bin/python3'
ROOT = b'root:*:0:0::/root:/bin/sh\n'
UNUSED = re.compile(r'/(test|tests|config-[^/]*|distutils|ensurepip|idlelib|lib2to3|pydoc_data|tkinter|venv)(/|$)')


def output(*words: object) -> str:
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False).stdout


def found(name: str) -> Path:
    path = shutil.which(name)
    if path is None:
        sys.exit(f'{name} is not on PATH; `tools/setup sandbox` installs what an image needs')
    return Path(path)


def as_root(entry: tarfile.TarInfo) -> Optional[tarfile.TarInfo]:
    entry.uid = entry.gid = 0
    return None if UNUSED.search(entry.name) else entry


def put_libraries(tar: tarfile.TarFile, programs: Iterable[Path]) -> None:
    """The loader keeps its path. The others go where it looks by default, wherever they were built."""
    for library in sorted(set(re.findall(r'(/\S+) \(0x', output('ldd', *programs)))):
        name = Path(library).name
        tar.add(library, library[1:] if name.startswith('ld-') else 'usr/lib/' + name, filter=as_root)


def pack(path: Path, files: dict[str, Path]) -> None:
    """files: more to put in, by their paths in the image."""
    stdlib = Path(output(PYTHON, '-c', 'import os; print(os.path.dirname(os.__file__))').strip())
    programs = {'bin/busybox': found('busybox'), 'usr/bin/ssh': found('ssh'), 'usr/bin/python3': found(PYTHON),
                'usr/bin/coalition': found(find_program()),
                'usr/lib/python3/dist-packages/coalition/libmosaik_ffi.so': Path(_find())}
    with tarfile.open(path, 'w', format=tarfile.GNU_FORMAT, dereference=True) as tar:
        for name, source in {str(stdlib)[1:]: stdlib, 'usr/lib/python3/dist-packages/coalition': Path(coalition.__path__[0]),
                             **programs, **files}.items():
            tar.add(source, name, filter=as_root)
        put_libraries(tar, [*programs.values(), *stdlib.glob('lib-dynload/*.so')])
        for applet in set(output(programs['bin/busybox'], '--list').split()) - {'busybox'}:
            link = tarfile.TarInfo('bin/' + applet)
            link.type, link.linkname = tarfile.SYMTYPE, 'busybox'
            tar.addfile(link)
        users = tarfile.TarInfo('etc/passwd')  # ssh refuses to run for a user that it cannot look up
        users.size = len(ROOT)
        tar.addfile(users, io.BytesIO(ROOT))


if __name__ == '__main__':
    if len(sys.argv) < 3 or sys.argv[1].startswith('-'):
        sys.exit(__doc__)
    pack(Path(sys.argv[1]), {'app/' + Path(policy).name: Path(policy) for policy in sys.argv[2:]})
