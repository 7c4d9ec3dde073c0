#!/usr/bin/env python3
"""A bot whose bundles go through zipnet and unseal to the auction of a lattice with `--shuffled-bids`.

  long_shuffled.py PROGRAM
"""
import json
import re

from evm_bed import ETHER
from live_bed import ask
from market_bed import LEVEL, SlotLost, fresh_address, main, retried
from tap import until

# The reference policy, with a plain transfer before its trade.
TWO_CALLS = f'''exec:coalition searcher decide | sed -u 's/"calls":\\[/&{{"to":"{fresh_address()}","data":"0x","gas":21000}},/' '''


def loses_then_lands(m):
    """a bundle of two transactions loses to a higher bid, then wins, lands and is booked; no commit has the bot's key"""
    def attempt():
        m.stop_bots()
        m.stock(LEVEL)
        bot = m.alpha.sibling(shuffle=True, policy=TWO_CALLS).start()
        bot.counts('no_trade', 2)
        m.stock()
        lost = bot.bids()
        m.trial.ask('bid', m.lattice, '--pay', ETHER // 10, '--account', m.trial.searcher, '--slot', lost)
        bot.expect(lost, 'Outbid')
        return bot, lost
    bot, lost = retried(attempt)
    beaten = m.trial.commit('offer', 'outcomes', lost)
    assert beaten['bids'] == 2 and int(beaten['winner']['offered']) == ETHER // 10

    slot = bot.lands()
    bot.says(f'slot {slot}: Landed, final')
    winner, candidate = m.trial.commit('offer', 'outcomes', slot)['winner'], m.trial.commit('atelier', 'candidates', slot)
    intents = {i['slot']: i['bid'] for i in bot.history('intents')}
    assert winner['bid'] == winner['searcher'] == candidate['bid'] == intents[slot] != intents[lost]
    assert len(winner['bundle']['txs']) == 2 and candidate['orders'] == []
    assert [tx['from'] for tx in m.block(candidate['number'])['transactions']] == [bot.address] * 2
    report = bot.outcome(slot)
    assert report['outcome'] and report['refund'] and report['price'] == winner['price'] and int(report['gain']) > 0
    assert max(intents) == slot, 'it bid again with the nonces that had won'

    key = re.search(r'committee = \["(\w+)@', (bot.dir / 'searcher.toml').read_text())[1]
    pages = [m.trial.page(name, at) for name in ('zipnet', 'unseal', 'offer', 'atelier', 'relay', 'tally') for at in (lost, slot)]
    clients = ask('get', m.lattice, '-c', 'zipnet', '--map', 'clients')['entries']
    assert clients and key not in json.dumps([pages, clients])
    assert ask('replay', str(bot.dir), '--snapshots')['ok']


def finds_its_bid_after_a_restart(m):
    """a bot that is killed after it has sent its bid still books it"""
    def attempt():
        m.stop_bots()
        m.stock(LEVEL)
        bot = m.alpha.sibling(shuffle=True).start()
        bot.counts('no_trade', 2)
        m.stock()
        slot = bot.bids()
        until(lambda: bot.history('observations')[-1]['slot'] >= slot, "the slot's view")
        bot.kill()
        if 'found its bid' in bot.said():
            raise SlotLost('the auction closed before the kill')
        bot.start().says(f'slot {slot}: Landed')
    retried(attempt)


def makes_a_bot(m):
    """`searcher new` deploys the contract that the other cases share"""
    m.alpha = m.new('alpha')


main([makes_a_bot, loses_then_lands, finds_its_bid_after_a_restart], payload=1536, options=['--shuffled-bids'])
