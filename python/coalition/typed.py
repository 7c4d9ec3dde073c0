"""What the stubs of `coalition handshake` stand on (docs/reference/python-clients.md)."""
from __future__ import annotations

import re
from typing import Any, Iterator, Optional, Protocol, TypeVar

from . import aio
from ._vouching import QueryResult
from .agent import Bond
from .collections import lookup
from .watches import Watch

__all__ = ['AsyncChanges', 'AsyncClient', 'ChangeOf', 'Changes', 'Client']
K = TypeVar('K', covariant=True)
V = TypeVar('V', covariant=True)


class ChangeOf(Protocol[K, V]):
    """A Change with the types of its map."""
    @property
    def key(self) -> K:
        ...

    @property
    def value(self) -> Optional[V]:
        ...

    @property
    def version(self) -> int:
        ...

    @property
    def removed(self) -> bool:
        ...


class Changes(Protocol[K, V]):
    """A Watch with the types of its map."""
    @property
    def online(self) -> bool:
        ...

    def next(self, timeout: float = ...) -> ChangeOf[K, V]:
        ...

    def close(self) -> None:
        ...

    def __iter__(self) -> Iterator[ChangeOf[K, V]]:
        ...

    def __enter__(self) -> Changes[K, V]:
        ...

    def __exit__(self, *_: object) -> None:
        ...


class AsyncChanges(Protocol[K, V]):
    """The same for asyncio."""
    @property
    def online(self) -> bool:
        ...

    async def aclose(self) -> None:
        ...

    def __aiter__(self) -> AsyncChanges[K, V]:
        ...

    async def __anext__(self) -> ChangeOf[K, V]:
        ...

    async def __aenter__(self) -> AsyncChanges[K, V]:
        ...

    async def __aexit__(self, *_: object) -> None:
        ...


def _arguments(whole: Any, fields: dict[str, Any]) -> Any:
    if whole is not None and fields:
        raise TypeError('call(): give the arguments either as one value or by keyword')
    return fields if whole is None else whole


def _surface_name(*parts: str) -> str:
    return ':'.join(re.sub('[%#~: \t]', lambda found: f'%{ord(found[0]):02x}', part) for part in parts)


class Client:
    """An organism's calls and maps, on a bond to it."""
    role = ''

    def __init__(self, bond: Bond) -> None:
        self._bond = bond

    def call(self, name: str, arguments: Any = None, /, *, timeout: float = 10, **fields: Any) -> Any:
        return self._bond.call(name, _arguments(arguments, fields), timeout)

    def query_with(self, name: str, arguments: Any = None, /, **options: Any) -> QueryResult[Any]:
        return self._bond.query_with(name, arguments, **options)

    def get(self, name: str, /, key: Any, timeout: float = 10) -> Any:
        return lookup(self._bond.wait(timeout), name, key, timeout=timeout)

    def watch(self, name: str, /, key: Any = None, **options: Any) -> Changes[Any, Any]:
        return Watch(self._bond, name, key, **options)


class AsyncClient:
    """The same on an agent of coalition.aio."""
    role = ''

    def __init__(self, agent: aio.Agent) -> None:
        self._agent = agent

    async def call(self, name: str, arguments: Any = None, /, *, once: Optional[str] = None, **fields: Any) -> Any:
        return await self._agent.call(self.role, name, _arguments(arguments, fields), once=once)

    async def query_with(self, name: str, arguments: Any = None, /, **options: Any) -> QueryResult[Any]:
        return await self._agent.query_with(self.role, name, arguments, **options)

    async def get(self, name: str, /, key: Any) -> Any:
        return (await self._agent.read(_surface_name(self.role, name), key=key))[0].value

    def watch(self, name: str, /, key: Any = None, **options: Any) -> AsyncChanges[Any, Any]:
        return self._agent.watch(_surface_name(self.role, name), key, **options)
