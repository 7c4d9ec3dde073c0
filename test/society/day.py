#!/usr/bin/env python3
"""Every service side by side, under light traffic, for SOCIETY_MINUTES: docs/tutorials/whole-coalition.md.

  day.py PROGRAM

Samples go to SOCIETY_SAMPLES, or day.jsonl in the current folder. Speaks TAP.
"""
import collections
import json
import os
import subprocess
import sys
import time
import tomllib

import coalition
from bridge_bed import isolate
from day_bed import Everything, Traffic
from harbour import Harbour
from live_bed import PROGRAM, ROOT, ask
from narrator import Narrator
from sampler import Sampler
from tap import note, play

SECONDS = 60 * float(os.environ.get('SOCIETY_MINUTES') or 1440)
SAMPLES = os.path.abspath(os.environ.get('SOCIETY_SAMPLES', 'day.jsonl'))
SAMPLE_S = min(60, max(5, SECONDS / 200))
ROUND_S = 120
TOLERATED = 0.1  # of a job's runs may fail: slots and lots have deadlines, which a busy machine misses
runs, failures = collections.Counter(), collections.Counter()  # by job


def services(s):
    """The service of each component that runs in a node."""
    files = [tomllib.loads(path.read_text()) for path in (*s.state.glob('*.toml'), s.bot.dir / 'searcher.toml')]
    return {**{kind: kind for kind in s.frozen['modules']},
            **{file['name']: file.get('content', {}).get('type', 'collections') for file in files if file.get('kind') == 'organism'}}


def begun(story):
    """the story is played, and every service of this build runs"""
    story.narrator.play(story.steps)
    absent = {s['type'] for s in ask('services')['services'] if s['type']} - {'agent', *services(story.s).values()}
    if story.s.no_machines:
        note(f'the bridge is left out: {story.s.no_machines}')
        absent.remove('bridge')
    assert not absent, f'add {absent} to day_bed.py'


def driven(story):
    """they get traffic for the whole time"""
    s = story.s
    jobs, end = [story.sell_again, *Traffic(s).jobs], time.monotonic() + SECONDS
    note(f'{SECONDS / 60:.0f} minutes in {s.home}; samples go to {SAMPLES}')
    with Sampler(story, SAMPLES, SAMPLE_S):
        while (began := time.monotonic()) < end:
            for job in jobs:
                runs[job.__name__] += 1
                try:
                    job()
                except (AssertionError, coalition.MosaikError, subprocess.TimeoutExpired) as error:
                    failures[job.__name__] += 1
                    note(f'{time.strftime("%H:%M")} {job.__name__}: {" ".join(str(error).split())[:300]}')
            time.sleep(max(0, min(end, began + ROUND_S) - time.monotonic()))
    note(f'{runs.total()} jobs; failed: {dict(failures) or "none"}')


def served(story):
    """no node has ended, the jobs were done, and each component has made commits"""
    assert not story.s.up.ended, story.s.up.ended
    assert all(failures[job] <= TOLERATED * runs[job] for job in runs), failures
    with open(SAMPLES, encoding='utf-8') as file:
        active = {name for line in file for name, commits in json.loads(line).get('commits', {}).items() if commits}
    idle = services(story.s).keys() - active
    assert not idle, idle


def flat(_):
    """memory, descriptors and disks are flat, but for what is kept by design"""
    verdict = subprocess.run([sys.executable, f'{ROOT}/test/society/growth.py', SAMPLES], stdout=subprocess.PIPE, text=True)
    for line in verdict.stdout.splitlines():
        note(line)
    assert verdict.returncode == 0


with Everything(isolate(PROGRAM)) as society:
    failed = play([begun, driven, flat, served], Harbour(society, Narrator(quiet=True)), go_on=False)
sys.exit(1 if failed else 0)
