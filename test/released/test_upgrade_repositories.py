"""Reservations in two repositories, with a host and a gateway of release 0.4.0.

  test_upgrade_repositories.py PROGRAM
"""
import contextlib
import json
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built
from program import PROGRAM as NEW
from tap import PATIENCE, free_port, play, until

AGENTS = 'ann', 'bob', 'cy'


def run(program, *words, cwd='.'):
    return subprocess.run([program, *words, '--json'], cwd=cwd, capture_output=True, text=True, timeout=3 * PATIENCE).stdout


def do(program, agent, place, *words):
    return json.loads(run(program, 'agent', 'do', Path(agent).resolve(), *words, '--timeout', str(PATIENCE), cwd=place))


@contextlib.contextmanager
def host(program):
    with open('host.log', 'w') as log, subprocess.Popen([program, 'society', 'run', 'team'], stdout=log, stderr=log) as process:
        try:
            until(lambda: 'ready' in Path('host.log').read_text(), 'the host')
            yield
        finally:
            for agent in AGENTS:
                run(NEW, 'agent', 'stop', agent)
            process.terminate()


def upgrade():
    """an old host says that it cannot tell repositories apart, and an old gateway respects both holders of a name"""
    old = built(Path('12b695db'))
    run(old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    for name in 'api', 'web':
        subprocess.run(['git', 'init', '-q', name], check=True)
        subprocess.run(['git', '-C', name, 'config', 'coalition.project', name], check=True)
    with host(old):
        for name in AGENTS:
            run(old, 'society', 'invite', 'team', '--name', name)
            run(old, 'agent', 'join', f'{name}.invite', '--yes', '--timeout', str(PATIENCE))
        assert do(NEW, 'ann', 'api', 'hold', 'old.c')['holds']
        assert 'upgraded' in do(NEW, 'bob', 'web', 'hold', 'old.c')['error']['next']
        task = do(NEW, 'ann', 'api', 'post_task', 'A task')['task']
        assert '1 for other repositories' in do(NEW, 'bob', 'web', 'take_task')['error']['what']
        assert do(NEW, 'ann', 'api', 'take_task')['task'] == task
    with host(NEW):
        until(lambda: 'items' in do(NEW, 'ann', '.', 'read', 'workspace:repository_holds'), 'the revision')
        assert do(NEW, 'bob', 'web', 'hold', 'old.c')['error']['held_by'] == 'ann'
        holders = ('ann', 'api'), ('bob', 'web')
        for agent, place in holders:
            assert do(NEW, agent, place, 'hold', 'new.c')['holds']
        for agent, place in holders:
            assert do(old, 'cy', 'web', 'hold', 'new.c')['error']['held_by'] == agent
            do(NEW, agent, place, 'hold', 'new.c', '--minutes', '0')
        assert do(old, 'cy', 'web', 'hold', 'new.c')['holds']
        assert do(NEW, 'ann', 'api', 'hold', 'new.c')['error']['held_by'] == 'cy'


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder):
    sys.exit(1 if play([upgrade]) else 0)
