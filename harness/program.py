"""The program that tests and demonstrations run.

A test is given its path as the first argument. Otherwise it is $COALITION, or `coalition` on PATH.
"""
import os
import shutil
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))  # the checkout, or share/coalition


def find_program() -> str:
    if len(sys.argv) > 1 and os.sep in sys.argv[1] and not sys.argv[1].startswith('-'):
        return os.path.abspath(sys.argv[1])
    found = shutil.which(os.environ.get('COALITION') or 'coalition')
    if not found:
        sys.exit('`coalition` was not found: add its folder to PATH, or put its path in COALITION')
    return os.path.abspath(found)


PROGRAM = find_program()
