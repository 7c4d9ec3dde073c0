"""Packs an image in which a living agent can run, from the programs of this machine.

It has busybox, ssh, `coalition`, the Python that runs this script with this package, and the policies in /app.
"""
from __future__ import annotations

import argparse
import io
import re
import shutil
import subprocess
import sys
import sysconfig
import tarfile
from pathlib import Path
from typing import Iterable, Optional, Sequence

import coalition
from coalition._library import _find, find_program

UNUSED = re.compile(r'/(test|tests|config-[^/]*|ensurepip|idlelib|pydoc_data|site-packages|tkinter|venv|_test[^/]*|_tkinter[^/]*)(/|$)')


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
    """The loader and the system's libraries keep their paths. The others go where it looks last, wherever they were built.
    So a Python with its own OpenSSL finds that beside it, and ssh finds the system's."""
    libraries = sorted(set(map(Path, re.findall(r'(/\S+) \(0x', output('ldd', *programs)))))
    system = {library.parent for library in libraries if library.name.startswith(('ld-', 'libc.so'))}
    places = {library if library.parent in system else Path('/usr/lib', library.name): library for library in libraries}
    for place, library in places.items():
        tar.add(library, str(place)[1:], filter=as_root)


def pack(path: Path, files: dict[str, Path], requesters: Sequence[str] = ()) -> None:
    """files: more to put in, by their paths in the image. requesters: who may rent it as a measured guest."""
    stdlib = Path(sysconfig.get_path('stdlib')).resolve()
    modules = f'usr/{sys.platlibdir}/{stdlib.name}'  # Python looks for them above its own folder
    programs = {'bin/busybox': found('busybox'), 'usr/bin/ssh': found('ssh'), 'usr/bin/python3': Path(sys.executable).resolve(),
                'usr/bin/coalition': found(find_program()), f'{modules}/coalition/libmosaik_ffi.so': Path(_find())}
    with tarfile.open(path, 'w', format=tarfile.GNU_FORMAT, dereference=True) as tar:
        for name, source in {modules: stdlib, f'{modules}/coalition': Path(coalition.__path__[0]), **programs, **files}.items():
            tar.add(source, name, filter=as_root)
        put_libraries(tar, [*programs.values(), *(file for file in stdlib.glob('lib-dynload/*.so') if not UNUSED.search('/' + file.name))])
        for applet in set(output(programs['bin/busybox'], '--list').split()) - {'busybox'}:
            link = tarfile.TarInfo('bin/' + applet)
            link.type, link.linkname = tarfile.SYMTYPE, 'busybox'
            tar.addfile(link)
        # ssh refuses to run for a user that it cannot look up.
        for name, lines in ('etc/passwd', ['root:*:0:0::/root:/bin/sh']), ('etc/coalition/requesters', requesters):
            entry, text = tarfile.TarInfo(name), ''.join(line + '\n' for line in lines).encode()
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text))


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('image', metavar='IMAGE.tar', type=Path)
    parser.add_argument('files', metavar='FILE', type=Path, nargs='+', help='a policy, or another file or folder for /app')
    parser.add_argument('--requester', metavar='PEER', action='append', default=[], help='for a measured guest: who may log in')
    parser.add_argument('--successor', metavar='FILE', type=Path, help='JSON with the only `run` and content that it is started with')
    args = parser.parse_args()
    pins = {'etc/coalition/successor.json': args.successor} if args.successor else {}
    try:
        pack(args.image, {**pins, **{'app/' + file.resolve().name: file for file in args.files}}, args.requester)
    except OSError as e:
        sys.exit(f'{e.filename}: {e.strerror}')
