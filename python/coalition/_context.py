"""What the parts of a living agent share: its identity, journal, inputs and policies."""
from __future__ import annotations

import asyncio
import itertools
import pathlib
from typing import Any, Awaitable, Callable, Optional

from ._client import Client
from ._heir import arrival_of
from ._library import MosaikError, TimedOut, Unreachable
from ._memory import GENERATION, Json, Memory, events_of, policy_of, show, variant_of
from ._policy import Policy
from ._senses import Senses, log
from .streams import MEMBER_DIGITS

POLL_S = 1


def require(condition: object, advice: str) -> None:
    if not condition:
        raise ValueError('live(): ' + advice)


class Context:
    def __init__(self, me: Client, factory: Callable[..., Policy], home: pathlib.Path, about: Json, overview: Json) -> None:
        self.me, self.home, self.about, self.life = me, home, about, about['life']
        self.member, seed = about['stable_id'][:MEMBER_DIGITS], int(about['content']['seed'])
        first = {param['name']: int(param['value']) for param in about['content']['params']}
        self.arrival = arrival_of(home)
        # Deployments on earlier machines had the same stable id, and perhaps the same params.
        self.generation = {GENERATION: first.pop(GENERATION)} if self.arrival and GENERATION in first else {}
        axes = {axis['name']: map(int, axis['value']) for axis in self.life['variants']}
        self.variants = [variant_of({**first, **dict(zip(axes, values))})
                         for values in itertools.product(*axes.values()) if axes]
        self.memory = m = Memory(home, about['origin'], variant_of(first), self.life['staged'])
        self.senses = Senses(me, m, self.life, overview)
        self.senses.scored_key = self.arrival.get('scored_key')
        strange = [name for name in axes if name not in first or name == GENERATION]
        require(not strange, f'life.variants may only vary what `params` has, not {strange}')
        self.policies = {v: policy_of(factory, v, seed) for v in [*self.variants, m.variant, m.shadow] if v}
        self.follows = list(dict.fromkeys(s for policy in self.policies.values() for s in policy.follows))
        self.shadow: Json = {}  # the ids of the shadow that runs, and its variant
        self.troubles: dict[str, str] = {}
        if unknown := [surface for surface in self.follows if surface not in self.senses.holds]:
            raise ValueError(f'live(): the policy follows {unknown}, which the coalition does not have')
        self.factory, self.seed = factory, seed

    @property
    def policy(self) -> Policy:
        """The one that is deployed."""
        return self.policies[self.memory.variant]

    @property
    def awaits_membership(self) -> bool:
        """A candidate joins its predecessor's society only as the successor."""
        return bool(self.arrival.get('society')) and 'purse' not in self.arrival

    def recall(self) -> None:
        for kind, page in events_of(self.memory.path):
            if kind == 'seen':
                show(page, self.policies.values())

    def compact(self) -> None:
        """The policies forget what the journal does, or a restart and a replay would change their words."""
        wishes = [getattr(policy, 'history_bytes', Policy.history_bytes) for policy in self.policies.values()]
        if self.memory.compact(None if None in wishes else max(wish or 0 for wish in wishes)):
            log.info('the policy begins again with the newest items; its `history_bytes` says how many')
            self.policies = {variant: policy_of(self.factory, variant, self.seed) for variant in self.policies}
            self.recall()

    def once(self, *parts: object) -> str:
        """An id for an act or a payment, which differs in each life of this HOME."""
        return ' '.join(map(str, (self.about['origin'][:16], *parts)))

    def complain(self, what: str, error: Exception) -> None:
        if self.troubles.get(what) != str(error):
            log.warning('%s: %s', what, error)
        self.troubles[what] = str(error)

    async def say(self, once: str, body: bytes, cites: list[str], **extra: Any) -> Optional[str]:
        """None: the agent may not say it, or has no stream for it."""
        unmailed = {'unmailed': True} if self.awaits_membership else {}
        try:
            return await self.me._act('say', once, text=body.hex(), cites=cites,
                                      extra={'hex': True, **unmailed, **extra})
        except (TimedOut, Unreachable):
            raise
        except MosaikError as e:
            log.warning('an action is skipped: %s', e)
            return None

    async def persist(self, step: Callable[[], Awaitable[None]]) -> None:
        while True:
            try:
                return await step()
            except (TimedOut, Unreachable) as e:
                self.complain('trying again', e)
                await asyncio.sleep(POLL_S)

    async def chore(self, name: str, step: Callable[[], Awaitable[None]]) -> None:
        while True:
            try:
                await step()
            except MosaikError as e:
                self.complain(name, e)
            await asyncio.sleep(min(POLL_S, self.life['window'] / 1000))


class Part:
    """One concern of the life cycle."""

    def __init__(self, ctx: Context) -> None:
        self.ctx, self.me, self.life, self.memory, self.senses = ctx, ctx.me, ctx.life, ctx.memory, ctx.senses
