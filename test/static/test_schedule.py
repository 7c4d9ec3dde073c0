#!/usr/bin/env python3
"""Every test runs in CI or in the scheduled workflow, so that none can rot unseen. Speaks TAP.

  test_schedule.py BUILD"""
import json
import re
import sys
from pathlib import Path

from tap import play

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / 'tools'))
from testing.pieces import MesonPiece, test_pieces  # noqa: E402
from testing.stages import NIGHTLY, STAGES  # noqa: E402

JOBS = re.findall(r'(?m)^ {10}- ([a-z-]+)(.*)$', (ROOT / '.github/workflows/slow-tests.yml').read_text('utf-8'))
STAGES_OF_TARGET = {'test-slow': ('heavy', 'rust'), 'interop': ('interop',), 'day': ('day',)}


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
    """each test is in a stage that CI or the workflow runs"""
    tests = json.loads(Path(sys.argv[1], 'meson-info/intro-tests.json').read_text('utf-8'))
    whole = re.findall(r'STAGES="([^"]+)"', (ROOT / '.ci/run').read_text('utf-8'))[0].split()
    whole += [stage for target, _ in JOBS for stage in STAGES_OF_TARGET.get(target, ())]
    run = {test['name'] for stage in whole for test in tests if STAGES[stage].has(test)}
    for stage in (STAGES[name] for name in NIGHTLY if shards_of(name) and name != 'fuzz'):
        pieces = [piece for test in tests if stage.has(test) for piece in test_pieces(stage, test, stage.environment(nightly=True))]
        run.update(name for piece in pieces if isinstance(piece, MesonPiece) for name in piece.tests)
    assert not (missing := {test['name'] for test in tests} - run), missing


sys.exit(1 if play([whole_stages, every_test]) else 0)
