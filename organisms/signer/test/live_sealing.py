"""Sealed credentials and derived keys: live_sealing.py PROGRAM. Speaks TAP. Quotes are the emulator's."""
import os
import secrets
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

from frame import PROGRAM, facts, main, refused, run, until, write
from node_bed import Node, subfolder, toml_lines
from sealing_bed import emulated_image, image_signer
from service_bed import stored_bytes
from signer_bed import HERE, WAIT, listed, signer_file, stock

# The generator, which is the public key of the secret 1.
G2 = ('93e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e'
      '024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8')


def images(folder):
    emulator = folder + '/emulator'
    assert run('emulator', emulator)[0] == 0
    return emulator, emulated_image(emulator, folder + '/ours', '01'), emulated_image(emulator, folder + '/other', '02')


def seal(signer, secret, out, *to):
    assert run('seal', secret, '--signer', signer.file, '-o', out, *(w for i in to for w in ('--to', i + '/measured.json'))) == (0, '', [])
    return out


def commands(folder):
    """an image keeps its keys over a restart, a refresh and a new member; another image gets others and opens nothing"""
    emulator, ours, other = images(folder)
    token, outside = secrets.token_hex(16), subfolder(folder, 'outside')
    plain = write(outside, 'token', token)
    with image_signer(subfolder(folder, 'signer'), emulator) as signer:
        def guest(image, file=signer.file, key=None):
            return '--signer', file, '--signer-key', key or signer.public, '--attest', image + '/attest.toml', *WAIT

        def derived(image, *options, label='a'):
            return facts('seal', 'derive', '--label', label, *guest(image), *options)['peer']

        sealed = seal(signer, plain, folder + '/token.sealed', ours)
        assert facts('seal', 'show', sealed)['rtmr2'] == '01' * 48
        assert run('seal', 'open', sealed, *guest(ours))[:2] == (0, token)
        status, out, err = run('seal', 'open', sealed, *guest(other))
        assert (status, out) == (1, '') and 'sealed to another image' in err[-1], err
        both = seal(signer, plain, folder + '/both.sealed', ours, other)
        saved = write(outside, 'saved', b'\xef\xbb\xbf' + Path(both).read_bytes().replace(b'\n', b'\r\n'))
        assert run('seal', 'open', saved, '--name', 'both.sealed', *guest(other), '-o', outside + '/opened')[:2] == (0, '')
        assert Path(outside, 'opened').read_text() == token and os.stat(outside + '/opened').st_mode & 0o777 == 0o600

        refused(2, 'sealed as "both.sealed"', 'seal', 'open', saved, *guest(ours))
        refused(2, 'not the pinned one', 'seal', 'open', sealed, *guest(ours, key='ab' * 96))
        for words in ('open', sealed), ('derive', '--label', 'a'):
            refused(2, '--signer-key', 'seal', *words, '--signer', signer.file, '--attest', ours + '/attest.toml')
        refused(2, 'not a file of `coalition seal`', 'seal', 'show', plain)
        refused(2, 'cut short', 'seal', 'show', write(outside, 'short', Path(sealed).read_bytes()[:200]))
        refused(2, 'must state mr_td, rtmr1 and rtmr2', 'seal', plain, '--signer', signer.file, '--to', emulator + '/measured.json', '-o', sealed)
        write(outside, 'published.json', Path(ours, 'measured.json').read_bytes())
        assert run('seal', plain, '--signer', signer.file, '--to', outside, '-o', outside + '/by-folder')[0] == 0
        assert run('seal', 'open', outside + '/by-folder', *guest(ours))[:2] == (0, Path(plain).read_text())
        refused(2, 'must be image-key.v1', 'seal', plain, '--to', ours + '/measured.json', '-o', sealed,
                '--signer', signer_file(outside, 'opaque', 'bls-aggregate-g1', 2, 3, key=signer.public))
        refused(2, 'is not a sealed file', 'seal', plain, '--signer', signer.file, '--to', ours + '/measured.json', '-o', outside + '/./token')
        refused(1, 'takes no requests', 'signer', 'request', signer.file, '--text', 'x', *WAIT)
        assert run('emulator', outside + '/foreign')[0] == 0
        status, _, err = run('seal', 'derive', '--label', 'a', *guest(outside + '/foreign'))
        assert status == 1 and 'images refuses' in err[-1], err

        key = derived(ours, '-o', outside + '/key', '--raw')
        host = ('--key', signer.operator)
        assert len({key, derived(ours, label='b'), derived(other), derived(ours, *host)}) == 4
        assert derived(emulated_image(emulator, folder + '/moved', '01', rtmr0='07')) == key, 'rtmr0 depends on the host'

        assert facts('signer', 'reshare', signer.file, *host, *WAIT)['epoch'] == 2
        for stack in signer.stacks:
            stack.close()
        for node, stack in zip(signer.nodes, signer.stacks):
            stack.enter_context(node.running([signer.file]))
        assert derived(ours) == key

        # The image's file still names the first roster, of which one member is left to answer.
        new = Node(folder + '/signer', 'new', attest=signer.nodes[0].keys['attest'])
        with new.running([signer.file]):
            facts('committee', signer.file, '-c', 'images', '--add', new.contact, '--remove', signer.nodes[0].peer, *host, *WAIT)
            until(lambda: all('signer_epoch{component="images"} 3' in n.metrics() for n in (new, signer.nodes[2])), 'new shares')
            signer.stacks[0].close()
            signer.stacks[1].close()
            assert run('seal', 'open', sealed, *guest(ours))[:2] == (0, token)
            assert listed('outcomes', signer.file) == []
    kept, raw = stored_bytes(folder + '/signer') + Path(sealed).read_bytes(), Path(outside, 'key').read_bytes()
    assert len(raw) == 32 and not any(s in kept for s in (token.encode(), raw, raw.hex().encode()))


