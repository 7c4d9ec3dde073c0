#!/usr/bin/env python3
"""`make demo-superchain`: an intent goes through one chain's shuffle into another's block, and its user is paid."""
import argparse
import contextlib
import json
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
from demo_bed import perform, tell
from evm_bed import ETHER
from live_bed import ROOT, ask, run
from program import results
from service_bed import Running, put_on_raft
from tap import free_ports, until
from trial import PATIENCE, SlotLost, Trial, fresh_address, retried

CHAINS = {'ethereum.mainnet': 1, 'base.mainnet': 8453}
ROUTER, LEDGER, FEED = 'superchain.intents', 'superchain.ledger', 'price-feed.eur'
REFUND = ETHER * 9 // 100  # of a bid of 0.1 ether
WAIT = '--timeout', PATIENCE


def lay_out(folder: Path) -> str:
    """Copies the examples, and draws the ledger's signers. Returns its file."""
    for name in 'superchain', ROUTER, LEDGER, 'price-feed':
        shutil.copy(Path(ROOT, 'examples', name + '.toml'), folder)
        put_on_raft(folder / f'{name}.toml')  # so many members under majority trust would need more than two cores
    made = ask('ledger', 'new', folder / f'{LEDGER}.toml', '-o', folder / 'ledger', '--port', str(free_ports(3)))
    return str(made['file'])


class Story:
    def __init__(self, up: Running, ethereum: Trial, base: Trial) -> None:
        self.up, self.ethereum, self.base = up, ethereum, base
        self.members = {m['name']: m['stable_id'][:40] for m in ask('freeze', up.file)['lattices']}
        # The wallets of anvil are the same on both chains.
        self.account = Path(base.folder, 'user.account')
        self.account.touch(0o600)
        self.account.write_text(json.loads(base.wallets.read_text())['private_keys'][1], encoding='utf-8')
        self.user = base.chain.senders[1]

    def run(self, *words: object) -> tuple[int, str, str]:
        self.base.show(*words)
        status, out, err = run(*map(str, words), timeout=2 * PATIENCE)
        return status, out, err

    def lines(self, *words: object) -> list[Any]:
        status, out, err = self.run(*words, '--json')
        assert status == 0, err
        return [json.loads(line) for line in out.splitlines()]

    def send(self) -> None:
        tell('2. A user signs an intent: a transfer on each chain, while a euro costs at most 2 dollars.\n'
             "   The one on Ethereum has a nonce that is not its turn. The intent goes through Ethereum's shuffle.")
        self.leg = self.base.sign()
        signed, = self.lines('intents', 'sign', self.up.file, '--account', self.account, '--at-most', '2',
                             '--leg', f'base.mainnet={self.leg}', '--leg', f'ethereum.mainnet={self.ethereum.sign(nonce="0x9")}')
        self.intent = signed['intent']
        self.origin = self.ethereum.ask('send', self.ethereum.file, signed['order'], '--raw')['slot']
        slots = {at['lattice']: at['slot'] for at in self.lines('intents', 'where', self.up.file, '--intent', self.intent, *WAIT)}
        assert set(slots) == set(CHAINS), slots
        self.slot = slots['base.mainnet']

    def build(self) -> None:
        self.send()
        base = self.base
        tell(f'3. The router has sent a leg to slot {self.slot} of Base, where a searcher bids 0.1 ether behind it.')
        leg = base.chain.rpc('web3_sha3', self.leg)
        try:
            bid = base.bid({'slot': self.slot, 'hash': leg})
        except SlotLost:
            base.block(base.commit('atelier', 'candidates', self.slot, grace=1))  # the user's next nonce depends on it
            raise
        block = base.block(base.candidate(self.slot))
        assert block['transactions'] == [leg, bid['payment']], block
        shown, = base.commit('offer', 'routed', self.slot)['legs']
        assert '0x' + shown['tx'] == self.leg, shown
        tell(f'4. Block {int(block["number"], 16)} of Base has the leg, then the bundle.')

    def book(self) -> None:
        def attested() -> Any:
            status, out, _ = run('ledger', 'show', self.up.file, '--intent', self.intent, '--json')
            return status == 0 and json.loads(out)['landed'][0]['attestation'] and json.loads(out)

        row = until(attested, "the ledger's attestation", PATIENCE)
        tell('5. The ledger has the refund under its origin, Ethereum, and says that one leg of two has landed.')
        tell(self.run('ledger', 'show', self.up.file, '--intent', self.intent)[1])
        origin, (landed,) = row['origin'], row['landed']
        assert (origin['member'], origin['slot']) == (self.members['ethereum.mainnet'], self.origin), row
        assert origin['legs'] == 2 and not row['complete'] and origin['tick'], row
        assert landed['at'] == {'member': self.members['base.mainnet'], 'slot': self.slot} and int(landed['amount']) == REFUND, row
        at = json.dumps({'member': origin['member'], 'slot': origin['slot']})
        status, shared, err = run('get', self.up.file, at, '--map', 'shared')
        assert status == 0 and self.user[2:].lower() in shared and str(REFUND) in shared, (shared, err)

    def explain(self) -> None:
        tell('The other leg is lost, and `intents legs` says why.')
        status, out, err = self.run('intents', 'legs', self.up.file, '--intent', self.intent, '--json', *WAIT)
        tell(out)
        states = {leg['lattice']: leg['state'] for leg in results(out)}
        assert status == 1 and states == {'base.mainnet': 'landed', 'ethereum.mainnet': 'lost'}, (out, err)
        tell('A leg that is signed for the wrong chain is refused at once:')
        status, _, err = self.run('intents', 'publish', self.up.file, '--account', self.account, '--leg', f'ethereum.mainnet={self.leg}')
        tell(err)
        assert status == 2 and 'signed for chain 8453' in err, err

    def claim(self) -> None:
        base, before = self.base, self.base.chain.balance(self.user)
        claim = 'ledger', 'claim', self.up.file, '--intent', self.intent, *base.on_chain, *WAIT
        tell("6. Base's settlement pays the refund into the escrow, and not to the user.")
        status, out, err = base.run('settle', base.file, self.slot, *base.on_chain, *WAIT)
        tell(out)
        assert status == 0 and base.chain.balance(self.user) == before, err
        tell('7. The escrow releases it on the signatures of tally and of the ledger.')
        status, out, err = self.run(*claim)
        tell(out + f"The user's balance has grown by {base.chain.balance(self.user) - before} wei.")
        assert status == 0 and base.chain.balance(self.user) == before + REFUND, err
        tell('It refuses a second claim:')
        status, _, err = self.run(*claim)
        tell(err)
        assert status == 1 and 'released' in err and base.chain.balance(self.user) == before + REFUND, err

    def withdraw(self) -> None:
        tell('8. An intent whose limit is not met stays open, until the key that published it withdraws it.')
        key = Path(self.base.folder, 'user.key')
        ask('key', 'new', key)
        published, = self.lines('intents', 'publish', self.up.file, '--account', self.account, '--at-least', '2', '--key', key,
                                '--leg', f'base.mainnet={self.base.sign()}', *WAIT)
        assert [x['id'] for x in self.lines('intents', 'list', self.up.file, *WAIT)] == [published['intent']]
        self.lines('intents', 'withdraw', self.up.file, '--intent', published['intent'], '--key', key, *WAIT)
        assert not self.lines('intents', 'list', self.up.file, *WAIT)

    def build_without_router(self) -> None:
        tell('9. The router is stopped. Base builds on time.')
        router = [m for m in self.up.members if m.startswith(ROUTER)]
        for member in router:
            self.up.signal(member, signal.SIGSTOP)

        def build() -> Any:
            candidate = self.base.build(fresh_address())
            if self.base.commit('offer', 'routed', candidate['slot'])['routes']:
                raise SlotLost('the router had closed it before it stopped')
            return candidate

        candidate = retried(build)
        assert int(self.base.block(candidate)['timestamp'], 16) == candidate['time'], candidate
        tell(f'Slot {candidate["slot"]} had no route, and has its block.')
        for member in router:
            self.up.signal(member, signal.SIGCONT)

    def play(self) -> None:
        retried(self.build)
        self.book()
        self.explain()
        self.claim()
        self.withdraw()
        self.build_without_router()


