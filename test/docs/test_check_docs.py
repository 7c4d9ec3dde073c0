#!/usr/bin/env python3
"""tools/check-docs accepts a sound manual, and names each kind of break. Speaks TAP."""
import sys

from small_manual import BREAKS, index, run
from tap import play


def sound():
    """GitHub's anchors, code that resembles a link, and a path of exactly 12,000 words pass"""
    for changes in {}, {'docs/a.md': '# A\n' + 'word ' * (11998 - len(index('a').split()))}:
        status, output = run('check-docs', changes)
        assert status == 0, output
    assert 'p.md has 12000 words' in output, output


def broken():
    """each break fails, with its file and cause"""
    for message, changes in BREAKS.items():
        status, output = run('check-docs', changes)
        assert status == 1 and message in output, (message, output)


sys.exit(1 if play([sound, broken]) else 0)
