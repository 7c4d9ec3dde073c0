#!/usr/bin/env python3
"""Two lattices of examples/superchain.toml, each on a chain of its own, with intents and ledger across them.

  long_superchain.py PROGRAM

Speaks TAP.
"""
import contextlib
import shutil
import sys
import tempfile
import time
from pathlib import Path

import coalition
from evm_bed import ETHER
from live_bed import ROOT, ask, checked
from coalition.intents import Intents, order_of
from service_bed import Running, example, put_on_raft
from tap import PATIENCE, play, until
from trial import Trial, fresh_address, retried, slot_seconds

SLOT = '--slot', f'{slot_seconds(5)}s'


def superchain(folder):
    """The example and the two organisms, as they are shipped."""
    shutil.copy(Path(ROOT, 'examples/price-feed.toml'), folder)
    file = shutil.copy(Path(ROOT, 'examples/superchain.toml'), folder)
    put_on_raft(file)
    return Running(folder, file, '--http', '--with', example(folder, 'intents'), '--with', example(folder, 'ledger'))


def member_of(lattice):
    return lattice.ask('check', lattice.file)['stable_id'][:40]


def intent(*targets):
    soon = int(time.time() + 10 * PATIENCE) * 1000
    return {'user': '11' * 32, 'nonce': time.time_ns(), 'open_deadline': soon, 'fill_deadline': soon + 1, 'max_spent': [],
            'min_received': [{'token': '22' * 32, 'amount': 990, 'recipient': '11' * 32, 'chain_id': 8453}],
            'targets': [member_of(target) for target in targets]}


def build_block(up, lattice):
    """Returns the refund address of its order."""
    refund = fresh_address()
    lattice.watch(up)
    lattice.start_proposer()
    retried(lambda: lattice.build(refund))
    return refund


def check_ledger(bond, lattice, refund):
    key = {'member': member_of(lattice), 'account': refund[2:]}

    def booked():
        with contextlib.suppress(coalition.NotFound):
            return coalition.lookup(bond, 'balances', key)
    assert int(until(booked, 'the refund')['amount']) == ETHER * 9 // 100


def check_intents(bond, ethereum, base):
    router, target = Intents(bond, PATIENCE), member_of(base)

    def quoted():
        """False if the window ended before the quote."""
        published = router.publish(intent(ethereum, base))
        try:
            for waiting in router.open():
                router.quote(waiting['id'], target, 995)
        except coalition.Refused:
            return False
        routed = published.wait(PATIENCE)
        return routed['solver'] and routed

    routed = until(quoted, 'a quoted intent')
    assert (routed['member'], routed['solver'], int(routed['amount'])) == (target, bond.agent.peer, 995), routed

    anonymous = intent(base)
    slot = ethereum.ask('send', ethereum.file, order_of(anonymous).hex(), '--raw')['slot']
    routes = bond.open('routed', PATIENCE)

    def arrived():
        bond.agent.run(0.2)
        return [(at['member'], e['seen']['clock']) for at, row in routes.items() for e in row['intents'] if e['seen']]
    assert until(arrived, 'the anonymous intent') == [(target, slot)]


def spanned():
    """the ledger books the refunds of two chains, and an intent sent through one is routed to the other"""
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, *SLOT, name='ethereum.mainnet', chain_id=1) as ethereum, \
            Trial(folder, *SLOT, name='base.mainnet', chain_id=8453) as base, \
            superchain(folder) as up, coalition.Agent() as agent:
        assert ask('freeze', up.file)['coalition_id'] == ask('freeze', f'{ROOT}/examples/superchain.toml')['coalition_id']
        refunds = {lattice: build_block(up, lattice) for lattice in (ethereum, base)}
        for lattice, refund in refunds.items():
            check_ledger(agent.bind_file(up.organism('example.ledger')).wait(PATIENCE), lattice, refund)
        assert all(r[2:] in checked('get', up.organism('example.ledger'), '--map', 'balances') for r in refunds.values())
        check_intents(agent.bind_file(up.organism('example.intents')).wait(PATIENCE), ethereum, base)


sys.exit(play([spanned]))
