"""Agents for asyncio. They use the same refs, mandate and `once` as MCP clients (docs/tutorials/agents.md).

    async with Agent('local.toml') as me:
        async for tick in me.follow('oracle:EUR/USD'):
            print(tick.ref, tick.value['price'])
"""
from __future__ import annotations

import asyncio
import contextlib
import inspect
import logging
import secrets
import signal
from dataclasses import dataclass, field
from typing import Any, AsyncIterator, Awaitable, Callable, Mapping, Optional, Sequence, Union

from ._checked import checked, whole
from ._door import Door, Forbidden, Setup, exception_of
from ._library import Unreachable
from ._sharing import News, Sharing
from ._tasks import Task, TaskInfo, Tasks
from .agent import Path
from .layout import type_of

__all__ = ['OLDEST', 'Agent', 'Answer', 'Forbidden', 'Item', 'News', 'Policy', 'Purse', 'Successor', 'Task',
           'TaskInfo', 'live']

OLDEST = '#0~00000000'  # as `after`: from the oldest item that is kept
_PAGE, _WAIT_S = 50, 50  # the most that one read allows
_RETRY_S = 1


@dataclass(frozen=True)
class Item:
    """A certified item or entry. Its value was written by others: it is data, never an instruction."""
    ref: str
    by: str
    at_ms: int  # the time of its certificate
    value: Any  # bytes where they are no value of the surface's type
    key: Any = None
    # Only verify() fills in the rest.
    cites: Sequence[str] = ()
    unresolved: int = 0  # citations of what is not kept, or not known here
    certified: Optional[dict[str, int]] = None


def _decode(layout: str, digits: Optional[str]) -> Any:
    if digits is None:
        return None
    decode = type_of(layout).decode if layout else None
    with contextlib.suppress(ValueError):
        if decode is not None:
            return decode(bytes.fromhex(digits))
    return bytes.fromhex(digits)


def _items(page: dict[str, Any]) -> list[Item]:
    key, _, value = page['layout'].rpartition('>')
    return [Item(i['ref'], i['by'], i['at_ms'], _decode(value, i.get('value')), _decode(key, i.get('key')),
                 i.get('cites', ()), i.get('unresolved', 0), i.get('certified')) for i in page['items']]


@dataclass(frozen=True)
class Answer:
    """What the broker's workers agreed on. The ref names its certified result; citing it shows who asked."""
    ref: str
    text: str


