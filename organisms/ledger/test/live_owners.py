#!/usr/bin/env python3
"""A ledger and a router of intents on four owners' hosts, which observe the lattice of four others.

  live_owners.py PROGRAM
"""
import json
import sys
from pathlib import Path

from four_hosts_bed import OPERATOR, OWNERS, WAIT, four_hosts
from hosts_bed import ask, must
from node_bed import toml_lines
from program import run
from tap import play, until
from trial import PATIENCE, OwnersTrial, fresh_address, retried, slot_seconds

FILE = 'quay.toml'


def give_seat(host, owner):
    Path(host, 'books.settings.toml').write_text(toml_lines(seat=str(Path(f'{owner}.seat').resolve())))


def start(hosts, trial):
    """each host has one of the ledger's signers"""
    signers = [ask('lattice', 'seat', 'ledger', 1, '-o', f'{owner}.seat')['public'].removeprefix('0x').lower() for owner in OWNERS]
    hosts.compose('ledger', 'books', trial.file, '--set', 'threshold = 3', '--set', f'signers = {json.dumps(sorted(signers))}', '-o', 'books.toml')
    hosts.compose('intents', 'router', trial.file, '-o', 'router.toml')
    hosts.compose('coalition', 'quay', trial.file, 'books.toml', 'router.toml', '-o', FILE)
    for owner in OWNERS:
        give_seat(owner, owner)
    hosts.run_all(FILE)

    def has_found_the_lattice():
        return all(bond['state'] != 'resolving' for node in ask('status', FILE, *WAIT)['nodes'] for bond in node['bonds'])
    until(has_found_the_lattice, 'the hosts to find the lattice, although no client has linked the two')
    Path('user.account').touch(0o600)
    Path('user.account').write_text(json.loads(trial.wallets.read_text())['private_keys'][0])
    trial.start_proposer()


def work(_hosts, trial):
    """the ledger books a refund, and the router gives an intent a slot"""
    refund = fresh_address()
    retried(lambda: trial.build(refund))
    until(lambda: refund[2:] in must('get', FILE, '-c', 'books', '--map', 'balances', '--json', *WAIT), 'the balance', PATIENCE)
    intent = ask('intents', 'publish', FILE, 'router', '--account', 'user.account', '--leg', f'{trial.name}={trial.sign(0)}', *OPERATOR, *WAIT)['intent']
    assert ask('intents', 'where', FILE, 'router', '--intent', intent, *WAIT)['slot'] > 0


def replace(hosts, _trial):
    """the replacement of a host is not done until the new one has its seat"""
    hosts.lose('west')
    hosts.settings['books.settings.toml'] = ''
    said, proposal = hosts.propose_replacement('west', 'fifth')
    assert 'setting `seat`' in said, said
    for host in hosts.present:
        run('host', 'agree', host, proposal, '--timeout', 3)
    until(lambda: 'this host has no seat' in must('host', 'agree', 'fifth', '--list'), 'the new host to miss its seat')
    hosts.kill('fifth')
    give_seat('fifth', 'west')
    hosts.start('fifth')
    until(lambda: 'waits for' not in must('host', 'agree', 'fifth', '--list'), 'the proposal to end')
    hosts.await_health('fifth')
    hosts.lose('north')


def work_again(hosts, trial):
    """both work with the new host, while another is down"""
    work(hosts, trial)


with four_hosts() as owners:
    Path('lattice').mkdir()
    with OwnersTrial(str(Path('lattice').resolve()), '--slot', f'{slot_seconds(5)}s') as lattice:
        sys.exit(1 if play([start, work, replace, work_again], owners, lattice, go_on=False) else 0)
