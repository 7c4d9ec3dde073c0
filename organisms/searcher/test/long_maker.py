#!/usr/bin/env python3
"""The market maker with a real oracle, and the gateway for stock searchers.

  long_maker.py PROGRAM
"""
import contextlib
import http.client
import json

from evm_bed import ETHER, RpcError
from live_bed import ask
from market_bed import SlotLost, main, retried
from tap import PATIENCE, free_port, until

INVENTORY = 100 * ETHER, 400_000 * 10**6
QUOTE_SLOTS = 3


def newest_ask(m, bot):
    """Its next quote that sells coins."""
    return next(q for q in bot.items('quotes', 2) if '0x' + q['gives'] == m.coin)


def filling(m, quote, amount, wallet=1):
    return {'from': m.chain.senders[wallet], 'to': m.desk.contract, 'gas': hex(300_000), 'value': '0x0',
            'data': ask('searcher', 'fill', json.dumps(quote), '--amount', str(amount))['data']}


def refusal(m, call, block='latest'):
    try:
        return m.chain.rpc('eth_call', call, block)
    except RpcError as e:
        return str(e).rpartition(': ')[2]


def fill(m, *calls):
    """Returns the block."""
    receipts = [m.receipt(sent) for sent in [m.chain.rpc('eth_sendTransaction', call) for call in calls]]
    if any(r['status'] != '0x1' for r in receipts):
        raise SlotLost('the quote was over')
    return receipts[-1]['blockNumber']


def restock(m):
    sent = [m.submit(token, 'set(address,uint256)', m.desk.contract, units) for token, units in zip((m.coin, m.tokens['plain']), INVENTORY)]
    m.receipt(sent[-1])
    m.desk.counts('bid', 3)  # until no older quote takes up room


def fills(m):
    """10: a taker fills a quote in two parts to the last unit; a second taker gets `filled`; a shadow counts the fills too"""
    token = m.tokens['plain']
    m.desk = bot = m.new('desk', '--maker', token, '--pair', 'ETH/USDC', '--oracle', m.oracle(4000))
    for wallet in 1, 2:
        m.submit(token, 'set(address,uint256)', m.chain.senders[wallet], 10**15)
        m.submit(token, 'approve(address,uint256)', bot.contract, 10**15, wallet=wallet)
    shadow = bot.candidate(half_bps=5).start()
    bot.start()

    def attempt():
        restock(m)
        quote = newest_ask(m, bot)
        assert (int(quote['most']), int(quote['price'])) == (10 * ETHER, 40_040 * 10**6), quote
        return quote, fill(m, filling(m, quote, 3 * ETHER + 1), filling(m, quote, 7 * ETHER - 1))
    quote, block = retried(attempt)
    assert [refusal(m, filling(m, quote, 1, wallet), block) for wallet in (1, 2)] == ['filled'] * 2
    assert refusal(m, filling(m, {**quote, 'price': '1'}, 1), block) == 'signature'
    assert (m.held(bot.contract), m.held(bot.contract, token)) == (90 * ETHER, 440_040 * 10**6 + 1)
    until(lambda: sorted(int(f['gave']) for f in bot.entries('fills') if f['nonce'] == quote['nonce']) ==
          [3 * ETHER + 1, 7 * ETHER - 1], 'both fills')
    own, other = (int(b.says(r'(Landed|Shadow), final, gain (\d+)')[2]) for b in (bot, shadow))
    assert round(own / other, 3) == 2 and int(bot.show()['budget']['operating']) > 0, (own, other)
    assert shadow.show()['quote']['seq'] == 0 and newest_ask(m, bot)['nonce'] > quote['nonce']


def price_moves(m):
    """when the price moves by 2 %, it quotes anew, and all its older quotes together lose a tenth of that"""
    bot = m.desk.start()

    def attempt():
        m.set_price(4000)
        restock(m)
        older, old = newest_ask(m, bot), newest_ask(m, bot)
        m.set_price(4080)
        if int(newest_ask(m, bot)['price']) != 40_840_800_000:
            raise SlotLost('the oracle was slow')
        block = fill(m, filling(m, old, 10 * ETHER))
        assert refusal(m, filling(m, older, 1), block) in ('filled', 'over') and older['nonce'] == old['nonce']
    retried(attempt)
    loss = int(bot.says(r'Landed, final, gain -(\d+)')[1])
    assert 0.9 < loss / (INVENTORY[0] * 0.1 * 0.02) <= 1, loss
    bot.says('loss: limit reached')


