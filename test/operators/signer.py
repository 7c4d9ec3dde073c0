"""The signer `vault`, whose key no host holds."""
import json

from machines import Machine

DRAFT = b'''schema_version = 1
kind = "organism"
name = "vault"

[content]
type = "signer"
scheme = "frost-schnorr-ed25519"
threshold = 3
committee_size = 4
'''
ED25519_DER_PREFIX = bytes.fromhex('302a300506032b6570032100')


def request(machine: Machine, handshake: str, key: str, text: str):
    return machine.run('coalition', 'signer', 'request', handshake, '--text', text, '--key', key, '--json')


def verify(machine: Machine, public_key: str, text: str, output: str) -> None:
    """OpenSSL knows nothing of the committee."""
    machine.write('key.der', ED25519_DER_PREFIX + bytes.fromhex(public_key))
    machine.write('message', text.encode())
    machine.write('signature', bytes.fromhex(json.loads(output)['signature']))
    machine.must(*'openssl pkeyutl -verify -pubin -keyform der -inkey key.der -rawin -in message -sigfile signature'.split())
