"""Simulates weather that tends to stay as it is, and asks about each next day.

    python3 examples/agents/prophet/weather.py COALITION [SECONDS_A_DAY]
"""
import random
import sys
import time
from typing import Any

from coalition import Agent, Bond, append, id_of

CHANGE = 0.25


def now_ms() -> int:
    return int(time.time() * 1000)


def publish(bond: Bond, stream: str, **fields: Any) -> None:
    append(bond, bond.surface(stream), {'seq': time.time_ns() // 1000, **fields})  # ascends across restarts


def main(file: str, day: str = '3') -> None:
    with Agent() as agent:
        bond, rain = agent.bind_file(file, 'weather').wait(), False
        while True:
            question, closes = id_of(f'rain {now_ms()}'), now_ms() + 1000 * int(day)
            publish(bond, 'days', rain=rain)
            publish(bond, 'questions', question=question,
                    event={'Ask': {'outcomes': 2, 'closes_ms': closes, 'text': 'Will tomorrow be dry (0) or wet (1)?'}})
            agent.run(int(day))
            rain ^= random.random() < CHANGE
            publish(bond, 'questions', question=question, event={'Answer': {'outcome': int(rain)}})


main(*sys.argv[1:])
