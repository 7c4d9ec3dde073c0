"""One organism in all three languages: test_notaries.py NOTARY. Speaks TAP."""
import os
from pathlib import Path

import build_bed
from cargo_bed import CRATE, must, project_of, wasm_environment
from frame import PROGRAM, main
from notary_bed import IN_PYTHON, file_and_samples, state_hashes


def languages(folder):
    """hashes, signatures and proofs give the same state in C, Python and Rust"""
    must('cargo', 'build', '--locked', '--example', 'notary')
    hashes = state_hashes(folder, [PROGRAM], IN_PYTHON, [os.path.join(os.environ['CARGO_TARGET_DIR'], 'debug/examples/notary')])
    assert len(set(hashes)) == 1, hashes


def module(folder):
    """as a WebAssembly module, the source in Rust gives the same hashes and verdicts"""
    build_bed.use_engine()
    env, project = wasm_environment(), Path(folder, 'project')
    project_of(CRATE / 'examples/notary.rs', project)
    file, commands = file_and_samples(folder)
    build_bed.assert_same_as_native(build_bed.build(project, '--trust-source', env=env), [PROGRAM], file, '--commands', commands)


main(languages, module)
