"""What operators bring from a validator client: live_migration.py PROGRAM. Speaks TAP."""
import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from chain_bed import chain_file, validator
from frame import PATIENCE, facts, main, refused, run, write
from program import PROGRAM
from remote_api import CHAIN, FORK_INFO, HEAD, KEY, KEYSTORES, PASSWORD, vote_data
from signer_bed import signer_file

METADATA = {'interchange_format_version': '5', 'genesis_validators_root': '0x' + CHAIN}


def vote(target, **more):
    return {'type': 'ATTESTATION', 'fork_info': FORK_INFO, 'attestation': vote_data(32 * target, HEAD, target - 1, target), **more}


def layouts(folder):
    """the folders of Lighthouse, Nimbus and Teku are read with their passwords, and without their other files"""
    store, history = json.dumps(KEYSTORES[1]), json.dumps({'metadata': METADATA, 'data': []}) + ' ' * 100_000

    def importing(client, files):
        for name, text in files.items():
            Path(folder, client, name).parent.mkdir(parents=True, exist_ok=True)
            write(Path(folder, client), name, text, 0o600)
        file = signer_file(folder, client, 'bls-aggregate-g2', 1, 1, type_tag='eth2-validator.v1', chain=CHAIN)
        return 'signer', 'import', file, Path(folder, client, 'keys')

    assert facts(*importing('lighthouse', {
        f'keys/0x{KEY}/voting-keystore.json': store, f'secrets/0x{KEY}': PASSWORD, f'keys/0x{KEY}/withdrawal-keystore.json': '{}',
        f'keys/0x{"aa" * 48}/remote_keystore.json': '{}', 'keys/validator_key_cache.json': '{}', 'keys/exported.json': history}))['key'] == KEY
    status, out, notes = run(*importing('teku', {'keys/a.json': store, 'passwords/a.txt': PASSWORD, 'keys/exited/b.json': '{}'}),
                             '--password-file', Path(folder, 'teku/passwords'))
    assert status == 0 and KEY in out and 'skipped the folder' in notes[0], (out, notes)
    refused(2, 'needs --password-file', *importing('locked', {'keys/one/keystore.json': store}))
    refused(2, 'b.json', *importing('damaged', {'keys/a.json': store, 'keys/b.json': store[:-9]}))
    refused(2, 'accounts backup', *importing('prysm', {'keys/direct/accounts/all-accounts.keystore.json': '{}'}))


def long_history(folder):
    """a history of 20 MiB comes through a pipe, with progress, and its last record counts"""
    with validator(folder, CHAIN) as v:
        votes = [{'source_epoch': '1', 'target_epoch': '2', 'signing_root': HEAD}] * 170_000 + [{'source_epoch': '6', 'target_epoch': '7'}]
        text = json.dumps({'metadata': METADATA, 'data': [{'signed_blocks': [], 'signed_attestations': votes, 'pubkey': '0x' + v.up.public}]})
        with subprocess.Popen([PROGRAM, *map(str, v.order('interchange import', '-'))], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as importing:
            importing.stdin.write(text[:-9])
            assert any('MiB' in line for line in importing.stderr)
            assert '170001 attestations' in importing.communicate(text[-9:], 2 * PATIENCE)[1]
        v.expect(412, vote(7))
        v.expect(200, vote(8))
        refused(2, 'milliseconds', *v.order('chain', '--file', chain_file(folder, 'mainnet', int(time.time()) * 1000, CHAIN, fulu=0)))


def large_requests(folder):
    """a large request is answered as a small one is, or gets 503 among many"""
    padding = 'ab' * 200_000
    with validator(folder, CHAIN) as v, ThreadPoolExecutor(6) as threads:
        signature = v.expect(200, vote(3))
        answers = set(threads.map(v.ask, [vote(3, padding=padding)] * 6))
        assert {a for a in answers if a[0] != 503} == {(200, signature)}, answers
        v.expect(412, vote(2, padding=padding))
        v.expect(400, vote(4, padding=padding, signingRoot=HEAD), 'signingRoot')
        v.expect(200, vote(4, padding=padding))


main(layouts, long_history, large_requests)
