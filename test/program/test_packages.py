#!/usr/bin/env python3
"""The packages work outside the tree. Speaks TAP."""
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
    path, = (p for p in packages() if re.search(part, p))
    return os.path.join(ROOT, path)


def debian(folder):
    """the Debian package serves a map, with its own libraft, and has what its examples need"""
    package, program = made(r'/coalition_.*\.deb$'), folder + '/usr/bin/coalition'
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
    doc = Path(folder, 'usr/share/doc/coalition')
    assert (doc / 'html/organisms/board/index.html').is_file() and (doc / 'html/search/index.js').is_file()
    assert 'from libjs-lunr' in (doc / 'copyright').read_text('utf-8')


def git_url(folder):
    """pip installs program and package from a git URL"""
    if output(ROOT, 'git', 'rev-parse', '--is-shallow-repository') == 'true\n':
        raise frame.Missing('git 2.39 starts thousands of processes when pip clones a shallow local repository')
    os.environ['XDG_CACHE_HOME'] = folder
    bin = wheel_bed.pip_install(folder, 'git+' + Path(ROOT).as_uri())
    assert 'site-packages/coalition/libmosaik_ffi.so' in output(folder, bin / 'python', '-c', USE)
    assert output(folder, bin / 'coalition', '--version').startswith('coalition ')


frame.main(debian, git_url)
