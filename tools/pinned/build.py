"""Compiles a pinned library into build-deps/lib, once for each compiler and target."""
from __future__ import annotations

import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import openssl, recipes
from .common import CACHE, JOBS, Failure, cached, key_of, run, say, write
from .fetch import fetch
from .recipes import Recipe, Target

RECIPES = recipes.RECIPES | {'openssl': openssl.recipe}
FLAGS = ['-std=gnu11', '-O2', '-g0', '-w', '-D_GNU_SOURCE', '-fvisibility=hidden', '-ffunction-sections', '-fdata-sections']
SYSTEM_FLAGS: dict[str, list[str]] = {
    'linux': ['-fPIC', '-fstack-protector-strong', '-pthread', '-Wa,--noexecstack'],
    'darwin': ['-fPIC', '-fstack-protector-strong'],
    'wasi': [],
}


def macros_of(cc: list[str]) -> list[str]:
    """They tell the compiler's version, the processor, the system and its C library."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'probe.c').write_text('#include <limits.h>\n')
        return sorted(run(*cc, '-dM', '-E', 'probe.c', cwd=Path(folder)).splitlines())


def target_of(macros: list[str]) -> Target:
    def defined(name: str) -> bool:
        return f'#define __{name}__ 1' in macros

    if defined('wasi'):
        return Target('wasi', 'other')
    little_endian = '#define __BYTE_ORDER__ __ORDER_LITTLE_ENDIAN__' in macros
    if not (little_endian and defined('LP64') and (defined('linux') or defined('APPLE'))):
        raise Failure('the pinned libraries compile only for Linux and macOS on 64-bit little-endian processors')
    return Target('linux' if defined('linux') else 'darwin', next(filter(defined, ('x86_64', 'aarch64')), 'other'))


def compile_units(name: str, units: dict[str, list[str]], cc: list[str], work: Path) -> list[str]:
    """All paths are relative, so the objects name no folder of this machine."""
    def compile_one(unit: str) -> str:
        output = unit.replace('/', '_') + '.o'
        run(*cc, *units[unit], '-c', unit, '-o', output, cwd=work)
        return output

    say(f'compiling {name}')
    objects = []
    with ThreadPoolExecutor(JOBS) as pool:
        for output in pool.map(compile_one, units):
            objects.append(output)
            if len(objects) % 200 == 0:
                say(f'compiled {len(objects)} of {len(units)} files of {name}')
    return objects


def copy_headers(recipe: Recipe, work: Path, include: Path) -> None:
    for folder in recipe.include:
        for header in (work / folder).rglob('*.h'):
            path = header.relative_to(work / folder)
            if path.match(recipe.public):
                write(include / path, header.read_bytes())


def build(name: str, cc: list[str], ar: list[str]) -> Path:
    """A folder with include/ and lib/libNAME.a."""
    cc = [word for word in cc if Path(word).name not in ('ccache', 'sccache')]
    macros = macros_of(cc)
    target = target_of(macros)
    tree = fetch(name)
    recipe = RECIPES[name](tree, target)
    command = cc + FLAGS + SYSTEM_FLAGS[target.system]

    def fill(prefix: Path) -> None:
        work = prefix / 'work'
        shutil.copytree(tree, work)
        for path, text in recipe.generated.items():
            write(work / path, text.encode())
        (prefix / 'lib').mkdir()
        run(*ar, 'rcs', f'../lib/lib{name}.a', *compile_units(name, recipe.units, command, work), cwd=work)
        copy_headers(recipe, work, prefix / 'include')
        shutil.rmtree(work)

    return cached(CACHE / 'lib' / f'{name}-{key_of(tree.name, recipe, command, macros)}', fill)
