"""The source archive, which is also Python's source distribution."""
import gzip
import io
import sys
import tarfile
from pathlib import Path

from pinned import openssl
from pinned.common import Failure
from pinned.fetch import fetch
from pinned.sources import SOURCES

from . import notices
from .project import METADATA, ROOT, STEM, files_below, run

MODIFIED = 1_700_000_000  # for every file, so that two archives of one commit are identical


def tracked() -> list[str]:
    """Only files that git tracks, or that came in an archive: others may be somebody's keys."""
    if (ROOT / '.git').exists():
        names = run('git', 'ls-files', '-z', cwd=ROOT).split('\0')
    elif (ROOT / 'MANIFEST').exists():
        names = (ROOT / 'MANIFEST').read_text('utf-8').splitlines()
    else:
        sys.exit('package: the list of source files is unknown; run `git init && git add .` first')
    return [name for name in names if (ROOT / name).is_file()]


def bundled() -> list[str]:
    """The pinned sources, where a build looks for them. macOS has Perl and make, so it records its own recipe of OpenSSL."""
    try:
        folders = [fetch(name) for name in SOURCES]
        folders += [openssl.recorded(fetch('openssl'), target) for target in openssl.PLATFORMS if target.system == 'linux']
        files = [notices.require_gpl(), *(path for folder in folders for path in files_below(folder))]
    except Failure as error:
        sys.exit(f'package: {error}')
    return [str(path.relative_to(ROOT)) for path in files]


def build(out: Path) -> Path:
    names = tracked()
    entries = {name: (ROOT / name).read_bytes() for name in names + bundled()}
    entries.update({'PKG-INFO': METADATA.encode(), 'MANIFEST': '\n'.join([*names, '']).encode()})
    executable = {name for name in names if (ROOT / name).stat().st_mode & 0o100}
    path = out / f'{STEM}.tar.gz'
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode='w') as archive:
        for name, data in entries.items():
            entry = tarfile.TarInfo(f'{STEM}/{name}')
            entry.size, entry.mtime, entry.mode = len(data), MODIFIED, 0o755 if name in executable else 0o644
            archive.addfile(entry, io.BytesIO(data))
    with gzip.GzipFile(path, 'wb', compresslevel=6, mtime=0) as file:
        file.write(plain.getvalue())
    return path
