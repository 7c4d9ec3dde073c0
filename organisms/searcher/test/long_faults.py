#!/usr/bin/env python3
"""What goes wrong with a bot: its files, its policy, its process and its clock.

  long_faults.py PROGRAM
"""
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from live_bed import PROGRAM, ROOT, run
from market_bed import LEVEL, SlotLost, main, pay_at, retried, set_keys
from relay_node import RelayNode
from service_bed import PYTHON
from tap import Missing, free_port, until


def refusals(m):
    """a key that others may read, a bad address and a node without eth_simulateV1 are refused at once"""
    m.alpha = bot = m.new('alpha')
    for secret in bot.dir / 'node.key', Path(m.folder, 'alpha.account'):
        secret.chmod(0o644)
        status, _, err = run('searcher', 'run', bot.node)
        secret.chmod(0o600)
        assert status == 2 and secret.name in err, err
    assert 'exists' in run(*bot.words)[2]
    assert 'pools.2' in run(*bot.words, '--pool', '0x12')[2]
    with RelayNode(m.chain, {'eth_simulateV1': 'eth_unknown'}) as node:
        words = [node.url if word == m.chain.url else word for word in bot.words[:-1]]
        for command in [*words, m.folder + '/never'], ['searcher', 'run', bot.sibling(rpc_url=node.url).node]:
            status, _, err = run(*command)
            assert status == 1 and 'needs a node that serves eth_simulateV1' in err, err
    assert not os.path.exists(m.folder + '/never')


def unruly_policies(m):
    """a policy that hangs, crashes, breaks off, answers for another slot, or overdoes it makes no bid"""
    m.stock()
    bot = m.alpha.sibling().unruly('more').start()
    for mode, *troubles in (('more', 'simulation: loss'), ('stingy', 'the settlement gets 1 wei of 2'), ('huge', 'bundle_bytes'),
                            ('stale', 'its answer is for slot'), ('crash', 'it failed; it starts again in 1 s'),
                            ('half', 'policy: no JSON'), ('hang', 'policy: late', 'it hangs')):
        bot.unruly(mode)
        for trouble in troubles:
            bot.says(trouble)
    bot.unruly('more')
    assert bot.show()['intent']['slot'] == 0 and bot.status()['late'] > 0
    bot.unruly('well').lands()


def loss_limit(m):
    """after losing more than it may, it goes on with views and bids no more"""
    m.stock()
    bot = m.alpha.sibling('--loss', '1').unruly('all').start()
    assert int(bot.outcome(slot := bot.lands())['gain']) < 0
    m.stock()
    bot.says('loss: limit reached')
    assert bot.show()['intent']['slot'] == slot < bot.show()['observation']['slot']


def embedded(m):
    """the examples run a bot from Python and from C, and are told of its reports; the bot ends with them"""
    for command in [*PYTHON, f'{ROOT}/examples/searcher/adaptive.py'], [Path(PROGRAM).parents[2] / 'examples/adaptive']:
        m.stock()
        bot = m.alpha.sibling(wrapped='')
        slot = bot.launch(*command, bot.node).lands()
        assert int(bot.outcome(slot)['price']) == pay_at(int(bot.views(slot)[-1]['base_fee']), 85)
        bot.says('the share is 0.84')
        bot.kill()
        bot.says('stops')


def killed(m):
    """8: -9 at each step loses at most that slot, blocks no nonce, and has nothing reported twice"""
    bot = m.alpha.sibling().start()
    nonce = int(m.chain.rpc('eth_getTransactionCount', bot.address, 'latest'), 16)
    for step in (lambda: None, lambda: until(lambda: bot.views(m.slot()), 'a view'), bot.bids,
                 lambda: bot.bids() and m.reach(0.9, 1), bot.lands):
        m.stock()
        step()
        bot.kill()
        bot.start().says('Landed, final')
    sent = int(m.chain.rpc('eth_getTransactionCount', bot.address, 'latest'), 16) - nonce
    gains = [int(r['gain']) for r in bot.entries('outcomes') if r['result'] == 'Landed']
    budget = bot.show()['budget']
    assert len(gains) == sent == 5 and sum(gains) == int(budget['operating']) + int(budget['experiment']), (gains, sent, budget)


def killed_before_intent(m):
    """after -9 between Bid and Intend, the intent follows from `bids`"""
    members = [name for name in m.up.members if re.fullmatch(r'dev\.zipnet-\d', name)]
    bot = m.alpha.sibling().unruly('well').start()

    def attempt():
        bot.counts('no_trade')
        bot.unruly('wait')
        m.stock()
        bot.says('it waits')
        # The committee stands still, so the bid waits in its socket until the bot is dead.
        slot = m.slot()
        for member in members:
            m.up.signal(member, signal.SIGSTOP)
        bot.unruly('well')
        m.reach(0.45, 1)
        bot.kill()
        for member in members:
            m.up.signal(member, signal.SIGCONT)
        assert f'slot {slot}: bid ' not in bot.said()
        bot.start()
        if not (bids := m.trial.commit('offer', 'bids', slot, grace=2)['bids']):
            raise SlotLost('the bid was lost')
        bot.says(f'slot {slot}: found its bid')
        assert bot.outcome(slot)['outcome'] and bids[0]['bid'] in [i['bid'] for i in bot.history('intents')]
    retried(attempt)


def one_key_twice(m):
    """of two bots with one key, the one whose version is not higher says so"""
    m.stock(LEVEL)
    first, second = m.alpha.sibling(), m.alpha.sibling()
    shutil.copytree(first.dir, second.dir, dirs_exist_ok=True)
    set_keys(Path(second.node), listen=f'127.0.0.1:{free_port()}')
    first.start()
    second.start().counts('no_trade')

    def attempt():
        m.stock()
        second.counts('no_trade')
        if 'is known; another bot runs with' not in first.said() + second.said():
            raise SlotLost((first.said() + second.said())[-900:])
    retried(attempt)


def late_clock(m):
    """with a clock that is a quarter of a slot late, its bid finds the slot closed, and its status shows the skew"""
    if m.up.instrumented('dev.zipnet-1'):
        raise Missing('needs a build without sanitizers')
    shim, late_s = os.path.join(m.folder, 'late_clock.so'), round(m.slot_s / 4)
    subprocess.run(['cc', '-shared', '-fPIC', f'-DLATE_S={late_s}', '-o', shim, Path(__file__).with_name('late_clock.c')],
                   check=True)
    m.stock()
    bot = m.alpha.sibling().unruly('slow').start(LD_PRELOAD=shim)
    bot.says(r'bid: .*slot: \d+ is closed')
    until(lambda: 0.5 < -bot.status()['skew_ms'] / 1000 / late_s < 1.01, 'the skew')


main([refusals, unruly_policies, loss_limit, embedded, killed, killed_before_intent, one_key_twice, late_clock])
