#!/usr/bin/env python3
"""`make demo-oracle`: three members, three venues, a pool, a Hermes client and a contract.

Everything runs on loopback, and each step is checked.
"""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
from demo_bed import perform
from exchange_replay import Exchange
from frame import PATIENCE, PROGRAM, facts, until, write
from oracle_bed import PAIR, Following, hermes_client, oracle_file, pair, tick_where
from pools_bed import Pools, latest_round
from service_bed import Running


def say(text):
    print(text.removesuffix('\n'), flush=True)


def show_tick(file, counted):
    """Waits for a tick of these sources, whose price must have held."""
    tick = tick_where(file, counted)
    command = ['oracle', 'explain', os.path.basename(file), PAIR, '--seq', str(tick['seq'])]
    say('$ coalition ' + ' '.join(command))
    say(subprocess.check_output([PROGRAM, *command], cwd=os.path.dirname(file), text=True, timeout=PATIENCE))
    assert abs(float(tick['price']) - 2000) < 1 and not tick['stale'], tick
    return tick


def show_hermes(file, tick):
    with Following('oracle', 'serve', file, '--listen', '127.0.0.1:0', '--json') as server:
        price = hermes_client(server.wait()['url'])['latest']['parsed'][0]['price']
    say(f'getLatestPriceUpdates(): {price}')
    assert price['price'] == tick['price'].replace('.', '')


def show_contract(folder, file, chain, tick):
    options = file, PAIR, '--rpc', chain.url, '--account', str(chain.account(folder, 'relay')[0])
    contract = facts('oracle', 'contract', *options, '--timeout', PATIENCE)['contract']
    with Following('oracle', 'relay', *options, '--contract', contract, '--json'):
        report = until(lambda: (r := latest_round(chain, contract)) and r['roundId'] >= tick['seq'] and r, 'a report')
    say(f'latestRoundData() of {contract}: {report}')
    assert str(report['answer']) == tick['price'].replace('.', '')


def demo():
    say('1. Three members read three simulated venues, and a Uniswap V3 pool through a light client.')
    with tempfile.TemporaryDirectory(prefix='coalition-oracle-') as folder, Exchange() as venues, Pools(folder) as pools:
        pools.keep_mining()
        venues.prices.update(binance=2000.25, coinbase=1999.75, kraken=2000.5)
        sources = [venues.source('binance', weight=2), venues.source('coinbase'), venues.source('kraken'),
                   pools.source('uniswap-v3', window_s=60)]
        write(folder, 'prices.settings.toml', f'chain = "{pools.chain_file}"')
        file = oracle_file(folder, pair(sources, fresh_sources=3), cadence='1s',
                           evm={'deviation_bps': 50, 'heartbeat': '5s'})
        with Running(folder, file) as up:
            file = up.organism('prices')
            show_tick(file, [0, 1, 2, 3])
            say('\n2. The second venue quotes ten times the price.')
            venues.prices['coinbase'] *= 10
            show_tick(file, [0, 2, 3])
            say('\n3. The third venue goes down.')
            del venues.prices['kraken']
            tick = show_tick(file, [0, 3])
            say("\n4. Pyth's Hermes client asks `coalition oracle serve`.")
            show_hermes(file, tick)
            say('\n5. `coalition oracle contract` deploys an aggregator, and `oracle relay` submits a signed report.')
            show_contract(folder, file, pools.chain, tick)


perform(demo)
