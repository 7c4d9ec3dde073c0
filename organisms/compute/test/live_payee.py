#!/usr/bin/env python3
"""`compute provide --rail` with real sandboxes and anvil, in the namespaces of live_provider.py.

  live_payee.py PROGRAM
"""
import json
import signal
import subprocess
import sys
from pathlib import Path

from chain_bed import fresh_chain
from live_bed import PROGRAM, ask, checked
from live_provider import main, workloads
from rail_bed import Rail, due
from tap import PATIENCE, until

AWARD = 'award(bytes32,bytes32,address,uint64,uint64)'
PRICE, FAR = 10**6, 2**40  # of an hour; a deadline


def restart(b):
    b.provider.kill()
    b.provider.wait()
    b.provide('--rail', b.seller.file, '--core-hour', '2.00')


def request(b, *more):
    return ask('compute', 'request', *b.options(), '--for', '1h', '--key', b.up.key, *more)['grant']['request_id']


def closed(b, grant):
    return until(lambda: (job := ask('compute', 'show', b.up.file, grant))['phase'] == 4 and job, 'the final log')


def claimed(b, paid):
    until(lambda: b.rail.payment(paid).claimed, 'the claim')
    return closed(b, f'{b.rail.payment(paid).grant:064x}')


def pays(b):
    """`compute shell --pay` logs in, and the provider claims the price of the time that it served"""
    b.chain = b.enter_context(fresh_chain())
    b.rail = Rail(b.chain, Path.cwd())
    b.buyer, b.seller = b.rail.party('buyer'), b.rail.party('seller', 'patience = "10m"')
    restart(b)
    until(lambda: b.seller.address in checked('compute', 'list', b.up.file, 'providers', '--json'), 'a card with the rail')
    p = b.shell('echo in; kill 1', '--for', '1h', '--rail', b.buyer.file, '--pay', '1.50')
    assert p.stdout == 'in\n', p
    b.paid = b.rail.last(b.buyer)
    job = claimed(b, b.paid)
    assert job['cost_microusd'] == PRICE and 0 < b.rail.earned(b.seller) == due(job) < PRICE, job
    assert ask('compute', 'refund', '--rail', b.buyer.file)['microusd'] == 1500000 - due(job)


def stays_unpaid(b, grant, why):
    p = b.shell('echo in', '--grant', grant, '--key', b.up.key)
    assert p.stdout == '' and (why in p.stderr or 'valid now' in p.stderr), p  # the provider may close it first
    until(lambda: any(grant in line and why in line for line in Path('events').read_text().splitlines()), why)
    assert not any(closed(b, grant)['used'].values()) and f'started {grant}' not in Path('events').read_text()


def unpaid(b):
    """a grant without a payment, with a used or small one, or with a bad award closes without use"""
    before = b.rail.earned(b.seller)
    stays_unpaid(b, request(b), 'wants a payment')
    stays_unpaid(b, request(b, '--settlement', b.paid), 'serves another request')
    stays_unpaid(b, request(b, '--settlement', b.rail.pay(b.buyer, '0.99')), 'does not cover')
    for terms, why in (((b.buyer.address, PRICE, FAR), 'another account'), ((b.seller.address, PRICE - 1, FAR), 'less than the price'),
                       ((b.seller.address, PRICE, 0), 'too little time')):
        paid = b.rail.pay(b.buyer, '1.00')
        grant = request(b, '--settlement', paid)
        b.rail.send(b.buyer, AWARD, paid, grant, *terms)
        stays_unpaid(b, grant, why)
    claimed(b, paid)
    assert b.rail.earned(b.seller) == before


def crashes(b):
    """a provider that is killed after the start, and again after the final log, still claims"""
    before, paid = b.rail.earned(b.seller), b.rail.pay(b.buyer, '1.00')
    b.grant = request(b, '--settlement', paid)
    ask('compute', 'award', b.up.file, b.grant, '--rail', b.buyer.file)
    assert b.shell('echo in').stdout == 'in\n'
    b.chain.rpc('anvil_setBalance', b.seller.address, '0x0')  # so no claim can come before the second kill
    restart(b)
    assert b.shell('echo in; kill 1').stdout == 'in\n'
    job = closed(b, b.grant)
    until(lambda: 'trouble: the rail' in Path('events').read_text(), 'a claim to fail')
    b.provider.kill()
    b.provider.wait()
    b.chain.rpc('anvil_setBalance', b.seller.address, hex(10**18))
    assert not b.rail.payment(paid).claimed
    restart(b)
    claimed(b, paid)
    assert b.rail.earned(b.seller) == before + due(job)


def set_base_fee(b, gwei):
    b.chain.rpc('anvil_setNextBlockBaseFeePerGas', hex(gwei * 10**9))
    b.chain.rpc('evm_mine')


