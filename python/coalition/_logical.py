"""Decimals, dates, times and UUIDs as the one field of their layouts (docs/spec/identity.md#logical-types).

The standard modules are imported on first use, so that a WebAssembly module holds only those that it needs.
"""
from __future__ import annotations

import re
from typing import Any, Callable, NamedTuple, Optional

from ._datum import _a

PLACES_MAX = 38
DECIMAL = 'decimal__times_1e'  # and the number of places
DATE, DATETIME, UUID = 'date__days_since_1970:i32', 'utc__microseconds_since_1970:i64', 'uuid__bytes:[16]u8'
_DIGITS_MAX = 39  # of an i128
_EPOCH_ORDINAL = 719163
_DAY = r'([0-9]{4})-([0-9]{2})-([0-9]{2})'
_TIME = _DAY + r'[Tt ]([0-9]{2}):([0-9]{2}):([0-9]{2})(?:\.([0-9]{1,6})0*)?(?:[Zz]|([+-])([0-9]{2}):([0-5][0-9]))'


class Logical(NamedTuple):
    pack: Callable[[Any], Any]    # gives the field's value. TypeError, ValueError: there is no exact one
    unpack: Callable[[Any], Any]  # OverflowError: it is outside the years 1 to 9999
    parse: Callable[[str], Any]   # takes the same texts as the library's JSON


def _match(pattern: str, text: str, example: str) -> tuple[Any, ...]:
    found = re.fullmatch(pattern, text)
    if not found:
        raise ValueError(f'expected a text like {example!r}, got {text[:60]!r}')
    return found.groups()


def _decimal(places: int) -> Logical:
    """None of this uses the thread's context, which could round."""
    from decimal import Decimal

    def pack(value: Any) -> int:
        sign, digits, exponent = _a('Decimal', value, Decimal).as_tuple()
        if not value.is_finite():
            raise ValueError(f'{value} is not a finite amount')
        text = ''.join(map(str, digits))
        stem = text.rstrip('0')
        if not stem:
            return 0
        zeros = exponent + places + len(text) - len(stem)
        if zeros < 0:
            raise ValueError(f'{str(value)[:50]} has more than {places} places; round it with quantize()')
        if len(stem) + zeros > _DIGITS_MAX or not -2**127 <= (units := int('-' * sign + stem + '0' * zeros)) < 2**127:
            raise ValueError(f'{str(value)[:50]} is too large; with its {places} places, 38 digits fit')
        return units

    def parse(text: str) -> Any:
        return Decimal(*_match(r'(-?[0-9]+(?:\.[0-9]+)?)', text, '12.50'))
    return Logical(pack, lambda units: Decimal(f'{units}e-{places}'), parse)


def _date() -> Logical:
    from datetime import date, datetime, timedelta

    def pack(value: Any) -> int:
        if isinstance(value, datetime):  # it is a date too, and would lose its time
            raise TypeError('expected date, got datetime')
        return int(_a('date', value, date).toordinal()) - _EPOCH_ORDINAL
    return Logical(pack, lambda days: date(1970, 1, 1) + timedelta(days),
                   lambda text: date(*map(int, _match(_DAY, text, '2027-01-05'))))


def _datetime() -> Logical:
    from datetime import datetime, timedelta, timezone
    epoch, unit = datetime(1970, 1, 1, tzinfo=timezone.utc), timedelta(microseconds=1)
    first, last = (limit.replace(tzinfo=timezone.utc) - epoch for limit in (datetime.min, datetime.max))

    def pack(value: Any) -> int:
        if _a('datetime', value, datetime).utcoffset() is None:
            raise ValueError('the datetime has no time zone; give it one, such as tzinfo=timezone.utc')
        if not first <= value - epoch <= last:
            raise ValueError(f'in UTC, {value} is outside the years 1 to 9999')
        count, rest = divmod(value - epoch, unit)
        if rest:  # a subclass, such as that of pandas
            raise ValueError(f'{value} is not a whole number of microseconds')
        return int(count)

    def parse(text: str) -> Any:
        *whole, fraction, sign, hours, minutes = _match(_TIME, text, '2027-01-05T09:30:00Z')
        year, month, day, hour, minute, second = map(int, whole)
        offset = timedelta(hours=int(sign + hours), minutes=int(sign + minutes)) if sign else timedelta()
        return datetime(year, month, day, hour, minute, second, int((fraction or '').ljust(6, '0')), timezone(offset))
    return Logical(pack, lambda count: epoch + count * unit, parse)


def _uuid() -> Logical:
    import uuid
    pattern = '(%s)' % '-'.join(f'[0-9a-fA-F]{{{n}}}' for n in (8, 4, 4, 4, 12))
    return Logical(lambda value: _a('UUID', value, uuid.UUID).hex, uuid.UUID,
                   lambda text: uuid.UUID(*_match(pattern, text, '123e4567-e89b-12d3-a456-426614174000')))


def logical_of(field: str) -> Optional[Logical]:
    """field: 'name:layout' of a struct's only field."""
    if field.startswith(DECIMAL):
        found = re.fullmatch(r'(0|[1-9][0-9]?):i128', field[len(DECIMAL):])
        return _decimal(int(found[1])) if found and int(found[1]) <= PLACES_MAX else None
    return _date() if field == DATE else _datetime() if field == DATETIME else _uuid() if field == UUID else None


def as_text(value: Any) -> Any:
    """The text that JSON has for one of these values. Anything else stays as it is."""
    if value is None or isinstance(value, (int, float, str)):
        return value
    if hasattr(value, 'as_tuple'):
        return format(value, 'f')
    return value.isoformat() if hasattr(value, 'isoformat') else str(value)
