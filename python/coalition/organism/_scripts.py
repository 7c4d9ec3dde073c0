"""Runs several authors' scripts in one process, as in `python3 a.py b.py COMMAND`.

Each script runs as `__main__`, as it would alone. Its call of main() runs the next script, and the last one's runs the command.
"""
from __future__ import annotations

import os
import runpy
import sys
from importlib.machinery import PathFinder
from typing import NoReturn


def is_next() -> bool:
    """Whether the command line continues with a script. No command's name ends like one."""
    return len(sys.argv) > 1 and sys.argv[1].endswith('.py')


def check_imports(scripts: list[str]) -> None:
    """A process has one module of each name, so one author's rules would silently call the other's code."""
    folders = sorted({os.path.dirname(os.path.realpath(script)) for script in scripts})
    if len(folders) < 2:
        return
    for name in [name for name in sys.modules if name != '__main__']:
        specs = [PathFinder.find_spec(name.rpartition('.')[2], [os.path.join(folder, *name.split('.')[:-1])]) for folder in folders]
        files = sorted({os.path.realpath(spec.origin) for spec in specs if spec and spec.origin})
        if len(files) > 1:
            _refuse(f'{files[0]} and {files[1]} are both the module {name}; rename one, or run the scripts on separate nodes')


def run_next(earlier: list[str]) -> NoReturn:
    script = os.path.abspath(sys.argv.pop(1))
    if not os.path.isfile(script):
        _refuse(f'cannot run {script}: there is no such file')
    check_imports([*earlier, script])
    sys.modules[f'__main_{len(earlier)}__'] = sys.modules['__main__']  # its source stays part of the digest
    sys.path.insert(0, os.path.dirname(os.path.realpath(script)))
    runpy.run_path(script, run_name='__main__')
    _refuse(f"{script} ended without running the command; call its organism's main() at its end")


def _refuse(text: str) -> NoReturn:
    print(text, file=sys.stderr)
    sys.exit(2)
