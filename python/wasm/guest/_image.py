"""Loads the author's script at build time, and prepares the memory from which every rule starts."""
from __future__ import annotations

import ast
import gc
import sys
import types
from typing import Any, Callable, Iterator, NamedTuple, Optional

import _boot
import _coalition as host
import _system
from coalition.organism import _program

# Each level of recursion through C takes up to 1 KiB of the engine's stack, which has 1 MiB in a rule and more at build
# time. Python must reach its own limit first, since only that is equal on all hosts.
_C_LEVELS_IN_BUILD, _C_LEVELS_IN_RULE = 2000, 400
# What standard modules import only when they need it. A rule cannot load a source file.
_LATE_IMPORTS = {
    'sys': ['_pylong', 'copy', 'copyreg', 'heapq', 'warnings', 'weakref',
            *(f'encodings.{name}' for name in ('ascii', 'latin_1', 'raw_unicode_escape', 'unicode_escape', 'utf_8_sig', 'utf_16',
                                               'utf_16_be', 'utf_16_le', 'utf_32', 'utf_32_be', 'utf_32_le'))],
    'argparse': ['locale', 'shutil', 'textwrap'],
    'datetime': ['_strptime'],
    'gettext': ['locale'],
    'linecache': ['tokenize'],
    'pathlib': ['urllib.parse'],
    'uuid': ['hashlib'],
}


class _Import(NamedTuple):
    names: dict[str, Any]  # the globals of its module
    statement: ast.Import | ast.ImportFrom
    optional: bool


_in_functions: list[_Import] = []
_own_files: set[str] = set()
_organism: Optional[_program.Module] = None


def _catches_import_error(node: ast.AST) -> bool:
    return isinstance(node, ast.Try) and any(
        isinstance(name, ast.Name) and name.id in ('ImportError', 'ModuleNotFoundError')
        for handler in node.handlers for name in ast.walk(handler.type or ast.Pass()))


def _imports(node: ast.AST, in_function: bool, optional: bool) -> Iterator[tuple[ast.Import | ast.ImportFrom, bool]]:
    if isinstance(node, (ast.Import, ast.ImportFrom)) and in_function:
        yield node, optional
    is_function = isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef))
    may_be_undefined = isinstance(node, ast.If) and not in_function  # such as a function for another version of Python
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):
            guarded = _catches_import_error(node) and child in getattr(node, 'body')
            for statement, may_fail in _imports(child, in_function or is_function, (optional and not is_function) or guarded):
                yield statement, may_fail or may_be_undefined


def _note_source(names: dict[str, Any], source: bytes) -> None:
    _own_files.add(names['__file__'])
    _in_functions.extend(_Import(names, *found) for found in _imports(ast.parse(source), False, False))


def _import_for_functions() -> None:
    """Runs the import statements that stand in functions, so that a missing module fails the build and not a rule."""
    while _in_functions:
        names, statement, optional = _in_functions.pop(0)
        try:
            exec(compile(ast.Module([statement], []), names['__file__'], 'exec'), names, {})
        except ImportError:
            if not optional:
                raise


def _fail(error: BaseException) -> None:
    """Names the innermost place in the author's files."""
    place, entry = '', error.__traceback__
    while entry is not None:
        if entry.tb_frame.f_code.co_filename in _own_files:
            if place:
                print(f'{place}called from here', file=sys.stderr)
            place = f'{entry.tb_frame.f_code.co_filename}:{entry.tb_lineno}: '
        entry = entry.tb_next
    text = str(error)
    if isinstance(error, SyntaxError):
        place, text = f'{error.filename}:{error.lineno}: ', error.msg
    if isinstance(error, (NameError, SyntaxError)):  # the script may work natively
        text += ('; a module runs Python {}.{}, which lacks unquoted forward references, `lazy import` and frozendict'
                 .format(*sys.version_info))
    kind = '' if isinstance(error, _program.BuildError) else f'{type(error).__name__}: '
    raw = f'{place}{kind}{text}'.encode(errors='replace')
    host.fail(raw, len(raw))


def _run_script(script: str) -> None:
    source = _boot.read(f'project/{script}')
    if source is None:
        raise _program.BuildError(f'{script} cannot be read')
    sys.argv = [script]
    try:
        _boot.Loader('project', script, source).exec_module(sys.modules['__main__'])
    except _program.MainCalled:
        pass


def load() -> None:
    global _organism
    _system.install()
    host.limit_c_recursion(_C_LEVELS_IN_BUILD)
    _boot.on_project_source.append(_note_source)
    try:
        for name in _LATE_IMPORTS['sys']:
            __import__(name)
        _boot.folders[:] = 'project', 'library'
        _run_script(_boot.read('script').decode())
        _organism = _program.Module(_program.chosen(_boot.read('type').decode()))
        if _organism.needs_driver:  # describe() reports that, which explains more than the driver's imports would
            return
        _import_for_functions()
        _boot.folders.remove('project')
        for name in [name for user, names in _LATE_IMPORTS.items() if user in sys.modules for name in names]:
            __import__(name)
    except BaseException as error:
        _organism = None
        _fail(error)


def _make_immortal() -> None:
    """Counting references would write to every page that a rule reads."""
    waiting, seen = [sys.modules], set()
    while waiting:
        item = waiting.pop()
        if id(item) in seen:
            continue
        seen.add(id(item))
        host.make_immortal(item)
        waiting += gc.get_referents(item)
        if type(item) is dict:  # the collector skips keys that are strings
            waiting += item
        elif type(item) is types.CodeType:
            waiting += item, item.co_consts, item.co_names, item.co_name, item.co_qualname


def finish() -> Optional[Callable[[int, int], None]]:
    """Describes the organism, and returns the function that runs its rules."""
    if _organism is None:
        return None
    _organism.describe()
    _boot.folders.clear()
    gc.collect()
    _make_immortal()
    gc.freeze()
    host.limit_c_recursion(_C_LEVELS_IN_RULE)
    return _organism.run
