"""Declared indexes: ordered maps that follow another map.

An index's key is cut from the encoded entry, so it does not depend on what the author's classes do when they are
built. Its layout names the map, the fields and whether it is unique. So the surface's id covers all three.
"""
from __future__ import annotations

import dataclasses
from typing import Any, Generic, Iterator, Optional, Sequence, TypeVar, get_args, get_origin

from .._checked import whole
from .._datum import _Reader
from .._growth import TO_FLAT, convert, has_added_fields
from .._range_query import _AFTER, _BEFORE, _FROM, _PREFIX, _query
from ..layout import _Codec, _put_at
from ._hints import Fields, Shape, shape_of
from ._kinds import Refusal
from ._native import RANGE_CURSOR, Call, buffer, native
from ._state import Context, Map, OrderedMap

K = TypeVar('K')
V = TypeVar('V')
_KEY_SHOWN = 32  # characters, so that two keys fit into a refusal


@dataclasses.dataclass(frozen=True, init=False)
class On:
    """Says what an Index is on: Annotated[Index[Peer, str], On('assets', 'owner')].
    Each field is one of the map's key, or else of its value. Without any, the index is on the whole value."""
    map: str
    fields: tuple[str, ...]
    unique: bool

    def __init__(self, map: str, *fields: str, unique: bool = False) -> None:
        vars(self).update(map=map, fields=fields, unique=unique)


def _cut(shape: Shape, raw: bytes, names: Sequence[str]) -> dict[str, bytes]:
    """The encodings of a struct's fields, up to the last of those named."""
    reader, parts, missing = _Reader(raw), {}, len(names)
    for name, codec in (shape.fields or {}).items():
        if not missing:
            break
        start = reader.at
        codec.read(reader)
        parts[name] = raw[start:reader.at]
        missing -= name in names
    return parts


class Plan:
    """What one index holds. `number` is its surface's, once those are sorted."""
    number = 0

    def __init__(self, name: str, on: On, since: int, key: Shape, value: Shape, path: str) -> None:
        self.name, self.on, self.since, self.key, self._value = name, on, since, key, value
        known = {**(value.members or {}), **(key.members or {})}
        for field in on.fields:
            if field not in known or on.fields.count(field) > 1:
                raise TypeError(f'{path}: name distinct fields of the key or value of {on.map}, not {field!r}; '
                                f'it has {", ".join(known) or "none, so name only the map"}')
        self.columns = {field: known[field] for field in on.fields} or {'value': value}
        for field, shape in self.columns.items():
            if has_added_fields(shape.nested):
                raise TypeError(f'{path}: a revision has added a field to {field}, and no key may grow; name plain fields')
        self._of_key = [field for field in on.fields if field in (key.members or ())]
        self._of_value = [field for field in on.fields if field not in self._of_key]
        self._grows = has_added_fields(value.layout)
        self._may_be_none = [field for field, shape in self.columns.items() if on.unique and shape.codec.optional]
        last = 'key'
        while last in self.columns:
            last += '_'
        fields = Fields(self.columns if on.unique else {**self.columns, last: key}, {})
        self.shape = Shape(f'{"Unique" * on.unique}IndexOf_{on.map}{fields.layout}', fields.layout, _Codec(fields.put, fields.read))

    def check_hint(self, value: Any, key: Any, path: str) -> None:
        """A type checker believes Index[V, K], so it must be true."""
        hints = get_args(value) if len(self.columns) > 1 and get_origin(value) is tuple else (value,)
        stated = [shape_of(hint, path, stored=True).nested for hint in (*hints, key) if hint is not ...]
        if stated != [shape.nested for shape in (*self.columns.values(), self.key)]:
            types = ', '.join(f'the type of {field}' for field in self.columns)
            raise TypeError(f'{path}: write Index[{f"tuple[{types}]" if len(self.columns) > 1 else types}, '
                            f'the type of the keys of {self.on.map}]')

    def key_of(self, key: bytes, value: Optional[bytes]) -> Optional[bytes]:
        """None: the index has nothing for this entry."""
        if value is None:
            return None
        if not self.on.fields:
            parts = {'value': value}
        else:
            parts = _cut(self._value, convert(self._value.layout, TO_FLAT, value) if self._grows else value, self._of_value)
            if self._of_key:
                parts.update(_cut(self.key, key, self._of_key))
        for field in self._may_be_none:
            if parts[field] == b'\0':
                return None
        return b''.join([parts[field] for field in self.columns]) + (b'' if self.on.unique else key)

    def fill(self, address: int, entries: Iterator[Call]) -> None:
        """Refusal: the index is unique, and the map has duplicates."""
        n_duplicates, example = 0, ''
        for call in entries:
            key = call.key[:call.n_key]
            entry = self.key_of(key, call.value[:call.n_value])
            if entry is None:
                continue
            holder = _stored(address, self.number, entry) if self.on.unique else None
            if holder is None or holder == key:
                native.rule_set(address, self.number, entry, len(entry), key, len(key))
            else:
                n_duplicates += 1
                example = example or ' and '.join(ascii(self.key.decode(raw))[:_KEY_SHOWN] for raw in sorted((holder, key)))
        if n_duplicates:
            raise Refusal(f'unique: {example} in {self.on.map} have the same {", ".join(self.columns)}; '
                          f'remove the duplicates ({n_duplicates}) before adding {self.name}')


