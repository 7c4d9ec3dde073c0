"""Real proofs, and inputs with known verdicts, for the organism of notary.c in each language."""
import json
import os
import re
import subprocess

from frame import PATIENCE, ROOT, facts, run, write
from notary import Always, Content, Notary, Once, Permit
from program import Up
from service_bed import PYTHON, organism

from coalition import crypto
from coalition.organism import Replica

IN_PYTHON = *PYTHON, os.path.join(os.path.dirname(os.path.abspath(__file__)), 'notary.py')
# RFC 8032, test 2; the example of EIP-155.
ED25519 = ('3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c', '72',
           '92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da'
           '085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00')
SECP256K1 = ('9d8a62f656a8d1615c1294fd71e9cfb3e4855a4f', 'daf5a779ae972f972197303d7b574746c7ef83eadac0f2791ad23db92e4c8e53',
             '28ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa636276'
             '67cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d831b')


def start_notes(folder, name='notes', keys='trust = "all"'):
    with open(os.path.join(ROOT, 'examples/map.toml')) as example:
        return Up(folder, write(folder, name + '.toml', keys + '\n' + example.read()), name=name)


def put(notes, key, value):
    facts('put', notes.dir, key, value, '--timeout', int(PATIENCE))


def prove(notes, key, status=0):
    """The proof in hex."""
    path = os.path.join(notes.dir, 'proof')
    ran = run('get', notes.dir, key, '--proof', path, '--timeout', int(PATIENCE))
    assert ran[0] == status, ran
    with open(path) as file:
        return file.read().strip()


def samples(anchor, present, absent):
    """Commands that reach each result. present and absent are proofs of the keys with those names."""
    replica, lines = Replica(Notary, Content(bytes.fromhex(anchor))), [{'Hash': {'data': '616263'}}]
    client = replica.client()
    for signer, message, signature in ED25519, SECP256K1:
        for each in signature, signature[2:], signature + '00':
            client.check(*map(bytes.fromhex, (signer, message, each)))
            lines.append({'Check': {'signer': signer, 'message': message, 'signature': each}})
    for signer, uses, shown, memo in ('alice', Once(7), {'Once': {'nonce': 7}}, 'é'), ('bob', Always(), 'Always', None):
        permit = Permit(replica.peer('alice'), (-1, 300), uses, memo)
        signature = crypto.sign(replica.key(signer), client.deployment, permit)
        client.present(permit, signature)
        fields = {name: value for name, value in {**vars(permit), 'uses': shown}.items() if value is not None}
        lines.append({'Present': {'permit': fields, 'signature': signature.hex()}})
    for key, proof in ('present', present), ('absent', absent), ('present', absent), ('present', present[:-2]):
        client.prove(key, bytes.fromhex(proof))
        lines.append({'Prove': {'key': key, 'proof': proof}})
    assert [i for i, valid in enumerate(client.verdicts) if valid] == [0, 7, 12], list(client.verdicts)
    assert {key: fact.value for key, fact in client.facts.items()} == {'present': 'here', 'absent': None}
    assert list(client.reasons) == ['proof: it is for another key', 'proof: it is malformed, or still in hex']
    return '\n'.join(map(json.dumps, lines))


def file_and_samples(folder):
    """The paths of a notary's file, and of samples with proofs for its anchor."""
    with start_notes(folder) as notes:
        put(notes, 'present', 'here')
        anchor = facts('anchor', notes.dir)['anchor']
        commands = write(folder, 'commands', samples(anchor, prove(notes, 'present'), prove(notes, 'absent', status=1)))
    return organism(folder, 'notary', 'notary', f'anchor = "{anchor}"'), commands


def state_hashes(folder, *programs):
    """Each program's state hash after the samples and some generated inputs."""
    (file, commands), hashes = file_and_samples(folder), []
    for program in programs:
        ran = subprocess.run([*program, 'check', 'organism', file, '--commands', commands, '--count', '30', '--seed', '1'],
                             capture_output=True, text=True, timeout=4 * PATIENCE)
        assert ran.returncode == 0, ran
        hashes.append(re.findall(r'state hash (\w{64})', ran.stdout)[0])
    return hashes
