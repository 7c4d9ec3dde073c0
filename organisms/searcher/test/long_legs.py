#!/usr/bin/env python3
"""A bot on a lattice of examples/superchain.toml, whose router brings it legs.

  long_legs.py PROGRAM
"""
import json
import shutil
import sys
from pathlib import Path

from live_bed import ROOT, ask
from market_bed import LEVEL, PATIENCE, Market, SlotLost, retried
from service_bed import Running, put_on_raft
from tap import play

EXAMPLES = Path(ROOT, 'examples')
ROUTER = 'superchain.intents.toml'


class RoutedMarket(Market):
    def start_lattice(self):
        for name in 'superchain.toml', ROUTER, 'price-feed.toml':
            shutil.copy(EXAMPLES / name, self.folder)
            put_on_raft(Path(self.folder, name))
        self.up = self.enter_context(Running(self.folder, Path(self.folder, 'superchain.toml'), '--http'))
        self.lattice = self.trial.file = f'{self.up.dir}/lattice-3.toml'
        self.trial.watch(self.up)
        self.trial.start_proposer()


def behind_a_leg():
    """the bot sees a routed sale, and its trade lands behind it"""
    with RoutedMarket() as m:
        m.open(options=('--router', EXAMPLES / ROUTER), name='base.mainnet', chain_id=8453)
        account = Path(m.folder, 'user.account')
        account.touch(0o600)
        account.write_text(json.loads(m.trial.wallets.read_text())['private_keys'][1], encoding='utf-8')
        bot = m.new('alpha').start()

        def attempt():
            bot.counts('no_trade')
            m.stock(LEVEL)
            sale = m.sale()
            leg = m.chain.rpc('web3_sha3', sale)
            intent = ask('intents', 'publish', m.up.file, '--account', account, '--leg', f'base.mainnet={sale}',
                         '--timeout', str(PATIENCE))['intent']
            slot = ask('intents', 'where', m.up.file, '--intent', intent, '--timeout', str(PATIENCE))['slot']
            block = m.trial.block(m.trial.candidate(slot))
            if leg not in block['transactions'] or not bot.views(slot):
                raise SlotLost('the leg or the bot came late')
            assert leg[2:] in json.dumps(bot.views(slot)[-1]['orders']), bot.views(slot)
            bot.expect(slot, 'Landed')
            assert block['transactions'][0] == leg and len(block['transactions']) > 1, block
        retried(attempt)


sys.exit(play([behind_a_leg]))
