#!/usr/bin/env python3
"""Runs demos/lattice.py, which checks each of its steps.

  live_lattice.py PROGRAM

Speaks TAP. With TEST_LONG=1 each process is killed at each step.
"""
import os
import sys

from demo_bed import watch
from tap import play
from trial import slot_seconds

LONG = 'TEST_LONG' in os.environ


def acceptance():
    """an order and a bid become a block, and the contract pays the refund; -9 loses slots and nothing else"""
    said = watch('lattice.py', '--one-operator', f'--slot={slot_seconds(3 if LONG else 5)}s', *['--kill-each'] * LONG)
    assert 'kill -9' in said and 'pointers were found in the logs' in said, said


sys.exit(play([acceptance]))
