"""Meson and Ninja in build-deps/bin, where the system has none that is new enough."""
from __future__ import annotations

import os
import re
import shlex

from .common import CACHE, Failure, run, say, write
from .fetch import fetch

BIN = CACHE / 'bin'
LAUNCHER = """#!/usr/bin/env python3
import pathlib, sys
sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / 'src/{}'))
from mesonbuild.mesonmain import main
sys.exit(main())
"""


def version_of(program: str) -> list[int]:
    try:
        printed = run(program, '--version', env=dict(os.environ, PATH=f'{BIN}:{os.environ["PATH"]}'))
    except Failure:
        return []
    return [int(number) for number in re.findall(r'\d+', printed)]


def provide() -> None:
    if version_of('meson') < [1, 4]:  # the first that knows C23
        write(BIN / 'meson', LAUNCHER.format(fetch('meson').name).encode())
        (BIN / 'meson').chmod(0o755)
    if version_of('ninja') < [1, 9]:
        files = [path for path in sorted(fetch('ninja').glob('src/*.cc')) if not re.search('win32|browse', path.name)]
        say('compiling ninja')
        BIN.mkdir(exist_ok=True)
        run(*shlex.split(os.environ.get('CXX_FOR_BUILD') or os.environ.get('CXX') or 'c++'), '-std=c++14', '-w', '-DNDEBUG',
            *files, '-o', BIN / 'ninja')
