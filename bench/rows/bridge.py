"""The bridge: from a grant to a login, and trying letters."""
import json
import subprocess
import sys

from harness import ROOT, Bench, Skip


def rows_bridge(b: Bench) -> None:
    b.limit('bridge: ms to try 60 letters', [b.run('bridge_bench')['ms'] for _ in range(b.rounds)], 10)
    folder = b.dir / 'bridge'
    folder.mkdir()
    seconds = json.loads(subprocess.check_output(
        [sys.executable, '-B', str(ROOT / 'organisms/bridge/test/bench_login.py'), b.coalition, str(folder), str(3 * b.rounds)]))
    if isinstance(seconds, str):
        raise Skip(seconds)
    b.limit('bridge: s from a cleared grant to a login on metal, 2 s slots, p50', seconds, 3)
    b.limit('bridge: s from a cleared grant to a login on metal, 2 s slots, slowest', [max(seconds)], 3)
