#!/usr/bin/env python3
"""Seconds from a cleared grant to the first output of a shell on metal, through a zipnet with slots of 2 s.

  bench_login.py PROGRAM FOLDER LOGINS

Prints a JSON list, or a text that says why it cannot run here.
"""
import json
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / 'harness'))
from bridge_bed import Site, isolate
from service_bed import Running

PROGRAM, FOLDER, LOGINS = sys.argv[1:]


def login(file, workload):
    with subprocess.Popen([PROGRAM, 'compute', 'shell', file, '--workload', workload, '--for', '5m'],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0) as shell:
        shell.stdin.write(b'echo in; kill 1\n')
        assert shell.stdout.readline().startswith(b'grant ')
        began = time.monotonic()
        assert shell.stdout.readline() == b'in\n'
        return time.monotonic() - began


def logins():
    with Site(FOLDER, PROGRAM) as site, Running(FOLDER, *site.bridge(site.metal(), options=['--shuffle'])) as up:
        workload = site.workload(site.image())
        login(up.file, workload)  # the zipnet's first rounds lack their cover
        return [login(up.file, workload) for _ in range(int(LOGINS))]


print(json.dumps(isolate(PROGRAM) or logins()))
