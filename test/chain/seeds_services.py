"""Chronicle's anchors, the oracle's relay and the searcher's commands. long_*.py have the settlement, the escrow and the maker."""
import contextlib
import json
from pathlib import Path

from evm_bed import committed_bytecodes
from faulty_node import GWEI
from live_bed import ROOT, ask
from oracle_bed import PAIR, constant, oracle_file, pair
from pools_bed import latest_round
from service_bed import Running, example
from tap import PATIENCE, until
from trial import Trial, fresh_address

WAIT = '--timeout', str(PATIENCE)


def limited_account(s):
    path, address = s.chain.account(s.folder, 'sender')
    Path(path + '.toml').write_text(f'max_gas_price_gwei = {s.ceiling // GWEI}\nmax_fee_gwei = {GWEI}\nreplace_after = "700ms"\n')
    return path, address


def succeed(s, *words):
    status, out, err = s.run(*words, '--json')
    assert status == 0, err
    return json.loads(out)


def finalized(s, account, *words):
    """Runs a command, and then follows its transaction until it is final."""
    result = succeed(s, *words)
    succeed(s, 'account', 'follow', account, '--rpc', s.node.url)
    return result


def holds_when_final(s, condition, what):
    def check():
        with s.node.lock:
            return condition() and (s.node.finalize() or condition())
    until(check, what, 3 * PATIENCE)


def anchors(s):
    """Three members share one account."""
    account, _ = limited_account(s)
    s.node.begin()
    anchor = finalized(s, account, 'chronicle', 'contract', '--rpc', s.node.url, '--account', account)['anchor']
    file = Path(example(s.folder, 'chronicle'))
    file.write_text(file.read_text().replace('"file"', f'"{anchor}"\nanchor_every = 1'))
    settings = Path(s.folder, 'chronicle.settings.toml')
    settings.write_text(f'rpc_url = "{s.node.url}/member"\naccount = "{account}"\n')
    with Running(s.folder, file) as up:
        members = [Path(up.dir, name, 'node.toml') for name in up.members if name.startswith('chronicle')]
    for i, node in enumerate(members):
        own = settings.with_name(f'member{i}.toml')  # the path of its URL tells the node whom to kill
        own.write_text(settings.read_text().replace('/member"', f'/member{i}"'))
        assert settings.name in node.read_text()
        node.write_text(node.read_text().replace(settings.name, own.name))
        s.daemon('host', 'start', '--unsupervised', node, path=f'member{i}')

    def count():
        appended = s.succeeded('append(bytes32,uint256,(uint64,bytes32,bytes32)[])')
        return s.chain.call(anchor.split(':')[2], 'count(bytes32)', appended[0]['input'][10:74])[0] if appended else 0

    for text in 'first', 'second':
        seq = ask('chronicle', 'append', up.file, 'other:note', text, '--key', up.key, *WAIT)['seq']
        holds_when_final(s, lambda n=seq: count() >= n, f'the anchor of entry {seq}')
    ask('chronicle', 'verify', up.file, '--rpc', s.chain.url, *WAIT)


def oracle(s):
    account, _ = limited_account(s)
    file = oracle_file(s.folder, pair([constant(2000), constant('2000.0')]), cadence='1s', evm={'deviation_bps': 50, 'heartbeat': '2s'})
    up = s.enter_context(Running(s.folder, file))
    words = up.organism('prices'), PAIR, '--rpc', s.node.url, '--account', account, *WAIT
    s.node.begin()
    contract = finalized(s, account, 'oracle', 'contract', *words)['contract']
    s.daemon('oracle', 'relay', *words, '--contract', contract)
    holds_when_final(s, lambda: len(s.succeeded('submit(uint64,uint64,int256,bytes)')) >= 3, 'three reports')
    assert latest_round(s.chain, contract)['answer'] == 200000


def searcher(s):
    """Nothing in the contract prevents a second withdrawal, so only the journal does."""
    account, address = limited_account(s)
    lattice = s.enter_context(Trial(s.folder, chain=contextlib.nullcontext(s.chain)))
    coin = s.chain.deploy(committed_bytecodes(Path(ROOT, 'harness', 'tokens.inc'))['TOKEN'], 18, 0, False)
    s.node.begin()
    contract = finalized(s, account, 'searcher', 'new', lattice.file, '--rpc', s.node.url, '--account', account, '--wrapped', coin,
                         '--pool', fresh_address(), '--pool', fresh_address(), '-o', 'bot')['contract']
    stock = {'from': s.chain.senders[0], 'to': coin, 'data': s.chain.calldata('set(address,uint256)', contract, 1000),
             'maxFeePerGas': hex(10**4 * GWEI), 'maxPriorityFeePerGas': hex(GWEI)}
    with s.node.lock:
        s.node.finalize()
        s.chain.rpc('eth_sendTransaction', stock)
        s.node.finalize()
    succeed(s, 'searcher', 'withdraw', 'bot/node.toml', '--amount', 1)
    finalized(s, account, 'searcher', 'withdraw', 'bot/node.toml', '--amount', 10)
    assert s.chain.call(coin, 'balanceOf(address)', address) == [11]


SCENARIOS = [anchors, oracle, searcher]
