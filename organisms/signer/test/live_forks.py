"""A validator's signer knows its chain: live_forks.py PROGRAM. Speaks TAP."""
import hashlib
import json
import signal
import time

from chain_bed import MAINNET, PRIVATE, ROOT, chain_file, fork_info, signing_root, validator, version
from frame import facts, main, refused, until, write
from node_bed import fetch, subfolder
from service_bed import Running
from signer_bed import WAIT, listed, served, signer_file

FAR = 10**8  # epochs


def vote(info, source, target, slots=32):
    return {'type': 'ATTESTATION', 'fork_info': info, 'attestation': {
        'slot': str(slots * target), 'index': '0', 'beacon_block_root': ROOT,
        'source': {'epoch': str(source), 'root': ROOT}, 'target': {'epoch': str(target), 'root': ROOT}}}


def block(info, slot, fork='FULU'):
    header = {'slot': str(slot), 'proposer_index': '1', 'parent_root': ROOT, 'state_root': ROOT, 'body_root': ROOT}
    return {'type': 'BLOCK_V2', 'fork_info': info, 'beacon_block': {'version': fork, 'block_header': header}}


def selection(info, slot):
    return {'type': 'AGGREGATION_SLOT', 'fork_info': info, 'aggregation_slot': {'slot': str(slot)}}


def aggregate(info, slot, fork):
    attestation = {'aggregation_bits': '0x03', 'committee_bits': '0x' + '01' * 8, 'signature': '0x' + '00' * 96,
                   'data': {**vote(info, 0, 0)['attestation'], 'slot': str(slot)}}
    return {'type': 'AGGREGATE_AND_PROOF_V2', 'fork_info': info, 'aggregate_and_proof': {'version': fork, 'data': {
        'aggregator_index': '1', 'aggregate': attestation, 'selection_proof': '0x' + '00' * 96}}}


def leaving(info):
    return {'type': 'VOLUNTARY_EXIT', 'fork_info': info, 'voluntary_exit': {'epoch': '9', 'validator_index': '3'}}


def with_exit_root(body, chain):
    root = hashlib.sha256((9).to_bytes(32, 'little') + (3).to_bytes(32, 'little')).digest()
    return {**body, 'signingRoot': signing_root(root, 4, 'capella', chain)}


def history(folder, v, chain, slots=(), votes=()):
    return write(folder, 'history.json', json.dumps({
        'metadata': {'interchange_format_version': '5', 'genesis_validators_root': '0x' + chain},
        'data': [{'pubkey': '0x' + v.up.public, 'signed_blocks': [{'slot': str(s)} for s in slots],
                  'signed_attestations': [{'source_epoch': str(s), 'target_epoch': str(t)} for s, t in votes]}]}))


