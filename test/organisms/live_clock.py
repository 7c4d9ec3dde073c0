#!/usr/bin/env python3
"""Clients whose wall clock is two hours off, both ways, against committees whose clocks are right.

  live_clock.py PROGRAM
"""
import json
import os
import re
import subprocess
import sys
import tempfile
import time

from frame import write
from live_bed import PROGRAM, ask, checked
from service_bed import PYTHON_ENV, Running, example, shifted_clock
from tap import PATIENCE, play

ERRORS_S = 7200, -7200
WORKLOAD = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../organisms/compute/example.workload.toml')
POST = '''
import sys
from coalition import Agent
from coalition.market import Market
with Agent() as agent:
    market = Market(agent.bind_file(sys.argv[1], 'market'), 60)
    print(market.posted(market.post(600))['closes'])
'''


def with_wrong_clocks(up, *argv, env=os.environ):
    """What the command prints under each wrong clock. It must succeed, and name the clock."""
    running = []
    for error_s in ERRORS_S:
        running.append(subprocess.Popen(
            [word.format(error_s) for word in argv], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            env=shifted_clock(f'{up.dir}.shift{error_s}', error_s, env)))
    said = [p.communicate() for p in running]
    for p, (_, err), error_s in zip(running, said, ERRORS_S):
        assert p.returncode == 0 and ('s ahead of the' if error_s > 0 else 's behind the') in err, (error_s, err)
    return [out for out, _ in said]


def lots(up):
    """a lot closes by the market's time, from the program and from Python"""
    began_ms = time.time() * 1000
    with_wrong_clocks(up, PROGRAM, 'market', 'post', up.file, 'market', '--for', '10m', '--key', up.key,
                      '--timeout', str(int(PATIENCE)))
    closes = [int(out) for out in with_wrong_clocks(up, sys.executable, '-c', POST, up.file, env=PYTHON_ENV)]
    events = checked('get', up.file, '-c', 'market', '--stream', 'rounds', '--oldest', '-n', '2', '--json')
    closes += [int(ms) for ms in re.findall(r'"closes": ?"?(\d+)', events)]
    assert len(closes) == 4 and all(began_ms < ms - 540_000 < time.time() * 1000 + 120_000 for ms in closes), closes


def machines(up):
    """a card is posted, and a request gets its grant and a deadline by the module's time"""
    for error_s in ERRORS_S:
        checked('key', 'new', f'{up.dir}.{error_s}.key')
    with_wrong_clocks(up, PROGRAM, 'compute', 'register', up.file, '--key', up.dir + '.{}.key', '--cpu', '8000',
                      '--ram', '8192', '--timeout', str(int(PATIENCE)))
    for out in with_wrong_clocks(up, PROGRAM, 'compute', 'request', up.file, '--workload', WORKLOAD, '--for', '1h',
                                 '--wait', '10m', '--json'):
        job = ask('compute', 'show', up.file, json.loads(out)['grant']['request_id'])
        assert 0 < int(job['deadline']) - int(job['valid_from']) < 660_000, job


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        stable_id = checked('stable-id', 'example.market').split()[0]
        file = write(folder, 'both.toml', checked('services', 'compute', '--example')
                     + f'[[organism]]\nrole = "market"\nstable_id = "{stable_id}"\n')
        with Running(folder, file, '--with', example(folder, 'market')) as up:
            up.wait_for_clocks()
            return 1 if play([lots, machines], up) else 0


sys.exit(main())
