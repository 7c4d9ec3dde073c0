#!/usr/bin/env python3
"""Agents earn and pay on the rail: anvil, a board, a market, Compute, and a provider with --rail.

  live_wallet.py PROGRAM
"""
import asyncio
import functools
import http.server
import json
import os
import re
import signal
import subprocess
import sys
import threading
import unittest
from contextlib import AsyncExitStack, ExitStack
from pathlib import Path
from unittest import mock

from chain_bed import fresh_chain
from life_bed import events, scratch
from live_bed import PROGRAM, ROOT, ask, run
from rail_bed import SPEND, Rail, due
from service_bed import PYTHON_ENV, Running, organism
from tap import PATIENCE, free_port, play, until

import coalition
from coalition import Refused, aio
from coalition._heir import Heir, _read_toml
from coalition._machine import _tar
from coalition._wallet_files import WalletFiles, check_machine

os.environ['PATH'] = PYTHON_ENV['PATH'] = os.path.dirname(os.path.abspath(PROGRAM)) + os.pathsep + os.environ['PATH']
raises = unittest.TestCase().assertRaisesRegex
ALONE = f'committee = ["{coalition.peer_of(bytes(32))}@127.0.0.1:7401"]'
MAY = '[may]\n' + ''.join(f'{tool} = "999/h"\n' for tool in ('say', 'post_task', 'take_task', 'finish_task', 'review_task', 'bid', 'pay'))
PRICE, FUNDS = 10_000, 5_000_000  # of half a core for an hour; of a buyer


def case(function):
    @functools.wraps(function)
    def runs(b):
        async def opened():
            async with AsyncExitStack() as b.agents:
                await asyncio.wait_for(function(b), 4 * PATIENCE)
        asyncio.run(opened())
    return runs


async def eventually(condition, what):
    return await asyncio.to_thread(until, condition, what, 2 * PATIENCE)


async def agent(b, name, funds=0, life='share = 0'):
    """Its gateway runs in this process, with `home`, `party` and `peer` added."""
    home = Path(b.folder, name)
    made = ask('agent', 'new', name, '-o', str(home), '--public', '--speaks', 'acts')
    with open(home / 'agent.toml', 'a') as file:
        file.write(f'\n[life]\nlinger = 0\n{life}\n')
    assert '\n# pay ' in (home / 'mandate.toml').read_text()
    (home / 'mandate.toml').write_text(MAY + SPEND)
    me = aio.Agent(b.up.file, home=home, timeout=PATIENCE)
    me.home, me.party, me.peer = home, b.rail.equip(home, funds), made['peer']
    if 'workload' not in life:
        await b.agents.enter_async_context(me)
        await me.purse.earn('deposit', funds, share=0)
    return me


async def balanced(b, me, funds=0):
    """Returns its books, which agree with its purse and with the chain."""
    await me.wallet.sync()
    books = await me.wallet.books()
    assert books['earned'] == b.rail.earned(me.party), books
    assert sum((await me.purse.free()).values()) == b.rail.balance(me.party) == funds + books['earned'] - books['spent'] - books['locked'], books
    if any(books.values()):
        shown = await asyncio.to_thread(ask, 'agent', 'status', str(me.home))
        assert shown['books'] == {name + '_microusd': total for name, total in books.items()}, shown
    return books


async def restarting(b, *words):
    """Runs paid_agents.py until it is no longer killed, and returns what it prints."""
    env = {**PYTHON_ENV, 'PYTHONDONTWRITEBYTECODE': '', 'PYTHONPYCACHEPREFIX': b.folder + '/bytecode'}  # it starts often
    while True:
        process = await asyncio.create_subprocess_exec(sys.executable, Path(__file__).with_name('paid_agents.py'), b.up.file, *words,
                                                       env=env, stdout=subprocess.PIPE)
        try:
            out, _ = await process.communicate()
        finally:
            if process.returncode is None:
                process.kill()
                await process.wait()
        if process.returncode != -signal.SIGKILL:
            assert process.returncode == 0
            return out.decode().strip()


def payments(b, party):
    return b.chain.call(b.rail.contract, 'count(address)', party.address)[0]


