#!/usr/bin/env python3
"""Runs a release's own Python and gateway tests against this build. Speaks TAP, with one case for each file.

  test_old_tests.py PROGRAM COMMIT [PATTERN...]      only the files whose names match

The tests, their fixtures and their examples come from git. The program, the library (MOSAIK_LIBRARY) and the
Python package are this checkout's. exclusions.toml says what is left out, and why.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

from builds import date_of, export
from program import PROGRAM, ROOT
from tap import Missing, note, play, skip_all

COMMIT, PATTERNS = sys.argv[2], sys.argv[3:] or ['*']
EXCLUSIONS = tomllib.loads(Path(__file__).with_name('exclusions.toml').read_text()).get(COMMIT, [])
TESTS = ('python/tests/test_*.py', '*/door/test/live_*.py', 'clients/gateway/test/live_*.py')
IMPORTS = ('python', 'harness', 'test/organisms', 'test/live', 'test/wire', 'test/program')  # in any release
FILE_LIMIT_S = 900


def prepare(tree):
    export(Path(COMMIT), tree)
    for ours in 'python/coalition', 'python/mosaik', 'build-deps':
        shutil.rmtree(tree / ours, ignore_errors=True)
        (tree / ours).symlink_to(Path(ROOT, ours))
    for exclusion in EXCLUSIONS:
        file = tree / exclusion['file']
        text = file.read_text()
        assert exclusion['reason'] and exclusion['old'] in text, exclusion
        file.write_text(text.replace(exclusion['old'], exclusion['new']))


def case_of(tree, file):
    name = str(file.relative_to(tree))
    command = [file.with_name('run.py'), file.stem] if name.startswith('python/') else [file, PROGRAM]
    env = {**os.environ, 'COALITION': PROGRAM, 'PYTHONPATH': os.pathsep.join(str(tree / folder) for folder in IMPORTS)}

    def case():
        for exclusion in EXCLUSIONS:
            if exclusion['file'] == name:
                note(f'excluded: {exclusion["reason"]}')
        # timeout(1) also ends what the test has started.
        ran = subprocess.run(['timeout', '-k', '30', str(FILE_LIMIT_S), sys.executable, *command], cwd=tree, env=env,
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors='replace')
        for line in ran.stdout.splitlines():
            note(line)
        passed = re.findall(r'^ok .*', ran.stdout, re.M)
        assert ran.returncode == 0 and passed and not re.search('^not ok', ran.stdout, re.M), ran.returncode
        if all('# SKIP' in line for line in passed):
            raise Missing(passed[0].partition('# SKIP ')[2])

    case.__doc__ = f'{COMMIT}: {name}'
    return case


def main():
    """the tests of a release"""
    try:
        date_of(Path(COMMIT))
    except Missing as e:
        skip_all([main], e)
    with tempfile.TemporaryDirectory(prefix='coalition-old-') as folder:
        prepare(tree := Path(folder))
        files = [file for tests in TESTS for file in sorted(tree.glob(tests)) if any(map(file.match, PATTERNS))]
        assert files, f'no test of {COMMIT} matches {PATTERNS}'
        sys.exit(1 if play([case_of(tree, file) for file in files]) else 0)


main()
