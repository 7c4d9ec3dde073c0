"""Runs demos/tdx.py, which checks each of its steps: interop_tdx.py PROGRAM. Speaks TAP."""
import sys

from demo_bed import watch
from tap import play


def demo() -> None:
    """a measured guest is rented and opens its credential; a swapped workload or runner gets no login and no key"""
    assert 'No TDX machine was used' in watch('tdx.py')


sys.exit(play([demo]))
