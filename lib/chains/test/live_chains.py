"""The reader against Uniswap's bytecode on anvil, through honest and faulty nodes; then reports into a contract."""
import contextlib
import itertools
import json
import math
import os
import queue
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from beacon_bed import COMMITTEE, FINALITY_BLOCKS, Beacon, JsonServer
from evm_bed import ETHER, RpcError, words
from frame import PROGRAM, facts, refused, run, write
from mutual_tls_bed import MutualTlsServer, client_pair
from node_bed import toml, toml_lines
from pools_bed import BLOCK_S, HISTORY_S, OBSERVATIONS, TRADER, Pools, latest_round
from service_bed import coalition_of, organism
from tap import PATIENCE, Missing, play, skip_all, until

UNIT = 10**8
SECP256K1_ORDER = 2**256 - 0x14551231950b75fc4402da1732fc9bebf


def oracle(sources, more=''):
    pairs = [{'base': 'ETH', 'quote': 'USDC', 'scale': 8,
              'sources': [{'max_age_ms': HISTORY_S * 1000, **s} for s in sources]}]
    return organism(folder, 'pools', 'price-oracle', f'cadence_ms = 250\npairs = {toml(pairs)}\n{more}')


def read(*sources, chain_file=None, **settings):
    """For each source its mantissa, or its state and why it has none."""
    _, out, said = run('oracle', 'read', oracle(sources), '--once', '--chain', chain_file or pools.chain_file,
                       '--settings', write(folder, 'settings.toml', toml_lines(**settings)))
    assert out, said
    results = {}
    for line in map(json.loads, out.splitlines()):
        if 'state' in line:
            results[line['source']] = f'{line["state"]}: {line.get("why")}'
        results.update({source: int(mantissa) for source, mantissa, _ in line.get('quotes', [])})
    return [results.get(i) for i in range(len(sources))]


def expect(*cases, **options):
    """Each case is a source, and its price or a part of the reason for having none."""
    for i, ((_, wanted), got) in enumerate(zip(cases, read(*(source for source, _ in cases), **options))):
        assert wanted in str(got) if isinstance(wanted, str) else got == wanted * UNIT, (i, wanted, got)


def serve(answer):
    return {'url': stack.enter_context(JsonServer(answer)).url}


def node(serving=serve, **changes):
    """An RPC node in front of anvil. For a method named here it answers change(result, *params), or its RpcError."""
    def answer(path, call):
        if isinstance(call, list):
            return [answer(path, one) for one in call]
        params = call.get('params', [])
        try:
            result = pools.chain.rpc(call['method'], *params)
            return {'id': call['id'], 'result': changes.get(call['method'], lambda r, *_: r)(result, *params)}
        except RpcError as e:
            return {'id': call['id'], 'error': {'code': -32000, 'message': str(e)}}
    return serving(answer)


def refusing(message, times=math.inf):
    """A change for node(): the first calls fail."""
    calls = itertools.count()

    def change(result, *_):
        if next(calls) < times:
            raise RpcError(message)
        return result
    return change


def reth(window=0):
    """It proves only blocks within --rpc.eth-proof-window, and its head is a block past the signed header."""
    def prove(result, _at, _keys, number):
        if int(pools.chain.rpc('eth_blockNumber'), 16) + 1 - int(number, 16) > window:
            raise RpcError('distance to target block exceeds maximum proof window')
        return result
    return node(eth_getProof=prove)


def beacon(change):
    """A beacon node that calls change(message) on its finality and optimistic updates."""
    def answer(path, _):
        message = pools.beacon.serve(path)
        if path.endswith('_update'):
            change(message)
        return message
    return serve(answer)


def hang_up(*_):
    raise ConnectionError


def archive(protocol='uniswap-v3', **keys):
    return pools.source(protocol, **{'nodes': [{'url': pools.chain.url}], **keys})


