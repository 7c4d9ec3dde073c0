#!/usr/bin/env python3
"""What `compose`, `status`, `doctor` and a change of hosts say of a price oracle and a ticket issuer that four owners run.

  live_health.py PROGRAM
"""
import re
import subprocess
import sys
from pathlib import Path

from four_hosts_bed import OPERATOR, WAIT, draft, four_hosts
from hosts_bed import ask, must
from node_bed import toml
from oracle_bed import pair, tick_where
from program import PROGRAM, run
from tap import PATIENCE, note, play, until

FILE = 'quay.toml'


def health():
    return {f['kind']: f for c in ask('status', FILE, '--timeout', 3)['spanned'] if c['component'] == 'prices' for f in c['health']}


def ticket(file):
    return run('tickets', 'request', file, '--aud', 'atlas', *OPERATOR, *WAIT).status == 0


def start(hosts):
    """a working oracle and a working issuer have no finding"""
    Path('price').write_text('{"price": 2000}')
    source = {'command': f'cat {Path("price").resolve()}', 'max_age': '2s'}
    hosts.compose('organism', 'prices', draft('prices', 'price-oracle', cadence='500ms', pairs=[pair([source])]), '-o', 'prices.toml')
    issuer = {'name': 'quay.tickets', 'acl': [], 'trust': 'majority', 'committee': hosts.contacts}
    hosts.compose('coalition', 'quay', 'prices.toml', '--module', 'atlas', '--set', f'ticket_issuer = {toml(issuer)}', '-o', FILE)
    hosts.run_all(FILE)
    tick_where('prices.toml', [0])
    assert not health() and not hosts.findings('north') and ticket(FILE)


def defaults(hosts):
    """compose warns of a Compute whose cards expire at once, and of a Randomness without a source"""
    assert 'card_max_age = 120000' in hosts.compose('coalition', 'c', '--module', 'compute')
    assert 'warning' not in hosts.compose('coalition', 'c', '--module', 'compute', '--set', 'compute.card_max_age = 120000')
    assert 'Randomness has no source' in hosts.compose('coalition', 'c', '--module', 'randomness')


def silent_source(hosts):
    """a silent source is a warning, which ends when it answers again"""
    Path('price').rename('away')
    until(lambda: health().get('no-prices', {}).get('confirmed'), 'the warning')
    assert 'warning: it publishes no price of ETH/USDC' in must('status', FILE)
    assert [f['verdict'] for f in hosts.findings('north') if 'no price of ETH/USDC' in f['what']] == ['warning']
    Path('away').rename('price')
    until(lambda: not health(), 'prices')


def no_rounds(hosts):
    """with two hosts down, rounds end and the issuer cannot sign: both are problems"""
    hosts.kill('east', 'west')
    until(lambda: health().get('no-rounds', {}).get('verdict') == 'problem', 'the problem')
    problems = ' '.join(f['what'] for f in hosts.findings('north') if f['verdict'] == 'problem')
    assert 'no round has closed' in problems and '2 of its 4 signers answer' in problems, problems
    hosts.start('east')
    until(lambda: not health(), 'rounds')


def replaced_signer(hosts):
    """replacing a host that signs tickets is not done, and doctor misses that signer"""
    if 'west' in hosts.nodes:
        hosts.kill('west')
    hosts.present.remove('west')
    said, proposal = hosts.propose_replacement('west', 'fifth')
    assert 'stays a signer' in said, said
    answers = [run('host', 'agree', host, proposal, '--timeout', 3) for host in hosts.present]
    hosts.present.append('fifth')
    until(lambda: 'waits for ticket_issuer' in must('host', 'agree', 'north', '--list'), 'the rosters to change')
    assert not any('done in every' in answer.out for answer in answers), answers
    assert [f['verdict'] for f in hosts.findings('fifth') if '3 of its 4 signers answer' in f['what']] == ['warning']


def rotated_issuer(hosts):
    """a rotation gives the issuer the new host, and ends the proposal"""
    west, fifth = hosts.contacts[-1], f'{hosts.peer["fifth"]}@127.0.0.1:{hosts.port["fifth"]}'
    lines = Path(FILE).read_text().splitlines(keepends=True)
    Path('next.toml').write_text(''.join(line.replace(west, fifth).replace('quay.tickets', 'quay.tickets.2') for line in lines))
    with open('rotate.log', 'w', encoding='utf-8') as log, subprocess.Popen(
            [PROGRAM, 'rotate', 'north', 'next.toml', '--propose', '--window', '0s', *OPERATOR, '-o', 'rotation', *map(str, WAIT)], stdout=log, stderr=log) as rotate:
        try:
            proposal = until(lambda: re.search(r'host agree \S+ (\w+)', Path('rotate.log').read_text()), 'the proposal')[1]
            for host in hosts.present:
                run('host', 'agree', host, proposal, '--timeout', 3)
            assert rotate.wait(2 * PATIENCE) == 0
        finally:
            rotate.kill()
            note(Path('rotate.log').read_text()[-600:])
    until(lambda: 'ticket_issuer' not in must('host', 'agree', 'north', '--list'), 'the proposal to end')
    until(lambda: not [f for f in hosts.findings('fifth') if 'signers answer' in f['what']], 'doctor to miss no signer')
    hosts.publish()
    hosts.lose('south')
    assert ticket('site')


with four_hosts() as owners:
    sys.exit(1 if play([start, defaults, silent_source, no_rounds, replaced_signer, rotated_issuer], owners, go_on=False) else 0)
