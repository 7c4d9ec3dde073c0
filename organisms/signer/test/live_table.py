"""Many validators in one committee: live_table.py PROGRAM. Speaks TAP."""
import contextlib
import json
import shutil
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from frame import facts, main, refused, run, until, write
from node_bed import Node, fetch, subfolder, toml_lines
from remote_api import CHAIN, FORK_INFO, HEAD, KEY, KEYSTORES, PASSWORD, REQUESTS, vote_data
from service_bed import Running
from signer_bed import WAIT, created, listed, served, signer_file, stock


def validator_file(folder, name, t, n, head='', **more):
    return signer_file(folder, name, 'bls-aggregate-g2', t, n, head, type_tag='eth2-validator.v1', chain=CHAIN, **more)


def vote(target, root=HEAD):
    return {'type': 'ATTESTATION', 'fork_info': FORK_INFO, 'attestation': vote_data(32 * target, root, target - 1, target)}


def other_vote(target):
    return vote(target, '0x' + '77' * 32)


def history(folder, keys, target):
    votes = [{'source_epoch': str(target - 1), 'target_epoch': str(target)}]
    return write(folder, 'history', json.dumps({
        'metadata': {'interchange_format_version': '5', 'genesis_validators_root': '0x' + CHAIN},
        'data': [{'pubkey': '0x' + key, 'signed_blocks': [], 'signed_attestations': votes} for key in keys]}))


def keys_of(file):
    return [line['key'] for line in listed('keys', file)]


def ask(url, key, body):
    return fetch(f'{url}/api/v1/eth2/sign/0x{key}', body)


def statuses(url, keys, body):
    with ThreadPoolExecutor(len(keys)) as threads:
        return {status for status, _ in threads.map(lambda key: ask(url, key, body), keys)}


def raw_keys(folder, numbers):
    for i in numbers:
        write(folder, f'z{i:03}.hex', '%064x\n' % (i + 1), 0o600)


def imported(folder):
    """a folder of keys is imported in two runs, is served without a restart, and signs once its history is in"""
    store, file = subfolder(folder, 'store'), validator_file(folder, 'v', 3, 4)
    raw_keys(store, range(3))
    write(store, 'deposit_data-1.json', '[]')
    first = facts('signer', 'import', file, store)['key']
    with Running(folder, file) as up, served(up.dir) as url:
        importing = ('signer', 'import', up.organism('v'), store, '--key', up.key, *WAIT)
        facts(*importing)
        assert keys_of(up.dir)[0] == first and len(keys_of(up.dir)) == 3
        raw_keys(store, range(3, 37))
        shutil.copy(store + '/z036.hex', store + '/z036-again.hex')
        write(store, 'zz.json', json.dumps(KEYSTORES[1]))
        refused(1, 'password is wrong', *importing, '--password-file', write(folder, 'password', 'another\n', 0o600))
        until(lambda: len(keys_of(up.dir)) == 3 + 32, 'the page before that keystore')
        write(store, 'zz.txt', PASSWORD + '\n', 0o600)
        facts(*importing)
        keys = keys_of(up.dir)
        assert len(set(keys)) == len(keys) == 38 and keys[-1] == KEY
        until(lambda: json.loads(fetch(url + '/api/v1/eth2/publicKeys')[1]) == sorted('0x' + k for k in keys), 'publicKeys')
        assert statuses(url, keys, vote(9)) == {412}
        partial = history(folder, [*keys[1:], keys[1], 'aa' * 48, 'bb' * 48], 5)
        status, out, notes = run('signer', 'interchange', 'import', up.dir, partial, '--key', up.key, *WAIT, '--json')
        assert (status, json.loads(out)['target']) == (0, 5), (status, out, notes)
        for part in '0 blocks and 38 attestations for 37 of 38 keys', '1 of 38 keys have no entry', 'skipped 2 entries':
            assert any(part in note for note in notes), (part, notes)
        assert statuses(url, keys[:1], vote(9)) == statuses(url, keys, vote(5)) == {412}
        assert statuses(url, keys[1:], vote(6)) == {200}
        unslashable = next(r for r in REQUESTS if r['type'] == 'RANDAO_REVEAL')
        status, text = fetch(f'{url}/api/v1/eth2/sign/0x{KEY}', unslashable, Accept='application/json')
        assert status == 200, text
        refused(1, 'leave behind', 'signer', 'rotate', up.organism('v'), '--key', up.key, *WAIT)
    stock('validator', KEY, unslashable['signingRoot'][2:], json.loads(text)['signature'][2:])


