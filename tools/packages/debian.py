"""The Debian packages, for the release of Debian that builds them."""
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import libraries, notices
from .project import LICENSE, ROOT, SUMMARY, VERSION, files_below, run

DEVELOPMENT = ('libraft-dev (>= 0.22.1), libuv1-dev, libssl-dev, libsodium-dev, libsecp256k1-dev, '
               'libjansson-dev, libutf8proc-dev, libexpat1-dev, libyaml-dev, libcmark-gfm-dev, '
               'libcmark-gfm-extensions-dev, g++, pkg-config')
MISSING_SYMBOLS = 1  # the only warning of dpkg-shlibdeps that is wanted
SITE = 'usr/share/doc/coalition/html'


def split(stage: Path, runtime: Path, development: Path) -> None:
    """Copies each installed file into the tree of its package."""
    python = next(stage.rglob('coalition/_library.py')).parents[1]
    for path in files_below(stage):
        if python in path.parents:  # meson chose the folder of whichever Python it found
            target = runtime / 'usr/lib/python3/dist-packages' / path.relative_to(python)
        elif stage / 'usr/include' in path.parents or path.suffix in ('.a', '.pc'):
            target = development / path.relative_to(stage)
        else:
            target = runtime / path.relative_to(stage)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, target)


def dependencies(binaries: list[Path], work: Path) -> list[str]:
    """A compiler from elsewhere has its own libstdc++, but the package will load Debian's. So that must have every symbol."""
    (work / 'debian').mkdir()
    (work / 'debian/control').touch()  # dpkg-shlibdeps insists on it
    system = '/usr/lib/' + run('dpkg-architecture', '-qDEB_HOST_MULTIARCH')
    command: list[str | Path] = ['dpkg-shlibdeps', f'-l{system}', f'--warnings={MISSING_SYMBOLS}', '-O', *binaries]
    found = subprocess.run(command, cwd=work, capture_output=True, text=True, check=False)
    if found.returncode != 0 or found.stderr:
        sys.exit(f"{found.stderr}package: Debian's libraries do not suffice for this build; delete build-release, and set CC=clang-22 CXX=clang++-22")
    return found.stdout.strip().partition('=')[2].split(', ')


def archive(tree: Path, out: Path, texts: notices.Texts, **fields: str) -> Path:
    doc = tree / 'usr/share/doc' / tree.name
    doc.mkdir(parents=True, exist_ok=True)
    (doc / 'copyright').write_text(
        f'The text of the licence is in /usr/share/common-licenses/{LICENSE}.\n\n{notices.joined(texts)}', 'utf-8')
    architecture = run('dpkg', '--print-architecture')
    maintainer = '{} <{}>'.format(os.environ.get('DEBFULLNAME', 'coalition maintainers'),
                                  os.environ.get('DEBEMAIL', 'root@localhost'))
    fields = {'Package': tree.name, 'Architecture': architecture, 'Maintainer': maintainer,
              'Priority': 'optional', 'Installed-Size': run('du', '-sk', tree).split()[0], **fields}
    (tree / 'DEBIAN/control').write_text(''.join(f'{k}: {v}\n' for k, v in fields.items()), 'utf-8')
    (tree / 'DEBIAN/md5sums').write_text(''.join(
        f'{hashlib.md5(p.read_bytes()).hexdigest()}  {p.relative_to(tree)}\n'
        for p in files_below(tree / 'usr')))
    path = out / f'{tree.name}_{fields["Version"]}_{architecture}.deb'
    run('dpkg-deb', '--root-owner-group', '--build', tree, path)
    return path


def build(compiled: Path, stage: Path, out: Path) -> list[Path]:
    site_notices = stage / SITE / 'licenses.txt'  # tools/docs writes it last
    if not site_notices.exists():
        sys.exit(f'package: the manual is missing from {stage / SITE}; `make docs` says why')
    version = VERSION + run('sh', '-c', '. /etc/os-release; echo "-1+$ID${VERSION_ID:-}"')
    with tempfile.TemporaryDirectory() as folder:
        runtime, development = Path(folder, 'coalition'), Path(folder, 'libcoalition-dev')
        for tree in runtime, development:
            (tree / 'DEBIAN').mkdir(parents=True)
        split(stage, runtime, development)
        for script in 'postinst', 'prerm':
            run('install', '-m755', ROOT / 'system' / script, runtime / 'DEBIAN')
        run('gzip', '-9nr', runtime / 'usr/share/man')
        binaries = [*runtime.glob('usr/bin/*'), *runtime.glob('usr/libexec/*/*'), *runtime.rglob('libmosaik_ffi.so')]
        run('strip', *binaries)

        # libraft goes inside: Debian 12 has a safe version only in its backports.
        raft, texts = libraries.loaded_by(binaries[0], 'libraft'), notices.of_build(compiled)
        Path(folder, 'raft/DEBIAN').mkdir(parents=True)  # dpkg-shlibdeps warns of a file outside a package's tree
        copies = [Path(shutil.copy(library, Path(folder, 'raft'))) for library in raft]
        needs = [need for need in dependencies([*binaries, *copies], Path(folder))
                 if not need.startswith('libraft')]
        for library in raft:
            libraries.bundle(library, runtime / 'usr/lib/coalition', binaries, '/usr/lib/coalition')
        bundled = {**(notices.of_debian('libraft0') if raft else {}), f'the site in /{SITE}': [site_notices]}
        llhttp = '-lllhttp' in next(development.rglob('coalition.pc')).read_text()
        return [
            archive(runtime, out, texts | bundled, Version=version, Section='net',
                    Depends=', '.join([*needs, 'passwd']), Recommends='ca-certificates',
                    Suggests='python3 (>= 3.15)',
                    Description=f'{SUMMARY}\n The program, its systemd unit, the Python package and the Rust crate.'),
            archive(development, out, texts, Version=version,
                    Section='libdevel', Depends=f'coalition (= {version}), {DEVELOPMENT}' + ', libllhttp-dev' * llhttp,
                    Description=f'{SUMMARY} (development)\n Headers and static libraries.'),
        ]
