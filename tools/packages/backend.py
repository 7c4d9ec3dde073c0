"""The hooks that pip calls (PEP 517). They never install system packages."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from . import source, wheel
from .project import ROOT

LIBRARY = 'src/ffi/libmosaik_ffi.so'
ADVICE = ('coalition: the C library cannot be built here. On Debian, `make setup` in a checkout '
          'installs what it needs; docs/development/dependencies.md has the list for other systems. '
          'The wheel of `make package` needs none of it.')


def compile_library() -> Path:
    missing = [name for name in ('meson', 'ninja', 'pkg-config') if not shutil.which(name)]
    # pip's isolation would hide meson's own modules from meson.
    env = {k: v for k, v in os.environ.items() if k not in ('PYTHONPATH', 'PYTHONNOUSERSITE')}

    def step(*command: str, setup: str = 'no') -> None:
        if subprocess.run(command, cwd=ROOT, env=dict(env, SETUP=setup)).returncode != 0:
            sys.exit(ADVICE)

    if shutil.which('apt-get') and env.get('SETUP') != 'no':
        step('tools/setup', setup='check')
    if missing:
        sys.exit(f'missing: {" ".join(missing)}\n{ADVICE}')
    step('tools/blst', 'try')
    step('tools/build', 'build-release', '--buildtype=release', '-Dwerror=false', LIBRARY)
    return ROOT / 'build-release' / LIBRARY


def build_wheel(wheel_directory: str, config_settings: object = None,
                metadata_directory: object = None) -> str:
    return wheel.build(compile_library(), Path(wheel_directory), portable=False).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    return source.build(Path(sdist_directory)).name
