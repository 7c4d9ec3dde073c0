"""Tries other params of a forecasting policy in this process, and deploys those that prove better."""
from __future__ import annotations

import contextlib
import json
from typing import Mapping, Optional, Sequence

from ._context import Context, Part, require
from ._door import rule
from ._library import Refused
from ._memory import GENERATION, Json, Trial
from ._senses import log
from .layout import type_of

TRIAL = type_of('Trial{candidate:id,questions:u32,own_bps:i32,candidate_bps:i32,better_bps:i32,strength:u32,'
                'verdict:(Inconclusive=0,Adopt=1,Reject=2),spent:u64}')
TRIAL_TAG = b'trial001'


def _params(variant: str, **more: int) -> list[Json]:
    return [{'name': name, 'value': value} for name, value in {**json.loads(variant), **more}.items()]


def staged(scores: Mapping[str, Sequence[int]], own: str, questions: int, margin: int) -> Optional[str]:
    """The variant with the best of these last scores, if it is far enough ahead."""
    totals = {variant: sum(last) for variant, last in scores.items() if len(last) == questions}
    if own not in totals:
        return None
    best = max(totals, key=totals.__getitem__)
    return best if best != own and totals[best] - totals[own] >= margin * questions else None


class Variants(Part):
    def __init__(self, ctx: Context, renews_here: bool) -> None:
        super().__init__(ctx)
        self.renews_here = renews_here  # otherwise a move deploys the adopted params
        if ctx.variants:
            require('acts' in ctx.about['content']['speaks'], 'trials need "acts" in `speaks`')
            require(self.senses.reputation, 'trials need a reputation; name it in [life]')
            require(ctx.about['members'] <= 1, 'only a committee of one can run trials')

    async def begin(self, number: int) -> None:
        """Begins a trial in that window, if one is worth its cost."""
        m = self.memory
        if m.trial is None and 'experiment' in m.window['may'] and (variant := staged(
                {v: m.scores[v] for v in [*self.ctx.variants, m.variant]}, m.variant,
                self.life['staged'], self.life['bar']['margin'])):
            cost = self.life['cost'] * self.life['bar']['least']
            with contextlib.suppress(Refused):
                await self.me.purse.hold(self.ctx.once('trial', number), cost, part='experiment')
                m.commit('trial', window=number, variant=variant, cost=cost, deployment=self.ctx.about['deployment'])
                log.info('window %d: trying %s', number, variant)

    async def run_shadow(self) -> None:
        variant = self.memory.shadow
        if variant is not None and variant != self.ctx.shadow.get('variant'):
            self.ctx.shadow = {**await self.me._call('shadow', params=_params(variant, **self.ctx.generation)),
                               'variant': variant}

    async def conclude(self) -> None:
        m, trial = self.memory, self.memory.trial
        if trial is None or m.farewell:
            return
        if trial.report is None and len(trial.own) >= self.life['bar']['least']:
            report = rule('verdict', own=trial.own, candidate=trial.candidate, **self.life['bar'])
            m.commit('verdict', report={**report, 'candidate': self.ctx.shadow['content_hash'], 'spent': trial.cost},
                     cites=[trial.answer, m.newest['own'], m.newest['shadow']])
        if trial.report is None:
            return
        await self.me.purse.pay(self.ctx.once('trial', trial.window), trial.cost)
        adopted = trial.report['verdict'] == 'Adopt'
        if not await self.is_renewed(trial):
            ref = await self.ctx.say(self.ctx.once('trial', trial.window), TRIAL_TAG + TRIAL.encode(trial.report),
                                     trial.cites, thread=self.ctx.shadow['deployment'])
            log.info('window %d: %s %s, better by %d: %s', m.window['number'], trial.report['verdict'], trial.variant,
                     trial.report['better_bps'], ref)
            if adopted and ref is not None and self.renews_here:
                await self.renew(trial)
        if renewed := await self.is_renewed(trial):
            await self.hand_over(trial)
        m.commit('concluded', adopted=adopted, renewed=renewed)

    async def is_renewed(self, trial: Trial) -> bool:
        self.ctx.about = await self.me._call('self')
        return bool(self.ctx.about['deployment'] != trial.deployment)

    async def renew(self, trial: Trial) -> None:
        deployed = self.memory.deployed  # the same params again would name a deployment that is retired
        again = ({GENERATION: self.ctx.generation.get(GENERATION, 0) + len(deployed)}
                 if self.ctx.generation or trial.variant in deployed else {})
        try:
            await self.me._call('renew', once=self.ctx.once('trial', trial.window), params=_params(trial.variant, **again))
        except Refused as e:
            log.warning('not renewed: %s', e)

    async def hand_over(self, trial: Trial) -> None:
        await self.ctx.say(self.ctx.once('renewed', trial.window), b'renewed', [], thread=trial.deployment)
        await self.me._call('retire', deployment=trial.deployment,
                            successor={key: self.ctx.about[key] for key in ('stable_id', 'deployment')})
        log.info('renewed as deployment %s', self.ctx.about['deployment'])

    async def pay_trial(self) -> None:
        if (trial := self.memory.trial) is not None:
            await self.me.purse.pay(self.ctx.once('trial', trial.window), min(self.life['cost'] * len(trial.own), trial.cost))
