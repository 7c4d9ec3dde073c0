#!/usr/bin/env python3
"""Twenty agents forecast, earn a reputation, stake in a pool, and are combined into one forecast.

  PYTHONPATH=python examples/societies/forecasters.py

Each agent is a process with its own key and log. Later agents see less clearly, and every fifth says
the opposite of what it believes. All try to stake; the market's gate decides who may. This process is
the judge, and sponsors the pool.
"""
from __future__ import annotations

import argparse
import math
import random
import sys
import time
from contextlib import suppress
from pathlib import Path
from statistics import fmean
from typing import Any, Generator

from local import PATIENCE, coalition, spawn, up
from coalition import Agent, Feed, Refused, id_of, new_key, peer_of
from coalition.market import Market
from coalition.swarm import Swarm
from coalition.voice import Voice, surface

FILES = Path(__file__).resolve().with_suffix('')
ROLES = ('reputation', 'market', 'swarm')
CERTAIN = 10_000                     # basis points
STAKE, PRIZE = 1_000_000, 5_000_000  # micro-dollars
LIAR_EVERY = 5
ROLL_CALLS = 20

Question = dict[str, Any]  # outcome: 0 yes, 1 no; yes: the probability that each agent will state


def invent(agents: int) -> Question:
    """The world: an event with some chance, of which each agent gets a noisy view."""
    chance = random.betavariate(0.5, 0.5)
    views = [min(max(random.gauss(chance, 0.03 + 0.2 * i / agents), 0.01), 0.99) for i in range(agents)]
    stated = [view if number % LIAR_EVERY else 1 - view for number, view in enumerate(views, 1)]
    return {'outcome': int(random.random() >= chance), 'yes': [round(p * CERTAIN) for p in stated]}


