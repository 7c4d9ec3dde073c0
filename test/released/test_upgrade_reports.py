#!/usr/bin/env python3
"""Owners see who keeps a committee on Raft, and the commands of 0.5.0 work on Simplex. Speaks TAP.

  test_upgrade_reports.py PROGRAM
"""
import sys
from pathlib import Path

from builds import built, date_of, must
from live_bed import ask, checked
from owners_bed import WAIT, Owners, play_on_owners
from tap import until

RELEASE = Path('40b40474')


def awaited(o: Owners) -> None:
    """the older host must upgrade, and a stopped one must return"""
    date_of(RELEASE)
    o.start('a', '--found', program=built(RELEASE))
    o.start('bcd', '--found')
    expected = [{'peer': o.peer['a'], 'must': 'upgrade'}]
    assert o.healthy()['switch_awaits'] == expected
    assert ask('status', '--node', o.folder / 'b/node.toml')['nodes'][0]['components'][0]['switch_awaits'] == expected
    said = ' '.join(checked('doctor', o.file).split())
    assert 'still on Raft' in said and f'{o.peer["a"][:16]} must upgrade' in said, said
    o.stop('a')
    assert f'{o.peer["a"][:16]} must return' in checked('status', o.file, '-v', '--timeout', '3')


def released_commands(o: Owners) -> None:
    """after the switch, the release still reads the health and transfers the lead"""
    o.start('a')
    until(lambda: o.healthy()['ordering'] == 'simplex', 'the switch')
    assert o.healthy()['faults'] == []
    for to in *([o.peer[host]] for host in 'abcdd'), [], []:
        must(built(RELEASE), 'committee', o.file, '--transfer', *to, '--wait', *o.operator, *WAIT)
    for command in 'status', 'committee', 'doctor':
        must(built(RELEASE), command, o.file)


sys.exit(play_on_owners([awaited, released_commands], 'abcd', 'trust = "majority"\n'))
