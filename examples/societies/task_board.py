#!/usr/bin/env python3
"""Fifty agents finish a thousand tasks while they are killed at random. Nobody assigns the work.

  PYTHONPATH=python examples/societies/task_board.py
"""
from __future__ import annotations

import argparse
import json
import math
import random
import sys
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path

from local import PATIENCE, ROOT, spawn, up
from coalition import Agent, Feed, Refused, TimedOut, new_key
from coalition.board import Board

KILL_EVERY, BACK_AFTER = 0.3, 1.0  # seconds
SHORTEST, LONGEST = 0.1, 0.5       # seconds of a task
TASKS_MAX = 1000                   # the board's `open`


def work(file: Path, key: bytes, absence: float) -> None:
    """The whole agent."""
    time.sleep(absence)
    with Agent(key=key) as agent:
        board = Board(agent.bind_file(file), PATIENCE)
        while True:
            try:
                with board.take(math.inf) as task:
                    time.sleep(json.loads(task.body)['seconds'])
                    task.done(b'finished')
            except Refused:  # it was too slow, or its earlier lives hold all the claims that it may have
                agent.run(BACK_AFTER)


def run(file: Path, traces: Feed, args: argparse.Namespace) -> Counter[str]:
    """Starts and kills agents, and counts the board's certified traces until every task is done."""
    keys = [new_key() for _ in range(args.agents)]
    agents = [spawn(work, file, key, 0) for key in keys]
    seen = Counter(dict.fromkeys(('posted', 'claimed', 'done', 'lapsed', 'released', 'parked', 'killed'), 0))
    unfinished: set[str] = set()
    next_kill = 0.0
    while unfinished or seen['posted'] < args.tasks:
        if seen['claimed'] and seen['killed'] < args.kills and time.monotonic() >= next_kill:
            victim = random.randrange(args.agents)
            agents[victim].kill()
            agents[victim] = spawn(work, file, keys[victim], BACK_AFTER)
            seen['killed'] += 1
            next_kill = time.monotonic() + KILL_EVERY
        with suppress(TimedOut):
            trace = traces.next(KILL_EVERY).value
            event = trace['event'].lower()
            seen[event] += 1
            if event == 'posted':
                unfinished.add(trace['task'])
            elif event == 'parked':
                Board(traces.bond, PATIENCE).reopen(trace['task'])
            elif event == 'done':
                unfinished.remove(trace['task'])
                if seen['done'] % 100 == 0:
                    print(f'{seen["done"]} of {args.tasks} done, {seen["killed"]} agents killed', file=sys.stderr)
    seen['released'] -= seen['parked']  # those were the author's
    return seen


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument('--agents', type=int, default=50, help='default: 50')
    parser.add_argument('--tasks', type=int, default=TASKS_MAX, help=f'default and limit: {TASKS_MAX}')
    parser.add_argument('--kills', type=int, default=50, help='at most; default: 50')
    parser.add_argument('--json', action='store_true', help='print the counts as JSON')
    args = parser.parse_args()
    if args.agents < 1 or args.tasks > TASKS_MAX:
        parser.error(f'it takes at least one agent and at most {TASKS_MAX} tasks')
    with up(ROOT / 'organisms/board/example.toml') as folder, Agent() as agent:
        board = Board(agent.bind_file(folder), PATIENCE)
        for number in range(args.tasks):
            board.post(json.dumps({'number': number, 'seconds': round(random.uniform(SHORTEST, LONGEST), 2)}).encode())
        seen = run(folder, board.bond.open('traces'), args)
    print(json.dumps(seen) if args.json else ', '.join(f'{n} {event}' for event, n in seen.items()))


if __name__ == '__main__':
    main()
