"""What makes a move a trial: choosing a candidate, scoring it, and the report (docs/how-to/trials.md).

HOME/move/trial.json has the trial that is under way. It is written before the journal refers to it.
"""
from __future__ import annotations

import contextlib
import copy
import itertools
import json
import os
import pathlib
from typing import Any, Optional

from ._client import _PAGE, Client
from ._context import Context, Part, require
from ._door import rule
from ._heir import CASES, Heir
from ._machine import Failed, Machine
from ._memory import Json, _sync_folder
from ._os import sync
from ._policy import Successor, defines
from ._scoring import SIDES, Pairing, answers_of, digest_of_answers, proof_of, score_of, text_of
from ._senses import log
from ._variants import TRIAL, TRIAL_TAG
from .agent import hash_of

_ANSWERS = 'answers.json'
_BYTES_MAX = 4 << 20  # of the cases, and of a side's answers: `check trial` reads 16 MiB
_READ_S = 10


def _save(path: pathlib.Path, value: Any) -> None:
    with open(path.with_suffix('.new'), 'w', opener=lambda name, flags: os.open(name, flags, 0o600)) as out:
        json.dump(value, out)
        out.flush()
        sync(out.fileno())
    path.with_suffix('.new').replace(path)
    _sync_folder(path)


async def _find_act(reader: Client, role: str, thread: str) -> Optional[str]:
    acts = await reader.read(role + ':acts', limit=_PAGE)
    return next((act.ref for act in acts if isinstance(act.value, dict) and act.value['thread'] == thread), None)


async def answer_cases(ctx: Context) -> Json:
    """The candidate's side. Returns the `thread` by which its first act commits to its answers, if it has cases."""
    if ctx.arrival.get('trial') != 'cases':
        return {}
    require(defines(ctx.policy, 'answer'), 'the policy of this candidate needs answer()')
    inputs, path = json.loads((ctx.home / CASES).read_bytes()), ctx.home / _ANSWERS
    if not path.exists():
        _save(path, await answers_of(ctx.policy, inputs))
    return {'thread': digest_of_answers(inputs, json.loads(path.read_bytes()))}


