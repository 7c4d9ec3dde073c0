#!/usr/bin/env python3
"""coalition-run runs as root, so it links no service.

  test_runner.py RUNNER PROGRAM [MOST_BYTES]

Speaks TAP.
"""
import os
import re
import subprocess
import sys
import tempfile

RUNNER, PROGRAM = sys.argv[1:3]


def services(path):
    symbols = subprocess.check_output(['nm', '--defined-only', path], text=True)
    return re.findall(r' [DdRr] (coa_services|\w+_service)$', symbols, re.M)


print('1..2')
assert {'coa_services', 'compute_service'} <= set(services(PROGRAM)), 'this check sees nothing'
assert not services(RUNNER), services(RUNNER)
print('ok 1 - the runner links no service')
if len(sys.argv) > 3:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(['strip', '-o', folder + '/runner', RUNNER], check=True)
        size = os.path.getsize(folder + '/runner')
    assert size < int(sys.argv[3]), f'{size} bytes'
    print(f'ok 2 - stripped, it has {size} bytes')
else:
    print('ok 2 - its size # SKIP only plain builds at -O1, -O2 and -Os are measured')
