"""Commands that apply a stored log meet a rule that does not finish: live_offline.py RUNAWAY. Speaks TAP.

RUNAWAY is runaway.c or runaway.py. The log has two inputs that do what the variables EARLY and LATE say. The member has
completed the first, and is still running the second."""
import json
import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import patch

import program
from frame import PATIENCE, PROGRAM, facts, main, run, until
from service_bed import Running, organism

IS_PYTHON = PROGRAM.endswith('.py')
SLOW = {'loop', 'deaf', 'nap'}  # only these get a short time limit, so that no other cause loses a race against it
CAUSES = {'crash': 'crashed', 'loop': 'time limit'}
if not IS_PYTHON:
    CAUSES.update(grow='memory limit', stack='overflowed the stack', exit='ended its process', kill='killed', deaf='time limit')


def act(up, how):
    return 'call', up.dir, 'runaway', 'act', json.dumps({'how': how}), '--timeout', int(PATIENCE)


def offline(*words, **variables):
    """Returns the status, the output and the messages."""
    limits = {'COALITION_RULES_TIME_MS': '300' if SLOW & set(variables.values()) else '60000', 'COALITION_RULES_MEMORY_MIB': '64'}
    with patch.dict(os.environ, {**limits, **variables}):
        return program.run(*words)


def names(said, cause, rule='Act'):
    return re.search(rf'the rule {rule} in entry \d+ did not finish here: .*{cause}', said)


def check_later_input(folder, node):
    whole, = json.loads(offline('replay', node, '--json')[1])['replays']
    assert 'undecided' not in whole
    for how, cause in CAUSES.items():
        status, out, said = offline('replay', node, '--json', '--snapshots', LATE=how)
        assert status == 0 and names(said, cause), (how, status, said)
        one, = json.loads(out)['replays']
        assert one['last'] == one['undecided']['entry'] - 1 and one['undecided']['rule'] == 'Act', one
        assert one['surfaces'][0]['index'] == whole['surfaces'][0]['index'] - 1, 'only that input may be missing'
        assert ('raise COALITION_RULES_' in said) == ('limit' in cause), said
    for how in 'loop', 'crash':
        saved = os.path.join(folder, 'saved-' + how)
        status, out, said = offline('backup', node, '-o', saved, '--with-key', LATE=how)
        assert status == 0 and names(said, CAUSES[how]) and 'the copy is complete' in said, said
        assert 'verified' not in out and 'not loaded: runaway' in out, out
        status, out, said = offline('restore', saved, '--check', LATE=how)
        assert status == 0 and 'verified' not in out and 'were not loaded here' in said, (out, said)
    status, _, said = offline('check', 'upgrade', node, LATE='crash')
    assert status == 1 and names(said, 'crashed'), said


def check_completed_input(folder, node):
    status, out, said = offline('replay', node, '--json', EARLY='nap')
    assert status == 0 and 'undecided' not in out and re.search(r'the rule Act in entry \d+ is still running', said), said
    status, _, said = offline('replay', node, EARLY='crash')
    assert status == 1 and names(said, 'crashed') and 'the program that the member ran' in said, said
    status, _, said = offline('backup', node, '-o', os.path.join(folder, 'other-program'), EARLY='crash')
    assert status == 0 and names(said, 'crashed'), said
    if not IS_PYTHON:
        status, _, said = offline('replay', node, RUNAWAY_START='loop', COALITION_RULES_TIME_MS='100')
        assert status > 0 and names(said, 'time limit', 'start'), said


def check_fork(folder):
    """The backup still holds the input that did not finish when it was made."""
    def fork(name, **variables):
        status, _, said = offline('fork', os.path.join(folder, 'saved-crash'), '-o', os.path.join(folder, name), '--yes',
                                  '--timeout', 1, '--program', PROGRAM, **variables)
        assert status == 0, said
        return said
    said = fork('short', LATE='crash')
    assert names(said, 'crashed') and 'leaves out the last' in said and 'acknowledged' in said, said
    assert 'leaves out' not in fork('whole')


def unfinished(folder):
    """replay, backup, check upgrade and fork name a rule that does not finish, and give a completed one more time"""
    peer = facts('key', 'new', os.path.join(folder, 'member.key'))['peer']
    file = organism(folder, 'runaway', 'runaway', keys=f'committee = ["{peer}@127.0.0.1:7701"]')
    with patch.dict(os.environ, LATE='wait, then return', RUNAWAY_GATES=folder, COALITION_RULES_TIME_MS='3600000'):
        up = Running(folder, file).__enter__()
    with ThreadPoolExecutor() as pool:
        member, = up.members
        try:
            facts(*act(up, '$EARLY'))
            facts(*act(up, 'good'))
            pool.submit(run, *act(up, '$LATE')[:-1], 3)
            until(lambda: os.path.exists(os.path.join(folder, 'return')), 'the rule to begin')
            check_later_input(folder, os.path.join(up.dir, member))
            check_completed_input(folder, os.path.join(up.dir, member))
        finally:
            up.process.terminate()
            up.signal(member, signal.SIGKILL)
            up.stop()
    check_fork(folder)


main(unfinished)