def fees(b):
    """a claim waits while it is not worth its fee, logs the fee, and is sent again after a reorganisation"""
    Path('seller.account.toml').write_text('replace_after = "1s"\n')
    b.grant = request(b, '--rail', b.buyer.file, '--pay', '1.00')
    paid, balance, seen = b.rail.last(b.buyer), b.chain.balance(b.seller.address), len(Path('events').read_text())
    snapshot = b.chain.rpc('evm_snapshot')
    set_base_fee(b, 40)  # below the account's ceiling
    assert b.shell('echo in; kill 1').stdout == 'in\n'
    until(lambda: 'the fee is above' in Path('events').read_text()[seen:], 'the claim to wait')
    assert b.chain.balance(b.seller.address) == balance
    set_base_fee(b, 1)
    until(lambda: f'fee {b.grant}: 0.000' in Path('events').read_text(), 'the fee in the log')
    assert b.chain.rpc('evm_revert', snapshot)
    b.chain.rpc('anvil_mine', '0x4')
    claimed(b, paid)


def begin(b, *words):
    return b.start(PROGRAM, 'compute', *words, '--rail', b.buyer.file, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                   stderr=subprocess.PIPE, text=True)


def pending(b):
    """The buyer's transactions in the pool."""
    pool = b.chain.rpc('txpool_content')['pending']
    return [tx for sender, txs in pool.items() if sender.lower() == b.buyer.address.lower() for tx in txs.values()]


def mine_again(b):
    b.chain.rpc('evm_setAutomine', True)
    b.chain.rpc('evm_mine')


def resumes(b):
    """a shell that is killed at its lock and interrupted at its award replaces what is stuck, pays once, and logs in"""
    Path('buyer.account.toml').write_text('replace_after = "1s"\n')
    words = 'shell', *b.options(), '--for', '1h', '--pay', '1.00', '-c', 'echo in; kill 1'
    count, = b.chain.call(b.rail.contract, 'count(address)', b.buyer.address)
    b.chain.rpc('evm_setAutomine', False)
    shell = begin(b, *words)
    until(lambda: pending(b), 'the lock')
    shell.kill()
    shell.wait()
    stuck, = pending(b)
    shell = begin(b, *words)
    until(lambda: [(tx['nonce'], tx['hash'] == stuck['hash']) for tx in pending(b)] == [(stuck['nonce'], False)], 'its replacement')
    b.chain.rpc('evm_mine')
    grant = until(lambda: [tx for tx in pending(b) if tx['nonce'] != stuck['nonce']], 'the award')[0]['input'][74:138]
    shell.send_signal(signal.SIGINT)
    said = shell.communicate(timeout=PATIENCE)[1]
    assert all(part in said for part in ('the same command', grant, b.rail.last(b.buyer))), said
    mine_again(b)
    assert (said := begin(b, *words).communicate(timeout=PATIENCE))[0] == 'in\n', said
    assert b.chain.call(b.rail.contract, 'count(address)', b.buyer.address) == [count + 1]
    assert claimed(b, b.rail.last(b.buyer))['id'] == grant


def at_once(b):
    """equal payments that run at once are separate payments"""
    said = [p.communicate(timeout=PATIENCE) for p in [begin(b, 'pay', '0.10', '--json') for _ in range(3)]]
    assert len({json.loads(out)['settlement'] for out, _ in said if out}) == 3, said


def loses_patience(b):
    """an unknown payment, and one that is never awarded, close their grants after `patience`"""
    Path(b.seller.file).write_text(Path(b.seller.file).read_text().replace('10m', '3s'))
    restart(b)
    for paid in 'ab' * 32, b.rail.pay(b.buyer, '1.00'):
        stays_unpaid(b, request(b, '--settlement', paid), 'unpaid: ')
    until(lambda: not workloads(), 'the workloads to be removed')


def award_late(b, name):
    """The payer stands still from the sending of its award until that is mined, after the provider has closed the grant."""
    b.buyer, b.seller = b.rail.party(f'{name}-buyer'), b.rail.party(f'{name}-seller', 'patience = "20s"')
    restart(b)
    until(lambda: b.seller.address in checked('compute', 'list', b.up.file, 'providers', '--json'), 'the new card')
    paid = b.rail.pay(b.buyer, '800.00')
    b.chain.rpc('evm_setAutomine', False)
    asking = begin(b, 'request', *b.options(), '--for', '30d', '--settlement', paid)
    grant = until(lambda: pending(b), 'the award')[0]['input'][74:138]
    asking.send_signal(signal.SIGSTOP)
    b.chain.rpc('evm_setNextBlockTimestamp', closed(b, grant)['logged_to'] // 1000 + 60)
    mine_again(b)
    asking.send_signal(signal.SIGCONT)
    said = asking.communicate(timeout=PATIENCE)[1]
    assert asking.returncode == 1 and paid in said, said
    return paid


def late(b):
    """a late award fails the command and has no effect; on the contract of 0.3.0 the provider releases the money"""
    assert b.rail.payment(award_late(b, 'new')).grant == 0
    b.rail.use_released_code()
    claimed(b, award_late(b, 'old'))
    assert ask('compute', 'refund', '--rail', b.buyer.file)['microusd'] == 800 * 10**6


sys.exit(main(pays, unpaid, crashes, resumes, at_once, fees, loses_patience, late))
