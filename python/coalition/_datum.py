"""The pieces of the datum encoding from which codec.py and layout.py build their types."""
from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Callable, Optional

_ONE_BYTE = [bytes([value]) for value in range(0x80)]


def varint(value: int, bits: int = 64) -> bytes:
    """An unsigned integer, seven bits a byte, low ones first."""
    if 0 <= value < 0x80:
        return _ONE_BYTE[value]
    if value < 0 or value >> bits:
        raise ValueError(f'{value} is no u{bits}')
    out = bytearray()
    while value >= 0x80:
        out.append(value & 0x7f | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def sized(value: bytes) -> bytes:
    """A length, then the bytes."""
    return varint(len(value)) + value


class _Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, n: int) -> bytes:
        start = self.at
        end = start + n
        if end > len(self.data):
            raise ValueError('cut off')
        self.at = end
        return self.data[start:end]

    def varint(self, bits: int = 64) -> int:
        value = shift = 0
        while True:
            try:
                byte = self.data[self.at]
            except IndexError:
                raise ValueError('cut off') from None
            self.at += 1
            if byte < 0x80 and not shift:
                return byte
            value |= (byte & 0x7f) << shift
            shift += 7
            if byte < 0x80 or shift >= bits:
                break
        if byte >= 0x80 or value >> bits or (byte == 0 and shift > 7):
            raise ValueError(f'not a minimal u{bits}')
        return value


def _whole(read: Callable[[_Reader], Any]) -> Callable[[bytes], Any]:
    def decode(data: bytes) -> Any:
        reader = _Reader(data)
        value = read(reader)
        if reader.at != len(data):
            raise ValueError('bytes after the end')
        return value
    return decode


@dataclass(frozen=True)
class Type:
    """How values of one type become bytes. `decode` None: the library decodes it (JSON)."""
    name: str
    encode: Callable[[Any], bytes]
    decode: Optional[Callable[[bytes], Any]]


def sequence(items: list[bytes]) -> bytes:
    """A count, then the items."""
    return varint(len(items)) + b''.join(items)


def _a(wanted: str, value: Any, *types: type) -> Any:
    """The value, if it is of one of the types; a bool is not a number."""
    if type(value) is types[0]:
        return value
    if not isinstance(value, types) or (isinstance(value, bool) and bool not in types):
        came = 'None' if value is None else type(value).__name__
        raise TypeError(f'expected {wanted}, got {came}')
    return value


def _fixed(size: int) -> Callable[[Any], bytes]:
    def encode(value: Any) -> bytes:
        _a(f'str ({2 * size} hex digits) or bytes', value, str, bytes, bytearray)
        try:
            raw = bytes.fromhex(value) if isinstance(value, str) else bytes(value)
        except ValueError:
            raw = b''
        if len(raw) != size:
            raise ValueError(f'expected {2 * size} hex digits or {size} bytes')
        return raw
    return encode


def _bool(reader: _Reader) -> bool:
    byte = reader.take(1)[0]
    if byte > 1:
        raise ValueError('not a bool')
    return byte == 1


def _put_bytes(value: Any) -> bytes:
    raw = value if type(value) is bytes else bytes(_a('bytes', value, bytes, bytearray, memoryview))
    return varint(len(raw)) + raw


BYTES = Type('bytes', _put_bytes, _whole(lambda r: r.take(r.varint())))
BOOL = Type('bool', lambda v: bytes([_a('bool', v, bool)]), _whole(_bool))
