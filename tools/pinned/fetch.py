"""Gets pinned sources into build-deps/src. No file of an archive is written before the checksum matches."""
from __future__ import annotations

import hashlib
import http.client
import os
import re
import tarfile
import tempfile
import textwrap
import zipfile
import zlib
from pathlib import Path

from .common import CACHE, Failure, cached, say, write
from .origins import Upstream
from .sources import SOURCES, Source

KINDS = 'apt,cargo,pip,upstream'


def selection(source: Source, names: list[str]) -> dict[str, str]:
    """Maps the archive's names of the files that we use to their paths below the top folder."""
    tops = [name.removesuffix(source.marker) for name in names if f'/{name}'.endswith(f'/{source.marker}')]
    if not tops:
        raise Failure(f'the archive has no {source.marker}')
    top = min(tops, key=len)
    paths = {name: name.removeprefix(top) for name in names if name.startswith(top)}
    return {name: path for name, path in paths.items()
            if path in (source.marker, *source.notices) or re.fullmatch(source.files, path)}


def read(source: Source, archive: Path) -> dict[str, bytes]:
    try:
        if archive.suffix in ('.whl', '.zip'):
            with zipfile.ZipFile(archive) as zipped:
                return {path: zipped.read(name) for name, path in selection(source, zipped.namelist()).items()}
        with tarfile.open(archive) as tar:
            members = {member.name: member for member in tar if member.isfile()}
            return {path: file.read() for name, path in selection(source, list(members)).items()
                    if (file := tar.extractfile(members[name]))}
    except (tarfile.TarError, zipfile.BadZipFile, zlib.error, EOFError):
        raise Failure('the file is not an archive, or it is incomplete') from None


def checksum(files: dict[str, bytes]) -> str:
    total = hashlib.sha256()
    for path in sorted(files):
        total.update(hashlib.sha256(os.fsencode(path)).digest() + hashlib.sha256(files[path]).digest())
    return total.hexdigest()


def verified(source: Source, archive: Path) -> dict[str, bytes]:
    files = read(source, archive)
    if (found := checksum(files)) != source.sha256:
        raise Failure(f'the checksum of the files is {found}, not {source.sha256}')
    return files


def download_source(name: str, source: Source, advice: str) -> dict[str, bytes]:
    """advice: what to do with an archive that was downloaded by hand."""
    allowed = os.environ.get('DEPS_FROM', KINDS).replace(',', ' ').split()
    if unknown := set(allowed) - set(KINDS.split(',')):
        raise Failure(f'DEPS_FROM names {min(unknown)}; it takes any of {KINDS}')
    say(f'fetching {name} {source.version}')
    reasons = []
    for origin in source.origins:
        if origin.kind not in allowed:
            reasons.append(f'{origin.kind}: not in DEPS_FROM')
            continue
        try:
            with tempfile.TemporaryDirectory() as work:
                return verified(source, origin.download(source.version, Path(work)))
        except (Failure, OSError, http.client.HTTPException) as error:
            reasons.append(f'{origin.kind}: {error}')
    link = next((origin.url for origin in source.origins if isinstance(origin, Upstream)), 'it')
    raise Failure(f'cannot fetch {name} {source.version}\n' + textwrap.indent('\n'.join(reasons), '  ') +
                  f'\nDownload {link} elsewhere and {advice}')


def download(name: str) -> dict[str, bytes]:
    return download_source(name, SOURCES[name], f'run `tools/deps add {name} FILE`, '
                                                'or build from the source archive of a release, which includes it.')


def fetch(name: str, archive: Path | None = None) -> Path:
    """The folder of the sources. If it is missing, it is filled from the archive, or else from the origins."""
    source = SOURCES[name]

    def fill(folder: Path) -> None:
        for path, content in (verified(source, archive) if archive else download(name)).items():
            write(folder / path, content)

    return cached(CACHE / 'src' / f'{name}-{source.sha256[:16]}', fill)
