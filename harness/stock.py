"""Where a test finds other people's programs: what `tools/npm` and `tools/outside` install."""
import os
import pathlib
import shutil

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


def outside(name):
    """The folder that test/outside/NAME/install filled; without it the case is skipped."""
    folder = SETS.parent / 'outside' / name
    if not (folder / 'installed').exists():
        raise Missing(f'needs `tools/outside install {name}`')
    return folder
