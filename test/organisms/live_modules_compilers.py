#!/usr/bin/env python3
"""The long form of live_modules.py, on hosts that run what gcc and clang built.

  live_modules_compilers.py PROGRAM

It builds the program at -O2 with whichever of the two did not build PROGRAM, in build-gcc or
build-clang. LIVE_KILLS says how often each fault strikes.
"""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from frame import PROGRAM, ROOT
from modules_bed import HOSTS, MODULES, all_killed, founded, intact, one_killed, partitioned, play_on_hosts
from tap import note, skip_all

TARGET = 'programs/coalition/coalition'


def faults(s):
    """each host in turn is killed and cut off, and all are killed"""
    for turn in range(int(os.environ.get('LIVE_KILLS', len(HOSTS)))):
        one_killed(s, turn % len(HOSTS))
        all_killed(s)
        partitioned(s, turn % len(HOSTS))


def roots(s):
    """both programs replay every host's logs to the same commits and state roots"""
    s.kill(*HOSTS)
    ours, theirs = (json.loads(subprocess.check_output([p, 'replay', 'hosts', '--json'])) for p in s.programs[:2])
    assert ours == theirs and ours['ok'] and len(ours['replays']) == len(HOSTS) * len(MODULES)
    note(f'{sum(r["entries"] for r in ours["replays"])} entries')


CASES = (founded, faults, intact, roots)
cc, cxx = ('gcc', 'g++') if b'clang version' in Path(PROGRAM).read_bytes() else ('clang', 'clang++')
if not shutil.which(cc):
    skip_all(CASES, f'{cc} is missing')
subprocess.run([f'{ROOT}/tools/build', f'build-{cc}', '-Doptimization=2', '-Ddebug=false', '-Dcpp_args=-O0', TARGET],
               env={**os.environ, 'CC': cc, 'CXX': cxx}, stdout=sys.stderr, check=True)
play_on_hosts(CASES, [PROGRAM, f'{ROOT}/build-{cc}/{TARGET}', PROGRAM])
