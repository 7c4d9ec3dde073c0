#!/usr/bin/env python3
"""Runs demos/superchain.py, which checks each of its steps.

  live_superchain.py PROGRAM

Speaks TAP.
"""
import sys

from demo_bed import watch
from tap import play
from trial import slot_seconds


def routed():
    """an intent sent through one chain is mined on another and its user is paid once; blocks come without the router"""
    said = watch('superchain.py', f'--slot={slot_seconds(4)}s')
    assert 'had no route, and has its block' in said and 'pointers were found in the logs' in said, said


sys.exit(play([routed]))
