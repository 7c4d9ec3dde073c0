#!/usr/bin/env python3
"""`coalition searcher practice`: a chain with two pools, a lattice, and a wallet whose orders leave a trade behind.

It needs the program and anvil on PATH, and nothing of a checkout.
"""
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / 'harness'))
from demo_bed import perform
from market_bed import LEVEL, Practice, SlotLost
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


def practise():
    with Practice() as market:
        invite(market.open())
        while True:
            try:
                trade(market)
            except SlotLost as why:
                print(f'an order missed its slot: {why}', flush=True)


perform(practise)
