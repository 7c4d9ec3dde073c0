"""The query own_NAME of a map with the mark OwnAccount. It has the layouts and pages of lib/organism/closed.c."""
from __future__ import annotations

import dataclasses
from typing import Any, Optional, get_args, get_origin

from .._range_query import _AFTER, _PREFIX, _query
from ._definition import query
from ._hints import OwnAccount, closure_of, hints_of, outermost, shape_of, since_of
from ._indexes import Index, On
from ._state import Map, OrderedMap

_PAGE_ENTRIES = 1000
_PAGE_BYTES = 48 << 10  # of an answer's 64 KiB
_ENTRY_BYTES = 16       # what the place of its added fields can take


def _record(name: str, **fields: Any) -> Any:
    return dataclasses.make_dataclass(name, list(fields.items()), frozen=True)


def _index_key(on: On, value: Any, key: Any) -> Any:
    """A class with the fields that Plan gives the index's key."""
    names = on.fields or ('value',)
    fields = dict(zip(names, get_args(value) if len(names) > 1 else (value,)))
    last = 'key'
    while last in fields:
        last += '_'
    return _record('Key', **fields, **({} if on.unique else {last: key}))


def _own_query(name: str, path: str, key_hint: Any, value_hint: Any, is_ordered: bool) -> Any:
    key, value = (outermost(shape_of(hint, path, stored=True)) for hint in (key_hint, value_hint))
    first = next(iter(key.members.values())) if key.members and is_ordered else key
    if first.nested != 'id':
        raise TypeError(f"{path}: OwnAccount needs a map whose key is an Id, or an ordered map or index whose key's first field is one")
    entry = _record('Entry', key=key_hint, value=value_hint)
    entries = _record('Entries', entries=tuple.__class_getitem__((entry, ...)), more=bool)

    def own(self: Any, after: Any = None) -> Any:
        account = self.account
        if not is_ordered:
            source = getattr(self, name)
            return entries((entry(account, source[account]),) if after is None and account in source else (), False)
        number = [surface.name for surface in self._definition.surfaces].index(name)
        view: OrderedMap[Any, Any] = OrderedMap(self._context, number, name, key, value)
        cuts = [_PREFIX + bytes.fromhex(account)] + ([] if after is None else [_AFTER + key.codec.put(after)])
        page: list[Any] = []
        size = 0
        for call in view._steps(_query(cuts, False, 0)):
            raw_key, raw = call.key[:call.n_key], call.value[:call.n_value]
            size += len(raw_key) + len(raw) + _ENTRY_BYTES
            if page and (size > _PAGE_BYTES or len(page) == _PAGE_ENTRIES):
                return entries(tuple(page), True)
            page.append(entry(key.decode(raw_key), value.decode(raw)))
        return entries(tuple(page), False)

    own.__annotations__ = {'after': Optional[key_hint], 'return': entries}
    own.__doc__ = f"The entries of {name} that belong to the caller's account."
    setattr(own, '_own_account', True)
    return own


def add_own_queries(cls: type, since: int) -> None:
    """since: the revision from which there are accounts. Definition reports what else is wrong with a hint."""
    hints = hints_of(cls)
    for name, hint in hints.items():
        mark, path = closure_of(hint), f'{cls.__name__}.{name}'
        if not isinstance(mark, OwnAccount):
            continue
        kind, types = get_origin(get_args(hint)[0]), get_args(get_args(hint)[0])
        on = next((note for note in hint.__metadata__ if isinstance(note, On)), None)
        if kind is Index and on:
            types = _index_key(on, *types), types[1]
        elif kind not in (Map, OrderedMap):
            raise TypeError(f'{path}: OwnAccount goes on a Map[K, V], an OrderedMap[K, V] or an index')
        if hasattr(cls, f'own_{name}') and not hasattr(getattr(cls, f'own_{name}'), '_own_account'):
            raise TypeError(f'{path}: clients read their own entries with the query own_{name}; give your method another name')
        first = max(since, mark.revision, since_of(hint), since_of(hints.get(on.map)) if on else 0)
        type.__setattr__(cls, f'own_{name}', query(since=first)(_own_query(name, path, types[0], types[1], kind is not Map)))
