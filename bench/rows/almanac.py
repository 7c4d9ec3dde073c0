"""How late an Almanac opens its rounds, against a bare timer at the same time."""
import json
import os
import subprocess
import sys
import tempfile
import time
from statistics import quantiles

from harness import ROOT, Bench
from servers import Servers, Up, on_raft

CADENCE_MS = 10
TICKS = 400


class Busy(Servers):
    """A process for each core that does nothing but compute."""

    def start(self) -> None:
        for _ in os.sched_getaffinity(0):
            self.spawn([sys.executable, '-c', 'import signal\nsignal.alarm(600)\nwhile True: pass'])


def lateness_p99(readings_ms: list[int]) -> float:
    """Against the schedule of the most punctual reading. Readings are whole ms, so this rounds up."""
    offsets = [reading - i * CADENCE_MS for i, reading in enumerate(readings_ms)]
    return quantiles(offsets, n=100)[-1] - min(offsets) + 1


def bare_timer() -> list[int]:
    began, readings = time.monotonic(), []
    for i in range(1, TICKS + 1):
        time.sleep(max(began + i * CADENCE_MS / 1000 - time.monotonic(), 0))
        readings.append(time.time_ns() // 10**6)
    return readings


def side_by_side(b: Bench, up: Up) -> tuple[float, float]:
    """The leader reads its clock when it opens a round, so that is a tick's earliest reading."""
    with tempfile.TemporaryFile() as out:
        with subprocess.Popen([b.coalition, 'almanac', 'tail', str(up.run), '-n', str(TICKS), '--json'], stdout=out):
            bare = bare_timer()
        out.seek(0)
        opened = [min(o['unix_ms'] for o in json.loads(line)['observed_at']) for line in out]
    return lateness_p99(opened), lateness_p99(bare)


def rows_almanac(b: Bench) -> None:
    file = on_raft(b, (ROOT / 'organisms/almanac/example.toml').read_text().replace('= 250', f'= {CADENCE_MS}'))
    with Up(b, file) as up, Busy(b):
        pairs = [side_by_side(b, up) for _ in range(b.rounds)]
    b.row('Almanac at 10 ms, all cores busy: p99 lateness against a bare timer, ms', pairs, '< 2')
