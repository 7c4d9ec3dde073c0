"""An agent that lives on (docs/tutorials/life.md). The rules are those of clients/door/data/rules.h.

Each step first finishes what its memory shows as begun, then reads, then decides. So a restart is
just another step, and a step that fails is simply taken again.
"""
from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import fcntl
import functools
import inspect
import itertools
import json
import os
import pathlib
from typing import Any, Awaitable, Callable, Mapping, Optional, Sequence

from ._client import Client, _first
from ._door import IN_USE, Forbidden, rule
from ._heir import SETTINGS, Heir, arrival_of
from ._library import MosaikError, Refused, TimedOut, Unreachable, fail
from ._memory import BPS, GENERATION, Json, Memory, Question, Trial, events_of, policy_of, show, variant_of, word_of
from ._move import Mover
from ._policy import Item, Policy
from ._process import on_fork
from ._senses import Senses, log, now_ms
from ._upkeep import TopUp, heartbeat
from .agent import Path, hash_of
from .layout import type_of
from .streams import MEMBER_DIGITS

TRIAL = type_of('Trial{candidate:id,questions:u32,own_bps:i32,candidate_bps:i32,better_bps:i32,strength:u32,'
                'verdict:(Inconclusive=0,Adopt=1,Reject=2),spent:u64}')
TRIAL_TAG = b'trial001'
_POLL_S = 1
_CITES_MAX, _OUTCOMES_MAX = 8, 16
_NEVER = 1 << 53
_REASONS = {'low': 'its score stayed under its floor', 'broke': 'it could not pay for itself',
            'alone': 'its partner fell silent', 'unread': 'nobody cites it',
            'evicted': 'its grant ends, and it has found no other machine'}


def _params(variant: str, **more: int) -> list[Json]:
    return [{'name': name, 'value': value} for name, value in {**json.loads(variant), **more}.items()]


def staged(scores: Mapping[str, Sequence[int]], own: str, questions: int, margin: int) -> Optional[str]:
    """The variant with the best of these last scores, if it is far enough ahead."""
    totals = {variant: sum(last) for variant, last in scores.items() if len(last) == questions}
    if own not in totals:
        return None
    best = max(totals, key=totals.__getitem__)
    return best if best != own and totals[best] - totals[own] >= margin * questions else None