def quote_then_lose_price(m, bot):
    m.set_price(4000)
    bot.start().counts('bid')
    bot.skip()
    m.price.unlink()
    bot.says('is stale')


def cancelled_quote(m, bot):
    """Waits until the bot reports a cancellation, checks the report, and returns the last quote."""
    block = hex(int(bot.says(r'cancelled its quotes in block (\d+)')[1]))
    quote = bot.show()['quote']
    least = int(m.chain.rpc('eth_call', {'to': bot.contract, 'data': m.chain.calldata('least()')}, block), 16)
    assert least > quote['nonce'], (least, quote, bot.said())
    assert refusal(m, filling(m, quote, 1), block) == 'over'
    return quote


def stopped_while_cancelling(m):
    """after a restart, it does not report an earlier cancellation as that of its new quotes"""
    bot = m.desk.sibling()

    def is_pending():
        mined, sent = (m.chain.rpc('eth_getTransactionCount', bot.address, block) for block in ('latest', 'pending'))
        return mined != sent

    def stop_in_time():
        quote_then_lose_price(m, bot)
        until(lambda: is_pending() or 'cancelled its quotes' in bot.said()[bot.read:], 'the cancellation')
        bot.stop()
        if not is_pending():
            raise SlotLost('the cancellation was mined before the bot stopped')
    retried(stop_in_time)
    # A bot that still had valid quotes would collect the old receipt as soon as it starts.
    expired = m.slot() + QUOTE_SLOTS
    until(lambda: not is_pending() and m.slot() > expired, 'its quotes to expire')
    quote_then_lose_price(m, bot)
    cancelled_quote(m, bot)


def stale_oracle(m):
    """without a fresh price it cancels its quotes and makes none; then it goes on"""
    bot = m.desk.sibling()
    quote_then_lose_price(m, bot)
    quote = cancelled_quote(m, bot)
    bot.counts('no_view')
    assert bot.show()['quote'] == quote
    m.set_price(4000)
    assert refusal(m, filling(m, newest_ask(m, bot), 1)) == '0x'


def wrong_decimals(m):
    """with other decimals than the token's it makes no quote"""
    bot = m.desk.sibling(decimals=18).start()
    bot.says('decimals: the token has 6, not 18')
    bot.counts('no_view', 2)
    assert bot.show()['quote']['seq'] == 0


class Client:
    """It signs as Flashbots' clients do: the body's hash in hex, as a personal message."""

    def __init__(self, m):
        self.m, self.address = m, f'127.0.0.1:{free_port()}'
        self.bot = m.new('gate').set(signers=[m.chain.senders[2]], ahead=2).start('--listen', self.address, verb='gateway')

    def post(self, method, signer=2, claimed=2, **params):
        chain, body = self.m.chain, json.dumps({'jsonrpc': '2.0', 'id': 7, 'method': method, 'params': [params]})
        digest = chain.rpc('web3_sha3', '0x' + body.encode().hex())
        signature = chain.rpc('personal_sign', '0x' + digest.encode().hex(), chain.senders[signer])
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=PATIENCE)) as link:
            link.request('POST', '/', body, {'X-Flashbots-Signature': f'{chain.senders[claimed]}:{signature}'})
            response = link.getresponse()
            answer = json.load(response)
        return response.status if response.status != 200 else answer['error']['code'] if 'error' in answer else answer['result']

    def payment(self, wei):
        return self.m.trial.sign(2, to=self.m.settlement, value=hex(wei), gas=hex(40_000), maxPriorityFeePerGas='0x0')

    def next_block(self):
        return hex(int(self.m.block()['number'], 16) + 1)

    def send(self, wei, **more):
        return self.post('eth_sendBundle', **{'txs': [self.payment(wei)], 'blockNumber': self.next_block(), **more})

    def share(self, *body):
        return self.post('mev_sendBundle', version='v0.1', inclusion={'block': self.next_block()}, body=body)


