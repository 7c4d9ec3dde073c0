"""A rotation that names a future epoch is refused, since it would undo the removals of hosts before that epoch (epoch_forger.c).

  live_epochs.py FORGER
"""
import os
import re
from unittest.mock import patch

from live_bed import ask, checked, run
from proposals_bed import OPERATOR, found
from rotation_bed import WAIT, key
from started_bed import agree, main, start
from tap import until

REFUSAL = "has not reached the proposal's epoch"
forging = patch.dict(os.environ, FORGE='epoch')
words: list[str] = []


def propose() -> str:
    """Offers it to every member until one takes it, and returns its hash."""
    return str(until(lambda: re.search(r'host agree NODE (\w{64})', run('rotate', *words, '--timeout', '2').out), 'the proposal')[1])


def by_operator() -> None:
    """no member takes it from the operator"""
    found('atlas')
    checked('committee', 'north', '--wait', *WAIT)
    words.extend(('north', '-c', 'berths', '--admit', key('ann'), *OPERATOR, '-o', 'ann'))
    with forging:
        ran = run('rotate', *words, *WAIT)
    assert ran.status == 1 and REFUSAL in ran.err, ran


def unchecked() -> None:
    """an owner cannot agree if its node took it without the check, as one without data does"""
    checked('host', 'stop', 'east')
    with forging:
        start('east', '--wait')
        proposal = propose()
    ran = run('host', 'agree', 'east', proposal, '--yes', *WAIT)
    assert ran.status == 1 and REFUSAL in ran.err, ran


def with_one_host() -> None:
    """the consent of one dishonest host does not make the others take it"""
    with forging:
        agree('east', propose())
        propose()
    for name, count in ('east', 1), ('north', 0), ('south', 0):
        assert len(ask('status', '--node', name)['nodes'][0]['proposals']) == count, name


main([by_operator, unchecked, with_one_host])
