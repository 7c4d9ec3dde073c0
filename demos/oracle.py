#!/usr/bin/env python3
"""`make demo-oracle`: four owners, three venues, a pool, a Hermes client and a contract.

Everything runs on loopback, and each step is checked.
"""
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
from demo_bed import perform
from exchange_replay import Exchange
from four_hosts_bed import draft, four_hosts
from frame import PATIENCE, PROGRAM, facts, until
from oracle_bed import PAIR, Following, hermes_client, pair, tick_where
from pools_bed import Pools, latest_round

FILE = 'prices.toml'


def say(text):
    print(text.removesuffix('\n'), flush=True)


def show_tick(file, counted):
    """Waits for a tick of these sources, whose price must have held."""
    tick = tick_where(file, counted)
    command = ['oracle', 'explain', file, PAIR, '--seq', str(tick['seq'])]
    say('$ coalition ' + ' '.join(command))
    say(subprocess.check_output([PROGRAM, *command], text=True, timeout=PATIENCE))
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


def start(hosts, sources, chain_file):
    hosts.settings['prices.settings.toml'] = f'chain = "{chain_file}"\n'
    content = {'cadence': '1s', 'pairs': [pair(sources, fresh_sources=3)], 'evm': {'deviation_bps': 50, 'heartbeat': '5s'}}
    say(f'$ coalition compose organism prices prices.draft --key operator.key --public --hosts *.host -o {FILE}')
    say(hosts.compose('organism', 'prices', draft('prices', 'price-oracle', **content), '-o', FILE))
    hosts.run_all(FILE)


def show_replacement(hosts):
    hosts.lose('west')
    say('$ coalition host join site --at HOST --name fifth --replaces west --dir fifth\n$ coalition host agree NODE HASH    # the other three owners')
    say(hosts.replace('west', 'fifth'))


def demo():
    say('1. Four owners each run a host. Each reads three simulated venues, and a Uniswap V3 pool through a light client.')
    with four_hosts() as hosts, Exchange() as venues, Pools(str(Path.cwd())) as pools:
        pools.keep_mining()
        venues.prices.update(binance=2000.25, coinbase=1999.75, kraken=2000.5)
        start(hosts, [venues.source('binance', weight=2), venues.source('coinbase'), venues.source('kraken'),
                      pools.source('uniswap-v3', window_s=60)], pools.chain_file)
        show_tick(FILE, [0, 1, 2, 3])
        say("\n2. West's machine is lost, and a new host replaces it.")
        show_replacement(hosts)
        say('\n3. The second venue quotes ten times the price.')
        venues.prices['coinbase'] *= 10
        show_tick(FILE, [0, 2, 3])
        say('\n4. The third venue goes down.')
        del venues.prices['kraken']
        tick = show_tick(FILE, [0, 3])
        say("\n5. Pyth's Hermes client asks `coalition oracle serve`.")
        show_hermes(FILE, tick)
        say('\n6. `coalition oracle contract` deploys an aggregator for the present hosts, and `oracle relay` submits a signed report.')
        show_contract(str(Path.cwd()), FILE, pools.chain, tick)


perform(demo)