def mainnet(folder):
    """mainnet has Gloas' epoch, exits have Capella's version, the future is refused, and orders move and add forks"""
    fulu, gloas, later = (fork_info(MAINNET, fork) for fork in ('fulu', 'gloas', 8))
    slot = int(time.time() - 1606824023) // 12
    epoch = slot // 32
    with validator(folder, MAINNET) as v:
        begins = 505600 * 32
        until(lambda: facts(*v.order('chain'))['forks'][-1]['epoch'] == 505600, 'the revision that dates Gloas')
        until(lambda: v.ask(selection(fulu, begins))[0] == 400, "the end of Fulu's version")
        v.expect(200, selection(fulu, begins - 1))
        v.expect(200, selection(gloas, begins))
        v.expect(400, selection(gloas, begins - 1), 'fork')

        # The rest needs a present in Fulu, on whichever day it runs.
        facts(*v.order('chain', '--fork', f'gloas:{version("gloas")}:{epoch + 10}'))
        assert v.expect(200, leaving(fulu)) == v.expect(200, with_exit_root(leaving(fulu), MAINNET))
        v.expect(412, block(fulu, slot + 5 * 32), 'future')
        v.expect(412, vote(fulu, epoch, epoch + 5), 'future')
        refused(1, 'future', *v.order('interchange import', history(folder, v, MAINNET, [slot + 5 * 32])))
        refused(1, 'future', *v.order('interchange import', history(folder, v, MAINNET, votes=[(epoch + 5, 0)])))
        v.expect(200, vote(fulu, epoch - 2, epoch - 1))
        v.expect(400, selection(fork_info(MAINNET, 'electra'), slot), 'fork')
        v.expect(400, selection(later, slot), 'signer chain')
        v.expect(400, block(fulu, slot, 'HEZE'), 'version')
        v.expect(400, aggregate(fulu, slot, 'GLOAS'), 'version')
        v.expect(400, {'type': 'DEPOSIT', 'deposit': {'genesis_fork_version': version(9)}}, 'another chain')
        v.expect(400, selection(gloas, slot), 'fork')

        refused(1, 'cannot change', *v.order('chain', '--fork', f'fulu:{version("fulu")}:{epoch}'))
        refused(2, 'NAME:VERSION:EPOCH', *v.order('chain', '--fork', 'gloas'))
        forks = facts(*v.order('chain', '--fork', f'gloas:{version("gloas")}:{epoch}',
                               '--fork', f'heze:{version(8)}:{epoch + 1}'))['forks']
        assert [f['name'] for f in forks[-3:]] == ['fulu', 'gloas', 'heze'], forks
        v.expect(200, block(later, 32 * (epoch + 1), 'HEZE'))
        v.expect(400, vote(fulu, epoch - 1, epoch), 'fork')
        v.expect(400, selection(gloas, 32 * epoch - 1), 'fork')
        v.expect(200, aggregate(gloas, slot, 'GLOAS'))
        v.expect(400, aggregate(later, 32 * (epoch + 1), 'HEZE'), 'signingRoot')


def private_chain(folder):
    """on a chain that is not described nothing is signed on a guess"""
    info = fork_info(PRIVATE, 'fulu', 'electra', 10)
    registration = {'type': 'VALIDATOR_REGISTRATION', 'validator_registration': {
        'fee_recipient': '0x' + '11' * 20, 'gas_limit': '1', 'timestamp': '1', 'pubkey': '0x' + '22' * 48}}
    with validator(folder, PRIVATE) as v:
        refused(1, 'not described', *v.order('chain'))
        for body in leaving(info), registration, selection(info, 80):
            v.expect(400, body, 'signingRoot: it is needed')
        stated = signing_root((80).to_bytes(32, 'little'), 5, 'fulu', PRIVATE)
        confirmed = v.expect(200, {**selection(info, 80), 'signingRoot': stated})
        refused(1, "not the signer's", *v.order('chain', '--file', chain_file(folder, 'minimal', 0, MAINNET, fulu=0)))
        refused(2, 'ascend', *v.order('chain', '--file', chain_file(folder, 'minimal', 0, fulu=0, electra=1)))
        facts(*v.order('chain', '--file', chain_file(folder, 'minimal', 0, phase0=0, capella=0, electra=0, fulu=10)))
        assert v.expect(200, selection(info, 80)) == confirmed
        assert v.expect(200, leaving(info)) == v.expect(200, with_exit_root(leaving(info), PRIVATE))
        v.expect(200, registration)


def locked(folder, v, *duties):
    """Has the duties signed, then describes a chain that is in the middle of its epoch 100."""
    for body in duties:
        v.expect(200, body)
    facts(*v.order('chain', '--file', chain_file(folder, 'mainnet', int(time.time()) - 100 * 384 - 60, fulu=0)))


def freed(folder):
    """a guard that a far block and a wholly far vote have locked is freed"""
    info = fork_info(PRIVATE, 'fulu')
    with validator(folder, PRIVATE) as v:
        locked(folder, v, vote(info, 99, 100), block(info, 32 * FAR), vote(info, FAR, FAR + 1))
        v.expect(412, block(info, 32 * 101), 'guard')
        facts(*v.order('guard free', history(folder, v, PRIVATE, [32 * FAR], [(99, 100), (FAR, FAR + 1)])))
        v.expect(412, vote(info, 98, 100), 'guard')
        v.expect(412, block(info, 32 * 100), 'guard')
        v.expect(200, vote(info, 100, 101))
        v.expect(200, block(info, 32 * 101))