def starts(b):
    """a provider on the rail, beside a cheaper one that is not"""
    b.chain = b.enter_context(fresh_chain())
    files = {name: organism(b.folder, name, service, content, ALONE) for name, service, content in (
        ('board', 'board', ''), ('market', 'market', 'clearing = "first"\nsealed = false'),
        ('hasty', 'market', 'clearing = "first"\nsealed = false\nsettling = "1s"'))}
    file = Path(b.folder, 'coalition.toml')
    file.write_text('schema_version = 1\ninstance_name = "example.test"\n' + ''.join(
        f'[[organism]]\nrole = "{role}"\nstable_id = "{ask("organism", path)["stable_id"]}"\n' for role, path in files.items())
        + f'[compute]\ninstance = "default"\nacl = []\n{ALONE}\nclearing = "lowest-rate"\ncard_max_age = 600000\n')
    b.up = b.enter_context(Running(b.folder, str(file), *(f'--with={path}' for path in files.values())))
    b.up.wait_for_clocks()
    b.rail = Rail.with_token(b.chain, b.folder)
    b.stranger, b.provider = b.rail.fund(b.rail.party('stranger'), FUNDS), b.rail.party('provider')
    b.end_grant = b.enter_context(b.rail.providing(b.provider, b.up.file))
    ask('compute', 'register', b.up.file, '--key', b.up.key, '--cpu', '8000', '--ram', '8192', '--core-hour', '0.001')


@case
async def pays_its_rent(b):
    """an agent with only gas money earns and pays three grants, is killed after each step, and retires when its buyer stops"""
    buyer = await agent(b, 'buyer', FUNDS)
    worker = await agent(b, 'worker', life='share = 0\nwindow = "500ms"\npatience = 99999\ngrant = "1h"\n'
                                           f'workload = "{ROOT}/organisms/compute/example.workload.toml"')
    living, income, rent = asyncio.ensure_future(restarting(b, worker.home)), 0, 0
    for number in 1, 2, 3:
        task = await buyer.post_task(str(PRICE - (income - rent)))  # what it lacks for one more grant
        income = PRICE + rent
        while (await buyer.show_task(task)).state != 'done':
            assert not living.done(), living.result()
            await asyncio.sleep(0.1)
        assert await restarting(b, buyer.home, task) == await buyer.wallet.pay_task(task, at_most=PRICE)
        grant = '%064x' % await eventually(lambda: payments(b, worker.party) == number and b.rail.payment(b.rail.last(worker.party)).grant, 'the award')
        b.end_grant(grant)
        await eventually(lambda: b.rail.payment(b.rail.last(worker.party)).held == 0, 'the claim and the refund')
        rent += due(ask('compute', 'show', b.up.file, grant))
    living.cancel()
    await asyncio.wait([living])
    settings = worker.home / 'agent.toml'
    settings.write_text(settings.read_text().replace('patience = 99999', 'patience = 2'))
    assert await restarting(b, worker.home) == 'broke'
    async with worker:
        assert await balanced(b, worker) == {'earned': income, 'spent': rent, 'locked': 0}
    assert await balanced(b, buyer, FUNDS) == {'earned': 0, 'spent': income, 'locked': 0}
    assert (payments(b, buyer.party), payments(b, worker.party), b.rail.earned(b.provider)) == (3, 3, rent)
    assert len({e['request'] for e in events(worker.home, 'rental') if 'grant' in e}) == 3
    kills = [step for me in (buyer, worker) for step in (me.home / 'kills').read_text().splitlines()]
    assert {'command ' + verb for verb in ('send', 'claim', 'pay', 'award', 'refund')} < set(kills) and len(kills) >= 25, kills


