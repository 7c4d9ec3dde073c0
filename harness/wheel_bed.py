"""A wheel, installed by pip into a virtual environment: what an owner has after `pip install`.

    bin = wheel_bed.installed(folder)      # of the build under test; it compiles nothing
    subprocess.run(['coalition', '--version'], env=wheel_bed.environment(bin))
"""
import os
import re
import subprocess
import sys
from pathlib import Path

import program
from tap import Missing

# A program that uses the package under both of its names, and prints its own memory map.
USE = """import ssl, coalition, coalition.aio
with coalition.Agent():
    print(open('/proc/self/maps').read())
"""


def environment(bin):
    """An owner's: that folder first on PATH, and nothing that leads into the tree."""
    env = {k: v for k, v in os.environ.items() if k not in ('COALITION', 'MOSAIK_LIBRARY', 'PYTHONPATH', 'LD_LIBRARY_PATH')}
    return dict(env, PATH=f'{bin}:/usr/bin:/bin')


def pip_install(folder, what):
    """Installs a wheel, a source or a git URL into FOLDER/venv, without an index. Returns its bin folder."""
    bin = Path(folder, 'venv/bin').absolute()
    if subprocess.run([sys.executable, '-m', 'venv', bin.parent], capture_output=True).returncode != 0:
        raise Missing('python3-venv is not installed')
    subprocess.run([bin / 'python', '-m', 'pip', 'install', '--quiet', '--no-index', '--disable-pip-version-check', what],
                   env=dict(environment(bin), PATH=os.environ['PATH']), stdout=sys.stderr, check=True)
    return bin


def of_build(folder):
    """The wheel of the program under test and of the libmosaik_ffi.so of its build."""
    if re.search(rb'__[at]san_init', Path(program.PROGRAM).read_bytes()):
        raise Missing('a wheel holds no sanitizer')
    subprocess.run([sys.executable, '-B', Path(program.ROOT, 'tools/package'), '--wheel-of',
                    Path(program.PROGRAM).parents[2], folder], stdout=subprocess.DEVNULL, check=True)
    wheel, = Path(folder).glob('coalition_agents-*.whl')
    return wheel


def installed(folder):
    """The bin folder, with `coalition` and `python`, of an environment that has that wheel."""
    return pip_install(folder, of_build(folder))
