"""A component's commands and queries, by their published layouts (docs/reference/calls.md)."""
from __future__ import annotations

import re
from typing import Any

from ._checked import named
from ._datum import BYTES, varint
from .layout import type_of

Call = dict[str, Any]


def _folded(name: str) -> str:
    return name.lower().replace('_', '').replace('-', '')


def find(calls: list[Call], name: str) -> Call:
    found = [c for c in calls if c['name'] == name] or [c for c in calls if _folded(c['name']) == _folded(name)]
    if not found:
        raise KeyError(f'no command or query "{name}" is published; there are: {", ".join(c["name"] for c in calls) or "none"}')
    return found[0]


def arguments_of(call: Call, whole: Any, fields: dict[str, Any]) -> Any:
    if whole is not None and fields:
        raise TypeError('call(): give the arguments either as one value or by keyword')
    if whole is None and re.search(r'\btimeout\b', call.get('arguments', '')):  # call() would have taken that keyword
        raise TypeError(f'call(): {call["name"]} has a field `timeout`, so give its arguments as a dict')
    return fields if whole is None else whole


def encode(call: Call, arguments: Any) -> bytes:
    data = varint(call['tag']) if 'tag' in call else b''
    if 'arguments' in call:
        try:
            data += type_of(call['arguments']).encode(arguments)
        except (TypeError, ValueError) as e:
            raise named(e, call['name']) from None
    elif arguments != {}:
        raise ValueError(f'{call["name"]} takes no arguments')
    if 'outer_tag' in call:
        data = varint(call['outer_tag']) + BYTES.encode(data)
    return BYTES.encode(data) + varint(0) if call.get('evidenced') else data


def answer(call: Call, data: bytes) -> Any:
    """Never raises: an exception would suggest that the command was not applied."""
    decode = type_of(call['answer']).decode if 'answer' in call else None
    try:
        return decode(data) if decode else data or None
    except ValueError:
        return data or None
