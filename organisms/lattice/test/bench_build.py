#!/usr/bin/env python3
"""Times a slot of 60 orders and a bid, from the close of bids until a reader has the certified candidate.

  bench_build.py PROGRAM

Prints `ms`, and as `floor_ms` the node's simulation of the same transfers.
"""
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from live_bed import PROGRAM
from service_bed import Running
from tap import until
from trial import SlotLost, Trial, fresh_address, retried, slot_seconds

ORDERS = 60
SLOT_S = 2 * slot_seconds(3)
CLOSE_S = SLOT_S / 4


def build_ms(t, genesis, txs):
    until(lambda: 0.3 < (time.time() - genesis) % SLOT_S < 1, 'a slot to begin, in which all wallets can join')
    slot = int(time.time() - genesis) // SLOT_S + 2
    tail = [PROGRAM, 'get', t.file, '-c', 'atelier', '--stream', 'candidates', '-n', '2', '-t', '120']
    with subprocess.Popen(tail, stdout=subprocess.PIPE) as reader, ThreadPoolExecutor(ORDERS + 1) as pool:
        jobs = [pool.submit(t.ask, 'bid', t.file, '--pay', 10**17, '--account', t.searcher, '--slot', slot, '--timeout', 120),
                *(pool.submit(t.ask, 'send', t.file, tx, '--timeout', 120) for tx in txs)]
        came = [time.time() for _ in reader.stdout][-1]
    candidate = t.commit('atelier', 'candidates', slot, grace=1)
    if {job.result()['slot'] for job in jobs} != {slot} or len(candidate['orders']) != ORDERS or not candidate['bid']:
        raise SlotLost(f'{len(candidate["orders"])} orders met in slot {slot}')
    return 1000 * (came - (genesis + slot * SLOT_S - CLOSE_S))


def simulation_ms(chain):
    calls = [{'from': sender, 'to': fresh_address(), 'value': '0x1', 'gas': hex(21000)} for sender in chain.senders]
    began = time.monotonic()
    chain.rpc('eth_simulateV1', {'blockStateCalls': [{'calls': calls}]}, 'latest')
    return 1000 * (time.monotonic() - began)


def main():
    genesis = int(time.time())
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, '--slot', f'{SLOT_S}s', '--genesis', genesis, '--payload', 288, wallets=ORDERS) as t:
        t.edit('zipnet', places=210)
        with Running(folder, t.file, '--http') as up:
            t.watch(up)
            txs = [t.sign(wallet) for wallet in range(ORDERS)]
            print(f'ms={retried(lambda: build_ms(t, genesis, txs)):.1f} floor_ms={simulation_ms(t.chain):.1f}')


main()
