#!/usr/bin/env python3
"""An old compiler or Python gets one line from each way to build, before anything is installed or compiled. Speaks TAP."""
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tap import Missing, play

ROOT = Path(__file__).resolve().parents[2]
DEBIAN_GCC, DEBIAN_PYTHON = '/usr/bin/gcc-12', '/usr/bin/python3.11'
INHERITED = {name: value for name, value in os.environ.items()
             if name not in ('CC', 'CXX', 'CC_LD', 'CXX_LD', 'MAKEFLAGS', 'MAKELEVEL', 'PYTHONPATH')}


def run(*command, **env):
    return subprocess.run(command, cwd=ROOT, env={**INHERITED, 'SETUP': 'no', 'DEPS_FROM': '', **env},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def installed(program):
    if not shutil.which(program):
        raise Missing(f'needs {program}')
    return program


def refusal(ran, cause):
    """The other lines of the output."""
    lines = ran.stdout.splitlines()
    said = [line for line in lines if 'coalition needs Python 3.15' in line]
    assert ran.returncode != 0 and len(said) == 1 and cause in said[0] and 'prebuilt packages' in said[0], ran.stdout
    return [line for line in lines if line != said[0]]


def claiming(macro, version):
    """This compiler, with another version's macros."""
    clang = '-D__clang__' if macro == '__clang_major__' else '-U__clang__'
    return f'cc -w {clang} -U{macro} -D{macro}={version}'


def limits(folder):
    """GCC 16 and Clang 20 are the oldest compilers that pass"""
    for name, macro, oldest in ('GCC', '__GNUC__', 16), ('Clang', '__clang_major__', 20):
        ran = run('tools/check-toolchain', sys.executable, claiming(macro, oldest))
        assert (ran.returncode, ran.stdout) == (0, ''), ran
        assert not refusal(run('tools/check-toolchain', sys.executable, 'cc', claiming(macro, oldest - 1)), f'is {name} {oldest - 1};')
    assert not refusal(run('tools/check-toolchain', 'absent', 'absent-cc'), 'absent is missing, absent-cc is missing')


def old_compiler(folder):
    """make, tools/build and Meson refuse GCC 12, but the goals that compile with zig do not"""
    gcc, build = installed(DEBIAN_GCC), f'{folder}/build'
    for goals in [], ['demo'], ['install']:
        assert not refusal(run('make', '-n', *goals, CC=gcc), 'is GCC 12')
    assert not refusal(run('make', '-n', f'CXX={gcc}'), 'is GCC 12')
    assert not refusal(run('tools/build', build, CC=gcc), 'is GCC 12') and not os.path.exists(build)
    meson = shutil.which('meson', path=f'{ROOT}/build-deps/bin:{os.environ["PATH"]}')
    refusal(run(meson, 'setup', build, CC=gcc, CXX=installed(gcc.replace('gcc', 'g++'))), 'is GCC 12')
    assert run('make', '-n', 'wheel', CC=gcc).returncode == 0


def old_python(folder):
    """make, pip's backend and the package refuse Python 3.11"""
    python = installed(DEBIAN_PYTHON)
    Path(folder, 'python3').symlink_to(python)
    path = f'{folder}:{os.environ["PATH"]}'
    for goal in 'demo', 'wheel':
        assert not refusal(run('make', '-n', goal, PATH=path), 'python3 is Python 3.11')
    assert run('make', 'help', PATH=path).returncode == 0
    for hook in 'prepare_metadata_for_build_wheel', 'build_wheel':
        script = f'from packages import backend; backend.{hook}({folder!r})'
        assert not refusal(run(python, '-Bc', script, PYTHONPATH='tools', XDG_CACHE_HOME=folder), 'is Python 3.11')
    imported = run(python, '-Bc', 'import coalition', PYTHONPATH='python')
    assert imported.stdout.splitlines()[-1].startswith('ImportError: coalition needs Python 3.15'), imported


with tempfile.TemporaryDirectory() as top:
    sys.exit(play([limits, old_compiler, old_python], top) > 0)
