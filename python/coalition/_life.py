"""An agent that lives on (docs/tutorials/life.md). The rules are those of clients/gateway/data/rules.h.

Each step first finishes what its memory shows as begun, then reads, then decides. So a restart is
just another step, and a step that fails is simply taken again.
"""
from __future__ import annotations

import asyncio
import contextlib
import fcntl
import inspect
import json
import os
import pathlib
from typing import Any, Awaitable, Callable, Optional

from ._acting import Acting, takes_agent
from ._books import Books
from ._client import Client, _first
from ._context import POLL_S, Context, Part, require
from ._door import IN_USE, rule
from ._forecasts import Forecasts
from ._handover import Handover
from ._heir import SETTINGS
from ._library import MosaikError, Refused, fail
from ._memory import BPS, Json, show
from ._policy import Policy, defines
from ._process import on_fork
from ._rent import rentals_of
from ._retirement import Retirement
from ._senses import log, now_ms
from ._trials import answer_cases
from ._upkeep import heartbeat
from ._variants import Variants
from ._wallet_files import check_machine
from .agent import Path

_NEVER = 1 << 53


class Life(Part):
    def __init__(self, ctx: Context, moving: Optional[Json]) -> None:
        super().__init__(ctx)
        forecasts = defines(ctx.policy, 'forecast')
        self.forecasts = Forecasts(ctx) if forecasts or self.senses.judges else None
        # A forecaster that was written before act() existed may have a method of that name for its own use.
        self.acting = Acting(ctx) if defines(ctx.policy, 'act') and (not forecasts or takes_agent(ctx.policy)) else None
        require(self.forecasts or not ctx.variants, 'life.variants compares forecasts, and the policy has no forecast()')
        self.variants = Variants(ctx, renews_here=moving is None or moving['when'] != 'Adopted')
        require(not self.life['workload'] or 'compute:grants' in self.senses.holds,
                'life.workload needs a coalition that ships Compute; in a society, save the handshake of one as HOME/modules.json')
        self.books = Books(ctx)
        self.handover = None if moving is None else Handover(ctx, moving)
        require(self.handover or self.memory.move is None,
                f'a move is under way; put {SETTINGS} back. To stay, take `move` from the mandate')
        if not self.handover and defines(ctx.policy, 'candidates'):
            log.warning('the candidates of the policy are not tried: that needs a %s', SETTINGS)
        ctx.recall()
        source = getattr(inspect.getmodule(ctx.factory), '__file__', None)
        self.memory.commit('started', origin=ctx.about['origin'], seed=ctx.seed,
                           policy=source and f'{os.path.abspath(source)}:{getattr(ctx.factory, "__qualname__", "")}')

    async def read(self) -> None:
        if self.forecasts:
            await self.forecasts.read()
        for surface in self.ctx.follows:  # after the questions, so a forecast knows what came before its question
            async for page in self.senses.pages('policy', surface):
                self.memory.note('seen', items=page['items'], layout=page['layout'], place=page['place'])
                show(page, self.ctx.policies.values())
        await self.books.read()
        async for item, place in self.senses.news(self.senses.watchdog):
            if item.value['member'] == self.ctx.member:
                self.memory.note('watched', verdict=item.value['verdict'], place=place)

    # --- windows

    async def due(self) -> Optional[str]:
        """The clock's item that begins a window now, or '' by the wall clock."""
        if self.senses.clock is None:
            return '' if abs(now_ms() - self.memory.window['at_ms']) >= self.life['window'] else None
        tick = await self.senses.newest(self.senses.clock)
        if tick is None or tick.ref == self.memory.window['tick']:
            return None
        for head in tick.value.get('after', ()) if isinstance(tick.value, dict) else ():
            if not await self.senses.has_reached(head['surface'], head['index']):
                return None
        return tick.ref

    async def assess(self, tick: str) -> None:
        m, life, purse = self.memory, self.life, await self.me.purse.free()
        seen = {'score': await self.senses.score(), 'purse': purse['operating'], 'burn': max(life['burn'], self.books.rent_due()),
                'partner': await self.senses.partner_age() if self.senses.partner else 0, 'report': m.report}
        limits = {**life, 'floor': life['floor_bps'], 'author': life['author_bps'],
                  'grace': life['grace'] if self.senses.reputation else _NEVER}
        outcome = rule('window', life=limits, state=m.window['state'], seen=seen)
        if m.farewell:
            outcome.update(may=[], retire=m.window['retire'])
        m.commit('window', number=m.window['number'] + 1, at_ms=now_ms(), tick=tick, seen=seen, **outcome)
        self.write_metrics(purse)

    def write_metrics(self, purse: dict[str, int]) -> None:
        mean, path = self.memory.window['mean'], self.ctx.home / 'life.prom'
        families = (('score', 'gauge', {} if mean is None else {'': mean / BPS}),
                    ('purse', 'gauge', {f',part="{part}"': free for part, free in purse.items()}),
                    ('trials_total', 'counter', {f',verdict="{v}"': n for v, n in self.memory.verdicts.items()}))
        component, lines = json.dumps(self.ctx.about['name'], ensure_ascii=False), []
        for name, kind, values in families:
            lines.append(f'# TYPE coalition_agent_{name} {kind}\n')
            lines += [f'coalition_agent_{name}{{component={component}{labels}}} {n}\n' for labels, n in values.items()]
        path.with_suffix('.new').write_text(''.join(lines))
        path.with_suffix('.new').replace(path)

    async def spend(self) -> None:
        """Pays for the window, and for a trial if one is worth it."""
        m, number = self.memory, self.memory.window['number']
        if m.paid or m.window['retire']:
            return
        await self.books.burn(number)
        await self.variants.begin(number)
        m.note('paid')

    # --- the loop

    async def step(self) -> None:
        self.ctx.compact()
        await self.spend()
        await self.variants.run_shadow()
        await self.variants.conclude()
        if self.forecasts:
            await self.forecasts.publish()
        if self.memory.window['retire'] and not self.memory.farewell:
            return
        tick = await self.due()
        await self.read()
        await self.variants.conclude()
        if tick is not None:
            await self.assess(tick)
            await self.spend()
            await self.variants.run_shadow()
        if self.memory.farewell or not self.memory.window['retire']:
            await self.decide()

    async def decide(self) -> None:
        """The policy is silent while an input is missing, or its partner is."""
        is_alone = not self.memory.farewell and await self.senses.is_alone(self.life['fresh'])
        is_informed = not is_alone and not self.senses.missing.intersection(self.ctx.follows)
        if self.acting:
            self.acting.allow(is_informed)
        if self.forecasts and is_informed:
            await self.forecasts.answer()

    async def pause(self) -> None:
        """Until a question or a window may have come."""
        async def change(wait: Awaitable[Any]) -> None:
            try:
                await wait
            except (MosaikError, ValueError):
                await asyncio.sleep(POLL_S)

        senses, window = self.senses, self.memory.window
        if senses.clock:
            return await change(self.me._call('read', surface=senses.clock, after=window['tick'] or None, limit=1,
                                              wait_s=POLL_S))
        left = (window['at_ms'] + self.life['window'] - now_ms()) / 1000
        await _first([asyncio.sleep(min(left, POLL_S)),
                      *(change(senses.cursor('life', judge).read(POLL_S)) for judge in senses.judges)])

    async def work(self) -> None:
        await self.ctx.persist(self.step)
        while self.memory.farewell or not self.memory.window['retire']:
            await self.pause()
            await self.ctx.persist(self.step)

    async def chores(self) -> None:
        """Lives until it is time to retire."""
        ctx, jobs, handover = self.ctx, [self.work()], self.handover
        if self.acting:
            jobs.append(self.acting.run())
        if self.me.wallet:
            jobs.append(ctx.chore('wallet', self.books.sync))
        if self.life['beat'] and 'chronicle:entries' in self.senses.holds:
            jobs.append(ctx.chore('heartbeat', lambda: heartbeat(self.senses, self.life)))
        if handover:
            jobs += [handover.mover.run(ctx.complain), handover.mover.eviction()]
            jobs.append(ctx.chore('tickets', handover.mover.heir.transfer.keep))
        elif self.life['workload']:
            if self.me.wallet:
                log.warning('without a %s the agent rents machines for life.workload but starts nothing on them, '
                            'and each grant costs gas', SETTINGS)
            jobs.append(ctx.chore('top-up', rentals_of(self.senses, self.life).step))
        await _first(jobs)
        if handover and handover.mover.is_ready and not self.memory.window['retire']:
            await ctx.persist(handover.name_successor)
        elif not self.memory.window['retire']:
            self.memory.commit('leaving', why='evicted')

    # --- the beginning and the end

    async def arrive(self) -> None:
        """A candidate shows that it can read what it needs, run its policy and commit. Its inheritance starts it anew."""
        promised = self.ctx.arrival.get('tickets', {})  # it gets them only as the successor
        ticketed = {ticket.get('component') for tickets in promised.values() for ticket in tickets}
        if self.ctx.awaits_membership:
            with contextlib.suppress(Refused):  # which shows that it reaches the hosts
                await self.me.read('names:names', limit=1)
        else:
            for surface in *self.senses.judges, *self.ctx.follows:
                with contextlib.suppress(*[Refused] if surface.partition(':')[0] in ticketed else []):
                    await self.me.read(surface, limit=1)
            await self.read()
        if self.handover and not self.ctx.arrival.get('is_urgent'):
            await self.handover.mover.heir.transfer.reach(promised)
        body = f'arrived: after {self.ctx.arrival["predecessor"]}'.encode()
        if await self.ctx.say(self.ctx.once('arrived'), body, [], **await answer_cases(self.ctx)) is None:
            raise ValueError('live(): a candidate must be allowed to `say` that it has arrived')
        while self.ctx.arrival.get('trial') == 'forecasts':
            await self.forecast_on_trial()
        await asyncio.Event().wait()

    async def forecast_on_trial(self) -> None:
        """A candidate's windows only time its forecasts: it has no purse, and does not retire."""
        require(self.forecasts, 'the policy of this candidate needs forecast()')
        m, tick = self.memory, await self.due()
        await self.read()
        if tick is not None:
            m.note('window', **{**m.window, 'number': m.window['number'] + 1, 'at_ms': now_ms(), 'tick': tick})
            m.note('paid')
        await self.decide()
        await self.pause()

    async def retire(self) -> None:
        await self.variants.pay_trial()
        if self.handover and self.memory.window['retire'] == 'moved':
            return await self.handover.leave()
        await Retirement(self.ctx).retire()
        if self.handover:
            await self.handover.mover.give_up('the agent has retired')
            await self.handover.mover.rentals.pay_all()
        await self.books.close()

    async def run(self) -> str:
        ctx = self.ctx
        if ctx.arrival and 'purse' not in ctx.arrival:
            await check_machine(ctx.arrival.get('rail_node'))
            await ctx.persist(self.arrive)
        await self.books.open()
        if self.handover:
            await ctx.persist(self.handover.mover.recover)
        await ctx.persist(self.variants.run_shadow)
        if not self.memory.window['retire']:
            await self.senses.warm_up()
            log.info('%s lives with %s', ctx.about['name'], self.memory.variant)
            await self.chores()
        elif self.memory.window['retire'] != 'moved':
            log.info('%s has decided to retire, which is final; `coalition agent new` begins another life', ctx.about['name'])
        await ctx.persist(self.retire)
        if 'deployment' in ((self.memory.farewell or {}).get('successor') or ()):
            await self.work()  # its successor is its shadow, which needs this process
        await asyncio.sleep(self.life['linger'] / 1000)  # followers fetch the marker from here
        return str(self.memory.window['retire'])


async def run(me: Client, factory: Callable[..., Policy], home: Path) -> str:
    with open(os.path.join(home, 'life.lock'), 'wb') as lock:  # a door is shared, but a memory is not
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise fail(IN_USE, f'{os.fspath(home)}: this agent runs already, and lives only once at a time') from None
        on_fork[lock] = lock.close
        try:
            moving = await me._call('moving') if os.path.exists(os.path.join(home, SETTINGS)) else None
            ctx = Context(me, factory, pathlib.Path(home), await me._call('self'), await me.overview())
            with contextlib.closing(ctx.memory):
                return await Life(ctx, moving).run()
        finally:
            on_fork.pop(lock, None)
