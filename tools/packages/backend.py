"""The hooks that pip calls (PEP 517). They install system packages only as root on Debian."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from . import source, wheel
from .project import ROOT, compile_product

TOOLS = ('meson', 'ninja', 'pkg-config', 'cc', 'c++', 'strip')
MODULES = ('raft >= 0.22.1', 'libuv', 'openssl >= 3.0', 'libsodium', 'libsecp256k1 >= 0.2.0', 'jansson', 'expat',
           'libutf8proc', 'yaml-0.1', 'libcmark-gfm')
ADVICE = ('coalition cannot be compiled here. On Debian 12 or 13, `make setup` in a clone installs what it needs '
          '(it asks for root once); docs/development/dependencies.md has the list for other systems. '
          'The wheel of `make wheel` needs none of it.')


def on_debian() -> bool:
    release = Path('/etc/os-release')
    return bool(shutil.which('apt-get')) and release.exists() and 'ID=debian' in release.read_text('utf-8').split()


def missing() -> list[str]:
    names = [name for name in TOOLS if not shutil.which(name)]
    return names + [module for module in MODULES
                    if 'pkg-config' in names or subprocess.run(['pkg-config', '--exists', module]).returncode != 0]


def compiled() -> Path:
    # pip's isolation would hide meson's own modules from meson.
    env = {k: v for k, v in os.environ.items() if k not in ('PYTHONPATH', 'PYTHONNOUSERSITE')}

    def step(*command: str, setup: str) -> None:
        if subprocess.run(command, cwd=ROOT, env=dict(env, SETUP=setup)).returncode != 0:
            sys.exit(ADVICE)

    if on_debian():  # never through sudo: pip hides what a build does
        step('tools/setup', setup=env.get('SETUP') or ('yes' if os.geteuid() == 0 else 'check'))
    if names := missing():
        sys.exit(f'missing: {", ".join(names)}\n{ADVICE}')
    if not compile_product(ROOT / 'build-release', env, '-Dwerror=false'):
        sys.exit(ADVICE)
    return ROOT / 'build-release'


def build_wheel(wheel_directory: str, config_settings: object = None,
                metadata_directory: object = None) -> str:
    """For this machine, whose libraries it loads."""
    return wheel.native(compiled(), Path(wheel_directory)).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    return source.build(Path(sdist_directory)).name
