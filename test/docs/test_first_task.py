"""`up PROGRAM`, and commands that wait for it: test_first_task.py COALITION. Speaks TAP."""
import contextlib
import shutil
import subprocess
import time
from pathlib import Path

from frame import PROGRAM, ROOT, main, refused, run, write
from tap import until

POLL = Path(ROOT, 'examples/poll.py').read_text()
VOTE = 'poll', 'vote', '{"option": "tea"}'
WAIT = '--timeout', 120
SLOW = 'import os, time\nopen("began", "w").close()\nwhile not os.path.exists("go"):\n    time.sleep(0.05)\n'


@contextlib.contextmanager
def starting(folder, *words):
    """`coalition up … &`, without waiting for anything."""
    with Path(folder, 'up.log').open('w') as log, subprocess.Popen(
            [Path(PROGRAM).resolve(), 'up', *words], cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as up:
        try:
            yield up
        finally:
            up.terminate()


def life(folder):
    """a script runs on four hosts that check each other, keeps its data, and explains an edit that does not fit it"""
    write(folder, 'poll.py', POLL)
    with starting(folder, 'poll.py', '--dir', 'run'):
        assert run('call', 'run', *VOTE, '--key', 'run/operator.key', '--proof', 'vote.proof', *WAIT, cwd=folder) == (0, '1\n', [])
    assert len(list(Path(folder, 'run').glob('poll-*/node.toml'))) == 4
    assert 'trust = "majority"' in Path(folder, 'run/poll.toml').read_text()
    assert run('check', 'proof', 'vote.proof', '--trust', 'run', cwd=folder)[0] == 0
    assert {p.name for p in Path(folder).iterdir()} == {'poll.py', 'run', 'up.log', 'vote.proof'}
    with starting(folder, 'poll.py', '--dir', 'run'):
        assert run('get', 'run', 'tea', '--map', 'votes', *WAIT, cwd=folder) == (0, '1\n', [])
    for old, new in ('0) + 1', '0) + 2'), ('votes: Map[str, u64]', 'votes: Map[str, str]'), ('Poll', 'Survey'):
        write(folder, 'poll.py', POLL.replace(old, new))
        status, _, lines = run('up', 'poll.py', '--dir', 'run', cwd=folder)
        assert status != 0 and 'another --dir' in '\n'.join(lines), (new, status, lines)
    write(folder, 'bare.toml', ''.join(line for line in Path(folder, 'run/poll.toml').open() if not line.startswith('#')))
    refused(2, 'the line `# neutral-form:` is missing', 'call', 'bare.toml', *VOTE, cwd=folder)


def slow_program(folder):
    """commands wait for a program that is slow to start, but only within their timeout, and only for its directory"""
    write(folder, 'poll.py', SLOW + POLL)
    with starting(folder, 'poll.py'):
        until(Path(folder, 'began').exists, 'the program to begin')
        with subprocess.Popen([Path(PROGRAM).resolve(), 'call', 'coalition-poll', *VOTE, *map(str, WAIT)], cwd=folder,
                              stdout=subprocess.PIPE, text=True) as call:
            try:
                began = time.monotonic()
                refused(2, 'No such file', 'get', 'coalition-poll', 'tea', '--timeout', 3, cwd=folder)
                assert time.monotonic() - began >= 3
                refused(2, 'No such file', 'call', 'other', *VOTE, '--timeout', '1h', cwd=folder)
                assert call.poll() is None
                write(folder, 'go', '')
                assert call.communicate()[0] == '1\n'
            finally:
                call.kill()
        until(lambda: 'coalition status coalition-poll\n' in Path(folder, 'up.log').read_text(), 'the advice')


def writes_wait(folder):
    """`put` and `del` wait for a directory that does not exist yet"""
    write(folder, 'slow.py', SLOW + f'os.execv({str(Path(PROGRAM).resolve())!r}, ["coalition", "up", "map.toml", "--dir", "run"])\n')
    shutil.copy(Path(ROOT, 'examples/map.toml'), folder)
    with starting(folder, 'slow.py', '--dir', 'run'), contextlib.ExitStack() as stack:
        until(Path(folder, 'began').exists, 'the program to begin')
        writes = []
        for words in ('put', 'run', 'a', '1'), ('del', 'run', 'b'):
            writes.append(stack.enter_context(subprocess.Popen([Path(PROGRAM).resolve(), *words, *map(str, WAIT)], cwd=folder,
                                                               stdout=subprocess.PIPE, text=True)))
            stack.callback(writes[-1].kill)
            began = time.monotonic()
            refused(2, 'No such file', *words, '--timeout', 2, cwd=folder)
            assert time.monotonic() - began >= 2
        assert [w.poll() for w in writes] == [None, None]
        write(folder, 'go', '')
        put, deleted = (w.communicate()[0] for w in writes)
        assert put == 'version 1\n' and deleted.endswith(', unchanged\n'), (put, deleted)
        assert run('get', 'run', *WAIT, cwd=folder) == (0, 'a\t1\n', [])


def names_of_calls(folder):
    """the list and an error show a call as its author named it"""
    write(folder, 'poll.py', POLL.replace('def vote(', 'def give_back('))
    with starting(folder, 'poll.py', '--dir', 'run'):
        assert 'command  give_back {' in run('call', 'run', *WAIT, cwd=folder)[1]
        refused(2, 'it has: give_back', 'call', 'run', 'poll', 'giveaway', cwd=folder)
        refused(2, 'the call is: give_back {', 'call', 'run', 'give_back', '{}', cwd=folder)


def mistakes(folder):
    """each mistake is named, and leaves no directory"""
    write(folder, 'poll.py', POLL)
    refused(2, 'pol.py: No such file', 'up', 'pol.py', cwd=folder)
    refused(2, 'leave --program out', 'up', 'poll.py', '--program', 'other.py', cwd=folder)
    refused(2, 'run `coalition up poll.py --dir run`', 'status', 'poll.py', cwd=folder)
    refused(2, 'use `coalition get FILE [KEY] --collection NAME', 'collection', 'get', 'run', 'votes', 'tea', cwd=folder)
    assert [p.name for p in Path(folder).iterdir()] == ['poll.py']


def executables(folder):
    """an executable is run, unless it is named like a coalition file"""
    shutil.copy(shutil.which('echo'), Path(folder, 'program'))
    shutil.copy(shutil.which('echo'), Path(folder, 'coalition.toml'))
    assert run('up', 'program', cwd=folder) == (0, 'up program\n', [])
    refused(2, 'coalition.toml:', 'up', 'coalition.toml', cwd=folder)
    refused(2, 'defines no organism', 'up', Path(PROGRAM).resolve(), cwd=folder)


main(life, slow_program, writes_wait, names_of_calls, mistakes, executables)
