#!/usr/bin/env python3
"""A lattice on hosts, as its manual says, and read by one who knows only its name and operator.

  live_hosts.py PROGRAM

Speaks TAP.
"""
import contextlib
import re
import shutil
import sys
import tempfile
import time
import tomllib
from pathlib import Path

from frame import PATIENCE, facts, refused, until, write
from node_bed import background, toml_lines
from tap import free_port, play
from trial import SlotLost, Trial, retried, slot_seconds

ORGANISMS = 'zipnet', 'unseal', 'offer', 'atelier', 'relay', 'tally'


def configure(t, folder, seat, secrets):
    """A host that has its own secrets, and no seats/ beside the public files."""
    home = Path(folder, seat)
    home.mkdir()
    shutil.copy(secrets / f'{seat}.key', home / 'node.key')
    peer = facts('key', 'show', home / 'node.key')['peer']
    stated = re.search(peer + '@([^"]+)', Path(t.dir, 'zipnet.toml').read_text())
    command = ('host', 'configure', t.file, '--dir', home, '--http', '127.0.0.1:0',
               '--listen', stated[1] if stated else f'127.0.0.1:{free_port()}')
    if seat.startswith('member'):
        refused(2, f'seat = "FILE" into {home}/zipnet.settings.toml', *command)
    for path in secrets.glob(f'{seat}.*.*'):
        shutil.copy(path, home / (path.name if path.suffix == '.seat' else path.name.removeprefix(seat + '.')))
    more = ('--role', 'cover') if seat.startswith('cover') else ('--found',)
    assert len(facts(*command, *more)['components']) == (6 if stated else 1)
    return home / 'node.toml'


def hosts():
    """members, the aggregator and covering clients start from `host configure`, and an order is mined"""
    slot_s = slot_seconds(3)
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, '--slot', f'{slot_s}s') as t, contextlib.ExitStack() as nodes:
        lattice = tomllib.loads(Path(t.file).read_text())
        secrets = Path(shutil.move(Path(t.dir, 'seats'), Path(folder, 'secrets')))
        for o in ORGANISMS:
            name = f'{lattice["name"]}.{o}'
            facts('deploy', f'{o}.toml', '-c', name, '--key', secrets / 'operator-1.key', '-o', f'{name}.deployment', cwd=t.dir)
        for key in sorted(secrets.glob('[mac]*.key')):
            log = nodes.enter_context(open(Path(folder, key.stem + '.log'), 'w'))
            nodes.enter_context(background('host', 'start', '--unsupervised', configure(t, folder, key.stem, secrets), stderr=log))
        t.start_proposer()
        ids = facts('lattice', 'check', t.file)
        referring = write(folder, 'referring.toml', toml_lines(
            schema_version=1, instance_name='referring',
            peers=tomllib.loads(Path(t.dir, 'zipnet.toml').read_text())['committee'],
            lattice=[dict(name=lattice['name'], stable_id=ids['stable_id'], content_hash=ids['lattice_id'],
                          operator=lattice['operator'])]))

        def mined(sent):
            return t.chain.rpc('eth_getTransactionReceipt', sent['hash'])

        def order():
            sent = t.ask('send', f'{referring}:{lattice["name"]}', t.sign())
            over = time.monotonic() + 3 * slot_s  # the order of a lost slot is in no later one
            until(lambda: mined(sent) or time.monotonic() > over, 'the end of its slot')
            if not mined(sent):
                raise SlotLost(f'no block has the order of slot {sent["slot"]}')
            return sent['slot']

        walk = facts('lattice', 'slot', referring, lattice['name'], retried(order), '--timeout', PATIENCE)
        assert [o['state'] for o in walk['organisms'][:2]] == ['done', 'done'], walk


sys.exit(play([hosts]))
