"""Runs demos/market/demo.py, which checks each of its steps: long_demo.py PROGRAM. Speaks TAP."""
import sys

from demo_bed import watch
from tap import play


def demo():
    """a searcher earns behind a wallet's order, and rents a machine where it can"""
    assert 'of that bid back' in watch('market/demo.py')


sys.exit(play([demo]))
