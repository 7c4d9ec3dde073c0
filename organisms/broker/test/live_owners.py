#!/usr/bin/env python3
"""A broker of four owners, from `broker new --hosts`.

  live_owners.py PROGRAM
"""
import json
import re
import shutil
import sys
import tempfile
import tomllib

from lattice_hosts import OWNERS, LatticeHosts
from tap import PATIENCE, note, play, until
from trial import slot_seconds

WORKERS = 'w0', 'w1', 'w2'


class BrokerHosts(LatticeHosts):
    def members(self):
        return [machine for machine in super().members() if machine not in WORKERS]


def start(h):
    """the files have majority trust and no secrets, and each worker gets its own"""
    options = *h.prepare(), '--model', 'toy.v1', '--slot', f'{slot_seconds(3)}s', '--window', '30s'
    contacts = [h.must(who, 'host', 'init', h.address(who), '--name', who, '--dir', 'node').strip() for who in WORKERS]
    for wrong in (), ('--workers', *contacts[:2], 'east.host'):
        assert h.run('north', 'broker', 'new', h.name, *options, *wrong, '-o', 'wrong')[0] == 2
    said = h.must('north', 'broker', 'new', h.name, *options, '--workers', *contacts, '-o', h.name)
    made, h.file = h.folder / 'north' / h.name, f'{h.name}/coalition.toml'
    assert all(tomllib.loads((made / f'{part}.toml').read_text())['trust'] == 'majority' for part in ('broker', 'market', 'zipnet', 'unseal'))
    assert tomllib.loads((made / 'broker.toml').read_text())['quorum'] == 'two-thirds'
    assert not [*made.rglob('*.seat'), *made.rglob('*.key')]
    h.send('north', h.name, *h.port)
    for secrets, who in re.findall(r'(?m)^  (\S+) to (\w+)=', said):
        shutil.copytree(h.folder / 'north' / secrets, h.folder / who / 'node', dirs_exist_ok=True)
        h.start(who, h.file, '--dir', 'node', '--http', h.port[who] + 1)
    h.found()
    h.must('north', 'key', 'new', 'buyer.key')


def ask(h):
    def bought():
        answers = [h.run('north', 'broker', 'sell', h.file, '--price', 0, '--for', '5s', '--key', 'operator.key'),
                   h.run('north', 'broker', 'buy', h.file, '--price', 0, '--count', 2, '--wallet', 'coupons', '--key', 'buyer.key', '--timeout', 20)]
        if answers[-1][0] != 0:
            note(str(answers))
        return answers[-1][0] == 0
    until(bought, 'coupons', 2 * PATIENCE)
    said = h.must('north', 'broker', 'ask', h.file, 'one two three', '--wallet', 'coupons', '--json', '--timeout', 2 * PATIENCE)
    assert 'three two one' in json.dumps(said), said


def before(h):
    """it sells coupons and answers a prompt"""
    ask(h)


def after(h):
    """and again after a lost host is replaced"""
    h.lose(OWNERS[-1])
    h.replace('fifth', OWNERS[-1])
    ask(h)


def worker(h):
    """a worker's host cannot be replaced"""
    status, said = h.join('sixth', WORKERS[0])
    assert status == 1 and 'needs a new broker' in said, (status, said)


with tempfile.TemporaryDirectory(prefix='coalition-broker-') as folder, BrokerHosts(folder, 'shop') as hosts:
    sys.exit(1 if play([start, before, after, worker], hosts, go_on=False) else 0)
