#!/usr/bin/env python3
"""Rust's part of test/calls/live_refusals.py.

  test_refusals.py PROGRAM some|all
"""
import sys
from pathlib import Path

import cargo_bed
from tap import play

sys.path.append(str(cargo_bed.ROOT / 'test/calls'))
from refusal_bed import check, committees, compiled_client


def rust() -> None:
    """a rule refuses with the runtime's own messages, and Rust reports a rule's refusal"""
    cargo_bed.require()
    with committees():
        program = cargo_bed.project_of(cargo_bed.ROOT / 'test/rust/refused.rs', Path('client').resolve())
        check(lambda site: compiled_client(program, site), 'Refused', sys.argv[2] == 'all')


sys.exit(1 if play([rust]) else 0)
