"""A validator on a chain, and its duties as the remote signing API has them."""
import contextlib
import hashlib
import json
from types import SimpleNamespace

from frame import write
from node_bed import fetch
from signer_bed import WAIT, created, served, signer_file

MAINNET = '4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95'
PRIVATE = 'c4' * 32
ROOT = '0x' + '5e' * 32
FORKS = 'phase0', 'altair', 'bellatrix', 'capella', 'deneb', 'electra', 'fulu', 'gloas'


def version(fork):
    """Mainnet's, by a fork's name or number."""
    return f'0x{FORKS.index(fork) if fork in FORKS else fork:02x}000000'


def signing_root(root, domain, fork, chain):
    fork_data = hashlib.sha256(bytes.fromhex(version(fork)[2:]).ljust(32, b'\0') + bytes.fromhex(chain)).digest()
    return '0x' + hashlib.sha256(root + domain.to_bytes(4, 'little') + fork_data[:28]).hexdigest()


def fork_info(chain, current, previous=None, epoch=0):
    return {'genesis_validators_root': '0x' + chain, 'fork': {
        'previous_version': version(previous or current), 'current_version': version(current), 'epoch': str(epoch)}}


def chain_file(folder, preset, genesis_time, root=PRIVATE, **epochs):
    return write(folder, 'chain.json', json.dumps({
        'preset': preset, 'genesis_time': genesis_time, 'genesis_validators_root': '0x' + root,
        'forks': [{'name': name, 'version': version(name), 'epoch': epoch} for name, epoch in epochs.items()]}))


@contextlib.contextmanager
def validator(folder, chain, deadline=20):
    """One member with a new key. ask(body) gives (status, text), and order(*words) is a command of its operator."""
    write(folder, 'v.settings.toml', 'allow = ["exit", "deposit"]\nsuccessor = "new/state/new.toml"')
    file = signer_file(folder, 'v', 'bls-aggregate-g2', 1, 1, type_tag='eth2-validator.v1', chain=chain)
    with created(folder, file) as up, served(up.signer, deadline) as url:
        def ask(body):
            return fetch(f'{url}/api/v1/eth2/sign/0x{up.public}', body)

        def expect(status, body, part=''):
            got = ask(body)
            assert got[0] == status and part in got[1], (body, got)
            return got[1]

        def order(command, *words):
            return 'signer', *command.split(), up.signer, *words, '--key', up.key, *WAIT

        yield SimpleNamespace(up=up, url=url, ask=ask, expect=expect, order=order)
