"""Runs organisms as a native program. A WebAssembly module has its own version of this file."""
from __future__ import annotations

import atexit
import ctypes
import io
import json
import os
import signal
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, NoReturn

from .._library import library
from . import _code, _marks, _scripts, _versions
from ._definition import Definition
from ._native import native
from ._service import Service

if TYPE_CHECKING:
    from ._base import Organism

_CHOSEN = 'COALITION_PROGRAM_CHOSEN'  # set if `coalition` started this script to run a command
_SWITCH_INTERVAL_S = 0.0002  # how long each rule may wait for the GIL while the driver computes


class _Script(NamedTuple):
    """What one call of main() adds to the program."""
    path: str
    command: list[str]
    organisms: tuple[type[Organism], ...]
    services: list[Service]
    folders: set[Path]


_loaded: list[_Script] = []


def _report_missing_main(advice: str) -> None:
    """Without this, a command such as `check organism` would do nothing and report success."""
    if not hasattr(sys, 'last_value'):  # an uncaught exception has been reported already
        sys.stdout.flush()
        print(f'{sys.argv[0]} ended without running the command; {advice}', file=sys.stderr, flush=True)
        os._exit(2)


if _CHOSEN in os.environ:  # those that define() registers run first
    atexit.register(_report_missing_main, 'define a subclass of coalition.organism.Organism, and call its main()')


def _own_command() -> list[str]:
    """The words that start this program again, from any working directory."""
    script = getattr(sys.modules['__main__'], '__file__', '')
    spec = sys.modules['__main__'].__spec__
    if not os.path.isfile(script):
        sys.exit('an organism must be in a file, since each of its members runs that file')
    script = os.path.abspath(script)
    if spec is None or not spec.parent:
        return [sys.executable, script]
    root = script.rsplit(os.sep, spec.name.count('.') + 1)[0]  # python3 -m package.module
    return [sys.executable, '-c', f'import runpy, sys; sys.path[0:sys.path[0] == ""] = [{root!r}]; '
                                  f'runpy.run_module({spec.name!r}, run_name="__main__", alter_sys=True)']


def _argv(words: list[str]) -> Any:
    buffers = [ctypes.create_string_buffer(os.fsencode(word)) for word in words]
    return (ctypes.c_char_p * (len(words) + 1))(*[ctypes.cast(buffer, ctypes.c_char_p) for buffer in buffers])


def define(definition: Definition) -> None:
    """Called for each subclass of Organism."""
    Service(definition).close()  # the library's own checks
    cls = definition.cls
    if _CHOSEN in os.environ:
        atexit.register(_report_missing_main, f'call {cls.__name__}.main() at its end' if cls.__module__ == '__main__' else
                        f'name the file that calls {cls.__name__}.main() instead')


def main(*organisms: type[Organism]) -> NoReturn:
    atexit.unregister(_report_missing_main)
    if _CHOSEN in os.environ:  # leave it to the library alone, so that scripts which a driver starts do not inherit it
        os.putenv(_CHOSEN, os.environ.pop(_CHOSEN))
    if sys.flags.optimize:
        sys.exit('run an organism without -O and PYTHONOPTIMIZE: members that skip assert statements would diverge')
    _loaded.append(_Script(os.path.abspath(getattr(sys.modules['__main__'], '__file__', '')), _own_command(), organisms,
                           [Service(organism._definition, in_node=True) for organism in organisms], _code.folders_of(organisms)))
    paths = [script.path for script in _loaded]
    if _scripts.is_next():
        _scripts.run_next(paths)
    _scripts.check_imports(paths)
    _run_command([*_loaded[0].command, *paths[1:]])


def _run_command(own_command: list[str]) -> NoReturn:
    organisms = [organism for script in _loaded for organism in script.organisms]
    services = [service for script in _loaded for service in script.services]
    handles = (ctypes.c_void_p * (len(services) + 1))(*[service.handle for service in services])
    if sys.argv[1:] == ['--list-source']:  # for `coalition upgrade`
        print(json.dumps(_code.own_files(Path(_loaded[0].path).resolve())))
        sys.exit(0)
    argv, command = _argv(sys.argv), _argv(own_command)
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # KeyboardInterrupt would wait for a rule, and then hit it
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)  # the library may exit without returning
    source = _code.source({folder for script in _loaded for folder in script.folders})
    native.set_code(_code.runtime().encode(), source, len(source))
    if 'check' in sys.argv:
        _versions.announce(library._c._name)
    if sys.argv[1:3] == ['check', 'organism'] and not any(word.startswith('--replica') for word in sys.argv):
        for organism in organisms:
            for warning in _marks.misplaced(organism._definition):
                print('warning:', warning, file=sys.stderr)
    sys.setswitchinterval(_SWITCH_INTERVAL_S)
    sys.exit(native.main(len(sys.argv), argv, handles, command))
