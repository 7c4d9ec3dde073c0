#!/usr/bin/env python3
"""The broker as its operator and its clients use it. Numbers are those of spec/agents.md, part 7.

  live_broker.py PROGRAM

Speaks TAP.
"""
import asyncio
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from broker_bed import PATIENCE, SECRET, WORKERS, Broker, ask, leaves_no_core, run
from chain_bed import fresh_chain
from door_bed import door_pid
from frame import write
from program import ROOT
from rail_bed import Rail
from tap import Missing, play, until

import coalition
from coalition.aio import Agent


def buying(b):
    """coupons are sold, paid and minted, also if the buyer is killed; mistakes are named"""
    assert 'broker buy' in b.end(b.ask('poor'), 1)
    assert 'operator' in b.do('sell', '--price', 1, '--key', b.folder / 'buyer.key', status=2)
    assert run('broker', 'new', 'test', '-o', b.made)[0] == 1
    b.buy(16)


def smoke(b):
    """45: the smoke test passes with a worker that lies, whose wage goes to the others"""
    assert b.end(b.smoke(10, 5, '--wallet', b.wallet, '--no-timing'))['answered'] == 10
    accounts = b.books(10)['accounts']
    assert sum(a['microusd'] for a in accounts) == 300_000
    assert [a['dissent'] for a in accounts] == [0, 0, 1] or accounts[2]['missed'], accounts
    until(lambda: b.row('Answers', 'agreed') == {'value': 10} and 'class=red' in b.get('/broker'), 'the page')


def unreachable(b):
    """ask obeys --timeout, says why it cannot connect, and keeps its coupon"""
    copy, before = b.folder / 'unreachable', len(b.coupons())
    copy.mkdir()
    for file in b.made.glob('*.toml'):
        (copy / file.name).write_text(re.sub(r'@127.0.0.1:\d+', '@127.0.0.1:1', file.read_text()))
    status, _, said = run('broker', 'ask', copy / 'coalition.toml', 'hello', '--wallet', b.wallet, '-t', '4s', timeout=90)
    assert status == 3 and 'no connection to 127.0.0.1:1' in said and len(b.coupons()) == before, said


def outcomes(b):
    """44, 48, 50: a made-up coupon, three answers, a text that is too long; a crashing model costs nothing"""
    assert '639 bytes, and 638 fit' in b.do('ask', 'x' * 639, '--wallet', b.wallet, status=2)
    write(b.folder, b.coupons()[0].name, os.urandom(32), 0o600)
    children = b.begin('ask', SECRET, '--wallet', b.folder), b.ask('split'), b.ask('crash')
    forged, split, crash = (b.end(child, 1) for child in children)
    assert forged['result']['outcome'] == {'Declined': {'rule': 'coupon'}}
    assert split['texts'] == [f'SPLIT YELLOW BOOKS {i}' for i in range(3)] and split['text'] is None
    assert crash['result']['outcome'] == {'Declined': {'rule': 'model'}} and len(b.coupons()) == 5


async def ask_in_python(b, text):
    async with Agent(b.file, home=b.home, timeout=PATIENCE) as me:
        for _ in range(PATIENCE // 30):
            try:
                answer = await me.ask(text, once='first')
                return answer, await me.verify(answer.ref)
            except coalition.TimedOut:
                pass


def door(b):
    """49, 50: a door asks what hangs one model and is killed; Python gets that answer for the same coupon"""
    text = f'hang {SECRET} \u202e'
    with b.door() as d:
        assert d.tools()[-1] == 'ask' and leaves_no_core(d.process.pid) and leaves_no_core(door_pid(b.home))
        d.fails('argument', 'ask', once='long', text='x' * 639)
        said = until(lambda: (v := d.value('ask', once='first', text=text))['ref'] and v, 'an answer', PATIENCE)
        assert said['untrusted'] == r'HANG YELLOW BOOKS \u{202e}'
        d.kill()
    acts = b.home / 'acts.jsonl'
    acts.write_text(acts.read_text().splitlines(True)[0])  # as if it had died before the answer
    answer, result = asyncio.run(ask_in_python(b, text))
    assert (answer.ref, answer.text, list(result.value['agree'])) == (said['ref'], text.upper(), [1, 2])
    assert len(b.coupons()) == 4
    until(lambda: 'did not answer in time' in Path(b.dir, WORKERS[0], 'log').read_text(), 'a new model')


def restarts(b):
    """49: after -9 of a member and a worker, the model that hung outvotes the liar"""
    asking = b.ask('10')
    b.kill(['test.zipnet-2', WORKERS[1]])
    assert b.end(asking)['text'] == '10 YELLOW BOOKS'


def secrecy(b):
    """no log, page, metric or stored byte has a prompt or a name"""
    b.search()


def handshake(b):
    """the handshake page names the model and every part"""
    ask('handshake', b.file, '-o', b.folder)
    assert all(word in (b.folder / 'test.html').read_text() for word in ('capitals', 'worker-2', 'unseal'))


def rail(b):
    """with --rail, coupons are paid, claimed and minted without a person"""
    with fresh_chain() as chain:
        contract = Rail.with_token(chain, b.folder)
        seller, buyer = contract.party('seller'), contract.fund(contract.party('buyer'), 100_000)
        buy = 'buy', '--count', 2, '--price', '0.05', '--wallet', b.folder / 'paid', '--key', b.folder / 'buyer.key', '--rail', buyer.file
        assert 'together with --to' in b.do(*buy, status=2)
        for seconds in 2, 8, 32:  # a slow machine misses a short lot
            selling = b.begin('sell', '--price', '0.03', '--for', f'{seconds}s', '--key', b.operator, '--rail', seller.file)
            buying = b.begin(*buy, '--lot', json.loads(selling.stdout.readline())['lot'], '--to', seller.address)
            if buying.wait() == 0:
                break
        assert b.end(buying)['coupons'] == len(list((b.folder / 'paid').glob('[!.]*'))) == 2 and '$0.060000 are settled' in b.end(selling)
        assert (contract.balance(seller), contract.balance(buyer)) == (60_000, 40_000)


def other_file(b):
    """54: a worker whose model has another file does not start, and names it"""
    (b.made / 'model.sh').write_text('cat\n')
    b.signal(WORKERS[2], 9)
    until(lambda: 'model.sh differs' in Path(b.dir, WORKERS[2], 'log').read_text(), 'the refusal')
    until(lambda: b.row('Committee members reached', 'worker-2')['advice'], 'a red row')


def apertium(_):
    """the adapter gives the sentences of agents.json, and passes Apertium's markup through"""
    vectors = Path(ROOT, 'test/vectors/data/agents.json')
    if not Path('/usr/share/apertium/modes/eng-spa.mode').exists():
        raise Missing('apertium-eng-spa is missing')
    pairs = [[r'\[]{}^$/@<>'] * 2, *json.loads(vectors.read_text())['broker']['says']]
    asked, expected = (''.join(text + '\0' for text in side).encode() for side in zip(*pairs))
    assert subprocess.check_output([sys.executable, f'{ROOT}/organisms/broker/apertium.py'], input=asked) == expected


# Each stage must end within a fifth of a slot, so a busy machine gets longer slots.
SLOT_S = min(2 + int(os.getloadavg()[0] / os.cpu_count()) // 8, 6)
with tempfile.TemporaryDirectory() as folder, Broker(folder, '--slot', f'{SLOT_S}s') as broker:
    failed = play([buying, smoke, unreachable, outcomes, door, restarts, secrecy, handshake, rail, other_file, apertium], broker)
sys.exit(1 if failed else 0)
