"""An organism's maps and streams. They hold no data: each access goes to the library."""
from __future__ import annotations

from typing import Any, Generic, Iterator, MutableMapping, TypeVar

from .._checked import whole
from .._range_query import _AFTER, _BEFORE, _FROM, _PREFIX, _query
from ..layout import _put_at
from ._hints import Shape
from ._native import RANGE_CURSOR, Call, buffer, native

K = TypeVar('K')
V = TypeVar('V')


class Context:
    """What `self` can reach. Rules, the driver and tests each have their own kind."""

    def address(self) -> int:
        """Of the struct mkf_rule to read from."""
        raise RuntimeError('only a rule can use the replicated state; a driver calls a @query or @command method')

    def writable(self) -> int:
        """The same, to write to."""
        raise RuntimeError('only a rule can change the replicated state; call a @command method')

    def items(self, stream: int) -> list[bytes]:
        raise RuntimeError('an organism cannot read its own stream; keep what its rules need in a Map')

    def call(self) -> Call:
        return Call.from_address(self.address())

    def content(self) -> bytes:
        call = self.call()
        return bytes(call.content[:call.n_content])

    def settings(self) -> bytes:
        raise RuntimeError('settings differ between members, so only drive() can read them; rules read self.content')


class Map(MutableMapping[K, V]):
    """A replicated dict. It iterates in the order of the keys' hashes, which is the same on every member."""
    __slots__ = '_context', '_index', '_key', '_value', '_key_place', '_value_place'

    def __init__(self, context: Context, index: int, name: str, key: Shape, value: Shape) -> None:
        self._context, self._index, self._key, self._value = context, index, key, value
        self._key_place, self._value_place = f'a key of {name}', f'a value of {name}'

    def __contains__(self, key: object) -> bool:
        raw = _put_at(self._key_place, self._key.codec, key)
        return bool(native.rule_get(self._context.address(), self._index, raw, len(raw)))

    def __getitem__(self, key: K) -> V:
        raw, address = _put_at(self._key_place, self._key.codec, key), self._context.address()
        if not native.rule_get(address, self._index, raw, len(raw)):
            raise KeyError(key)
        call = Call.from_address(address)
        value: V = self._value.decode(call.value[:call.n_value])
        return value

    def __setitem__(self, key: K, value: V) -> None:
        raw_key = _put_at(self._key_place, self._key.codec, key)
        raw = _put_at(self._value_place, self._value.codec, value)
        native.rule_set(self._context.writable(), self._index, raw_key, len(raw_key), raw, len(raw))

    def __delitem__(self, key: K) -> None:
        if key not in self:
            raise KeyError(key)
        raw = self._key.codec.put(key)
        native.rule_delete(self._context.writable(), self._index, raw, len(raw))

    def __iter__(self) -> Iterator[K]:
        cursor = buffer(32)
        while native.rule_next(address := self._context.address(), self._index, cursor):
            call = Call.from_address(address)
            yield self._key.decode(call.key[:call.n_key])

    def __len__(self) -> int:
        return int(native.rule_count(self._context.address(), self._index))

    def __eq__(self, other: object) -> bool:
        return super().__eq__(other)  # declared, so that mypy --strict allows comparing with a dict

    def __repr__(self) -> str:
        return repr(dict(self))

    def clear(self) -> None:
        for key in self:  # the inherited method would start a new iteration for each key
            del self[key]


class OrderedMap(Map[K, V]):
    """A Map that iterates in the order of its keys, and reads a range without visiting the rest."""
    __slots__ = ()

    def range(self, *, prefix: Any = None, start: Any = None, stop: Any = None, after: Any = None,
              reverse: bool = False, limit: int = 0) -> Iterator[tuple[K, V]]:
        """The (key, value) pairs within all bounds that are given. The map may change meanwhile.

        prefix: the start of a text or of bytes, or a dict with a struct's leading fields.
        start, stop: the keys from `start` on, and below `stop`. after: the last key of the previous
        page. Each of these three is a key, or such a dict. limit: 0 is no limit.
        """
        bounds = ((_PREFIX, prefix), (_FROM, start), (_BEFORE, stop), (_BEFORE if reverse else _AFTER, after))
        cuts = [cut + self._bound(bound) for cut, bound in bounds if bound is not None]
        return ((self._key.decode(call.key[:call.n_key]), self._value.decode(call.value[:call.n_value]))
                for call in self._steps(_query(cuts, bool(reverse), whole('range', 'limit', limit, 32))))

    def __iter__(self) -> Iterator[K]:
        return self._keys(reverse=False)

    def __reversed__(self) -> Iterator[K]:
        return self._keys(reverse=True)

    def _keys(self, reverse: bool) -> Iterator[K]:
        return (self._key.decode(call.key[:call.n_key]) for call in self._steps(_query([], reverse, 0)))

    def _bound(self, bound: Any) -> bytes:
        fields = self._key.fields
        if fields is None or not isinstance(bound, dict):
            return _put_at(self._key_place, self._key.codec, bound)
        leading = list(fields)[:len(bound)]
        if set(leading) != set(bound):
            raise ValueError(f'{self._key_place}: give its leading fields, of {", ".join(fields)}')
        return b''.join(_put_at(f'{self._key_place}: {name}', fields[name], bound[name]) for name in leading)

    def _steps(self, query: bytes) -> Iterator[Call]:
        cursor = RANGE_CURSOR()
        while native.rule_range_next(address := self._context.address(), self._index, query, len(query), cursor):
            yield Call.from_address(address)


class Stream(Generic[V]):
    """A replicated log for readers to follow. len() counts all items ever appended. Only a test can iterate."""
    __slots__ = '_context', '_index', '_item', '_place'

    def __init__(self, context: Context, index: int, name: str, item: Shape) -> None:
        self._context, self._index, self._item, self._place = context, index, item, f'an item of {name}'

    def append(self, item: V) -> None:
        raw = _put_at(self._place, self._item.codec, item)
        native.rule_append(self._context.writable(), self._index, raw, len(raw))

    def __len__(self) -> int:
        return int(native.rule_count(self._context.address(), self._index))

    def __iter__(self) -> Iterator[V]:
        return map(self._item.decode, self._context.items(self._index))


def no_assignment(owner: Any, name: str, value: object = None) -> None:
    """The __setattr__ of an organism and of its class."""
    raise AttributeError(f'cannot assign "{name}": attributes are neither replicated nor saved. '
                         'Keep state in the entries of a Map, or in local variables of drive()')
