"""Counts the cases in what meson logged, and prints results."""
import json
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Test = dict[str, Any]  # a test or its result, as meson describes it

TAIL = 150  # lines of a failing test's output that are shown
CASE = re.compile(r'^(not )?ok\b(.*)$')


@dataclass
class Counts:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def add(self, other: 'Counts') -> None:
        self.passed += other.passed
        self.failed += other.failed
        self.skipped += other.skipped

    def line(self) -> str:
        return f'{self.passed} passed, {self.failed} failed'


def say(text: str) -> None:
    print(f'tests: {text}', flush=True)


def as_minutes(seconds: float) -> str:
    minutes, rest = divmod(round(seconds), 60)
    return f'{minutes}:{rest:02d} min'


def stage_line(stage: str, counts: Counts, seconds: float, finished: bool = True) -> str:
    verdict = 'FAILED' if counts.failed else 'stopped' if not finished else 'ok' if counts.passed else 'no tests'
    return f'  {stage:<10}{verdict:<9} {counts.line()}, {counts.skipped} skipped, {as_minutes(seconds)}'


def count_tap(text: str) -> Counts:
    """The cases of a TAP stream; a skipped one counts as neither."""
    c = Counts()
    for line in text.splitlines():
        m = CASE.match(line.strip())
        if not m:
            continue
        if re.search(r'#\s*skip', m.group(2), re.I):
            c.skipped += 1
        elif m.group(1):
            c.failed += 1
        else:
            c.passed += 1
    return c


def ended_well(test: Test, c: Counts) -> bool:
    """Meson's verdict, but for cmocka 1.1.5 (Debian 12): it writes a skip as `not ok # SKIP`."""
    if test['result'] in ('OK', 'SKIP', 'EXPECTEDFAIL'):
        return True
    return (test['result'] == 'FAIL' and test.get('returncode') == 0 and c.failed == 0 and
            c.skipped > 0)


def count_test(test: Test) -> Counts:
    """One line of meson's testlog.json."""
    c = count_tap(test.get('stdout') or '')
    well = ended_well(test, c)
    if c.passed + c.failed + c.skipped == 0:
        if test['result'] == 'SKIP':
            c.skipped = 1
        elif well:
            c.passed = 1
    if not well and c.failed == 0:
        c.failed = 1  # crashed, leaked, timed out, or broke its own plan
    return c


def name_of(test: Test) -> str:
    return str(test['name']).removeprefix('coalition:')


def short_name_of(test: Test) -> str:
    """Without the suites, which the log puts before it."""
    return re.split('[ :]', str(test['name']))[-1]


def skips_of(test: Test) -> list[str]:
    """The line of each skipped case, or the one that says why the whole test is skipped."""
    lines = [line.strip() for line in (test.get('stdout') or '').splitlines()]
    cases = [line for line in lines if count_tap(line).skipped]
    if cases or not count_test(test).skipped:
        return cases
    return [next((line for line in lines if re.search(r'#\s*skip|(^|: )skipped', line, re.I)), 'no reason given')]


def failure(name: str, why: str) -> Test:
    return {'name': name, 'result': 'ERROR', 'stderr': why}


def show_failure(test: Test) -> None:
    status = f' (status {test["returncode"]})' if 'returncode' in test else ''
    print(f'\n--- {name_of(test)}: {test["result"]}{status}')
    for stream in ('stdout', 'stderr'):
        lines = (test.get(stream) or '').splitlines()
        if stream == 'stdout':
            lines = [x for x in lines if not x.startswith('ok ')]
        if len(lines) > TAIL:
            print(f'    ... {len(lines) - TAIL} lines before, see meson-logs in the build folder')
        for line in lines[-TAIL:]:
            print('    ' + line)
    sys.stdout.flush()


def read_log(log: Path) -> list[Test]:
    if not log.exists():
        return []
    with log.open(encoding='utf-8', errors='replace') as f:
        return [json.loads(line) for line in f if line.strip()]


def summarise(tests: list[Test]) -> Counts:
    """Counts these results, and prints the failures and skips among them."""
    total = Counts()
    for test in tests:
        c = count_test(test)
        total.add(c)
        if c.failed:
            show_failure(test)
        elif c.skipped:
            say(f'skipped in {name_of(test)}: {skips_of(test)[0]}')
    return total


def unexplained(tests: list[Test], status: int) -> bool:
    """Whether meson ended badly, with this status, for a reason that none of its results gives."""
    return status != 0 and not any(t['result'] == 'FAIL' or count_test(t).failed for t in tests)
