"""What an agent publishes as it hands over to a successor on a granted machine."""
from __future__ import annotations

import contextlib

from ._context import Context, Part, require
from ._heir import SETTINGS, Heir
from ._memory import Json
from ._move import Mover
from ._retirement import Retirement
from ._senses import log
from ._trials import Trials


class Handover(Part):
    def __init__(self, ctx: Context, settings: Json) -> None:
        super().__init__(ctx)
        require('acts' in ctx.about['content']['speaks'] and ctx.about['members'] <= 1,
                f'{SETTINGS} needs a committee of one, with "acts" in `speaks`')
        heir = Heir(self.me, ctx.home, self.life['workload'], settings, [*self.senses.judges, *ctx.follows])
        self.mover = Mover(self.senses, self.life, settings, heir, heir.own['name'], ctx.arrival,
                           lambda: getattr(ctx.policy, 'successor', lambda: None)(), Trials(ctx, heir))

    async def name_successor(self) -> None:
        plan = self.memory.move or {}
        if not plan['keeps_name']:  # followers need that file to go along
            with contextlib.suppress(ValueError):  # it is too long for an act
                await self.ctx.say(self.ctx.once('successor', plan['number']),
                                   b'successor:\n' + self.mover.heir.constitution(plan, plan['operator']), [])
        await self.mover.name_successor(self.ctx.about['deployment'])

    async def leave(self) -> None:
        plan = self.memory.move or {}
        await self.mover.bequeath()
        if 'bequeathed' in plan:
            self.mover.heir.carry.disable_nodes()
        if not plan['keeps_name']:
            await Retirement(self.ctx).announce(plan, True)
        log.info('moved: its successor is %s, deployment %s, on grant %s', plan['name'], plan['deployment'], plan['request'])