def _stored(address: int, number: int, key: bytes) -> Optional[bytes]:
    if not native.rule_get(address, number, key, len(key)):
        return None
    call = Call.from_address(address)
    return bytes(call.value[:call.n_value])


class IndexedMap(Map[K, V]):
    """A Map that has indexes. It is a class of its own so that other maps pay nothing."""
    plans: Sequence[Plan]

    def __setitem__(self, key: K, value: V) -> None:
        self._change(_put_at(self._key_place, self._key.codec, key), _put_at(self._value_place, self._value.codec, value))

    def __delitem__(self, key: K) -> None:
        if key not in self:
            raise KeyError(key)
        self._change(self._key.codec.put(key), None)

    def _fill_new_indexes(self) -> None:
        address = self._context.writable()
        for plan in self.plans:
            if plan.since == Call.from_address(address).revision:
                plan.fill(address, self._entries(address))

    def _entries(self, address: int) -> Iterator[Call]:
        cursor = buffer(32)
        while native.rule_next(address, self._index, cursor):
            yield Call.from_address(address)

    def _change(self, key: bytes, value: Optional[bytes]) -> None:
        """It refuses before it writes anything, since a rule may catch the Refusal."""
        address = self._context.writable()
        before, moves = _stored(address, self._index, key), []
        for plan in self.plans:
            if plan.since and plan.since > Call.from_address(address).revision:
                continue
            old, new = plan.key_of(key, before), plan.key_of(key, value)
            if old == new:
                continue
            if new is not None and plan.on.unique and native.rule_get(address, plan.number, new, len(new)):
                # The other entry may be closed to the sender, so the text does not name it.
                raise Refusal(f'unique: another entry of {plan.on.map} has this {", ".join(plan.columns)}')
            moves.append((plan.number, old, new))
        if value is None:
            native.rule_delete(address, self._index, key, len(key))
        else:
            native.rule_set(address, self._index, key, len(key), value, len(value))
        for number, old, new in moves:
            if old is not None:
                native.rule_delete(address, number, old, len(old))
            if new is not None:
                native.rule_set(address, number, new, len(new), key, len(key))


class IndexedOrderedMap(IndexedMap[K, V], OrderedMap[K, V]):
    def _entries(self, address: int) -> Iterator[Call]:
        return self._steps(_query([], False, 0))


def _successor(prefix: Any) -> Any:
    """The least text or bytes above all that begin so; None if there is none."""
    if isinstance(prefix, bytes):
        stem = prefix.rstrip(b'\xff')
        return stem[:-1] + bytes([stem[-1] + 1]) if stem else None
    text = prefix.rstrip('\U0010ffff')
    return text[:-1] + ('\ue000' if text[-1] == '\ud7ff' else chr(ord(text[-1]) + 1)) if text else None


