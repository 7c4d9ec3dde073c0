#!/usr/bin/env python3
"""pip installs from source. The case that compiles runs only with TEST_PACKAGES=1. Speaks TAP."""
import fcntl
import os
import re
import shutil
import subprocess
import sys
import termios
from pathlib import Path

import frame
from frame import ROOT
from wheel_bed import USE

PYTHON = os.path.realpath(sys.executable)  # a version manager's link may be in root's home
BARE = 'cc c++ as ld ar sh cat dirname grep head rm uname'.split()
ISOLATE = """set -e; ip link set lo up
    for d in /usr/share/cargo /usr/local/src /usr/share/llhttp; do [ ! -d $d ] || mount -t tmpfs none $d; done
    exec "$@" """


def hook(tree, name, out, terminal=None, **env):
    return subprocess.run([sys.executable, '-Bc', f'from packages import backend; print(backend.{name}("."))'], cwd=out,
                          env={**os.environ, 'PYTHONPATH': f'{tree}/tools', 'XDG_CACHE_HOME': f'{out}/cache', 'SETUP': 'no', **env},
                          capture_output=True, text=True, start_new_session=True,
                          preexec_fn=terminal and (lambda: fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)))


def small_copy(folder, name):
    """The packaging files, with a tools/build that only counts its calls."""
    tree = Path(folder, name)
    for part in 'tools/packages', 'tools/pinned', 'python/coalition', 'rust/coalition':
        shutil.copytree(Path(ROOT, part), tree / part, ignore=shutil.ignore_patterns('target', '__pycache__'))
    for part in 'meson.build', 'LICENSE', 'tools/setup', 'tools/build', 'tools/check-toolchain':
        shutil.copy(Path(ROOT, part), tree / part)
    (tree / 'tools/build').write_text(f"""#!/bin/sh
        printf x >>'{folder}/builds'
        for target; do case $target in [a-z]*) install -D /bin/true "$1/$target" ;; esac; done
        : >"$1/pinned.txt" """)
    return tree


def without_compilers(folder):
    """without compilers pip learns the package's name, and the build says what to install"""
    tree = small_copy(folder, 'tree')
    p = hook(tree, 'prepare_metadata_for_build_wheel', folder, PATH=folder)
    assert 'Name: coalition' in Path(folder, p.stdout.strip(), 'METADATA').read_text(), p
    p = hook(tree, 'build_wheel', folder, PATH=folder, CC='', CXX='')
    assert p.returncode == 2 and 'GCC 16' in p.stderr and 'cc is missing, c++ is missing' in p.stderr, p


def one_build(folder):
    """a second fresh copy takes the first one's wheel, unless its files differ or the wheel is old"""
    def builds_after(tree):
        p = hook(tree, 'build_wheel', folder)
        assert p.returncode == 0, p
        Path(folder, p.stdout.strip()).unlink()
        return len(Path(folder, 'builds').read_text())

    first, second = small_copy(folder, 'first'), small_copy(folder, 'second')
    assert [builds_after(tree) for tree in (first, second, first)] == [1, 1, 2]
    (second / 'LICENSE').write_text('changed')
    assert builds_after(second) == 3
    kept, = Path(folder).glob('cache/**/*.whl')
    os.utime(kept, (0, 0))
    assert builds_after(second) == 4


def only_the_product(folder):
    """pip builds only the program and the library, and what a build leaves in a checkout causes no second build"""
    tree = small_copy(folder, 'tree')
    with open(tree / 'tools/build', 'a') as script:
        script.write('\nmkdir "$1/../build-deps"; : >"$1/../build-deps/fetched"; shift; echo "$@"')
    first, second = (hook(tree, 'build_wheel', folder) for _ in range(2))
    words = first.stdout.splitlines()[0].split()
    assert {'--buildtype=release', '-Dtests=false'} <= set(words), first
    assert [Path(word).stem for word in words if word[0] != '-'] == ['coalition', 'libmosaik_ffi'], first
    assert second.returncode == 0 and Path(folder, 'builds').read_text() == 'x', second