def gateway(m):
    """the gateway bids with the best bundle, also for a later block; it simulates, replaces and withdraws, and refuses what a lattice cannot do"""
    c = Client(m)
    assert [c.send(1, signer=1), c.send(1, signer=1, claimed=1), c.post('eth_call')] == [403, 403, -32601]
    assert {c.send(1, blockNumber='0x1'), c.send(1, revertingTxHashes=['0x' + '11' * 32]), c.send(1, txs=['0x12']),
            c.send(1, txs=[]), c.share({'tx': c.payment(1), 'canRevert': True})} == {-32602}

    for member, value in (('droppingTxHashes', ['0x' + '11' * 32]), ('refundPercent', 50), ('refundPercent', '0x32'),
                          ('refundRecipient', m.settlement), ('refundTxHashes', ['0x' + '11' * 32]), ('blockNumber', hex(10**6))):
        assert c.send(1, **{member: value}) == -32602, member

    def simulates():
        m.reach(0.1, 0.2)
        paid = c.payment(321)
        answer = c.post('eth_callBundle', txs=[paid], blockNumber=c.next_block(), stateBlockNumber='latest')
        assert answer['coinbaseDiff'] == '321' and answer['results'][0]['txHash'] == m.chain.rpc('web3_sha3', paid), answer
        assert answer['totalGasUsed'] == answer['results'][0]['gasUsed'] >= 21000 and 'error' not in answer['results'][0]
        stranger = m.trial.sign(2, to=c.bot.contract, value='0x0', gas=hex(100_000),
                                data=m.chain.calldata('take(address,uint256)', m.coin, 1))
        assert c.post('eth_callBundle', txs=[stranger])['results'][0]['revert'] == 'owner'
        assert {c.post('eth_callBundle', txs=[paid], stateBlockNumber='0x1'), c.post('eth_callBundle', txs=[paid], timestamp=5),
                c.post('eth_callBundle', txs=[m.trial.sign(2, nonce='0x63')])} == {-32602}

    def best_lands():
        slot = m.reach(0.1, 0.2)
        c.send(950, replacementUuid='c', replacementNonce=2, refundPercent=0, droppingTxHashes=[])
        assert c.send(960, replacementUuid='c', replacementNonce=1) == -32602
        assert c.send(1, txs=[], replacementUuid='c') is None
        for wei, more in (900, {'replacementUuid': 'a'}), (100, {'replacementUuid': 'a'}), (800, {'maxTimestamp': 1}):
            c.send(wei, **more)
        answer, expected = c.send(500), m.chain.rpc('web3_sha3', m.chain.rpc('web3_sha3', c.payment(500)))
        c.bot.expect(slot, 'Landed')
        assert answer == {'bundleHash': expected} and c.bot.outcome(slot)['price'] == '500'

    def follows_order():
        order = m.sell()
        c.share({'hash': '0x' + '11' * 32}, {'tx': c.payment(700)})
        c.share({'hash': order['hash']}, {'tx': c.payment(600), 'canRevert': False})
        c.bot.expect(order['slot'], 'Landed')
        winner = m.trial.commit('offer', 'outcomes', order['slot'])['winner']
        assert winner['offered'] == '600' and winner['bundle']['depends_on'] == [order['hash'][2:]]
        assert c.bot.views(order['slot'])[-1]['reports'] == [], 'reports pile up in its views'

    def cancels():
        slot = m.reach(0.1, 0.2)
        c.send(400, replacementUuid='b')
        m.reach(0.4, 1)
        assert c.post('eth_cancelBundle', replacementUuid='b') is None
        if m.trial.commit('offer', 'bids', slot)['bids'] or f'slot {slot}: withdrew' not in c.bot.said():
            raise SlotLost('the bid or its withdrawal came too late')

    def waits_for_its_block():
        slot = m.reach(0.1, 0.2)
        number = int(c.next_block(), 16)
        assert c.send(1, blockNumber=hex(number + 3)) == -32602 and 'bundleHash' in c.send(300, blockNumber=hex(number + 2))
        c.bot.expect(slot + 2, 'Landed')
        assert f'slot {slot + 1}: bid' not in c.bot.said() and c.bot.outcome(slot + 2)['price'] == '300'
    for attempt in simulates, best_lands, follows_order, cancels, waits_for_its_block:
        retried(attempt)


main([fills, price_moves, stopped_while_cancelling, stale_oracle, wrong_decimals, gateway])
