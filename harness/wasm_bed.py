"""WebAssembly modules for tests: sealed modules from text, and the engine's environment.

Importing this sets COALITION_WASMTIME, if the engine is installed, and COALITION_CODE_CACHE, so that
the programs which a test starts compile each module once. ENGINE is None without the engine.
"""
import ctypes
import os
import re
import tempfile
from pathlib import Path

from tap import Missing

ROOT = Path(__file__).resolve().parent.parent
MISSING = 'needs Wasmtime: tools/outside install wasmtime'
COMMAND, QUERY, SOURCE, START, TIMER, UPGRADE, GAP = range(7)
# A Python script with the type of counter().
NATIVE = '''from coalition.organism import Map, Organism, u64
class Counter(Organism):
    totals: Map[str, u64]
Counter.main()
'''


def _engine():
    installed = sorted((ROOT / 'build-deps/outside/wasmtime/wasmtime').glob('*/_libwasmtime.*'))
    return os.environ.get('COALITION_WASMTIME') or (str(installed[0]) if installed else None)


ENGINE = _engine()
ENV = {}  # for a test that gives its programs a whole environment
if ENGINE:
    _cache = os.environ.get('COALITION_CODE_CACHE') or f'{tempfile.gettempdir()}/coalition-test-code-{os.getuid()}'
    ENV = {'COALITION_WASMTIME': ENGINE, 'COALITION_CODE_CACHE': _cache}
    os.environ.update(ENV)


def engine_of(line: int) -> str:
    """The library of one major version."""
    for library in ROOT.glob(f'build-deps/outside/wasmtime-lines/{line}/wasmtime/*/_libwasmtime.*'):
        return str(library)
    raise Missing('run `tools/outside install wasmtime-lines`')


class _Vector(ctypes.Structure):
    _fields_ = [('n', ctypes.c_size_t), ('p', ctypes.c_void_p)]


def assemble(text):
    """The binary form of WebAssembly text."""
    library, source, out = ctypes.CDLL(ENGINE), text.encode(), _Vector()
    library.wasmtime_wat2wasm.restype = ctypes.c_void_p
    error = library.wasmtime_wat2wasm(source, ctypes.c_size_t(len(source)), ctypes.byref(out))
    if error:
        library.wasmtime_error_message(ctypes.c_void_p(error), ctypes.byref(out))
        raise ValueError(ctypes.string_at(out.p, out.n).decode())
    return ctypes.string_at(out.p, out.n)


def _number(n):
    return bytes([n]) if n < 0x80 else bytes([n & 0x7f | 0x80]) + _number(n >> 7)


def _text(text):
    return _number(len(text.encode())) + text.encode()


def _list(encode, items):
    return _number(len(items)) + b''.join(encode(*item) for item in items)


def _surface(name, layout, since=0, ordered=False):
    return _text(name) + _text(layout) + bytes([ordered]) + _number(since)


def _handler(name, takes='', answer='', since=0):
    return _text(name) + _text(takes) + _text(answer) + _number(since)


def _source(role, *surface):
    return _text(role) + _surface(*surface) + b'\0'


def seal(code, type, surfaces, commands=(), queries=(), *, about='A test.', revision=0, content='', defaults='',
         sources=(), gaps=False, n_added=0, fuel=100_000_000, memory_mib=64, state_mib=256):
    """Adds a manifest to text or bytes, without checking either.

    A surface is (name, layout[, since[, ordered]]), and a command or query (name[, input[, answer[, since]]]).
    A source is a role and then a surface.
    """
    manifest = (_number(1) + _text(type) + _text(about) + _number(revision) + _text(content) + _text(defaults) +
                _number(n_added) + _list(_surface, surfaces) + _list(_handler, commands) + _list(_handler, queries) +
                _list(_source, sources) + bytes([gaps]) +
                _number(fuel) + _number(memory_mib) + _number(state_mib) + _text('wat') + _text('none') + b'\0')
    section = _text('coalition.manifest') + manifest
    return (assemble(code) if isinstance(code, str) else code) + b'\0' + _number(len(section)) + section


def imports(text):
    """Declares each import of lib/wasm/abi.h that the text calls as $NAME."""
    declared = re.findall(r'(\w+)\s+WASM_IMPORT\((\w+)\)\(([^)]*)\);', (ROOT / 'lib/wasm/abi.h').read_text())
    lines = []
    for result, name, parameters in declared:
        types = ['i64' if 'uint64_t' in p else 'i32' for p in parameters.split(',') if p != 'void']
        returns = {'void': '', 'uint64_t': 'i64'}.get(result, 'i32')
        if re.search(rf'call \${name}\b', text):
            lines.append(f'(import "coalition" "{name}" (func ${name} (param {" ".join(types)}) (result {returns})))')
    return '\n'.join(lines)


def guest(rule, more=''):
    """The text of a module with one page, whose rule($kind, $index) has this body. `more` adds data or functions."""
    return (f'(module {imports(rule + more)} (memory (export "memory") 1) {more}'
            f' (func $rule (export "rule") (param $kind i32) (param $index i32) {rule}))')


def counter(revision=0, step=1, upgrade='', **manifest):
    """A module of the type "counter", with the map `totals` (str>u8), whose key is "n".

    The command Add raises it by `step` and answers it, and the query Total answers it. The commands Loop, Trap and
    Recurse go wrong, and so does the query Spin. `upgrade` is the text of that rule.
    """
    rule = f'''
        (if (i32.eq (local.get $kind) (i32.const {UPGRADE})) (then {upgrade}))
        (if (i32.gt_u (local.get $kind) (i32.const {QUERY})) (then return))
        (if (i32.eq (local.get $index) (i32.const 1)) (then (loop br 0)))
        (if (i32.eq (local.get $index) (i32.const 2)) (then unreachable))
        (if (i32.eq (local.get $index) (i32.const 3)) (then (call $rule (local.get $kind) (local.get $index))))
        (if (call $get (i32.const 0) (i32.const 0) (i32.const 2))
            (then (drop (call $read (i32.const 3) (i32.const 8) (i32.const 1)))))
        (if (i32.eqz (local.get $kind)) (then
            (i32.store8 (i32.const 8) (i32.add (i32.load8_u (i32.const 8)) (i32.const {step})))
            (call $set (i32.const 0) (i32.const 0) (i32.const 2) (i32.const 8) (i32.const 1))))
        (call $answer (i32.const 8) (i32.const 1))'''
    return seal(guest(rule, '(data (i32.const 0) "\\01n")'), 'counter', [('totals', 'str>u8')],
                [('Add', '', 'u8'), ('Loop',), ('Trap',), ('Recurse',)], [('Total', '', 'u8'), ('Spin',)],
                revision=revision, **manifest)
