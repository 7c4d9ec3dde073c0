#!/usr/bin/env python3
"""The ledger's example with a real committee.

  live_ledger.py PROGRAM
"""
import sys
import tempfile

from live_bed import ask
from service_bed import coalition_of, example
from tap import PATIENCE, play

TALLY = '5109c5efd5671bff8b72eafcff8d551f951964a6'  # a member of example.toml


def dismisses(up):
    """the operator dismisses a lattice's voice"""
    said = ask('dismiss', up.file, 'ledger', TALLY, '--key', up.key, '--timeout', str(int(PATIENCE) // 2))
    assert said == {'member': TALLY, 'state': 'dismissed'}


with tempfile.TemporaryDirectory(prefix='coalition-live-') as home:
    with coalition_of(home, [example(home, 'ledger')]) as running:
        sys.exit(1 if play([dismisses], running) else 0)
