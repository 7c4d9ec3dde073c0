"""An organism with ordered maps, in C and in Rust: test_scores.py SCORES_IN_C. Speaks TAP."""
import os
import re
from pathlib import Path

from cargo_bed import must
from frame import PROGRAM, main

HERE = Path(__file__).resolve().parent


def facts(scores):
    said = must(scores, 'check', 'organism', HERE / 'scores.toml', '--commands', HERE / 'scores.samples', '--count', '60', '--seed', '1')
    return re.findall(r'state hash \w{64}', said)[0], must(scores, 'organism', HERE / 'scores.toml')


def languages(folder):
    """both have the same ids and state hashes"""
    must('cargo', 'build', '--locked', '--example', 'scores')
    assert facts(PROGRAM) == facts(Path(os.environ['CARGO_TARGET_DIR'], 'debug/examples/scores'))


main(languages)
