"""A component's commands and queries, by their published layouts (docs/reference/calls.md)."""
from __future__ import annotations

import json
import re
import warnings
from typing import Any, Callable, Optional, Union

from ._checked import named
from ._datum import BYTES, varint
from ._growth import FULL_ANSWER_TAG, KNOWN_TO_FLAT, can_grow, convert, has_added_fields, skipping_later_fields
from ._library import Refused
from ._logical import as_text
from .layout import _Defaults, _flat, _outermost, type_of

Call = dict[str, Any]


def _folded(name: str) -> str:
    return name.lower().replace('_', '').replace('-', '')


def find(calls: list[Call], name: str) -> Call:
    found = [c for c in calls if c['name'] == name] or [c for c in calls if _folded(c['name']) == _folded(name)]
    if not found:
        raise KeyError(f'no command or query "{name}" is published; there are: {", ".join(c["name"] for c in calls) or "none"}')
    return found[0]


def find_query(calls: list[Call], query: Union[str, bytes], arguments: Any) -> Optional[Call]:
    """None: the query is encoded already."""
    if isinstance(query, bytes):
        if arguments is not None:
            raise TypeError('an encoded query contains its arguments')
        return None
    call = find(calls, query)
    if call['kind'] != 'query':
        raise ValueError(f'{call["name"]} is a command, not a query; send it with call()')
    return call


def find_command(calls: list[Call], command: Union[str, bytes], arguments: Any) -> Optional[Call]:
    """None: the command is encoded already."""
    if isinstance(command, bytes):
        if arguments is not None:
            raise TypeError('an encoded command contains its arguments')
        return None
    call = find(calls, command)
    if call['kind'] == 'query':
        raise ValueError(f'{call["name"]} is a query, not a command; query_with() and check_answer() give and verify its proof')
    return call


def _layout(call: Call, part: str) -> str:
    return str(call.get('grown_' + part, call.get(part, '')))


def arguments_of(call: Call, whole: Any, fields: dict[str, Any], own: str = 'timeout') -> Any:
    if whole is not None and fields:
        raise TypeError('call(): give the arguments either as one value or by keyword')
    if whole is None and re.search(rf'\b{own}\b', _layout(call, 'arguments')):  # call() would have taken that keyword
        raise TypeError(f'call(): {call["name"]} has a field `{own}`, so give its arguments as a dict')
    return fields if whole is None else whole


def _put_arguments(call: Call, arguments: Any) -> bytes:
    layout = _layout(call, 'arguments')
    kind = type_of(layout)  # it checks the layout
    if 'defaults' not in call:
        return kind.encode(arguments)
    return _outermost(layout, _flat(layout, _Defaults(call['defaults'], 'defaults_unpinned' in call))).put(arguments)


def encode(call: Call, arguments: Any, full_answer: bool = False) -> bytes:
    data = varint(call['tag'] + (FULL_ANSWER_TAG if full_answer else 0)) if 'tag' in call else b''
    if _layout(call, 'arguments'):
        try:
            data += _put_arguments(call, arguments)
        except (TypeError, ValueError) as e:
            raise named(e, call['name']) from None
    elif arguments != {}:
        raise ValueError(f'{call["name"]} takes no arguments')
    if 'outer_tag' in call:
        data = varint(call['outer_tag']) + BYTES.encode(data)
    return BYTES.encode(data) + varint(0) if call.get('evidenced') else data


def _warn_of_later_variant(call: Call, layout: str, data: bytes) -> None:
    try:
        convert(layout, KNOWN_TO_FLAT, data)
    except ValueError as e:
        if getattr(e, 'cause', None) in ('unknown_variant', 'later_variant'):
            warnings.warn(f'the answer of {call["name"]} is returned as bytes: {e}', RuntimeWarning, stacklevel=8)


def answer(call: Call, data: bytes) -> Any:
    """Never raises: an exception would suggest that the command was not applied."""
    layout = _layout(call, 'answer')
    if not layout:
        return data or None
    decode = (skipping_later_fields(type_of(layout)) if has_added_fields(layout) else type_of(layout)).decode
    assert decode
    try:
        return decode(data)
    except ValueError:
        if can_grow(layout):
            _warn_of_later_variant(call, layout, data)
        return data or None


def decode_arguments(call: Call, data: bytes) -> Any:
    """Of a past command. Bytes that do not fit the layout are returned as they are."""
    layout = _layout(call, 'arguments')
    return answer({'name': call['name'], 'answer': layout}, data) if layout else {}


def encodings(call: Call, arguments: Any) -> list[bytes]:
    """The call. If revisions have added fields to its answer, the call that asks for those follows."""
    plain = encode(call, arguments)
    return [plain, encode(call, arguments, full_answer=True)] if has_added_fields(_layout(call, 'answer')) else [plain]


def prepare(call: Call, arguments: Any) -> Callable[[Callable[[bytes], bytes]], Any]:
    """A function that makes the call with send(). It always sends the same bytes, even if the arguments change."""
    plain, *full = encodings(call, arguments)

    def make(send: Callable[[bytes], bytes]) -> Any:
        if full:
            try:
                return answer(call, send(full[0]))
            except Refused as e:  # perhaps the revision that adds those fields is not in force yet
                if e.cause != 'unknown_command':
                    raise
        return answer(call, send(plain))
    return make


def _plain(value: Any, keeps_none: bool) -> Any:
    if isinstance(value, dict):  # a mandate may withhold a field that was added later
        return {key: _plain(part, keeps_none) for key, part in value.items() if part is not None or keeps_none}
    if isinstance(value, list):
        return [_plain(part, keeps_none) for part in value]
    return value.hex() if isinstance(value, bytes) else as_text(value)


def as_json(call: Call, arguments: Any) -> str:
    """The arguments as the gateway takes them. It raises what encode() raises."""
    encode(call, arguments)
    if layout := _layout(call, 'arguments'):
        kind = type_of(layout)
        assert kind.decode
        # The gateway would put a default in the place of an omitted None.
        arguments = _plain(kind.decode(_put_arguments(call, arguments)), keeps_none='defaults' in call)
    return json.dumps(arguments, ensure_ascii=False, allow_nan=False, separators=(',', ':'))