@case
async def unused_grants(b):
    """without a move.toml, an agent warns at its start, and stops renting after a grant on which nothing ran"""
    def said(words):
        return any(words in line for line in logs.output)

    def end_grants():
        for event in events(me.home, 'rental'):
            if 'awarded' in event:
                b.end_grant(event['request'])
        return said('rents no more') and len({e['request'] for e in events(me.home, 'rental')}) == len(events(me.home, 'rented'))

    me = await agent(b, 'idle', FUNDS, life=f'share = 0\ncapital = {FUNDS}\nwindow = "500ms"\ngrant = "1h"\n'
                                            f'workload = "{ROOT}/organisms/compute/example.workload.toml"')
    runner = Path(b.folder, 'runner')
    b.agents.callback(runner.write_text, runner.read_text())
    runner.write_text(runner.read_text().replace('5000', '0'))
    await b.agents.enter_async_context(me)
    with unittest.TestCase().assertLogs('mosaik.life') as logs:
        living = asyncio.ensure_future(me.live(aio.Policy))
        await eventually(end_grants, 'the last grant')
        rentals, windows = events(me.home, 'rental'), len(events(me.home, 'window'))
        await eventually(lambda: len(events(me.home, 'window')) > windows + 4, 'more windows')
        assert living.cancel()
        await asyncio.wait([living])
    assert events(me.home, 'rental') == rentals and said('starts nothing') and said('may claim up to $0.'), logs.output


def send(b, dollars, to, reference):
    return ask('compute', 'send', dollars, '--to', to.address, '--reference', reference, '--rail', b.stranger.file)['settlement']


@case
async def false_payments(b):
    """a payment that is made up, short, for another, or repeated earns nothing"""
    seller = await agent(b, 'seller', life='share = 0.25')
    reference = (await seller.wallet.invoice('first', 20_000)).split()[-1]
    for settlement, words in (('12' * 32, 'not awarded to this account'), (send(b, '0.02', b.provider, reference), 'not awarded to this account'),
                              (send(b, '0.019999', seller.party, reference), 'pays less'), (send(b, '0.02', seller.party, 'x'), 'something else')):
        status, _, said = run('compute', 'claim', settlement, '0.02', '--reference', reference, '--rail', seller.party.file)
        assert status == 1 and words in said, said
    assert (await balanced(b, seller))['earned'] == 0 and not await seller.wallet.is_paid('first')
    good, second = send(b, '0.02', seller.party, reference), send(b, '0.03', seller.party, reference)
    assert send(b, '0.02', seller.party, reference) == good
    for name in 'first', 'first', 'second':
        await seller.wallet.invoice(name, 20_000)
        assert (await balanced(b, seller))['earned'] == 20_000
    assert await seller.purse.free() == {'operating': 15_000, 'experiment': 5_000}
    assert await seller.wallet.is_paid('first') and not await seller.wallet.is_paid('second') and not b.rail.payment(second).claimed


@case
async def finality(b):
    """income counts once the rail's `finality` has the claim"""
    seller = await agent(b, 'patient')
    with open(seller.party.file, 'a') as file:
        file.write('finality = "safe"\n')
    b.chain.rpc('anvil_mine', 40, 0)
    paid = send(b, '0.02', seller.party, (await seller.wallet.invoice('slow', 20_000)).split()[-1])
    await seller.wallet.sync()
    assert b.rail.payment(paid).claimed and not await seller.wallet.is_paid('slow')
    b.chain.rpc('anvil_mine', 40, 0)
    assert (await balanced(b, seller))['earned'] == 20_000