class Index(Generic[V, K]):
    """The keys K of a map, sorted by a value V of their entries. The library keeps it; rules only read it.

    With several fields, V is a tuple, and a shorter tuple stands for all values that begin so.
    """
    __slots__ = '_context', '_plan'

    def __init__(self, context: Context, plan: Plan) -> None:
        self._context, self._plan = context, plan

    def find(self, value: V | tuple[Any, ...], *, reverse: bool = False, limit: int = 0) -> Iterator[K]:
        """The keys of the entries with this value. limit: 0 is no limit."""
        decode = self._plan.key.decode
        return (decode(call.value[:call.n_value]) for call in self._steps([_PREFIX + self._bound(value)], reverse, limit))

    def get(self, value: V) -> Optional[K]:
        """The first such key, which in a unique index is the only one."""
        return next(self.find(value, limit=1), None)

    def range(self, *, prefix: Any = None, start: Any = None, stop: Any = None, after: Optional[tuple[V, K]] = None,
              reverse: bool = False, limit: int = 0) -> Iterator[tuple[V, K]]:
        """The (value, key) pairs within all bounds that are given. The map may change meanwhile.

        prefix: the start of a text or of bytes; with several fields, a tuple of the leading ones.
        start, stop: the values from `start` on, and below `stop`. after: the last pair of the previous page.
        """
        cuts = [cut + self._bound(bound) for cut, bound in (*self._prefix(prefix), (_FROM, start), (_BEFORE, stop))
                if bound is not None]
        if after is not None:
            key = b'' if self._plan.on.unique else _put_at(f'{self._plan.name}: after', self._plan.key.codec, after[1])
            cuts.append((_BEFORE if reverse else _AFTER) + self._bound(after[0]) + key)
        return map(self._pair, self._steps(cuts, reverse, limit))

    def __contains__(self, value: object) -> bool:
        return any(True for _ in self._steps([_PREFIX + self._bound(value)], False, 1))

    def __iter__(self) -> Iterator[tuple[V, K]]:
        return self.range()

    def __len__(self) -> int:
        return int(native.rule_count(self._context.address(), self._plan.number))

    def _pair(self, call: Call) -> tuple[V, K]:
        plan, raw, key = self._plan, call.key[:call.n_key], call.value[:call.n_value]
        reader = _Reader(raw)
        values = tuple([shape.codec.read(reader) for shape in plan.columns.values()])
        value: Any = values if len(values) > 1 else values[0]
        return value, plan.key.decode(key)

    def _prefix(self, prefix: Any) -> list[tuple[bytes, Any]]:
        """In a struct, the library takes only whole fields as a prefix. So the start of a text becomes two bounds."""
        first, *others = self._plan.columns.values()
        if prefix is None or others or first.nested.lstrip('?') not in ('str', 'bytes'):
            return [(_PREFIX, prefix)]
        self._bound(prefix)  # checks its type
        return [(_FROM, prefix), (_BEFORE, _successor(prefix))]

    def _bound(self, value: Any) -> bytes:
        name, columns = self._plan.name, self._plan.columns
        values = (value,) if len(columns) == 1 else value
        if not isinstance(values, tuple) or len(values) > len(columns):
            raise TypeError(f'{name}: expected a tuple of the leading fields, of {", ".join(columns)}')
        return b''.join(_put_at(f'{name}: {field}', columns[field].codec, part) for field, part in zip(columns, values))

    def _steps(self, cuts: list[bytes], reverse: bool, limit: int) -> Iterator[Call]:
        query, cursor = _query(cuts, bool(reverse), whole(self._plan.name, 'limit', limit, 32)), RANGE_CURSOR()
        while native.rule_range_next(address := self._context.address(), self._plan.number, query, len(query), cursor):
            yield Call.from_address(address)
