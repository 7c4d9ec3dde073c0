"""The systems that a release is built for."""
from __future__ import annotations

import platform
import sys
from pathlib import Path
from typing import NamedTuple

from .project import LIBRARY, ROOT


class Target(NamedTuple):
    triple: str  # zig's name, with the oldest version of glibc or macOS
    wheel: str   # the wheel's platform tag
    archive: str | None = None  # set if this target's program also goes into an archive and the npm package

    @property
    def name(self) -> str:
        return self.triple.partition('.')[0]

    @property
    def cpu(self) -> str:
        return self.triple.partition('-')[0]

    @property
    def libc(self) -> str:
        """musl, gnu or macos."""
        return self.name.rpartition('-')[2]

    @property
    def build(self) -> Path:
        return ROOT / 'build-dist' / self.name

    @property
    def library(self) -> Path:
        return Path(LIBRARY).with_suffix('.dylib' if self.libc == 'macos' else '.so')


# The static program runs on any Linux, but Python can only load a library that uses Python's own C library.
TARGETS = {target.name: target for target in (
    Target('x86_64-linux-musl', 'musllinux_1_2_x86_64', 'linux-x86_64'),
    Target('x86_64-linux-gnu.2.17', 'manylinux_2_17_x86_64'),
    Target('aarch64-linux-musl', 'musllinux_1_2_aarch64', 'linux-arm64'),
    Target('aarch64-linux-gnu.2.17', 'manylinux_2_17_aarch64'),
    Target('aarch64-macos.13.0', 'macosx_13_0_arm64', 'macos-arm64'),
)}


def of_this_machine() -> str:
    system = 'macos' if sys.platform == 'darwin' else 'linux-gnu' if platform.libc_ver()[0] == 'glibc' else 'linux-musl'
    return f'{platform.machine().replace("arm64", "aarch64")}-{system}'