class Trials(Part):
    def __init__(self, ctx: Context, heir: Heir) -> None:
        super().__init__(ctx)
        self.heir, self.least = heir, self.life['bar']['least']
        self.kind = 'cases' if defines(ctx.policy, 'cases') else 'forecasts'
        self.draft, self.records = heir.folder / 'trial.json', ctx.home / 'trials'
        self.reader: Optional[Client] = None  # of the candidate
        self.closing = contextlib.AsyncExitStack()
        if defines(ctx.policy, 'candidates'):
            self.records.mkdir(exist_ok=True)  # `carry` may name it

    # --- before the grant

    def candidates(self) -> dict[str, Successor]:
        """By a key that stays the same across restarts and hand-overs."""
        policy = self.ctx.policy
        if not defines(policy, 'candidates') or (self.senses.reputation and 'experiment' not in self.memory.window['may']):
            return {}
        try:
            found = {hash_of(text_of([c.name, dict(c.content), c.run, dict(c.workload)]).encode())[:32]: c
                     for c in policy.candidates()}
        except Exception as e:
            raise Failed(f'candidates() must return a list of Successor: {e!r}') from None
        if found and not (defines(policy, 'answer') if self.kind == 'cases' else self.senses.judges):
            raise Failed('a policy with candidates() needs cases() and answer(), or forecast() and a judge')
        return found

    def cases(self) -> list[Json]:
        try:
            cases = [{'input': text_of(given), 'expected': text_of(expected)}
                     for given, expected in list(self.ctx.policy.cases())[-self.least:]]
        except Exception as e:
            raise Failed(f'a trial waits for cases(): {type(e).__name__}: {e}') from None
        if len(cases) < self.least:
            raise Failed(f'a trial waits until cases() has {self.least}, which is `least` of [life]')
        if len(json.dumps(cases)) > _BYTES_MAX:
            raise Failed(f'the cases of a trial may have {_BYTES_MAX >> 20} MiB; shorten them, or lower `least` of [life]')
        return cases

    def begin(self) -> Json:
        """Returns what the plan keeps of it."""
        cases = self.cases() if self.kind == 'cases' else []
        _save(self.heir.folder / CASES, [case['input'] for case in cases])
        _save(self.draft, {'cases': cases})
        return {'trial': self.kind, 'record': next(n for n in itertools.count(1) if not (self.records / f'{n}.json').exists())}

    # --- while the candidate runs

    async def score_cases(self, plan: Json, reader: Client, machine: Machine, draft: Json) -> Json:
        policy, inputs = self.ctx.policy, [case['input'] for case in draft['cases']]
        try:
            answers = json.loads(await machine.fetch('home/' + _ANSWERS, _BYTES_MAX))
        except (ValueError, RecursionError):
            answers = None
        if not (isinstance(answers, list) and len(answers) == len(inputs)
                and all(isinstance(answer, str) and answer.isascii() for answer in answers)):
            raise Failed(f'the candidate has no answer for each case, or over {_BYTES_MAX >> 20} MiB of them')
        if (ref := await _find_act(reader, plan['role'], digest_of_answers(inputs, answers))) is None:
            raise Failed('the answers on the machine are not those that the candidate has committed to')
        proof = await proof_of(reader, ref)
        for side, given in zip(SIDES, (await answers_of(policy, inputs), answers)):
            for case, answer in zip(draft['cases'], given):
                case.update({side: answer, side + '_bps': score_of(policy, answer, case['expected'])})
        return {'score': 'policy' if defines(policy, 'score') else 'equal', 'answers': proof, 'rows': draft['cases']}

    async def pair_forecasts(self, plan: Json, reader: Client, draft: Json) -> None:
        if not self.senses.judges:
            raise Failed('the agent has no judge any more')
        before = copy.deepcopy(draft)
        await Pairing(draft, {'judge': (self.me, self.senses.judges[0]), 'candidate': (reader, plan['role'] + ':forecasts'),
                              'own': (self.me, self.ctx.about['name'] + ':forecasts')}).step()
        if draft['places']['candidate'][1] != plan['deployment']:
            raise Failed('the candidate has changed its deployment')
        if draft != before:
            _save(self.draft, draft)
        if len(draft['rows']) > len(before.get('rows', ())):
            log.info('trial %d: %d of %d questions are scored', plan['record'], len(draft['rows']), self.least)

    async def open_reader(self, plan: Json) -> Client:
        if self.reader is None:
            self.reader = await self.closing.enter_async_context(self.heir.reader(plan, _READ_S))
        return self.reader

    async def close(self) -> None:
        self.reader = None
        await self.closing.aclose()

    async def verdict(self, plan: Json, machine: Machine, is_over: bool) -> Optional[Json]:
        """The report, but for `spent`; None while questions are missing. is_over: no more can be waited for."""
        draft = json.loads(self.draft.read_bytes())
        if plan['trial'] == 'cases':
            trial = await self.score_cases(plan, await self.open_reader(plan), machine, draft)
        else:
            if not is_over:
                await self.pair_forecasts(plan, await self.open_reader(plan), draft)
            trial = {'score': 'brier', 'rows': list(draft.get('rows', {}).values())[:self.least]}
            if len(trial['rows']) < self.least and not is_over:
                return None
        await self.close()
        _save(self.draft, {**draft, 'trial': {'stable_id': plan['stable_id'], 'operator': plan['operator'], **trial}})
        scores = {side: [row[side + '_bps'] for row in trial['rows']] for side in SIDES}
        return {**rule('verdict', **scores, **self.life['bar']), 'candidate': plan['content_hash']}

    async def publish(self, plan: Json) -> bool:
        """Reports the verdict, and writes the record that proves it. False: the agent may not say it."""
        trial, report = json.loads(self.draft.read_bytes())['trial'], plan['report']
        digest = rule('digest', value=trial)
        await self.ctx.say(self.ctx.once('tried', plan['number']), TRIAL_TAG + TRIAL.encode(report), [], thread=digest, unmailed=True)
        if (ref := await _find_act(self.me, self.ctx.about['name'], digest)) is None:
            return False
        path = self.records / f'{plan["record"]}.json'
        self.records.mkdir(exist_ok=True)
        _save(path, {'trial': trial, 'report': await proof_of(self.me, ref)})
        log.info('trial %d: %s, better by %d: %s; record: %s', plan['record'], report['verdict'], report['better_bps'], ref, path)
        return True
