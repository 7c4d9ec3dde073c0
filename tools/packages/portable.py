"""The build for old distributions: conda-forge's compiler, glibc and libraries, and libraft from source."""
from __future__ import annotations

import hashlib
import json
import os
import platform
import re
import shlex
import shutil
import sys
import tarfile
import tempfile
from pathlib import Path

from . import libraries, wheel
from .project import LIBRARY, PROGRAM, ROOT, compile_product, run

GLIBC = '2.17'
PACKAGES = [
    f'sysroot_linux-64={GLIBC}=h0157908_18', 'binutils_impl_linux-64=2.46.1=default_hfdba357_103',
    'gcc_impl_linux-64=12.4.0=h26ba24d_2', 'gxx_impl_linux-64=12.4.0=h3ff227c_2',
    'expat=2.8.5=hd2095e1_0', 'jansson=2.15.0=h280c20c_0', 'libsecp256k1=0.7.1=hb03c661_0',
    'libsodium=1.0.22=hebe6cf0_3', 'libutf8proc=2.11.3=hfe17d71_0', 'libuv=1.52.1=h280c20c_1',
    'openssl=3.5.9=h781a0a9_0', 'yaml=0.2.5=h280c20c_3', 'cmark-gfm=0.29.0.gfm.8=hcb278e6_0',
]
RAFT = '0.22.1'
RAFT_SHA256 = '7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a'
TRIPLE = 'x86_64-conda-linux-gnu'
NEWER = Path(__file__).with_name('glibc')


def obstacle() -> str | None:
    """Why this machine cannot make the portable build."""
    if platform.machine() != 'x86_64':
        return 'its toolchain is for x86-64'
    if not shutil.which('micromamba'):
        return 'micromamba is not on PATH'
    if not any(Path(share, 'llhttp/llhttp.c').exists() for share in ('/usr/local/src/node-llhttp', '/usr/share')):
        return 'the sources of llhttp are missing (the package node-llhttp)'
    return None


def fetch_raft(work: Path) -> Path:
    """The upstream archive of Debian's source package. apt gets lists of its own: the system's stay as they are."""
    origins = run('apt-cache', 'madison', 'libraft-dev')
    found = re.search(rf'\| +({re.escape(RAFT)}-\S+) \| (\S+) (\S+)/main ', origins)
    if not found:
        sys.exit(f'package: apt knows no libraft {RAFT}; run `apt-get update`, or set PORTABLE=no')
    version, mirror, suite = found.groups()
    (work / 'lists/partial').mkdir(parents=True)
    (work / 'sources.list').write_text(
        f'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirror} {suite} main\n')
    apt = ['apt-get', f'-oDir::Etc::sourcelist={work}/sources.list', '-oDir::Etc::sourceparts=-',
           f'-oDir::State::lists={work}/lists', f'-oDir::Cache={work}']
    run(*apt, 'update')
    run(*apt, 'source', '--tar-only', '--download-only', f'raft={version}', cwd=work)
    archive = work / f'raft_{RAFT}.orig.tar.gz'
    if hashlib.sha256(archive.read_bytes()).hexdigest() != RAFT_SHA256:
        sys.exit(f'package: the SHA-256 of {archive.name} is not {RAFT_SHA256}')
    with tarfile.open(archive) as sources:
        sources.extractall(work)
    return work / f'raft-{RAFT}'