class Life:
    def __init__(self, me: Client, factory: Callable[..., Policy], home: pathlib.Path, about: Json,
                 overview: Json, moving: Optional[Json] = None) -> None:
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
        self.check([name for name in axes if name not in first or name == GENERATION])
        self.policies = {v: policy_of(factory, v, seed) for v in [*self.variants, m.variant, m.shadow] if v}
        self.follows = list(dict.fromkeys(s for policy in self.policies.values() for s in policy.follows))
        self.shadow: Json = {}  # the ids of the shadow that runs, and its variant
        self.troubles: dict[str, str] = {}
        if unknown := [surface for surface in self.follows if surface not in self.senses.holds]:
            raise ValueError(f'live(): the policy follows {unknown}, which the coalition does not have')
        self.factory, self.seed = factory, seed
        self.mover = None if moving is None else self.new_mover(moving)
        if self.mover is None and m.move is not None:
            raise ValueError(f'live(): a move is under way; put {SETTINGS} back. To stay, take `move` from the mandate')
        self.recall()
        source = getattr(inspect.getmodule(factory), '__file__', None)
        m.commit('started', origin=about['origin'], seed=seed,
                 policy=source and f'{os.path.abspath(source)}:{getattr(factory, "__qualname__", "")}')

    def new_mover(self, settings: Json) -> Mover:
        if 'acts' not in self.about['content']['speaks'] or self.about['members'] > 1:
            raise ValueError(f'live(): {SETTINGS} needs a committee of one, with "acts" in `speaks`')
        heir = Heir(self.me, self.home, self.life['workload'], settings)
        return Mover(self.senses, self.life, settings, heir, heir.own['name'], self.arrival,
                     lambda: getattr(self.policies[self.memory.variant], 'successor', lambda: None)())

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

    def check(self, strange_params: list[str]) -> None:
        senses, content = self.senses, self.about['content']
        for broken, advice in (
                ('forecasts' not in content['speaks'], 'agent.toml needs "forecasts" in `speaks`'),
                (not set(content['judges']) & set(self.about['components']),
                 '`judges` of agent.toml names no member of this coalition; give the `name` of its organism file'),
                (not senses.judges, 'no question can be answered: mandate.toml must have forecast in `may`, and a '
                                    'judge must have a stream of questions'),
                (strange_params, f'life.variants may only vary what `params` has, not {strange_params}'),
                (self.variants and 'acts' not in content['speaks'], 'trials need "acts" in `speaks`'),
                (self.variants and not senses.reputation, 'trials need a reputation; name it in [life]'),
                (self.variants and self.about['members'] > 1, 'only a committee of one can run trials'),
                (self.life['workload'] and 'compute:grants' not in senses.holds,
                 'life.workload needs a coalition that ships Compute')):
            if broken:
                raise ValueError('live(): ' + advice)

    def once(self, *parts: object) -> str:
        """An id for an act or a payment, which differs in each life of this HOME."""
        return ' '.join(map(str, (self.about['origin'][:16], *parts)))

    def complain(self, what: str, error: Exception) -> None:
        if self.troubles.get(what) != str(error):
            log.warning('%s: %s', what, error)
        self.troubles[what] = str(error)

    # --- reading

    async def read(self) -> None:
        for judge in self.senses.judges:
            async for item, place in self.senses.news(judge):
                self.hear(item, place, judge == self.senses.judges[0])
        for surface in self.follows:  # after the questions, so a forecast knows what came before its question
            async for page in self.senses.pages('policy', surface):
                self.memory.note('seen', items=page['items'], layout=page['layout'], place=page['place'])
                show(page, self.policies.values())
        async for item, place in self.senses.news(self.senses.market):
            sale = item.value['event'].get('Settled')
            if sale and sale['payee'] == self.senses.peer:
                await self.earn(f'lot {item.value["lot"]} {sale["payer"]}', sale['amount'])
                self.memory.note('read', place=place)
        async for item, place in self.senses.news(self.senses.watchdog):
            if item.value['member'] == self.member:
                self.memory.note('watched', verdict=item.value['verdict'], place=place)

    async def earn(self, id: str, amount: int) -> None:
        await self.me.purse.earn(id, amount, share=self.life['share_bps'] / BPS)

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
                      and question.said == {'own': m.trial.deployment, 'shadow': self.shadow['deployment']})
            m.note('answered', id=id, scores=scores, in_trial=bool(scores and judges_trials and counts), place=place)

    # --- forecasts

    def partner_cites(self) -> list[str]:
        return [self.memory.partner['ref']] if self.senses.partner and self.memory.partner else []

    async def is_alone(self) -> bool:
        age = await self.senses.partner_age()
        return bool(self.partner_cites()) and (age is None or age > self.life['fresh'])

    def decide(self, id: str, question: Question) -> None:
        m = self.memory
        try:
            words = {variant: word_of(policy, question.item) for variant, policy in self.policies.items()}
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
        if (not m.farewell and await self.is_alone()) or self.senses.missing.intersection(self.follows):
            return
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
                    self.complain('forecast', e)
                    break

    async def publish_word(self, id: str, question: Question, speaker: str, word: Json) -> None:
        ref, by = None, self.about if speaker == 'own' else self.shadow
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

    async def say(self, once: str, body: bytes, cites: list[str], **extra: Any) -> Optional[str]:
        """None: the agent may not say it, or has no stream for it."""
        try:
            return await self.me._act('say', once, text=body.hex(), cites=cites, extra={'hex': True, **extra})
        except (TimedOut, Unreachable):
            raise
        except MosaikError as e:
            log.warning('an act is left out: %s', e)
            return None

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
        seen = {'score': await self.senses.score(), 'purse': purse['operating'], 'burn': life['burn'],
                'partner': await self.senses.partner_age() if self.senses.partner else 0, 'report': m.report}
        limits = {**life, 'floor': life['floor_bps'], 'author': life['author_bps'],
                  'grace': life['grace'] if self.senses.reputation else _NEVER}
        outcome = rule('window', life=limits, state=m.window['state'], seen=seen)
        if m.farewell:
            outcome.update(may=[], retire=m.window['retire'])
        m.commit('window', number=m.window['number'] + 1, at_ms=now_ms(), tick=tick, seen=seen, **outcome)
        self.write_metrics(purse)

    def write_metrics(self, purse: dict[str, int]) -> None:
        mean, path = self.memory.window['mean'], self.home / 'life.prom'
        families = (('score', 'gauge', {} if mean is None else {'': mean / BPS}),
                    ('purse', 'gauge', {f',part="{part}"': free for part, free in purse.items()}),
                    ('trials_total', 'counter', {f',verdict="{v}"': n for v, n in self.memory.verdicts.items()}))
        component, lines = json.dumps(self.about['name'], ensure_ascii=False), []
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
        if self.life['burn']:
            with contextlib.suppress(Refused):  # it is broke, which the window has counted
                await self.me.purse.hold(self.once('window', number), self.life['burn'])
                await self.me.purse.pay(self.once('window', number), self.life['burn'])
        if m.trial is None and 'experiment' in m.window['may'] and (variant := staged(
                {v: m.scores[v] for v in [*self.variants, m.variant]}, m.variant,
                self.life['staged'], self.life['bar']['margin'])):
            cost = self.life['cost'] * self.life['bar']['least']
            with contextlib.suppress(Refused):
                await self.me.purse.hold(self.once('trial', number), cost, part='experiment')
                m.commit('trial', window=number, variant=variant, cost=cost, deployment=self.about['deployment'])
                log.info('window %d: trying %s', number, variant)
        m.note('paid')

    # --- experiments

    async def run_shadow(self) -> None:
        variant = self.memory.shadow
        if variant is not None and variant != self.shadow.get('variant'):
            self.shadow = {**await self.me._call('shadow', params=_params(variant, **self.generation)),
                           'variant': variant}

    async def conclude(self) -> None:
        m, trial = self.memory, self.memory.trial
        if trial is None or m.farewell:
            return
        if trial.report is None and len(trial.own) >= self.life['bar']['least']:
            report = rule('verdict', own=trial.own, candidate=trial.candidate, **self.life['bar'])
            m.commit('verdict', report={**report, 'candidate': self.shadow['content_hash'], 'spent': trial.cost},
                     cites=[trial.answer, m.newest['own'], m.newest['shadow']])
        if trial.report is None:
            return
        await self.me.purse.pay(self.once('trial', trial.window), trial.cost)
        adopted = trial.report['verdict'] == 'Adopt'
        if not await self.is_renewed(trial):
            ref = await self.say(self.once('trial', trial.window), TRIAL_TAG + TRIAL.encode(trial.report),
                                 trial.cites, thread=self.shadow['deployment'])
            log.info('window %d: %s %s, better by %d: %s', m.window['number'], trial.report['verdict'], trial.variant,
                     trial.report['better_bps'], ref)
            if adopted and ref is not None and not (self.mover and self.mover.settings['when'] == 'Adopted'):
                await self.renew(trial)
        if renewed := await self.is_renewed(trial):
            await self.hand_over(trial)
        m.commit('concluded', adopted=adopted, renewed=renewed)

    async def is_renewed(self, trial: Trial) -> bool:
        self.about = await self.me._call('self')
        return bool(self.about['deployment'] != trial.deployment)

    async def renew(self, trial: Trial) -> None:
        deployed = self.memory.deployed  # the same params again would name a deployment that is retired
        again = ({GENERATION: self.generation.get(GENERATION, 0) + len(deployed)}
                 if self.generation or trial.variant in deployed else {})
        try:
            await self.me._call('renew', once=self.once('trial', trial.window), params=_params(trial.variant, **again))
        except Refused as e:
            log.warning('not renewed: %s', e)

    async def hand_over(self, trial: Trial) -> None:
        await self.say(self.once('renewed', trial.window), b'renewed', [], thread=trial.deployment)
        await self.me._call('retire', deployment=trial.deployment,
                            successor={key: self.about[key] for key in ('stable_id', 'deployment')})
        log.info('renewed as deployment %s', self.about['deployment'])

    # --- retirement

    async def ranks(self, reputation: str) -> list[Json]:
        with contextlib.suppress(MosaikError, LookupError):
            newest = await self.me.read(self.about['components'][reputation] + ':ranks', limit=1)
            return list(newest[0].value['entries'])
        return []

    async def successor(self) -> Optional[Json]:
        m, known = self.memory, {stable_id[:MEMBER_DIGITS]: stable_id for stable_id in self.about['components']}
        gone = [card['member_id'] for card in await self.senses.entries('atlas:cards')
                if card['status'] in ('Retiring', 'Retired')]
        has_shadow = m.adopted and m.adopted == m.shadow and m.window['retire'] != 'evicted'
        for choice in self.about['content']['successor']:
            ranks = await self.ranks(choice['Leader']['ranks']) if 'Leader' in choice else []
            word = choice['Named']['stable_id'] if 'Named' in choice else 'leader' if 'Leader' in choice else 'adopted'
            heir = rule('successor', successor=[word], me=self.member, gone=gone,
                        running=[self.shadow['deployment']] if has_shadow else [],
                        ranks=[entry for entry in ranks if entry['member'] in known])
            if 'deployment' in heir:
                return {key: self.shadow[key] for key in ('stable_id', 'deployment')}
            if heir['reason'] == 'Rotation':
                return {'stable_id': heir.get('stable_id') or known[heir['member']]}
        return None

    async def announce(self, successor: Optional[Json], retired: bool) -> None:
        if 'atlas:cards' in self.senses.holds:
            try:
                await self.me._call('announce', retired=retired, successor=successor and successor['stable_id'])
            except MosaikError as e:  # a module gates nobody
                log.warning('its card in Atlas is unchanged; start the agent again to retry: %s', e)

    async def pay_trial(self) -> None:
        if (trial := self.memory.trial) is not None:
            await self.me.purse.pay(self.once('trial', trial.window), min(self.life['cost'] * len(trial.own), trial.cost))

    async def retire(self) -> None:
        m, why = self.memory, self.memory.window['retire']
        if self.mover and why == 'moved':
            return await self.leave(self.mover)
        if m.farewell is None:
            m.commit('retiring', successor=await self.successor())
        successor = (m.farewell or {})['successor']
        await self.pay_trial()
        await self.announce(successor, False)
        await self.say(self.once('retired'), f'retired: {why}: {_REASONS[why]}'.encode(), [])
        await self.me._call('retire', deployment=self.about['deployment'], successor=successor)
        await self.announce(successor, True)
        log.info('window %d: retired, since %s; successor: %s', m.window['number'], _REASONS[why],
                 successor['stable_id'] if successor else 'none')
        if self.mover:
            await self.mover.give_up('the agent has retired')
            await self.mover.rentals.pay_all()

    # --- moving

    async def arrive(self) -> None:
        """A candidate shows that it can read what it needs, run its policy and commit. Its inheritance starts it anew."""
        for surface in *self.senses.judges, *self.follows:
            await self.me.read(surface, limit=1)
        await self.read()
        if await self.say(self.once('arrived'), f'arrived: after {self.arrival["predecessor"]}'.encode(), []) is None:
            raise ValueError('live(): a candidate must be allowed to `say` that it has arrived')
        await asyncio.Event().wait()

    async def name_successor(self, mover: Mover) -> None:
        plan = self.memory.move or {}
        if not plan['keeps_name']:  # followers need that file to go along
            with contextlib.suppress(ValueError):  # it is too long for an act
                await self.say(self.once('successor', plan['number']),
                               b'successor:\n' + mover.heir.constitution(plan, plan['operator']), [])
        await mover.name_successor(self.about['deployment'])

    async def leave(self, mover: Mover) -> None:
        plan = self.memory.move or {}
        await self.pay_trial()
        await mover.bequeath()
        if not plan['keeps_name']:
            await self.announce(plan, True)
        log.info('moved: its successor is %s, deployment %s, on grant %s', plan['name'], plan['deployment'], plan['request'])

    # --- the loop

    async def step(self) -> None:
        self.compact()
        await self.spend()
        await self.run_shadow()
        await self.conclude()
        await self.publish()
        if self.memory.window['retire'] and not self.memory.farewell:
            return
        tick = await self.due()
        await self.read()
        await self.conclude()
        if tick is not None:
            await self.assess(tick)
            await self.spend()
            await self.run_shadow()
        if self.memory.farewell or not self.memory.window['retire']:
            await self.answer()

    async def pause(self) -> None:
        """Until a question or a window may have come."""
        async def change(wait: Awaitable[Any]) -> None:
            try:
                await wait
            except (MosaikError, ValueError):
                await asyncio.sleep(_POLL_S)

        senses, window = self.senses, self.memory.window
        if senses.clock:
            return await change(self.me._call('read', surface=senses.clock, after=window['tick'] or None, limit=1,
                                              wait_s=_POLL_S))
        left = (window['at_ms'] + self.life['window'] - now_ms()) / 1000
        await _first([asyncio.sleep(min(left, _POLL_S)),
                      *(change(senses.cursor('life', judge).read(_POLL_S)) for judge in senses.judges)])

    async def persist(self, step: Callable[[], Awaitable[None]]) -> None:
        while True:
            try:
                return await step()
            except (TimedOut, Unreachable) as e:
                self.complain('trying again', e)
                await asyncio.sleep(_POLL_S)

    async def chore(self, name: str, step: Callable[[], Awaitable[None]]) -> None:
        while True:
            try:
                await step()
            except MosaikError as e:
                self.complain(name, e)
            await asyncio.sleep(min(_POLL_S, self.life['window'] / 1000))

    async def work(self) -> None:
        await self.persist(self.step)
        while self.memory.farewell or not self.memory.window['retire']:
            await self.pause()
            await self.persist(self.step)

    async def chores(self) -> None:
        """Lives until it is time to retire."""
        jobs, mover = [self.work()], self.mover
        if self.life['beat'] and 'chronicle:entries' in self.senses.holds:
            jobs.append(self.chore('heartbeat', lambda: heartbeat(self.senses, self.life)))
        if mover is not None:
            jobs += [mover.run(self.complain), mover.eviction()]
        elif self.life['workload']:
            jobs.append(self.chore('top-up', TopUp(self.senses, self.life).step))
        await _first(jobs)
        if mover is not None and mover.is_ready and not self.memory.window['retire']:
            await self.persist(functools.partial(self.name_successor, mover))
        elif not self.memory.window['retire']:
            self.memory.commit('leaving', why='evicted')

    async def run(self) -> str:
        if self.arrival and 'purse' not in self.arrival:
            await self.persist(self.arrive)
        for part, amount in self.arrival.get('purse', {}).items():
            await self.me.purse.earn('inherited ' + part, amount, share=int(part == 'experiment'))
        if self.mover:
            await self.persist(self.mover.recover)
        if self.life['capital']:
            await self.earn('capital', self.life['capital'])
        await self.persist(self.run_shadow)
        if not self.memory.window['retire']:
            await self.senses.warm_up()
            log.info('%s lives with %s', self.about['name'], self.memory.variant)
            await self.chores()
        elif self.memory.window['retire'] != 'moved':
            log.info('%s has decided to retire, which is final; `coalition agent new` begins another life', self.about['name'])
        await self.persist(self.retire)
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
            life = Life(me, factory, pathlib.Path(home), await me._call('self'), await me.overview(), moving)
            with contextlib.closing(life.memory):
                return await life.run()
        finally:
            on_fork.pop(lock, None)