def freed_in_table(folder, slots=(32 * FAR,)):
    """so is the guard of a key of the table"""
    info = fork_info(PRIVATE, 'fulu')
    with validator(folder, PRIVATE) as v:
        facts(*v.order('create', '--keys', 2))
        v.up.public = listed('keys', v.up.signer)[1]['key']
        until(lambda: v.up.public in fetch(v.url + '/api/v1/eth2/publicKeys')[1], 'the new key to be served')
        locked(folder, v, block(info, 32 * FAR))
        v.expect(412, block(info, 32 * 101), 'guard')
        facts(*v.order('guard free', history(folder, v, PRIVATE, slots)))
        v.expect(412, block(info, 32 * 100), 'guard')
        v.expect(200, block(info, 32 * 101))


def freed_by_name(folder):
    """and also if only the committee remembers the far block"""
    freed_in_table(folder, slots=())


def not_freed(folder):
    """a vote that surrounds the present keeps votes locked, also if the history leaves it out"""
    info = fork_info(PRIVATE, 'fulu')
    with validator(folder, PRIVATE) as v:
        locked(folder, v, block(info, 32 * FAR), vote(info, 99, FAR))
        refused(1, 'blocks are freed', *v.order('guard free', history(folder, v, PRIVATE)))
        v.expect(200, block(info, 32 * 101))
        refused(1, 'surround', *v.order('guard free', history(folder, v, PRIVATE)))
        v.expect(412, vote(info, 100, 101), 'guard')


def carried(folder):
    """the chain moves with the key, and so does what was signed for the far future"""
    info = fork_info(PRIVATE, 'fulu')
    with validator(folder, PRIVATE) as v:
        locked(folder, v, block(info, 32 * FAR))
        past = history(folder, v, PRIVATE, [32 * FAR])
        facts(*v.order('guard free', past))
        file = signer_file(folder, 'new', 'bls-aggregate-g2', 1, 1, type_tag='eth2-validator.v1', chain=PRIVATE, key=v.up.public)
        with Running(subfolder(folder, 'new'), file) as new, served(new.dir) as url:
            facts('signer', 'carry', v.up.signer, new.dir, '--key', new.key, '--key', v.up.key, *WAIT)
            assert facts('signer', 'chain', new.dir)['forks'][0]['name'] == 'fulu'
            signing = f'{url}/api/v1/eth2/sign/0x{v.up.public}', block(info, 32 * 101)
            assert fetch(*signing)[0] == 412
            facts('signer', 'guard', 'free', new.dir, past, '--key', new.key, *WAIT)
            assert fetch(*signing)[0] == 200


def routes(folder):
    """Web3Signer's routes list the key, count answers, and tell when nothing can be signed"""
    with validator(folder, MAINNET, deadline=2) as v:
        def health():
            status, text = fetch(v.url + '/healthcheck', Host='probe.example')
            return status, json.loads(text)['status']

        until(lambda: health() == (200, 'UP'), 'health')
        assert [k['validating_pubkey'] for k in json.loads(fetch(v.url + '/eth/v1/keystores')[1])['data']] == ['0x' + v.up.public]
        until(lambda: v.ask({})[0] == 400, 'a refusal')
        assert 'signer_http_answers_total{status="400"} 1\n' in fetch(v.url + '/metrics')[1]
        v.up.signal('v-1', signal.SIGSTOP)
        until(lambda: health() == (503, 'DOWN'), 'the lack of a quorum')
        v.up.signal('v-1', signal.SIGCONT)
        until(lambda: health() == (200, 'UP'), 'health')


main(mainnet, private_chain, freed, freed_in_table, freed_by_name, not_freed, carried, routes)
