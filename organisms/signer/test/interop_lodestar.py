"""Lodestar and geth run a chain whose validators are half the signer's: interop_lodestar.py PROGRAM. Speaks TAP.

Neither finality nor a light client's two thirds can be had without the signer's half.
"""
import contextlib
import hashlib
import json
import os
import re
import socket
import subprocess
import time
from pathlib import Path

from frame import PATIENCE, Missing, facts, main, run, write
from node_bed import Node, background, fetch, subfolder, toml_lines
from service_bed import organism
from signer_bed import WAIT, listed, signer_file
from stock import outside
from tap import note, until

VALIDATORS, OURS, SLOT_S, CHAIN_ID = 16, 8, 3, 1337
FORKS = 'altair', 'bellatrix', 'capella'
BEACON, ENGINE, RPC = 'http://127.0.0.1:9596', 'http://127.0.0.1:8551', 'http://127.0.0.1:8545'  # the namespace is ours
POOL, PRICE = '11' * 20, 2345
BLS_ORDER = 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001
EPOCHS_S = 20 * 8 * SLOT_S


def interop_secret(index):
    return f'{int.from_bytes(hashlib.sha256(index.to_bytes(32, "little")).digest(), "little") % BLS_ORDER:064x}'


def beacon(path):
    status, text = fetch(BEACON + '/eth/' + path, Accept='application/json')
    return json.loads(text)['data'] if status == 200 else None


@contextlib.contextmanager
def program(folder, name, *command):
    """An outside program for the time of a block. A failure shows the end of its log."""
    log = Path(folder, name + '.log')
    env = {'PATH': os.environ['PATH'], 'HOME': folder, 'LODESTAR_PRESET': 'minimal', 'NODE_BACKEND': 'js'}
    with log.open('w') as out, subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', *map(str, command)], cwd=folder, env=env,
                                                stdin=subprocess.DEVNULL, stdout=out, stderr=out) as process:
        try:
            yield
        except Exception:
            for line in log.read_text().splitlines()[-15:]:
                note(f'{name}: {line[:300]}')
            raise
        finally:
            process.kill()


def lodestar(folder, name, *args):
    home = outside('lodestar').resolve()
    return program(folder, name, home / 'node/bin/node', home / 'node_modules/.bin/lodestar', *args, '--network=dev',
                   f'--dataDir={name}', f'--beaconNodes={BEACON}', f'--params.SECONDS_PER_SLOT={SLOT_S}',
                   '--params.TERMINAL_TOTAL_DIFFICULTY=0', *(f'--params.{f.upper()}_FORK_EPOCH=0' for f in FORKS))


def start_geth(stack, folder):
    """A chain of Shanghai with a pool's reserves in slot 8. Gives its first block's hash."""
    geth = outside('geth').resolve() / 'bin/geth'
    early = 'homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london'.split()
    pool = {'balance': '0', 'code': '0x00', 'storage': {f'0x{8:064x}': f'0x{10**18 << 112 | PRICE * 10**6:064x}'}}
    genesis = write(folder, 'genesis.json', json.dumps({
        'config': {'chainId': CHAIN_ID, **{f + 'Block': 0 for f in early}, 'terminalTotalDifficulty': 0, 'shanghaiTime': 0},
        'difficulty': '0', 'gasLimit': '30000000', 'alloc': {POOL: pool}}))
    subprocess.run([geth, 'init', '--datadir', folder + '/geth', genesis], check=True, capture_output=True)
    stack.enter_context(program(folder, 'geth', geth, '--datadir=geth', '--networkid', CHAIN_ID, '--nodiscover', '--maxpeers=0',
                                '--nat=none', '--ipcdisable', '--syncmode=full', '--cache=64', '--http',
                                '--authrpc.jwtsecret', write(folder, 'jwt', os.urandom(32).hex(), 0o600)))
    call = {'jsonrpc': '2.0', 'id': 1, 'method': 'eth_getBlockByNumber', 'params': ['0x0', False]}
    return until(lambda: json.loads(fetch(RPC, call, **{'Content-Type': 'application/json'})[1])['result']['hash'], 'geth')


def describe(folder):
    """The chain file, from the beacon node's own answers."""
    about, spec = until(lambda: beacon('v1/beacon/genesis'), 'the beacon node', 4 * PATIENCE), beacon('v1/config/spec')
    forks = {'phase0': 'GENESIS', **{f: f.upper() for f in FORKS}}
    return about['genesis_validators_root'], write(folder, 'chain.json', json.dumps({
        'preset': spec['PRESET_BASE'], 'seconds_per_slot': SLOT_S, 'genesis_time': int(about['genesis_time']),
        'genesis_validators_root': about['genesis_validators_root'],
        'forks': [{'name': name, 'version': spec[key + '_FORK_VERSION'], 'epoch': 0} for name, key in forks.items()]}))


