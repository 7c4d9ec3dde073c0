"""What all packages say about the project, and how their builders run commands."""
from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

from pinned.sources import SOURCES

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = 'programs/coalition/coalition'  # both in a build folder
LIBRARY = 'src/ffi/libmosaik_ffi' + ('.dylib' if sys.platform == 'darwin' else '.so')


def declared(key: str) -> str:
    """An argument of project() in meson.build."""
    return str(re.findall(rf"\b{key}: '(.*?)'", (ROOT / 'meson.build').read_text('utf-8'))[0])


VERSION = declared('version')
NAME = 'coalition-agents'  # `coalition` is another project on PyPI
STEM = f'{NAME.replace("-", "_")}-{VERSION}'
LICENSE = declared('license')
# With those of the libraries that a package may include.
LICENSES = ' AND '.join(dict.fromkeys([LICENSE, 'Apache-2.0 WITH LLVM-exception', *(
    f'({term})' if ' OR ' in term else term for source in SOURCES.values() for term in source.licence.split(' AND '))]))
WASMTIME = '48.*'  # the line that lib/wasm/engine_version.h recommends
SUMMARY = 'replicated services for owners who need not trust each other'
METADATA = f"""Metadata-Version: 2.2
Name: {NAME}
Version: {VERSION}
Summary: {SUMMARY}
License: {LICENSES}
Requires-Python: >=3.15
Provides-Extra: wasm
Requires-Dist: wasmtime=={WASMTIME}; extra == "wasm"
"""


def npm_repository() -> dict[str, dict[str, str]]:
    """For package.json. npm accepts a package from a workflow only if it names that workflow's repository."""
    name = os.environ.get('GITHUB_REPOSITORY')
    return {'repository': {'type': 'git', 'url': f'git+https://github.com/{name}.git'}} if name else {}


def run(*command: str | Path, cwd: Path | None = None) -> str:
    """The output of a command. If it fails, the build ends with its message."""
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f'{done.stderr}package: failed: {" ".join(map(str, command))}')
    return done.stdout.strip()


def files_below(folder: Path) -> list[Path]:
    return sorted(p for p in folder.rglob('*') if p.is_file() and '__pycache__' not in p.parts)
