"""Legs that cannot land, on one lattice with a router: long_lost.py PROGRAM. Speaks TAP."""
import contextlib
import json
import signal
import sys
import tempfile
from pathlib import Path

from live_bed import ROOT, ask, run
from node_bed import subfolder
from service_bed import Running, on_raft
from tap import Missing, play, skip_all, until
from trial import PATIENCE, SlotLost, Trial, retried, slot_seconds

BASE, WAIT = 'base.mainnet', ('--timeout', str(PATIENCE))


class Routed(contextlib.ExitStack):
    def open(self):
        folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix='coalition-legs-')))
        for name in 'superchain', 'superchain.intents', 'price-feed':
            (folder / f'{name}.toml').write_text(on_raft(Path(ROOT, 'examples', f'{name}.toml').read_text().split('[atlas]')[0]))
        self.router = str(folder / 'superchain.intents.toml')
        self.trial = t = self.enter_context(Trial(str(folder), '--slot', f'{slot_seconds(2)}s', '--router', self.router, name=BASE, chain_id=8453))
        self.account = folder / 'user.account'
        self.account.touch(0o600)
        self.account.write_text(json.loads(t.wallets.read_text())['private_keys'][1])
        self.up = self.enter_context(Running(folder, folder / 'superchain.toml', '--http'))
        t.watch(self.up)

    def terms(self, tx):
        return '--account', str(self.account), '--leg', f'{BASE}={tx}'

    def loses(self, tx, reason):
        """Returns the intent. A busy machine may lose its leg at an earlier step, so it tries again."""
        def attempt():
            intent = ask('intents', 'publish', self.up.organism('superchain.intents'), *self.terms(tx), *WAIT)['intent']
            status, out, err = run('intents', 'legs', self.up.file, '--intent', intent, '--json', *WAIT, timeout=2 * PATIENCE)
            assert status == 1 and (leg := json.loads(out))['state'] == 'lost', (out, err)
            if reason not in leg['reason']:
                raise SlotLost(leg['reason'])
            return intent
        return retried(attempt)


def other_chain(r):
    """a leg for another chain is refused, also in a signed order; with a file that lacks the chain it is reported as lost"""
    with Trial(subfolder(r.trial.folder, 'other'), chain_id=1) as other:
        wrong = other.sign()
    status, out, err = run('intents', 'sign', r.router, *r.terms(wrong), '--json')
    assert status == 0 and 'chain 1, which is not checked' in err, err
    for verb, *words in ('sign', *r.terms(wrong)), ('publish', *r.terms(wrong)), ('publish', '--order', json.loads(out)['order']):
        status, _, err = run('intents', verb, r.up.file, *words)
        assert status == 2 and 'signed for chain 1, but base.mainnet builds for chain 8453' in err, (verb, err)
    intent = r.loses(wrong, 'another chain')
    until(lambda: 'is lost: it is signed for another chain' in run('intents', 'where', r.up.file, '--intent', intent)[2], '`where` to warn')


def reasons(r):
    """a leg is reported as lost if it cannot run, if no proposer takes its block, and if no block is built"""
    tx = r.trial.sign()
    r.loses(r.trial.sign(nonce='0x9'), 'its nonce')
    r.loses(tx, 'no proposer')
    r.trial.chain.process.send_signal(signal.SIGSTOP)
    r.callback(r.trial.chain.process.send_signal, signal.SIGCONT)
    r.loses(tx, 'built no block in time')


with Routed() as routed:
    try:
        routed.open()
    except Missing as why:
        skip_all([other_chain, reasons], why)
    failed = play([other_chain, reasons], routed)
sys.exit(failed)
