"""Importing this package under a second name, without running any module twice."""
from __future__ import annotations

import importlib.abc
import importlib.util
import sys
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType
from typing import Optional

_PACKAGE = __name__.partition('.')[0]


class _Alias(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def __init__(self, name: str) -> None:
        self.name = name

    def _real(self, name: str) -> str:
        return _PACKAGE + name[len(self.name):]

    def find_spec(self, fullname: str, path: object = None, target: object = None) -> Optional[ModuleSpec]:
        if fullname.startswith(self.name + '.') and importlib.util.find_spec(self._real(fullname)):
            return ModuleSpec(fullname, self)
        return None

    def get_code(self, fullname: str) -> CodeType:
        """For `python3 -m NAME.X`."""
        source = f'import runpy; runpy.run_module({self._real(fullname)!r}, run_name="__main__", alter_sys=True)'
        code: CodeType = compile(source, fullname, 'exec')
        return code

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(self._real(module.__name__))


def alias(name: str) -> None:
    """From now on `import NAME.X` gives this package's module X."""
    sys.meta_path.insert(0, _Alias(name))
    sys.modules[name] = sys.modules[_PACKAGE]
