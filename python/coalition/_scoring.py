"""The two ways to compare an agent with its candidate. Their rows go into a trial's record (docs/spec/trials.md).

Inputs and answers are kept as JSON texts, so that no reader rounds a large number. '' is an answer that failed.
"""
from __future__ import annotations

import asyncio
import json
from typing import Any, Optional, Sequence

from ._client import OLDEST, Client, _Cursor
from ._door import rule
from ._library import NotFound
from ._memory import BPS, Json
from ._policy import Item, Policy, _items, defines
from ._senses import log

SIDES = 'own', 'candidate'
_OPEN_MAX = 4096


async def proof_of(reader: Client, ref: str) -> str:
    return str((await reader._call('verify', ref=ref, extra={'proof': True}))['proof'])


# --- on the policy's cases

def text_of(value: Any) -> str:
    return json.dumps(value, sort_keys=True, separators=(',', ':'))


def digest_of_answers(inputs: Sequence[str], answers: Sequence[str]) -> str:
    return str(rule('digest', value=list(zip(inputs, answers))))


async def answers_of(policy: Policy, inputs: Sequence[str]) -> list[str]:
    def answer(text: str) -> str:
        try:
            return text_of(policy.answer(json.loads(text)))
        except Exception:
            log.exception('answer() has failed on a case, which scores 0')
            return ''
    return [await asyncio.to_thread(answer, text) for text in inputs]


def score_of(policy: Policy, answer: str, expected: str) -> int:
    """A candidate's answer may be anything, so it must not be able to end the agent."""
    if not answer or not defines(policy, 'score'):
        return BPS if answer == expected else 0
    try:
        return min(max(round(policy.score(json.loads(answer), json.loads(expected))), 0), BPS)
    except Exception as e:
        log.warning('score() has failed on an answer, which scores 0: %.200s', ascii(e))
        return 0


# --- on a judge's questions

class Pairing:
    """Pairs the forecasts of both sides. One counts only if it was read while its question had no answer.

    `state` is JSON: the place in each stream, the open questions, and the rows by question.
    """

    def __init__(self, state: Json, streams: dict[str, tuple[Client, str]]) -> None:
        """streams: the reader and the surface of 'judge' and of each side."""
        self.streams = streams
        self.places, self.open, self.rows = (state.setdefault(key, {}) for key in ('places', 'open', 'rows'))

    async def read(self, name: str) -> tuple[list[Item], bool]:
        """The next page, and whether more follows. The first read only finds the end of the stream."""
        after, deployment = self.places.get(name, (None, None))
        cursor = _Cursor(*self.streams[name], after)
        cursor.deployment = deployment
        try:
            page = await cursor.read()
        except NotFound:  # the stream has dropped that item during an outage
            cursor.after = cursor.surface + OLDEST
            page = await cursor.read()
        self.places[name] = [page['next'], page['deployment']]
        return [item for item in _items(page) if after and isinstance(item.value, dict)], page['more']

    async def row(self, answer: Item, forecasts: Json) -> Optional[Json]:
        outcome = answer.value['event']['Answer']['outcome']
        if any(side not in forecasts for side in SIDES) or \
                not outcome < len(forecasts['own']['p']) == len(forecasts['candidate']['p']):
            return None
        row = {'answer': await proof_of(self.streams['judge'][0], answer.ref)}
        for side, score in zip(SIDES, rule('scores', forecasts=[forecasts[side]['p'] for side in SIDES], outcome=outcome)):
            try:
                row.update({side: await proof_of(self.streams[side][0], forecasts[side]['ref']), side + '_bps': score})
            except NotFound:  # it is of an earlier deployment
                return None
        return row

    async def hear(self, item: Item) -> None:
        question, event = item.value['question'], item.value['event']
        if 'Ask' in event:
            self.open.setdefault(question, {})
            if len(self.open) > _OPEN_MAX:
                del self.open[next(iter(self.open))]
        elif (forecasts := self.open.pop(question, None)) and 'Answer' in event and (row := await self.row(item, forecasts)):
            self.rows.setdefault(question, row)

    async def step(self) -> None:
        forecasts = [(side, item) for side in SIDES for item in (await self.read(side))[0]]
        reader, questions = self.streams['judge']
        await reader.read(questions, limit=1)  # it waits until the copy is current
        more = True
        while more:
            items, more = await self.read('judge')
            for item in items:
                await self.hear(item)
        for side, item in forecasts:
            if item.value['question'] in self.open:
                self.open[item.value['question']].setdefault(side, {'ref': item.ref, 'p': list(item.value['p'])})
