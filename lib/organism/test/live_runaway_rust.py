"""Builds the Rust example `runaway`, and runs live_runaway.py on it: live_runaway_rust.py CASE... Speaks TAP."""
import os
import sys

from cargo_bed import ROOT, must
from tap import Missing

try:
    must('cargo', 'build', '--locked', '--example', 'runaway')
except Missing as why:
    print(f'1..0 # SKIP {why}')
    sys.exit(0)
program = os.path.join(os.environ['CARGO_TARGET_DIR'], 'debug/examples/runaway')
os.execv(sys.executable, [sys.executable, '-S', ROOT / 'harness/apart.py', ROOT / 'lib/organism/test/live_runaway.py', program,
                          *sys.argv[1:]])
