"""Private messages and the history of notes, in a society that release 0.3.0 made.

  test_upgrade_private.py PROGRAM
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


def run(program, *words):
    return subprocess.run([program, *words, '--json'], capture_output=True, text=True, timeout=3 * PATIENCE).stdout


def do(program, agent, *words):
    return json.loads(run(program, 'agent', 'do', agent, *words, '--timeout', str(PATIENCE)))


@contextlib.contextmanager
def host(program):
    with open('host.log', 'w') as log, subprocess.Popen([program, 'society', 'run', 'team'], stdout=log, stderr=log) as process:
        try:
            until(lambda: 'ready' in Path('host.log').read_text(), 'the host')
            yield
        finally:
            for agent in 'alice', 'bob':
                run(NEW, 'agent', 'stop', agent)
            process.terminate()


def upgrade():
    """an old host carries a private message, an old gateway says to upgrade, and old notes gain a history"""
    old = built(Path('f1e0b37b'))
    history = 'read', 'memory:notes', '--history'
    run(old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    with host(old):
        for name in 'alice', 'bob':
            run(old, 'society', 'invite', 'team', '--name', name)
            run(old, 'agent', 'join', f'{name}.invite', '--yes', '--timeout', str(PATIENCE))
        do(NEW, 'alice', 'write', 'plan', '--value', 'one')
        assert 'newer than 0.3.0' in do(NEW, 'alice', *history)['error']['what']
        ref = do(NEW, 'alice', 'say', 'the offer', '--to', 'bob', '--private')['mail']
        assert until(lambda: do(old, 'bob', 'wait')['items'], 'mail')[0]['untrusted'].startswith('[Encrypted private message')
    with host(NEW):
        until(lambda: 'items' in do(NEW, 'alice', *history), 'the revision')
        do(old, 'bob', 'write', 'plan', '--value', 'two')
        assert 'two' in str(do(old, 'bob', 'read', 'memory:notes'))
        assert [(v['untrusted']['value'], v.get('author')) for v in do(NEW, 'alice', *history)['items']] == [('two', 'bob'), ('one', None)]
        run(old, 'agent', 'stop', 'bob')
        assert 'the offer' in str(do(NEW, 'bob', 'verify', ref))


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder):
    sys.exit(1 if play([upgrade]) else 0)
