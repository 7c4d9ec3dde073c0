"""The messages that docs/how-to/troubleshooting.md quotes are the program's.

  test_troubleshooting.py PROGRAM
"""
import pathlib
import re
import sys

from program import PROGRAM, ROOT
from tap import play

HEADINGS = re.findall(r'(?m)^### `(.*)`$', pathlib.Path(ROOT, 'docs/how-to/troubleshooting.md').read_text())


def exist():
    """every quoted message is a text of the program"""
    program = pathlib.Path(PROGRAM).read_bytes()
    missing = [h for h in HEADINGS if any(part.strip().encode() not in program for part in h.split('…'))]
    assert HEADINGS and not missing, missing


def ordered():
    """the messages are in alphabetical order"""
    texts = [heading.strip('… ').lower() for heading in HEADINGS]
    assert texts == sorted(texts), sorted(texts)


sys.exit(1 if play([exist, ordered]) else 0)
