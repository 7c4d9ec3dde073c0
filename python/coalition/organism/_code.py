"""Which source a member runs, so that `status` can explain members whose results differ."""
from __future__ import annotations

import contextlib
import os
import platform
import sys
from pathlib import Path
from typing import Iterable, Iterator

_PACKAGE = Path(__file__).resolve().parents[1]
_STANDARD_LIBRARY = Path(os.__file__).resolve().parent


def runtime() -> str:
    name = platform.python_implementation()
    return f'{"Python" if name == "CPython" else name} {platform.python_version()}'


def _files(modules: Iterable[object]) -> Iterator[Path]:
    for module in modules:
        name = getattr(module, '__dict__', {}).get('__file__')  # a lazy module must not be loaded for this
        if isinstance(name, str) and _PACKAGE not in Path(name).resolve().parents:
            yield Path(name).resolve()


def _is_in_project(file: Path, folder: Path) -> bool:
    if folder not in file.parents:
        return False
    within = file.relative_to(folder)
    installed = {'site-packages', 'dist-packages'} & set(within.parts)
    standard = _STANDARD_LIBRARY in file.parents and _STANDARD_LIBRARY not in folder.parents
    return not installed and not standard


def folders_of(organisms: Iterable[type]) -> set[Path]:
    """The folders of the modules that define these classes."""
    own = set(_files(sys.modules.get(base.__module__) for organism in organisms for base in organism.__mro__))
    return {file.parent for file in own if file.parent != _STANDARD_LIBRARY}


def own_files(script: Path) -> list[str]:
    """The script, and then the modules below its folder that it has loaded or may import later. The names are relative."""
    import modulefinder  # only `upgrade` needs it
    finder = modulefinder.ModuleFinder([str(script.parent)], excludes=['coalition'])
    with contextlib.suppress(ImportError, AttributeError):  # it cannot follow a package without __init__.py
        finder.run_script(str(script))
    found = set(_files([*sys.modules.values(), *finder.modules.values()])) - {script}
    return [script.name, *sorted(file.relative_to(script.parent).as_posix() for file in found if _is_in_project(file, script.parent))]


def source(folders: set[Path]) -> bytes:
    """The loaded modules in these folders. Paths and line endings do not count."""
    texts = []
    for file in set(_files(list(sys.modules.values()))):
        if any(_is_in_project(file, folder) for folder in folders):
            try:
                texts.append(file.read_bytes().replace(b'\r\n', b'\n'))
            except OSError:  # in an archive
                continue
    return b'\0'.join(sorted(texts))
