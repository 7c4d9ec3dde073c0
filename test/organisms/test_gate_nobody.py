#!/usr/bin/env python3
"""No module refuses a well-formed request because of who sent it; only the ACL admits or refuses.

  test_gate_nobody.py PROGRAM

A machine can learn the sender in one way, mk_apply_sender(). This reads the sources for a chain of
references from a module to that function. Rules on signatures inside a command remain: anybody may
bring a card that its operator signed.
"""
import re
from pathlib import Path

from frame import ROOT, main

MODULES = ('atlas', 'almanac', 'chronicle', 'compute', 'randomness')
# The library's own machine knows who holds a lease.
SENDER = {'mk_apply_sender', 'mk_collections_machine_new'}
SOURCES = {path: re.sub(r'/\*.*?\*/', '', path.read_text(), flags=re.S) for top in ('lib', 'organisms', 'clients')
           for path in Path(ROOT, top).glob('*/*.c')}


def files_that_see_the_sender():
    """Each with the function through which it does. A file passes that on to all that it exports."""
    names, found = set(SENDER), {}
    words = {path: set(re.findall(r'\w+', code)) for path, code in SOURCES.items()}
    exports = {path: set(re.findall(r'^(?!static)(?:\w[\w *]*[ *])?([a-z]\w+)\(', code, re.M)) for path, code in SOURCES.items()}
    while fresh := {path: used for path in SOURCES if path not in found and (used := words[path] & names - exports[path])}:
        found |= fresh
        names = names.union(*(exports[path] for path in fresh))
    return found


def modules(_):
    """nothing in the five modules can tell who sent a command"""
    found = files_that_see_the_sender()
    assert set(MODULES) <= {path.parent.name for path in SOURCES}
    assert 'correlate' in {path.parent.name for path in found}, 'this check misses indirect uses'
    guilty = {str(path): used for path, used in found.items() if path.parent.name in MODULES}
    assert not guilty, guilty


main(modules)
