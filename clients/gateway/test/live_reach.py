#!/usr/bin/env python3
"""The door in coalitions other than the example: one behind TDX quotes, and markets of numbered items.

  live_reach.py PROGRAM
"""
import asyncio
import pathlib

from door_bed import Door, posted_lot
from frame import main, write
from live_bed import GATED, ask, run
from service_bed import Running, coalition_of, organism
from tap import PATIENCE, until

from coalition.aio import Agent

CLEARINGS = 'items', 'match', 'fund'


def make_home(folder, mandate):
    ask('agent', 'new', 'scout', '-o', f'{folder}/home')
    write(folder, 'home/mandate.toml', mandate)
    return f'{folder}/home'


def in_python(call, file, **options):
    async def session():
        async with Agent(file, timeout=PATIENCE, **options) as me:
            return await call(me)
    return asyncio.run(session())


def attested(folder):
    """with --attest a door shows its quote and verifies the members'; without, it reads nothing"""
    emulator = pathlib.Path(folder, 'emulator')
    mr_td, attest = ask('emulator', emulator)['mr_td'], emulator / 'attest.toml'
    clauses = ', '.join(f'{{ require = "{clause}", mr_td = "{mr_td}" }}' for clause in ('tdx', 'peer-tdx'))
    file = write(folder, 'tdx.toml', GATED.partition('[ticket_issuer]')[0].replace('{ require = "own-issuer" }', clauses))
    with Running(folder, file, '--tdx-emulator', emulator) as up:
        with Door(up.file) as door:
            assert 'verifies no quotes' in door.fails('refused', 'read', surface='atlas:cards')['untrusted']
        with Door(up.file, '--attest', attest, '--home', make_home(folder, 'may.say = "1/h"')) as door:
            door.tool('say', once='a', text='seen', cites=[door.newest('atlas:cards')['ref']])
        assert in_python(lambda me: me.read('atlas:cards'), up.file, attest=attest)
        status, _, err = run('mcp', up.file, '--attest', 'none.toml')
        assert status == 2 and 'none.toml' in err, err


def post(up, door, market, duration):
    lot = posted_lot(up, market, duration, '--units', '3')
    return lot, until(lambda: [i['ref'] for i in door.tool('read', surface=f'{market}:rounds')['items']
                               if i['untrusted']['lot'] == lot][0], 'the lot')


def numbered(folder):
    """bids name items or projects, and count against the mandate by what they can cost"""
    home = make_home(folder, 'may.bid = "99/h"\nspend = { per_act = 100, per_day = 10000, confirm_over = 100 }')
    with coalition_of(folder, [organism(folder, name, 'market', f'clearing = "{name}"') for name in CLEARINGS]) as up:
        up.wait_for_clocks()
        with Door(up.file, '--home', home) as door:
            assert sum('bid' in item['can'] for item in door.tool('overview')['items']) == len(CLEARINGS)
            lots = {market: post(up, door, market, '1h')[1] for market in ('match', 'fund')}
            bid = {'items': [2, 0], 'amounts': [70, 40]}
            for wrong in {'units': 1, 'microusd': 1}, {**bid, 'items': [3, 0]}, {**bid, 'amounts': [1]}:
                door.fails('argument', 'bid', once='a', lot=lots['match'], **wrong)
            assert 'per_act' in door.fails('mandate', 'bid', once='a', lot=lots['fund'], **bid)['what']
            door.tool('bid', once='a', lot=lots['match'], **bid)
            assert door.tool('overview')['you']['left_today_microusd'] == 10000 - 70
            door.fails('not_found', 'bid', once='b', lot='ab' * 32, **bid)
            lot = posted_lot(up, 'match', '1h', '--units', '3')
            assert until(lambda: door.value('bid', once='b', lot=lot, **bid)['ref'], 'the listing').startswith('match:lots#')
            for seconds in 2, 8, 32:  # a slow machine misses a short lot
                lot, ref = post(up, door, 'items', f'{seconds}s')
                if 'ref' in door.value('bid', once=lot, lot=ref, **bid):
                    break
            cleared = ask('market', 'records', up.file, 'items', '--lot', lot, '-t', str(PATIENCE))['cleared']
            assert cleared['bids'][0]['entries'] == [{'item': 2, 'amount': 70}, {'item': 0, 'amount': 40}]
            assert cleared['awards'][0]['item'] == 2
        assert in_python(lambda me: me.bid_items(lots['fund'], {1: 60, 0: 40}), up.file, home=home) == lots['fund']


if __name__ == '__main__':
    main(attested, numbered)
