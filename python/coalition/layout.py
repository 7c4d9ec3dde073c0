"""Types from layout texts, so that whatever a file declares is read and written as Python values.

    job = type_of('Job{title:str,tries:u8,owner:?peer,state:(Open=0,Done=1{at:u64})}')
    job.encode({'title': 'a', 'tries': 0, 'state': {'Done': {'at': 7}}})

The library checks the text, which keeps the grammar and its limits in one place. The parser here
then builds the two directions from a text that is known to be well formed.
"""
from __future__ import annotations

import dataclasses
import enum
import functools
import re
import struct
from collections import deque
from typing import Any, Callable, Mapping, NamedTuple

from ._checked import checked
from ._datum import BOOL, BYTES, Type, _a, _bool, _fixed, _Reader, _whole, sequence, varint
from ._growth import FROM_FLAT, TO_FLAT, convert, has_added_fields
from ._library import Malformed, check, library, text
from ._logical import Logical, logical_of

__all__ = ['type_of']

_LENGTH_MAX = 65536  # bytes of a str, items of a list: the library's decoder refuses more


class _Codec(NamedTuple):
    put: Callable[[Any], bytes]
    read: Callable[[_Reader], Any]
    optional: bool = False
    of_json: Callable[[Any], Any] = lambda value: value


class _Defaults(NamedTuple):
    """What stands for an omitted field: JSON by its path (docs/reference/calls.md#defaults)."""
    values: Mapping[str, Any]
    unpinned: bool = False
    path: str = ''

    def at(self, name: str) -> _Defaults:
        return self._replace(path=f'{self.path}.{name}' if self.path else name)

    def value(self, codec: _Codec) -> Any:
        if self.values[self.path] == {}:
            raise ValueError(f"{self.path} must be stated, since only the author's code knows its default")
        is_zero = not codec.optional and (self.values[self.path] is False or self.values[self.path] == [])
        if self.unpinned and not is_zero:  # other clients send those without any default
            raise ValueError(f'{self.path} has a default, which the expected value does not cover; state that field, '
                             "or ask the operator for the handshake's pin")
        try:
            return codec.of_json(self.values[self.path])
        except (TypeError, ValueError, LookupError, AttributeError):
            raise ValueError(f'the published default of {self.path} does not fit its type') from None


def _put_at(place: str, part: _Codec, value: Any) -> bytes:
    """Encodes a part of a value, so that an error names the way to it."""
    try:
        return part.put(value)
    except TypeError as e:
        raise TypeError(f'{place}: {e}') from None
    except ValueError as e:
        raise ValueError(f'{place}: {e}') from None


def _integer(name: str) -> _Codec:
    signed, bits = name[0] == 'i', int(name[1:])
    least = -(1 << bits - 1) if signed else 0

    def put(value: Any) -> bytes:
        if not least <= _a('int', value, int) < least + (1 << bits):
            raise ValueError(f'{value} is no {name}')
        if bits == 8:
            return bytes([value & 0xff])
        return varint(value << 1 ^ value >> bits if signed else value, bits)

    def read(reader: _Reader) -> int:
        if bits == 8:
            return int.from_bytes(reader.take(1), 'little', signed=signed)
        raw = reader.varint(bits)
        return raw >> 1 ^ -(raw & 1) if signed else raw
    return _Codec(put, read, of_json=lambda value: int(value) if isinstance(value, str) else value)


def _real(name: str, form: str) -> _Codec:
    def put(value: Any) -> bytes:
        try:
            return struct.pack(form, float(_a('float', value, float, int)))
        except OverflowError:
            raise ValueError(f'it is too large for an {name}') from None
    return _Codec(put, lambda r: struct.unpack(form, r.take(struct.calcsize(form)))[0])


def _length(n: int, unit: str) -> int:
    if n > _LENGTH_MAX:
        raise ValueError(f'{n} {unit} are more than {_LENGTH_MAX}')
    return n


def _put_str(value: Any) -> bytes:
    raw: bytes = _a('str', value, str).encode()
    return varint(_length(len(raw), 'bytes')) + raw


def _array(size: int) -> _Codec:
    return _Codec(_fixed(size), lambda r: r.take(size).hex())