@case
async def limits(b):
    """the mandate, the purse and at_most limit a payment; a task is paid once, and only when it is done"""
    buyer, seller = await agent(b, 'careful', 900_000), await agent(b, 'greedy')
    line = await seller.wallet.invoice('large', 600_000)
    for mandate, words in ((MAY.replace('pay =', '#') + SPEND, 'gives it no rate'), (MAY, 'per_act'), (MAY + SPEND.replace('100.00', '0.50'), 'per_day'),
                           (MAY + SPEND.replace('confirm_over', '#'), 'no person')):
        (buyer.home / 'mandate.toml').write_text(mandate)
        with raises(aio.Forbidden, words):
            await buyer.wallet.pay(line, at_most=FUNDS)
    (buyer.home / 'mandate.toml').write_text(MAY + SPEND)
    for text, most, words in ((line, 599_999, 'at_most'), (line + '\nthanks', FUNDS, 'not an invoice'), (line.replace('$0.6', '$0.0'), FUNDS, 'not an invoice'),
                              (line.replace(b.rail.contract, b.provider.address), FUNDS, 'pays on'), (line.replace('$0.60', '$0.95'), FUNDS, 'purse')):
        with raises(Refused, words):
            await buyer.wallet.pay(text, at_most=most)
    task = await buyer.post_task('twice', review=True)
    for price in 1000, 2000:
        async with seller.task(task) as held:
            await held.done('x' * 15_000, price=price)
        while (await buyer.show_task(task)).state != 'review':
            await asyncio.sleep(0.1)
        if price == 1000:
            with raises(Refused, 'only one that is done'):
                await buyer.wallet.pay_task(task, at_most=FUNDS)
        await buyer.accept_task(task)
        await asyncio.gather(*(buyer.wallet.pay_task(task, at_most=FUNDS) for _ in range(2)))
        await buyer.redo_task(task)
    assert (await balanced(b, seller))['earned'] == (await balanced(b, buyer, 900_000))['spent'] == 1000 and payments(b, buyer.party) == 1


def bill_of(b, reference):
    return f'Invoice: $0.010000 to rail.evm.v1 {b.chain.chain_id} {b.rail.contract} {b.stranger.address} for {reference * 32}'


@case
async def repeats(b):
    """an invoice is paid once under any name, and each of those names pays no other"""
    buyer = await agent(b, 'repeater', FUNDS)
    paid = {await buyer.wallet.pay(bill_of(b, reference), at_most=FUNDS, once=once)
            for reference, once in (('01', None), ('01', 'order'), ('02', 'order'), ('01', None))}
    assert len(paid) == 1 and (await balanced(b, buyer, FUNDS))['locked'] == 10_000


@case
async def secrecy(b):
    """the account's key and the node's URL go to a successor, but neither to a candidate nor into an error"""
    me, machine = await agent(b, 'discreet', FUNDS), mock.AsyncMock()
    account = WalletFiles(me.home, _read_toml).account
    key, token, rail = re.search('[0-9a-f]{64}', account.read_text())[0], 'secret-of-the-node', Path(me.party.file)
    rail.write_text(rail.read_text().replace(b.chain.url, f'{b.chain.url}/{token}'))
    (me.home / 'move.toml').touch()
    heir = Heir(me, me.home, f'{ROOT}/organisms/compute/example.workload.toml', {'keep_name': False, 'carry': [account.name]})
    plan = {'name': 'next', 'operator': me.peer, 'keeps_name': False, 'content': {}, 'run': 'true'}
    await heir.prepare()
    await heir.start(machine, plan, {})
    await heir.bequeath(machine, plan, {})
    errors = run('compute', 'incoming', '--rail', str(rail))[2]
    account.write_text(account.read_text().replace(key, key + 'z'))
    with raises(Refused, account.name) as damaged:
        await me.wallet.invoice('any', 1)
    for secret in key, token:
        assert secret.encode() in _tar(*machine.bequeath.call_args.args) and secret.encode() not in _tar(*machine.start.call_args.args)
        assert errors and secret not in errors + str(damaged.exception)