def published(folder):
    """each duty of the file's key has an outcome, beside a table too; the table's duties and health checks have none"""
    selection = {'type': 'AGGREGATION_SLOT', 'fork_info': FORK_INFO, 'aggregation_slot': {'slot': '7'}}
    with created(folder, validator_file(folder, 'v', 1, 1)) as up:
        facts('signer', 'create', up.signer, '--keys', 2, '--key', up.key, *WAIT)
        own, other = keys_of(up.signer)
        with served(up.signer) as url:
            assert fetch(url + '/healthcheck')[0] == 200
            assert [ask(url, key, body)[0] for key in (other, own) for body in (vote(2), selection)] == [200] * 4
        assert [list(o['result']) for o in listed('outcomes', up.signer)] == [['Signed']] * 2
        with served(up.signer, options=[up.signer] * 16) as url:
            assert [ask(url, own, body)[0] for body in (vote(3), selection)] == [200] * 2
        assert len(listed('outcomes', up.signer)) == 3


def doubled(folder):
    """a key that two signers hold, each with a guard of its own, is refused by a server of both"""
    with contextlib.ExitStack() as stack:
        ups = []
        for name, numbers in ('a', (0, 2, 3)), ('b', (2, 3, 4)):
            home = subfolder(folder, name)
            store, file = subfolder(home, 'store'), validator_file(home, name, 1, 1)
            raw_keys(store, numbers)
            facts('signer', 'import', file, store)
            up = stack.enter_context(Running(home, file))
            facts('signer', 'import', up.organism(name), store, '--key', up.key, *WAIT)
            facts('signer', 'interchange', 'import', up.dir, history(home, keys_of(up.dir), 1), '--key', up.key, *WAIT)
            ups.append(up)
        a, b = (set(keys_of(up.dir)) for up in ups)
        with served(ups[0].dir, options=[ups[1].dir]) as url:
            until(lambda: len(json.loads(fetch(url + '/api/v1/eth2/publicKeys')[1])) == 4, 'both tables')
            until(lambda: statuses(url, a ^ b, vote(2)) == {200}, 'the other keys to sign')
            answers = [ask(url, key, vote(2)) for key in a & b]
            assert [(status, 'two signers' in text) for status, text in answers] == [(412, True)] * 2, answers


def killed(folder):
    """under `trust = "majority"`, no key votes twice when all members get -9 in the middle of a batch"""
    with created(folder, validator_file(folder, 'v', 3, 4, 'trust = "majority"')) as up:
        facts('signer', 'create', up.signer, '--keys', 40, '--key', up.key, *WAIT)
        keys = keys_of(up.signer)
        with served(up.signer) as one, served(up.signer) as another, ThreadPoolExecutor(2 * len(keys)) as threads:
            for target in 2, 3:
                asked = {threads.submit(ask, url, key, body): key for key in keys
                         for url, body in ((one, vote(target)), (another, other_vote(target)))}
                next(as_completed(asked))
                up.kill(list(up.members))
                first = [asked[a] for a in asked if a.result()[0] == 200]
                assert sorted(first) == sorted(keys), [a.result() for a in asked]
                for key, a in zip(keys, list(asked)[::2]):
                    assert ask(one, key, other_vote(target) if a.result()[0] == 200 else vote(target))[0] == 412


