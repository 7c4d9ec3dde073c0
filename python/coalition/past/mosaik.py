"""The first name of the package `coalition`: both names give the same modules. Only __main__.py puts this on the path."""
import importlib.abc
import importlib.util
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType


class _Alias(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def find_spec(self, fullname: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if fullname.startswith('mosaik.') and importlib.util.find_spec(fullname.replace('mosaik', 'coalition', 1)):
            return ModuleSpec(fullname, self)
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(module.__name__.replace('mosaik', 'coalition', 1))


if __name__ == 'mosaik':
    sys.meta_path.insert(0, _Alias())
    sys.modules['mosaik'] = importlib.import_module('coalition')
