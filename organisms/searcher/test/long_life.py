#!/usr/bin/env python3
"""A searcher's life: experiments, succession and reputation.

  long_life.py PROGRAM
"""
import json
import os

from evm_bed import ETHER
from live_bed import PROGRAM, ask, run
from market_bed import GROSS, LEVEL, PATIENCE, Process, main, pay_at
from service_bed import Running, organism
from tap import free_port, until


def idle_candidate(m):
    """a candidate that never bids is Inconclusive, and is not promoted; another operator's is not judged"""
    m.alpha = m.new('alpha')
    bot, stranger = m.alpha.sibling(trial_slots=1), m.alpha.sibling(shadow=True).start()
    other = m.alpha.sibling('--mission', 'Another.', trial_slots=1, candidate=str(stranger.dir)).start()
    bot.candidate().start()
    bot.start().says('over 0 slots with a bid: Inconclusive')
    status, _, err = run('searcher', 'promote', bot.node)
    assert status == 1 and 'has not adopted' in err, err
    other.says('Judge: .*another operator')


def timid(m, *options):
    """A bot that wants more than any trade gives, and its candidate that does not."""
    m.stock()
    bot = m.alpha.sibling(*options, least=str(ETHER), probation_slots=3).amend(least=2)
    shadow = bot.candidate('--share', '0.8', least='0').start()
    bot.start().says('over 2 slots with a bid: Adopt')
    return bot, shadow


def retired(bot):
    return [c['retired'] for c in bot.components() if c.get('retired')]


def promoted(m):
    """a better shadow is adopted, the operator promotes it and then its own candidate, and all outlasts -9"""
    bot, shadow = timid(m)
    report, = bot.items('experiments', 1, '--oldest')
    counted = [r for r in shadow.entries('outcomes') if report['from'] <= r['slot'] <= report['to']]
    fees = [int(shadow.views(r['slot'])[-1]['base_fee']) for r in counted]
    assert int(report['other']) == sum(int(r['gain']) for r in counted) == sum(GROSS - 200_000 * f - pay_at(f, 80) for f in fees)
    assert report['own'] == '0' and shadow.show()['intent']['slot'] == 0
    for generation, share, force in (1, 80, []), (2, 70, ['--force']):
        status, out, err = run('searcher', 'promote', bot.node, '--json', *force, timeout=PATIENCE)
        assert status == 0 and json.loads(out)['version'] == 2 + generation, err
        assert len(retired(bot)) == generation and json.loads(out)['deployment'] in str(retired(bot)), bot.components()
        shadow.stop()
        if not force:
            shadow = shadow.candidate('--share', '0.7', '--operator', str(bot.dir / 'operator.key'))
        bot.kill()
        m.stock()
        slot = bot.start().lands()
        assert int(bot.outcome(slot)['price']) == pay_at(int(bot.views(slot)[-1]['base_fee']), share)


def promotes_itself(m):
    """with `successor = "adopted"` it hands over by itself"""
    bot, _ = timid(m, '--successor', 'adopted')
    bot.says('its successor takes over')
    assert not retired(bot)
    slot = bot.lands()
    until(lambda: retired(bot), 'the marker', PATIENCE)
    assert bot.outcome(slot)['result'] == 'Landed' and bot.show()['slots'] >= 3


def voice(m, verb, file, stem):
    folder = os.path.join(m.folder, stem)
    process = Process(m, folder + '.log').launch(PROGRAM, 'searcher', verb, file, '--dir', folder, '--json',
                                                 '--listen', f'127.0.0.1:{free_port()}')
    process.says('enrol')
    return process, os.path.join(folder, stem)


def reputation(m):
    """the judge tells the digits of each price, and a reputation scores who forecasts them"""
    m.stock(LEVEL)
    judge, judges = voice(m, 'judge', m.lattice, 'judge')
    _, forecasters = voice(m, 'forecast', judges + '.toml', 'forecaster')
    folder = os.path.dirname(judges)
    with Running(folder, organism(folder, 'skill', 'reputation', 'enrol = "curated"\nwindow = "1s"\nleast = 1')) as up:
        for stem, role in (judges, 'judge'), (forecasters, 'voice'):
            ask('enrol', up.file, 'skill', stem + '.deployment', '--as', role, '--key', up.key)

        def skilled():
            status, out, _ = run('reputation', 'ranks', up.organism('skill'), '--json')
            return status == 0 and any(entry['score_bps'] > 5000 for entry in json.loads(out)['entries'])
        until(skilled, 'a score above that of knowing nothing', 15 * m.slot_s)
    judge.says('{"Answer":{"outcome":0}}')
    m.stock()
    m.alpha.start()
    judge.says('{"Answer":{"outcome":8}}')


main([idle_candidate, promoted, promotes_itself, reputation])
