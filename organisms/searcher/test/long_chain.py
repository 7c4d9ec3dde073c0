#!/usr/bin/env python3
"""What goes wrong around a bot: tokens, pools, its account, the chain and the lattice.

  long_chain.py PROGRAM
"""
import contextlib
import signal
from concurrent.futures import ThreadPoolExecutor

from evm_bed import ETHER
from market_bed import GWEI, LEVEL, SlotLost, fresh_address, main, pay_at, retried
from relay_node import RelayNode
from tap import until

ORDERS = 60


def on(m, kind, fees=(30, 30)):
    return m.alpha.sibling(pools=[{'address': pool, 'fee_bps': fee} for pool, fee in zip(m.pools[kind], fees)]).start()


def no_trade(m):
    """pools that are closer than the fees, and empty ones, give no trade; what is no pool is set aside"""
    m.alpha = bot = m.new('alpha')
    m.stock((1002 * ETHER, 3_992_015_968_064))
    m.stock((0, 0), 'silent')
    bot.set(pools=[{'address': a} for a in (*m.pools['plain'], m.coin, *m.pools['silent'])]).start().counts('no_trade')
    assert bot.status()['pools_aside'] == 1 and bot.status()['simulation'] == bot.show()['intent']['slot'] == 0


def odd_tokens(m):
    """a token that takes a fee is set aside; one whose transfer answers nothing works, without any order"""
    m.stock(kind='taxed')
    bot = on(m, 'taxed')
    bot.says('simulation: token')
    bot.counts('no_trade')
    assert bot.status()['pools_aside'] == 2
    m.stock(kind='silent')
    bot = on(m, 'silent')
    assert bot.views(bot.lands())[-1]['orders'] == []


def odd_pools(m):
    """a pool with another fee than the file's, or one that lies about its reserves, is set aside alone"""
    dear, cheap = m.pools['plain']
    m.stock()
    for fees, culprit in ((25, 30), dear), ((30, 25), cheap), ((30, 30), dear):
        if fees == (30, 30):
            m.receipt(m.submit(m.coin, 'set(address,uint256)', dear, LEVEL[0]))
        bot = on(m, 'plain', fees)
        assert bot.says(r'(0x\w+) is set aside for an hour \(pool: fee\?')[1].lower() == culprit
        assert bot.status()['pools_aside'] == 1 and bot.show()['intent']['slot'] == 0
        bot.stop()
    m.stock(LEVEL)


def node_behind(m):
    """a node that is behind gives no view"""
    with RelayNode(m.chain, {'latest': hex(int(m.block()['number'], 16) - 1)}) as node:
        bot = m.alpha.sibling(rpc_url=node.url).start()
        assert int(bot.says(r'rpc: head is (\d+) s old')[1]) % m.slot_s == 0 and bot.show()['slots'] == 0
        bot.stop()


def by_hand(m, bot, **fields):
    m.chain.rpc('anvil_impersonateAccount', bot.address)
    return m.chain.rpc('eth_sendTransaction', {'from': bot.address, 'to': bot.address, **fields})


