#!/usr/bin/env python3
"""The rail's contract and a payer's commands, on anvil. live_payee.py has the provider.

  live_rail.py PROGRAM
"""
import os
import sys
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path

from chain_bed import fresh_chain
from evm_bed import RpcError, committed_bytecodes
from live_bed import ROOT, ask, run
from rail_bed import WEI, Rail
from service_bed import Running, example
from tap import PATIENCE, play, until

from coalition import Agent, NotFound
from coalition.compute import Compute, Workload

JOB = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'example.workload.toml')
PRICE = 10000  # of half a core for an hour
CLAIM, AWARD, REFUND = 'claim(bytes32,bytes32,uint64)', 'award(bytes32,bytes32,address,uint64,uint64)', 'refund(bytes32)'
AWARD_BEFORE = 'awardBefore(bytes32,bytes32,address,uint64,uint64,uint64)'


def refuses(b, words, *call):
    try:
        b.rail.send(*call)
    except RpcError as e:
        assert words in str(e), e
        return
    raise AssertionError(f'{call} went through')


def fails(words, *command):
    status, _, said = run('compute', *command)
    assert status != 0 and words in said, said


def request(b, *more):
    return 'request', b.up.file, '--workload', JOB, '--for', '1h', *more


def expires(b):
    """a request that nobody takes is refunded"""
    b.chain = b.enter_context(fresh_chain())
    b.up = b.enter_context(Running(b.folder, example(b.folder, 'compute')))
    b.rail = Rail(b.chain, b.folder)
    b.buyer, b.seller, b.stranger = map(b.rail.party, ('buyer', 'seller', 'stranger'))
    fails('the payment is returned', *request(b, '--wait', '2s', '--rail', b.buyer.file, '--pay', '1.00'))
    assert b.rail.payment(b.rail.last(b.buyer))[:2] == (int(b.buyer.address, 16), 0) and b.chain.balance(b.rail.contract) == 0


