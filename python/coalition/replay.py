"""Has an agent's policy say everything again, and names the first difference.

It needs no network: HOME/life.jsonl has what the policy saw and said. It runs the policy's code, so
give --policy for a HOME that is not yours. Exit status: 0 the same, 1 a difference, 2 an error.
"""
from __future__ import annotations

import argparse
import json
import os
import pathlib
import runpy
import sys
from typing import Callable, Optional
from unittest import mock

from . import aio
from ._memory import JOURNAL, Json, events_of, policy_of, show, word_of
from .agent import Path

__all__ = ['replay']


def replay(home: Path, policy: Callable[..., aio.Policy]) -> tuple[int, Optional[Json]]:
    """How many outputs were the same, and the first that did not: question, params, said and now."""
    path, alike = pathlib.Path(home, JOURNAL), 0
    variants = {v for kind, e in events_of(path) if kind == 'decided' for v in e['speakers'].values() if v}
    policies: dict[str, aio.Policy] = {}
    questions: dict[str, aio.Item] = {}
    for kind, e in events_of(path):
        if kind == 'started' and not policies:
            policies = {variant: policy_of(policy, variant, e['seed']) for variant in variants}
        elif kind == 'seen':
            show(e, policies.values())
        elif kind == 'asked':
            questions[e['id']] = aio.Item(**e['item'])
        elif kind == 'state':
            questions = {id: aio.Item(**question['item']) for id, question in e['open'].items()}
        elif kind == 'decided':
            question = questions.pop(e['id'])
            for speaker, variant in e['speakers'].items():
                word = e['words'].get(speaker)
                said = word and {'p': word['p'], 'cites': word['cites']}
                now = variant and word_of(policies[variant], question)
                if now != said:
                    return alike, {'question': question.ref, 'params': json.loads(variant), 'said': said, 'now': now}
                alike += said is not None
    return alike, None


def _load(place: str) -> Callable[..., aio.Policy]:
    file, _, name = place.rpartition(':')
    sys.path.insert(0, os.path.dirname(file))
    try:
        with mock.patch.object(aio, 'live'):  # a script may call it unguarded
            policy: Callable[..., aio.Policy] = runpy.run_path(file)[name]
    except Exception as e:
        raise ValueError(f'cannot load the policy "{place}": {e!r}; name it with --policy FILE:CLASS') from None
    return policy


def main() -> int:
    parser = argparse.ArgumentParser('python3 -m coalition.replay', description=__doc__)
    parser.add_argument('home', metavar='HOME', type=pathlib.Path)
    parser.add_argument('--policy', metavar='FILE:CLASS', help='default: the one that the agent last ran')
    parser.add_argument('--json', action='store_true', help='print one object: alike, difference')
    args = parser.parse_args()
    try:
        ran = [e['policy'] for kind, e in events_of(args.home / JOURNAL) if kind == 'started']
        if not ran:
            parser.error(f'{args.home / JOURNAL} records no start: no agent has lived there')
        alike, difference = replay(args.home, _load(args.policy or ran[-1] or ''))
    except FileNotFoundError:
        parser.error(f'{args.home} has no {JOURNAL}: no agent has lived there')
    except (OSError, ValueError) as e:
        parser.error(str(e))
    if args.json:
        print(json.dumps({'alike': alike, 'difference': difference}))
    else:
        print(f'{alike} outputs are the same')
        if difference:
            print('{question} with {params} differs:\n  said {said}\n  now  {now}'.format(**difference))
    return 1 if difference else 0


if __name__ == '__main__':
    sys.exit(main())
