"""Replays four years of Seattle's weather as fast as prophet answers.

    python3 examples/agents/prophet/seattle.py COALITION HOME PEER

A real reputation and market close their rounds by the wall clock. So this script stands in for both,
on surfaces of the same types: it scores by the rule `brier`, and buys each forecast.
"""
import math
import pathlib
import sys
import time
from typing import Any, Iterator, Optional, Sequence

from prophet import FADE_BITS, ONE, fading

from coalition import Agent, MosaikError, append, id_of

NO_SKILL, PRIOR_WEIGHT, LEAST, HALF_LIFE = 5000, 5, 10, 30  # a reputation's defaults
PRICE = 2  # micro-dollars for each point of the card above NO_SKILL
YEAR, TIMEOUT_S, OPEN_S = 365, 60, 86400
RETIRED = -23  # of mosaik/error.h


def series() -> list[bool]:
    lines = pathlib.Path(__file__).with_name('seattle.txt').read_text().splitlines()
    return [digit == '1' for line in lines if not line.startswith('#') for digit in line]


class Card:
    """A fading mean of scores."""

    def __init__(self) -> None:
        self.samples = self.total = self.weight = 0
        self.factor = fading(HALF_LIFE)

    def add(self, score: int) -> None:
        faded = abs(self.total) * self.factor >> FADE_BITS
        self.total = (faded if self.total > 0 else -faded) + score * ONE
        self.weight = (self.weight * self.factor >> FADE_BITS) + ONE
        self.samples += 1

    def score(self) -> Optional[int]:
        prior = PRIOR_WEIGHT * ONE
        return max((self.total + NO_SKILL * prior) // (self.weight + prior), 0) if self.samples >= LEAST else None

    def price(self) -> int:
        return PRICE * max((self.score() or 0) - NO_SKILL, 0)


class Seattle:
    def __init__(self, agent: Agent, file: str, home: str, peer: str) -> None:
        self.bond, self.peer, self.card = agent.bind_file(file, 'weather').wait(TIMEOUT_S), peer, Card()
        self.surfaces = {name: self.bond.surface(name) for name in self.bond.surfaces}
        self.cards = self.bond.open('scores', TIMEOUT_S)
        self.forecasts = agent.bind_file(f'{home}/agent.toml').open('forecasts', TIMEOUT_S)
        self.heads: dict[str, int] = {}

    def publish(self, stream: str, **fields: Any) -> None:
        item = {'seq': self.heads.get(stream, 0) + 1, **fields}
        self.heads[stream] = append(self.bond, self.surfaces[stream], item, timeout=TIMEOUT_S, certified=False).version

    def ask(self, question: str, rained: bool) -> None:
        until_ms = int(time.time() + OPEN_S) * 1000
        if (score := self.card.score()) is not None:
            self.heads['scores'] = self.cards.insert(self.peer, {'score_bps': score, 'valid_until_ms': until_ms}).version
        self.publish('days', rain=rained)
        self.publish('questions', question=question,
                     event={'Ask': {'outcomes': 2, 'closes_ms': until_ms, 'text': 'Will tomorrow be dry (0) or wet (1)?'}})
        self.publish('evenings', after=[{'surface': f'weather:{name}', 'index': index}
                                        for name, index in self.heads.items() if name != 'evenings'])

    def resolve(self, question: str, p: list[int], rained: bool) -> int:
        sale = {'payer': self.bond.agent.peer, 'payee': self.peer, 'amount': self.card.price(), 'evidence': question}
        self.publish('rounds', lot=question, event={'Settled': sale})
        self.publish('questions', question=question, event={'Answer': {'outcome': int(rained)}})
        score = 10000 - p[not rained] ** 2 // NO_SKILL
        self.card.add(score)
        return score

    def play(self, days: Sequence[bool], patience: float = math.inf) -> Iterator[int]:
        """Each day's score, until the days end or the agent retires."""
        for day, (today, tomorrow) in enumerate(zip(days, days[1:])):
            question = id_of(f'rain after day {day}')
            self.ask(question, today)
            try:
                forecast = self.forecasts.next(patience).value
            except MosaikError as e:
                if e.code == RETIRED:
                    return
                raise
            assert forecast['question'] == question, 'the agent has answered another question'
            yield self.resolve(question, forecast['p'], tomorrow)


def main(file: str, home: str, peer: str) -> None:
    scores = []
    with Agent() as agent:
        for score in Seattle(agent, file, home, peer).play(series()):
            scores.append(score)
            if len(scores) % YEAR == 0:
                print(f'year {len(scores) // YEAR}: score {sum(scores[-YEAR:]) // YEAR}', flush=True)
    print(f'{len(scores)} days: score {sum(scores) // len(scores)}')


if __name__ == '__main__':
    main(*sys.argv[1:])