def awards(b):
    """a payment is locked, and awarded to the account in the winner's card at the cleared price"""
    scheme = f'rail.evm.v1 {b.chain.chain_id} {b.rail.contract} {b.seller.address}'
    until(lambda: ask('compute', 'register', b.up.file, '--key', b.up.key, '--cpu', '8000', '--ram', '8192', '--core-hour', '0.02',
                      '--scheme', scheme), 'the card')
    b.paid = b.rail.pay(b.buyer, '0.05')
    assert b.chain.balance(b.rail.contract) == 50000 * WEI
    fails('deadline has not passed', 'refund', b.paid, '--rail', b.buyer.file)
    refuses(b, 'deadline has not passed', b.buyer, REFUND, b.paid)
    refuses(b, 'not the payer', b.stranger, AWARD, b.paid, 1, b.stranger.address, 1, 0)
    refuses(b, 'does not cover', b.buyer, AWARD, b.paid, 1, b.seller.address, 50001, 0)
    refuses(b, 'has expired', b.buyer, AWARD_BEFORE, b.paid, 1, b.seller.address, 1, 0, 1)
    refuses(b, 'not the payer', b.stranger, AWARD_BEFORE, b.paid, 1, b.seller.address, 1, 0, 2**40)
    grant = ask('compute', *request(b, '--rail', b.buyer.file, '--settlement', b.paid))['grant']
    b.grant = grant['request_id']
    assert b.rail.payment(b.paid)[1:] == (50000, grant['valid_to'] // 1000 + 86400, int(b.grant, 16), int(b.seller.address, 16), PRICE, 0)


def serves_one_request(b):
    """a payment serves one request, and one that is too small none"""
    fails('one serves one request', *request(b, '--rail', b.buyer.file, '--settlement', b.paid))
    second = ask('compute', *request(b, '--settlement', b.paid))['grant']['request_id']
    fails(f'serves the request {b.grant}', 'award', b.up.file, second, '--rail', b.buyer.file)
    refuses(b, 'already serves', b.buyer, AWARD, b.paid, second, b.seller.address, PRICE, 0)
    assert ask('compute', 'award', b.up.file, b.grant, '--rail', b.buyer.file) == {'settlement': b.paid, 'microusd': PRICE}
    small = b.rail.pay(b.buyer, '0.009999')
    unlimited = ask('compute', *request(b, '--settlement', small))['grant']['request_id']
    fails('the price is $0.010000 and the payment has $0.009999', 'award', b.up.file, unlimited, '--rail', b.buyer.file)
    assert b.rail.payment(small).grant == 0


def limits(b):
    """a paying request wins only what it can pay, and passes over a cheaper card without its rail"""
    name = f'rail.evm.v1 {b.chain.chain_id} {b.rail.contract}'
    with Agent() as agent:
        market, job = Compute(agent.bind_file(b.up.file, 'compute'), PATIENCE), Workload('job', 'ab' * 32, 500, 1)
        market.register(8000, 8192, core_hour_microusd=2000)
        fails(f'for at most $0.009999 on {name}', *request(b, '--wait', '2s', '--rail', b.buyer.file, '--pay', '0.009999'))
        assert ask('compute', *request(b, '--rail', b.buyer.file, '--pay', '0.01'))['cost_microusd'] == PRICE
        assert b.rail.payment(b.rail.last(b.buyer)).price == PRICE
        assert ask('compute', *request(b, '--max-price', '0.001'))['cost_microusd'] == 1000
        fails(f'for at most $0.001000 on {name}', *request(b, '--wait', '2s', '--max-price', '0.001', '--on-rail', name))
        assert market.submit_and_await(job, 3600, on_rail=name)['cost_microusd'] == PRICE
        with suppress(NotFound):
            raise AssertionError(market.submit_and_await(job, 3600, wait=2, max_price_microusd=999))


def claims(b):
    """a claim pays once, the winner only, and at most the cleared price; the rest returns"""
    refuses(b, 'not the winner', b.stranger, CLAIM, b.paid, b.grant, 1)
    refuses(b, 'not the winner', b.seller, CLAIM, b.paid, 1, 1)
    refuses(b, 'more than the cleared price', b.seller, CLAIM, b.paid, b.grant, PRICE + 1)
    before = b.chain.balance(b.seller.address)
    receipt = b.rail.send(b.seller, CLAIM, b.paid, b.grant, PRICE - 1)
    fee = int(receipt['gasUsed'], 16) * int(receipt['effectiveGasPrice'], 16)
    assert b.chain.balance(b.seller.address) == before - fee + (PRICE - 1) * WEI and b.rail.earned(b.seller) == PRICE - 1
    refuses(b, 'already claimed', b.seller, CLAIM, b.paid, b.grant, 1)
    refuses(b, 'not the payer', b.stranger, REFUND, b.paid)
    assert ask('compute', 'refund', b.paid, '--rail', b.buyer.file)['microusd'] == 50000 - PRICE + 1
    refuses(b, 'nothing is left', b.buyer, REFUND, b.paid)


def tokens(b):
    """a rail in a token takes and returns that token, and refuses one that keeps a fee"""
    code = committed_bytecodes(os.path.join(ROOT, 'harness', 'tokens.inc'))['TOKEN']
    for fee in 0, 100:
        token = b.chain.deploy(code, 6, fee, 0)
        rail = Rail(b.chain, b.folder, '--units', '1', '--token', token)
        payer = rail.party(f'holder-{fee}')
        b.chain.transact(token, 'set(address,uint256)', payer.address, 10**6)
        if fee:
            fails('another amount', 'pay', '0.25', '--rail', payer.file)
            continue
        paid = rail.pay(payer, '0.25')
        rail.send(payer, AWARD, paid, 1, b.seller.address, 7, 0)
        rail.send(b.seller, CLAIM, paid, 1, 7)
        ask('compute', 'refund', '--rail', payer.file)
        assert [b.chain.call(token, 'balanceOf(address)', a)[0] for a in (payer.address, b.seller.address)] == [10**6 - 7, 7]


def allowances(b):
    """an allowance that is left over is used if it suffices, and otherwise set to 0 first"""
    token = b.chain.deploy(committed_bytecodes(os.path.join(ROOT, 'harness', 'tokens.inc'))['STRICT_TOKEN'])
    rail = Rail(b.chain, b.folder, '--units', '1', '--token', token)
    payer = rail.party('strict')
    b.chain.transact(token, 'set(address,uint256)', payer.address, 10**6)
    b.chain.rpc('anvil_impersonateAccount', payer.address)
    b.chain.send(**{'from': payer.address}, to=token, data=b.chain.calldata('approve(address,uint256)', rail.contract, 300000))
    for left in 50000, 0:
        assert rail.payment(rail.pay(payer, '0.25')).held == 250000
        assert b.chain.call(token, 'allowance(address,address)', payer.address, rail.contract) == [left]


def misuse(b):
    """wrong words and rail files lock nothing"""
    before, good = b.chain.balance(b.rail.contract), Path(b.buyer.file).read_text()
    fails('decimal point', 'pay', '5', '--rail', b.buyer.file)
    fails('more than 0', 'pay', '0', '--rail', b.buyer.file)
    fails('--pay needs --rail', *request(b, '--pay', '1.00'))
    fails('either --pay', *request(b, '--rail', b.buyer.file))
    fails('no payment of this account', *request(b, '--rail', b.stranger.file, '--settlement', b.paid))
    for file in b.buyer.file, 'missing.toml':
        fails('a rail file goes with --rail', *request(b, '--on-rail', file))
    for option, words in ('--images', 'here: No such file'), ('--dir', 'takes an absolute path'):
        fails(f'{option} {words}', 'provide', b.up.file, '--key', b.up.key, '--cpu', '1000', '--ram', '512', option, 'here')
    wrong = Path(b.folder, 'wrong.toml')
    for old, new, words in ((b.rail.contract, b.seller.address, 'no rail is at'), (f'= {b.chain.chain_id}', '= 5', str(b.chain.chain_id)),
                            (b.rail.contract, '0x12', '40 hex digits'), ('buyer.account', 'lost.account', 'lost.account')):
        wrong.write_text(good.replace(old, new))
        fails(words, 'pay', '1.00', '--rail', str(wrong))
    assert b.chain.balance(b.rail.contract) == before


def journals(b):
    """a journal may be in new folders; an emptied one stops payments; errors say what to do"""
    payer, settings = b.rail.party('careful'), Path(b.folder, 'careful.account.toml')
    pay = 'pay', '0.01', '--rail', payer.file
    assert 'nothing to refund' in run('compute', 'refund', '--rail', payer.file)[2]
    fails(f'add funds to {payer.address}', 'pay', '900000000.00', '--rail', payer.file)
    settings.write_text('journal = "~/journal"')
    fails('~ is not expanded', *pay)
    settings.write_text('journal = "new/folders/journal"')
    status, _, said = run('compute', *pay)
    assert status == 0 and 'warning' not in said, said
    paid = b.rail.last(payer)
    (journal,) = Path(b.folder, 'new/folders/journal').iterdir()
    journal.write_bytes(b'')
    fails('is damaged', *pay)
    assert b.rail.last(payer) == paid


def deadline(b):
    """after the deadline no claim pays, and all that is left returns"""
    grant = ask('compute', *request(b, '--rail', b.buyer.file, '--pay', '0.02'))['grant']['request_id']
    paid = b.rail.last(b.buyer)
    b.chain.rpc('evm_mine', b.rail.payment(paid).deadline + 1)
    refuses(b, 'deadline has passed', b.seller, CLAIM, paid, grant, 1)
    assert run('compute', 'refund', '--rail', b.buyer.file)[0] == 0 and b.chain.balance(b.rail.contract) == 0


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, ExitStack() as bed:
    bed.folder = folder
    failed = play([expires, awards, serves_one_request, limits, claims, tokens, allowances, misuse, deadline, journals], bed, go_on=False)
sys.exit(1 if failed else 0)
