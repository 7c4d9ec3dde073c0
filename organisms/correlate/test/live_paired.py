#!/usr/bin/env python3
"""A price feed, a lattice's auction and their correlator, as real processes.

  live_paired.py PROGRAM
"""
import sys
import tempfile
from pathlib import Path

from frame import write
from live_bed import ROOT, ask, checked
from service_bed import coalition_of, organism
from tap import PATIENCE, play, until

import coalition

ANY_OPERATOR = coalition.peer_of(coalition.new_key())  # `up` puts its own in this place
GENESIS_MS, SLOT_MS = 1_700_000_000_000, 2000  # of the example offer


def row_where(agent, up, wanted):
    bond = agent.bind_file(up.file, 'correlator').wait(PATIENCE)
    rows = coalition.Feed(bond, bond.surface('paired'), from_newest=True)
    return until(lambda: wanted(row := rows.next(PATIENCE).value) and row, 'such a row')


def cited(agent, up, role, surface, field, pointer):
    feed = agent.bind_file(up.file, role).open(surface, PATIENCE)
    return until(lambda: (item := feed.next(PATIENCE)).value[field] == pointer['clock'] and item, 'the commit')


def pairs(up):
    """both pointers of a row name commits of its bin"""
    with coalition.Agent() as agent:
        row = row_where(agent, up, lambda r: r['tick'] and r['outcome'])
        tick = cited(agent, up, 'east', 'EUR/USD', 'seq', row['tick'])
        outcome = cited(agent, up, 'offer', 'outcomes', 'slot', row['outcome'])
    assert tick.pointer == row['tick'], row
    assert (tick.value['price']['mantissa'], outcome.value['slot']) == (row['mantissa'], row['slot']), row
    assert tick.value['timestamp_ms'] // SLOT_MS == row['bin'] == GENESIS_MS // SLOT_MS + row['slot'], row


def partial(up):
    """a lattice that is not heard gives rows without an outcome"""
    checked('dismiss', up.file, 'correlator', str(Path(up.dir, 'example.offer.deployment')), '--key', up.key)
    with coalition.Agent() as agent:
        row_where(agent, up, lambda r: r['tick'] and not r['outcome'])


def resolves(up):
    """the members' own logs resolve every pointer that the correlator cites"""
    up.stop()
    checked('replay', up.dir)


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        east, offer = (write(folder, role + '.toml', Path(ROOT, 'organisms', file).read_text())
                       for role, file in (('east', 'correlate/example/east.toml'), ('offer', 'offer/example.toml')))
        ids = {role: ask('organism', file)['stable_id'] for role, file in (('voice', east), ('market', offer))}
        content = (f'base = "EUR"\nquote = "USD"\nscale = 5\nquorum = 1\nwindow = {SLOT_MS}\n'
                   f'lattices = [{{ offer = "{ids["market"]}", genesis_ms = {GENESIS_MS}, slot_ms = {SLOT_MS} }}]\n')
        for role, stable_id in ids.items():
            content += (f'[[content.members]]\nrole = "{role}"\nstable_id = "{stable_id}"\noperator = "{ANY_OPERATOR}"\n'
                        f'[[span.organism]]\nrole = "{role}"\nstable_id = "{stable_id}"\n')
        files = [east, offer, organism(folder, 'correlator', 'correlate', content)]
        with coalition_of(folder, files, '--source', f'feed.east=exec:{ROOT}/examples/prices') as up:
            return play([pairs, partial, resolves], up)


sys.exit(1 if main() else 0)
