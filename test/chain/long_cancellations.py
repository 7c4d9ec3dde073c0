#!/usr/bin/env python3
"""A market maker cancels its quotes behind a faulty node.

  long_cancellations.py PROGRAM
"""
import contextlib
import sys
from pathlib import Path

from chain_seeds import play_seeds
from evm_bed import ETHER, committed_bytecodes
from live_bed import ROOT, ask
from oracle_bed import PAIR, constant, oracle_file, pair
from seeds_services import WAIT, holds_when_final, limited_account, succeed
from service_bed import Running
from tap import free_port, until
from trial import Trial


def cancellation(s):
    """when its oracle stops, the contract refuses the maker's last quote"""
    account, _ = limited_account(s)
    lattice = s.enter_context(Trial(s.folder, '--slot', '12s', chain=contextlib.nullcontext(s.chain)))
    code = committed_bytecodes(Path(ROOT, 'harness', 'tokens.inc'))['TOKEN']
    coin, token = (s.chain.deploy(code, 18, 0, False) for _ in range(2))
    folder, bot = Path(s.folder, 'oracle'), Path(s.folder, 'bot')
    folder.mkdir()

    def last_nonce():
        return ask('searcher', 'show', bot / 'coalition.toml', *WAIT)['quote']['nonce']

    with Running(folder, oracle_file(folder, pair([constant(2000), constant('2000.0')]), cadence='1s')) as oracle:
        contract = succeed(s, 'searcher', 'new', lattice.file, '--rpc', s.node.url, '--account', account, '--wrapped', coin, '--maker', token,
                           '--pair', PAIR, '--oracle', oracle.organism('prices'), '--listen', f'127.0.0.1:{free_port()}', '-o', bot)['contract']
        for held in coin, token:
            s.chain.transact(held, 'set(address,uint256)', contract, 100 * ETHER)
        s.node.begin()
        # Its polling would use up the faults long before it cancels.
        s.node.hold_until_sent()
        s.daemon('searcher', 'run', bot / 'node.toml')
        until(last_nonce, 'a quote')
    holds_when_final(s, lambda: s.succeeded('cancel(uint64)'), 'a cancellation')
    assert s.chain.call(contract, 'least()')[0] > last_nonce()


sys.exit(play_seeds([cancellation], 40))
