"""The functions of bindings/ffi/organism.h that the shared files call, on the imports of lib/wasm/abi.h.

An instance runs one rule, so they ignore the handle that is their first argument.
"""
from __future__ import annotations

import struct
from types import SimpleNamespace
from typing import Any, Callable

import _coalition as host

_INPUT, _CONTENT, _KEY, _VALUE = range(4)  # enum wasm_slot
_CONTEXT = struct.Struct('<Q32s32sIIH??I')  # struct wasm_context
_ORDERED = 1  # WASM_SURFACE_ORDERED
_CLOSED_SHIFT = 16  # WASM_CLOSED_SHIFT
buffer = bytearray


def RANGE_CURSOR() -> bytearray:
    return bytearray(528)  # struct wasm_range_cursor


def _slot(number: int) -> Any:
    return property(lambda _: host.read(number))


def _context(field: int) -> Any:
    def read(_: object) -> Any:
        out = bytearray(_CONTEXT.size)
        host.context(out)
        return _CONTEXT.unpack(out)[field]
    return property(read)


class Call:
    """Like struct mkf_rule. It asks the host for each field when a rule reads it."""
    __slots__ = 'kind', 'index'
    input, content, key, value = map(_slot, (_INPUT, _CONTENT, _KEY, _VALUE))
    n_input = n_content = n_key = n_value = None  # a slice up to None is the whole slot
    time_ms, sender, deployment, revision, from_member, from_operator = map(_context, (0, 1, 2, 5, 6, 7))

    @staticmethod
    def from_address(_: int) -> Call:
        return current


current = Call()
declarations: list[tuple[Callable[..., None], list[Any]]] = []  # a later call can still change their flags


def _declare(function: Callable[..., None], *arguments: Any) -> None:
    words = []
    for argument in arguments:
        words += (argument,) if isinstance(argument, int) else (argument or b'', len(argument or b''))
    declarations.append((function, words))


def _order_last(_: int, is_source: bool) -> None:
    declarations[-1][1][-1] = _ORDERED


def _close_last(_: int, closure: int, since: int) -> None:
    declarations[-1][1][-2] |= closure << _CLOSED_SHIFT
    declarations[-1][1][-1] |= since << _CLOSED_SHIFT


def _deployment(_: int, out: bytearray) -> None:
    out[:] = current.deployment


native = SimpleNamespace(
    organism_new=lambda *arguments: _declare(host.define_organism, *arguments),
    organism_content=lambda _, *arguments: _declare(host.define_content, *arguments),
    organism_settings=lambda *_: None,  # Module.describe() reports them
    organism_surface=lambda _, *arguments: _declare(host.define_surface, *arguments, 0),
    organism_command=lambda _, *arguments: _declare(host.define_command, *arguments),
    organism_query=lambda _, *arguments: _declare(host.define_query, *arguments),
    organism_source_since=lambda _, *arguments: _declare(host.define_source, *arguments, 0),
    organism_adopt=lambda _, *arguments: _declare(host.define_adoption, *arguments),
    organism_ordered=_order_last,
    organism_closed=_close_last,
    organism_gaps=lambda _: _declare(host.define_gaps),
    rule_get=lambda _, index, key, n: host.get(index, key, n),
    rule_next=lambda _, index, cursor: host.next(index, cursor),
    rule_range_next=lambda _, index, query, n, cursor: host.range_next(index, query, n, cursor),
    rule_deployment=_deployment,
    rule_caller=lambda _, out: host.caller(out),
    rule_count=lambda _, index: host.count(index),
    rule_set=lambda _, index, key, n_key, value, n_value: host.set(index, key, n_key, value, n_value),
    rule_delete=lambda _, index, key, n: host.delete(index, key, n),
    rule_append=lambda _, index, item, n: host.append(index, item, n),
    rule_answer=lambda _, answer, n: host.answer(answer, n),
    rule_set_timer=lambda _, name, n, at_ms: host.set_timer(name, n, at_ms),
)