def replay(up: Running, trial: Trial) -> None:
    tell('10. All logs replay, and every pointer resolves.')
    trial.show('replay', up.dir)
    report = ask('replay', up.dir)
    evidence = report['evidence']
    assert report['ok'] and {ROUTER, LEDGER, FEED, 'base.mainnet.offer'} <= {r['component'] for r in report['replays']}, report
    assert evidence['unresolved'] is None and evidence['in_logs'] == evidence['pointers'] > 0, evidence
    tell(f'{evidence["in_logs"]} of {evidence["pointers"]} pointers were found in the logs.')


@contextlib.contextmanager
def running(slot: str, verbose: bool = True) -> Iterator[Story]:
    with tempfile.TemporaryDirectory(prefix='coalition-superchain-') as name, contextlib.ExitStack() as stack:
        folder = Path(name)
        ledger, router = lay_out(folder), folder / f'{ROUTER}.toml'
        ethereum, base = trials = [
            stack.enter_context(Trial(name, '--slot', slot, '--router', router, '--ledger', ledger, name=chain, chain_id=chain_id,
                                      verbose=verbose)) for chain, chain_id in CHAINS.items()]
        options = ['--http', '--with', folder / 'price-feed.toml', '--with', ledger,
                   '--source', f'{FEED}=exec:{Path(ROOT, "examples", "prices")}']
        base.show('up', folder / 'superchain.toml', *options, '&')
        with Running(name, folder / 'superchain.toml', *options) as up:
            for trial, number in (ethereum, 1), (base, 3):
                trial.file = f'{up.dir}/lattice-{number}.toml'  # with the operators that `up` has put in
                trial.watch(up)
                trial.start_proposer()
            yield Story(up, ethereum, base)
            for trial in trials:
                trial.stop_proposer()
        replay(up, base)


def demo() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--slot', metavar='DURATION', default='5s', help='of a slot (default: 5s)')
    slot = parser.parse_args().slot
    tell('1. Two fresh chains with a lattice each, and the rest of examples/superchain.toml.')
    with running(slot) as story:
        story.play()


if __name__ == '__main__':
    perform(demo)
