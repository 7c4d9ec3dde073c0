"""What each library's own build system would decide, for 64-bit Linux and macOS.

Nothing is probed or run on the target, so a cross build is like any other."""
from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from .sources import SOURCES


class Target(NamedTuple):
    system: str  # linux, darwin or wasi
    cpu: str     # x86_64, aarch64 or other


class Recipe(NamedTuple):
    """Paths are relative to the sources."""
    units: dict[str, list[str]]  # the files to compile, with their flags
    include: list[str]           # the folders of the public headers
    generated: dict[str, str] = {}
    public: str = '*'            # which headers of those folders are public


def units(tree: Path, patterns: str, flags: str, without: str = '$^') -> dict[str, list[str]]:
    return {str(path.relative_to(tree)): flags.split() for pattern in patterns.split()
            for path in sorted(tree.glob(pattern)) if not re.match(without, path.name)}


def have(names: str) -> str:
    return ''.join(f' -DHAVE_{name}=1' for name in names.split())


def template(tree: Path, path: str, **values: str) -> dict[str, str]:
    text = (tree / f'{path}.in').read_text('utf-8').replace('#cmakedefine', '#define')
    return {path: re.sub(r'@(\w+)@', lambda found: values.get(str(found[1]), str(found[0])), text)}


def cmark_gfm(tree: Path, target: Target) -> Recipe:
    major, minor, patch, _, gfm = SOURCES['cmark-gfm'].version.split('.')
    generated = template(tree, 'src/config.h') | template(
        tree, 'src/cmark-gfm_version.h', PROJECT_VERSION_MAJOR=major, PROJECT_VERSION_MINOR=minor,
        PROJECT_VERSION_PATCH=patch, PROJECT_VERSION_GFM=gfm)
    generated['src/cmark-gfm_export.h'] = '#define CMARK_GFM_EXPORT\n'
    return Recipe(units(tree, 'src/*.c extensions/*.c', '-Isrc -Iextensions -DNDEBUG', without='main'),
                  ['src', 'extensions'], generated, 'cmark-gfm*')


def expat(tree: Path, target: Target) -> Recipe:
    flags = '-Ilib -DBYTEORDER=1234 -DXML_GE=1 -DXML_DTD -DXML_NS -DXML_CONTEXT_BYTES=1024 -DXML_DEV_URANDOM -DNDEBUG'
    return Recipe(units(tree, 'lib/xcs.c lib/xmlparse.c lib/xmlrole.c lib/xmltok.c lib/random_dev_urandom.c', flags),
                  ['lib'], {'lib/expat_config.h': ''}, 'expat*')


def jansson(tree: Path, target: Target) -> Recipe:
    flags = '-Isrc' + have('STDINT_H UNISTD_H FCNTL_H SCHED_H SYS_TIME_H SYS_TYPES_H ATOMIC_BUILTINS')
    if target.system != 'wasi':
        flags += ' -DUSE_URANDOM' + have('OPEN READ CLOSE GETPID GETTIMEOFDAY SCHED_YIELD')
    return Recipe(units(tree, 'src/*.c', flags, without='dtoa'), ['src'], {'src/jansson_private_config.h': ''} | template(
        tree, 'src/jansson_config.h', json_inline='inline', json_have_long_long='1',
        json_have_atomic_builtins='1', json_have_sync_builtins='1'), 'jansson*')


def raft(tree: Path, target: Target) -> Recipe:
    """The core alone, and without assertions as in Debian: src/consensus is tested with that."""
    return Recipe(units(tree, 'src/*.c', '-DNDEBUG', without='uv|fixture|syscall'), ['include'],
                  template(tree, 'include/raft.h', enable_v0=''), 'raft.h')


def secp256k1(tree: Path, target: Target) -> Recipe:
    flags = ' '.join(f'-DENABLE_MODULE_{name}=1' for name in ('ECDH', 'RECOVERY', 'EXTRAKEYS', 'SCHNORRSIG'))
    if target.cpu == 'x86_64':
        flags += ' -DUSE_ASM_X86_64=1'
    return Recipe(units(tree, 'src/secp256k1.c src/precomputed_*.c', flags), ['include'])


def sodium(tree: Path, target: Target) -> Recipe:
    include = 'src/libsodium/include'
    patterns = 'src/**/*.c'
    flags = (f'-I{include}/sodium -fno-strict-aliasing -fno-strict-overflow -DCONFIGURED=1 -DSODIUM_STATIC '
             '-DNATIVE_LITTLE_ENDIAN' + have('C_VARARRAYS ATOMIC_OPS GCC_MEMORY_FENCES POSIX_MEMALIGN'))
    if target.system != 'wasi':
        flags += have('TI_MODE INLINE_ASM PTHREAD SYS_MMAN_H MMAP MLOCK MADVISE MPROTECT NANOSLEEP GETPID RAISE SYSCONF')
    if target.system == 'linux':
        flags += have('WEAK_SYMBOLS')
    if target.cpu == 'x86_64':  # the library chooses among these when it starts
        patterns += ' src/**/sandy2x.S src/**/salsa20_xmm6-asm.S'
        flags += have('CPUID AMD64_ASM AVX_ASM MMINTRIN_H EMMINTRIN_H PMMINTRIN_H TMMINTRIN_H SMMINTRIN_H AVXINTRIN_H AVX2INTRIN_H')
        flags += ' -DASM_HIDE_SYMBOL=' + ('.hidden' if target.system == 'linux' else '.private_extern')
    return Recipe(units(tree, patterns, flags), [include], template(
        tree, f'{include}/sodium/version.h', VERSION=SOURCES['sodium'].version, SODIUM_LIBRARY_VERSION_MAJOR='26',
        SODIUM_LIBRARY_VERSION_MINOR='4', SODIUM_LIBRARY_MINIMAL_DEF=''))


def utf8proc(tree: Path, target: Target) -> Recipe:
    return Recipe(units(tree, 'utf8proc.c', '-DUTF8PROC_STATIC'), ['.'])


def uv(tree: Path, target: Target) -> Recipe:
    names = ('async core dl fs getaddrinfo getnameinfo loop loop-watcher pipe poll process proctitle random-devurandom '
             'signal stream tcp thread tty udp ')
    flags = '-Iinclude -Isrc -fno-strict-aliasing -D_FILE_OFFSET_BITS=64'
    if target.system == 'darwin':
        names += 'bsd-ifaddrs darwin darwin-proctitle fsevents kqueue random-getentropy'
        flags += ' -D_DARWIN_UNLIMITED_SELECT=1 -D_DARWIN_USE_64_BIT_INODE=1'
    else:
        names += 'linux procfs-exepath random-getrandom random-sysctl-linux'
    return Recipe(units(tree, 'src/*.c ' + ' '.join(f'src/unix/{name}.c' for name in names.split()), flags), ['include'])


def yaml(tree: Path, target: Target) -> Recipe:
    version = SOURCES['yaml'].version
    parts = zip(('MAJOR', 'MINOR', 'PATCH', 'STRING'), (*version.split('.'), f'"{version}"'))
    return Recipe(units(tree, 'src/*.c', '-Iinclude ' + ' '.join(f'-DYAML_VERSION_{k}={v}' for k, v in parts)), ['include'])


RECIPES: dict[str, Callable[[Path, Target], Recipe]] = {
    'cmark-gfm': cmark_gfm, 'expat': expat, 'jansson': jansson, 'raft': raft, 'secp256k1': secp256k1, 'sodium': sodium,
    'utf8proc': utf8proc, 'uv': uv, 'yaml': yaml,
}