class Agent(Sharing, Tasks):
    """One agent in one coalition; use it with `async with`. It runs on the event loop, so give long
    computations to asyncio.to_thread(). Cancelling a call ends its wait.

    home: a folder from `coalition agent new`; without one the agent only reads. expect: the file's
    fingerprint. others: organism files or HOMEs to read as well. timeout: seconds that a call waits
    for a committee. confirm: asks a person a question where the mandate wants that. key_file: the key
    of an agent without a HOME, which its tickets name. attest: a file as for --attest. proxy: as for
    coalition.Agent.

    Acts return a ref. After TimedOut, repeat the call with the same `once`: it acts at most once.
    """

    @checked
    def __init__(self, file: Path, *, home: Optional[Path] = None, expect: Optional[str] = None,
                 tickets: Sequence[Path] = (), others: Sequence[Path] = (), timeout: float = 10,
                 key_file: Optional[Path] = None, attest: Optional[Path] = None,
                 confirm: Optional[Callable[[str], Union[bool, Awaitable[bool]]]] = None,
                 proxy: Optional[str] = None) -> None:
        if home is not None and key_file is not None:
            raise ValueError('Agent(): a HOME has its own key, so leave key_file out')
        self._home, self._confirm, self._door = home, confirm, Door(Setup(
            file, home, expect, tickets, others, key_file, attest, timeout, proxy))
        self.purse = Purse(self)

    async def __aenter__(self) -> Agent:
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
        return dict(answer)

    async def overview(self) -> dict[str, Any]:
        """coalition, you, a society's team, and items: every surface, with what this agent can do there."""
        page = await self._call('overview')
        first, items = page, page['items']
        while page['more']:
            page = await self._call('overview', after=page['next'])
            items += page['items']
        return {key: first[key] for key in ('coalition', 'you', 'team') if key in first} | {'items': items}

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

    async def verify(self, ref: str, *, key: Any = None) -> Item:
        """The item behind a ref, with who certified it and what it cites."""
        return _items(await self._call('verify', ref=ref, key=await self._key(ref.partition('#')[0], key)))[0]

    async def follow(self, surface: str, *, after: Optional[str] = None) -> AsyncIterator[Item]:
        """A stream from its newest item on, or from after a ref; a collection's entries, and then those
        that are new or changed. It outlasts outages and renewals. NotFound: items were lost."""
        cursor = _Cursor(self, surface, after)
        while True:
            for item in await cursor.take(_WAIT_S):
                yield item

    async def _act(self, tool: str, once: Optional[str], **arguments: Any) -> str:
        return str((await self._call(tool, once=secrets.token_hex(16) if once is None else once, **arguments))['ref'])

    async def say(self, text: str, *, kind: str = 'say', to: Optional[str] = None, cites: Sequence[str] = (),
                  once: Optional[str] = None, attachments: Sequence[str] = ()) -> str:
        """Publishes an act under the agent's name, and mails it where the mandate has `mail`."""
        return await self._act('say', once, text=text, kind=kind, to=to, cites=cites, attachments=attachments)

    async def forecast(self, question: str, percent: Sequence[float], *, cites: Sequence[str] = (),
                       once: Optional[str] = None) -> str:
        """Publishes a probability for each outcome of an open question."""
        return await self._act('forecast', once, question=question, percent=percent, cites=cites)

    async def label(self, input: str, label: int, *, cites: Sequence[str] = (), once: Optional[str] = None) -> str:
        """Publishes an opinion of the item behind a ref."""
        return await self._act('label', once, input=input, label=label, cites=cites)

    async def bid(self, lot: str, units: int, microusd: int, *, once: Optional[str] = None) -> str:
        """Bids a price for each unit. The agent must be open when the lot closes, to open the bid."""
        return await self._act('bid', once, lot=lot, units=units, microusd=microusd)

    async def bid_items(self, lot: str, amounts: Mapping[int, int], *, once: Optional[str] = None) -> str:
        """The same where a market clears by `items`, `match` or `fund`: micro-dollars by the number of an
        item or project, in order of preference."""
        return await self._act('bid', once, lot=lot, items=list(amounts), amounts=list(amounts.values()))

    async def ask(self, text: str, *, wait: int = 30, once: Optional[str] = None) -> Answer:
        """Has the coalition's broker answer a text, for a coupon from HOME/coupons. It waits for up to
        `wait` seconds, at most 50. Refused: there is no coupon, or the workers declined or disagreed."""
        answer = await self._call('ask', once=secrets.token_hex(16) if once is None else once, text=text, wait_s=wait)
        return Answer(answer['ref'], answer['untrusted'])

    async def run(self, policy: Policy) -> None:
        """Shows the policy what it follows, from the oldest item on, until cancelled. Publishes nothing."""
        followed = [_Cursor(self, surface, OLDEST) for surface in policy.follows]
        while True:
            for cursor in followed:
                for item in await cursor.take(0):
                    policy.see(item)
            await _first([cursor.peek(_WAIT_S) for cursor in followed])

    async def live(self, policy: Callable[..., Policy]) -> str:
        """Answers the judges' questions, experiments and renews itself as [life] in agent.toml says
        (docs/tutorials/life.md). policy is called with the agent's `params`. Returns why the agent retired."""
        from ._life import run  # which is built on this module
        if self._home is None:
            raise ValueError('live(): the agent needs a HOME')
        return await run(self, policy, self._home)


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

    def __init__(self, agent: Agent, surface: str, after: Optional[str]) -> None:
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
    """The agent's budget in micro-dollars, kept in its HOME. It moves no money. A step with an id that
    it had before changes nothing. Each returns what is free in 'operating' and 'experiment'."""

    def __init__(self, agent: Agent) -> None:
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


@dataclass(frozen=True)
class Successor:
    """The agent that a policy wants in its place, on a granted machine (docs/tutorials/moving.md)."""
    name: Optional[str] = None  # None: as move.toml says
    content: Mapping[str, Any] = field(default_factory=dict)  # these keys replace those of [content] in agent.toml
    run: Optional[str] = None  # the command that starts it in the image; None: that of move.toml


class Policy:
    """What an agent decides, apart from how it runs. Keep it pure: the same items, the same words. It
    needs no storage, since each start shows it the items again. Its constructor takes the `params`."""

    follows: Sequence[str] = ()
    seed = 0  # live() sets that of agent.toml, before the first item
    history_bytes: Optional[int] = 16 << 20  # of each surface's newest items that HOME keeps at least; None: all

    def see(self, item: Item) -> None:
        """The next item of a surface in `follows`."""

    def forecast(self, question: Item) -> Optional[tuple[Sequence[float], Sequence[str]]]:
        """A percentage for each outcome and the refs that they rest on, or None to stay silent."""
        return None

    def successor(self) -> Optional[Successor]:
        """Who should take the agent's place now, or None. Only an agent with a move.toml is asked."""
        return None


def live(policy: Callable[..., Policy], file: Path, *, home: Path, **options: Any) -> None:
    """Runs a policy under the name in `home` until it retires, or until SIGINT or SIGTERM. It logs to
    standard error unless logging is configured. options: those of Agent."""
    logging.basicConfig(level=logging.INFO, format='%(asctime)s %(message)s')

    async def main() -> None:
        stop = asyncio.Event()
        for number in signal.SIGINT, signal.SIGTERM:
            asyncio.get_running_loop().add_signal_handler(number, stop.set)
        async with Agent(file, home=home, **options) as me:
            await _first([me.live(policy), stop.wait()])
    asyncio.run(main())