@contextlib.contextmanager
def running(*args):
    """Runs a command and gives wait(part), which waits for its next line with that text."""
    process = subprocess.Popen([PROGRAM, *args], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    lines = queue.Queue()
    threading.Thread(target=lambda: list(map(lines.put, process.stdout)), daemon=True).start()

    def wait(part):
        until(lambda: any(part in lines.get() for _ in range(lines.qsize())), part)
    try:
        yield wait
    finally:
        process.terminate()
        status = process.wait(PATIENCE)
    assert status == 0, list(lines.queue)


def prices():
    """storage proofs give what the pools' own functions give, also for windows in a ring that has wrapped"""
    history = [2010 + 37 * i % 101 for i in range(OBSERVATIONS + 3)]
    for price in history:
        pools.swap(price)
    expect((archive('uniswap-v2'), 2000), (pools.source('uniswap-v2'), 2000), (archive(), pools.price),
           (pools.source(), pools.price), (pools.source(finalized=True), history[-1 - FINALITY_BLOCKS]))
    windows = 1, 5 * BLOCK_S, 100, (OBSERVATIONS - 1) * BLOCK_S
    got = read(*(way(window_s=w) for w in windows for way in (archive, pools.source)))
    assert got[::2] == got[1::2] and len(set(got)) == len(windows), got
    assert abs(got[0] / UNIT / history[-2] - 1) < 1e-4, got


def curve():
    """Curve is asked by its selectors, for one whole coin"""
    answers = {'0xbb7b8b80': 5 * ETHER // 4, '0x5e0d443f' + words(2, 1, 10**6): ETHER // 2}
    nodes = [node(eth_call=lambda _, call, block: '0x' + words(answers[call['data']]))]
    expect((archive('curve-virtual-price', nodes=nodes, inverse=False), 1.25),
           (archive('curve-dy', nodes=nodes, i=2, j=1), 2))


def dirty_53():
    """dirty 53: a node that is a block behind gives no answer, and nodes that disagree give no quote"""
    honest, behind, down = node(), node(eth_getBlockByHash=lambda *_: None), serve(hang_up)
    liar = node(eth_call=lambda result, *_: '0x' + words(int(result[:66], 16) + 1) + result[66:])
    newer = node(eth_getBlockByNumber=lambda block, *_: {**block, 'timestamp': hex(int(block['timestamp'], 16) + 1)})
    wordy = [serve(lambda *_, text=pad + '€' * 500: {'error': {'message': text}}) for pad in ('', ' ')]
    expect(*((archive(nodes=[one]), 'connecting: node 0') for one in wordy))
    expect((archive(nodes=[honest, behind]), 'below quorum: node 1: it does not have the block'),
           (archive(nodes=[honest, liar]), 'below quorum: the nodes disagree'),
           (archive(nodes=[down, liar, behind, honest, node()], quorum=2), pools.price),
           (archive(nodes=[newer]), 'another time'), (archive(chain_id=1), 'not of chain 1'),
           (archive(nodes=[down]), 'connecting: node 0'), (archive(max_age_ms=1000), 'too old'))


def dirty_54():
    """dirty 54: a proof with a node left out is refused, and the next RPC node is asked"""
    def changed(change):
        return node(eth_getProof=lambda r, *_: {**r, 'storageProof': [{**s, **change(s)} for s in r['storageProof']]})
    short = changed(lambda s: {'proof': s['proof'][:-1]})
    earlier = node(eth_getProof=lambda _, at, keys, n: pools.chain.rpc('eth_getProof', at, keys, hex(int(n, 16) - 1)))
    expect((pools.source(execution=[short]), 'a node is missing'), (pools.source(execution=[earlier]), 'another hash'),
           (pools.source(execution=[short, serve(hang_up), node()]), pools.price),
           (pools.source(execution=[changed(lambda _: {'value': '0x1'})]), pools.price))


def execution_errors():
    """reth's proof window and geth's errors are shown, and another node is asked"""
    expect((pools.source(execution=[reth(), reth(window=64)]), pools.price))
    for error in 'header not found', 'missing trie node', 'historical state is not available':
        geth = node(eth_call=refusing(error), eth_getProof=refusing(error))
        expect((pools.source(execution=[geth]), error), (pools.source(execution=[geth, node()]), pools.price),
               (archive(nodes=[geth]), error), (archive(nodes=[geth, node()], quorum=1), pools.price))


def dirty_55():
    """dirty 55: a window longer than the pool's memory is refused by name"""
    window_s = (OBSERVATIONS - 1) * BLOCK_S + 1
    expect(*((way(window_s=window_s), 'older than what the pool remembers') for way in (archive, pools.source)))


def dirty_56():
    """dirty 56: a pool of another layout is refused"""
    empty, v2 = TRADER[2:], pools.addresses['uniswap-v2'][2:]
    token = f'{pools.chain.call("0x" + v2, "token0()")[0]:040x}'  # its slot 0 holds the supply
    expect((pools.source(pool=empty), 'above zero'), (pools.source(pool=empty, window_s=60), 'above zero'),
           (pools.source('uniswap-v2', pool=empty), 'above zero'), (pools.source(pool='12' * 20), 'no account'),
           (pools.source(pool=token), 'not a contract of this protocol'),
           (archive(pool=empty), 'not a contract of this protocol'), (archive(pool=v2), 'revert'))


def dirty_57():
    """dirty 57: a header that 341 of 512 signed is not read from, and one with a bit cleared is refused"""
    try:
        for pools.beacon.signers, wanted in (341, 'fewer than two thirds'), (342, pools.price):
            expect((pools.source(), wanted))
    finally:
        pools.beacon.signers = COMMITTEE
    cleared = beacon(lambda m: m['data']['sync_aggregate'].update(sync_committee_bits=b'\xfe' + b'\xff' * 63))
    expect((pools.source(beacon=[cleared]), 'wrong signature'),
           (pools.source(beacon=[cleared, serve(hang_up), {'url': pools.beacon.url + '/'}]), pools.price))


def dirty_58():
    """dirty 58: an unknown fork, and a checkpoint of another chain, leave the source connecting, by name"""
    later = beacon(lambda m: m.update(version='gloas'))
    expect((pools.source(beacon=[later]), 'connecting: beacon node 0: fork not known: gloas'),
           (pools.source(checkpoint='01' * 32), 'another chain'),
           (pools.source(checkpoint='02' * 32, beacon=[serve(lambda *_: pools.beacon.bootstrap())]), 'not the trusted'))
    for other in {'genesis_time': 1606824023}, {'genesis_validators_root': '03' * 32}, {'chain_id': 1}:
        file = write(folder, 'other.json', json.dumps({**pools.beacon.network, **other}))
        expect((pools.source(), 'another chain'), chain_file=file)


def habits():
    """a node that fails at catching up still gives a price, and its own words are shown when it cannot"""
    def failing(fails):
        return [serve(lambda path, _: (500, {'message': 'none yet'}) if fails(path) else pools.beacon.serve(path))]

    def far(path):
        return 'count=' in path and len(pools.beacon.serve(path)) < int(path.rpartition('=')[2])
    expect(*((pools.source(beacon=failing(fails)), pools.price) for fails in (
               far, lambda path: 'finality' in path, lambda path: 'count=' in path and not path.endswith('count=1'))),
           (pools.source(beacon=failing(lambda path: 'updates' in path)), 'updates: HTTP status 500: none yet'),
           (pools.source(beacon=[beacon(lambda m: m.update(padding=[0] * 500_000))]), '500000 JSON values'),
           (pools.source(execution=[reth()]), '--rpc.eth-proof-window'))


def gloas():
    """under Gloas the state root comes from the execution header that has the proven hash"""
    later = stack.enter_context(Beacon(pools.chain, ['deneb', 'electra', 'fulu', 'gloas']))
    keys = {'checkpoint': later.checkpoint, 'beacon': [{'url': later.url}]}
    other = pools.chain.rpc('eth_getBlockByNumber', '0x1', False)
    liars = [node(eth_getBlockByHash=lambda block, *_: {**block, 'stateRoot': other['stateRoot']}),
             node(eth_getBlockByHash=lambda *_: other)]

    def swapped(path, _):
        message = later.serve(path)
        if path.endswith('_update'):
            message['data']['attested_header']['execution_block_hash'] = other['hash']
        return message
    expect((pools.source(**keys), '`genesis_time`'), chain_file=write(folder, 'gloas.json', json.dumps(later.network)))
    expect((pools.source(**keys), pools.price), (pools.source(**keys, execution=[*liars, node()]), pools.price),
           *((pools.source(**keys, execution=[liar]), 'another hash') for liar in liars),
           (pools.source(checkpoint=later.checkpoint, beacon=[serve(swapped)]), 'wrong execution branch'),
           chain_file=write(folder, 'gloas.json', json.dumps({**later.network, 'genesis_time': later.genesis_time})))


def announced():
    """a fork that a beacon node announces and the reader does not know gets a warning, and prices go on"""
    def answer(path, _):
        return {'data': {'HEZE_FORK_EPOCH': '900000'}} if path == '/eth/v1/config/spec' else pools.beacon.serve(path)
    source = pools.source(beacon=[serve(answer)])
    with running('oracle', 'read', oracle([source]), '--chain', pools.chain_file) as wait:
        wait('beacon node 0 announces the fork heze for epoch 900000')
    expect((source, pools.price))


def mainnet():
    """the reader follows recorded mainnet data to its last block, and warns of the old checkpoint"""
    recording = Path(os.environ['MK_VECTORS'], 'open/light_client/mainnet')
    if not recording.exists():
        raise Missing('needs vectors/open/light_client')
    files = {file.stem: json.loads(file.read_text()) for file in recording.iterdir()}
    replay = serve(lambda path, _: next((content for name, content in files.items() if '/' + name in path), None))
    source = pools.source(chain_id=1, checkpoint=files['case']['trusted_block_root'][2:], beacon=[replay])
    with running('oracle', 'read', oracle([source])) as wait:
        wait('days old')
        wait('time: too old')


def follows():
    """a running reader follows the chain, and comes back after its nodes were down"""
    assert read(pools.source()) == [pools.price * UNIT]
    pools.keep_mining()
    down = threading.Event()

    def flaky(result, *_):
        return hang_up() if down.is_set() else result
    sources = pools.source(beacon=[beacon(flaky)]), archive(nodes=[node(eth_getBlockByNumber=flaky)], max_age_ms=12000)
    with running('oracle', 'read', oracle(sources), '--chain', pools.chain_file) as wait:
        for price in 1900, 2005:
            pools.swap(price)
            down.clear()
            for i in range(len(sources)):
                wait(f'[{i},"{price * UNIT}"')
            if price == 1900:
                down.set()
                wait('"quotes":[]')


def reverts(reason, contract, seq, time_ms, price, signatures):
    data = pools.chain.calldata('submit(uint64,uint64,int256,bytes)', seq, time_ms, price, 4 * 32, len(signatures))
    try:
        pools.chain.rpc('eth_call', {'to': contract, 'data': data + signatures.hex()}, 'latest')
    except RpcError as e:
        assert reason and reason in str(e), (reason, e)
    else:
        assert not reason, reason


def check_guards(used, unused, transaction):
    """Alters a submission that one contract has taken, and its twin has not seen."""
    data = bytes.fromhex(pools.chain.rpc('eth_getTransactionByHash', transaction)['input'][10:])
    seq, time_ms, price = (int.from_bytes(data[i:i + 32], 'big') for i in (0, 32, 64))
    a, b = data[160:225], data[225:290]
    high_s = a[:32] + (SECP256K1_ORDER - int.from_bytes(a[32:64], 'big')).to_bytes(32, 'big') + bytes([27 + 28 - a[64]])
    for reason, signatures in ((None, a + b), ('too few', a), ('ascend', a + a), ('ascend', b + a),
                               ('malformed', high_s + b), ('malformed', a + b + b'\0'), ('not a signer', bytes(130))):
        reverts(reason, unused, seq, time_ms, price, signatures)
    for tick in (seq + 1, time_ms, price), (seq, time_ms + 1, price), (seq, time_ms, price + 1):
        reverts('not a signer', unused, *tick, a + b)
    reverts('ahead of the block', unused, seq, time_ms + 3600_000, price, a + b)
    reverts('seq must rise', used, seq, time_ms, price, a + b)
    reverts('time must rise', used, seq + 1, time_ms, price, a + b)
    assert list(latest_round(pools.chain, used).values()) == [seq, price, time_ms // 1000, time_ms // 1000, seq]


def contract():
    """three members read a pool, and the relay brings their reports into the aggregator"""
    chain = pools.chain
    pools.keep_mining()
    account, address = chain.account(folder, 'relay')
    file = oracle([archive(), archive(max_age_ms=600_000)], 'evm = {deviation_bps = 50, heartbeat = "1h"}')
    with coalition_of(folder, [file]) as up:
        paying = '--rpc', chain.url, '--account', account, '--timeout', str(PATIENCE)
        args = up.organism('pools'), 'ETH/USDC', *paying
        made, twin = (facts('oracle', 'contract', *args) for _ in range(2))
        aggregator, relay = made['contract'], ('oracle', 'relay', *args, '--contract')
        assert (made['threshold'], len(made['signers']), chain.call(aggregator, 'decimals()')) == (2, 3, [8]), made
        assert latest_round(chain, aggregator) is None
        refused(2, 'no pair', 'oracle', 'contract', args[0], 'BTC/USDC', *paying)
        refused(1, 'no aggregator', *relay, address)

        sent = facts(*relay, aggregator, '--once')
        assert float(sent['price']) == pools.price, sent
        check_guards(aggregator, twin['contract'], sent['transaction'])
        with running(*relay, aggregator) as wait:
            wait('in the contract already')
            chain.rpc('anvil_setBalance', address, '0x0')
            pools.swap(2500)
            wait('trying again')
            chain.rpc('anvil_setBalance', address, hex(ETHER))
            wait('price 2500.00000000')
        assert latest_round(chain, aggregator)['answer'] == 2500 * UNIT
        assert chain.call(aggregator, 'getRoundData(uint80)', sent['seq'])[1] == float(sent['price']) * UNIT


def client_cert():
    """a node that demands a client certificate is read with it, and not without"""
    ours = client_pair(folder, 'reader')
    server = node(lambda answer: stack.enter_context(MutualTlsServer(answer, f'{folder}/reader-root.pem')))
    source = pools.source(nodes=[server.endpoint], quorum=1)
    expect((source, pools.price), client_cert={server.name: ours})
    assert isinstance(read(source)[0], str)


CASES = [prices, client_cert, curve, dirty_53, dirty_54, dirty_55, dirty_56, dirty_57, dirty_58, habits, execution_errors,
         gloas, announced, mainnet, follows, contract]
with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, contextlib.ExitStack() as stack:
    try:
        pools = stack.enter_context(Pools(folder))
    except Missing as missing:
        skip_all(CASES, missing)
    sys.exit(1 if play(CASES) else 0)