def _option(inner: _Codec) -> _Codec:
    """In an option of an option, None alone would stand for two values: a list wraps the inner."""
    def put(value: Any) -> bytes:
        if value is None:
            return b'\0'
        if inner.optional:
            value, = _a('a list of one value', value, list, tuple)
        return b'\1' + inner.put(value)

    def read(reader: _Reader) -> Any:
        if not _bool(reader):
            return None
        return [inner.read(reader)] if inner.optional else inner.read(reader)

    def of_json(value: Any) -> Any:
        return None if value is None else [inner.of_json(value)] if inner.optional else inner.of_json(value)
    return _Codec(put, read, optional=True, of_json=of_json)


def _list(item: _Codec) -> _Codec:
    def put(value: Any) -> bytes:
        _length(len(_a('a list', value, list, tuple)), 'items')
        return sequence([_put_at(f'item {i}', item, v) for i, v in enumerate(value)])
    return _Codec(put, lambda r: [item.read(r) for _ in range(_length(r.varint(), 'items'))],
                  of_json=lambda value: list(map(item.of_json, value)))


def _name(tokens: deque[str]) -> str:
    """Of a field or variant, without the revision that added it."""
    return tokens.popleft().partition('@')[0]


def _is_record(value: Any) -> bool:
    if isinstance(value, tuple):
        return hasattr(value, '_fields')
    return dataclasses.is_dataclass(value) and not isinstance(value, type)


def _fields_of(record: Any) -> dict[str, Any]:
    names = [field.name for field in dataclasses.fields(record)] if dataclasses.is_dataclass(record) else record._fields
    return {name: getattr(record, name) for name in names}


def _logical(logical: Logical, name: str, plain: _Codec) -> _Codec:
    """plain: the codec of the struct, whose one field is `name`. Its dict stands for a date that Python cannot hold."""
    def put(value: Any) -> bytes:
        if isinstance(value, dict):
            return plain.put(value)
        return plain.put({name: logical.pack(logical.parse(value) if isinstance(value, str) else value)})

    def read(reader: _Reader) -> Any:
        value = plain.read(reader)
        try:
            return logical.unpack(value[name])
        except OverflowError:
            return value
    return _Codec(put, read, of_json=lambda value: plain.of_json(value) if isinstance(value, dict) else value)


def _struct(tokens: deque[str], defaults: _Defaults) -> _Codec:
    name = tokens[1]
    logical = logical_of(f'{name}:{tokens[2]}') if len(tokens) > 3 and tokens[3] == '}' else None
    plain = _plain_struct(tokens, defaults)
    return _logical(logical, name, plain) if logical else plain


def _plain_struct(tokens: deque[str], defaults: _Defaults) -> _Codec:
    fields: dict[str, _Codec] = {}
    while tokens.popleft() != '}':
        name = _name(tokens)
        if name in fields:
            raise ValueError(f'the field "{name}" appears twice, which a dict cannot hold')
        fields[name] = _parse(tokens, defaults.at(name))
    defaulted = [name for name in fields if defaults.at(name).path in defaults.values]

    def put(value: Any) -> bytes:
        if not isinstance(value, dict) and _is_record(value):  # its class may be of a later revision
            value = {key: part for key, part in _fields_of(value).items() if key in fields or part is not None}
        for key in _a('a dict', value, dict):
            if key not in fields:
                raise ValueError(f'unknown field {key!r}; expected one of {", ".join(fields)}')
        if defaulted:
            value = {**value, **{key: defaults.at(key).value(fields[key]) for key in defaulted if key not in value}}
        for key, field in fields.items():
            if key not in value and not field.optional:
                raise ValueError(f'the field {key!r} is missing')
        return b''.join(_put_at(key, field, value.get(key)) for key, field in fields.items())
    return _Codec(put, lambda r: {key: field.read(r) for key, field in fields.items()},
                  of_json=lambda value: {key: fields[key].of_json(part) for key, part in value.items()})


