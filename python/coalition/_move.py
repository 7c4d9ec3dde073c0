"""An agent moves house (docs/tutorials/moving.md).

    plan -> grant -> keys -> start -> a verified commit -> [trial -> report] -> MARKER -> inheritance

Each step is in the journal before the next begins, and may be repeated. The agent's own retirement marker is the
one decision. Before it a candidate has no money and no secret, and the agent may give it up for another. After it
there is no other. So a crash never leaves two successors, and the next start finishes the move or goes on living.
"""
from __future__ import annotations

import asyncio
import contextlib
import json
import math
from typing import Callable, Optional

from ._heir import Heir
from ._library import MosaikError, Refused
from ._machine import Failed, Machine
from ._memory import GENERATION, Json
from ._policy import Successor
from ._rent import rentals_of
from ._senses import Senses, log, now_ms
from ._trials import Trials

_SCHEMES = ['direct.v1', 'bridge.v1']  # by which `compute shell` logs in
_POLL_S = 1
_LOOK_S = 3, 30  # a look for the candidate's commit takes as long as all before, within these bounds
_RETIRING_MS = 5000  # that an agent keeps of its grant for the marker
_ATTEMPTS = 3  # grants for a candidate that comes to no verdict, since the provider may be at fault
_BACKOFF_MAX = 6  # doublings
_CHECK_AFTER_MS = 60_000  # a refused move is checked again after this, or after a window if that is shorter
_ASK_AFTER_MS = 5000  # a login costs more than a look, so the pauses between logins begin here and double


