#!/usr/bin/env python3
"""The table of docs/reference/mosaik.md, from rows in JSON:

    tools/bench build-release --only mosaik --json | bench/mosaik_table.py

Progress, and what was skipped or failed, go to standard error.
"""
import json
import sys


def shown(value: float) -> str:
    """To three digits."""
    return f'{float(f"{value:.3g}"):,.10g}'


def main() -> int:
    if sys.argv[1:] or sys.stdin.isatty():
        print(__doc__)
        return 0 if sys.argv[1:] == ['--help'] else 2
    table: dict[str, dict[str, str]] = {}
    status = 0
    for row in map(json.loads, sys.stdin):
        if not row['row'].startswith('mosaik'):
            continue
        print(row['row'], row['needed'], file=sys.stderr)
        if row['ours'] is None:
            status = 1
            continue
        what, *notes = row['row'].removeprefix('mosaik: ').split('; ')
        cells = table.setdefault(what, {'mosaik': shown(row['peer']) + (', unfinished' if 'unfinished' in notes else '')})
        cells['disk' if 'disk' in notes else 'ours'] = shown(row['ours'])
    print('| row | mosaik | ours | ours, durable |\n| --- | ---: | ---: | ---: |')
    for what, cells in table.items():
        print('|', ' | '.join([what, *(cells.get(column, '') for column in ('mosaik', 'ours', 'disk'))]), '|')
    return status


sys.exit(main())
