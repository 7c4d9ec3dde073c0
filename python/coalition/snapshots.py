"""What a collection's snapshot() returns: its content at one version, read like the collection itself.

A snapshot uses no network, and stays valid after its agent is closed. Keys are compared by their encoding, as in the
collection.
"""
from __future__ import annotations

from typing import AbstractSet, Any, ItemsView, Iterable, Iterator, Mapping, Optional, Sequence, Tuple, ValuesView

from .agent import Surface

__all__ = ['MapSnapshot', 'SetSnapshot', 'VecSnapshot', 'ValueSnapshot', 'QueueSnapshot']

Ranked = Tuple[int, Any, Any]


class _Snapshot:
    def __init__(self, version: int) -> None:
        self._version = version

    @property
    def version(self) -> int:
        """The version of the collection that it shows."""
        return self._version


# These two look no key up, since a key of a later revision may have fields that this program cannot encode.
class _Items(ItemsView[Any, Any]):
    _mapping: MapSnapshot

    def __iter__(self) -> Iterator[Tuple[Any, Any]]:
        return iter(self._mapping._entries.values())


class _Values(ValuesView[Any]):
    _mapping: MapSnapshot

    def __iter__(self) -> Iterator[Any]:
        return (value for _, value in self._mapping._entries.values())


class MapSnapshot(_Snapshot, Mapping[Any, Any]):
    """A read-only mapping."""

    def __init__(self, version: int, surface: Surface, entries: dict[bytes, Tuple[Any, Any]],
                 wanted: Optional[AbstractSet[bytes]] = None) -> None:
        super().__init__(version)
        self._surface, self._entries, self._wanted = surface, entries, wanted

    def __getitem__(self, key: Any) -> Any:
        encoded = self._surface.encode_key(key)
        if self._wanted is not None and encoded not in self._wanted:  # a KeyError would say that the map lacks it
            raise ValueError(f'{key!r} is not among the keys that were given to snapshot()')
        entry = self._entries.get(encoded)
        if entry is None:
            raise KeyError(key)
        return entry[1]

    def __iter__(self) -> Iterator[Any]:
        return (key for key, _ in self._entries.values())

    def __len__(self) -> int:
        return len(self._entries)

    def items(self) -> ItemsView[Any, Any]:
        return _Items(self)

    def values(self) -> ValuesView[Any]:
        return _Values(self)

    def __repr__(self) -> str:
        return f'<MapSnapshot of version {self.version}: {list(self._entries.values())}>'


class SetSnapshot(_Snapshot, AbstractSet[Any]):
    """A read-only set. Its operators give a frozenset."""

    def __init__(self, version: int, surface: Surface, elements: dict[bytes, Any]) -> None:
        super().__init__(version)
        self._surface, self._elements = surface, elements

    @classmethod
    def _from_iterable(cls, it: Iterable[Any]) -> frozenset[Any]:
        return frozenset(it)

    def __contains__(self, element: Any) -> bool:
        return self._surface.encode_value(element) in self._elements

    def __iter__(self) -> Iterator[Any]:
        return iter(self._elements.values())

    def __len__(self) -> int:
        return len(self._elements)

    def __repr__(self) -> str:
        return f'<SetSnapshot of version {self.version}: {list(self)}>'


class VecSnapshot(_Snapshot, Sequence[Any]):
    """A read-only sequence."""

    def __init__(self, version: int, elements: Tuple[Any, ...]) -> None:
        super().__init__(version)
        self._elements = elements

    def __getitem__(self, index: Any) -> Any:
        return self._elements[index]

    def __len__(self) -> int:
        return len(self._elements)

    def __repr__(self) -> str:
        return f'<VecSnapshot of version {self.version}: {list(self)}>'


class ValueSnapshot(_Snapshot):
    """Of a Cell or a Once."""

    def __init__(self, version: int, value: Tuple[Any, ...]) -> None:
        super().__init__(version)
        self._value = value

    def get(self, default: Any = None) -> Any:
        return self._value[0] if self._value else default

    def __len__(self) -> int:
        return len(self._value)

    def __repr__(self) -> str:
        return f'<ValueSnapshot of version {self.version}: {self.get()!r}>'


class QueueSnapshot(_Snapshot):
    """Entries (priority, key, value), by priority, then by key."""

    def __init__(self, version: int, surface: Surface, entries: list[Ranked]) -> None:
        super().__init__(version)
        self._surface, self._entries = surface, entries
        self._by_key = {surface.encode_key(entry[1]): entry for entry in entries}

    def get(self, key: Any, default: Any = None) -> Any:
        entry = self._by_key.get(self._surface.encode_key(key))
        return default if entry is None else entry[2]

    def priority(self, key: Any) -> Optional[int]:
        entry = self._by_key.get(self._surface.encode_key(key))
        return None if entry is None else entry[0]

    def at(self, rank: int) -> Ranked:
        """0 is the lowest, -1 the highest."""
        return self._entries[rank]

    def min(self) -> Optional[Ranked]:
        return self._entries[0] if self._entries else None

    def max(self) -> Optional[Ranked]:
        return self._entries[-1] if self._entries else None

    def __contains__(self, key: Any) -> bool:
        return self._surface.encode_key(key) in self._by_key

    def __iter__(self) -> Iterator[Ranked]:
        return iter(self._entries)

    def __len__(self) -> int:
        return len(self._entries)

    def __repr__(self) -> str:
        return f'<QueueSnapshot of version {self.version}: {self._entries}>'
