"""Erasing attachments while a society of release 0.5.0 is upgraded.

  test_upgrade_erasure.py PROGRAM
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

SECRET = 'tok-51be07a9c3d2'
WAIT = '--timeout', str(PATIENCE)


def run(program, *words):
    return subprocess.run([program, *words], input=SECRET, capture_output=True, text=True, timeout=3 * PATIENCE)


def do(program, agent, *words):
    return json.loads(run(program, 'agent', 'do', agent, *words, '--json', *WAIT).stdout)


def erase(agent, *words):
    return run(NEW, 'agent', 'erase', agent, *words, '--yes', *WAIT)


def attach(program, agent):
    Path(agent, 'outbox').mkdir(exist_ok=True)
    Path(agent, 'outbox/a.log').write_text(f'{agent} {SECRET}')
    return do(program, agent, 'attach', 'a.log')['artifact']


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
    """an old host or gateway gives no all-clear, and an old gateway works on after an attachment is erased"""
    old = built(Path('40b40474'))
    run(old, 'society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    with host(old):
        run(old, 'agent', 'join', 'team', '--name', 'alice', '--yes', *WAIT)
        run(old, 'society', 'invite', 'team', '--name', 'bob')
        run(old, 'agent', 'join', 'bob.invite', '--yes', *WAIT)
        run(old, 'agent', 'stop', 'bob')
        run(old, 'agent', 'run', 'bob', '--background')
        theirs = attach(old, 'bob')
        assert (ran := erase('bob', '--containing')).returncode == 1 and 'older gateway' in ran.stderr, ran
        run(NEW, 'agent', 'stop', 'alice')
        own = attach(NEW, 'alice')
        assert (ran := erase('alice', '--containing')).returncode == 1 and ran.stderr.count('newer than 0.5.0') == 2, ran
        assert 'error' in do(NEW, 'alice', 'fetch', own) and 'path' in do(NEW, 'alice', 'fetch', theirs)
        assert (ran := run(NEW, 'artifact', 'rm', theirs, '--home', 'alice', *WAIT)).returncode == 1 and 'agent erase' in ran.stderr, ran
    with host(NEW):
        sent = do(old, 'bob', 'say', SECRET)
        until(lambda: erase('alice', '--attachment', theirs).returncode == 0, 'the revision')
        assert do(old, 'bob', 'fetch', theirs)['error']['code'] == 'not_found'
        ran = run(old, 'agent', 'erase', 'bob', '--message', sent['mail'].split('#')[1].split('~')[0], '--yes', *WAIT)
        assert ran.returncode == 0, ran
        assert len(do(old, 'bob', 'read', 'workspace:erasures')['items']) == 2
        until(lambda: SECRET not in json.dumps(do(old, 'bob', 'read', 'bob:acts')), "the old gateway's own stream")


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.chdir(folder):
    sys.exit(1 if play([upgrade]) else 0)
