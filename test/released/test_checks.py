#!/usr/bin/env python3
"""Runs the check that each release left in this folder (or in MK_RELEASED) against this build.

  test_checks.py PROGRAM BUILD SANITIZERS

The checks make network namespaces of their own. One that leaves out a part for lack of a tool counts as skipped, which fails in CI.
Speaks TAP.
"""
import os
import re
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / 'harness'))  # PYTHONPATH is the checks' own
from tap import Missing, note, play, skip_all

RELEASED = Path(os.environ.get('MK_RELEASED') or ROOT / 'test/released')
PROGRAM, BUILD, SANITIZERS = os.path.abspath(sys.argv[1]), *sys.argv[2:4]


def case_of(check):
    def case():
        done = subprocess.run([sys.executable, check], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env={**os.environ, 'COALITION': PROGRAM, 'PROJECT': str(ROOT), 'BUILD': BUILD})
        lines = done.stdout.splitlines()
        for line in lines:
            note(line)
        assert done.returncode == 0 and re.fullmatch(r'([1-9]\d*) of \1 hold', lines[-1])
        if skipped := [line for line in lines if re.match(r'[\w-]+: skipped', line)]:
            raise Missing('; '.join(skipped))

    case.__doc__ = f'{check.name}: its data opens, and its programs work'
    return case


def obstacle():
    if SANITIZERS != 'none':
        return 'the checks compile and load the libraries without sanitizers'
    return None


if __name__ == '__main__':
    assert any(RELEASED.glob('check-*')), f'there is no check in {RELEASED}'
    if why := obstacle():
        skip_all([case_of(Path('the check of a release'))], why)
    sys.exit(play([case_of(check) for check in sorted(RELEASED.glob('check-*'))]) > 0)
