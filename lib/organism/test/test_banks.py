"""An organism whose types have grown, in C and in Rust: test_banks.py BANK_IN_C. Speaks TAP."""
import os
import re
from pathlib import Path

from cargo_bed import must
from frame import PROGRAM, main

HERE = Path(__file__).resolve().parent


def facts(bank):
    said = must(bank, 'check', 'organism', HERE / 'bank.toml', '--commands', HERE / 'bank.samples', '--count', '60', '--seed', '1')
    return re.findall(r'state hash \w{64}', said)[0], must(bank, 'organism', HERE / 'bank.toml')


def languages(folder):
    """both have the same ids and state hashes"""
    must('cargo', 'build', '--locked', '--example', 'bank')
    assert facts(PROGRAM) == facts(Path(os.environ['CARGO_TARGET_DIR'], 'debug/examples/bank'))


main(languages)
