"""coalition.aio.Agent.watch(), on the gateway's tool `watch_map` (clients/gateway/tools/watches.c)."""
from __future__ import annotations

import asyncio
import secrets
from collections import deque
from contextlib import suppress
from typing import Any, Optional, Union

from ._client import Client
from ._errors import MosaikError, Unreachable
from ._known import Known
from ._policy import _decode
from .agent import Surface
from .watches import Change, Outage, _encode_prefix

_WAIT_MS, _OFFLINE_WAIT_MS, _PAUSE_S = 50000, 500, 0.2


class AsyncWatch:
    """Use it with `async for`. After Stale or a cancelled wait, reading on misses and repeats nothing.

    online: did a member serve it when it was last read?"""

    def __init__(self, agent: Client, surface: str, key: Any, prefix: Union[str, bytes], stale_after: Optional[float]) -> None:
        self._id: Optional[str] = None
        if key is not None and prefix:
            raise ValueError('watch(): give a key or a prefix, not both')
        self._agent, self._surface, self._key, self._prefix = agent, surface, key, prefix
        self._outage, self._known, self._lock = Outage(surface, stale_after), Known(), asyncio.Lock()
        self._selection: dict[str, str] = {}
        self._ready: deque[tuple[int, str, Optional[str]]] = deque()
        self._layout, self._received = '', 0
        self.online = self._closed = False

    async def _open(self) -> None:
        self._layout = (await self._agent._call('watch_map', surface=self._surface))['layout']
        typed = Surface.of_layout('map', 'watch', self._layout)
        typed.name = self._surface
        self._selection = ({'prefix': _encode_prefix(typed, self._prefix).hex()} if self._key is None else
                           {'key': typed.encode_key(self._key).hex()})
        self._id, self._received, self._loop = secrets.token_hex(32), 0, asyncio.get_running_loop()
        self._known.begin_listing()

    def _take(self, events: list[tuple[int, Optional[str], Optional[str]]]) -> None:
        self._received += len(events)
        for version, key, value in events:
            if key is None:
                self._ready.extend((version, gone, None) for gone in self._known.end_listing())
            elif self._known.update(key, value):
                self._ready.append((version, key, value))

    async def _fetch(self) -> None:
        try:
            page = await self._agent._call('watch_map', surface=self._surface, id=self._id, after=self._received, online=self.online,
                                           wait_ms=_WAIT_MS if self.online else _OFFLINE_WAIT_MS, **self._selection)
        except Unreachable:
            page = {}
            await asyncio.sleep(_PAUSE_S)
        if page.get('lost'):
            self._id = None
        self.online = page.get('online', False)
        self._take(page.get('events', []))
        self._outage.observe(self.online or self._closed or bool(page.get('events')))

    def __aiter__(self) -> AsyncWatch:
        return self

    async def __anext__(self) -> Change:
        async with self._lock:
            while not self._ready and not self._closed:
                await (self._open() if self._id is None else self._fetch())
            if self._closed:
                raise StopAsyncIteration
            version, key, value = self._ready.popleft()
        key_layout, _, value_layout = self._layout.rpartition('>')
        return Change(_decode(key_layout, key), _decode(value_layout, value), version, value is None)

    async def __aenter__(self) -> AsyncWatch:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        self._closed, self.online = True, False
        if self._id is not None:
            await _end(self._agent, self._id)
            self._id = None

    def __del__(self) -> None:
        if self._id is not None:
            with suppress(RuntimeError):  # the event loop has ended
                self._loop.call_soon_threadsafe(_end_soon, self._agent, self._id)


async def _end(agent: Client, id: str) -> None:
    with suppress(MosaikError):
        await agent._call('watch_map', id=id, close=True)


def _end_soon(agent: Client, id: str) -> None:
    if agent._door._is_open:
        asyncio.ensure_future(_end(agent, id))
