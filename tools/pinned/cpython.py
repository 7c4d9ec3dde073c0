"""Builds the interpreter that Python organisms share: pinned CPython as a WebAssembly module.

    python3 -m pinned.cpython ZIG GLUE OUT [ARCHIVE]

`coalition build` carries this folder, and runs it once for each user. GLUE has python/wasm and lib/wasm/abi.h.
ARCHIVE is CPython's source, for a machine that cannot fetch it. The result depends only on these inputs and on the
version of zig, and programs/coalition/build/python_interpreter.c pins its hash.
"""
from __future__ import annotations

import os
import re
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .common import JOBS, Failure, run, write
from .fetch import download_source, verified
from .origins import Apt, Upstream
from .sources import Source

_LIBRARY = '''
    __future__ _collections_abc _colorize _compat_pickle _markupbase _opcode_metadata _pylong _strptime _threading_local
    _weakrefset abc argparse ast base64 bisect calendar codecs collections/__init__ colorsys configparser contextlib
    contextvars copy copyreg csv dataclasses datetime decimal difflib dis
    encodings/(__init__|aliases|ascii|latin_1|raw_unicode_escape|unicode_escape|utf_8(_sig)?|utf_(16|32)(_[bl]e)?)
    encodings/(cp1252|cp437|idna|punycode) enum fnmatch fractions functools genericpath getopt gettext glob graphlib hashlib
    heapq hmac html/\\w+ http/__init__ importlib/(__init__|_?abc|_bootstrap(_external)?|machinery|util|resources/\\w+)
    inspect io ipaddress json/(__init__|decoder|encoder|scanner) keyword linecache locale logging/__init__ ntpath numbers
    opcode operator os pathlib/\\w+ pickle pkgutil platform posixpath pprint queue quopri random re/\\w+ reprlib secrets
    shlex shutil signal stat statistics string stringprep struct tempfile textwrap threading token tokenize tomllib/\\w+
    traceback types typing urllib/(__init__|parse) uuid warnings weakref'''.split()
_MODULES = '''
    _abc _bisectmodule _blake2/(blake2module|blake2[bs]_impl) _codecsmodule _collectionsmodule _contextvarsmodule _csv
    _datetimemodule _decimal/_decimal _decimal/libmpdec/(?!bench|mpsignal)\\w+ _functoolsmodule _hacl/Hacl_Hash_\\w+
    _heapqmodule _io/(?!winconsoleio)\\w+ _json _opcode _operator _randommodule _sre/sre _stat _struct _threadmodule
    _typingmodule _weakref arraymodule atexitmodule binascii errnomodule gcmodule getbuildinfo itertoolsmodule mathmodule
    md5module posixmodule sha[123]module signalmodule timemodule unicodedata'''.split()
_CORE = (r'(Objects|Parser|Parser/lexer|Parser/tokenizer|Python)/'
         r'(?!bytecodes|dup2|dynload_|emscripten_|frozen|optimizer_bytecodes)[\w-]+\.c')
_COMPILED = rf'{_CORE}|Modules/({"|".join(_MODULES)})\.c'
_NOTICES = ['LICENSE', 'Doc/license.rst']
_LIBC_NOTICES = ['libc/wasi/LICENSE', 'libc/wasi/LICENSE-MIT', 'libc/musl/COPYRIGHT']

# Unlike the pins of sources.py, this is not part of the product's build or of its source archive.
SOURCE = Source(
    '3.13.15', 'PSF-2.0', _NOTICES, 'Include/Python.h',
    rf'{_COMPILED}|(Include|Modules|Objects|Parser|Python)/.*\.(h|inc)|Modules/_blake2/impl/.*-ref\.c|'
    rf'Lib/({"|".join(_LIBRARY)})\.py',
    'dabc184db6ee53e521e0c5f8cca97dbcd1bbdc5c84ef2f75b0722c732fe76aef',
    [Apt('python3.13', 'forky'), Upstream('https://www.python.org/ftp/python/3.13.15/Python-3.13.15.tar.xz')])

_TARGET = ['cc', '-target', 'wasm32-wasi', '-mcpu=mvp+bulk_memory+mutable_globals+nontrapping_fptoint+sign_ext', '-Os', '-g0']
_COMPILE = ['-std=c11', '-w', '-Wno-int-conversion', '-fno-strict-overflow', '-fvisibility=hidden', '-DNDEBUG', '-DCONFIG_32',
            '-DANSI', '-Ipython/wasm', '-Ilib', '-IInclude', '-IInclude/internal', '-IModules/_hacl/include',
            '-IModules/_decimal/libmpdec']
