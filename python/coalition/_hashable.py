"""Keys and set elements that dict() and set() accept, although a struct is a dict and a sequence is a list."""
from __future__ import annotations

from typing import Any, Dict, Hashable, List


def _frozen(value: object) -> Hashable:
    if isinstance(value, dict):
        return frozenset((name, _frozen(item)) for name, item in value.items())
    return tuple(map(_frozen, value)) if isinstance(value, list) else value


class _Struct(Dict[Any, Any]):
    def __hash__(self) -> int:  # type: ignore[override]
        return hash(_frozen(self))


class _Sequence(List[Any]):
    def __hash__(self) -> int:  # type: ignore[override]
        return hash(_frozen(self))


def hashable(value: Any) -> Any:
    """An equal value. Do not change it while a dict or a set holds it."""
    if type(value) is dict:
        return _Struct(value)
    return _Sequence(value) if type(value) is list else value
