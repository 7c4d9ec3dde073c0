"""The npm package of this build. $CLIENT_MODULE names a folder in which tools/client-wasm has built its module already."""
import functools
import os
import subprocess
from pathlib import Path

from archive_bed import SCRATCH, must
from program import PROGRAM, ROOT
from stock import node_modules
from tap import Missing


@functools.cache
def packed():
    """Call it before HOME changes, because the compiler keeps its cache there."""
    module = os.environ.get('CLIENT_MODULE') or Path(PROGRAM).parents[2] / 'client'
    if 'CLIENT_MODULE' not in os.environ:
        built = subprocess.run([f'{ROOT}/tools/client-wasm', '--if-installed', module], capture_output=True, text=True)
        if built.returncode == 77:
            raise Missing(built.stdout.strip())
        assert built.returncode == 0, built
    modules = Path(SCRATCH.name, 'node_modules')
    modules.mkdir()
    (modules / 'ws').symlink_to(node_modules('web') / 'ws')
    must(f'{ROOT}/tools/pack-npm', module, SCRATCH.name)
    Path(SCRATCH.name, 'npm').rename(modules / 'coalition-client')
    return modules
