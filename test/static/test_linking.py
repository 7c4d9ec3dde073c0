#!/usr/bin/env python3
"""Compiling folders as units and sharing a library must not switch off what a test wraps or replaces. Speaks TAP.

  test_linking.py BUILD
"""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from tap import Missing, play

os.chdir(sys.argv[1])
LINKS = re.findall(r'(?m)^build (\S+): \w+_LINKER(?:_RSP)? ([^|\n]*).*\n LINK_ARGS = (.*)', Path('build.ninja').read_text())
ARCHIVES = 'libmosaik.a', 'organisms/libcoalition_organisms.a'
CROWD = 'test/sim/scenario_crowd'  # replaces the whole of src/net
SHARED = 'test/libproduct.so'


def defined(*files):
    """Pairs of an object and a global symbol that it defines."""
    listing = subprocess.check_output(['nm', '-A', '-g', '--defined-only', *files], text=True)
    return re.findall(r'(?m)^(\S+):\w+ [BDRT] (?!__)(\w+)$', listing)


def wrapped_are_separate():
    """no wrapped function is in a unit, where the linker would miss calls"""
    wrapped = {name for _, _, args in LINKS for name in re.findall(r'--wrap=(\w+)', args)}
    found = [(where, name) for where, name in defined(*ARCHIVES) if name in wrapped]
    assert found, 'this check sees nothing'
    assert not [x for x in found if '_units_' in x[0]], f'add their files to SEPARATE in tools/units: {found}'


def replaced_are_separate():
    """no program defines a symbol of a unit: mold would accept some of those, and GNU ld would not"""
    for archive in ARCHIVES:
        in_units = {name for where, name in defined(archive) if '_units_' in where}
        objects = {path for name, listed, args in LINKS if archive in args and name != CROWD
                   for path in listed.split() if os.path.exists(path)}
        assert objects, 'this check sees nothing'
        assert not (twice := [x for x in defined(*objects) if x[1] in in_units]), f'rename these, or see tools/units: {twice}'


def shared_are_plain():
    """no test that links the shared library wraps or replaces a symbol that it defines or uses"""
    users = [link for link in LINKS if SHARED in link[2].split()]
    if not users:
        raise Missing('this build links its tests statically')
    assert not (wrapping := [name for name, _, args in users if '--wrap' in args]), f'these need the archives: {wrapping}'
    product = set(re.findall(r'(?m) [A-Z] (\w+)', subprocess.check_output(['nm', '-D', SHARED], text=True)))
    objects = {path for _, listed, _ in users for path in listed.split() if os.path.exists(path)}
    assert product and objects, 'this check sees nothing'
    assert not (twice := [x for x in defined(*objects) if x[1] in product]), f'these need the archives: {twice}'


def outputs_are_declared():
    """no file of the build folder is compiled as a source file: the Meson that builds the packages would not find it"""
    sources = [Path(entry['file']) for entry in json.loads(Path('compile_commands.json').read_text())]
    assert sources, 'this check sees nothing'
    by_name = [str(path) for path in sources if path.parts[0] == '..' and path.resolve().is_relative_to(Path.cwd())]
    assert not by_name, f'declare these with configure_file(): {by_name}'


sys.exit(1 if play([wrapped_are_separate, replaced_are_separate, shared_are_plain, outputs_are_declared]) else 0)
