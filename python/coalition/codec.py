"""Values as bytes and back: the datum encoding (postcard) of the types that Python code uses.

A `Type` has the name under which the library knows it, and the two directions. Values of
structured types (AtlasCard, PriceTick) come as dictionaries, decoded by the library.
"""
from __future__ import annotations

import struct
from typing import Any, Optional

from ._datum import BOOL as BOOL, BYTES as BYTES, sequence as sequence  # noqa: F401
from ._datum import Type as Type, _a, _fixed, _Reader, _whole, sized as sized, varint as varint
from .layout import type_of


def _no_encode(value: Any) -> bytes:
    raise TypeError('values of this type are only read')


def _field(value: Any, name: str) -> Any:
    if name not in _a('a dict', value, dict):
        raise ValueError(f'expected a dict with "{name}"')
    return value[name]


def _unsigned(value: Any) -> bytes:
    return varint(_a('int', value, int))


def _float(value: Any) -> bytes:
    try:
        return struct.pack('<d', float(_a('float', value, float, int)))
    except OverflowError:
        raise ValueError('the int is too large for a float') from None


def _zigzag(value: Any) -> bytes:
    if not -2**63 <= _a('int', value, int) < 2**63:
        raise ValueError(f'{value} is no i64')
    return varint(value << 1 if value >= 0 else (-value << 1) - 1)


def _unzigzag(reader: _Reader) -> int:
    raw = reader.varint()
    return raw >> 1 if raw & 1 == 0 else -(raw >> 1) - 1


STR = Type('str', lambda v: sized(_a('str', v, str).encode()),
           _whole(lambda r: r.take(r.varint()).decode()))
U64 = Type('u64', _unsigned, _whole(_Reader.varint))
I64 = Type('i64', _zigzag, _whole(_unzigzag))
F64 = Type('f64', _float, _whole(lambda r: struct.unpack('<d', r.take(8))[0]))
ID = Type('id', _fixed(32), _whole(lambda r: r.take(32).hex()))
PEER = Type('peer', _fixed(32), _whole(lambda r: r.take(32).hex()))
MEMBER_ID = Type('member_id', _fixed(20), _whole(lambda r: r.take(20).hex()))
ATLAS_CARD = Type('AtlasCard', _no_encode, None)
PRICE_TICK = Type('PriceTick', _no_encode, None)
SCORE = Type('Score', lambda v: _unsigned(_field(v, 'score_bps')) +
             _unsigned(_field(v, 'valid_until_ms')), None)
SETTLEMENT = Type('Settlement', lambda v: _fixed(32)(_field(v, 'evidence')) +
                  _unsigned(_field(v, 'valid_until_ms')), None)


def layout(text: str) -> Type:
    """The type that a layout text describes; another name for coalition.type_of()."""
    return type_of(text)


def option(value: Optional[bytes]) -> bytes:
    """A byte 0, or 1 and the value."""
    return b'\x00' if value is None else b'\x01' + value
