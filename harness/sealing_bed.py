"""A signer of image keys whose members believe an emulator, and emulated guests without QEMU."""
import contextlib
import shutil
from collections.abc import Iterator
from types import SimpleNamespace

from frame import PATIENCE, facts, run
from node_bed import Node, toml_lines
from service_bed import organism


@contextlib.contextmanager
def image_signer(folder: str, emulator: str, host: str = '127.0.0.1') -> Iterator[SimpleNamespace]:
    """Two of three, on `host`: its file, its public key in hex, its operator's key file, its nodes, and a stack for each."""
    trust = dict(root=f'{emulator}/root.pem', collateral=f'{emulator}/collateral')
    nodes = [Node(folder, f'holder-{i}', attest=trust) for i in range(3)]
    for node in nodes:
        node.keys['listen'] = node.listen = node.listen.replace('127.0.0.1', host)
        node.contact = f'{node.peer}@{node.listen}'
    operator = f'{folder}/images-operator.key'
    file = organism(folder, 'images', 'signer',
                    toml_lines(type_tag='image-key.v1', scheme='bls-aggregate-g1', threshold=2, committee_size=3),
                    toml_lines(public='write', operator=facts('key', 'new', operator)['peer'], committee=[n.contact for n in nodes]))
    with contextlib.ExitStack() as stack:
        stacks = [stack.enter_context(contextlib.ExitStack()) for _ in nodes]
        for node, own in zip(nodes, stacks):
            own.enter_context(node.running([file], '--found'))
        public = facts('signer', 'create', file, '--key', operator, '--timeout', int(PATIENCE))['key']
        yield SimpleNamespace(file=file, public=public, operator=operator, nodes=nodes, stacks=stacks)


def emulated_image(emulator: str, folder: str, rtmr2: str, rtmr0: str = '00') -> str:
    """A copy of the emulator that quotes registers of these repeated bytes; returns its folder."""
    shutil.copytree(emulator, folder)
    status, _, err = run('emulator', folder, '--mr-td', 'aa' * 48, '--rtmr0', rtmr0 * 48, '--rtmr1', 'bb' * 48, '--rtmr2', rtmr2 * 48)
    assert status == 0, err
    return folder
