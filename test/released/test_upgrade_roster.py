#!/usr/bin/env python3
"""Committees that 0.3.0 has stopped in a roster change recover when they are upgraded. Speaks TAP.

  test_upgrade_roster.py PROGRAM

Member c never returns, so the committee stays at the release's protocol until c is removed.
"""
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built, date_of, must
from live_bed import checked, run
from owners_bed import WAIT, Owners
from tap import play, until

RELEASE = Path('f1e0b37b')


def released(*words):
    return subprocess.run([built(RELEASE), *words], capture_output=True, text=True)


def keys(o, hosts):
    return [word for host in hosts for word in ('--key', o.key(host))]


def stall(o, leaves):
    """Has the release add e while c is down."""
    o.start(o.first, '--found', program=built(RELEASE))
    o.start('e', program=built(RELEASE))
    must(built(RELEASE), 'put', o.file, 'before', 'kept', *WAIT)
    o.healthy()
    o.stop('c')
    change = ['--add', o.peer['e'], *(f'--remove={o.peer[host]}' for host in leaves), *keys(o, o.first.replace('c', ''))]

    def has_begun():
        released('committee', o.file, *change, '--timeout', '3')
        return 'epoch 2' in released('committee', o.file).stdout
    until(has_begun, 'the release to log the change')
    assert released('put', o.file, 'stalled', 'yes', '--timeout', '3').returncode != 0


def case(title, first, leaves, lines=''):
    def recovers():
        date_of(RELEASE)
        with tempfile.TemporaryDirectory(prefix='coalition-roster-') as folder:
            o = Owners(folder, first, lines)
            try:
                stall(o, leaves)
                for host in list(o.running):
                    o.stop(host)
                    o.start(host)
                o.put('after', 'upgraded')
                o.shows('before', 'kept')
                assert 'epoch 2' in run('committee', o.file).out
                checked('committee', o.file, '--remove', o.peer['c'], *keys(o, 'abe'), '--wait', *WAIT)
                o.shows('after', 'upgraded')
            finally:
                o.end()
    recovers.__doc__ = title
    return recovers


sys.exit(1 if play([
    case('one of three is dead, and a fourth was added', 'abc', ''),
    case('one of three is dead, and another was replaced', 'abc', 'b'),
    case('one of four with the trust is dead, and another was replaced', 'abcd', 'd', 'trust = "majority"\n'),
]) else 0)
