"""Compares the pins with Debian's source packages, whose updates show when a library had a security fix."""
from __future__ import annotations

import re

from .common import Failure
from .origins import Apt, source_versions
from .sources import SOURCES

STABLE = 'trixie', 'trixie-security'
# Pins that are fetched elsewhere, but should follow a package of Debian's.
FOLLOWED = {'llhttp': [Apt('llhttp', 'forky')], 'openssl': [Apt('openssl', 'experimental')]}
# A stable update with patches of Debian's. `~deb13u1` is only a new upstream release, rebuilt for stable.
PATCHED = r'\+deb\d+u\d+$|~deb\d+u(?!1$)\d+$'


def numbers(version: str) -> list[int]:
    """The upstream part of a version: [3, 4, 0] for 1:3.4.0+ds-0.2."""
    return [int(number) for number in re.findall(r'\d+', re.split('[-+~]', version.rpartition(':')[2])[0])]


def problem(pinned: str, versions: list[str]) -> str | None:
    """Why a pin needs a review, given the versions that Debian has."""
    if not versions:
        return 'Debian no longer has this package'
    newest = max(versions, key=numbers)
    if numbers(newest) > numbers(pinned):
        return f'Debian has {newest}'
    return next((f'Debian has patched it in {version}' for version in versions
                 if numbers(version) == numbers(pinned) and re.search(PATCHED, version)), None)


def check() -> None:
    """Each pin is compared with Debian stable, and with any other suite that it comes from."""
    packages: dict[str, str] = {}
    wanted: dict[str, set[str]] = {}
    for name, source in SOURCES.items():
        for origin in *source.origins, *FOLLOWED.get(name, []):
            if isinstance(origin, Apt):
                packages[name] = origin.package
                for suite in *STABLE, origin.suite:
                    wanted.setdefault(suite, set()).add(origin.package)
    listed = [pair for suite in wanted for pair in source_versions(suite, sorted(wanted[suite]))]
    outdated = []
    for name, source in SOURCES.items():
        verdict = 'not compared'
        if name in packages:
            found = problem(source.version, [version for package, version in listed if package == packages[name]])
            verdict = found or 'ok'
            if found:
                outdated.append(name)
        print(f'{name:14}{source.version:15}{verdict}', flush=True)
    if outdated:
        raise Failure(f"read Debian's changelog of {', '.join(outdated)}, and update the pins as "
                      'docs/development/dependencies.md describes')
