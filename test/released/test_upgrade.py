#!/usr/bin/env python3
"""A rolling upgrade from the last release, whose clients write throughout. Speaks TAP.

  test_upgrade.py PROGRAM
"""
import shutil
import sys
import tempfile
from pathlib import Path

from builds import built, must
from live_bed import FILE, MEMBERS, PROGRAM, Load, Up, agree, ask, unharmed
from program import use_program
from tap import note, play, until
from versions_bed import levels, protocols, put, restart


def replace(up, member, program):
    """One step of the documented upgrade."""
    put(up, program)
    restart(up, member)
    must(PROGRAM, 'committee', up.file, '--wait')
    assert Path(f'/proc/{up.pid(member)}/exe').stat().st_size == Path(program).stat().st_size


def roll(up, load, old, new):
    first, second, last = sorted(up.members)
    level = until(lambda: max(levels(up)), 'the protocol')
    for member, program in (first, new), (first, old), (first, new), (second, new):
        with load:
            replace(up, member, program)
            load.more(2)
    for leader in (last, first):  # each build leads the other
        must(PROGRAM, 'committee', up.file, '-c', 'atlas', '--transfer', up.members[leader]['peer'], '--key', up.key)
        with load:
            load.more(2)
        must(PROGRAM, 'committee', up.file, '-c', 'atlas', '--check', '--key', up.key, '--timeout', '60')
    shared = max(oldest for oldest, _ in protocols(up))
    until(lambda: len(now := levels(up)) == MEMBERS and max(now) == shared, 'the mixed committee to be at the level that both know')
    with load:
        replace(up, last, new)
        until(lambda: levels(up) == [newest for _, newest in protocols(up)] != [], 'the newest protocol')
        load.more(2)
    note(f'protocol {level} to {levels(up)[0]}: {load.count} writes, {len(load.refusals)} failed')


def upgrade(folder):
    """no write fails or is lost"""
    old = built()
    use_program(installed := shutil.copy2(old, folder))
    up = Up(folder, FILE)
    up.program = installed
    use_program(old)
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        agree(up)
        load = Load(up, [ask('atlas', 'list', up.file)['cards'][0]['stable_id']])
        roll(up, load, old, PROGRAM)
        load.check()
        assert not load.refusals, load.refusals
    finally:
        up.stop()
    unharmed(up)
    must(PROGRAM, 'replay', up.dir)


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as home:
    sys.exit(1 if play([upgrade], home) else 0)