class Mover:
    def __init__(self, senses: Senses, life: Json, settings: Json, heir: Heir, name: str, arrival: Json,
                 wish: Callable[[], Optional[Successor]], trials: Trials) -> None:
        self.senses, self.me, self.memory, self.life = senses, senses.me, senses.memory, life
        self.settings, self.heir, self.name, self.arrival, self.wish = settings, heir, name, arrival, wish
        self.rentals = rentals_of(senses, life)
        self.trials = trials
        self.asked_in: Optional[int] = None  # the last window in which the policy was asked for candidates
        self.commit: Optional[str] = None  # of the candidate, once it is verified
        self.is_ready = False
        self.trouble = ''  # of the last step that failed
        self.ask_at_ms = self.check_at_ms = 0

    def left_ms(self) -> float:
        """Of the grant that this agent runs on."""
        return float(self.arrival['ends_ms'] - self.senses.time_ms('compute')) if self.arrival else math.inf

    # --- whether and what

    def is_urgent(self) -> bool:
        return bool(self.left_ms() <= self.settings['lead'])

    def may_begin(self) -> bool:
        m = self.memory
        failures = m.stays['count'] - m.stays.get('went_well', 0)
        wait = 1 if self.is_urgent() else 2 ** min(failures - 1, _BACKOFF_MAX)
        return 'top up' in m.window['may'] and not (failures and m.window['number'] < m.stays['window'] + wait)

    def reason(self) -> Optional[tuple[str, Successor]]:
        m, when = self.memory, self.settings['when']
        if (wish := self.wish()) is not None:
            return 'its policy asks for it', wish
        why = ('a trial adopted other params' if when == 'Adopted' and m.adopted else
               'its grant ends' if self.is_urgent() else
               'it has no granted machine' if when == 'Now' and not self.arrival else None)
        return (why, Successor()) if why else None

    def plan(self, why: str, wish: Successor, is_trial: bool = False) -> Json:
        m, number = self.memory, self.memory.stays['count'] + 1
        family, hop = self.arrival.get('family', self.name), self.arrival.get('hop', 1) + 1
        name = wish.name or (self.name if self.settings['keep_name'] else f'{family}.{hop}')
        variant = m.adopted if self.settings['when'] == 'Adopted' and m.adopted else m.variant
        content = {'params': json.loads(variant), **wish.content}
        generation = self.arrival.get(GENERATION, 0) + len(m.deployed) + number
        if name == self.name:  # the same content would be the deployment that retires
            content['params'] = {**content['params'], GENERATION: generation}
        code = {'run': wish.run or self.settings['run']}
        if is_trial or wish.workload:
            code['workload'], policy = self.heir.other_code(wish.workload, code['run'])
            content.setdefault('policy', policy)
        return {'number': number, 'why': why, 'name': name, 'keeps_name': name == self.name, 'content': content, **code,
                'lineage': {'family': wish.name or family, 'hop': 1 if wish.name else hop, GENERATION: generation}}

    def tried(self) -> dict[str, int]:
        return {**self.arrival.get('tried', {}), **self.memory.tried}

    async def plan_trial(self) -> Optional[Json]:
        """Failed: why each candidate must wait."""
        window, tried = self.memory.window['number'], self.tried()
        if window == self.asked_in or self.left_ms() <= self.settings['lead'] + self.settings['boot']:
            return None
        self.asked_in, candidates, obstacle = window, self.trials.candidates(), ''
        waiting: list[Json] = []
        for key in sorted((key for key in candidates if tried.get(key, 0) < _ATTEMPTS), key=lambda key: tried.get(key, 0)):
            plan = {**self.plan('it tries a candidate', candidates[key], is_trial=True), 'candidate': key}
            if not (obstacle := await self.obstacle(plan)):
                # A provider or an income that has just come must not change the order.
                ready = [earlier for earlier in waiting if not await self.obstacle(earlier)] + [plan]
                return {**ready[0], **await asyncio.to_thread(self.trials.begin)}
            waiting.append(plan)
        if obstacle:
            raise Failed('a trial waits: ' + obstacle)
        return None

    async def obstacle(self, plan: Json) -> str:
        """What would fail the attempt at once, and use up the mandate for nothing."""
        try:
            await self.heir.ids(plan)
            prices = (await self.me._call('quote', workload=plan['workload']))['prices']
        except (Failed, Refused) as e:
            return str(e)
        if not prices.keys() - self.needs()['avoid']:
            return f'no {"other " if prices else ""}provider offers a machine for the workload'
        if (price := max(prices.values())) > (await self.me.purse.free())['experiment']:
            return f"the budget's part `experiment` must have {price} micro-dollars"
        return ''

    async def begin(self, can_pay: bool) -> None:
        reason = self.reason()
        if reason and not can_pay:
            raise Failed('it waits until its budget covers a grant')
        if now_ms() < self.check_at_ms:
            return
        if plan := self.plan(*reason) if reason else await self.plan_trial():
            self.check_at_ms = now_ms() + min(_CHECK_AFTER_MS, self.life['window'])
            self.memory.commit('move', **plan, **await self.heir.check(plan, self.is_urgent()))
            self.check_at_ms = 0
            log.info('%s, since %s', 'moving' if reason else 'renting a machine', plan['why'])

    # --- one attempt

    def grant(self, plan: Json) -> Optional[Json]:
        return self.memory.rentals.get(plan.get('request', ''), {}).get('grant')

    def machine(self, plan: Json) -> Machine:
        return self.heir.machine(plan)

    def needs(self) -> Json:
        """A workload cannot reach the machine that it runs on, so its own provider is of no use."""
        return {'schemes': _SCHEMES, 'avoid': [self.arrival['provider']] if self.arrival else [], 'avoid_unserved': True}

    async def rent(self, plan: Json, now: int) -> Optional[str]:
        """Like the steps below, it returns why the attempt has failed."""
        if plan['keeps_name'] and not self.settings['keep_name']:
            return 'a successor of the same name needs keep_name = true in move.toml'
        try:
            self.heir.carry.check()
            ids, roles = await self.heir.ids(plan), (await self.me._call('self'))['components']
            self.memory.commit('move', **ids, role=roles.get(ids['stable_id'], plan['name']))
            await self.me._call('move', once=f'{plan["deployment"]} {plan["number"]}')
            await self.rentals.ask(now, 'experiment' if 'trial' in plan else 'operating', login=self.needs(),
                                   **{key: plan[key] for key in ['workload'] if key in plan})
        except (Failed, Refused) as e:
            return str(e)
        return None if 'request' in plan else 'no provider offers a machine for the workload'

    async def boot(self, plan: Json, grant: Json) -> Optional[str]:
        m, machine = self.memory, self.machine(plan)
        if 'operator' not in plan:
            if contradiction := await self.heir.contradiction(machine, plan):
                return contradiction
            m.commit('move', **await self.heir.draw_keys(machine, plan))
        if 'started_ms' not in plan:
            await self.heir.start(machine, plan, self.welcome(plan))
            m.commit('move', started_ms=now_ms())
            log.info('%s has started at provider %s', plan['name'], grant['provider'][:16])
        look_s = min(max((now_ms() - plan['started_ms']) / 1000, _LOOK_S[0]), _LOOK_S[1])
        self.commit = await self.heir.certified(plan, look_s)
        return await self.look_for_end(plan) if self.commit is None else None

    async def look_for_end(self, plan: Json) -> Optional[str]:
        if now_ms() >= self.ask_at_ms:
            self.ask_at_ms = now_ms() + max(now_ms() - plan['started_ms'], _ASK_AFTER_MS)
            has_ended, words = await self.machine(plan).state()
            self.trouble = 'its log ends ' + words
            if has_ended:
                return 'the candidate ended: ' + words
        return None

    async def run_trial(self, plan: Json, grant: Json, now: int) -> Optional[str]:
        is_over = self.is_late(plan) or self.is_urgent()
        try:
            report = await self.trials.verdict(plan, self.machine(plan), is_over)
        except (Failed, MosaikError) as e:
            if plan['trial'] == 'cases' and (is_over or self.is_overdue(plan, grant, now)):
                return str(e)
            if ended := await self.look_for_end(plan):
                return ended
            raise
        if report is None:
            return await self.look_for_end(plan)
        price = self.memory.rentals[plan['request']]['prices'].get(grant['provider'], 0)
        spent = price * max(now - grant['valid_from'], 0) // (grant['valid_to'] - grant['valid_from'])
        self.memory.commit('move', report={**report, 'spent': min(spent, price)})
        return None

    async def conclude(self, plan: Json, now: int) -> Optional[str]:
        if 'reported' not in plan:
            if not await self.trials.publish(plan):
                return 'the mandate does not let it `say` the verdict'
            self.memory.commit('move', reported=True, since=now)
        return None if plan['report']['verdict'] == 'Adopt' else 'the verdict is ' + plan['report']['verdict']

    def is_overdue(self, plan: Json, grant: Json, now: int) -> bool:
        """`boot` counts from the grant, and in a trial again from the first commit and from the report."""
        since: int = plan['since'] if 'since' in plan else grant['valid_from']
        return bool(now > since + self.rentals.units(self.settings['boot']))

    async def advance(self, plan: Json, now: int) -> Optional[str]:
        if 'report' in plan and (refusal := await self.conclude(plan, now)):
            return refusal
        is_on_trial = 'trial' in plan and 'report' not in plan
        if 'lost' in plan:
            return f'its request or grant ended: {plan["lost"]}' + (f'; {self.trouble}' if self.trouble else '')
        if 'request' not in plan:
            return await self.rent(plan, now)
        if (grant := self.grant(plan)) is None:
            return None
        if 'ends_ms' not in plan:
            self.memory.commit('move', provider=grant['provider'], ends_ms=self.senses.time_ms('compute') +
                               (grant['valid_to'] - now) * self.rentals.unit_ms)
        if is_on_trial and 'since' in plan:
            return await self.run_trial(plan, grant, now)
        if self.is_late(plan):
            return 'too little of its grant is left'
        try:
            failure = await self.boot(plan, grant)
        except Failed as e:
            failure, self.trouble = None, str(e)
        # It looks first, since the candidate may have come up in time while this agent was down.
        if not failure and self.commit is None and self.is_overdue(plan, grant, now):
            return 'no certified commit within `boot`' + (f'; {self.trouble}' if self.trouble else '')
        if is_on_trial and self.commit is not None:
            self.memory.commit('move', since=now)
            self.commit = None
        return failure

    async def check_again(self, plan: Json) -> Optional[str]:
        """Just before the marker, since a score can fall and a ticket can be revoked while the candidate starts."""
        if self.commit is None:
            return None
        try:
            terms = await self.heir.check(plan, self.is_urgent())
        except Failed as e:
            return str(e)
        if any(plan.get(key) != value for key, value in terms.items()):
            self.memory.commit('move', **terms)
        return None

    def is_late(self, plan: Json) -> bool:
        return bool(plan['ends_ms'] - self.senses.time_ms('compute') <= self.settings['lead'])

    async def give_up(self, failure: str) -> None:
        m = self.memory
        if m.move is None:
            return
        m.commit('move', failure=failure)
        if self.grant(m.move):
            await self.machine(m.move).release()
        await self.trials.close()
        went_well, tried = 'reported' in m.move and m.move['report']['verdict'] != 'Adopt', {}
        if not went_well:
            log.warning('attempt %d to move has failed: %s', m.move['number'], failure)
        if 'trial' in m.move and 'ends_ms' in m.move:
            is_decided = went_well and m.move['report']['questions'] >= self.life['bar']['least']
            tried[m.move['candidate']] = _ATTEMPTS if is_decided else self.tried().get(m.move['candidate'], 0) + 1
        m.commit('stayed', failure=failure, went_well=went_well, tried=tried)
        self.trouble, self.ask_at_ms = '', 0

    async def step(self) -> bool:
        """Is the candidate ready to be named?"""
        m, self.commit = self.memory, None
        await self.heir.prepare()
        now = await self.rentals.settle()
        can_pay = m.move is None and await self.rentals.can_afford(self.is_urgent(), login=self.needs())
        if m.move is None and self.may_begin():
            await self.begin(can_pay)
        if m.move is None:
            return False
        if failure := m.move.get('failure') or await self.advance(m.move, now) or await self.check_again(m.move):
            await self.give_up(failure)
        is_renewing = m.trial is not None and m.trial.report is not None  # that ends first, or one marker is missing
        return m.move is not None and self.commit is not None and not is_renewing and not self.is_late(m.move)

    async def run(self, complain: Callable[[str, Exception], None]) -> None:
        """Until a candidate is ready."""
        try:
            while True:
                try:
                    if await self.step():
                        self.is_ready = True
                        return
                except (MosaikError, Failed) as e:
                    complain('moving', e)
                await asyncio.sleep(min(_POLL_S, self.life['window'] / 1000))
        finally:
            await self.trials.close()

    async def eviction(self) -> None:
        """Until this agent must retire, for its followers to learn of it before the machine is gone."""
        while self.left_ms() > self.life['linger'] + _RETIRING_MS:
            await asyncio.sleep(_POLL_S)

    # --- the marker, and after it

    def welcome(self, plan: Json) -> Json:
        """The candidate's arrival.json. `purse` makes it the successor."""
        tried = {**self.tried(), plan['candidate']: _ATTEMPTS} if 'trial' in plan else self.tried()
        return {**plan['lineage'], 'predecessor': self.name, 'tried': tried,
                **{key: plan[key] for key in ('provider', 'ends_ms', 'purse', 'trial', 'scored_key') if key in plan}}

    async def name_successor(self, deployment: str) -> None:
        plan = self.memory.move or {}
        successor = {key: plan[key] for key in ('stable_id', 'deployment')}
        if not plan['keeps_name']:
            successor.update(name=plan['name'], operator=plan['operator'])
        await self.me._call('retire', deployment=deployment, successor=successor)
        self.memory.commit('leaving', why='moved')

    async def recover(self) -> None:
        """A crash may have come between the marker and the journal. The operator can also commit a marker, and that must
        not give the inheritance to a candidate that has failed, or has not won its trial."""
        m, plan = self.memory, self.memory.move or {}
        if 'failure' in plan or ('trial' in plan and not ('reported' in plan and plan['report']['verdict'] == 'Adopt')):
            return
        if not m.window['retire'] and 'started_ms' in plan and (await self.me._call('is_retired'))['retired']:
            m.commit('leaving', why='moved')

    async def bequeath(self) -> None:
        m, plan = self.memory, self.memory.move or {}
        if 'purse' not in plan:
            await self.rentals.pay_all()
            if self.me.wallet:
                await self.me.wallet._account.give_up()
            m.commit('move', purse=await self.me.purse.free())
        for part, amount in plan['purse'].items():
            with contextlib.suppress(Refused):
                await self.me.purse.hold(f'successor {plan["request"]} {part}', amount, part=part)
                await self.me.purse.pay(f'successor {plan["request"]} {part}', amount)
        while 'bequeathed' not in plan:
            try:
                await self.heir.bequeath(self.machine(plan), plan, self.welcome(plan))
                m.commit('move', bequeathed=True)
            except Failed as e:
                if self.senses.time_ms('compute') > plan['ends_ms']:
                    log.error('the grant of %s is over, and its inheritance may not have reached it: %s', plan['name'], e)
                    return
                if str(e) != self.trouble:
                    log.warning('%s still lacks its inheritance; trying again: %s', plan['name'], e)
                self.trouble = str(e)
                await asyncio.sleep(_POLL_S)