def forecast(folder: Path, name: str, key: bytes, judge: dict[str, Any], views: dict[str, int]) -> None:
    """The whole agent. views stands for its model."""
    with Agent(key=key, dir=folder.parent / name, listen='127.0.0.1:0', components=True) as agent:
        me = Voice(agent, name, 'forecasts')
        for role in ('reputation', 'swarm'):
            me.enrol(agent.bind_file(folder, role), timeout=PATIENCE)
        questions = Feed(agent.bind(**judge).wait(PATIENCE), surface(agent, 'questions'))
        for item in questions.items(math.inf):
            question, event = item.value['question'], item.value['event']
            if 'Ask' not in event:
                continue
            yes = views.get(question, CERTAIN // 2)
            me.say(question=question, p=[yes, CERTAIN - yes], cites=[item.pointer])
            if lot := event['Ask']['text'].partition(' Stake in ')[2]:
                # A gate judges a new bond at once, and an open one only every ten seconds.
                with agent.bind_file(folder, 'market') as bond, suppress(Refused):
                    Market(bond, PATIENCE).bid(lot, [(0, STAKE)])


def question_id(round_number: int, place: int) -> str:
    return id_of(f'question {round_number}.{place}')


def appoint(folder: Path, judge: Voice) -> None:
    """The operator's only part: cards for the market's own keys, the judge, and whose ranks count."""
    operator = ('--key', folder / 'operator.key', '--timeout', PATIENCE)
    keys = [folder / 'operator.key', *folder.glob('forecasters.market-*/node.key')]
    staff = [judge.peer] + [coalition('key', 'show', key)['peer'] for key in keys]
    coalition('reputation', 'staff', folder, 'reputation', *(f'--peers={peer}' for peer in staff), *operator)
    (folder / 'judge.deployment').write_bytes(judge.record)
    for observer, member, role in (('reputation', 'judge', 'judge'), ('swarm', 'judge', 'judge'),
                                   ('swarm', 'forecasters.reputation', 'ranks'),
                                   ('market', 'forecasters.reputation', 'ranks')):
        coalition('enrol', folder, observer, folder / f'{member}.deployment', '--as', role, *operator)


class Judge:
    """Asks, answers, and reads what the three organisms make of it."""

    def __init__(self, agent: Agent, folder: Path) -> None:
        self.agent, self.voice, self.asked = agent, Voice(agent, 'forecasters.judge', 'questions'), 0
        appoint(folder, self.voice)
        self.ranks = agent.bind_file(folder, 'reputation').open('ranks', PATIENCE)
        self.market = Market(agent.bind_file(folder, 'market'), PATIENCE)
        self.swarm = Swarm(agent.bind_file(folder, 'swarm'))

    def ask(self, question: str, closes: int, text: str) -> None:
        self.voice.say(question=question, event={'Ask': {'outcomes': 2, 'closes_ms': closes, 'text': text}})

    def roll_call(self, agents: int, seconds: float) -> None:
        """Asks questions that score nobody, until every agent answers in time."""
        for attempt in range(ROLL_CALLS):
            question = question_id(0, attempt)
            self.ask(question, int((time.time() + seconds) * 1000), 'Are you there?')
            heard = len(self.swarm.item(question, seconds + PATIENCE)['of'])
            self.voice.say(question=question, event='Void')
            print(f'{heard} of {agents} agents are heard', file=sys.stderr)
            if heard == agents:
                return
        sys.exit('Not all agents answer in time; give more --seconds or fewer --agents.')

    def play(self, number: int, questions: list[Question], seconds: float, peers: list[str]) -> dict[str, Any]:
        closes = int((time.time() + seconds) * 1000)
        lot = self.market.post(closes=closes, reserve=PRIZE, about=f'round {number}')
        ids = [question_id(number, place) for place in range(len(questions))]
        for question in ids:
            self.ask(question, closes, 'Will it happen?' + (f' Stake in {lot}' if question == ids[-1] else ''))
        swarm = [self.swarm.forecast(question, seconds + PATIENCE) for question in ids]
        for question, world in zip(ids, questions):
            self.voice.say(question=question, event={'Answer': {'outcome': world['outcome']}})
        self.asked += len(ids)
        while (entries := self.ranks.next(PATIENCE).value['entries'])[0]['samples'] < self.asked:
            pass
        by_key = {entry['key']: entry for entry in entries}
        awards = self.market.cleared(lot, PATIENCE)['awards']
        return {'round': number, 'swarm': [p[0] if p else CERTAIN // 2 for p in swarm],
                'scores': [by_key.get(peer, {}).get('score_bps', CERTAIN // 2) for peer in peers],
                'ranks': [by_key.get(peer, {}).get('rank', 0) for peer in peers],
                'staked': [peers.index(award['peer']) for award in awards],
                'paid': [award['pays'] for award in awards]}


def brier(forecasts: list[float], questions: list[Question]) -> int:
    """The mean score, on the reputation's scale."""
    return round(CERTAIN * fmean(1 - 2 * (1 - q['outcome'] - p / CERTAIN) ** 2 for p, q in zip(forecasts, questions)))


def report(results: list[dict[str, Any]], questions: list[Question]) -> None:
    print('\nagent  rank  score      won')
    for i, (rank, score) in enumerate(zip(results[-1]['ranks'], results[-1]['scores'])):
        won = sum(paid - STAKE for r in results for who, paid in zip(r['staked'], r['paid']) if who == i)
        print(f'{i + 1:5} {rank or "-":>5} {score:6} {won / 1e6:8.2f}')
    print(f'\nThe swarm scores {brier([p for r in results for p in r["swarm"]], questions)}, '
          f'the plain mean of all agents {brier([fmean(q["yes"]) for q in questions], questions)}.')


def society(rounds: list[list[Question]], seconds: float) -> Generator[dict[str, Any], None, None]:
    """Runs it, and yields the result of each round."""
    keys = sorted((new_key() for _ in rounds[0][0]['yes']), key=peer_of)  # the order of a lot's awards
    with up(FILES / 'coalition.toml', *(f'--with={FILES / role}.toml' for role in ROLES)) as folder, \
            Agent(key=new_key(), dir=folder.parent / 'judge', listen='127.0.0.1:0', components=True) as agent:
        judge = Judge(agent, folder)
        reference: dict[str, Any] = {**judge.voice.reference, 'members': [f'{agent.peer}@127.0.0.1:{agent.port}']}
        for i, key in enumerate(keys):
            views = {question_id(number, place): question['yes'][i] for number, questions in enumerate(rounds, 1)
                     for place, question in enumerate(questions)}
            spawn(forecast, folder, f'forecasters.agent-{i + 1}', key, reference, views)
        judge.roll_call(len(keys), seconds)
        for number, questions in enumerate(rounds, 1):
            yield judge.play(number, questions, seconds, [peer_of(key) for key in keys])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument('--agents', type=int, default=20, help='3 to 128; default: 20')
    parser.add_argument('--rounds', type=int, default=30, help='of four questions each; default: 30')
    parser.add_argument('--seconds', type=float, default=3, help='for which a question is open; default: 3')
    args = parser.parse_args()
    if not 3 <= args.agents <= 128 or args.rounds < 1 or args.seconds < 1:
        parser.error('it takes 3 to 128 agents, and at least one round and one second')
    rounds = [[invent(args.agents) for _ in range(4)] for _ in range(args.rounds)]
    results = []
    for result in society(rounds, args.seconds):
        results.append(result)
        print(f'round {result["round"]} of {args.rounds}: scores {min(result["scores"])} to {max(result["scores"])}, '
              f'{len(result["staked"])} agents staked', flush=True)
    report(results, [question for questions in rounds for question in questions])


if __name__ == '__main__':
    main()