def node_file(folder):
    """a node derives its key and its store's key for its image and its host's key, and a setting names a sealed file"""
    emulator, ours, other = images(folder)
    node = Node(folder, 'guest')
    with image_signer(subfolder(folder, 'signer'), emulator) as signer:
        host = node.key
        peer = facts('seal', 'derive', '--signer', signer.file, '--signer-key', signer.public, '--label', 'node', '--key', host,
                     '--attest', ours + '/attest.toml', *WAIT)['peer']
        operator = facts('key', 'new', folder + '/provider.key')['peer']
        seal(signer, folder + '/provider.key', node.folder + '/provider.sealed', ours)
        file = signer_file(folder, 'vault', 'frost-schnorr-ed25519', 1, 1, toml_lines(committee=[f'{peer}@{node.listen}']))
        settings = dict(card=dict(operator_key='provider.sealed', fee_wei=1, capacity=1, level=0, address=node.listen))
        node.keys.update(key='derived:node', store_key='derived:store', attest=dict(source='emulator', emulator=ours),
                         sealing=dict(signer=signer.file, signer_key=signer.public, host_key=host))
        with node.running([file], '--found', settings=settings):
            facts('signer', 'create', file, *WAIT)
        with node.running([file], settings=settings):
            until(lambda: [(p['peer'], p['operator']) for p in listed('providers', file)] == [(peer, operator)], 'a card by the sealed key')
        assert Path(folder, 'provider.key').read_text().split()[1].encode() not in stored_bytes(node.folder)
        assert bytes.fromhex(operator) not in stored_bytes(node.folder), 'the log has the card, encrypted'

        def fails(why, **changed):
            keys = {k: v for k, v in {**node.keys, 'dir': secrets.token_hex(4), **changed}.items() if v is not None}
            status, _, err = run('host', 'start', '--unsupervised', write(node.folder, 'wrong.toml', toml_lines(**keys, components=[dict(file=file, settings=settings)])))
            assert status != 0 and why in ' '.join(err), (status, err)

        for moved in dict(attest=dict(source='emulator', emulator=other)), dict(sealing={**node.keys['sealing'], 'host_key': signer.operator}):
            fails('another store key', dir='state', **moved)
        fails('not the pinned one', sealing={**node.keys['sealing'], 'signer_key': 'ab' * 96})
        fails('signer_key', sealing=dict(signer=signer.file, host_key=host))
        fails('needs host_key', sealing=dict(signer=signer.file, signer_key=signer.public))
        fails('only a running node with [sealing]', sealing=None)
        fails('sealed to another image', key='provider.sealed', attest=dict(source='emulator', emulator=other))
        fails('is sealed', key='provider.sealed', sealing=None)
        shutil.copy(node.folder + '/provider.sealed', node.folder + '/node.sealed')
        fails('sealed as "provider.sealed"', key='node.sealed')


def stock_library(folder):
    """@noble/curves opens a sealed file by the specification"""
    signer = SimpleNamespace(file=signer_file(folder, 'one', 'bls-aggregate-g1', 1, 1, type_tag='image-key.v1', key=G2))
    assert stock('unseal', seal(signer, write(folder, 'token', 'a token'), folder + '/token.sealed', images(folder)[1])) == 'a token'


def page(_):
    """the manual's commands run as they stand"""
    root = HERE.parents[2]
    done = subprocess.run([sys.executable, root / 'test/docs/run_page.py', root / 'docs/how-to/sealing.md', PROGRAM],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0 and 'not ok' not in done.stdout, done.stdout + done.stderr


main(commands, node_file, stock_library, page)
