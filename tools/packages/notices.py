"""The licence texts that a package needs, gathered from the sources of what it contains."""
from __future__ import annotations

import hashlib
import re
from pathlib import Path

from pinned.common import CACHE, Failure, write
from pinned.fetch import fetch
from pinned.sources import SOURCES

from . import toolchain
from .project import LICENSE, ROOT, STEM, VERSION

Texts = dict[str, list[Path]]  # by the name of what is included

# Libraries that are compiled in even when they are the system's.
DEBIAN = {'blake3': 'librust-blake3-dev', 'expat': 'libexpat1-dev', 'llhttp': 'node-llhttp',
          'tomlplusplus': 'libtomlplusplus-dev'}
COMMON = Path('/usr/share/common-licenses')
GPL = CACHE / 'src/gpl-3.0.txt'
GPL_SHA256 = '3972dc9744f6499f0f9b2dbf76696f2ae7ad8af9b23dde66d6af86c9dfb36986'


def gpl() -> list[Path]:
    """Its text, if this machine has it. Section 4b of the LGPL requires it too, and libraft's source lacks it."""
    for path in GPL, COMMON / 'GPL-3':
        if path.exists() and hashlib.sha256(text := path.read_bytes()).hexdigest() == GPL_SHA256:
            if path != GPL:
                write(GPL, text)
            return [GPL]
    return []


def require_gpl() -> Path:
    """For what is passed on to others."""
    if not gpl():
        raise Failure(f'packages must include the GPL; save https://www.gnu.org/licenses/gpl-3.0.txt as {GPL}')
    return GPL


def of_pinned(*names: str) -> Texts:
    return {f'{name} {SOURCES[name].version} ({SOURCES[name].licence})':
            [fetch(name) / path for path in SOURCES[name].notices] + (gpl() if name == 'raft' else [])
            for name in names}


def of_debian(package: str) -> Texts:
    """With the texts to which Debian's notice only refers."""
    places = '/usr/share/doc', f'/usr/local/src/{package}/doc'  # tools/setup unpacks llhttp there
    path = next(filter(Path.exists, (Path(place, package, 'copyright') for place in places)), None)
    if path is None:
        return {}
    names = set(re.findall(rf'{COMMON}/([\w.-]*\w)', path.read_text('utf-8')))
    if 'LGPL-3' in names:
        names.add('GPL-3')
    return {package: [path, *(COMMON / name for name in sorted(names) if (COMMON / name).exists())]}


def of_build(build: Path) -> Texts:
    """What is compiled into the program and the library of a build folder."""
    pinned = sorted((build / 'pinned.txt').read_text('utf-8').split())
    texts = of_pinned(*pinned)
    for name, package in DEBIAN.items():
        if name not in pinned:
            texts.update(of_debian(package))
    return texts


def of_verifier() -> Texts:
    zig = toolchain.installed() / 'ziglang'
    return {**of_pinned('blake3', 'jansson', 'sodium'), 'zig': [zig / 'LICENSE'], 'musl': [zig / 'lib/libc/musl/COPYRIGHT'],
            'wasi-libc': sorted((zig / 'lib/libc/wasi').rglob('LICENSE*'))}


def of_client() -> Texts:
    return {**of_verifier(), **of_pinned('openssl', 'tomlplusplus'),
            'libc++': [toolchain.installed() / 'ziglang/lib/libcxx/LICENSE.TXT']}


def joined(texts: Texts) -> str:
    notice = (f'coalition {VERSION}\nSPDX-License-Identifier: {LICENSE}\n\n'
              'This package includes the libraries below, each under its own licence.\n'
              f'The source of coalition and of libraft is in {STEM}.tar.gz, which is released with it.\n')
    for name, paths in texts.items():
        notice += f'\n==== Included: {name} ====\n' + ''.join('\n' + path.read_text('utf-8') for path in paths)
    return notice


def files(texts: Texts) -> dict[str, bytes]:
    return {'LICENSE': (ROOT / 'LICENSE').read_bytes(), 'NOTICE': joined(texts).encode()}
