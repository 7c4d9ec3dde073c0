#!/usr/bin/env python3
"""`lattice settle` and `ledger claim` behind a faulty node.

Two lattices and a ledger attest one refund. Each seed then pays it out on its own copy of the chain.

  long_payouts.py PROGRAM
"""
import sys
from pathlib import Path

from chain_seeds import play_seeds
from live_bed import ROOT
from seeds_services import WAIT, finalized, limited_account, succeed
from tap import Missing, skip_all
from trial import retried, slot_seconds

sys.path.append(str(Path(ROOT, 'demos')))
import superchain  # noqa: E402


def payouts(s):
    """the settlement and the escrow pay a refund once"""
    s.chain.rpc('anvil_setChainId', story.base.chain.chain_id)
    s.chain.rpc('anvil_loadState', state)
    account, _ = limited_account(s)
    paying, before = ('--rpc', s.node.url, '--account', account, *WAIT), s.chain.balance(story.user)
    s.node.begin()
    succeed(s, 'lattice', 'settle', story.base.file, story.slot, *paying)
    finalized(s, account, 'ledger', 'claim', story.up.file, '--intent', story.intent, *paying)
    assert s.chain.balance(story.user) == before + superchain.REFUND and len(s.succeeded()) == 2


superchain.tell = lambda _: None
try:
    with superchain.running(f'{slot_seconds(4)}s', verbose=False) as story:
        retried(story.build)
        story.book()
        state = story.base.chain.rpc('anvil_dumpState')
        sys.exit(play_seeds([payouts], 40))
except Missing as why:
    skip_all([payouts], why)
