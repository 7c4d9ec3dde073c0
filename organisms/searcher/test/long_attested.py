"""A searcher at a lattice that asks its bidders for quotes: long_attested.py PROGRAM. Speaks TAP."""
import sys
from pathlib import Path

from live_bed import ask
from market_bed import Market
from node_bed import toml_lines
from sealing_bed import emulated_image
from service_bed import Running
from tap import Missing, play, skip_all


class AttestedMarket(Market):
    def start_lattice(self):
        ask('emulator', f'{self.folder}/platform')
        self.image, self.other = (emulated_image(f'{self.folder}/platform', f'{self.folder}/image-{r}', r) for r in ('01', '02'))
        pins = dict(mr_td='aa' * 48, rtmr1='bb' * 48, rtmr2='01' * 48)
        offer = Path(self.trial.dir, 'offer.toml')
        offer.write_text(toml_lines(acl=[dict(require=r, **pins) for r in ('tdx', 'peer-tdx')]) + offer.read_text())
        self.trial.edit('tally')
        self.up = self.enter_context(Running(self.folder, self.lattice, '--http', '--tdx-emulator', self.image))
        self.trial.watch(self.up)
        self.trial.start_proposer()

    def bot(self, name, **attest):
        bot = self.new(name)
        trust = dict(root=f'{self.image}/root.pem', collateral=f'{self.image}/collateral')
        Path(bot.node).write_text(toml_lines(attest={**trust, **attest}) + Path(bot.node).read_text())
        return bot.start()


def refused(m):
    """offer takes no bid of a searcher in another image or without a quote, and its log says why"""
    m.stock()
    for name, attest, why in ('other', dict(source='emulator', emulator=m.other), 'rtmr2'), ('plain', {}, 'no quote'):
        bot = m.bot(name, **attest)
        bot.says(rf'slot \d+.*{why}')
        assert bot.status()['bid'] == 0
        bot.stop()


def admitted(m):
    """a searcher in the pinned image bids with its quote, and its trade lands"""
    bot = m.bot('pinned', source='emulator', emulator=m.image)
    bot.lands()
    assert m.held(bot.contract) > 0


with AttestedMarket() as market:
    try:
        market.open()
    except Missing as why:
        skip_all([refused, admitted], why)
    failed = play([refused, admitted], market)
sys.exit(failed)
