#!/usr/bin/env python3
"""A lattice of four owners: its start, and the replacement of its hosts.

  live_owners.py PROGRAM

Speaks TAP. With TEST_LONG=1 all hosts are replaced.
"""
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from chain_bed import fresh_chain
from demo_bed import watch
from lattice_hosts import AGGREGATOR, OWNERS, LatticeHosts
from tap import play, until
from trial import slot_seconds

LONG = 'TEST_LONG' in os.environ


def demonstration():
    """four owners need at most 20 commands, and an order gets its refund before and after a host is lost and replaced"""
    said = watch('lattice.py', f'--slot={slot_seconds(5)}s')
    founding = said[:said.index('lattice proposer')]
    typed = re.findall(r'(?m)^\w*\$ coalition (\w+ \w+)', founding)
    assert typed.count('host start') == 5 and len(typed) <= 20, typed
    before, after = said.split('done in every committee')
    assert all('eth_getBalance of the refund address: 90000000000000000' in part for part in (before, after)), said


def refused(answer, text):
    assert answer[0] in (1, 2) and text in answer[1], answer


def check_forgeries(h, options):
    """North, who writes the files, cannot put other keys or less trust into them."""
    deal = Path(h.folder, 'north', 'east.deal')
    honest = deal.read_text()
    others = re.search(r'(?m)^server = .*', Path(h.folder, 'north', 'north.deal').read_text())[0]
    deal.write_text(re.sub(r'(?m)^server = .*', others, honest))
    refused(h.run('north', 'lattice', 'new', h.name, *options, '-o', 'forged'), 'is not signed by that host')
    deal.write_text(honest)
    h.create(*options)
    h.must('north', 'lattice', 'new', h.name, '--only', 'zipnet,unseal', '-o', 'alone')
    for organism, key, pattern in (('zipnet', 'servers', r'dh = "\w+"'), ('unseal', 'key', r'(?m)^key = .*'), ('unseal', 'trust', 'trust = .*\nquorum = .*')):
        path = Path(h.folder, 'south', h.name, f'{organism}.toml')
        honest, own = path.read_text(), re.search(pattern, Path(h.folder, 'north', 'alone', path.name).read_text())
        path.write_text(re.sub(pattern, own[0] if own else '', honest, count=1))
        coalition = path.with_name('coalition.toml')
        coalition.write_text(re.sub(r'content_hash = .*\n', '', coalition.read_text()))
        refused(h.run('south', 'lattice', 'install', h.file, '--dir', 'node', '-o', 'seats'), f'`{key}` is not what')
        assert not list(Path(h.folder, 'south').rglob('*.seat'))
        h.send('north', h.name, 'south')


def contract():
    """an owner refuses a contract that has other signers than the owners'"""
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, fresh_chain('--no-mining') as chain, LatticeHosts(folder, 'dev') as h:
        account, address = chain.account(folder, 'north')
        options = '--chain', 31337, '--rpc', chain.url, '--account', account, '--proposer', address

        def create():
            shutil.rmtree(Path(folder, 'north', 'dev'), ignore_errors=True)
            with chain.deploying():
                h.create(*options, '--pool-readers', 'all', *h.prepare())
            return {name: Path(folder, 'south', 'dev', name).read_text() for name in ('deals.toml', 'tally.toml')}

        other, honest = create(), create()
        install = 'lattice', 'install', h.file, '--dir', 'node', '--rpc', chain.url, '-o', 'seats'
        for forged in {'tally.toml': 'settlement'}, {'tally.toml': 'settlement', 'deals.toml': 'creation'}:
            for name, key in forged.items():
                line = rf'(?m)^{key} = .*'
                Path(folder, 'south', 'dev', name).write_text(re.sub(line, re.search(line, other[name])[0], honest[name]))
            refused(h.run('south', *install), "is not this release's contract")
        h.send('north', 'dev', 'south')
        h.must('south', *install)


