"""An Ethereum validator behind the remote signing API: live_validator.py PROGRAM. Speaks TAP."""
import json
import shutil
import signal
from pathlib import Path

from frame import facts, main, refused, run, until, write
from node_bed import fetch, subfolder
from remote_api import CHAIN, FORK_INFO, HEAD, KEY, KEYSTORES, PASSWORD, REQUESTS, SECRET, VERSION, vote_data
from service_bed import Running
from signer_bed import WAIT, served, signer_file, stock

SIGN = '/api/v1/eth2/sign/0x' + KEY


def validator_file(folder, name, t, n, **more):
    return signer_file(folder, name, 'bls-aggregate-g2', t, n, type_tag='eth2-validator.v1', chain=CHAIN, **more)


def vote(source, target):
    return {'type': 'ATTESTATION', 'fork_info': FORK_INFO, 'attestation': vote_data(32 * target, HEAD, source, target)}


def block(slot, proposer=0):
    header = {'slot': str(slot), 'proposer_index': str(proposer), 'parent_root': HEAD, 'state_root': HEAD, 'body_root': HEAD}
    return {'type': 'BLOCK_V2', 'fork_info': FORK_INFO, 'beacon_block': {'version': 'FULU', 'block_header': header}}


def history(slot, votes=(), chain=CHAIN):
    return {'metadata': {'interchange_format_version': '5', 'genesis_validators_root': '0x' + chain},
            'data': [{'pubkey': '0x' + KEY, 'signed_blocks': [{'slot': str(slot)}], 'signed_attestations': list(votes)}]}


def expect(url, status, body, part=''):
    got = fetch(url + SIGN, body)
    assert got[0] == status and part in got[1], (body, got)
    return got[1]


def keystores(folder):
    """EIP-2335's keystores open, but not with another password or after damage"""

    def importing(text, password=PASSWORD):
        return ('signer', 'import', validator_file(folder, 'v', 3, 4), write(folder, 'store', text),
                '--password-file', write(folder, 'password', password + '\r\n', 0o600))

    for store in KEYSTORES:
        assert facts(*importing(json.dumps(store)))['key'] == KEY
    refused(1, 'password is wrong; the blanks', *importing(json.dumps(KEYSTORES[0]).replace('262144', '1'), 'another '))
    refused(1, 'pubkey', *importing(json.dumps({**KEYSTORES[0], 'pubkey': KEY[::-1]})))


def assert_guard_is_needed(folder, up, url):
    expect(url, 412, block(9), 'guard')
    command = ('signer', 'interchange', 'import', up.dir, '--key', up.key, *WAIT)
    refused(1, 'guard', *command, write(folder, 'history', json.dumps(history(5, chain='11' * 32))))
    status, _, notes = run(*command, write(folder, 'history', json.dumps(history(5))))
    assert status == 0 and '1 block and 0 attestations for 1 of 1 key;' in notes[-1], (status, notes)


def assert_refusals(url):
    for status, body in ((412, block(5)), (200, block(6)), (200, block(6)), (412, block(6, 1)),
                         (200, vote(2, 3)), (412, vote(1, 4)), (412, vote(3, 3))):
        expect(url, status, body)
    expect(url, 400, {**block(7), 'signingRoot': HEAD}, 'signingRoot')
    expect(url, 412, {**block(7), 'fork_info': {**FORK_INFO, 'genesis_validators_root': HEAD}}, 'chain')
    expect(url, 413, {**block(7), 'padding': [0] * 500_000}, '500000 JSON values')
    assert fetch(url + SIGN[:-2] + '00', block(7))[0] == 404
    assert fetch(url + SIGN, block(7), Origin=url)[0] == 403
    assert fetch(url + '/api/v1/eth2/publicKeys', Host='rebound.example')[0] == 403
    assert fetch(url + '/upcheck', Host='probe.example')[0] == 200


def assert_guard_moves(folder, old):
    with Running(subfolder(folder, 'new'), validator_file(folder, 'new', 1, 1, key=KEY)) as new:
        facts('signer', 'carry', old.dir, new.dir, '--key', new.key, '--key', old.key, *WAIT)
        with served(new.dir) as url:
            for status, body in (412, block(6, 1)), (412, vote(1, 4)), (200, block(7)), (412, REQUESTS[-1]):
                expect(url, status, body)
        with served(new.dir, 1) as url:
            new.signal('new-1', signal.SIGSTOP)
            expect(url, 503, block(8))