def carried(folder):
    """the table and its guards move to another committee, and are exported from the old one"""
    write(folder, 'old.settings.toml', 'successor = "new/state/new.toml"')
    with created(folder, validator_file(folder, 'old', 3, 4)) as old:
        facts('signer', 'create', old.signer, '--keys', 35, '--key', old.key, *WAIT)
        keys = keys_of(old.signer)
        with served(old.signer) as url:
            assert statuses(url, keys, vote(3)) == statuses(url, keys[-1:], vote(4)) == {200}
        with Running(subfolder(folder, 'new'), validator_file(folder, 'new', 2, 2, key=keys[0])) as new:
            facts('signer', 'carry', old.signer, new.dir, '--key', new.key, '--key', old.key, *WAIT)
            assert keys_of(new.dir) == keys
            with served(new.dir) as url:
                assert statuses(url, keys, other_vote(3)) == statuses(url, keys[-1:], other_vote(4)) == {412}
                assert statuses(url, keys[:-1], vote(4)) == {200}
        facts('signer', 'interchange', 'export', old.signer, folder + '/left', *WAIT)
    left = json.loads(Path(folder, 'left').read_text())['data']
    assert [(e['pubkey'][2:], e['signed_attestations'][0]['target_epoch']) for e in left] == [
        (key, '4' if key == keys[-1] else '3') for key in keys]


def replaced(folder):
    """with two of two, a removed member deals its shares of the table to the new roster after a restart"""
    a, b, c = (Node(folder, name) for name in 'abc')
    operator = ('--key', folder + '/operator', *WAIT)
    file = validator_file(folder, 'v', 2, 2, toml_lines(operator=facts('key', 'new', operator[1])['peer'],
                                                        committee=[a.contact, b.contact]))
    with a.running([file], '--found'), contextlib.ExitStack() as later:
        with b.running([file], '--found'):
            facts('signer', 'create', file, '--keys', 4, *operator)
            facts('committee', file, '-c', 'v', '--remove', b.peer, *operator)
        later.enter_context(c.running([file]))
        facts('committee', file, '-c', 'v', '--add', c.peer, *operator)
        with b.running([file]):
            until(lambda: 'erased' in b.log.read_text(), 'the removed member to deal and erase')
        with served(file) as url:
            assert statuses(url, keys_of(file), vote(2)) == {200}


def restored(folder):
    """a member that is back from a backup signs for no key until the history of all is imported"""
    store, file, backup = subfolder(folder, 'store'), validator_file(folder, 'v', 1, 1), Path(folder, 'backup')
    raw_keys(store, range(3))
    facts('signer', 'import', file, store)

    def importing(some, target):
        return 'signer', 'interchange', 'import', up.dir, history(folder, some, target), '--key', up.key, *WAIT

    with Running(folder, file) as up, served(up.dir) as url:
        node = Path(up.dir, 'v-1')
        facts('signer', 'import', up.organism('v'), store, '--key', up.key, *WAIT)
        keys = keys_of(up.dir)
        facts(*importing(keys, 1))
        until(lambda: statuses(url, keys[1:], vote(3)) == {200}, 'the new keys to sign')
        facts(*importing(keys, 3))  # the restored log replays this import, which must not count
        facts('backup', node / 'node.toml', '-o', backup)
        assert statuses(url, keys, vote(4)) == {200}
    shutil.rmtree(node / 'state')
    facts('restore', backup, node, '--accept-loss', '--timeout', 1)
    with Running(folder, file) as up, served(up.dir) as url:
        assert 'backup' in ask(url, keys[2], other_vote(4))[1]
        refused(1, 'older than the backup', *importing(keys, 2))
        refused(1, keys[2], *importing(keys[:2], 4))
        facts(*importing(keys, 4))
        assert statuses(url, keys, vote(4)) == {412} and statuses(url, keys, vote(5)) == {200}


main(imported, published, doubled, killed, carried, replaced, restored)
