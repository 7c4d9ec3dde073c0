#!/usr/bin/env python3
"""History and receipts from Rust (history.rs), on the hosts of test/calls/books_bed.py. Speaks TAP.

  test_history.py PROGRAM
"""
import subprocess
import sys
from pathlib import Path

import cargo_bed
from four_hosts_bed import four_hosts
from tap import PATIENCE, play

sys.path.append(str(cargo_bed.ROOT / 'test/calls'))
from books_bed import KEEPERS, first_transfer, found, journal_of


def rust() -> None:
    """Rust keeps receipts, and reads typed records from the hosts and from a folder"""
    cargo_bed.require()
    with four_hosts() as hosts:
        program = cargo_bed.project_of(cargo_bed.ROOT / 'test/rust/history.rs', Path('client').resolve())
        found(hosts)
        first_transfer(5)
        ran = subprocess.run([program, journal_of(KEEPERS[0])], capture_output=True, text=True, timeout=4 * PATIENCE, check=False)
        assert ran.returncode == 0, ran.stderr


sys.exit(1 if play([rust]) else 0)
