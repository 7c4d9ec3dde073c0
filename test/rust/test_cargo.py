#!/usr/bin/env python3
"""`cargo test` of rust/coalition, with each of its tests as a case of TAP."""
import re
import sys

import cargo_bed
from tap import Missing, note


def main() -> int:
    try:
        # Its tests of real processes wait most of the time.
        ran = cargo_bed.run('cargo', 'test', '--locked', '--no-fail-fast', '--', '--test-threads=4')
    except Missing as why:
        print(f'1..1\nok 1 - cargo test # SKIP {why}')
        return 0
    cases = re.findall(r'^test (.+) \.\.\. (ok|FAILED)$', ran.stdout, re.M)
    cases.append(('cargo test ends well', 'ok' if ran.returncode == 0 and cases else 'FAILED'))
    print(f'1..{len(cases)}')
    for number, (name, verdict) in enumerate(cases, 1):
        print(f'{"ok" if verdict == "ok" else "not ok"} {number} - {name}')
    if cases[-1][1] == 'ok':
        return 0
    for line in (ran.stderr + ran.stdout).splitlines():
        note(line)
    return 1


if __name__ == '__main__':
    sys.exit(main())
