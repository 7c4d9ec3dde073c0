"""What a lattice adds to the node's own simulation of a block."""
import os
import subprocess
import sys

from harness import ROOT, Bench, Skip, figures


def rows_atelier(b: Bench) -> None:
    if not (ROOT / 'build-deps/npm/evm').exists():
        raise Skip('anvil is missing; run `tools/npm install evm`')
    env = {**os.environ, 'PYTHONPATH': str(ROOT / 'harness')}
    command = [sys.executable, str(ROOT / 'organisms/lattice/test/bench_build.py'), b.coalition]
    runs = [figures(subprocess.check_output(command, env=env, text=True).splitlines()[-1])
            for _ in range(b.rounds)]
    b.limit('close of bids to the certified candidate, 60 orders, ms above the simulation',
            [r['ms'] - r['floor_ms'] for r in runs], 60)
