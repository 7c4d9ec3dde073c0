"""Calls a policy's act() for as long as the agent lives."""
from __future__ import annotations

import asyncio
import inspect
import time
from typing import Any

from ._context import POLL_S, Context, Part, require
from ._library import MosaikError
from ._policy import Policy
from ._senses import log

_INTERVAL_S = 0.1  # between the starts of two calls, so that an act() with nothing to do takes no whole core
_BACKOFF_MAX_S = 60


def takes_agent(policy: Policy) -> bool:
    try:
        inspect.signature(policy.act).bind('me')
    except (TypeError, ValueError):
        return False
    return inspect.iscoroutinefunction(policy.act) or inspect.iscoroutinefunction(inspect.unwrap(policy.act))


class Acting(Part):
    def __init__(self, ctx: Context) -> None:
        super().__init__(ctx)
        require(takes_agent(ctx.policy), 'write `async def act(self, me)` in the policy')
        self.allowed = asyncio.Event()

    def allow(self, allowed: bool) -> None:
        """A call that has begun goes on."""
        if allowed:
            self.allowed.set()
        else:
            self.allowed.clear()

    async def attempt(self) -> bool:
        """Input comes from others, so one that the policy cannot handle must not end the agent."""
        agent: Any = self.me
        try:
            await self.ctx.policy.act(agent)
        except MosaikError as e:
            self.ctx.complain('act()', e)
            return False
        except Exception:
            log.exception('act() has failed, and will be called again')
            return False
        self.ctx.troubles.pop('act()', None)
        return True

    async def run(self) -> None:
        backoff = POLL_S
        while True:
            await self.allowed.wait()
            began = time.monotonic()
            if await self.attempt():
                backoff = POLL_S
                await asyncio.sleep(began + _INTERVAL_S - time.monotonic())
            else:
                await asyncio.sleep(began + backoff - time.monotonic())
                backoff = min(2 * backoff, _BACKOFF_MAX_S)
