"""For the live tests of services: a service's example, and `coalition up` for the time of a block."""
import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import sys
import tempfile
from pathlib import Path

from clocks import clock_variables
from frame import ROOT, run, write
from live_bed import Up, ask, checked, nodes
from tap import Missing, on_term, until

SANITIZERS = os.environ.get('MK_SANITIZERS', 'none')
IS_TSAN = 'thread' in SANITIZERS
ALL = 'trust = "all"\n'

signal.signal(signal.SIGTERM, on_term)
# These let this interpreter load the instrumented library; the programs that it starts look for leaks.
# Another interpreter gets them back from PYTHON_ENV, or from the words of PYTHON where a node starts it.
PYTHON_ENV, PYTHON = dict(os.environ), [sys.executable]
if 'LD_PRELOAD' in os.environ:
    PYTHON[:0] = 'env', *(f'{name}={os.environ.pop(name, "")}' for name in ('LD_PRELOAD', 'ASAN_OPTIONS'))
    # The program itself looks for python3 on the PATH, for example for --program.
    WRAPPERS = tempfile.TemporaryDirectory(prefix='coalition-python-')
    os.chmod(write(WRAPPERS.name, 'python3', f'#!/bin/sh\nexec {shlex.join(PYTHON)} "$@"\n'), 0o755)
    os.environ['PATH'] = WRAPPERS.name + os.pathsep + os.environ['PATH']


def need_python_library():
    """Skips the case if Python cannot load this build's library."""
    if SANITIZERS != 'none' and 'LD_PRELOAD' not in PYTHON_ENV:
        raise Missing("of the sanitizers, Python can load gcc's ASan only")


def need_interruptible_loops():
    """Skips the case if only a restart can end a rule's endless loop."""
    if IS_TSAN:
        raise Missing('TSan delays signals until the next library call')


def on_raft(text):
    """The file's text with trust = "all", for an organism or for each module. Raft costs less CPU time than Simplex."""
    text = re.sub(r'(?m)^trust *= "\w+"\n', '', text)
    if re.search(r'(?m)^kind *= "organism"', text):
        return ALL + text
    return re.sub(r'(?m)^\[(atlas|almanac|chronicle|compute|randomness)\]\n', lambda table: table[0] + ALL, text)


def put_on_raft(*paths):
    for path in map(Path, paths):
        path.write_text(on_raft(path.read_text(encoding='utf-8')), encoding='utf-8')


def example(folder, service):
    """Writes the service's example as SERVICE.toml, on Raft, and returns its path."""
    return write(folder, service + '.toml', on_raft(checked('services', service, '--example')))


def team_example(folder):
    """Copies examples/team below the folder, on Raft, and returns the path of its coalition file."""
    copy = shutil.copytree(Path(ROOT, 'examples/team'), Path(folder, 'team-example'))
    put_on_raft(*copy.glob('*.toml'))
    return str(copy / 'coalition.toml')


def stored_bytes(folder):
    """The contents of all files below the folder of running nodes, whose temporary files come and go."""
    contents = []
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError), open(os.path.join(parent, name), 'rb') as file:
                contents.append(file.read())
    return b''.join(contents)


def shifted_clock(path, seconds, env=os.environ):
    """The environment of a process whose wall clock is so far ahead. The shift is kept in the file `path`."""
    return {**env, **clock_variables(path, seconds, env)}


class Running(Up):
    """`up FILE OPTION...`, and what tests ask of its services."""

    def __init__(self, folder, file, *options):
        super().__init__(folder, file, options)

    def organism(self, name):
        """The organism's file as it runs here."""
        return os.path.join(self.dir, name + '.toml')

    def wait_for_clocks(self):
        """A new committee's time is 0 until a majority has stated its own, which `up` does not wait for."""
        until(lambda: all(c['time_ms'] for n in nodes(self) for c in n['components']), 'every committee to have a time')

    def check_replay(self) -> None:
        """Retries because running members change their logs. A divergence fails at once, since a later snapshot would hide it."""
        def replays() -> bool:
            status, out, err = run('replay', self.dir, '--snapshots', '--json')
            assert status in (0, 1) and not json.loads(out).get('divergence'), (status, out, err)
            return status == 0
        until(replays, 'each log to replay')

    def drivers(self, name):
        """What the driver of each member says in `status`."""
        said = [c['driver'] for n in nodes(self) for c in n['components'] if c['component'] == name]
        assert said, f'nobody runs {name}'
        return said


def organism(folder, name, service, content='', keys=''):
    """Writes NAME.toml, with these lines in [content] and these keys before it; returns its path.

    It is on Raft, unless the keys state a trust."""
    keys = keys if re.search(r'(?m)^trust *=', keys) else (ALL + keys).removesuffix('\n')
    return write(folder, name + '.toml', f'schema_version = 1\nkind = "organism"\nname = "{name}"\n{keys}\n'
                                         f'[content]\ntype = "{service}"\n{content}\n')


def coalition_of(folder, files, *options):
    """A Running coalition of organism files. The role of each is its file's name."""
    text = 'schema_version = 1\ninstance_name = "example.test"\n'
    for file in files:
        role = os.path.basename(file).removesuffix('.toml')
        text += f'[[organism]]\nrole = "{role}"\nstable_id = "{ask("organism", file)["stable_id"]}"\n'
    return Running(folder, write(folder, 'coalition.toml', text), *(w for f in files for w in ('--with', f)), *options)
