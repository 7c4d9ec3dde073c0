#!/usr/bin/env python3
"""Tests the differential test: it finds the known breaks of 0.4.0 and 0.6.0, and none between a release and itself. Speaks TAP.

  test_differential_finds.py PROGRAM CLOCK_SHIFT

The generator knows nothing of these breaks. This file only sorts what it finds.
"""
import os
import sys
from pathlib import Path

from builds import date_of
from differential import corrected
from differential.clients import Clients
from differential.compare import Difference
from differential.operators import Operators
from differential.runner import built_for_sequences, play, repeats, world_of
from differential.worlds import Society
from tap import note
from tap import play as play_cases

CLOCK_SHIFT = os.path.abspath(sys.argv[2])
SEEDS, SELF_SEEDS = range(1, 301), range(1, 21)
# Each of these recognizes the repair of a break, which is the break with its two sides swapped.
BREAKS_OF_0_4 = {
    'a reservation ends with a task': corrected.reservation_outlasts_task,
    'a retry from another checkout acts twice': corrected.retry_is_repeat,
    'a message is delivered in each clone': lambda h, d: corrected.news_is_not_repeated(h, d) and 'mail' in str(d.old) and 'mail' not in str(d.new),
    'a hung client keeps its task': lambda h, d: corrected.hung_claim_ends(h, d) and h.step.name == 'work',
    'the next step cannot finish the task': lambda h, d: corrected.work_continues_elsewhere(h, d) and h.step.name == 'finish_task'}
BREAKS_OF_0_6 = {
    Society: {"a removal erases other members' copies": corrected.others_keep_their_copies},
    Clients: {'a copy changes between two reads after run()': corrected.copy_stands_still},
    Operators: {'a rotation deletes the earlier log': lambda h, _: corrected.last_log_is_missing(h, h.old, h.new)}}


def release(commit):
    date_of(Path(commit))
    return built_for_sequences(Path(commit))


def breaks_in(sequence, breaks):
    history = corrected.History(sequence)
    history.old, history.new = history.new, history.old
    return {name for name, is_repaired in breaks.items() for path, old, new in sequence.found if is_repaired(history, Difference(path, new, old))}


def find(older, newer, breaks_by_world):
    """To save time, it skips the seeds of a setup in which nothing is left to find."""
    programs, steps = (release(older), release(newer), CLOCK_SHIFT), 0
    missing = {world: dict(breaks) for world, breaks in breaks_by_world.items()}
    for seed in SEEDS:
        if breaks := missing.get(world_of(seed, programs[0])):
            sequence = play(seed, *programs)
            steps += len(sequence.turns)
            if (found := breaks_in(sequence, breaks)) and repeats(sequence, *programs):
                note(f'{" and ".join(found)}: seed {seed}, step {len(sequence.turns)}, after {steps} steps in all')
                for name in found:
                    del breaks[name]
    assert not any(missing.values()), f'not found: {[name for breaks in missing.values() for name in breaks]}'


def breaks_of_0_6():
    """comparing 0.5.0 with 0.6.0 finds each of the three breaks"""
    find('40b40474', '95eec5b0', BREAKS_OF_0_6)


def breaks_of_0_4():
    """comparing 0.3.0 with 0.4.0 finds each of the five breaks"""
    find('f1e0b37b', '12b695db', {Society: BREAKS_OF_0_4})


def no_false_alarm():
    """no release differs from itself"""
    for commit in sorted(file.name.split('.')[0] for file in Path(__file__).parent.glob('*.tar.gz')):
        programs = release(commit), release(commit), CLOCK_SHIFT
        for seed in SELF_SEEDS:
            sequence = play(seed, *programs)
            assert not sequence.corrections, sequence.summary()
            assert not (sequence.found and repeats(sequence, *programs)), '\n'.join([commit, *sequence.report()])


sys.exit(1 if play_cases([breaks_of_0_6, breaks_of_0_4, no_false_alarm]) else 0)
