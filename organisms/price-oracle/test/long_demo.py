"""Runs demos/oracle.py, which checks each of its steps: long_demo.py PROGRAM. Speaks TAP."""
import sys

from demo_bed import watch
from tap import play


def demo():
    """the price holds while one venue lies and another dies"""
    assert 'latestRoundData()' in watch('oracle.py')


sys.exit(play([demo]))
