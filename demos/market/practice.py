#!/usr/bin/env python3
"""`make practice-market`: a chain with two pools, a lattice, and a wallet whose orders leave a trade behind.

  practice.py PROGRAM
"""
import contextlib

from market_bed import LEVEL, Market
from tap import until


def invite(market):
    account, _ = market.chain.account(market.folder, 'my')
    first, second = market.pools['plain']
    print(f'''The market runs until Ctrl-C. Make a bot for it in another terminal:

  coalition searcher new {market.lattice} -o bot \\
    --rpc {market.chain.url} --account {account} \\
    --wrapped {market.coin} \\
    --pool {first} --pool {second}
''', flush=True)


def trade(market):
    slot = market.sell()['slot']
    print(f'slot {slot}: a wallet sells 10 coins into the first pool', flush=True)
    until(lambda: market.slot() > slot + 1, "the order's block")
    market.stock(LEVEL)


with contextlib.suppress(KeyboardInterrupt), Market() as practice:
    invite(practice.open())
    while True:
        trade(practice)
