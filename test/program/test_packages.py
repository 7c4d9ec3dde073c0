#!/usr/bin/env python3
"""The packages work outside the tree. Cases that compile run only with TEST_PACKAGES=1. Speaks TAP."""
import functools
import os
import re
import subprocess
import sys
from pathlib import Path

import frame
import wheel_bed
from frame import ROOT
from wheel_bed import USE

ENV = {k: v for k, v in os.environ.items() if k not in ('MOSAIK_LIBRARY', 'PYTHONPATH')}


def output(folder, *command, **env):
    p = subprocess.run(command, cwd=folder, env={**ENV, **env}, stdout=subprocess.PIPE, text=True)
    assert p.returncode == 0, (command, p.stdout[-4000:])
    return p.stdout


@functools.cache
def packages():
    return re.findall(r'^package: (\S+) \(', output(ROOT, 'make', 'package'), re.M)


def made(part):
    path, = (p for p in packages() if part in p)
    return os.path.join(ROOT, path)


def lacking(folder):
    """without build tools pip's hook names them, and what to run"""
    p = subprocess.run([sys.executable, '-Bc', 'from packages import backend; backend.build_wheel(".")'],
                       cwd=folder, env={**ENV, 'PATH': folder, 'PYTHONPATH': ROOT + '/tools'},
                       capture_output=True, text=True)
    assert p.returncode == 1 and p.stderr.startswith('missing: meson, ninja') and 'libuv' in p.stderr, p
    assert 'make setup' in p.stderr, p


def debian(folder):
    """the Debian package serves a map, with its own libraft, and has what its examples need"""
    package, program = made('/coalition_'), folder + '/usr/bin/coalition'
    needs = output(folder, 'dpkg-deb', '-f', package, 'Depends')
    assert 'libuv' in needs and 'libraft' not in needs, needs
    output(folder, 'dpkg-deb', '-x', package, '.')
    assert output(folder, program, '--version').split()[1] in package
    assert folder + '/usr/lib/coalition/libraft' in output(
        folder, sys.executable, '-c', USE, PYTHONPATH='usr/lib/python3/dist-packages')
    # The crate reaches the library through a link, from which no relative path leads to libraft.
    library, = Path(folder).glob('usr/lib/*/libmosaik_ffi.so')
    assert '/usr/lib/coalition' in output(folder, 'patchelf', '--print-rpath', library).strip().split(':')
    assert os.path.isfile(folder + '/usr/share/coalition/rust/coalition/build.rs')
    with subprocess.Popen([program, 'up', 'usr/share/coalition/examples/map.toml', '--dir', 'demo'],
                          cwd=folder, stdout=subprocess.PIPE, text=True) as up:
        try:
            assert any(line.startswith('ready') for line in up.stdout)
            output(folder, program, 'put', 'demo', 'greeting', 'hello')
            assert output(folder, program, 'get', 'demo', 'greeting') == 'hello\n'
        finally:
            up.terminate()
            up.communicate()
    output(folder, sys.executable, 'usr/share/coalition/examples/societies/task_board.py',
           '--agents=2', '--tasks=3', '--kills=0', PYTHONPATH=folder + '/usr/lib/python3/dist-packages', COALITION=program)
    p = subprocess.run([sys.executable, 'usr/share/coalition/demos/market/practice.py'], cwd=folder,
                       env={'PATH': folder + '/usr/bin'}, capture_output=True, text=True)
    assert 'npm install -g @foundry-rs/anvil' in p.stderr, p
    assert os.path.isfile(folder + '/usr/share/doc/coalition/organisms/board/README.md')


def passes_as_installed(folder, *python):
    """That Python installs the wheel, and test_wheel.py tries it."""
    output(folder, *python, ROOT + '/harness/apart.py', ROOT + '/test/program/test_wheel.py', frame.PROGRAM,
           WHEEL=made('-manylinux_'))


def wheel(folder):
    """the wheel is all that an owner needs"""
    passes_as_installed(folder, sys.executable)


def stock_tools(folder):
    """auditwheel confirms the wheel's tag, and pipx puts the program on PATH"""
    output(folder, sys.executable, '-m', 'venv', 'tools')
    output(folder, 'tools/bin/pip', 'install', 'auditwheel==6.8.2', 'pipx==1.21.8')
    path = made('-manylinux_')
    needed = re.search(r'platform\s+tag:\s+"manylinux_2_(\d+)', output(folder, 'tools/bin/auditwheel', 'show', path))
    assert needed and int(needed[1]) <= int(re.search(r'manylinux_2_(\d+)', path)[1]), needed
    output(folder, 'tools/bin/pipx', 'install', path, PIPX_HOME=folder + '/pipx', PIPX_BIN_DIR=folder + '/bin',
           PIPX_MAN_DIR=folder + '/man')
    assert output(folder, 'coalition', '--version', PATH=folder + '/bin').split()[1] in path


def old_glibc(folder):
    """the wheel installs and works in a root that has only glibc 2.17 and a Python"""
    if 'manylinux_2_17' not in made('-manylinux_'):
        raise frame.Missing('the wheel was built without micromamba')
    sysroot, = Path(os.environ.get('PORTABLE_DIR') or ROOT + '/build-portable').glob('toolchain/*/sysroot')
    output(folder, 'micromamba', 'create', '-y', '-p', folder + '/python', '--override-channels', '-c', 'conda-forge',
           'python=3.11.17', CONDA_OVERRIDE_GLIBC='2.17')
    script = """set -e; mkdir -p root/lib64 root/tmp; mount --bind "$0/lib64" root/lib64
        for d in /proc /dev "$PWD/python" "$1"; do mkdir -p "root$d"; mount --rbind "$d" "root$d"; done
        shift; exec unshare --root=root "$@" """
    inside = 'unshare', '-rm', 'sh', '-c', script, sysroot, ROOT, folder + '/python/bin/python'
    assert output(folder, *inside, '-c', 'import os; print(os.confstr("CS_GNU_LIBC_VERSION"))') == 'glibc 2.17\n'
    passes_as_installed(folder, *inside)


def from_source(folder, what):
    bin = wheel_bed.pip_install(folder, what)
    assert 'site-packages/coalition/libmosaik_ffi.so' in output(folder, bin / 'python', '-c', USE)
    assert output(folder, bin / 'coalition', '--version').startswith('coalition ')


def git_url(folder):
    """pip installs program and package from a git URL"""
    from_source(folder, 'git+' + Path(ROOT).as_uri())


def archive(folder):
    """pip installs the source archive"""
    from_source(folder, made('.tar.gz'))


frame.main(lacking, *([debian, wheel, stock_tools, old_glibc, git_url, archive] if os.environ.get('TEST_PACKAGES') else []))
