"""One organism in all three languages: test_notaries.py NOTARY. Speaks TAP."""
import os

from cargo_bed import must
from frame import PROGRAM, main
from notary_bed import IN_PYTHON, state_hashes


def languages(folder):
    """hashes, signatures and proofs give the same state in C, Python and Rust"""
    must('cargo', 'build', '--locked', '--example', 'notary')
    hashes = state_hashes(folder, [PROGRAM], IN_PYTHON, [os.path.join(os.environ['CARGO_TARGET_DIR'], 'debug/examples/notary')])
    assert len(set(hashes)) == 1, hashes


main(languages)
