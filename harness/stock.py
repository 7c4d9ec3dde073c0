"""Where a test finds other people's programs: what `tools/npm` and `tools/outside` install."""
import json
import os
import pathlib
import shutil
import subprocess
import threading

from tap import Missing

SETS = pathlib.Path(__file__).resolve().parents[1] / 'build-deps' / 'npm'


def node_modules(name):
    """The node_modules folder of the set test/npm/NAME; without it the case is skipped."""
    if not (SETS / name / 'installed').exists() or not shutil.which('node'):
        raise Missing(f'needs `tools/npm install {name}`')
    return SETS / name / 'node_modules'


def node_env(name):
    """An environment in which node's require() finds the packages of a set."""
    return dict(os.environ, NODE_PATH=str(node_modules(name)))


class Script(subprocess.Popen):
    """A node script with the packages of a set. It answers each line of JSON with another."""

    def __init__(self, name, *command):
        super().__init__(['node', *command], env=node_env(name), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.turn = threading.Lock()

    def ask(self, question):
        with self.turn:
            print(json.dumps(question), file=self.stdin, flush=True)
            return json.loads(self.stdout.readline())

    def __call__(self, *words):
        return self.ask(words)


def outside(name):
    """The folder that test/outside/NAME/install filled; without it the case is skipped."""
    folder = SETS.parent / 'outside' / name
    if not (folder / 'installed').exists():
        raise Missing(f'needs `tools/outside install {name}`')
    return folder
