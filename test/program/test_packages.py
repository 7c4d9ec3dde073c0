#!/usr/bin/env python3
"""The packages work outside the tree. Cases that compile run only with TEST_PACKAGES=1. Speaks TAP."""
import functools
import os
import re
import subprocess
import sys

import frame
from frame import ROOT

ENV = {k: v for k, v in os.environ.items() if k not in ('MOSAIK_LIBRARY', 'PYTHONPATH')}
USE = """import ssl, coalition
with coalition.Agent():
    print(open('/proc/self/maps').read())
import mosaik.codec
assert mosaik.Agent is coalition.Agent and mosaik.codec is coalition.codec
"""


def output(folder, *command, **env):
    return subprocess.check_output(command, cwd=folder, env={**ENV, **env}, text=True)


@functools.cache
def packages():
    return re.findall(r'^package: (\S+)', output(ROOT, 'make', 'package'), re.M)


def made(part):
    path, = (p for p in packages() if part in p)
    return os.path.join(ROOT, path)


def pip_install(folder, what):
    """Installs it into a new environment, and returns the memory map of a program that uses it."""
    output(folder, sys.executable, '-m', 'venv', 'env')
    output(folder, 'env/bin/pip', 'install', '--no-index', what)
    maps = output(folder, 'env/bin/python', '-c', USE)
    assert 'site-packages/coalition/libmosaik_ffi.so' in maps, maps
    return maps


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


def wheel(folder):
    """the wheel loads its own libraries, also beside Python's OpenSSL"""
    maps = pip_install(folder, made('-manylinux_'))
    for name in 'raft', 'uv', 'ssl', 'crypto', 'sodium', 'jansson':
        assert f'coalition.libs/lib{name}-' in maps, name


def checkout(folder):
    """pip installs the checkout"""
    pip_install(folder, ROOT)


def archive(folder):
    """pip installs the source archive"""
    pip_install(folder, made('.tar.gz'))


frame.main(lacking, *([debian, wheel, checkout, archive] if os.environ.get('TEST_PACKAGES') else []))
