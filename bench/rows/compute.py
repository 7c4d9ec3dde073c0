"""Compute's clearing."""
from math import log

from harness import Bench


def rows_clearing(b: Bench) -> None:
    runs = [b.run('compute_bench') for _ in range(b.rounds)]
    b.limit('Compute: ms to match 10,000 requests with 1,000 providers', [r['ms10000'] for r in runs], 50)
    b.limit('Compute: growth to four times both, against n log n', [r['ms40000'] / r['ms10000'] for r in runs],
            4 * log(40000) / log(10000))