_LINK = ['-s', '-mexec-model=reactor', '-Wl,--import-memory', '-Wl,-z,stack-size=2097152', '-lwasi-emulated-getpid',
         '-lwasi-emulated-process-clocks', '-lwasi-emulated-signal']
_CUSTOM, _START = 0, 8  # ids of sections
_HEADER_SIZE = 8


def _leb128(n: int) -> bytes:
    return bytes([n]) if n < 0x80 else bytes([n & 0x7f | 0x80]) + _leb128(n >> 7)


def _custom_section(name: str, content: bytes) -> bytes:
    body = _leb128(len(name)) + name.encode() + content
    return bytes([_CUSTOM]) + _leb128(len(body)) + body


def _without_start(module: bytes) -> bytes:
    """The linker's start function clears the static variables, which the memory image must keep."""
    kept, at = module[:_HEADER_SIZE], _HEADER_SIZE
    while at < len(module):
        begin, size, shift = at, 0, 0
        while shift == 0 or module[at] & 0x80:
            at += 1
            size |= (module[at] & 0x7f) << shift
            shift += 7
        at += 1 + size
        if module[begin] not in (_CUSTOM, _START):
            kept += module[begin:at]
    return kept


def _zig(zig: str, tree: Path, *arguments: str) -> str:
    """Variables such as CPATH would change the result."""
    kept = 'PATH', 'HOME', 'TMPDIR', 'ZIG_GLOBAL_CACHE_DIR', 'ZIG_LOCAL_CACHE_DIR'
    return run(zig, *arguments, cwd=tree, env={name: os.environ[name] for name in kept if name in os.environ})


def object_name(source: str) -> str:
    return source.replace('/', '-').removesuffix('.c') + '.o'


def _compile(zig: str, tree: Path, sources: list[str]) -> None:
    def one(source: str) -> None:
        role = '-DPy_BUILD_CORE_BUILTIN' if source.startswith('Modules/') and 'gcmodule' not in source else '-DPy_BUILD_CORE'
        _zig(zig, tree, *_TARGET, *_COMPILE, role, '-c', source, '-o', object_name(source))

    pool = ThreadPoolExecutor(JOBS)
    try:
        for done, _ in enumerate(pool.map(one, sources), 1):
            if done % 20 == 0:
                print(f'compiled {done} of {len(sources)} files of CPython', file=sys.stderr, flush=True)
    finally:
        pool.shutdown(cancel_futures=True)


def link(zig: str, tree: Path, sources: list[str], files: dict[str, bytes]) -> bytes:
    """The interpreter also carries the standard library's sources, so that a copy of it is all that a build needs."""
    _zig(zig, tree, *_TARGET, *map(object_name, sources), *_LINK, '-o', 'python.wasm')
    library = tree / re.findall(r'lib_dir\W+= "(.*)"', _zig(zig, tree, 'env'))[0]
    notices = [files[name] for name in _NOTICES] + [(library / name).read_bytes() for name in _LIBC_NOTICES]
    return (_without_start((tree / 'python.wasm').read_bytes()) + _custom_section('licences', b'\n'.join(notices)) +
            b''.join(_custom_section(f'library/{path.removeprefix("Lib/")}', files[path])
                     for path in sorted(files) if path.startswith('Lib/')))


def with_glue(files: dict[str, bytes], glue: Path) -> tuple[dict[str, bytes], list[str]]:
    """All files, and the paths of those to compile."""
    ours = {str(path.relative_to(glue)): path.read_bytes() for path in (glue / 'lib/wasm/abi.h', *glue.glob('python/wasm/*.[ch]'))}
    return {**files, **ours}, sorted(path for path in (*files, *ours) if path.endswith('.c') and '/impl/' not in path)


def build(zig: str, glue: Path, out: Path, archive: Path | None = None) -> None:
    files, sources = with_glue(
        verified(SOURCE, archive) if archive else
        download_source('CPython', SOURCE, 'set COALITION_CPYTHON_SOURCE to its path, or give a built interpreter with --interpreter.'),
        glue)
    with tempfile.TemporaryDirectory(dir=out.parent) as work:
        for path, content in files.items():
            write(Path(work, path), content)
        _compile(zig, Path(work), sources)
        out.write_bytes(link(zig, Path(work), sources, files))


if __name__ == '__main__':
    try:
        build(sys.argv[1], *(Path(os.path.abspath(path)) for path in sys.argv[2:]))
    except (Failure, OSError) as error:
        sys.exit(str(error))
