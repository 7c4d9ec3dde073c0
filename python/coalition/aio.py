"""Agents for asyncio. They use the same refs, mandate and `once` as MCP clients (docs/tutorials/agents.md).

    async with Agent('local.toml') as me:
        async for tick in me.follow('oracle:EUR/USD'):
            print(tick.ref, tick.value['price'])
"""
from __future__ import annotations

import asyncio
import logging
import secrets
import signal
from dataclasses import dataclass
from typing import Any, AsyncIterator, Awaitable, Callable, Mapping, Optional, Sequence, Union

from . import _life
from ._checked import checked
from ._client import _WAIT_S, OLDEST, Client, Purse, _Cursor, _first
from ._commands import Commands
from ._door import Forbidden, Setup
from ._members import Member
from ._policy import Item, Policy, Successor, _items
from ._queued import Queued
from ._sharing import News, NoteVersion, Sharing
from ._tasks import HistoryEntry, Task, TaskInfo, Tasks
from ._vouching import QueryResult as QueryResult, Receipt as Receipt
from ._wallet import Wallet
from ._watching import AsyncWatch as AsyncWatch
from .agent import Path
from .layout import type_of
from .watches import Change as Change  # noqa: F401

__all__ = ['OLDEST', 'Agent', 'Answer', 'Forbidden', 'Item', 'Member', 'News', 'NoteVersion', 'Policy', 'Purse', 'Queued', 'Successor',
           'Task', 'TaskInfo', 'HistoryEntry', 'Wallet', 'live']
_SHOWN_MAX = 1000  # characters of a value that a person sees who must confirm it


@dataclass(frozen=True)
class Answer:
    """What the broker's workers agreed on. The ref names its certified result; citing it shows who asked."""
    ref: str
    text: str


class Agent(Client, Sharing, Tasks):
    """One agent in one coalition; use it with `async with`. It runs on the event loop, so give long
    computations to asyncio.to_thread(). Cancelling a call ends its wait.

    home: a folder from `coalition agent new`; without one the agent only reads and uses call(). expect:
    as for bind_file(). others: organism files or HOMEs to read as well. timeout: seconds that a call waits
    for a committee. confirm: asks a person a question where the mandate wants that. key_file: the key
    of an agent without a HOME, which its tickets name. attest: a file as for --attest. proxy: as for
    coalition.Agent. worker: whose claims, file reservations and news it uses; by default
    $COALITION_WORKER, or the git worktree in which it is opened. allow_stale: while the hosts are away,
    read the gateway's last copy, if the mandate has `offline = true`.

    Actions return a ref. After TimedOut, repeat the call with the same `once`: it acts at most once.
    """

    @checked
    def __init__(self, file: Path, *, home: Optional[Path] = None, expect: Optional[str] = None,
                 tickets: Sequence[Path] = (), others: Sequence[Path] = (), timeout: float = 10,
                 key_file: Optional[Path] = None, attest: Optional[Path] = None,
                 confirm: Optional[Callable[[str], Union[bool, Awaitable[bool]]]] = None,
                 proxy: Optional[str] = None, worker: Optional[str] = None, allow_stale: bool = False) -> None:
        if home is not None and key_file is not None:
            raise ValueError('Agent(): a HOME has its own key, so leave key_file out')
        super().__init__(Setup(file, home, expect, tickets, others, key_file, attest, timeout, proxy, worker), confirm, allow_stale)
        self._home = home
        self._organism_calls = Commands(self, direct=home is None)

    async def call(self, role: str, name: str, arguments: Any = None, /, *, once: Optional[str] = None, **fields: Any) -> Any:
        """Sends an organism's command or query, with values as for Bond.call(). With a HOME, the mandate must list it.

        After TimedOut, await its retry(). Cancelling ends only the wait: repeat the call with the same `once` to
        get the answer. Both apply the command at most once, or raise OutcomeUnknown."""
        return await self._organism_calls.call(role, name, arguments, fields, once)

    @checked
    async def call_with_receipt(self, role: str, name: str, arguments: Any = None, /, *, once: Optional[str] = None) -> Receipt[Any]:
        """An organism's command whose result has a proof, as Bond.call_with_receipt(). once: as for call()."""
        receipt: Receipt[Any] = await self._organism_calls.call(role, name, {} if arguments is None else arguments, {}, once, proof=True)
        return receipt

    @checked
    async def query_with(self, role: str, name: str, arguments: Any = None, /, *, certified: bool = False,
                         one_member: bool = False, proof: bool = False) -> QueryResult[Any]:
        """An organism's query whose result says who vouches for it, as Bond.query_with()."""
        return await self._organism_calls.query_with(role, name, arguments, certified=certified, one_member=one_member, proof=proof)

    def watch(self, surface: str, key: Any = None, *, prefix: Union[str, bytes] = '',
              stale_after: Optional[float] = 10) -> AsyncWatch:
        """A map's entries, and then each Change, removals included. Reading raises Stale once no member has
        served it for stale_after seconds; None waits without a limit."""
        return AsyncWatch(self, surface, key, prefix, stale_after)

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

    async def say(self, text: str, *, kind: str = 'say', to: Optional[str] = None, cites: Sequence[str] = (),
                  once: Optional[str] = None, attachments: Sequence[str] = (), private: bool = False,
                  public: bool = False) -> str:
        """Publishes a message under the agent's name, and mails it where the mandate has `mail`.
        With `to` it is encrypted for that member and this agent, unless it has `public`, or cites a task
        and lacks `private`. One that cites a private message is always encrypted."""
        return await self._act('say', once, text=text, kind=kind, to=to, cites=cites, attachments=attachments,
                               **({'private': True} if private else {}), **({'public': True} if public else {}))

    async def publish(self, stream: str, value: Any, *, cites: Sequence[str] = (), once: Optional[str] = None) -> str:
        """Appends a value to the stream that `speaks` declares as NAME:LAYOUT. The mandate counts it as `say`."""
        speaks = (await self._call('self'))['content']['speaks'] if self._home else ()
        layout = next((entry.partition(':')[2] for entry in speaks if entry.startswith(stream + ':')), None)
        if layout is None:
            raise ValueError(f'publish(): `speaks` of agent.toml has no "{stream}:LAYOUT"')
        encoded = bytes(type_of(layout).encode(value))
        return await self._act('say', once, text=f'{stream}: {value!r}'[:_SHOWN_MAX], cites=cites, extra={'value': encoded.hex()})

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
        """Runs a policy, pays its costs, renews it and retires it as [life] in agent.toml says
        (docs/tutorials/life.md). policy is called with the agent's `params`. Returns why the agent retired."""
        if self._home is None:
            raise ValueError('live(): the agent needs a HOME')
        return await _life.run(self, policy, self._home)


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