def start_signer(stack, folder, root, chain):
    """One committee holds the first keys, 3 of 4. Gives the URL of `signer http`."""
    nodes, operator = [Node(folder, f'member-{i}') for i in range(4)], folder + '/operator.key'
    head = toml_lines(network='1d' * 32, operator=facts('key', 'new', operator)['peer'], acl=[],
                      committee=sorted(n.contact for n in nodes))
    file = signer_file(folder, 'v', 'bls-aggregate-g2', 3, 4, head, type_tag='eth2-validator.v1', chain=root[2:])
    store, as_operator = subfolder(folder, 'keys'), ('--key', operator, *WAIT)
    for i in range(OURS):
        write(store, f'{i}.hex', interop_secret(i), 0o600)
    facts('signer', 'import', file, store)
    for n in nodes:
        write(n.folder, 'node.toml', toml_lines(**n.keys, components=[{'file': file}]))
        stack.enter_context(background('host', 'start', '--unsupervised', n.file, '--found', stderr=stack.enter_context(n.log.open('w'))))
    facts('signer', 'import', file, store, *as_operator)
    facts('signer', 'chain', file, '--file', chain, *as_operator)
    unused = [{'pubkey': '0x' + line['key'], 'signed_blocks': [], 'signed_attestations': []} for line in listed('keys', file)]
    facts('signer', 'interchange', 'import', file, write(folder, 'history.json', json.dumps({
        'metadata': {'interchange_format_version': '5', 'genesis_validators_root': root}, 'data': unused})), *as_operator)
    server = stack.enter_context(background('signer', 'http', file, '--listen', '127.0.0.1:0', '--json'))
    return f'http://127.0.0.1:{json.loads(server.stdout.readline())["port"]}'


def finalized():
    time.sleep(SLOT_S / 3)  # a pace for the polls
    checkpoint = beacon('v1/beacon/states/head/finality_checkpoints')['finalized']
    return int(checkpoint['epoch']) > 0 and checkpoint['root']


def our_blocks():
    slots = range(1, int(beacon('v1/beacon/headers/head')['header']['message']['slot']) + 1)
    headers = [h['header']['message'] for slot in slots if (h := beacon(f'v1/beacon/headers/{slot}'))]
    return [h['slot'] for h in headers if int(h['proposer_index']) < OURS]


def proven_prices(folder, chain, checkpoint):
    source = {'chain_id': CHAIN_ID, 'pool': POOL, 'protocol': 'uniswap-v2', 'decimals': [6, 18], 'inverse': True,
              'checkpoint': checkpoint[2:], 'beacon': [{'url': BEACON}], 'execution': [{'url': RPC}]}
    file = organism(folder, 'oracle', 'price-oracle', toml_lines(
        cadence_ms=1000, pairs=[{'base': 'ETH', 'quote': 'USDC', 'scale': 8, 'sources': [source]}]))
    lines = [json.loads(line) for line in run('oracle', 'read', file, '--once', '--chain', chain)[1].splitlines()]
    prices = [int(quote[1]) for line in lines for quote in line.get('quotes', [])]
    if not prices:
        raise LookupError(lines)  # until() tells the last one
    return prices


def devnet(folder):
    """Lodestar attests and proposes through the signer, and the light client proves a price from it"""
    if [name for _, name in socket.if_nameindex()] != ['lo']:
        raise Missing('needs a network namespace, since Lodestar and geth listen for peers')
    outside('lodestar')
    with contextlib.ExitStack() as stack:
        first = start_geth(stack, folder)
        stack.enter_context(lodestar(
            folder, 'beacon', 'dev', f'--genesisValidators={VALIDATORS}', f'--startValidators={OURS}..{VALIDATORS - 1}',
            f'--genesisTime={int(time.time()) + 20}', f'--genesisEth1Hash={first}', f'--execution.urls={ENGINE}',
            '--jwt-secret=jwt', '--rest.namespace=*', '--listenAddress=127.0.0.1', '--discv5=false'))
        root, chain = describe(folder)
        url = start_signer(stack, folder, root, chain)
        stack.enter_context(lodestar(folder, 'client', 'validator', f'--externalSigner.url={url}', '--externalSigner.fetch'))
        checkpoint = until(finalized, 'finality', EPOCHS_S)
        blocks = until(our_blocks, "a block of the signer's", EPOCHS_S)
        assert until(lambda: proven_prices(folder, chain, checkpoint), 'a price', 2 * PATIENCE)[0] == PRICE * 10**8
        assert not any(v['validator']['slashed'] for v in beacon('v1/beacon/states/head/validators'))
        answers = dict(re.findall(r'status="(\d+)"} (\d+)', fetch(url + '/metrics')[1]))
        note(f'{len(blocks)} blocks of ours; answers by status: {answers}')
        assert answers['400'] == answers['404'] == answers['412'] == '0', answers


main(devnet)
