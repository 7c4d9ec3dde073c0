"""Compiles the program and the library for one target, with zig and from pinned sources alone."""
from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from pinned import build_tools
from pinned.fetch import fetch

from . import notices, toolchain
from .project import PROGRAM, ROOT
from .targets import Target

# Without the first four, zig adds a sanitizer or removes assertions, and records the paths of this machine.
FLAGS = ['-O2', '-fno-sanitize=undefined', '-UNDEBUG', '-s', '-fPIC', '-fstack-protector-strong',
         '-ffunction-sections', '-fdata-sections']
OPTIONS = ['--buildtype=release', '-Dlibraries=pinned', '-Dtests=false', '-Dwerror=false', '-Db_pie=true']
# The result must not depend on the builder's settings.
IGNORED = {'CFLAGS', 'CXXFLAGS', 'CPPFLAGS', 'LDFLAGS', 'CPATH', 'C_INCLUDE_PATH', 'CPLUS_INCLUDE_PATH', 'LIBRARY_PATH',
           'CC_LD', 'CXX_LD'}


def commands(target: Target) -> Path:
    """A folder with `cc`, `c++` and `ar` for the target."""
    folder = toolchain.DEPS / 'cross' / target.name
    folder.mkdir(parents=True, exist_ok=True)
    zig, flags = shlex.join(toolchain.zig()), shlex.join(['-target', target.triple, *FLAGS])
    # Meson asks for thin archives (T), which zig's linker cannot read.
    for name, line in (('cc', f'exec {zig} cc {flags}'), ('c++', f'exec {zig} c++ {flags}'),
                       ('ar', f'mode=${{1%T}}; shift; exec {zig} ar "$mode"')):
        script, text = folder / name, f'#!/bin/sh\n{line} "$@"\n'
        if not script.exists() or script.read_text('utf-8') != text:
            script.write_text(text, 'utf-8')
            script.chmod(0o755)
    return folder


def cross_file(target: Target) -> str:
    folder, is_macos = commands(target), target.libc == 'macos'
    link = ['-Wl,-dead_strip'] if is_macos else ['-Wl,--gc-sections', '-Wl,--build-id=sha1']
    return f"""# {' '.join([target.triple, *FLAGS, *OPTIONS, *toolchain.PINS.read_text('utf-8').split()])}
[binaries]
c = [{str(folder / 'cc')!r}]
cpp = [{str(folder / 'c++')!r}]
ar = [{str(folder / 'ar')!r}]
[host_machine]
system = '{'darwin' if is_macos else 'linux'}'
cpu_family = '{target.cpu}'
cpu = '{target.cpu}'
endian = 'little'
[properties]
needs_exe_wrapper = true
static_musl = {str(target.libc == 'musl').lower()}
[built-in options]
c_args = ['-Werror=unguarded-availability-new']
c_link_args = {link}
cpp_link_args = {link}
"""


def environment() -> list[str]:
    """The start of a command. Meson is the pinned one, because an older one may not know zig's linker."""
    return ['env', *(f'-u{name}' for name in sorted(IGNORED)), 'PYTHONDONTWRITEBYTECODE=1', f'PYTHONPATH={fetch("meson")}',
            f'PATH={os.pathsep.join([str(build_tools.BIN), *os.get_exec_path()])}']


def configure(target: Target) -> None:
    """Starts afresh when the compiler or its options have changed, which Meson would not notice."""
    file, text = target.build / 'cross.ini', cross_file(target)
    if (target.build / 'build.ninja').exists() and file.read_text('utf-8') == text:
        return
    shutil.rmtree(target.build, ignore_errors=True)
    target.build.mkdir(parents=True)
    file.write_text(text, 'utf-8')
    if subprocess.run([*environment(), sys.executable, '-m', 'mesonbuild.mesonmain', 'setup', target.build,
                       '--cross-file', file, *OPTIONS], cwd=ROOT).returncode != 0:
        sys.exit(f'dist: the build for {target.name} cannot be configured; the cause is above')


def ninja(target: Target) -> list[str]:
    return [*environment(), 'ninja', '-C', str(target.build)]


def compile_for(target: Target, jobs: int) -> None:
    build_tools.provide()
    fetch('s2n-bignum')  # other builds may lack it, but a release must not depend on the state of the network
    configure(target)
    if subprocess.run([*ninja(target), f'-j{jobs}', PROGRAM, target.library]).returncode != 0:
        sys.exit(f'dist: the build for {target.name} failed; the cause is above')


def licences(target: Target) -> notices.Texts:
    """Of the pinned libraries, and of those that zig adds."""
    zig = toolchain.installed() / 'ziglang'
    texts = {**notices.of_build(target.build), 'zig': [zig / 'LICENSE'],
             'libc++': [zig / 'lib' / name / 'LICENSE.TXT' for name in ('libcxx', 'libcxxabi', 'libunwind')]}
    if target.libc == 'musl':
        texts.update({'musl': [zig / 'lib/libc/musl/COPYRIGHT'], **notices.of_pinned('mimalloc')})
    return texts
