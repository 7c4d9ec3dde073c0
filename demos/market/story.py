"""The first six steps of the searcher's acceptance, which the demonstration plays too."""
from evm_bed import ETHER, words
from live_bed import checked
from market_bed import GROSS, LEVEL, SlotLost, fresh_address, pay_at, payments, retried
from tap import until

BOUGHT = 39486321375
T, X, Y = 13814115280, 3475924788177358611, 3500100001109478204


def coins(wei):
    return f'{wei / ETHER:.9f} coins'


class Story:
    def __init__(self, market, bot, tell=lambda text: None):
        self.m, self.bot, self.tell = market, bot, tell

    def watch(self):
        self.bot.start().counts('no_trade', 3)
        assert len(self.bot.items('observations', 3, '--oldest')) == 3 and self.bot.show()['intent']['slot'] == 0
        self.tell('The pools are level: three slots have observations, and none has an intent.')

    def trade(self):
        m, bot, wallet = self.m, self.bot, self.m.chain.senders[1]
        m.stock(LEVEL)
        self.refund, tokens = fresh_address(), m.held(wallet, m.tokens['plain'])
        held, funds, earned = m.held(bot.contract), m.chain.balance(bot.address), m.chain.call(m.settlement, 'earned()')[0]
        self.tell('A wallet sells 10 coins into the first pool, sealed and anonymous.')
        order = m.sell('--refund', self.refund)
        self.slot = order['slot']
        try:
            bot.expect(self.slot, 'Landed')
        except SlotLost:
            bot.counts('no_trade')  # it takes the trade in a later slot
            raise
        block = m.block(m.trial.commit('atelier', 'candidates', self.slot)['number'])
        sale, trade = block['transactions']
        base_fee = int(block['baseFeePerGas'], 16)
        self.pay = pay_at(base_fee)
        assert sale['hash'] == order['hash'] and m.held(wallet, m.tokens['plain']) == tokens + BOUGHT
        assert trade['to'] == bot.contract and trade['input'].endswith(words(T, X, Y, self.pay, m.settlement)), trade
        assert [int(trade[key], 16) for key in ('gas', 'maxFeePerGas', 'maxPriorityFeePerGas')] == [400_000, base_fee, 0]
        receipt = m.receipt(sale['hash'])
        tip = int(receipt['gasUsed'], 16) * (int(receipt['effectiveGasPrice'], 16) - base_fee)
        assert m.chain.call(m.settlement, 'earned()')[0] == earned + tip + self.pay
        assert m.held(bot.contract) == held + GROSS - self.pay
        assert m.trial.commit('offer', 'outcomes', self.slot)['winner']['bundle']['depends_on'] == [order['hash'][2:]]
        self.gain = GROSS - self.pay - (funds - m.chain.balance(bot.address))
        self.tell(f'Block {int(block["number"], 16)} has the order, and the searcher\'s trade behind it. That made {coins(GROSS)}'
                  f' with {int(m.receipt(trade["hash"])["gasUsed"], 16)} gas, and paid {coins(self.pay)} for its place.')

    def check_books(self):
        m, bot = self.m, self.bot
        bot.says(f'slot {self.slot}: Landed, final')
        until(lambda: bot.outcome(self.slot)['final'], 'the final report')
        report, shown = bot.outcome(self.slot), bot.show()
        entry, = m.trial.commit('offer', 'bids', self.slot)['bids']
        assert [shown['intent'][key] for key in ('slot', 'bid', 'bundle')] == [self.slot, entry['bid'], entry['bundle']]
        assert [int(report[key]) for key in ('offered', 'price', 'gain')] == [self.pay, self.pay, self.gain], report
        gains = [int(r['gain']) for r in bot.entries('outcomes') if r['final']]
        experiment = sum(gain * 3 // 100 for gain in gains)
        assert [int(shown['budget'][key]) for key in ('operating', 'experiment')] == [sum(gains) - experiment, experiment]
        self.tell('Its public accounts say Landed, then final, and the gain goes to its budget.')
        m.trial.show('searcher', 'show', bot.file)
        self.tell(checked('searcher', 'show', bot.file))

    def settle(self):
        t = self.m.trial
        assert payments(t.commit('tally', 'refunds', self.slot))[self.refund] == self.pay * 9 // 10
        t.commit('tally', 'attestations', self.slot)
        t.ask('settle', t.file, self.slot, *t.on_chain, '--timeout', 100)
        assert self.m.chain.balance(self.refund) == self.pay * 9 // 10
        assert self.bot.show()['intent']['slot'] == self.slot, 'the pools leave no trade'
        self.tell(f'The wallet gets 90 % of that bid back: {coins(self.pay * 9 // 10)}.')

    def play(self):
        self.watch()
        retried(self.trade)
        self.check_books()
        self.settle()
