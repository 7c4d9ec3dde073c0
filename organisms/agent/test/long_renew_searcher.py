#!/usr/bin/env python3
"""A searcher on the practice market tries two strategies in a provider's sandboxes, and hands its bot over.

  long_renew_searcher.py PROGRAM
"""
import asyncio
import contextlib
import re
import shutil
import threading
from pathlib import Path

from evm_bed import find_anvil
from market_bed import GROSS, LEVEL, Bot, Practice, retried
from move_bed import main
from tap import Missing, until
from trial_bed import TrialBed

from lab import HUB

POLICY = '''
import sys
from coalition import renewal, searcher
from coalition.aio import Successor, live

class Strategy(searcher.Policy):
    def decide(self, view):
        best = searcher.detect(view.pools)
        if best:
            t = best.t // {divisor}
            return searcher.Trade(best.buy, best.sell, t, best.buy.cost(t), best.sell.proceeds(t)).bid(share=0.5)

class Mine(renewal.Searcher):
    folder, strategy = sys.argv[2] + '/bot', Strategy

    def candidates(self):
        return [Successor(run=f'python3 /app/{{name}}.py coalition.json home') for name in ('worse', 'better')]

live(Mine, sys.argv[1], home=sys.argv[2])
'''


def expose(ports):
    """The practice market listens on loopback. This forwards its ports from the lab's hub, which providers reach."""
    async def copy(reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                writer.write(data)

    async def forward(reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            answers, requests = await asyncio.open_connection('127.0.0.1', writer.get_extra_info('sockname')[1])
            await asyncio.gather(copy(reader, requests), copy(answers, writer))
    loop = asyncio.new_event_loop()
    for port in ports:
        loop.run_until_complete(asyncio.start_server(forward, HUB, port))
    threading.Thread(target=loop.run_forever, daemon=True).start()


def trade(bed):
    """A wallet's order leaves a trade behind. Returns the bot's gain in that slot, as a part of the whole trade."""
    m = bed.market
    m.stock(LEVEL)
    slot = retried(m.sell)['slot']
    until(lambda: m.slot() > slot + 1, "the order's block")
    return sum(int(report['gain']) for report in bed.bot.entries('outcomes') if report['slot'] == slot) / GROSS


def trades(bed):
    """the agent runs its bot, whose strategy takes a third of each trade"""
    image = bed.add_image(worse=POLICY.format(divisor=9), better=POLICY.format(divisor=1))
    bed.open()
    bed.market = m = bed.enter_context(Practice()).open()
    expose([m.chain.port, *(m.trial.port + member for member in (1, 2, 3))])
    bed.make_tester('alpha', image, 'carry = ["bot", "!bot/data/views", "lattice", "my.account"]')
    shutil.copytree(m.trial.dir, 'alpha/lattice', ignore=shutil.ignore_patterns('seats'))
    for file in Path('alpha/lattice').glob('*.toml'):
        file.write_text(file.read_text().replace('@127.0.0.1:', f'@{HUB}:'))
    account, address = m.chain.account('alpha', 'my')
    bed.bot = Bot(m, ('searcher', 'new', 'alpha/lattice/lattice.toml', '--rpc', f'http://{HUB}:{m.chain.port}', '--account', account,
                      '--wrapped', m.coin, *(word for pool in m.pools['plain'] for word in ('--pool', pool)), '-o', 'alpha/bot'), address)
    member = re.search(r'"\w+@[^"]+"', Path('alpha/lattice/offer.toml').read_text())[0]
    Path(bed.bot.file).write_text(f'peers = [{member}]\n' + Path(bed.bot.file).read_text())
    bed.agent = bed.run_policy('alpha', POLICY.format(divisor=3))
    assert until(lambda: trade(bed), 'a trade', bed.patience) < 0.3
    bed.slots = {report['slot'] for report in bed.bot.entries('outcomes')}


def renews(bed):
    """it rejects the worse strategy and adopts the better, and `check trial` agrees"""
    bed.provide('cheap', 2, '0.02')  # what is left of the trade gives a new case in each slot
    assert [bed.report('alpha', number)['verdict'] for number in (1, 2)] == ['Reject', 'Adopt']
    assert bed.agent.wait(bed.patience) == 0 and not Path(bed.bot.node).exists()


def trades_there(bed):
    """the bot gains more from the sandbox, and a reader with its old file finds its books continued"""
    until(lambda: trade(bed) > 0.45, 'a better trade', bed.patience)
    assert bed.slots < {report['slot'] for report in bed.bot.entries('outcomes')}
    assert len(bed.running()) == 1


def lacks():
    try:
        find_anvil()
    except Missing as why:
        return str(why)


main(TrialBed(), [trades, renews, trades_there], lacks)
