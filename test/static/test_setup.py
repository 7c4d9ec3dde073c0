#!/usr/bin/env python3
"""tools/setup with the real apt and dpkg, on a private root with a local mirror and no network. Speaks TAP."""
import contextlib
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from tap import play, skip_all

ROOT = Path(__file__).resolve().parents[2]
PRESENT = 'libc6-dev dpkg-dev make meson ninja-build pkg-config ca-certificates'.split()
LIBRARIES = ['node-llhttp', *(f'lib{name}-dev' for name in
             'uv1 ssl sodium secp256k1 jansson utf8proc cmark-gfm cmark-gfm-extensions expat1 tomlplusplus rust-blake3'.split())]
ENTER = 'mount --bind "$0/os-release" /etc/os-release && mount -t tmpfs none /run && exec "$@"'


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def control(name, version):
    return f'Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: none\nDescription: empty\n'


def publish(root, suite, packages):
    index = ''
    for name, version in packages.items():
        write(root / 'package/DEBIAN/control', control(name, version))
        deb = root / f'mirror/{name}_{version}.deb'
        subprocess.run(['dpkg-deb', '-Znone', '-b', root / 'package', deb], check=True, capture_output=True)
        index += (f'{control(name, version)}Filename: {deb.name}\nSize: {deb.stat().st_size}\n'
                  f'SHA256: {hashlib.sha256(deb.read_bytes()).hexdigest()}\n\n')
    write(root / f'mirror/dists/{suite}/main/binary-all/Packages', index)
    write(root / f'mirror/dists/{suite}/Release', f'Codename: {suite}\nArchitectures: all\nComponents: main\nSHA256:\n'
          f' {hashlib.sha256(index.encode()).hexdigest()} {len(index)} main/binary-all/Packages\n')


@contextlib.contextmanager
def system(name, codename, present):
    """Its mirror has libyaml, and a libraft that is too old."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        for part in ('etc/apt/sources.list.d etc/apt/preferences.d etc/apt/apt.conf.d var/lib/apt/lists/partial '
                     'var/cache/apt/archives/partial var/log/apt mirror tools').split():
            (root / part).mkdir(parents=True)
        shutil.copy(ROOT / 'tools/setup', root / 'tools')
        write(root / 'os-release', f'ID={name}\nVERSION_CODENAME={codename}\n')
        write(root / 'etc/apt/sources.list', f'deb file:{root}/mirror {codename} main\n')
        write(root / 'var/lib/dpkg/status', ''.join(control(p, 1) + 'Status: install ok installed\n\n' for p in present))
        write(root / 'apt.conf', f'''Dir "{root}"; Dir::State::status "{root}/var/lib/dpkg/status"; APT::Sandbox::User "root";
            Acquire::AllowInsecureRepositories "true"; APT::Get::AllowUnauthenticated "true"; DPkg::Use-Pty "false";
            DPkg::Options {{ "--root={root}"; "--log={root}/dpkg.log"; "--force-unsafe-io"; }};\n''')
        publish(root, codename, {'libyaml-dev': '0.2.5-1', 'libraft-dev': '0.15.0-1'})
        yield root


def setup(root, *groups, **env):
    return subprocess.run(['unshare', '-rmn', 'sh', '-c', ENTER, root, root / 'tools/setup', *groups], capture_output=True, text=True,
                          env=dict(PATH=f'{root}/bin:{os.environ["PATH"]}', APT_CONFIG=f'{root}/apt.conf',
                                   DPKG_ADMINDIR=f'{root}/var/lib/dpkg', **env))


def has(root, package):
    return f'Package: {package}\n' in (root / 'var/lib/dpkg/status').read_text()


def added(root):
    return list(root.glob('etc/apt/*.d/*'))


def ubuntu():
    """Ubuntu gets the packages that it has, and no other libraft or source; the next run is silent"""
    with system('ubuntu', 'noble', PRESENT[1:]) as root:
        publish(root, 'noble', {'libc6-dev': '1', 'libyaml-dev': '0.2.5-1', 'libraft-dev': '0.23.0-1'})
        p = setup(root)
        assert p.returncode == 0 and has(root, 'libyaml-dev') and not has(root, 'libraft-dev') and not added(root), p
        p = setup(root)
        assert (p.returncode, p.stdout, p.stderr) == (0, '', ''), p


def backports():
    """Debian 12 takes libraft from its backports, and keeps that source only if everything was installed"""
    with system('debian', 'bookworm', PRESENT + LIBRARIES) as root:
        publish(root, 'bookworm-backports', {'libraft-dev': '0.22.1-1~bpo12+1'})
        deb, = root.glob('mirror/libyaml*')
        deb.rename(root / 'aside')
        p = setup(root)
        assert p.returncode == 1 and 'adding bookworm-backports' in p.stdout and not added(root), p
        (root / 'aside').rename(deb)
        p = setup(root)
        assert p.returncode == 0 and has(root, 'libraft-dev') and len(added(root)) == 2, p


def no_backports():
    """if the mirror has no backports, libraft is left to the build"""
    with system('debian', 'bookworm', PRESENT + LIBRARIES) as root:
        p = setup(root)
        assert p.returncode == 0 and has(root, 'libyaml-dev') and not has(root, 'libraft-dev') and not added(root), p


def other_system():
    """on another system nothing is installed, and it is told what the tests use"""
    with system('alpine', 'none', []) as root:
        p = setup(root, 'test')
        assert p.returncode == 0 and 'libcmocka-dev' in p.stdout and not has(root, 'libcmocka-dev'), p


def old_rust():
    """a Rust that is too old is reported with the command for a newer one"""
    with system('alpine', 'none', []) as root:
        for version, status in ('1.99.0', 2), ('1.100.1', 0):
            write(root / 'bin/cargo', f'#!/bin/sh\necho cargo {version}\n')
            (root / 'bin/cargo').chmod(0o755)
            p = setup(root, 'rust')
            assert p.returncode == status and ('rustup toolchain install' in p.stderr) == bool(status), p


def old_node():
    """so is a Node.js that is too old"""
    with system('alpine', 'none', []) as root:
        for version, status in (25, 2), (26, 0):
            for name in 'node', 'npm':
                write(root / 'bin' / name, f'#!/bin/sh\necho {version}\n')
                (root / 'bin' / name).chmod(0o755)
            p = setup(root, 'npm')
            assert p.returncode == status and ('Node.js 26' in p.stderr) == bool(status), p


CASES = [ubuntu, backports, no_backports, other_system, old_rust, old_node]
if not shutil.which('apt-get') or subprocess.run(['unshare', '-rmn', 'true']).returncode != 0:
    skip_all(CASES, 'needs apt and user namespaces')
os.umask(0o022)
sys.exit(play(CASES) > 0)
