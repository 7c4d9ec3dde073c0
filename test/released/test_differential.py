#!/usr/bin/env python3
"""Plays seeded sequences of a release's own commands, MCP calls and Python expressions against it and this build. Speaks TAP.

A difference fails unless differential/corrected.py lists it, even if it does not repeat: a race looks like that.
"""
import argparse
import os
import shlex
import sys
from pathlib import Path

from builds import date_of
from differential.generator import FIRST_RELEASE
from differential.runner import STEPS, built_for_sequences, play_all, repeats, world_of
from tap import Missing, note, play, skip_all


def seeds_of(text):
    ranges = [part.split('-') for part in text.split(',')]
    return [seed for bounds in ranges for seed in range(int(bounds[0]), int(bounds[-1]) + 1)]


def parse():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('program', type=os.path.abspath, help='the newer program')
    parser.add_argument('clock_shift', type=os.path.abspath, help='the library of test/wire/clock_shift.c')
    parser.add_argument('older', help="a release's commit, or the path of any program")
    parser.add_argument('--seeds', type=seeds_of, default=os.environ.get('DIFFERENTIAL_SEEDS') or '1-100',
                        help='such as 7,20-29 (default: $DIFFERENTIAL_SEEDS, or 1-100)')
    parser.add_argument('--setup', action='append', choices=[world.__name__ for world in FIRST_RELEASE], help='only those of the seeds that have this setup')
    parser.add_argument('--steps', type=int, default=STEPS, help='of each sequence')
    return parser.parse_args()


def older_program(name):
    if os.sep in name:
        return os.path.abspath(name)
    date_of(Path(name))
    return built_for_sequences(Path(name))


def case_of(seed, old, options):
    def case():
        programs = old, options.program, options.clock_shift
        again = shlex.join(['harness/apart.py', sys.argv[0], options.program, options.clock_shift, options.older,
                            f'--seeds={seed}', f'--steps={options.steps}'])
        try:
            for sequence in play_all(seed, *programs, options.steps):
                for line in sequence.report() if sequence.found else [sequence.summary()]:
                    note(line)
                if sequence.found:
                    raise AssertionError('the programs differ' if repeats(sequence, *programs) else
                                         'the programs differed, but not in a second run; look for a race in either')
        except Exception as error:
            error.add_note(f'to repeat it: {again}')
            raise

    case.__doc__ = f'seed {seed} does the same as {options.older}'
    return case


def main():
    """the differential test"""
    options = parse()
    try:
        old = older_program(options.older)
    except Missing as why:
        skip_all([main], why)
    seeds = [seed for seed in options.seeds if not options.setup or world_of(seed, old).__name__ in options.setup]
    sys.exit(1 if play([case_of(seed, old, options) for seed in seeds]) else 0)


main()
