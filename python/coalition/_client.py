"""The part of coalition.aio.Agent that live() is built on: tool calls, reads and the purse."""
from __future__ import annotations

import asyncio
import inspect
import secrets
import warnings
from typing import Any, Awaitable, Callable, Optional, Sequence, TypeVar, Union

from ._checked import checked, whole
from ._door import Door, Setup, exception_of
from ._library import Unreachable
from ._policy import Item, _items
from ._queued import ref_of
from ._wallet import Wallet
from .layout import type_of

OLDEST = '#0~00000000'  # as `after`: from the oldest item that is kept
_PAGE, _WAIT_S = 50, 50  # the most that one read allows
_RETRY_S = 1
_Self = TypeVar('_Self', bound='Client')


class Client:
    """A part of Agent. It is open inside `async with`."""

    def __init__(self, setup: Setup, confirm: Optional[Callable[[str], Union[bool, Awaitable[bool]]]] = None) -> None:
        self._confirm, self._door = confirm, Door(setup)
        self.purse = Purse(self)
        self.wallet = Wallet(setup, self._call)

    async def __aenter__(self: _Self) -> _Self:
        await self._door.open()
        return self

    async def __aexit__(self, *_: object) -> None:
        self._door.close()

    async def _call(self, tool: str, **arguments: Any) -> dict[str, Any]:
        answer, question = await self._door.call(tool, arguments)
        if question and self._confirm is not None:
            allowed = self._confirm(question)
            if (await allowed if inspect.isawaitable(allowed) else allowed) is True:
                answer, _ = await self._door.call(tool, arguments, confirmed=True)
        if 'error' in answer:
            raise exception_of(answer['error'])
        if 'as_of' in answer:  # most methods return only the items
            warnings.warn(f'the hosts do not answer, so this is the copy of {answer["as_of"]}', stacklevel=3)
        return dict(answer)

    async def overview(self) -> dict[str, Any]:
        """coalition, you, a society's team, and items: every surface, with what this agent can do there."""
        page = await self._call('overview')
        first, items = page, page['items']
        while page['more']:
            page = await self._call('overview', after=page['next'])
            items += page['items']
        return {key: first[key] for key in ('coalition', 'you', 'team', 'offline', 'as_of', 'age_s') if key in first} | {'items': items}

    async def _key(self, surface: str, key: Any) -> Optional[str]:
        if key is None:
            return None
        layout = (await self._call('read', surface=surface, limit=1))['layout'].rpartition('>')[0]
        if not layout and not isinstance(key, bytes):
            raise ValueError(f'key: {surface} is no map or queue')
        try:
            return 'hex:' + bytes(type_of(layout).encode(key) if layout else key).hex()
        except ValueError:
            if isinstance(key, str) and '#' in key:
                return key  # a ref, which the door resolves as it does for label()
            raise

    async def read(self, surface: str, *, key: Any = None, after: Optional[str] = None, limit: int = 10,
                   wait: int = 0, prefix: Optional[str] = None) -> list[Item]:
        """The newest items, or those after a ref, oldest first; or a collection's entries, whose keys
        begin with `prefix`. It waits up to `wait` seconds for one. NotFound: the key is absent. For
        more than 50, use follow()."""
        return _items(await self._call('read', surface=surface, key=await self._key(surface, key), limit=limit,
                                       after=surface + after if after == OLDEST else after, wait_s=wait, prefix=prefix))

    async def _act(self, tool: str, once: Optional[str], **arguments: Any) -> str:
        return ref_of(await self._call(tool, once=secrets.token_hex(16) if once is None else once, **arguments))


async def _first(waits: Sequence[Awaitable[Any]]) -> None:
    """Until one of them ends; the others are cancelled."""
    tasks = [asyncio.ensure_future(wait) for wait in waits]
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        done.pop().result()
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class _Cursor:
    """A place in a surface."""

    def __init__(self, agent: Client, surface: str, after: Optional[str]) -> None:
        self.agent, self.surface, self.more = agent, surface, False
        self.after = surface + after if after == OLDEST else after
        self.deployment: Optional[str] = None
        # A collection is read whole after each change: its values by key, in the last pass and in this one.
        self.before: dict[str, str] = {}
        self.now: dict[str, str] = {}

    async def read(self, wait: int = 0, **extra: Any) -> dict[str, Any]:
        if self.after is None:
            return await self.agent._call('read', surface=self.surface, limit=1)
        return await self.agent._call('read', surface=self.surface, after=self.after, limit=_PAGE, wait_s=wait,
                                      extra={'deployment': self.deployment, **extra})

    async def peek(self, wait: int) -> dict[str, Any]:
        while True:
            try:
                return await self.read(wait)
            except Unreachable:
                if self.after is None:
                    raise  # it never answered, which is likelier a mistake than an outage
                await asyncio.sleep(_RETRY_S)

    async def take(self, wait: int) -> list[Item]:
        return _items(self.advance(await self.peek(wait)))

    def advance(self, page: dict[str, Any]) -> dict[str, Any]:
        """Moves past a page, and returns it with what is new."""
        moved = page['next'] != self.after
        self.after, self.more, self.deployment = page['next'], page['more'], page['deployment']
        self.now.update((i['key'], i['value']) for i in page['items'] if 'key' in i)
        page['items'] = [i for i in page['items'] if self.before.get(i.get('key')) != i['value']]
        if moved and not self.more:
            self.before, self.now = self.now, {}
        return page


class Purse:
    """The agent's budget in micro-dollars, kept in its HOME. Only its wallet moves money. A step with an id that
    it had before changes nothing. Each returns what is free in 'operating' and 'experiment'."""

    def __init__(self, agent: Client) -> None:
        self._agent = agent

    async def free(self) -> dict[str, int]:
        return await self._agent._call('purse')

    @checked
    async def _step(self, do: str, id: str, amount: int, **more: Any) -> dict[str, int]:
        return await self._agent._call('purse', do=do, id=id, amount=whole(do, 'amount', amount, 63), **more)

    async def earn(self, id: str, amount: int, *, share: float = 0.2) -> dict[str, int]:
        """Adds an income; `share` of it is for experiments."""
        return await self._step('earn', id, amount, share_bps=round(share * 10000))

    async def hold(self, id: str, amount: int, *, part: str = 'operating') -> dict[str, int]:
        """Sets an amount aside. Refused: that part has less; the other one never lends."""
        return await self._step('hold', id, amount, part=part)

    async def pay(self, id: str, amount: int) -> dict[str, int]:
        """Spends up to what was held under that id, and frees the rest."""
        return await self._step('pay', id, amount)
