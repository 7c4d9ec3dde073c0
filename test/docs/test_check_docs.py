#!/usr/bin/env python3
"""tools/check-docs accepts a sound manual, and names each kind of break. Speaks TAP."""
import sys

from small_manual import BREAKS, run
from tap import play


def sound():
    """GitHub's anchors, code that resembles a link, and a page of any length pass"""
    for changes in {}, {'docs/a.md': '# A\n' + 'word ' * 20000}:
        status, output = run('check-docs', changes)
        assert status == 0, output


def broken():
    """each break fails, with its file and cause"""
    for message, changes in BREAKS.items():
        status, output = run('check-docs', changes)
        assert status == 1 and message in output, (message, output)


sys.exit(1 if play([sound, broken]) else 0)
