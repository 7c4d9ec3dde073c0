"""A module has no installed distributions. Many packages import this to look up their own version."""
from __future__ import annotations

from typing import NoReturn


class PackageNotFoundError(ModuleNotFoundError):
    pass


def distribution(distribution_name: str) -> NoReturn:
    raise PackageNotFoundError(f'a WebAssembly module has no metadata of {distribution_name}; use a constant instead')


files = metadata = requires = version = distribution
