"""What an oracle keeps to itself: its quotes, its store, and the key of its client certificate."""
import json
import os
import shutil
from pathlib import Path

from beacon_bed import JsonServer
from exchange_replay import Exchange
from frame import PATIENCE, facts, main, refused, run, until, write
from mutual_tls_bed import MutualTlsServer, client_pair
from node_bed import Node, fetch, subfolder, toml_lines
from oracle_bed import PAIR, constant, oracle_file, pair, tick_where
from sealing_bed import emulated_image, image_signer

MARK = 731_946_285_017  # a price that the median hides
ROUTES = '/', '/metrics', '/status', '/_page/overview'


def varint(n: int) -> bytes:
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def forms(price: int) -> list[bytes]:
    """As a source states it, and its mantissa in every encoding of ours."""
    binary = [varint(200 * price), varint(100 * price), *((100 * price).to_bytes(6, order) for order in ('little', 'big'))]
    return [str(price).encode(), *binary, *(b.hex().encode() for b in binary)]


def holders(folder: str, wanted: list[bytes]) -> list[str]:
    return [str(p.relative_to(folder)) for p in Path(folder).rglob('*')
            if p.is_file() and any(w in p.read_bytes() for w in wanted)]


def marked_oracle(node: Node, vendor: JsonServer) -> str:
    sources = [constant(2000), constant(2001), {'url': vendor.url, 'pointer': '/price'}]
    return str(oracle_file(node.folder, pair(sources), keys=toml_lines(committee=[node.contact])))


def tick_without_mark(file: str) -> dict[str, object]:
    def judged() -> object:
        tick = tick_where(file, [0, 1])
        return tick['sources'][2]['verdict'] == 'outlier' and tick
    return until(judged, 'the marked price to be an outlier')


def quotes(folder: str) -> None:
    """a sole attested member has a source's price in no file, backup, log, metric or page; another has it in its log"""
    emulator = f'{folder}/emulator'
    facts('emulator', emulator)
    ticks = []
    with JsonServer(lambda *_: {'price': MARK}) as vendor:
        for node in Node(folder, 'plain'), Node(folder, 'guest', attest=dict(source='emulator', emulator=emulator)):
            file = marked_oracle(node, vendor)
            with node.running([file], '--found'):
                ticks.append(tick_without_mark(file))
                token = facts('page', node.file)['token']
                commits = '/_page/commits/' + facts('organism', file)['organism_id'][:16]
                answers = [fetch(f'http://{node.http}{route}', Authorization=f'Bearer {token}') for route in (*ROUTES, commits)]
                assert {status for status, _ in answers} == {200}, answers
                write(node.folder, 'shown', json.dumps([answers, ticks[-1], run('status', file, '--json')]))
                facts('backup', node.file, '-o', f'{node.folder}/backup')
            assert run('replay', node.folder)[0] == 0
    assert {'state/log/000001.seg', 'backup/data/log/000001.seg'} <= set(holders(f'{folder}/plain', forms(MARK)))
    assert holders(f'{folder}/guest', forms(MARK)) == []
    assert len({(t['price'], t['confidence'], t['stale']) for t in ticks}) == 1, ticks


def store(folder: str) -> None:
    """with a store key neither the disk nor a backup shows a quote, and both open with that key alone"""
    node, key, other = Node(folder, 'node', store_key='../store.key'), f'{folder}/store.key', f'{folder}/other.key'
    backup, back = f'{folder}/backup', subfolder(folder, 'back')
    facts('key', 'new', key)
    facts('key', 'new', other)
    with JsonServer(lambda *_: {'price': MARK}) as vendor:
        file = marked_oracle(node, vendor)
        with node.running([file], '--found'):
            seq = tick_without_mark(file)['seq']
            assert f'{node.folder}/../store.key' in facts('backup', node.file, '-o', backup, '--with-key')['left_out']
        assert holders(folder, forms(MARK)) == [] and run('replay', node.folder)[0] == 0
        assert holders(backup, [b'price-oracle"\n', b'store_key', Path(node.key).read_bytes()]) == []

        text = Path(node.file).read_text()
        for why, wrong in (('another store key', text.replace('store.key', 'other.key')),
                           ('no key is given', text.replace('store_key', '# store_key')),
                           ('absent.key', text.replace('store.key', 'absent.key'))):
            wrong = write(node.folder, 'wrong.toml', wrong)
            for command in ('host', 'start', '--unsupervised', wrong, '--set-aside'), ('backup', wrong, '-o', f'{folder}/no'):
                status, _, said = run(*command)
                assert status == 2 and why in said[-1], (command, status, said)
        with node.running([file]):
            assert facts('oracle', 'explain', file, PAIR, '--seq', seq, '--timeout', PATIENCE)['seq'] == seq

        refused(2, '--store-key', 'restore', backup, back)
        refused(1, 'another store key', 'restore', backup, back, '--store-key', other)
        forged = Path(shutil.copytree(backup, f'{folder}/forged'))
        write(forged, 'manifest.json', (forged / 'manifest.json').read_text().replace('"time": "2', '"time": "3'))
        refused(1, 'was changed', 'restore', forged, back, '--store-key', key)
        (forged / 'manifest.mac').unlink()
        refused(2, 'not encrypted', 'restore', forged, back, '--store-key', key)
        assert os.listdir(back) == [] and run('restore', backup, '--check', '--store-key', key)[::2] == (0, [])

        shutil.rmtree(node.folder)
        facts('restore', backup, node.folder, '--store-key', key, '--accept-loss')
        with node.running([file]):
            assert facts('oracle', 'explain', file, PAIR, '--seq', seq, '--timeout', PATIENCE)['seq'] == seq


