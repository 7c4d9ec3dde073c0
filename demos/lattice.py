#!/usr/bin/env python3
"""`make demo-lattice`: four owners take an order from a wallet to its refund on anvil, before and after they replace a host."""
import argparse
import contextlib
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
from demo_bed import perform, tell
from evm_bed import ETHER
from live_bed import ask
from service_bed import Running
from tap import until
from trial import GWEI, OwnersTrial, SlotLost, Trial, fresh_address, payments, retried

SNAPSHOT_FREE_SLOTS = 30
COVERS = 3


class Story:
    """One slot, in the steps of the specification. up is None on hosts. victims: {step: the process that is killed after it}."""

    def __init__(self, trial, up, victims):
        self.trial, self.up, self.victims = trial, up, victims
        self.killing = bool(victims)

    def passed(self, step):
        victim = self.victims.pop(step, None)
        if victim == 'proposer':
            self.trial.proposer.kill()
            self.trial.proposer.wait()
            self.trial.start_proposer()
        elif victim:
            tell(f'Meanwhile: kill -9 of {victim}; `up` starts it again.')
            self.up.kill([victim])

    def check_secrecy(self, raw):
        tell('3. The order is in no broadcast, and in no log before the pool that opened it.')
        pool = self.trial.commit('unseal', 'pool', self.slot)
        assert raw.hex() not in str(self.trial.commit('zipnet', 'broadcasts', self.slot))
        # This is how a pool ends its pointer, a few bytes before its only order.
        in_pool = bytes.fromhex(pool['broadcast']['commit'])
        for path in Path(self.up.dir).rglob('*'):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                before, found, _ = path.read_bytes().partition(raw)
                assert not found or in_pool in before[-40:], path

    def build(self):
        t, self.refund = self.trial, fresh_address()
        self.passed(1)
        tell('2. A wallet signs a transfer of 0.01 ether, and sends it sealed and anonymous.')
        raw = t.sign()
        with ThreadPoolExecutor() as wallet:
            sent = wallet.submit(t.ask, 'send', t.file, raw, '--refund', self.refund)
            if 2 in self.victims:
                until(lambda: sent.done() or t.metric('zipnet_clients') > COVERS, 'the wallet to join')
            self.passed(2)
        order = sent.result()
        self.slot = order['slot']
        if self.up and self.slot < SNAPSHOT_FREE_SLOTS:  # a snapshot may hold later commits too
            self.check_secrecy(bytes.fromhex(raw[2:]))
        else:
            tell('3. zipnet has broadcast it, and unseal has opened it.')
        self.passed(3)
        tell(f'4. A searcher bids 0.1 ether for the place behind it in slot {self.slot}.')
        bid = t.bid(order)
        self.passed(4)
        candidate = t.candidate(self.slot)
        self.passed(5)
        self.block = t.block(candidate)
        if self.killing and not self.block['transactions']:
            raise SlotLost('the proposer died with the block')
        assert self.block['transactions'] == [order['hash'], bid['payment']], self.block
        tell(f'5. Block {candidate["number"]} has the transfer, then the bundle, and nothing else.')

    def walk(self):
        t = self.trial
        t.proposer.send_signal(signal.SIGSTOP)
        try:
            tell('6. Five organisms are done, and tally waits.')
            lines = t.run('slot', t.file, self.slot, '--timeout', 60)[1]
            confirmed = t.chain.rpc('eth_blockNumber') != self.block['number']
        finally:
            t.proposer.send_signal(signal.SIGCONT)
        tell(lines)
        states = [line.split()[1] for line in lines.splitlines()[1:]]
        assert states[:5] == ['done'] * 5 and (confirmed or states[5] == 'waits'), lines
        self.passed(6)

    def settle(self):
        t = self.trial
        assert payments(t.commit('tally', 'refunds', self.slot)) == {
            self.refund: ETHER * 9 // 100, t.builder: ETHER * 2 // 1000, t.address.lower(): ETHER * 8 // 1000 + 21000 * GWEI}
        tell('7. One block later, tally has divided what the block earned.')
        self.passed(7)
        t.commit('tally', 'attestations', self.slot)
        tell('8. The contract pays, once.')
        status, out, err = t.run('settle', t.file, self.slot, *t.on_chain, '--timeout', 60)
        tell(out + f'eth_getBalance of the refund address: {t.chain.balance(self.refund)}')
        assert status == 0 and t.chain.balance(self.refund) == 90000000000000000, err
        self.passed(8)
        tell('It refuses a second attempt:')
        status, _, err = t.run('settle', t.file, self.slot, *t.on_chain, '--timeout', 60)
        tell(err)
        assert status == 1 and 'settled' in err, err

    def play(self):
        retried(self.build)
        self.walk()
        self.settle()


def linger(trial, slot):
    if sys.stdin.isatty():
        with contextlib.suppress(EOFError):
            input(f'\nIt goes on running: see {trial.pages}/lattice#{slot}. Enter ends it. ')


def play_owners(slot):
    tell('1. A fresh chain. Four owners and an aggregator start a lattice, and no secret leaves its machine.')
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, OwnersTrial(folder, *slot, verbose=True) as trial:
        tell(f'That took {len(trial.hosts.commands)} commands. A proposer takes its blocks.')
        trial.start_proposer()
        Story(trial, None, {}).play()
        tell("East's machine is lost. East brings the copy of its seats to a new one, and the others agree.")
        trial.hosts.lose('east')
        tell(trial.hosts.replace('east2', 'east').splitlines()[-1])
        tell('The wallet and the searcher still have the first files.')
        story = Story(trial, None, {})
        story.play()
        linger(trial, story.slot)


def play_one_operator(slot, kill_each):
    tell('1. A fresh chain, a lattice with its contract, and a proposer.')
    with tempfile.TemporaryDirectory(prefix='coalition-lattice-') as folder, \
            Trial(folder, *slot, verbose=True) as trial:
        trial.show('up', trial.file, '--http', '&')
        with Running(folder, trial.file, '--http') as up:
            trial.start_proposer()
            member = trial.watch(up)
            story = Story(trial, up, {6: member})
            story.play()
            assert trial.metric('tally_earned_wei_total') > ETHER // 10 and trial.metric('offer_bids_total') > 0
            for victim in [*up.members, 'proposer'] if kill_each else []:
                Story(trial, up, dict.fromkeys(range(1, 9), victim)).play()
            linger(trial, story.slot)
        tell('9. The logs of all six replay, and every pointer resolves.')
        trial.show('replay', up.dir)
        report = ask('replay', up.dir)
        evidence = report['evidence']
        assert report['ok'] and len({r['component'] for r in report['replays']}) == 6, report
        assert evidence['pointers'] > 0 and evidence['unresolved'] is None, evidence
        assert kill_each or evidence['in_logs'] == evidence['pointers'], evidence
        tell(f'{evidence["in_logs"]} of {evidence["pointers"]} pointers were found in the logs.')


def demo():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--slot', metavar='DURATION', help="of a slot, such as 5s (default: that of `lattice new`)")
    parser.add_argument('--one-operator', action='store_true', help='run it with `coalition up`, kill a member, and replay the logs')
    parser.add_argument('--kill-each', action='store_true', help='the same, again for each process, killing it at each step')
    options = parser.parse_args()
    slot = ['--slot', options.slot] if options.slot else []
    if options.one_operator or options.kill_each:
        play_one_operator(slot, options.kill_each)
    else:
        play_owners(slot)


perform(demo)
