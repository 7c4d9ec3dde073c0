#!/usr/bin/env python3
"""A bridge with a rail on anvil, a reputation and a Chronicle.

  live_paid.py PROGRAM
"""
import json
import re
import signal

from chain_bed import fresh_chain
from live_bed import ask, checked
from market import Rental, main
from rail_bed import Rail, due
from service_bed import example, organism
from tap import PATIENCE, until

from coalition import Agent
from coalition.reputation import Reputation


def paid(m, duration):
    return Rental(m, m.workload(m.busybox), duration, '--rail', m.buyer.file, '--pay', '0.50')


def heartbeats(m):
    lines = checked('chronicle', 'list', m.up.file, '--json').splitlines()
    return [entry for entry in map(json.loads, lines) if 'active_grants' in (entry['value'] or ())]


def unpaid(m):
    """its card names the rail, and a grant without a payment closes without use"""
    m.chain = m.enter_context(fresh_chain())
    m.rail = Rail(m.chain, m.folder)
    m.buyer, m.seller = m.rail.party('buyer'), m.rail.party('seller')
    served = organism(m.folder, 'served', 'reputation', 'rule = "served"\nenrol = "curated"\nwindow = "1s"\nleast = 1')
    with open(example(m.folder, 'compute'), 'a', encoding='utf-8') as file:
        file.write('[chronicle]\ninstance = "default"\nacl = []\n'
                   f'[[organism]]\nrole = "served"\nstable_id = "{ask("organism", served)["stable_id"]}"\nconfig = "{served}"\n')
    m.open(m.metal(), join=file.name, up=('--with', served), card_every='1s', rail=m.seller.file, reputation='served',
           heartbeat_every='1s')
    until(lambda: ask('enrol', m.up.file, 'served', f'{m.up.dir}/compute.deployment', '--as', 'market', '--key', m.up.key),
          'the enrolment')
    until(lambda: m.state().get('revenue_microusd') == 0, 'the revenue')
    assert 'score_bps' not in m.state()['stalls'][0]
    rental = m.rent()
    assert m.cards()['home']['schemes'][-1] == f'rail.evm.v1 {m.chain.chain_id} {m.rail.contract} {m.seller.address}'
    assert not any(rental.closed('wants a payment').values())


def waits_for_the_award(m):
    """a letter starts nothing before the award, and a bridge that is killed after the start still claims"""
    settlement = m.rail.pay(m.buyer, '0.50')
    rental = Rental(m, m.workload(m.busybox), '20m', '--settlement', settlement)
    shell = rental.start('echo in')
    until(lambda: m.state()['receipt_readers'] == 1, 'the requester to wait for its receipt')
    checked('get', m.up.file, '-c', 'bridge', '--stream', 'letters', '--oldest', '--count', '1')
    assert 'it runs' not in rental.log() and m.state()['grants']['waiting'] == 1
    ask('compute', 'award', m.up.file, rental.grant, '--rail', m.buyer.file)
    assert shell.communicate()[0].split()[-1] == 'in'
    m.restart()
    rental.end()
    m.revenue = due(ask('compute', 'show', m.up.file, rental.grant))
    until(lambda: m.state().get('revenue_microusd') == m.revenue, 'the claim')
    assert 0 < m.revenue == m.rail.earned(m.seller) == 500000 - m.rail.payment(settlement).held


def page(m):
    """the page has the stall's score and the readers of its receipts, and names nobody"""
    operator = m.cards()['home']['operator']
    with Agent() as agent:
        reputation = Reputation(agent.bind_file(m.up.file, 'served'), PATIENCE)

        def scored():
            if not (card := reputation.of(operator)):
                m.rent(duration='1s')
            return m.state()['stalls'][0].get('score_bps') == card['score_bps']
        until(scored, 'the score')
        bond = agent.bind_file(m.up.file, 'bridge')
        with bond.open('letters'), bond.open('receipts'):
            until(lambda: m.state()['receipt_readers'] == 1, 'one reader')
    until(lambda: m.state()['receipt_readers'] == 0, 'no reader')
    assert not re.search(r'[0-9a-fA-F]{16}', json.dumps(m.state()))


def beats(m):
    """heartbeats appear in the Chronicle; while that is down the bridge sells on, and afterwards they go on"""
    card, last = m.cards()['home'], until(lambda: heartbeats(m), 'a heartbeat')[-1]
    assert last['author'] == card['operator'] and last['value']['provider'] == card['provider_id'], last
    assert {1, 0} <= {entry['value']['active_grants'] for entry in heartbeats(m)}
    members = [name for name in m.up.members if 'chronicle' in name]
    assert members, m.up.members
    for name in members:
        m.up.signal(name, signal.SIGSTOP)
    rental = paid(m, '20m')
    rental.end()
    until(lambda: m.state()['revenue_microusd'] > m.revenue, 'the claim')
    until(lambda: 'a heartbeat is left out' in m.log(), 'a heartbeat to fail')
    for name in members:
        m.up.signal(name, signal.SIGCONT)
    ended = ask('compute', 'show', m.up.file, rental.grant)['logged_to']
    until(lambda: heartbeats(m)[-1]['value']['window']['end'] > ended, 'a later heartbeat')


def retires(m):
    """a bridge that retires claims what it is still owed, also after its marker"""
    rental = paid(m, '20m').enter()
    m.chain.rpc('anvil_setBalance', m.seller.address, '0x0')  # so the claim has to wait
    rental.end()
    checked('bridge', 'retire', m.node, '--to', m.home / 'bridge.toml')
    m.chain.rpc('anvil_setBalance', m.seller.address, hex(10**18))
    until(lambda: m.state()['state'] == 'retired', 'the bridge to stop')
    assert m.rail.payment(m.rail.last(m.buyer)).claimed


main(unpaid, waits_for_the_award, page, beats, retires)
