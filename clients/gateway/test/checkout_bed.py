"""Agents that call from several git checkouts."""
import itertools
import json
import os
import subprocess

from door_bed import Door
from program import run
from tap import PATIENCE

NUMBERS = itertools.count()
os.environ.pop('COALITION_WORKER', None)


def git(folder, *words):
    subprocess.run(['git', '-c', 'user.name=t', '-c', 'user.email=t@example.org', *words], cwd=folder, check=True,
                   capture_output=True, env={**os.environ, 'GIT_CONFIG_GLOBAL': os.devnull})


def clone(team):
    folder = team.folder / f'clone{next(NUMBERS)}'
    git(team.folder, 'init', folder)
    return folder


def mail(answer):
    return [row['untrusted'] for row in answer['items'] if row['news'] == 'mail']


class Agent:
    def __init__(self, team, name):
        team.join(name)
        self.home = team.folder / name

    def tries(self, place, *words):
        return json.loads(run('agent', 'do', self.home, *words, '--timeout', PATIENCE, '--json', cwd=place).out)

    def do(self, place, *words):
        answer = self.tries(place, *words)
        assert 'error' not in answer, (words, answer)
        return answer

    def is_refused(self, place, *words):
        return self.tries(place, *words).get('error', {}).get('code') == 'stale'

    def mcp(self, place):
        return Door(None, '--home', str(self.home), under=('env', '-C', str(place)), lingers=True)
