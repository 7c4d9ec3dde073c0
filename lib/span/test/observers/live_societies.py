#!/usr/bin/env python3
"""Board, market, reputation and swarm with real committees: Python, commands, both gates, the page.

  live_societies.py PROGRAM
"""
import json
import signal
import sys
import tempfile
import time
import urllib.error
import urllib.request
from contextlib import ExitStack, suppress

from frame import write
from live_bed import ask, checked, run
from service_bed import coalition_of, organism
from tap import PATIENCE, play, until

from coalition import Agent, Malformed, Refused, id_of, new_key, peer_of
from coalition.board import Board
from coalition.market import Market
from coalition.reputation import Reputation
from coalition.swarm import Swarm
from coalition.voice import Voice

WAIT = ('--timeout', str(int(PATIENCE) // 2))
SELLER = new_key()
WINDOWS = (1.5, 4, 12, 30)  # seconds; a deadline that a slow machine missed is tried again, longer


def refusal(call):
    try:
        call()
    except (Refused, Malformed) as e:
        return str(e)
    return ''


def knock(up, agent, role):
    """Why a gated board refuses the agent; empty if it does not."""
    with agent.bind_file(up.file, role) as bond:
        return refusal(lambda: Board(bond, PATIENCE).post(b'hello'))


def tasks(up, stack):
    """a task is released when its work fails, renewed meanwhile, and finished from the command line"""
    board, rival = (Board(stack.enter_context(Agent()).bind_file(up.file, 'board'), PATIENCE) for _ in range(2))
    assert 'role after it' in run('board', 'post', up.file, '--body', 'one of three boards')[2]
    posted = ask('board', 'post', up.file, 'board', '--body', 'Grüße', *WAIT)['task']
    assert rival.mark(posted, 7) == 7
    with suppress(ZeroDivisionError), board.take(PATIENCE) as task:
        assert (task.id, task.body) == (posted, 'Grüße'.encode())
        first = rival.show(posted)['state']['Held']['until_ms']
        until(lambda: rival.show(posted)['state']['Held']['until_ms'] > first, 'a renewal')
        raise ZeroDivisionError
    assert rival.show(posted)['state'] == 'Open'
    claim = ask('board', 'claim', up.file, 'board', '--key', up.key, *WAIT)
    assert (claim['body'], claim['fence']) == ('Grüße', 2) and refusal(task.done).startswith('held: ')
    ask('board', 'done', up.file, 'board', '--task', posted, '--fence', '2', '--result', 'ok', '--key', up.key, *WAIT)
    assert board.result(posted) == b'ok'
    assert 'no task is open' in run('board', 'claim', up.file, 'board', '--key', up.key, *WAIT)[2]


def auction(up, seller, buyer, seconds):
    lot = seller.post(seconds, reserve=10_000)
    bid = buyer.bid(lot, [(1, 40_000)])
    for command in (['envelope'], ['bid', '--wait']):
        run('market', *command, up.file, 'market', '--lot', lot, '--entries', '1:0.025', '--key', up.key, *WAIT)
    return lot, bid.wait(PATIENCE)


def trade(up, stack):
    """a sealed auction; its settlement opens the gate MarketSettlement"""
    seller, buyer = (Market(stack.enter_context(Agent(key=key)).bind_file(up.file, 'market'), PATIENCE) for key in (SELLER, new_key()))
    past = int(time.time() * 1000) - 1  # but after the clock of this idle market
    assert 'closes:' in refusal(lambda: seller.post(closes=past))
    assert 'closes:' in run('market', 'post', up.file, 'market', '--closes', str(past), '--key', up.key, *WAIT)[2]
    for seconds in WINDOWS:
        with suppress(Refused):
            lot, award = auction(up, seller, buyer, seconds)
            if len(seller.cleared(lot)['bids']) == 2:
                break
    assert award == {'peer': buyer.bond.agent.peer, 'item': 0, 'quantity': 1, 'pays': 25_000}
    record = json.dumps(ask('market', 'records', up.file, '--lot', lot, *WAIT), indent=1)
    assert checked('check', 'clearing', write(up.dir, 'lot', '\ufeff' + record)) == f'lot {lot}: ok\n'
    assert 'MarketSettlement' in knock(up, buyer.bond.agent, 'paid') and not seller.card(award['peer'])
    seller.settle(lot, award['peer'], 'receipt')
    until(lambda: not knock(up, buyer.bond.agent, 'paid'), 'the payer to be admitted')
    assert seller.card(award['peer'])['evidence'] == id_of('receipt')


def withdrawals(up, stack):
    """lots of 30 days, by date and by nonce; poster and operator withdraw them"""
    def market(verb, *words):
        return 'market', verb, up.file, 'market', *words, '--key', up.key, *WAIT
    seller, buyer = (Market(stack.enter_context(Agent(key=key)).bind_file(up.file, 'market'), PATIENCE) for key in (SELLER, new_key()))
    lot = seller.post(30 * 86400, nonce=7)
    assert seller.post(30 * 86400, nonce=7) == lot and 'nonce:' in refusal(lambda: seller.post(3600, nonce=7))
    bid = buyer.bid(lot, [(1, 40_000)])
    assert 'sender:' in refusal(lambda: buyer.withdraw(lot))
    seller.withdraw(lot)
    until(lambda: buyer.lot(lot)['state'] == 'Withdrawn', 'the lot to be listed as withdrawn')
    assert bid.wait(PATIENCE) is None and buyer.cleared(lot)['bids'] == []
    closes = int(time.time()) + 86400
    lot = ask(*market('post', '--closes', time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(closes))))['lot']
    assert buyer.posted(lot)['closes'] == 1000 * closes
    assert 'write a date' in run(*market('post', '--closes', '2027-02-30T00:00:00Z'))[2]
    assert 'within 30 days' in run(*market('post', '--for', '31d'))[2]
    assert [ask(*market('withdraw', '--lot', lot)) for _ in range(2)] == [{'withdrawn': 1}, {'withdrawn': 0}]
    for sweep in seller.withdraw_all, lambda: ask(*market('withdraw', '--poster', seller.bond.agent.peer))['withdrawn']:
        assert len({seller.post(3600) for _ in range(300)}) == sweep()


def voice(up, stack, name, stream, role, observers=('reputation', 'lenient', 'swarm')):
    agent = stack.enter_context(Agent(key=new_key(), dir=f'{up.dir}/../{name}', listen='127.0.0.1:0', components=True))
    me = Voice(agent, name, stream)
    with open(f'{up.dir}/{name}.deployment', 'wb') as file:
        file.write(me.record)
    for observer in observers:
        if role != 'voice':
            ask('enrol', up.file, observer, file.name, '--as', role, '--key', up.key, *WAIT)
        me.enrol(agent.bind_file(up.file, observer), role, PATIENCE)
    return me


def forecasts(up, stack):
    """the gate ReputationFloor admits a good forecaster and refuses a liar (cheat 13); each of two reputations must agree"""
    judge = voice(up, stack, 'judge', 'questions', 'judge')
    up.good, liar = (voice(up, stack, name, 'forecasts', 'voice') for name in ('good', 'liar'))
    fair = voice(up, stack, 'fair', 'forecasts', 'voice', observers=('reputation', 'swarm'))
    voices = [up.good, fair, liar]
    reputation, lenient = (Reputation(judge.agent.bind_file(up.file, role), PATIENCE) for role in ('reputation', 'lenient'))
    swarm = Swarm(judge.agent.bind_file(up.file, 'swarm'))
    assert 'sum to 10000' in refusal(lambda: fair.say(question=id_of('q'), p=[1, 2]))
    for rounds, seconds in enumerate(WINDOWS, 1):
        question, closes = id_of(str(seconds)), int((time.time() + seconds) * 1000)
        asked = judge.say(question=question, event={'Ask': {'outcomes': 2, 'closes_ms': closes, 'text': 'Rain?'}})
        said = [v.say(question=question, p=[p, 10000 - p], cites=[asked]) for v, p in zip(voices, (9000, 7000, 1000))]
        combined = swarm.item(question, PATIENCE)
        judge.say(question=question, event={'Answer': {'outcome': 0}})
        entries = []
        for observer in reputation, lenient:
            entries += until(lambda: (r := observer.ranks())['seq'] == rounds and r, 'the round')['entries']
        if combined['p'] and all(entry['last'] in said for entry in entries):
            break
    assert combined['p'] == [7000, 3000] and all(pointer in combined['of'] for pointer in said)
    cards = [until(lambda: reputation.of(v.peer), 'a card') for v in voices]
    assert [(card['rank'], card['fresh_bps']) for card in cards] == [(1, 9800), (2, 8200), (3, -6200)]
    assert checked('reputation', 'ranks', up.file, 'reputation', *WAIT).splitlines()[1].endswith(up.good.member)
    until(lambda: not knock(up, up.good.agent, 'scored'), 'the good one to be admitted')
    until(lambda: 'clause 1 ReputationFloor' in knock(up, liar.agent, 'scored'), 'the liar to pass the lenient one only')
    assert 'clause 0 ReputationFloor' in knock(up, fair.agent, 'scored')


def fetch(up, member, path):
    try:
        with urllib.request.urlopen(up.members[member]['http'] + path, timeout=PATIENCE) as answer:
            return answer.read().decode()
    except urllib.error.HTTPError as e:
        return e.code


def page(up, _):
    """/society has the coalition's streams, except those that gate their readers"""
    def data(query=''):
        return json.loads(fetch(up, 'reputation-1', '/society.json' + query))
    streams = until(lambda: all(s['items'] for s in data()['streams']) and data()['streams'], 'items of every stream')
    assert sorted(s['organism'] for s in streams) == ['board', 'lenient', 'market', 'reputation', 'scored', 'swarm']
    until(lambda: up.good.member in [c['from'] for c in data()['citations']], 'the citation')
    later = data('?after=' + ','.join(str(s['last'] - 1) for s in streams))['streams']
    assert [s['items'][0] for s in later] == [s['items'][-1] for s in streams]
    assert '<main>' in fetch(up, 'board-1', '/society') and fetch(up, 'paid-1', '/society.json') == 404


def replays(up, _):
    """every log replays, also from a snapshot at each entry"""
    assert ask('replay', up.dir, '--snapshots')['evidence']['pointers'] > 0


def stops(up, _):
    """when the reputation stops, its cards end and the gate says so (cheat 21)"""
    up.signal('reputation-1', signal.SIGSTOP)
    try:
        assert 'ended' in until(lambda: knock(up, up.good.agent, 'scored'), 'the card to end')
    finally:
        up.signal('reputation-1', signal.SIGCONT)
    ask('retire', up.file, 'reputation', '--reason', 'retired', '--key', up.key, *WAIT)
    until(lambda: 'is retired' in knock(up, up.good.agent, 'scored'), 'the gate to name the retirement')


def files(folder):
    """Committees of one: a gated one then needs no cards for its own members."""
    def one(name, service, content='', acl=''):
        return organism(folder, name, service, content, f'committee = ["{id_of(name)}@127.0.0.1:1"]\nacl = [{acl}]')

    def clause(kind, name, more=''):
        return f'{{ require = "{kind}", organism = "{ask("stable-id", name)["stable_id"]}"{more} }}'
    return [one('board', 'board', 'lease = "15s"'), one('market', 'market', f'opening = "2s"\nbench = 0\npayees = ["{peer_of(SELLER)}"]'),
            one('reputation', 'reputation', 'enrol = "open"\nwindow = 1\nleast = 1\nvalid = "4s"'),
            one('lenient', 'reputation', 'enrol = "open"\nwindow = 1\nleast = 1'),
            one('swarm', 'swarm', 'enrol = "open"'),
            one('scored', 'board', acl=clause('reputation', 'lenient', ', floor = 0.01') + ', '
                + clause('reputation', 'reputation', ', floor = 0.55')),
            one('paid', 'board', acl=clause('settlement', 'market') + ', { require = "readers" }')]


with tempfile.TemporaryDirectory(prefix='coalition-live-') as home:
    with coalition_of(home, files(home), '--http') as running, ExitStack() as agents:
        sys.exit(1 if play([tasks, trade, withdrawals, forecasts, page, replays, stops], running, agents) else 0)
