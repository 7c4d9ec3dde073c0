#!/usr/bin/env python3
"""Every test runs in CI or in the scheduled workflow, so that none can rot unseen, and test/costs.txt is whole. Speaks TAP.

  test_schedule.py BUILD"""
import json
import re
import sys
from pathlib import Path

from tap import play

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / 'tools'))
from testing import costs  # noqa: E402
from testing.stages import INTEROP, NIGHTLY, STAGES, UNMEASURED, place_of, table  # noqa: E402

TESTS = json.loads(Path(sys.argv[1], 'meson-info/intro-tests.json').read_text('utf-8'))
JOBS = re.findall(r'(?m)^ {10}- ([a-z-]+)(.*)$', (ROOT / '.github/workflows/slow-tests.yml').read_text('utf-8'))


def shards_of(stage):
    """The SHARD of each job that runs the stage."""
    settings = [dict(word.split('=') for word in words.split()) for target, words in JOBS if target == 'nightly']
    return [s.get('SHARD', '1/1') for s in settings if s['STAGE'] == stage]


def whole_stages():
    """the workflow runs each part of each nightly stage"""
    for stage in NIGHTLY:
        shards = shards_of(stage)
        assert shards and shards == [f'{k}/{len(shards)}' for k in range(1, len(shards) + 1)], (stage, shards)


def every_test():
    """each test is in exactly one stage of CI, or else in one that the workflow runs"""
    in_ci = ' '.join(''.join(words) for words in re.findall(r'STAGES=(?:"([^"]+)"|(\w+))', (ROOT / '.ci/run').read_text('utf-8'))).split()
    assert {'test-slow', 'interop'} <= {target for target, _ in JOBS}
    later = STAGES['slow'], INTEROP, *NIGHTLY.values()
    for test in TESTS:
        times = sum(bool(STAGES[stage].has(test)) for stage in in_ci)
        assert times == 1 if place_of(test) in ('quick', 'ci') else not times and any(stage.has(test) for stage in later), test['name']


def every_cost():
    """the table has a row for each test that is measured, and no other"""
    measured = {test['name'] for test in TESTS if place_of(test) not in UNMEASURED}
    assert measured == table().keys(), f'run `make costs` for {sorted(measured ^ table().keys())}'


def budgets():
    """the tests of `make test` and of CI still fit the time that is promised for them"""
    def cpu(stage):
        return sum(table()[test['name']].in_stage(stage) for test in TESTS if STAGES[stage].has(test) and test['name'] in table())

    assert cpu('quick') <= costs.QUICK_BUDGET and sum(map(cpu, ('lint', 'sanitized', 'ci'))) <= costs.CI_BUDGET, \
        'make the new tests cheaper, or lower the limits in tools/testing/costs.py; `tools/costs --summary` has the sums'


sys.exit(1 if play([whole_stages, every_test, every_cost, budgets]) else 0)
