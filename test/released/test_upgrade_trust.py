#!/usr/bin/env python3
"""A committee that the last release without a trust wrote is upgraded, and takes one. Speaks TAP.

  test_upgrade_trust.py PROGRAM
"""
import subprocess
import sys
from pathlib import Path

from builds import built, date_of, must
from live_bed import checked, run
from owners_bed import WAIT, play_on_owners, refused
from tap import until

RELEASE = Path('22289b03')


def released(*words):
    return subprocess.run([built(RELEASE), *words], capture_output=True, text=True)


def written(o):
    """the release writes, and its committee takes no trust"""
    date_of(RELEASE)
    o.start('abcd', '--found', program=built(RELEASE))
    must(built(RELEASE), 'put', o.file, 'before', 'kept', *WAIT)
    refused('upgrade', 'committee', o.file, '--trust', *o.operator)


def taken(o):
    """upgraded, it takes the trust, keeps its data and goes on"""
    for host in 'abcd':
        o.healthy()
        o.stop(host)
        o.start(host)
    until(lambda: run('committee', o.file, '--trust', '--message').status == 0, 'protocol 4')
    out = checked('committee', o.file, '--trust', '--wait', *o.operator, *WAIT)
    o.write('notes.toml', out[out.index('trust = '):])
    o.stop('abcd')
    o.start('abcd')
    o.shows('before', 'kept')
    o.put('after', 'signed')
    o.shows('after', 'signed')


def refusals(o):
    """the release refuses the file, and does not bind by the Deployment that this build binds by"""
    assert 'trust' in (ran := released('get', o.file, 'before')).stderr and ran.returncode == 2
    checked('deploy', o.file, '--component', 'notes', *o.operator, '-o', o.folder / 'notes.deployment')
    o.stop('a')
    o.start('a', deployment='notes.deployment')
    loose = o.folder / 'loose.toml'
    loose.write_text(f'schema_version = 1\ninstance_name = "x"\npeers = ["{o.peer["a"]}@{o.listen["a"]}"]\n[[organism]]\n'
                     f'role = "notes"\nstable_id = "{checked("stable-id", "notes").split()[0]}"\noperator = "{o.peer["operator"]}"\n')
    until(lambda: run('bind', loose).status == 0, 'a bond')
    assert 'no Deployment' in (ran := released('bind', loose, '--timeout', '3')).stdout + ran.stderr


sys.exit(1 if play_on_owners([written, taken, refusals], 'abcd') else 0)
