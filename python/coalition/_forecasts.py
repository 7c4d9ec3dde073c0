"""Answers the judges' questions, for a policy that has forecast()."""
from __future__ import annotations

import dataclasses

from ._context import Context, Part, require
from ._door import Forbidden, rule
from ._library import MosaikError, TimedOut, Unreachable
from ._memory import BPS, Json, Question, word_of
from ._policy import Item
from ._senses import log
from .agent import hash_of

_CITES_MAX, _OUTCOMES_MAX = 8, 16


class Forecasts(Part):
    def __init__(self, ctx: Context) -> None:
        super().__init__(ctx)
        content = ctx.about['content']
        require('forecasts' in content['speaks'], 'agent.toml needs "forecasts" in `speaks`')
        require(set(content['judges']) & set(ctx.about['components']),
                '`judges` of agent.toml names no member of this coalition; give the `name` of its organism file')
        require(self.senses.judges, 'no question can be answered: mandate.toml must have forecast in `may`, and a '
                                    'judge must have a stream of questions')

    async def read(self) -> None:
        for judge in self.senses.judges:
            async for item, place in self.senses.news(judge):
                self.hear(item, place, judge == self.senses.judges[0])

    def is_open(self, question: Question) -> bool:
        return bool(question.ask['closes_ms'] > self.senses.time_ms(question.item.ref))

    def hear(self, item: Item, place: list[str], judges_trials: bool) -> None:
        m, id, event = self.memory, f'{item.by} {item.value["question"]}', item.value['event']
        if 'Ask' in event:
            is_open = event['Ask']['closes_ms'] > self.senses.time_ms(item.ref)
            if id not in m.open and is_open and 2 <= event['Ask']['outcomes'] <= _OUTCOMES_MAX:
                m.note('asked', id=id, item=dataclasses.asdict(item), place=place)
        elif id in m.open:
            question, scores = m.open[id], []
            if 'Answer' in event and event['Answer']['outcome'] < question.ask['outcomes']:
                scores = rule('scores', forecasts=list(question.p.values()), outcome=event['Answer']['outcome'])
            counts = (m.trial and len(m.trial.own) < self.life['bar']['least']
                      and question.said == {'own': m.trial.deployment, 'shadow': self.ctx.shadow['deployment']})
            m.note('answered', id=id, scores=scores, in_trial=bool(scores and judges_trials and counts), place=place)

    def partner_cites(self) -> list[str]:
        return [self.memory.partner['ref']] if self.senses.partner and self.memory.partner else []

    def decide(self, id: str, question: Question) -> None:
        m = self.memory
        try:
            words = {variant: word_of(policy, question.item) for variant, policy in self.ctx.policies.items()}
        except ValueError as e:  # or one odd question would end the agent at each start
            log.warning('%s', e)
            words = {}
        speakers = {'shadow': m.shadow, 'own': None if m.farewell else m.variant}
        m.commit('decided', id=id, p={variant: word['p'] if word else [] for variant, word in words.items()},
                 speakers=speakers if words else {},
                 words={speaker: {**word, 'variant': variant, 'partner': [] if m.farewell else self.partner_cites()}
                        for speaker, variant in speakers.items() if variant and (word := words.get(variant))})

    async def answer(self) -> None:
        m = self.memory
        for id, question in list(m.open.items()):
            waits = self.senses.clock and question.window > m.window['number']
            if not question.decided and not waits and self.is_open(question):
                self.decide(id, question)
        await self.publish()

    async def publish(self) -> None:
        for id, question in list(self.memory.open.items()):
            for speaker, word in list(question.unsaid.items()):
                try:
                    await self.publish_word(id, question, speaker, word)
                except (Forbidden, TimedOut, Unreachable) as e:  # it is tried again while the question is open
                    self.ctx.complain('forecast', e)
                    break

    async def publish_word(self, id: str, question: Question, speaker: str, word: Json) -> None:
        ref, by = None, self.ctx.about if speaker == 'own' else self.ctx.shadow
        try:
            if word['variant'] == (self.memory.variant if speaker == 'own' else self.memory.shadow):
                ref = await self.me._act('forecast', hash_of(f'{by["deployment"]} {id}'.encode()),
                                         question=question.item.ref, percent=[p * 100 / BPS for p in word['p']],
                                         cites=(word['partner'] + word['cites'])[:_CITES_MAX],
                                         extra={'shadow': speaker == 'shadow'})
        except (MosaikError, ValueError) as e:
            if isinstance(e, (Forbidden, TimedOut, Unreachable)) and self.is_open(question):
                raise
            log.warning('no forecast for %s: %s', question.item.ref, e)
        self.memory.note('said', id=id, speaker=speaker, ref=ref, deployment=by.get('deployment'))
