"""The part of coalition.aio.Agent that live() is built on: tool calls, reads and the purse."""
from __future__ import annotations

import asyncio
import inspect
import secrets
import warnings
from typing import Any, Awaitable, Callable, Optional, Sequence, TypeVar, Union

from ._checked import checked, whole
from ._door import Door, Setup, exception_of
from ._known import Known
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

    def __init__(self, setup: Setup, confirm: Optional[Callable[[str], Union[bool, Awaitable[bool]]]] = None,
                 allow_stale: bool = False) -> None:
        self._confirm, self._door, self._allow_stale = confirm, Door(setup), allow_stale
        self._openings = 0
        self.purse = Purse(self)
        self.wallet = Wallet(setup, self._call)

    async def __aenter__(self: _Self) -> _Self:
        await self._door.open()
        self._openings += 1
        return self

    async def __aexit__(self, *_: object) -> None:
        self._door.close()

    async def _call(self, tool: str, **arguments: Any) -> dict[str, Any]:
        return await self._exchange(tool, arguments)

    async def _exchange(self, tool: str, arguments: dict[str, Any], shield: bool = False) -> dict[str, Any]:
        """shield: the gateway finishes a cancelled call, and so keeps its answer for a repeat."""
        def send(confirmed: bool) -> Awaitable[Any]:
            sent = self._door.call(tool, arguments, confirmed)
            return asyncio.shield(sent) if shield else sent

        answer, question = await send(confirmed=False)
        if question and self._confirm is not None:
            allowed = self._confirm(question)
            if (await allowed if inspect.isawaitable(allowed) else allowed) is True:
                answer, _ = await send(confirmed=True)
        if 'error' in answer:
            raise exception_of(answer['error'])
        # Most methods return only the items. An overview has its date, and news is true at any age and now counts as read.
        if 'as_of' in answer and not (self._allow_stale or tool == 'overview' or (tool == 'wait' and answer['items'])):
            raise exception_of({'code': 'unreachable', 'cause': 'unreachable', 'applied': 'no', 'copy': answer,
                                'what': f'the hosts do not answer; to read the copy of {answer["as_of"]}, give Agent() allow_stale=True'})
        if tool == 'read' and 'lost' in answer:
            warnings.warn(f'the first {answer["lost"]} items of {arguments["surface"]} are no longer retained', stacklevel=4)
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
    """A place in a surface. A collection is listed once, and then only its changes are read (tools/changes.c)."""

    def __init__(self, agent: Client, surface: str, after: Optional[str]) -> None:
        self.agent, self.surface, self.more = agent, surface, False
        self.after = surface + after if after == OLDEST else after
        self.deployment: Optional[str] = None
        self.known = Known()
        self.base: Optional[str] = None  # the ref of the state that `known` has, if it is of a single one
        self.rest: dict[str, Any] = {}  # where a list of changes continues

    async def read(self, wait: int = 0, **extra: Any) -> dict[str, Any]:
        if self.after is None:
            return await self.agent._call('read', surface=self.surface, limit=1)
        if self.rest or (self.known and not self.more):
            extra['changes'] = {'known': len(self.known), **self.rest, **({'base': self.base} if self.base else {})}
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
        if 'changes' in page:
            self._note_changes(page, **page.pop('changes'))
        elif page['next'] != self.after:
            self._note_listing(page)
        self.after, self.more, self.deployment = page['next'], page['more'], page['deployment']
        page['items'] = [i for i in page['items'] if 'key' not in i or self.known.update(i['key'], i['value'])]
        if not self.more:
            self.known.end_listing()
        return page

    def _note_listing(self, page: dict[str, Any]) -> None:
        state = _state_of(page['next'])
        if self.after is None or _state_of(self.after) == self.after:
            self.known.begin_listing()
            self.base, self.rest = state, {}
        elif self.base != state:
            self.base = None

    def _note_changes(self, page: dict[str, Any], removed: list[str], whole: bool, skipped: int) -> None:
        if whole and not skipped:
            self.known.begin_listing()
            self.base = None
        for key in removed:
            self.known.update(key, None)
        if page['more']:
            self.rest = {'target': page['next'], 'skip': skipped + len(removed) + len(page['items'])}
            page['next'] = self.surface + OLDEST  # a reader that stores this place must not skip the rest
        else:
            self.base, self.rest = page['next'], {}


def _state_of(place: str) -> str:
    """The ref without its position among the entries."""
    surface, mark, rest = place.rpartition('#')
    return surface + mark + rest.partition('@')[0]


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