def duties(folder):
    """an imported key signs the API's examples and nothing slashable, also after it has moved"""
    write(folder, 'old.settings.toml', 'allow = ["exit", "deposit"]\nsuccessor = "new/state/new.toml"')
    with Running(folder, validator_file(folder, 'old', 3, 4, key=KEY)) as up:
        facts('signer', 'import', up.organism('old'), write(folder, 'secret', SECRET, 0o600), '--key', up.key, *WAIT)
        with served(up.dir, options=('--genesis-fork', VERSION)) as url:
            assert fetch(url + '/upcheck')[0] == 200 and json.loads(fetch(url + '/api/v1/eth2/publicKeys')[1]) == ['0x' + KEY]
            assert_guard_is_needed(folder, up, url)
            for body in REQUESTS:
                expect(url, 200, body)
            signature = json.loads(fetch(url + SIGN, REQUESTS[0], Accept='application/json')[1])['signature']
            assert_refusals(url)
        export = ('signer', 'interchange', 'export', up.dir, Path(folder, 'left'))
        until(lambda: 'retire' in run(*export, '--timeout', 1)[2][-1], 'the refusal')
        assert not export[-1].exists()
        assert_guard_moves(folder, up)
        facts(*export, *WAIT)
        assert json.loads(export[-1].read_text()) == history(6, [{'source_epoch': '2', 'target_epoch': '3'}])
    stock('validator', KEY, REQUESTS[0]['signingRoot'][2:], signature[2:])


def unguarded(folder):
    """a key that is moved or exported before its history was imported is not taken for one that has none"""
    write(folder, 'old.settings.toml', 'successor = "new/state/new.toml"')
    with Running(folder, validator_file(folder, 'old', 1, 1, key=KEY)) as old:
        facts('signer', 'import', old.organism('old'), write(folder, 'secret', SECRET, 0o600), '--key', old.key, *WAIT)
        with Running(subfolder(folder, 'new'), validator_file(folder, 'new', 1, 1, key=KEY)) as new:
            facts('signer', 'carry', old.dir, new.dir, '--key', new.key, '--key', old.key, *WAIT)
            with served(new.dir) as url:
                assert_guard_is_needed(folder, new, url)
                expect(url, 200, block(9))
        facts('signer', 'interchange', 'export', old.dir, Path(folder, 'left'), *WAIT)
    assert json.loads(Path(folder, 'left').read_text())['data'] == []


def restored(folder):
    """a validator that is back from a backup signs nothing, and does not move, until its history is imported"""
    file, backup = validator_file(folder, 'v', 1, 1, key=KEY), Path(folder, 'backup')

    def importing(slot, target):
        text = json.dumps(history(slot, [{'source_epoch': '1', 'target_epoch': str(target)}]))
        return 'signer', 'interchange', 'import', up.dir, write(folder, 'history', text), '--key', up.key, *WAIT

    with Running(folder, file) as up:
        node = Path(up.dir, 'v-1')
        facts('signer', 'import', up.organism('v'), write(folder, 'secret', SECRET, 0o600), '--key', up.key, *WAIT)
        facts(*importing(5, 2))
        with served(up.dir) as url:
            expect(url, 200, vote(1, 3))
            facts(*importing(5, 3))  # the restored log replays this import, which must not count
            facts('backup', node / 'node.toml', '-o', backup)
            expect(url, 200, block(6))
    shutil.rmtree(node / 'state')
    facts('restore', backup, node, '--accept-loss', '--timeout', 1)
    with Running(folder, file) as up, served(up.dir) as url:
        expect(url, 412, block(6, 1), 'backup')
        with Running(subfolder(folder, 'new'), validator_file(folder, 'new', 1, 1, key=KEY)) as new:
            refused(1, 'backup', 'signer', 'carry', up.dir, new.dir, '--key', new.key, '--key', up.key, *WAIT)
        refused(1, 'older than the backup', *importing(5, 2))
        facts(*importing(6, 3))
        expect(url, 412, block(6, 1), 'slot')
        expect(url, 200, block(7))
    with Running(folder, file) as up, served(up.dir) as url:
        expect(url, 200, block(8))


main(keystores, duties, unguarded, restored)
