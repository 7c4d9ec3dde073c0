#!/usr/bin/env python3
"""`compute provide --rail` with real sandboxes and anvil, in the namespaces of live_provider.py.

  live_payee.py PROGRAM
"""
import sys
from pathlib import Path

from chain_bed import fresh_chain
from live_bed import ask, checked
from live_provider import main, workloads
from rail_bed import Rail, due
from tap import until

AWARD = 'award(bytes32,bytes32,address,uint64,uint64)'
PRICE, FAR = 10**6, 2**40  # of an hour; a deadline


def restart(b):
    b.provider.kill()
    b.provider.wait()
    b.provide('--rail', b.seller.file, '--core-hour', '2.00')


def request(b, *more):
    return ask('compute', 'request', *b.options(), '--for', '1h', '--key', b.up.key, *more)['grant']['request_id']


def closed(b, grant):
    return until(lambda: (job := ask('compute', 'show', b.up.file, grant))['phase'] == 4 and job, 'the final log')


def claimed(b, paid):
    until(lambda: b.rail.payment(paid).claimed, 'the claim')
    return closed(b, f'{b.rail.payment(paid).grant:064x}')


def pays(b):
    """`compute shell --pay` logs in, and the provider claims the price of the time that it served"""
    b.chain = b.enter_context(fresh_chain())
    b.rail = Rail(b.chain, Path.cwd())
    b.buyer, b.seller = b.rail.party('buyer'), b.rail.party('seller', 'patience = "10m"')
    restart(b)
    until(lambda: b.seller.address in checked('compute', 'list', b.up.file, 'providers', '--json'), 'a card with the rail')
    p = b.shell('echo in; kill 1', '--for', '1h', '--rail', b.buyer.file, '--pay', '1.50')
    assert p.stdout == 'in\n', p
    b.paid = b.rail.last(b.buyer)
    job = claimed(b, b.paid)
    assert job['cost_microusd'] == PRICE and 0 < b.rail.earned(b.seller) == due(job) < PRICE, job
    assert ask('compute', 'refund', '--rail', b.buyer.file)['microusd'] == 1500000 - due(job)


def stays_unpaid(b, grant, why):
    p = b.shell('echo in', '--grant', grant, '--key', b.up.key)
    assert p.stdout == '' and (why in p.stderr or 'valid now' in p.stderr), p  # the provider may close it first
    until(lambda: any(grant in line and why in line for line in Path('events').read_text().splitlines()), why)
    assert not any(closed(b, grant)['used'].values()) and f'started {grant}' not in Path('events').read_text()


def unpaid(b):
    """a grant without a payment, with a used or small one, or with a bad award closes without use"""
    before = b.rail.earned(b.seller)
    stays_unpaid(b, request(b), 'wants a payment')
    stays_unpaid(b, request(b, '--settlement', b.paid), 'serves another request')
    stays_unpaid(b, request(b, '--settlement', b.rail.pay(b.buyer, '0.99')), 'does not cover')
    for terms, why in (((b.buyer.address, PRICE, FAR), 'another account'), ((b.seller.address, PRICE - 1, FAR), 'less than the price'),
                       ((b.seller.address, PRICE, 0), 'too little time')):
        paid = b.rail.pay(b.buyer, '1.00')
        grant = request(b, '--settlement', paid)
        b.rail.send(b.buyer, AWARD, paid, grant, *terms)
        stays_unpaid(b, grant, why)
    claimed(b, paid)
    assert b.rail.earned(b.seller) == before


def crashes(b):
    """a provider that is killed after the start, and again after the final log, still claims"""
    before, paid = b.rail.earned(b.seller), b.rail.pay(b.buyer, '1.00')
    b.grant = request(b, '--settlement', paid)
    ask('compute', 'award', b.up.file, b.grant, '--rail', b.buyer.file)
    assert b.shell('echo in').stdout == 'in\n'
    b.chain.rpc('anvil_setBalance', b.seller.address, '0x0')  # so no claim can come before the second kill
    restart(b)
    assert b.shell('echo in; kill 1').stdout == 'in\n'
    job = closed(b, b.grant)
    until(lambda: 'trouble: the rail' in Path('events').read_text(), 'a claim to fail')
    b.provider.kill()
    b.provider.wait()
    b.chain.rpc('anvil_setBalance', b.seller.address, hex(10**18))
    assert not b.rail.payment(paid).claimed
    restart(b)
    claimed(b, paid)
    assert b.rail.earned(b.seller) == before + due(job)


def loses_patience(b):
    """an unknown payment, and one that is never awarded, close their grants after `patience`"""
    Path(b.seller.file).write_text(Path(b.seller.file).read_text().replace('10m', '3s'))
    restart(b)
    for paid in 'ab' * 32, b.rail.pay(b.buyer, '1.00'):
        stays_unpaid(b, request(b, '--settlement', paid), 'unpaid: ')
    until(lambda: not workloads(), 'the workloads to be removed')


sys.exit(main(pays, unpaid, crashes, loses_patience))