def account(m):
    """too little for gas makes no bid; a transaction by hand gives a warning, and the bid takes the parent's nonce"""
    bot = m.alpha.sibling()
    m.chain.rpc('anvil_setBalance', bot.address, hex(ETHER // 1000))
    m.chain.rpc('anvil_setNextBlockBaseFeePerGas', hex(30 * GWEI))
    m.stock()
    try:
        bot.start().says(r'account: 1000000000000000 wei, \d+ needed')
    finally:
        m.chain.rpc('anvil_setBalance', bot.address, hex(ETHER))
    bot.lands()

    def attempt():
        m.stock()
        slot, sent = m.slot(), by_hand(m, bot)
        bot.expect(slot, 'Landed')
        assert 'account: it is in use elsewhere' in bot.said() and not m.chain.rpc('eth_getTransactionReceipt', sent)
    retried(attempt)


def standing_bid(m, bot):
    bot.counts('no_trade')
    bot.skip()
    m.stock()
    return bot.bids()


def mine_early(m):
    """Another block before the slot's."""
    m.chain.rpc('evm_mine', int(m.block()['timestamp'], 16))


def new_parent(m):
    """on a new parent it bids again, at the higher base fee; without a trade it withdraws"""
    bot = m.alpha.sibling().start()

    def bids_again():
        slot = standing_bid(m, bot)
        m.chain.rpc('anvil_setNextBlockBaseFeePerGas', hex(int(bot.views(slot)[0]['base_fee']) * 9 // 7 + 8))
        mine_early(m)
        bot.expect(slot, 'Landed')
        old, new = (int(view['base_fee']) for view in bot.views(slot))
        assert new > old and bot.show()['intent']['version'] == 2 and int(bot.outcome(slot)['price']) == pay_at(new)

    def withdraws():
        slot = standing_bid(m, bot)
        m.submit_stock('plain', LEVEL)
        mine_early(m)
        if m.trial.commit('offer', 'bids', slot)['bids']:
            raise SlotLost('the withdrawal came too late')
        bot.says(f'slot {slot}: withdrew')
    retried(bids_again)
    retried(withdraws)


@contextlib.contextmanager
def paused(process):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def left_out(m):
    """a bundle is left out, at no cost, when its order is, and when the base fee has risen"""
    bot = m.alpha.sibling().start()

    def spoil_order():
        m.submit(m.coin, 'decimals()', wallet=1)

    def raise_fee():
        m.chain.rpc('anvil_setNextBlockBaseFeePerGas', hex(2 * int(m.block()['baseFeePerGas'], 16)))

    def attempt(spoil):
        bot.counts('no_trade')
        m.stock(LEVEL)
        bot.skip()
        funds = m.chain.balance(bot.address)
        m.sell()
        slot = bot.bids()
        with paused(bot.process):  # or it would bid again
            spoil()
            mine_early(m)
            m.trial.commit('offer', 'bids', slot)
        bot.expect(slot, 'LeftOut')
        assert m.chain.balance(bot.address) == funds and bot.outcome(slot)['gain'] == '0'
        assert m.trial.page('atelier', slot)['commits']['candidates']['bid'] is None
    for spoil in spoil_order, raise_fee:
        retried(lambda s=spoil: attempt(s))


def other_block(m):
    """if the proposer takes another block the bid has Failed, and the next takes its nonce; a reorganisation takes a gain back"""
    bot = m.alpha.sibling().start()

    def attempt():
        slot = standing_bid(m, bot)
        nonce = m.chain.rpc('eth_getTransactionCount', bot.address, 'latest')
        m.trial.stop_proposer()
        until(lambda: m.slot() > slot, 'the end of the slot')
        m.chain.rpc('evm_mine', int(m.genesis_s) + slot * m.slot_s)
        m.trial.start_proposer()
        m.trial.commit('atelier', 'candidates', slot)
        bot.expect(slot, 'Failed')
        return nonce
    nonce, slot = retried(attempt), bot.lands()
    number = m.trial.commit('atelier', 'candidates', slot)['number']
    assert m.block(number)['transactions'][-1]['nonce'] == nonce
    bot.says(f'slot {slot}: Landed, final')
    budget, gain = int(bot.show()['budget']['operating']), int(bot.outcome(slot)['gain'])
    m.reach(0.1, 0.5)
    m.chain.rpc('anvil_reorg', int(m.block()['number'], 16) - number + 1, [])
    bot.says(f'slot {slot}: Reorged')
    assert int(bot.show()['budget']['operating']) == budget - gain + gain * 3 // 100


def many_orders(m):
    """60 orders on one pool give one view, behind all of them"""
    bot = m.alpha.sibling().start()

    def attempt():
        bot.counts('no_trade')
        m.stock(LEVEL)
        sales = [m.sale(ETHER, wallet) for wallet in range(ORDERS)]
        m.reach(0.05, 0.15)
        with ThreadPoolExecutor(ORDERS) as threads:
            slot, *others = {sent['slot'] for sent in threads.map(lambda tx: m.trial.ask('send', m.lattice, tx), sales)}
        if others:
            raise SlotLost('the orders came in several slots')
        bot.expect(slot, 'Landed')
        view = bot.views(slot)[-1]
        assert [pools for _, pools in view['orders']] == [[0]] * ORDERS and int(view['pools'][0][2]) == LEVEL[0] + ORDERS * ETHER
    retried(attempt)


def many_pools(m):
    """a view has 1,000 pools"""
    m.stock(LEVEL)
    pool, copies = m.pools['plain'][1], [fresh_address() for _ in range(998)]
    # Each passes its call on to a real pool, and returns three words.
    forwarder = f'0x365f5f3760605f365f73{pool[2:]}5afa60605ff3'
    for address in copies:
        m.chain.rpc('anvil_setCode', address, forwarder)
    m.stock((LEVEL[0] + 1, LEVEL[1]))
    bot = m.alpha.sibling(pools=[{'address': a} for a in (*m.pools['plain'], *copies)]).start()
    until(lambda: len(bot.views(m.slot() - 1)[0]['pools']) == 1000, 'all pools in a view', 30 * m.slot_s)


def no_pool(m):
    """without the slot's pool, it views the parent's state"""
    bot = m.alpha.sibling().start()
    bot.counts('no_trade')
    for member in m.up.members:
        m.up.signal(member, signal.SIGSTOP)
    try:
        bot.counts('no_trade', 2)
        assert bot.show()['observation']['pool'] is None
    finally:
        for member in m.up.members:
            m.up.signal(member, signal.SIGCONT)


main([no_trade, odd_tokens, odd_pools, node_behind, new_parent, left_out, account, other_block, many_orders, many_pools,
      no_pool], wallets=ORDERS, kinds={'taxed': (8, 100, False), 'silent': (18, 0, True)})
