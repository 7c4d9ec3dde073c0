"""An author's defaults, as the JSON that clients send for omitted fields (docs/reference/calls.md#defaults)."""
from __future__ import annotations

import dataclasses
import dis
import enum
import json
import sys
import types
from typing import Any, Callable

from .._datum import _Reader
from .._logical import as_text
from ..layout import _Codec, _flat

UNKNOWN: dict[str, Any] = {}  # published for a default that clients cannot know
_BYTES_MAX = 4096  # of one default's JSON
_PLAIN_TYPES = (bool, int, str, bytes, tuple, list)
_STANDARD = ('decimal', 'Decimal'), ('datetime', 'date'), ('datetime', 'datetime'), ('uuid', 'UUID')


def _exact(value: Any) -> Any:
    """A value of layout.py as JSON. None stays, since an omitted field would get its own default."""
    if isinstance(value, dict):
        return {name: _exact(item) for name, item in value.items()}
    if isinstance(value, list):
        return list(map(_exact, value))
    if isinstance(value, int) and abs(value) > 2**53:
        return str(value)
    return value.hex() if isinstance(value, bytes) else as_text(value)


def standard_class(cls: Any) -> str:
    """'Decimal', 'date', 'datetime' or 'UUID' for that class, else ''. An author who uses one has imported it."""
    return next((name for module, name in _STANDARD if cls is getattr(sys.modules.get(module), name, _STANDARD)), '')


def _function_is_constant(function: types.FunctionType, within: tuple[Any, ...]) -> bool:
    used = [cell.cell_contents for cell in function.__closure__ or ()]
    used += [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()]
    codes = [function.__code__]
    for code in codes:
        codes += [part for part in code.co_consts if isinstance(part, types.CodeType)]
        for step in dis.get_instructions(code):
            if step.opname in ('IMPORT_NAME', 'STORE_GLOBAL', 'STORE_DEREF'):
                return False
            if step.opname == 'LOAD_GLOBAL':
                plain = next((kind for kind in (*_PLAIN_TYPES, range) if kind.__name__ == step.argval), object)
                used.append(function.__globals__.get(step.argval, plain))
    return all(_is_constant(value, within) for value in used)


def _is_constant(value: Any, within: tuple[Any, ...] = ()) -> bool:
    """Does a factory, or something that it uses, give the same every time? A clock or a random id, if it were
    published, would give every caller the value of one moment."""
    if any(value is outer for outer in within) or value is None or isinstance(value, (enum.Enum, enum.EnumMeta)):
        return True
    within = (*within, value)
    if isinstance(value, types.FunctionType):
        return _function_is_constant(value, within)
    if isinstance(value, type) and dataclasses.is_dataclass(value):
        return all(field.default_factory is dataclasses.MISSING or _is_constant(field.default_factory, within)
                   for field in dataclasses.fields(value))
    if isinstance(value, type):
        # Not date or datetime, through which a factory can read the clock.
        return value in (*_PLAIN_TYPES, range) or standard_class(value) == 'Decimal' or issubclass(value, tuple) and hasattr(value, '_fields')
    if dataclasses.is_dataclass(value):
        return all(_is_constant(getattr(value, field.name), within) for field in dataclasses.fields(value))
    if isinstance(value, (tuple, list)):
        return all(_is_constant(item, within) for item in value)
    return isinstance(value, _PLAIN_TYPES) or standard_class(type(value)) != ''


def factories_of(cls: Any) -> dict[str, Callable[[], Any]]:
    """For each field of a dataclass or NamedTuple that has a default, a function that gives it."""
    if issubclass(cls, tuple):
        return {name: constant(value) for name, value in getattr(cls, '_field_defaults').items()}
    return {field.name: constant(field.default) if field.default_factory is dataclasses.MISSING else field.default_factory
            for field in dataclasses.fields(cls)
            if field.default is not dataclasses.MISSING or field.default_factory is not dataclasses.MISSING}


def constant(value: Any) -> Callable[[], Any]:
    return lambda: value


def published(name: str, factory: Callable[[], Any], layout: str, codec: _Codec) -> dict[str, Any]:
    """{name: JSON}; or nothing if the default is the None that every client sends anyway."""
    try:
        data = codec.put(factory()) if _is_constant(factory) else None
        if data is None or data != codec.put(factory()):
            return {name: UNKNOWN}
    except Exception:  # released organisms may have such a default, as in `count: int = None`
        return {name: UNKNOWN}
    if data == b'\0' and layout[0] == '?':
        return {}
    value = _exact(_flat(layout).read(_Reader(data)))
    return {name: value if len(json.dumps(value)) <= _BYTES_MAX else UNKNOWN}
