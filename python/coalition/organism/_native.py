"""The functions and structs of bindings/ffi/organism.h."""
from __future__ import annotations

import ctypes
from ctypes import (POINTER, c_bool, c_char, c_char_p, c_int, c_size_t, c_uint, c_uint8, c_uint16, c_uint32, c_uint64,
                    c_void_p)
from types import SimpleNamespace
from typing import Any

from .._library import Bytes, library

DONE = 0x600d          # MKF_RULE_DONE
ANSWER_MAX = 64 << 10  # MK_ANSWER_MAX
RANGE_CURSOR = c_uint64 * 66  # struct mk_range_cursor
buffer = ctypes.create_string_buffer


class Call(ctypes.Structure):
    """struct mkf_rule. Its byte strings are flattened, since a slice of a pointer is the fastest copy."""
    _fields_ = [('kind', c_uint32), ('index', c_uint32),
                ('input', POINTER(c_char)), ('n_input', c_size_t), ('content', POINTER(c_char)), ('n_content', c_size_t),
                ('key', POINTER(c_char)), ('n_key', c_size_t), ('value', POINTER(c_char)), ('n_value', c_size_t),
                ('time_ms', c_uint64), ('sender', c_uint8 * 32), ('revision', c_uint16),
                ('from_member', c_bool), ('from_operator', c_bool)]


_A, _S, _N = c_void_p, c_char_p, c_size_t
RULE_CALLBACK = ctypes.CFUNCTYPE(c_int, _A, _A)
DRIVER_CALLBACK = ctypes.CFUNCTYPE(c_int, _A, _A, _A, _N, _A, _N, _A)

_SIGNATURES: dict[str, tuple[Any, list[Any]]] = {
    'main': (c_int, [c_int, POINTER(_S), POINTER(_A), POINTER(_S)]),
    'set_code': (None, [_S, _S, _N]),
    'organism_new': (_A, [_S, _S, c_uint16, _A, _A, _A]),
    'organism_free': (None, [_A]),
    'organism_content': (None, [_A, _S, _S, c_uint]),
    'organism_settings': (None, [_A, _S, _S]),
    'organism_surface': (None, [_A, _S, _S, c_uint16]),
    'organism_command': (None, [_A, _S, _S, _S, c_uint16]),
    'organism_query': (None, [_A, _S, _S, _S, c_uint16]),
    'organism_source_since': (None, [_A, _S, _S, _S, c_uint16]),
    'organism_adopt': (None, [_A, c_uint16, c_uint16]),
    'organism_closed': (None, [_A, c_uint32, c_uint16]),
    'organism_ordered': (None, [_A, c_bool]),
    'organism_report': (None, [_A, _S, c_uint16]),
    'organism_gaps': (None, [_A]),
    'organism_interpreted': (c_int, [_A, _A]),
    'organism_service': (c_int, [_A, POINTER(_A), _S]),
    'rule_get': (c_bool, [_A, c_uint, _S, _N]),
    'rule_next': (c_bool, [_A, c_uint, _S]),
    'rule_range_next': (c_bool, [_A, c_uint, _S, _N, _A]),
    'rule_deployment': (None, [_A, _S]),
    'rule_caller': (None, [_A, _A]),
    'rule_count': (c_uint64, [_A, c_uint]),
    'rule_set': (None, [_A, c_uint, _S, _N, _S, _N]),
    'rule_delete': (None, [_A, c_uint, _S, _N]),
    'rule_append': (None, [_A, c_uint, _S, _N]),
    'rule_answer': (None, [_A, _S, _N]),
    'rule_set_timer': (None, [_A, _S, _N, c_uint64]),
    'rule_refuse': (None, [_A, _S]),
    'rule_fail': (None, [_A, _S]),
    'rule_halt': (None, [_A, _S]),
    'rule_exhausted': (None, [_A, c_bool, _S]),
    'rule_expired': (c_bool, []),
    'io_sleep': (c_bool, [_A, c_uint64]),
    'io_leads': (c_bool, [_A]),
    'io_call': (c_int, [_A, _S, POINTER(_N), c_uint32, c_uint, _S, _N, _S]),
    'blake3': (None, [_S, _S, _N]),
    'test_open': (c_int, [_A, POINTER(_A), _S, c_uint16, _S]),
    'module_interpreter': (c_int, [_S, _S, _N, _S]),
    'test_use_module': (c_int, [_A, _S, _N, _S, _N, _S]),
    'test_close': (None, [_A]),
    'test_peer': (None, [_S, _S]),
    'test_call': (c_int, [_A, POINTER(Bytes), c_uint32, c_uint, _S, _S, _N, _S]),
    'test_advance': (c_int, [_A, c_uint64, _S]),
    'test_upgrade': (c_int, [_A, _S]),
    'test_state': (_A, [_A]),
    'test_item': (c_bool, [_A, POINTER(Bytes), c_uint, c_uint64]),
    'test_hash': (None, [_A, _S]),
}


def _bind(name: str) -> Any:
    """The functions of a rule never block, so they keep the GIL: a busy driver would be slow to return it."""
    result, arguments = _SIGNATURES[name]
    prototype: Any = ctypes.PYFUNCTYPE if name.startswith('rule_') else ctypes.CFUNCTYPE
    return prototype(result, *arguments)(('mkf_' + name, library._c))


native = SimpleNamespace(**{name: _bind(name) for name in _SIGNATURES})
