"""The pinned cross compiler, zig, installed from PyPI below build-deps on first use."""
from __future__ import annotations

import fcntl
import os
import shutil
import sys
from pathlib import Path

from .project import ROOT, run

PINS = Path(__file__).with_name('toolchain.txt')
DEPS = (ROOT / 'build-deps').resolve()


def is_installed() -> bool:
    stamp = DEPS / 'toolchain' / PINS.name
    return stamp.exists() and stamp.read_bytes() == PINS.read_bytes()


def installed() -> Path:
    folder = DEPS / 'toolchain'
    stamp = folder / PINS.name
    DEPS.mkdir(exist_ok=True)
    with open(DEPS / 'toolchain.lock', 'wb') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not is_installed():
            print(f'package: installing zig into {folder}', file=sys.stderr, flush=True)
            shutil.rmtree(folder, ignore_errors=True)
            run(sys.executable, '-m', 'pip', 'install', '--no-deps', '--no-compile', '--only-binary=:all:',
                '--require-hashes', '--requirement', PINS, '--target', folder)
            shutil.copy(PINS, stamp)
    return folder


def zig() -> list[str]:
    """The command. zig compiles each target's C and C++ library once, which takes minutes, so its cache is kept."""
    cache = os.environ.get('ZIG_GLOBAL_CACHE_DIR') or DEPS / 'zig-cache'
    return ['env', f'ZIG_GLOBAL_CACHE_DIR={cache}', f'ZIG_LOCAL_CACHE_DIR={cache}', str(installed() / 'ziglang/zig')]
