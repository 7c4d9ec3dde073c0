"""Where an archive can come from. A registry is asked through its own client, with the user's mirror and proxy."""
from __future__ import annotations

import contextlib
import fcntl
import importlib.util
import os
import re
import shutil
import sys
import tempfile
import urllib.request
from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .common import CACHE, Failure, run

KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'


class Origin(ABC):
    kind: str  # its name in DEPS_FROM

    @abstractmethod
    def download(self, version: str, work: Path) -> Path:
        """Puts the archive into the empty folder."""


def only_file(folder: Path, pattern: str) -> Path:
    found = list(folder.glob(pattern))
    if len(found) != 1:
        raise Failure(f'expected one file {pattern}, and got {len(found)}')
    return found[0]


def debian_mirror(suite: str) -> str:
    targets = run('apt-get', 'indextargets', '--no-release-info', '--format', '$(RELEASE) $(COMPONENT) $(REPO_URI)')
    # Other vendors name their suites after Debian's too, but have none for updates.
    for suffix in ['-security'] if suite.endswith('-security') else ['-updates', '']:
        if found := re.search(rf'(?m)^(?:bookworm|trixie|forky|sid|testing|\w*stable){suffix} main (\S+)', targets):
            return found[1]
    raise Failure(f'apt has no Debian mirror for {suite}')


@contextlib.contextmanager
def apt_options(suite: str, work: Path) -> Iterator[list[str]]:
    """Updates and locks package lists of our own, with which apt needs no root."""
    if not Path(KEYRING).exists():
        raise Failure('this system is not Debian')
    state = CACHE / 'apt' / suite
    (state / 'lists/partial').mkdir(parents=True, exist_ok=True)
    (work / 'sources.list').write_text(f'deb-src [signed-by={KEYRING}] {debian_mirror(suite)} {suite} main\n')
    (work / 'apt.conf').write_text('#clear APT::Update;\n')  # the system's hooks are for the system's lists
    options = [f'-c{work}/apt.conf', f'-oDir::Etc::sourcelist={work}/sources.list', '-oDir::Etc::sourceparts=-',
               f'-oDir::State::lists={state}/lists', f'-oDir::Cache={state}']
    with open(state / 'lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        run('apt-get', *options, 'update', '--error-on=any')
        yield options


def source_versions(suite: str, packages: list[str]) -> list[tuple[str, str]]:
    """The name and version of each of these source packages that the suite has."""
    with tempfile.TemporaryDirectory() as work, apt_options(suite, Path(work)) as options:
        listed = run('apt-cache', *options, 'showsrc', '--only-source', *packages)
    return re.findall(r'(?ms)^Package: (\S+).*?^Version: (\S+)', listed)


@dataclass
class Apt(Origin):
    """The upstream archive of a Debian source package."""
    kind = 'apt'
    package: str
    suite: str = 'trixie'

    def download(self, version: str, work: Path) -> Path:
        with apt_options(self.suite, work) as options:
            listed = run('apt-cache', *options, 'showsrc', '--only-source', self.package)
            found = re.search(rf'(?m)^Version: ({re.escape(version)}[-+]\S+)', listed)
            if not found:
                raise Failure(f'{self.suite} no longer has this version')
            run('apt-get', *options, 'source', '--only-source', '--download-only', '--tar-only',
                f'{self.package}={found[1]}', cwd=work)
        return only_file(work, '*.orig.tar.?z')


@dataclass
class Cargo(Origin):
    kind = 'cargo'
    crate: str
    release: str

    def download(self, version: str, work: Path) -> Path:
        run('cargo', 'info', f'{self.crate}@{self.release}', cwd=work)  # which downloads it
        home = Path(os.environ.get('CARGO_HOME') or Path.home() / '.cargo')
        for archive in home.glob(f'registry/cache/*/{self.crate}-{self.release}.crate'):
            return archive
        raise Failure(f'cargo left no archive in {home}')


@dataclass
class Pip(Origin):
    """pip runs the setup script of a source archive, so it must first verify the whole archive."""
    kind = 'pip'
    package: str
    sha256: str
    wheel: bool = False

    def download(self, version: str, work: Path) -> Path:
        python = Path(sys.executable)
        if not importlib.util.find_spec('pip'):
            run(python, '-m', 'venv', work / 'venv')
            python = work / 'venv/bin/python'
        (work / 'pin.txt').write_text(f'{self.package} --hash=sha256:{self.sha256}\n')
        run(python, '-m', 'pip', 'download', '--no-deps', '--retries=1', '--disable-pip-version-check', '--use-pep517',
            '--only-binary' if self.wheel else '--no-binary', self.package.partition('=')[0],
            '-r', 'pin.txt', '-d', 'out', cwd=work)
        return only_file(work, 'out/*')


@dataclass
class Upstream(Origin):
    """The maintainers' own release, which needs no client."""
    kind = 'upstream'
    url: str

    def download(self, version: str, work: Path) -> Path:
        with urllib.request.urlopen(self.url, timeout=60) as response, open(work / 'archive', 'wb') as file:
            shutil.copyfileobj(response, file)
        return work / 'archive'
