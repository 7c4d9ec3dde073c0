"""The first Python code in the interpreter. It runs before the standard library can be imported.

`coalition build` serves four folders: guest/ (this one), package/ (the files of the package coalition that native
programs also use), library/ (the standard library) and project/ (the author's files).
"""
import sys
from _frozen_importlib import ModuleSpec

import _coalition as host

_VALUE = 3  # WASM_SLOT_VALUE
_OURS = ['guest', 'package']
folders = [*_OURS, 'library']  # to search for top-level modules; empty once the module is built
on_project_source = []
adapters = {}  # by file of the standard library: a function that stands in for exec()


def read(name: str) -> 'bytes | None':
    raw = name.encode()
    return host.read(_VALUE) if folders and host.build_file(raw, len(raw)) else None


class Loader:
    def __init__(self, folder: str, file: str, source: bytes) -> None:
        self.folder, self.file, self.source = folder, file, source

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: object) -> None:
        source, self.source = self.source, b''  # the image need not keep it
        names = vars(module)
        names['__file__'] = self.file
        is_own = self.folder == 'project'
        code = compile(source, self.file, 'exec', dont_inherit=True, optimize=0 if is_own else 2)
        for call in on_project_source if is_own else ():
            call(names, source)
        del source
        (exec if is_own else adapters.get(self.file, exec))(code, names)


def _why_missing(name: str) -> str:
    if not folders:
        return 'was not loaded when this WebAssembly module was built; import it with an import statement'
    if name.partition('.')[0] in (*sys.stdlib_module_names, 'coalition', 'mosaik'):
        advice = ('remove the import, or catch ImportError if no rule needs it. '
                  'docs/spec/webassembly.md#python lists the modules that work')
    else:
        advice = ('if it is pure Python, copy it beside the script, as `pip install --target . PACKAGE` does. '
                  'Compiled extensions cannot be used')
    return f'is not available in a WebAssembly module; {advice}'


class Finder:
    @staticmethod
    def find_spec(name: str, path: 'list[str] | None' = None, target: object = None) -> ModuleSpec:
        stem = 'importlib/_bootstrap_external' if name == '_frozen_importlib_external' else name.replace('.', '/')
        places = path or folders
        for folder in places:
            for file in f'{stem}/__init__.py', f'{stem}.py':
                if (source := read(f'{folder}/{file}')) is not None:
                    spec = ModuleSpec(name, Loader(folder, file, source), origin=file)
                    if file.endswith('/__init__.py'):
                        spec.submodule_search_locations = _OURS if folder in _OURS else [folder]
                    return spec
        if 'project' in places and read(f'project/{stem}/') is not None:
            spec = ModuleSpec(name, None, is_package=True)
            spec.submodule_search_locations = ['project']
            return spec
        raise ModuleNotFoundError(f'{name} {_why_missing(name)}', name=name)


class Log:
    """Standard output and standard error."""
    encoding = 'utf-8'

    def write(self, text: str) -> int:
        raw = text.encode(errors='backslashreplace')
        host.log(raw, len(raw))
        return len(text)

    def flush(self) -> None:
        pass


def initialize() -> None:
    sys.stdout = sys.stderr = Log()
    del sys.meta_path[sys.meta_path.index(Finder) + 1:], sys.path_hooks[:], sys.modules['zipimport']
    import _image
    _image.load()


def describe() -> object:
    import _image
    return _image.finish()


sys.meta_path.append(Finder)
sys.modules['zipimport'] = type(sys)('zipimport')  # CPython imports it at startup
sys.modules['zipimport'].zipimporter = None
