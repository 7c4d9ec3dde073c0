#!/usr/bin/env python3
"""A searcher rents machines from a bridge, in a network of its own.

  long_machines.py PROGRAM
"""
from bridge_bed import isolate
from chain_bed import fresh_chain
from live_bed import PROGRAM
from market_bed import LEVEL, main
from rail_bed import Rail
from renting import Renting
from tap import skip_all, until


def pays(m):
    """without a budget it rents nothing and trades on; with one it pays, logs in, and is answered from there"""
    m.renting, m.alpha = Renting(m), m.new('alpha')
    poor = m.alpha.sibling(**m.renting.settings, min_machines=1).start()
    poor.says(r'budget: 0 wei, \d+ needed')
    assert not m.renting.entries('requests')
    m.stock()
    poor.lands()
    poor.stop()
    m.stock()
    m.alpha.start().says('Landed, final')
    m.renting.play(m.alpha)


def no_offer(m):
    """a request that nobody takes ends at its deadline, costs nothing, and is made anew"""
    bot, r = m.alpha, m.renting
    bot.set(workload=r.site.workload(r.image, region='nowhere'), rent_patience_ms=1000).start()
    budget = bot.show()['budget']['operating']
    for _ in range(2):
        bot.says('no provider could take the request')
    assert bot.show()['budget']['operating'] == budget


def tops_up(m):
    """after 8 slow decisions it rents a machine, whose answer counts first, and it renews the grant"""
    m.stock(LEVEL)
    bot = m.alpha.unruly('slow').set(**m.renting.settings, min_machines=0, max_machines=1, rent_patience_ms=30_000,
                                     rent_s=10 * m.slot_s, remote='coalition searcher decide').start()
    _, first = m.renting.granted(bot, 20)
    assert bot.status()['no_trade'] + bot.status()['late'] >= 7  # the eighth slot may not be over
    bot.unruly('hang')
    m.stock()
    read = bot.read
    bot.lands()
    bot.read = read
    _, second = m.renting.granted(bot)
    assert second != first


def machine_dies(m):
    """if the machine's policy dies in a decision, the node's own answer counts"""
    bot = m.alpha.unruly('well').set(**m.renting.settings, min_machines=1, rent_patience_ms=30_000, rent_s=3600,
                                     remote='read view; kill 1; kill -9 $$').start()
    bot.says('machine: it failed')
    m.stock()
    bot.lands()
    assert bot.status()['remote_answers'] == 0


def on_a_rail(m):
    """with a rail it rents only from a provider on that rail, pays it, and takes back the rest"""
    with fresh_chain() as chain:
        rail = Rail.with_token(chain, m.folder)
        payer, payee = rail.fund(rail.party('tenant'), 100_000), rail.party('landlord')
        bot = m.alpha.set(**m.renting.settings, min_machines=1, max_machines=1, rent_s=3600, rail=payer.file).start()
        bot.says('no provider on the rail')
        with rail.providing(payee, m.renting.up.file) as end_grant:
            _, grant = m.renting.granted(bot)
            paid = m.renting.entries('requests')[grant]['settlement']
            until(lambda: rail.payment(paid).grant == int(grant, 16), 'the award')
            bot.stop()
            end_grant(grant)
            earned = until(lambda: rail.earned(payee), 'the claim')
        bot.set(min_machines=0).start()
        until(lambda: rail.balance(payer) == 100_000 - earned, 'the refund')


CASES = [pays, no_offer, tops_up, machine_dies, on_a_rail]
if why := isolate(PROGRAM):
    skip_all(CASES, why)
main(CASES)
