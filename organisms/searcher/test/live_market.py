#!/usr/bin/env python3
"""The searcher's acceptance on anvil, steps 1 to 7. Step 8 is in long_faults.py, 9 in live_policies.py, 10 in long_maker.py.

  live_market.py PROGRAM
"""
import json

from evm_bed import RpcError
from live_bed import ask, checked
from market_bed import LEVEL, RUN, main, pay_at, retried
from story import Story
from tap import note


def trades(m):
    """1 to 6: it trades behind an order, pays, keeps its books, and the wallet is refunded"""
    m.alpha = bot = m.new('alpha')
    story = Story(m, bot, lambda text: note(' '.join(text.split())))
    story.play()
    assert 'coalition_searcher_outcomes_total{component="alpha.searcher",result="landed"}' in bot.get('/metrics')
    observed = [o['view'] for o in bot.history('observations') if o['slot'] == story.slot]
    again = [json.loads(line) for line in checked('searcher', 'backtest', str(bot.dir / 'data'), '--json').splitlines()]
    assert [a['answer']['pay'] for a in again if a['view'] == observed[-1]] == [str(story.pay)], 'a kept view decides alike'
    assert ask('searcher', 'show', str(bot.dir))['landed'] > 0


def outbid(m):
    """7: a bot with the share 0.95 wins, and the first has lost nothing"""
    first, second = m.alpha.start(), m.new('beta', '--share', '0.95').start()

    def attempt():
        second.counts('no_trade')
        m.stock(LEVEL)
        wealth = m.held(first.contract), m.chain.balance(first.address)
        slot = m.sell()['slot']
        second.expect(slot, 'Landed')
        first.expect(slot, 'Outbid')
        assert int(first.outcome(slot)['price']) == pay_at(int(first.views(slot)[-1]['base_fee']), 95)
        assert wealth == (m.held(first.contract), m.chain.balance(first.address))
    retried(attempt)


def owned(m):
    """strangers cannot call the contract; its owner withdraws; the log replays"""
    bot = m.alpha
    for rule, *call in (('owner', RUN, *[0] * 9), ('owner', 'take(address,uint256)', m.coin, 1),
                        ('lender', 'uniswapV2Call(address,uint256,uint256,bytes)', 0, 0, 0, 128, 0)):
        try:
            assert False, m.chain.call(bot.contract, *call)
        except RpcError as e:
            assert rule in str(e), e
    assert 0 < m.held(bot.contract) == int(ask('searcher', 'withdraw', bot.node)['amount']) == m.held(bot.address)
    assert ask('replay', str(bot.dir), '--snapshots')['ok']


main([trades, outbid, owned], preset=True)
