#!/usr/bin/env python3
"""Tests the differential test: it finds five breaks that 0.4.0 is known to have, and none between a release and itself. Speaks TAP.

  test_differential_finds.py PROGRAM CLOCK_SHIFT

The generator knows nothing of these breaks. This file only sorts what it finds.
"""
import os
import sys
from pathlib import Path

from builds import built, date_of
from differential import corrected
from differential.compare import Difference
from differential.runner import play, repeats
from tap import note
from tap import play as play_cases

CLOCK_SHIFT = os.path.abspath(sys.argv[2])
SEEDS, SELF_SEEDS = range(1, 301), range(1, 21)
# Each of these recognizes the repair of a break, which is the break with its two sides swapped.
BREAKS = {'a reservation ends with a task': corrected.reservation_outlasts_task,
          'a retry from another checkout acts twice': corrected.retry_is_repeat,
          'a message is delivered in each clone': lambda h, d: corrected.news_is_not_repeated(h, d) and 'mail' in str(d.old) and 'mail' not in str(d.new),
          'a hung client keeps its task': lambda h, d: corrected.hung_claim_ends(h, d) and h.step.name == 'work',
          'the next step cannot finish the task': lambda h, d: corrected.work_continues_elsewhere(h, d) and h.step.name == 'finish_task'}


def release(commit):
    date_of(Path(commit))
    return built(Path(commit))


def breaks_in(sequence):
    history = corrected.History(sequence)
    history.old, history.new = history.new, history.old
    return {name for name, is_repaired in BREAKS.items() for path, old, new in sequence.found if is_repaired(history, Difference(path, new, old))}


def known_breaks():
    """comparing 0.3.0 with 0.4.0 finds each of the five breaks"""
    programs, missing, steps = (release('f1e0b37b'), release('12b695db'), CLOCK_SHIFT), set(BREAKS), 0
    for seed in SEEDS:
        sequence = play(seed, *programs)
        steps += len(sequence.turns)
        if (found := breaks_in(sequence) & missing) and repeats(sequence, *programs):
            note(f'{" and ".join(found)}: seed {seed}, step {len(sequence.turns)}, after {steps} steps in all')
            missing -= found
        if not missing:
            return
    raise AssertionError(f'not found: {missing}')


def no_false_alarm():
    """no release differs from itself"""
    for commit in sorted(file.name.split('.')[0] for file in Path(__file__).parent.glob('*.tar.gz')):
        programs = release(commit), release(commit), CLOCK_SHIFT
        for seed in SELF_SEEDS:
            sequence = play(seed, *programs)
            assert not sequence.corrections, sequence.summary()
            assert not (sequence.found and repeats(sequence, *programs)), '\n'.join([commit, *sequence.report()])


sys.exit(1 if play_cases([known_breaks, no_false_alarm]) else 0)
