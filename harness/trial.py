"""A lattice on a fresh chain, made and used by the commands that a user has."""
import contextlib
import json
import os
import re
import secrets
import subprocess
import urllib.request
from pathlib import Path

from chain_bed import fresh_chain
from evm_bed import ETHER
from lattice_hosts import LatticeHosts
from live_bed import PROGRAM, run
from service_bed import put_on_raft
from tap import Unanswered, free_ports, until

GWEI = 10**9
PATIENCE = 200
ATTEMPTS = 12


class SlotLost(Unanswered):
    """A deadline passed, as it may on a busy machine or after a kill."""


def fresh_address():
    return '0x' + secrets.token_hex(20)


def slot_seconds(quiet):
    """Stages have real deadlines, so a busy machine gets longer slots."""
    return min(max(quiet, round(os.getloadavg()[0] / os.cpu_count())), 15)


def retried(attempt):
    for _ in range(ATTEMPTS - 1):
        try:
            return attempt()
        except SlotLost as lost:
            print('# a slot was lost:', lost, flush=True)
    return attempt()


class Trial(contextlib.ExitStack):
    """A chain and the files of its lattice. The options are those of `lattice new`."""

    def __init__(self, folder, *options, name='dev', chain_id=31337, wallets=2, verbose=False, chain=None):
        super().__init__()
        self.folder, self.name, self.verbose, self.proposer = folder, name, verbose, None
        self.dir = os.path.join(folder, name)
        self.file = os.path.join(self.dir, 'lattice.toml')
        self.wallets = Path(folder, name + '-wallets.json')
        self.chain = self.enter_context(chain or fresh_chain('--no-mining', '--order', 'fifo', '--chain-id', str(chain_id),
                                                             '--accounts', str(wallets), '--config-out', self.wallets))
        self.account, self.address = self.chain.account(folder, name + '-proposer')
        self.searcher, _ = self.chain.account(folder, name + '-searcher')
        self.on_chain = '--rpc', self.chain.url, '--account', self.account
        self.builder, self.port = fresh_address(), free_ports(4)
        self.create(chain_id, options)
        self.callback(self.stop_proposer)

    def create(self, chain_id, options):
        endpoint = () if {'--endpoint', '--listen', '--relay'} & set(options) else ('--endpoint', f'http://127.0.0.1:{self.port}')
        self.ask('new', self.name, '--chain', chain_id, *self.on_chain, '--proposer', self.address, '--builder', self.builder,
                 *endpoint, '--port', self.port + 1, *options, '-o', self.dir)
        put_on_raft(*Path(self.dir).glob('*.toml'))

    def show(self, *words, at=''):
        if self.verbose:
            short = (str(word).replace(self.folder + '/', '') for word in words)
            print(at + '$ coalition', *(w if len(w) < 43 else w[:14] + '...' for w in short), flush=True)

    def run(self, *words):
        self.show('lattice', *words)
        with self.chain.deploying() if words[0] in ('new', 'deploy') else contextlib.nullcontext():
            return run('lattice', *map(str, words), timeout=PATIENCE)

    def ask(self, *words):
        status, out, err = self.run(*words, '--json')
        if status == 3 or 'is closed' in err or 'is over' in err:
            raise SlotLost(err.strip())
        assert status == 0, (words, err)
        return json.loads(out)

    def edit(self, organism, **values):
        """Changes keys of a content, and then the deployments that `lattice check` names."""
        path = Path(self.dir, organism + '.toml')
        for key, value in values.items():
            path.write_text(re.sub(rf'(?m)^{key} = .*', f'{key} = {value}', path.read_text()))
        while wrong := re.search(r'(\w+): (\w+).deployment must be (\w+)', self.run('check', self.file)[1]):
            path = Path(self.dir, wrong[1] + '.toml')
            path.write_text(re.sub(rf'(?m)^({wrong[2]} = .*deployment = ")\w+', rf'\g<1>{wrong[3]}', path.read_text()))

    def start_proposer(self):
        words = 'lattice', 'proposer', self.file, *self.on_chain, '--listen', f'127.0.0.1:{self.port}'
        self.show(*words, '&')
        self.proposer = subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', PROGRAM, *words], stdout=subprocess.DEVNULL)

    def stop_proposer(self):
        if self.proposer:
            self.proposer.terminate()
            assert self.proposer.wait(PATIENCE) == 0
        self.proposer = None

    def watch(self, up):
        """Finds the pages of a member under `up --http`, and returns its name."""
        member = f'{self.name}.zipnet-1'
        self.pages = up.members[member]['http']
        return member

    def fetch(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f'{self.pages}/{path}', timeout=PATIENCE) as answer:
            return answer.read().decode()

    def page(self, organism, slot):
        return json.loads(self.fetch(f'{organism}.json?slot={slot}'))

    def metric(self, name):
        return float(re.search(rf'(?m)^coalition_{name}{{.*}} (.*)', self.fetch('metrics'))[1])

    def commit(self, organism, stream, slot, grace=None):
        """Waits for a slot's commit. With grace, the slot is lost when so many more have passed."""
        def decided():
            page = self.page(organism, slot)
            passed = (page['now_ms'] - page['clock']['genesis_ms']) // page['clock']['slot_ms'] - slot
            return (stream in page['commits'] or (grace is not None and passed >= grace)) and page
        found = until(decided, f'{stream} of slot {slot}')['commits'].get(stream)
        if found is None or found.get('cause', 'Done') != 'Done':
            raise SlotLost(f'{organism}: {found and found["cause"]}')
        return found

    def sign(self, wallet=1, **fields):
        """A transfer of 0.01 ether from one of the chain's wallets."""
        sender = self.chain.senders[wallet]
        return self.chain.rpc('eth_signTransaction', {
            'from': sender, 'to': fresh_address(), 'value': hex(ETHER // 100), 'gas': hex(21000),
            'maxFeePerGas': hex(3 * GWEI), 'maxPriorityFeePerGas': hex(GWEI),
            'nonce': self.chain.rpc('eth_getTransactionCount', sender, 'latest'), **fields})

    def bid(self, order, *options):
        if not Path(self.file).with_name('seats').exists():  # `up` has rewritten the lattice
            options = '--rpc', self.chain.url, *options
        return self.ask('bid', self.file, '--pay', ETHER // 10, '--account', self.searcher, '--slot', order['slot'],
                        '--depends-on', order['hash'], *options)

    def candidate(self, slot):
        candidate = self.commit('atelier', 'candidates', slot, grace=1)
        if candidate['bid'] is None:
            self.block(candidate)  # the wallet's next nonce depends on it
            raise SlotLost('the bid came too late')
        return candidate

    def block(self, candidate):
        self.commit('relay', 'accepted', candidate['slot'], grace=2)
        return until(lambda: self.chain.rpc('eth_getBlockByNumber', hex(candidate['number']), False), 'the block')

    def build(self, refund):
        """One order and one bid, up to their block; returns the candidate."""
        order = self.ask('send', self.file, self.sign(), '--refund', refund)
        self.bid(order)
        candidate = self.candidate(order['slot'])
        self.block(candidate)
        return candidate


class OwnersTrial(Trial):
    """The same lattice, running on four owners' hosts. Its clients have the first files."""

    def create(self, chain_id, options):
        self.hosts = LatticeHosts(self.folder, self.name, self.show)
        self.enter_context(self.hosts)
        owners = self.hosts.prepare()
        with self.chain.deploying():
            self.hosts.create('--chain', chain_id, *self.on_chain, '--proposer', self.address, '--builder', self.builder, *options, *owners,
                              '--pool-readers', 'all')
        self.hosts.send('north', self.name, '.')
        self.hosts.found('--rpc', self.chain.url, '--endpoint', f'http://127.0.0.1:{self.port}')
        self.pages = f'http://127.0.0.1:{self.hosts.port["north"] + 1}'


def payments(refund):
    return {'0x' + p['to']: int(p['amount']) for p in refund['payments']}
