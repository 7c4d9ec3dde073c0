"""A script that lets `check organism` use the other versions of Python on this machine.

    _versions.py list [VERSION | PATH]...       prints them as JSON, one for each minor version
    _versions.py run (SCRIPT | -c CODE) ARG...  runs an organism under a Python that may lack this package
"""
from __future__ import annotations

import glob
import importlib.util
import json
import os
import platform
import re
import runpy
import subprocess
import sys
from typing import Any, Iterator, NamedTuple, Optional

_SCRIPT = 'COALITION_PYTHON_VERSIONS'  # also in programs/coalition/determinism/pythons.c
_PATHS = 'COALITION_PYTHON_PATHS'
_OLDEST = 3, 15
_PROBE_S = 20
_PROBE = '''import sys
try:
    import ctypes
except ImportError:
    ctypes = None
print(sys.implementation.name, "%d.%d.%d" % sys.version_info[:3], ctypes is not None)'''


class _Python(NamedTuple):
    implementation: str
    number: tuple[int, ...]
    path: str
    reason: str = ''  # why it cannot run an organism

    @property
    def version(self) -> str:
        return '.'.join(map(str, self.number)) + ('' if self.implementation == 'cpython' else f' ({self.implementation})')

    @property
    def minor(self) -> tuple[str, tuple[int, ...]]:
        return self.implementation, self.number[:2]


def announce(library: str) -> None:
    """Tells `check organism` of this script, and the script of what this interpreter has found."""
    folders = [folder for folder in sys.path if not os.path.isfile(os.path.join(folder, 'os.py')) and
               os.path.basename(folder) != 'lib-dynload' and os.path.isdir(folder)]
    os.environ[_SCRIPT] = os.path.abspath(__file__)
    os.environ[_PATHS] = json.dumps([os.path.abspath(library) if os.sep in library else library, *(os.path.abspath(folder) for folder in folders)])


def _prefixes() -> Iterator[str]:
    """Patterns of the folders in which version managers install."""
    def setting(name: str, default: str) -> str:
        return glob.escape(os.environ.get(name) or os.path.expanduser(default))
    data = setting('XDG_DATA_HOME', '~/.local/share')
    yield setting('PYENV_ROOT', '~/.pyenv') + '/versions/*'
    yield (setting('UV_PYTHON_INSTALL_DIR', '') or f'{data}/uv/python') + '/*'
    yield setting('ASDF_DATA_DIR', '~/.asdf') + '/installs/python/*'
    yield (setting('MISE_DATA_DIR', '') or f'{data}/mise') + '/installs/python/*'
    for root in (setting('CONDA_PREFIX', '~/.conda'), setting('MAMBA_ROOT_PREFIX', '~/micromamba'), f'{data}/mamba',
                 *(setting('', f'~/{name}') for name in ('miniconda3', 'anaconda3', 'miniforge3', 'mambaforge'))):
        yield from (root, f'{root}/envs/*')
    try:
        with open(os.path.expanduser('~/.conda/environments.txt'), errors='replace') as known:
            yield from (glob.escape(line) for line in known.read().splitlines())
    except OSError:
        pass
    yield from ('/opt/homebrew/opt/python@3*', '/usr/local/opt/python@3*', '/Library/Frameworks/Python.framework/Versions/3*')


def _installed() -> list[str]:
    """Relative folders are left out, so that nothing runs only because it is in the current one."""
    folders = [glob.escape(folder) for folder in os.get_exec_path()] + [f'{prefix}/bin' for prefix in _prefixes()]
    paths = {os.path.realpath(sys.executable): ''}
    for folder in (folder for folder in folders if os.path.isabs(folder)):
        for path in sorted(glob.glob(f'{folder}/py*3*')):
            # A version manager's shims only lead to the folders above.
            if re.fullmatch(r'(python|pypy)3(\.\d+)?', os.path.basename(path)) and '/shims/' not in path:
                paths.setdefault(os.path.realpath(path), path)
    return [path for path in paths.values() if path]


def _probe(path: str) -> Optional[_Python]:
    try:
        ran = subprocess.run([path, '-I', '-S', '-c', _PROBE], capture_output=True, text=True, timeout=_PROBE_S, check=True)
        implementation, version, has_ctypes = ran.stdout.split()
        number = tuple(map(int, version.split('.')))
    except (OSError, ValueError, subprocess.SubprocessError):
        return None
    reason = ('the package needs %d.%d or later' % _OLDEST if number < _OLDEST else
              '' if has_ctypes == 'True' else f'{path} lacks ctypes')
    return _Python(implementation, number, path, reason)


def _entry(python: _Python) -> dict[str, Any]:
    return {'version': python.version, 'path': python.path, 'reason': python.reason}


def _list(choices: list[str]) -> list[dict[str, Any]]:
    own = _Python(sys.implementation.name, tuple(map(int, re.findall(r'\d+', platform.python_version())[:3])), sys.executable)
    numbers = [choice for choice in choices if re.fullmatch(r'\d+\.\d+(\.\d+)?', choice)]
    others = [python for path in (_installed() if numbers or not choices else ()) if (python := _probe(path))]
    known = [own, *sorted(others, key=lambda python: (not python.reason, python.number), reverse=True)]
    entries = [{'version': own.version, 'own': True}]
    if not choices:
        best = {python.minor: python for python in reversed(known)}
        return entries + [_entry(python) for _, python in sorted(best.items()) if python is not own]
    for choice in choices:
        python = (next((python for python in known if f'{python.version}.'.startswith(f'{choice}.')), None)
                  if choice in numbers else _probe(choice))
        if python is None:
            entries.append({'version': choice, 'reason': 'no such Python was found; install it, or give its path'})
        elif python is not own:
            entries.append(_entry(python))
    return entries


def _run(words: list[str]) -> None:
    """The first interpreter's packages come last, so that this one's own builds of them are preferred."""
    library, *folders = json.loads(os.environ[_PATHS])
    os.environ['MOSAIK_LIBRARY'] = library
    sys.path[:0] = [] if words[0] == '-c' else [os.path.dirname(words[0])]
    sys.path += folders
    spec = importlib.util.spec_from_file_location('coalition', os.path.join(os.path.dirname(os.path.dirname(__file__)), '__init__.py'))
    assert spec is not None and spec.loader is not None
    sys.modules['coalition'] = package = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(package)
    if words[0] == '-c':
        sys.argv = ['-c', *words[2:]]
        exec(words[1], {'__name__': '__main__'})
    else:
        sys.argv = words
        runpy.run_path(words[0], run_name='__main__')


if __name__ == '__main__':
    sys.path[:] = [folder for folder in sys.path if os.path.realpath(folder) != os.path.dirname(os.path.realpath(__file__))]
    if sys.argv[1] == 'list':
        print(json.dumps(_list(sys.argv[2:])))
    else:
        _run(sys.argv[2:])
