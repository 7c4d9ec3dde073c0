#!/usr/bin/env python3
"""A bundle that passes a simulation but would make the block invalid, on a node without a beacon node.

  live_spoilers.py PROGRAM

Speaks TAP.
"""
import contextlib
import re
import sys
import tempfile

from service_bed import Running
from tap import play
from trial import SlotLost, Trial, retried, slot_seconds


def nonce():
    """a delegated account's CREATE uses up the nonce of its transaction behind: the bundle is left out, and the order stays"""
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, Trial(folder, '--slot', f'{slot_seconds(4)}s', wallets=4) as t:
        delegated = t.chain.senders[2]
        t.chain.rpc('anvil_setCode', delegated, '0x5f5f5ff000')

        def attempt():
            order = t.ask('send', t.file, t.sign())
            with contextlib.suppress(SlotLost):  # the order is mined all the same, and the next one's nonce depends on it
                t.bid(order, '--tx', t.sign(3, to=delegated, gas=hex(100_000)), '--tx', t.sign(2))
            candidate = t.commit('atelier', 'candidates', order['slot'], grace=1)
            assert t.block(candidate)['transactions'] == [order['hash']]
            if not re.search(r'atelier_left_out_total{.*why="error".*} [1-9]', t.fetch('metrics')):
                raise SlotLost('the bid came too late')

        with Running(folder, t.file, '--http') as up:
            t.watch(up)
            t.start_proposer()
            retried(attempt)


sys.exit(play([nonce]))