@case
async def lots(b):
    """a living agent claims and settles a lot, and pays once, also with `market pay`; a settlement alone or a late payment earns nothing"""
    me, key = await agent(b, 'trader', life='share = 0\nwindow = "500ms"'), str(Path(b.folder, 'poster.key'))
    poster, seconds = ask('key', 'new', key)['peer'], 2

    def market(verb, *words, role='market'):
        return 'market', verb, b.up.file, role, '--key', key, *words

    async def won(amount, *words, role='market'):
        nonlocal seconds
        while True:
            lot = ask(*market('post', '--for', f'{seconds}s', *words, role=role))['lot']
            try:
                posted = await anext(item async for item in me.follow(role + ':rounds', after=aio.OLDEST) if item.value['lot'] == lot)
                await me.bid(posted.ref, 1, amount)
                return lot
            except Refused:  # a busy machine
                seconds *= 2

    async def event(lot, kind, role='market'):
        return await anext(item.value['event'][kind] async for item in me.follow(role + ':rounds', after=aio.OLDEST)
                           if item.value['lot'] == lot and kind in item.value['event'])

    living = asyncio.ensure_future(me.live(aio.Policy))
    unpaid, sold, misdirected = [await won(30_000, '--reverse', '--reserve', '1.00') for _ in range(3)]
    by_command, elsewhere = await won(5_000), await won(3_000)
    bought, late = await won(7_000), await won(7_000, '--reverse', '--reserve', '1.00', role='hasty')
    await event(late, 'Cleared', 'hasty')
    await me.wallet.collect_lot(late, market='hasty')
    await me.wallet.sync()
    await event(misdirected, 'Cleared')
    pay = market('pay', '--lot', misdirected, '--rail', b.stranger.file, '--to')
    first, count = ask(*pay, b.provider.address), payments(b, b.stranger)
    status, _, said = run(*pay, me.party.address)
    assert status == 1 and f'already paid to {b.provider.address.lower()}' in said, said
    assert ask(*pay, b.provider.address) == first and payments(b, b.stranger) == count
    await event(unpaid, 'Cleared')
    await me._call('settle', market='market', lot=unpaid, peer=poster, evidence='12' * 32)
    to = '--to', me.party.address, '--rail', b.stranger.file
    paid = await asyncio.to_thread(ask, *market('pay', '--lot', sold, *to))
    assert (await event(sold, 'Settled'))['evidence'] == paid['settlement'] and ask(*market('pay', '--lot', sold, *to))['microusd'] == 0
    await event(late, 'Failed', 'hasty')
    assert 'time to pay' in run(*market('pay', '--lot', late, *to, role='hasty'))[2]
    send(b, '0.007', me.party, (await me._call('dues', market='hasty', lot=late))['dues'][0]['reference'])

    await event(bought, 'Cleared')
    short = send(b, '0.006999', b.stranger, (await me._call('dues', market='market', lot=bought))['dues'][0]['reference'])
    with raises(ValueError, 'to: '):
        await me.wallet.pay_lot(bought, to='0x12')
    settlement = await me.wallet.pay_lot(bought, to=b.stranger.address)
    own = 'market', 'pay', b.up.file, 'market', '--key', str(me.home / 'peer.key'), '--rail', str(me.home / 'rail.toml'), '--to', b.stranger.address, '--lot'
    assert (await asyncio.to_thread(ask, *own, bought))['settlement'] == settlement
    assert ask(*market('collect', '--lot', bought, '--rail', b.stranger.file))['microusd'] == 7_000 == b.rail.earned(b.stranger)
    assert (await event(bought, 'Settled'))['evidence'] == settlement == await me.wallet.pay_lot(bought, to=b.stranger.address)
    assert await balanced(b, me) == {'earned': 30_000, 'spent': 7_000, 'locked': 0} and not b.rail.payment(short).claimed
    assert (await asyncio.to_thread(ask, *own, by_command))['settlement'] == await me.wallet.pay_lot(by_command, to=b.stranger.address)
    await asyncio.to_thread(ask, *own, elsewhere)
    with raises(Refused, f'already paid to {b.stranger.address.lower()}'):
        await me.wallet.pay_lot(elsewhere, to=b.provider.address)
    assert (await balanced(b, me))['locked'] == 8_000 and payments(b, me.party) == 3
    assert living.cancel()
    await asyncio.wait([living])