def _enum(tokens: deque[str], defaults: _Defaults) -> _Codec:
    tags: dict[str, int] = {}
    payloads: dict[str, _Codec] = {}
    once_bare = set()  # variants whose fields were all added later
    while tokens.popleft() != ')':
        variant = _name(tokens)
        tags[variant] = int(tokens.popleft())
        if tokens[0] == '{':
            if '@' in tokens[1]:
                once_bare.add(variant)
            payloads[variant] = _struct(tokens, defaults.at(variant))
    names = {tag: name for name, tag in tags.items()}

    def put(value: Any) -> bytes:
        if isinstance(value, enum.Enum) and not (isinstance(value, str) and value in tags):
            value = value.name
        elif not isinstance(value, (str, dict)) and _is_record(value):
            variant = type(value).__name__
            value = {variant: value} if variant in payloads or _fields_of(value) else variant
        if isinstance(value, str) and value in once_bare:
            value = {value: {}}
        bare = isinstance(_a('str or a dict', value, str, dict), str)
        name = value if bare else next(iter(value)) if len(value) == 1 else ''
        if name not in tags or bare == (name in payloads):
            forms = (f'{{{n!r}: {{...}}}}' if n in payloads else repr(n) for n in tags)
            raise ValueError(f'expected one of {", ".join(forms)}')
        return varint(tags[name]) + (b'' if bare else _put_at(name, payloads[name], value[name]))

    def read(reader: _Reader) -> Any:
        name = names.get(reader.varint())
        if name is None:
            raise ValueError('an unknown variant')
        return {name: payloads[name].read(reader)} if name in payloads else name

    def of_json(value: Any) -> Any:
        return value if isinstance(value, str) else {name: payloads[name].of_json(part) for name, part in value.items()}
    return _Codec(put, read, of_json=of_json)


_PLAIN = {
    **{f'{sign}{bits}': _integer(f'{sign}{bits}') for sign in 'ui' for bits in (8, 16, 32, 64, 128)},
    'f32': _real('f32', '<f'),
    'f64': _real('f64', '<d'),
    'bool': _Codec(BOOL.encode, _bool),
    'str': _Codec(_put_str, lambda r: r.take(r.varint()).decode()),
    'bytes': _Codec(BYTES.encode, lambda r: r.take(r.varint()), of_json=bytes.fromhex),
    'id': _array(32),
    'peer': _array(32),
}


def _parse(tokens: deque[str], defaults: _Defaults) -> _Codec:
    if tokens[0] in ('{', '('):
        return (_struct if tokens[0] == '{' else _enum)(tokens, defaults)
    token = tokens.popleft()
    if token in ('?', '*'):
        return (_option if token == '?' else _list)(_parse(tokens, defaults))
    if token[0] == '[':
        return _array(int(token[1:-len(']u8')]))
    is_name = bool(tokens) and tokens[0] in ('{', '(')
    return _parse(tokens, defaults) if is_name else _PLAIN[token]


def _flat(layout: str, defaults: _Defaults = _Defaults({})) -> _Codec:
    """The codec of a well-formed layout, with every field in its place."""
    return _parse(deque(re.findall(r'\[\d+\]u8|[\w@]+|[^:=]', layout)), defaults)


def _outermost(layout: str, flat: _Codec) -> _Codec:
    """The codec of a whole value, whose added fields follow the others."""
    if not has_added_fields(layout):
        return flat

    def read(reader: _Reader) -> Any:
        return flat.read(_Reader(convert(layout, TO_FLAT, reader.take(len(reader.data) - reader.at))))
    return _Codec(lambda value: convert(layout, FROM_FLAT, flat.put(value)), read, flat.optional)


@functools.lru_cache(maxsize=256)
def _type_of(layout: str) -> Type:
    try:
        check(library.layout_check, text(layout))
    except Malformed as e:
        raise ValueError(f'the layout "{layout[:80]}": {e}') from None
    whole = _outermost(layout, _flat(layout))
    return Type(layout, whole.put, _whole(whole.read))


@checked
def type_of(layout: str) -> Type:
    """The type that a layout describes. ValueError: the text is no layout of one type.

    Numbers, bool, str and bytes are themselves; id, peer and [N]u8 are hex; ?T is None or a value;
    *T is a list; a struct is a dict; an enum is 'Variant' or {'Variant': {...}}. Decimals, dates,
    times and UUIDs are Decimal, date, datetime and UUID. Encoding also takes their texts, and
    an organism's own classes: a dataclass or NamedTuple for a struct or a variant, and an Enum.
    """
    return _type_of(layout)
