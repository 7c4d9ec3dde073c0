#!/usr/bin/env python3
"""tools/deps, in a tree of its own whose only pin is a small archive in a local folder. Speaks TAP."""
import hashlib
import io
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from tap import play

ROOT = Path(__file__).resolve().parents[2]
FILES = {'utf8proc.c': b'const char *where(void) { return __FILE__; }\n', 'utf8proc.h': b'const char *where(void);\n'}


def pack(path, files, top='top'):
    with tarfile.open(path, 'w:gz') as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(f'{top}/{name}')
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))


def deps(tree, *args, origins='upstream'):
    return subprocess.run([sys.executable, tree / 'tools/deps', *args], env=dict(os.environ, DEPS_FROM=origins),
                          capture_output=True, text=True, start_new_session=True)


def altered(tree):
    """a changed, added or renamed file is refused, and nothing is unpacked"""
    for files in ({**FILES, 'utf8proc.c': b''}, {**FILES, '../../escaped.c': b''},
                  {'utf8proc.h': FILES['utf8proc.h'], 'other.c': FILES['utf8proc.c']}):
        pack(tree / 'first.tgz', files)
        p = deps(tree, 'fetch', 'utf8proc')
        assert p.returncode == 1 and 'the checksum of the files is' in p.stderr and 'tools/deps add' in p.stderr, p
    assert 'the checksum' in deps(tree, 'add', 'utf8proc', tree / 'first.tgz').stderr
    assert not list(tree.rglob('*.[ch]'))


def next_origin(tree):
    """after an incomplete download the next origin is used, however it packed the files; then none is needed"""
    pack(tree / 'second.tgz', {**FILES, 'unused': b''}, top='package/vendor/library')
    (tree / 'first.tgz').write_bytes((tree / 'second.tgz').read_bytes()[:120])
    assert 'not in DEPS_FROM' in deps(tree, 'fetch', 'utf8proc', origins='').stderr
    p = deps(tree, 'fetch', 'utf8proc')
    assert p.returncode == 0 and {file.name: file.read_bytes() for file in Path(p.stdout.strip()).iterdir()} == FILES, p
    assert deps(tree, 'fetch', 'utf8proc', origins='').stdout == p.stdout


def stalled(tree):
    """a download that never ends is given up at the timeout, and the next attempt succeeds"""
    (tree / 'first.tgz').unlink(missing_ok=True)
    os.mkfifo(tree / 'first.tgz')
    p = deps(tree, 'fetch', '--timeout=1', 'utf8proc')
    (tree / 'first.tgz').unlink()
    assert p.returncode == 1 and 'did not finish in 1 s' in p.stderr, p
    pack(tree / 'first.tgz', FILES)
    assert deps(tree, 'fetch', '--timeout=60', 'utf8proc').returncode == 0


def compiled(tree):
    """a library is compiled once for each compiler, names no folder, and is not kept if a step failed"""
    pack(tree / 'first.tgz', FILES)
    assert deps(tree, 'build', 'utf8proc', '--ar', 'false').returncode == 1
    first, again, other = (deps(tree, 'build', 'utf8proc', '--cc', cc) for cc in ('cc', 'cc', 'cc -DOTHER'))
    assert 'compiling' in first.stderr and not again.stderr and other.returncode == 0, (first, again, other)
    assert first.stdout == again.stdout != other.stdout
    prefix = Path(first.stdout.strip())
    archive = (prefix / 'lib/libutf8proc.a').read_bytes()
    assert (prefix / 'include/utf8proc.h').exists() and b'where' in archive and bytes(tree) not in archive


def compared(tree):
    """a pin needs a review if Debian has a newer release, has patched this one, or has dropped the package"""
    sys.path.insert(0, str(tree / 'tools'))
    from pinned.debian import problem
    for pinned, versions, expected in (
            ('2.8.3', ['2.8.3-1~deb13u1', '2.9.0-1'], 'Debian has 2.9.0-1'),
            ('3.5.9', ['3.5.10-1~deb13u1', '3.5.9-1'], 'Debian has 3.5.10-1~deb13u1'),
            ('0.29.0.gfm.13', ['0.29.0.gfm.14-1'], 'Debian has 0.29.0.gfm.14-1'),
            ('1.0.18', ['1.0.18-1', '1.0.18-1+deb13u1'], 'Debian has patched it in 1.0.18-1+deb13u1'),
            ('3.5.7', ['3.5.7-1~deb13u2'], 'Debian has patched it in 3.5.7-1~deb13u2'),
            ('1', [], 'Debian no longer has this package'),
            ('3.5.10', ['3.5.7-1~deb13u2', '3.5.10-1~deb13u1'], None),
            ('1.0.22', ['1.0.18-1+deb13u1'], None),
            ('9.4.3', ['9.4.3+~cs12.11.9-2', '10:9.4.3-7'], None)):
        assert problem(pinned, versions) == expected, (pinned, versions)


with tempfile.TemporaryDirectory(prefix='two words') as folder:
    top = Path(folder)
    shutil.copytree(ROOT / 'tools/pinned', top / 'tools/pinned')
    shutil.copy(ROOT / 'tools/deps', top / 'tools')
    pin = hashlib.sha256(b''.join(hashlib.sha256(part).digest() for name in FILES for part in (name.encode(), FILES[name])))
    with open(top / 'tools/pinned/sources.py', 'a') as table:
        table.write(f"SOURCES = {{'utf8proc': Source('1', 'MIT', [], 'utf8proc.h', '.*[.]c', '{pin.hexdigest()}', "
                    f"[Upstream('{top.as_uri()}/first.tgz'), Upstream('{top.as_uri()}/second.tgz')])}}\n")
    sys.exit(play([altered, next_origin, stalled, compiled, compared], top,
                  between=lambda: shutil.rmtree(top / 'build-deps', ignore_errors=True)) > 0)