def isolated(folder):
    """the build's scripts find the modules beside them, although pipx sets PYTHONSAFEPATH, and their pip does not find our backend"""
    tree = small_copy(folder, 'tree')
    shutil.copy(Path(ROOT, 'tools/deps'), tree / 'tools/deps')
    with open(tree / 'tools/build', 'a') as script:
        script.write(f'\n"{sys.executable}" "{tree}/tools/deps" --help && [ -z "$_PYPROJECT_HOOKS_BACKEND_PATH" ]')
    p = hook(tree, 'build_wheel', folder, PYTHONSAFEPATH='1', _PYPROJECT_HOOKS_BACKEND_PATH=f'{tree}/tools')
    assert p.returncode == 0, p


def progress(folder):
    """the terminal shows progress while the installer captures the output, which keeps every line and the failure"""
    tree = small_copy(folder, 'tree')
    (tree / 'tools/build').write_text("""#!/bin/sh
        echo 'build: configuring'
        seq -f '[%g/200] Compiling' 200
        echo 'the cause'; exit 1""")

    def shown(**env):
        screen, terminal = os.openpty()
        p = hook(tree, 'build_wheel', folder, terminal, **env)
        assert p.returncode == 1 and 'did not compile' in p.stderr, p
        assert p.stdout.count('Compiling') == 200 and 'the cause' in p.stdout and 'coalition:' not in p.stdout, p
        os.write(terminal, b'END')
        text = ''
        while not text.endswith('END'):
            text += os.read(screen, 4096).decode()
        os.close(terminal)
        os.close(screen)
        return text.removesuffix('END')

    text = shown(TERM='xterm', COALITION_PROGRESS='')
    assert 'coalition: configuring' in text, text
    assert [int(n) for n in re.findall(r'step (\d+) of 200', text)] == [1, *range(10, 201, 10)], text
    text = shown(TERM='dumb', COALITION_PROGRESS='')
    assert 'step 200' in text and '\033' not in text, text
    assert shown(COALITION_PROGRESS='no') == ''


def offline(folder):
    """an ordinary user installs the source archive with only compilers and Python, and no network"""
    if os.geteuid() != 0:
        raise frame.Missing('needs root, to become another user')
    p = hook(ROOT, 'build_sdist', folder)
    assert p.returncode == 0, p
    home, programs = Path(folder, 'my home'), Path(folder, 'bin')
    for made in home, programs:
        made.mkdir()
    os.chmod(folder, 0o755)
    os.chown(home, 65534, 65534)
    for name in BARE:
        (programs / name).symlink_to(shutil.which(name))

    def as_user(*command):
        done = subprocess.run(['unshare', '-mn', 'sh', '-c', ISOLATE, 'sh',
                               'setpriv', '--reuid=65534', '--regid=65534', '--clear-groups',
                               'env', '-i', f'PATH={programs}', f'HOME={home}', f'TMPDIR={home}', *command],
                              cwd=home, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert done.returncode == 0, done.stdout[-6000:]
        return done.stdout

    as_user(PYTHON, '-m', 'venv', 'venv')
    as_user('venv/bin/python', '-m', 'pip', 'install', Path(folder, p.stdout.strip()))
    assert 'site-packages/coalition/libmosaik_ffi.so' in as_user('venv/bin/python', '-c', USE)
    assert as_user('venv/bin/coalition', '--version').startswith('coalition ')
    loaded = re.findall(r'(lib[^.\s]+)\S* =>', subprocess.check_output(['ldd', home / 'venv/bin/coalition'], text=True))
    assert set(loaded) <= {'libc', 'libm', 'libgcc_s', 'libstdc++', 'libllhttp'}, loaded


frame.main(without_compilers, one_build, only_the_product, isolated, progress,
           *([offline] if os.environ.get('TEST_PACKAGES') else []))