def certificates(folder: str) -> None:
    """a server that demands a certificate is read with the right one; each mistake is named"""
    ours, foreign = client_pair(folder, 'ours'), client_pair(folder, 'foreign')
    shared = write(folder, 'shared.key', Path(ours['key']).read_text())
    windows = write(folder, 'windows.pem', '\ufeff' + Path(ours['cert']).read_text().replace('\n', '\r\n'))
    with MutualTlsServer(lambda *_: {'price': 7}, f'{folder}/ours-root.pem') as server:
        file = oracle_file(folder, pair([{**server.endpoint, 'pointer': '/price'}]))
        for entries, status, words in (({server.name: {'cert': 'ours.pem', 'key': 'ours.key'}}, 0, '"700"'),
                                       ({server.name: {**ours, 'cert': windows}}, 0, '"700"'),
                                       ({}, 1, 'gave no quote'),
                                       ({'127.0.0.1:1': ours}, 1, 'gave no quote'),
                                       ({server.name: foreign}, 1, 'gave no quote'),
                                       ({server.name: {**ours, 'key': foreign['key']}}, 1, 'another certificate'),
                                       ({server.name: {**ours, 'cert': ours['key']}}, 1, 'no usable certificate'),
                                       ({server.name: {**ours, 'key': shared}}, 2, 'make it 0600'),
                                       ({server.name: {**ours, 'cert': 'absent.pem'}}, 2, 'absent.pem')):
            settings = write(folder, 'settings.toml', toml_lines(client_cert=entries))
            got = run('oracle', 'read', file, '--once', '--settings', settings)
            assert got[0] == status and words in got[1] + str(got[2]), (entries, got)


def header_files(folder: str) -> None:
    """a header's value comes from a secret's file; each mistake is named, and the secret never is"""
    secret = Path(folder, 'api key')
    with Exchange() as x:
        file = oracle_file(folder, pair([x.page(pointer='/data/0/price', credential='vendor')]))
        settings = write(folder, 'settings.toml', 'headers.vendor = { X-Key = "file:api key", Origin = "file://" }')
        refused(2, 'api key', 'oracle', 'read', file, '--once', '--settings', settings)
        for content, mode, why in ((b'Bearer s3cret', 0o644, 'make it 0600'), (b'\n', 0o600, 'empty'),
                                   (b's3cret\r\nHost: other', 0o600, 'several lines'), ('s3cret'.encode('utf-16'), 0o600, 'UTF-16'),
                                   (b'\xef\xbb\xbfBearer s3cret\r\n', 0o600, '')):
            secret.write_bytes(content)
            secret.chmod(mode)
            got = run('oracle', 'read', file, '--once', '--settings', settings)
            assert got[0] == (2 if why else 0) and why in str(got) and 's3cret' not in str(got), got
        assert (x.last_headers['X-Key'], x.last_headers['Origin']) == ('Bearer s3cret', 'file://')


def sealed(folder: str) -> None:
    """in an image a certificate's key and a header are sealed and the store's key derived; another image opens none"""
    emulator = f'{folder}/emulator'
    facts('emulator', emulator)
    image, other = (emulated_image(emulator, f'{folder}/image-{r}', r) for r in ('01', '02'))
    ours, node = client_pair(folder, 'ours'), Node(folder, 'guest', store_key='derived:store')
    with (image_signer(subfolder(folder, 'signer'), emulator) as signer,
          MutualTlsServer(lambda *_: {'price': 7}, f'{folder}/ours-root.pem') as server, Exchange() as x):
        assert run('seal', write(folder, 'token', 'an API token'), '--signer', signer.file, '--to', f'{image}/measured.json',
                   '-o', f'{node.folder}/token.sealed')[0] == 0
        assert run('seal', ours['key'], '--signer', signer.file, '--to', f'{image}/measured.json',
                   '-o', f'{node.folder}/client.sealed')[0] == 0
        node.keys.update(attest=dict(source='emulator', emulator=image),
                         sealing=dict(signer=signer.file, signer_key=signer.public, host_key=node.key))
        file = oracle_file(node.folder, pair([{**server.endpoint, 'pointer': '/price'}]),
                           pair([x.page(pointer='/data/0/price', credential='vendor')], base='BTC'),
                           keys=toml_lines(committee=[node.contact]))
        settings = dict(client_cert={server.name: dict(cert=ours['cert'], key='client.sealed')},
                        headers={'vendor': {'X-Key': 'file:token.sealed'}})
        with node.running([file], '--found', settings=settings):
            assert tick_where(file, [0])['price'] == '7.00'
            assert until(lambda: getattr(x, 'last_headers', None), 'a request')['X-Key'] == 'an API token'
            facts('backup', node.file, '-o', f'{node.folder}/backup')
        assert run('restore', f'{node.folder}/backup', node.folder, '--check')[0] == 0
        assert holders(node.folder, [Path(ours['key']).read_bytes().splitlines()[2], b'an API token']) == []

        status, _, said = run('host', 'start', '--unsupervised', write(node.folder, 'other.toml', Path(node.file).read_text().replace(image, other)))
        assert status == 2 and 'another store key' in said[-1], said
        node.keys.update(attest=dict(source='emulator', emulator=other), dir='fresh')
        with node.running([file], '--found', settings=settings):
            until(lambda: 'sealed to another image' in node.log.read_text(), 'the reason in the log')


main(quotes, store, certificates, header_files, sealed)
