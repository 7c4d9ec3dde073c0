#!/usr/bin/env python3
"""`make demo-market`: a searcher earns behind a wallet's order, and rents a machine with that money."""
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / 'harness'))
from bridge_bed import isolate
from demo_bed import perform, tell
from live_bed import PROGRAM
from market_bed import Market
from renting import Renting
from story import Story


def demo():
    no_machines = isolate(PROGRAM)
    with Market() as market:
        tell('A fresh chain with two Uniswap V2 pools, a lattice that builds its blocks, and a searcher.')
        bot = market.open(verbose=True).new('alpha')
        Story(market, bot, tell).play()
        if no_machines:
            tell(f'The second half, in which it rents a machine, cannot run here: {no_machines}.')
        else:
            tell('A bridge sells a machine through Compute, and an oracle tells what a coin is worth.')
            Renting(market, tell).play(bot)


perform(demo)