class Toolchain:
    """A conda environment, and what is added to it."""

    def __init__(self, folder: Path) -> None:
        self.prefix = folder.resolve() / 'toolchain'
        self.lib = self.prefix / 'lib'
        self.sysroot = self.prefix / TRIPLE / 'sysroot'
        self.build = folder.resolve() / 'build'

    def tool(self, name: str) -> Path:
        return self.prefix / 'bin' / f'{TRIPLE}-{name}'

    def install(self) -> None:
        """Does nothing when the same recipe of the same checkout made it."""
        stamp = self.prefix / 'recipe'
        recipe = os.fsencode(ROOT) + Path(__file__).read_bytes() + (NEWER / 'newer.c').read_bytes()
        if stamp.exists() and stamp.read_bytes() == recipe:
            return
        print(f'package: installing a toolchain for glibc {GLIBC} into {self.prefix}', flush=True)
        for folder in self.prefix, self.build:
            shutil.rmtree(folder, ignore_errors=True)
        run('micromamba', 'create', '-y', '-p', self.prefix, '--override-channels', '-c', 'conda-forge', *PACKAGES)
        self.keep_notices()
        (self.prefix / 'include/toml++').symlink_to('/usr/include/toml++')  # headers alone
        with tempfile.TemporaryDirectory() as work:
            self.add_raft(fetch_raft(Path(work)))
        self.add_archive('newer', [NEWER / 'newer.c'], '-fvisibility=hidden')
        stamp.write_bytes(recipe)

    def keep_notices(self) -> None:
        """The licences are in micromamba's cache alone, which may be cleaned before the next build."""
        for record in (self.prefix / 'conda-meta').glob('*.json'):
            package = json.loads(record.read_text('utf-8'))
            licences = Path(package['extracted_package_dir'], 'info/licenses')
            if licences.exists():
                shutil.copytree(licences, self.prefix / 'notices' / package['name'])

    def add_archive(self, name: str, sources: list[Path], *options: str) -> None:
        with tempfile.TemporaryDirectory() as folder:
            run(self.tool('gcc'), '-c', '-O2', '-fPIC', '-D_GNU_SOURCE', '-fstack-protector-strong', *options,
                *sources, cwd=Path(folder))
            run(self.tool('ar'), 'rcs', self.lib / f'lib{name}.a', *sorted(Path(folder).iterdir()))

    def add_raft(self, tree: Path) -> None:
        """The core alone, without assertions as in Debian: src/consensus is tested with that."""
        header = (tree / 'include/raft.h.in').read_text('utf-8').replace('@enable_v0@', '')
        for folder in tree, self.prefix:
            (folder / 'include/raft.h').write_text(header, 'utf-8')
        core = [path for path in (tree / 'src').glob('*.c') if not path.name.startswith(('uv', 'fixture', 'syscall'))]
        self.add_archive('raft', core, '-DNDEBUG', '-fvisibility=hidden', f'-ffile-prefix-map={tree}=raft')
        (self.lib / 'pkgconfig/raft.pc').write_text(
            f'Name: raft\nDescription: Raft\nVersion: {RAFT}\nLibs: -L{self.lib} -lraft\n')
        (self.prefix / 'notices/raft').mkdir()
        shutil.copy(tree / 'LICENSE', self.prefix / 'notices/raft')

    def compile(self, jobs: list[str]) -> None:
        cache = 'ccache ' if shutil.which('ccache') else ''
        include = ['-isystem', str(self.prefix / 'include'), '-fstack-protector-strong']
        # Old systems have no libstdc++ for C++17.
        link = [f'-L{self.lib}', '-static-libstdc++', '-static-libgcc', '-Wl,-z,relro,-z,now,--build-id',
                '-Wl,--whole-archive,-lnewer,--no-whole-archive', '-lrt', '-ldl']
        env = {k: v for k, v in os.environ.items() if k not in ('PKG_CONFIG_PATH', 'CC_LD', 'CXX_LD', 'CPPFLAGS')}
        env.update(CC=cache + shlex.quote(str(self.tool('gcc'))), CXX=cache + shlex.quote(str(self.tool('g++'))),
                   AR=str(self.tool('ar')), PKG_CONFIG_LIBDIR=str(self.lib / 'pkgconfig'),
                   CFLAGS=shlex.join([*include, '-isystem', str(NEWER), '-include', str(NEWER / 'newer.h'),
                                      '-Werror=implicit-function-declaration']),
                   CXXFLAGS=shlex.join(include), LDFLAGS=shlex.join(link))
        if not compile_product(self.build, env, *jobs, '-Dwerror=false', '-Db_pie=true'):
            sys.exit(f'package: the build for glibc {GLIBC} failed. Functions and constants that are newer belong in '
                     f'{NEWER.relative_to(ROOT)}; PORTABLE=no builds for this machine instead')

    def foreign(self) -> libraries.Foreign:
        """What the program and the library hold and load of this toolchain."""
        loaded = libraries.loaded_by(self.build / PROGRAM, self.build / LIBRARY)
        if strays := [str(path) for path in loaded.values() if self.lib not in path.resolve().parents]:
            sys.exit(f'package: these are not of the toolchain; unset LD_LIBRARY_PATH: {" ".join(strays)}')
        owners = {'raft'}
        for record in (self.prefix / 'conda-meta').glob('*.json'):
            package = json.loads(record.read_text('utf-8'))
            if any(f'lib/{name}' in package['files'] for name in loaded):
                owners.add(package['name'])
        notices = libraries.compiled_in()
        notices.update({name: sorted((self.prefix / 'notices' / name).iterdir()) for name in sorted(owners)})
        notices['libstdc++ and libgcc'] = [self.prefix / 'share/licenses/libstdc++/RUNTIME.LIBRARY.EXCEPTION']
        return libraries.Foreign(loaded, notices, self.prefix)


def build(folder: Path, out: Path, jobs: list[str]) -> Path:
    toolchain = Toolchain(folder)
    toolchain.install()
    toolchain.compile(jobs)
    return wheel.build(toolchain.build, out, toolchain.foreign(), GLIBC)