def payer():
    """`lattice check` and `compose` warn that majority trust does not cover atelier's `payer`"""
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, fresh_chain() as chain, LatticeHosts(folder, 'dev') as h:
        address = chain.senders[0]
        h.must('north', 'lattice', 'new', 'dev', '--chain', 31337, '--rpc', chain.url, '--settlement', address, '--proposer', address, '-o', '.')
        h.prepare()
        h.must('north', 'key', 'new', 'copy.key')
        path = Path(folder, 'north', 'atelier.toml')
        plain = path.read_text().replace('trust = "majority"\n', '')
        paying = re.sub(r'(?m)^payer = .*\n', '', plain).replace('type = "atelier"', 'type = "atelier"\npayer = true')
        for text, warns in (paying, False), ('trust = "majority"\n' + plain, False), ('trust = "majority"\n' + paying, True):
            path.write_text(text)
            said = h.run('north', 'lattice', 'check', 'lattice.toml')[1]
            assert 'stable_id' in said and ("does not cover atelier's `payer`" in said) == warns, said
        path.write_text(paying)
        said = h.must('north', 'compose', 'organism', 'copy', 'atelier.toml', '--key', 'copy.key', '--hosts', *(f'{o}.host' for o in OWNERS), '-o', 'copy.toml')
        assert "does not cover atelier's `payer`" in said, said


def check_secrets(h):
    for owner in OWNERS:
        secrets = [path.read_text().split()[-1].encode() for path in h.seats(owner).glob('*.seat')]
        assert len(secrets) == 2
        for path in (p for other in {*OWNERS, AGGREGATOR} - {owner} for p in Path(h.folder, other).rglob('*.*')):
            assert path.suffix not in ('.toml', '.deal', '.seat') or not any(s in path.read_bytes() for s in secrets), path


def await_order(h):
    """A client with the first files gets a message through zipnet and unseal."""
    h.must('wallet', 'lattice', 'send', h.file, 'c0ffee', '--timeout', 120)


def move_aggregator(h):
    h.send(AGGREGATOR, 'node/node.key', 'safe')
    h.lose(AGGREGATOR)
    until(lambda: 'no aggregate came' in h.findings('north'), 'the report of the missing aggregator')
    h.send('safe', 'node', 'hub2')
    h.send('north', h.name, 'hub2')
    h.must('hub2', 'host', 'init', h.address('hub2'), '--dir', 'node')
    h.start('hub2', h.file, '--dir', 'node', '--http', h.port['hub2'] + 1)


def seats():
    """forged files and changes that would stop the rounds are refused, a missing server is reported, and a seat moves twice"""
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, LatticeHosts(folder, 'mix') as h:
        check_forgeries(h, ('--only', 'zipnet,unseal', '--preset', 'trials', '--slot', f'{slot_seconds(2)}s', '--pool-readers', 'all', *h.prepare()))
        h.found()
        check_secrets(h)
        assert f'"{h.address(AGGREGATOR)}"' in Path(folder, AGGREGATOR, 'node', 'node.toml').read_text()
        h.send('north', h.name, 'wallet')
        await_order(h)
        refused(h.run('north', 'host', 'remove', 'node', 'east'), 'none can be removed')

        h.lose('east')
        until(lambda: 'sent no partial' in h.findings('north'), 'the report of the missing server')
        refused(h.run('north', 'doctor', 'node'), 'sent no partial')
        refused(h.join('empty', 'east'), 'this host has no seat')
        refused(h.join('wrong', 'east', '--seats', h.seats('west')), 'is not that of a host that leaves')
        assert not [*Path(folder, 'wrong').rglob('*.seat')], 'a refused join keeps no secrets'
        shutil.copytree(h.seats('east'), Path(folder, 'partial'), ignore=shutil.ignore_patterns('*unseal*'))
        refused(h.join('half', 'east', '--seats', Path(folder, 'partial')), 'mix.unseal: this host has no seat')
        said = h.replace('east2', 'east')
        assert 'A round needs all 4 servers' in said and 'may be down' not in said, said
        await_order(h)

        move_aggregator(h)
        await_order(h)
        until(lambda: 'slots have failed' not in h.findings('north'), 'the end of the report')

        # A lost host stays a client for 64 slots, and a round needs half of them. So no more than four are lost.
        for old, owner in [(o, o) for o in ('west', 'south', 'north')] if LONG else [('east2', 'east')]:
            h.lose(old)
            h.replace(f'{owner}3', owner)
        h.must(h.members()[0], 'handshake', 'node', '-o', 'site')
        h.send(h.members()[0], 'site', 'stranger')
        h.must('stranger', 'lattice', 'send', 'site', 'c0ffee', '--timeout', 120)


sys.exit(play([demonstration, contract, payer, seats]))
