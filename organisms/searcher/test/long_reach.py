#!/usr/bin/env python3
"""A bot beyond one auction: later slots, the shuffle, a second lattice, and a coalition that scores and lists it.

  long_reach.py PROGRAM
"""
import json
import re
from pathlib import Path

from evm_bed import ETHER
from frame import write
from live_bed import ask, checked, run
from market_bed import LEVEL, PATIENCE, Market, SlotLost, main, retried
from service_bed import Running, organism
from tap import until


def key_of(bot):
    return re.search(r'committee = \["(\w+)@', (bot.dir / 'searcher.toml').read_text())[1]


def ahead(m):
    """one answer is bid with in three slots: two are outbid, the third lands, and no fourth follows"""
    def attempt():
        m.stop_bots()
        m.stock()
        slot = m.slot() + 2
        once = f'''exec:while read -r v; do case $v in *'"slot":{slot},'*) echo "$v" | coalition searcher decide;; *) echo {{}};; esac; done'''
        bot = m.alpha.sibling(policy=once, ahead=3).start()
        for lost in slot, slot + 1:
            m.trial.ask('bid', m.lattice, '--pay', ETHER // 10, '--account', m.trial.searcher, '--slot', lost)
            until(lambda lost=lost: m.slot() > lost, 'the block')
        for at, result in enumerate(('Outbid', 'Outbid', 'Landed'), slot):
            bot.expect(at, result)
        until(lambda: m.slot() > slot + 3, 'one more slot')
        assert [i['slot'] for i in bot.history('intents')] == [slot, slot + 1, slot + 2] and bot.status()['pools_aside'] == 0
    retried(attempt)


def shuffled(m):
    """a shuffled trade lands and is booked, and no commit of the lattice has the bot's key"""
    m.stock(LEVEL)
    bot = m.alpha.sibling(shuffle=True, share_bps=100).start()
    bot.counts('no_trade', 2)
    before = m.held(bot.contract)
    m.stock()
    slot = bot.lands()
    bot.says(f'slot {slot}: Landed, final')
    report, sent = bot.outcome(slot), next(i['bid'] for i in bot.history('intents') if i['slot'] == slot)
    assert report['outcome'] is None and 0 < int(report['gain']) < m.held(bot.contract) - before
    assert [order['tx'] for order in m.trial.commit('atelier', 'candidates', slot + 1)['orders']] == [sent]
    pages = [m.trial.page(name, at) for name in ('zipnet', 'unseal', 'offer', 'atelier', 'relay', 'tally') for at in (slot, slot + 1)]
    clients = ask('get', m.lattice, '-c', 'zipnet', '--map', 'clients')['entries']
    assert clients and key_of(bot) not in json.dumps([pages, clients])
    assert ask('replay', str(bot.dir), '--snapshots')['ok']


def two_chains(m):
    """one bot lands on two chains, and keeps books for each"""
    with Market() as second:
        second.open(name='second', chain_id=1337)
        bot = m.alpha.sibling()
        other = second.new('other', '--beside', str(bot.dir))
        status, _, err = run(*other.words[:-1], str(other.dir) + '-again')
        assert status == 2 and 'has this lattice already' in err, err
        m.stock(), second.stock()
        bot.start()
        for name in bot.name, other.name:
            until(lambda name=name: re.search(rf'{name}: slot \d+: Landed', bot.said()), f'a trade of {name}')
        assert bot.show()['landed'] == other.show()['landed'] == 1 and second.held(other.contract) > 0
        assert key_of(bot) == key_of(other) and len(bot.components()) == 2
        bot.stop()


def coalition_around(m, bot):
    """A running coalition with an Atlas, a Chronicle and a reputation that has enrolled the bot and the lattice."""
    folder = Path(m.folder, 'around')
    folder.mkdir()
    skill = organism(folder, 'skill', 'reputation', 'rule = "landed"\nenrol = "curated"\nwindow = "1s"\nleast = 1\nprior_weight = 1')
    file = write(folder, 'coalition.toml', f'''schema_version = 1
instance_name = "around"
organism = [{{role = "reputation", stable_id = "{ask('organism', skill)['stable_id']}"}},
            {{role = "bot", stable_id = "{ask('organism', str(bot.dir / 'searcher.toml'))['stable_id']}"}}]
atlas = {{instance = "default", acl = []}}
chronicle = {{instance = "default", acl = [], anchor = "file"}}
''')
    return Running(folder, file, '--with', skill)


def floor(m):
    """outbid bids lower its score; under the floor it stops bidding, and its card says so; it sends heartbeats"""
    m.alpha = m.new('alpha')
    bot = m.alpha.sibling()
    with coalition_around(m, bot) as up:
        for record, role in ((f'{m.up.dir}/{m.trial.name}.offer.deployment', 'judge'), (f'{m.up.dir}/{m.trial.name}.tally.deployment', 'market'),
                             (bot.dir / 'searcher.deployment', 'voice')):
            ask('enrol', up.file, 'reputation', str(record), '--as', role, '--key', up.key)
        own = ask('organism', str(bot.dir / 'searcher.toml'))
        operator = re.search(r'operator = "(\w+)"', Path(bot.file).read_text())[1]
        ask('atlas', 'set-operator', up.file, '--member', own['stable_id'], '--to', operator, '--key', up.key)

        def hints():
            return [card['endpoint_hints'] for card in ask('atlas', 'list', up.file)['cards'] if card['content_hash'] == own['content_hash']]

        def score():
            return [e['value']['score_bps'] for e in ask('get', up.file, '-c', 'reputation', '--map', 'scores')['entries'] if e['key'] == key_of(bot)]

        bot.set(life_file=up.file, floor_bps=1, beat_s=2, operator_key='operator.key').start()
        until(lambda: hints() == [[]], 'its card', 15)

        def lands():
            m.stock()
            bot.lands()
            if not until(score, 'a score')[0] > 5000:
                raise SlotLost('its first bid failed')
        retried(lands)
        bot.set(floor_bps=5000).start()
        rival = m.new('rival', '--share', '0.95').start()
        for _ in range(12):
            if score()[0] >= 5000:
                m.stock()
                rival.lands()
        until(lambda: hints() == [['state:under-floor']], 'its card to say so')
        rival.stop()
        m.stock()
        bot.start().says(r'floor: its score is \d+ bps')
        bot.counts('refused', 2)
        assert ': bid ' not in bot.said()
        beat = json.loads(checked('chronicle', 'tail', up.file, '-n', '1', '--json', '--timeout', str(PATIENCE)).splitlines()[-1])
        assert beat['author'] == key_of(bot) and beat['value']['latest']['clock'] > 0, beat
        bot.set(floor_bps=1).start().lands()
        until(lambda: hints() == [[]], 'the hint to go')
        bot.stop()


main([floor, ahead, shuffled, two_chains], payload=1024)