@case
async def inheritance(b):
    """a successor claims the open invoices, repeats no payment, and gets no new `per_day`; an account outside HOME is not passed on"""
    old, new = await agent(b, 'old', 50_000), await agent(b, 'new', 40_000)
    bill = bill_of(b, 'ab')
    line, paid = await old.wallet.invoice('open', 20_000), await old.wallet.pay(bill, at_most=FUNDS)
    files = WalletFiles(old.home, _read_toml)
    await old.wallet._account.give_up()
    for name, content in files.read().items():
        path = new.home / name.removeprefix('home/')
        path.parent.mkdir(exist_ok=True)
        path.touch(0o600)
        path.write_bytes(content)
    new.party = old.party
    send(b, '0.02', old.party, line.split()[-1])
    with raises(Refused, 'successor'):
        await old.wallet.sync()
    assert await new.wallet.pay(bill, at_most=FUNDS) == paid
    assert await balanced(b, new, 50_000) == {'earned': 20_000, 'spent': 0, 'locked': 10_000}
    (new.home / 'mandate.toml').write_text(MAY + SPEND.replace('100.00', '0.025'))
    await new.wallet.pay(bill_of(b, 'ac'), at_most=FUNDS)
    with raises(aio.Forbidden, 'per_day'):
        await new.wallet.pay(bill_of(b, 'ad'), at_most=FUNDS)
    assert await new.wallet._account.limit() == 5_000
    new.wallet._account.ledger.run('UPDATE entries SET created_ms = created_ms - 86400000')
    assert await new.wallet._account.limit() == 15_000
    await check_machine(files.node())
    with raises(ValueError, 'a connection to'):
        await check_machine({**files.node(), 'port': free_port()})
    (old.home / 'link.account').symlink_to('../stranger.account')
    for account in '../stranger.account', 'link.account':
        Path(old.party.file).write_text(b.rail.text.replace('ACCOUNT', account))
        with raises(ValueError, 'inside the agent directory'):
            WalletFiles(old.home, _read_toml)


@case
async def unclaimed(b):
    """what is not claimed within seven days returns to the purse, and does not block a later payment"""
    buyer, seller = await agent(b, 'refunded', FUNDS), await agent(b, 'absent')
    line = await seller.wallet.invoice('late', 20_000)
    await buyer.wallet.pay(line + '\r\n', at_most=FUNDS)
    first = send(b, '0.02', seller.party, line.split()[-1])
    assert (await balanced(b, buyer, FUNDS))['locked'] == 20_000
    b.chain.rpc('evm_mine', b.rail.payment(first).deadline + 1)
    assert await balanced(b, buyer, FUNDS) == await balanced(b, seller) == {'earned': 0, 'spent': 0, 'locked': 0}
    with raises(Refused, 'refunded'):
        await buyer.wallet.pay(line, at_most=FUNDS)
    assert send(b, '0.02', seller.party, line.split()[-1]) != first and b.rail.payment(first).held == 0
    assert (await balanced(b, seller))['earned'] == 20_000


def long_search(b):
    """the search for payments skips expired ones, and adapts to a node that limits its range"""
    class Limited(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            call = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
            params = call.get('params', [])
            refused = call['method'] == 'eth_getLogs' and int(params[0]['toBlock'], 16) - int(params[0]['fromBlock'], 16) > 100
            answer = {'error': {'code': -32602, 'message': 'range too large'}} if refused else {'result': b.chain.rpc(call['method'], *params)}
            body = json.dumps({'jsonrpc': '2.0', 'id': call['id'], **answer}).encode()
            self.wfile.write(b'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))

    b.chain = b.enter_context(fresh_chain())  # with little state, blocks are cheap
    b.rail = Rail(b.chain, b.folder)
    b.stranger, payee = b.rail.party('sender'), b.rail.party('sleeper')
    send(b, '0.01', payee, 'expired')
    b.chain.rpc('anvil_mine', 520, 1500)
    fresh = send(b, '0.01', payee, 'fresh')
    with http.server.HTTPServer(('127.0.0.1', 0), Limited) as node:
        threading.Thread(target=node.serve_forever, daemon=True).start()
        Path(payee.file).write_text(Path(payee.file).read_text().replace(b.chain.url, f'http://127.0.0.1:{node.server_port}'))
        awards = ask('compute', 'incoming', '--rail', payee.file)['awards']
        node.shutdown()
    assert [award['settlement'] for award in awards] == [fresh]


with scratch() as folder, ExitStack() as bed:
    bed.folder = folder
    failed = play([starts, pays_its_rent, unused_grants, false_payments, finality, limits, repeats, secrecy, lots, inheritance, unclaimed, long_search], bed, go_on=False)
sys.exit(1 if failed else 0)
