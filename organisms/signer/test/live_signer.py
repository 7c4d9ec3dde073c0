"""Signers as real processes, judged by other people's tools: live_signer.py PROGRAM. Speaks TAP."""
import base64
import hashlib
import os
import shutil
import socket
import subprocess
import tomllib
from pathlib import Path

import coalition
from demo_bed import watch
from frame import PATIENCE, Missing, facts, main, refused, run, write
from coalition.signer import Signer, sign_any
from node_bed import subfolder, toml_lines
from service_bed import Running
from signer_bed import HERE, WAIT, created, listed, sign, signer_file, stock
from tap import free_port

ED25519_DER = bytes.fromhex('302a300506032b6570032100')
# The unsigned transaction of EIP-155's example.
TRANSACTION = bytes.fromhex('ec098504a817c800825208943535353535353535353535353535353535353535880de0b6b3a764000080018080')


def tool(*args, given=b''):
    if not shutil.which(args[0]):
        raise Missing(f'needs {args[0]}')
    p = subprocess.run(args, input=given, capture_output=True, timeout=4 * PATIENCE)
    assert p.returncode == 0, (p.stdout.decode(), p.stderr.decode())


def rules(folder):
    """an unsafe file is refused by its rule; a minority gets a key, and the network signatures, only if the user says so"""
    for rule, *content, more in (
            ('two thirds', 'bls-aggregate-g2', 3, 5, dict(type_tag='eth2-validator.v1', chain='11' * 32)),
            ('odd', 'frost-ecdsa-secp256k1', 4, 5, {}),
            ('needs frost-schnorr-secp256k1', 'frost-schnorr-ed25519', 2, 3, dict(type_tag='bip340-bytes.v1')),
            ('valid point', 'frost-schnorr-ed25519', 2, 3, dict(key='00' * 32))):
        refused(2, rule, 'organism', signer_file(folder, 's', *content, **more))
    peers = [facts('key', 'new', f'{folder}/{i}.key')['peer'] for i in range(4)]
    head, secret = toml_lines(committee=[f'{peer}@127.0.0.1:{free_port()}' for peer in peers]), write(folder, 'secret', '11' * 32)
    os.chmod(secret, 0o600)
    weak = signer_file(folder, 'weak', 'frost-ecdsa-secp256k1', 3, 4, head)
    for words in ('create', weak), ('import', weak, secret), ('carry', weak, weak, '--key', f'{folder}/0.key'):
        refused(2, 'any 2 of its 4 members could compute the key', 'signer', *words)
    run('signer', 'import', weak, secret, '--minority')
    assert tomllib.loads(Path(weak).read_text())['content']['key']

    validator = signer_file(folder, 'v', 'bls-aggregate-g2', 3, 4, head, type_tag='eth2-validator.v1', chain='11' * 32)
    run('signer', 'import', validator, secret)
    with socket.create_server(('127.0.0.1', 0)) as taken:  # so nothing ever listens off loopback
        serve = 'signer', 'http', validator, '--listen', f'0.0.0.0:{taken.getsockname()[1]}'
        refused(2, 'add --public', *serve)
        assert 'in use' in run(*serve, '--public')[2][-1]


def ssh_strings(*parts):
    return b''.join(len(part).to_bytes(4, 'big') + part for part in parts)


def assert_ssh_accepts(folder, signer):
    key, purpose = ssh_strings(b'ssh-ed25519', signer.key), ssh_strings(b'file', b'', b'sha512')
    signed = signer.sign(b'SSHSIG' + purpose + ssh_strings(hashlib.sha512(b'hello').digest()), timeout=PATIENCE)
    blob = b'SSHSIG\0\0\0\1' + ssh_strings(key) + purpose + ssh_strings(ssh_strings(b'ssh-ed25519', signed.value))
    armored = b'-----BEGIN SSH SIGNATURE-----\n' + base64.encodebytes(blob) + b'-----END SSH SIGNATURE-----\n'
    tool('ssh-keygen', '-Y', 'verify', '-I', 'committee', '-n', 'file', '-s', write(folder, 'ssh.sig', armored),
         '-f', write(folder, 'allowed', b'committee ssh-ed25519 ' + base64.b64encode(key)), given=b'hello')


def ed25519(folder):
    """Python gets Ed25519 signatures, also after -9 of all, that openssl and ssh-keygen accept"""
    with created(folder, HERE.parent / 'example.toml') as up, coalition.Agent() as agent:
        up.kill(list(up.members))
        signer = Signer(agent, up.dir)
        signed = signer.sign(b'hello', timeout=PATIENCE)
        assert signed.key.hex() == up.public and signer.verify(b'hello', signed.value)
        assert not signer.verify(b'hallo', signed.value)
        assert run('signer', 'verify', up.signer, '--text', 'hallo', '--signature', signed.value.hex())[0] == 1
        assert [o['request'] for o in listed('outcomes', up.dir)] == [signed.request]
        assert listed('outcomes', up.dir, '--floor', 'tdx-local') == []
        tool('openssl', 'pkeyutl', '-verify', '-rawin', '-pubin', '-inkey', write(folder, 'der', ED25519_DER + signer.key),
             '-in', write(folder, 'body', 'hello'), '-sigfile', write(folder, 'sig', signed.value))
        assert_ssh_accepts(folder, signer)


def again(folder):
    """`up` starts a signer again from its first file, which has no key"""
    with created(folder, HERE.parent / 'example.toml') as first:
        pass
    with Running(folder, HERE.parent / 'example.toml') as up:
        assert sign(up.dir, b'hello')['key'] == first.public


def secp256k1(folder):
    """a fleet signs: ethers recovers a transaction's sender, and noble accepts BIP-340"""
    ecdsa = signer_file(folder, 'ecdsa', 'frost-ecdsa-secp256k1', 3, 3, type_tag='keccak-bytes.v1')
    schnorr = signer_file(folder, 'schnorr', 'frost-schnorr-secp256k1', 2, 2, type_tag='bip340-bytes.v1')
    with created(subfolder(folder, 'a'), ecdsa) as a, created(subfolder(folder, 'b'), schnorr) as b, coalition.Agent() as agent:
        both = sign_any([Signer(agent, a.dir), Signer(agent, b.dir)], TRANSACTION, need=2, timeout=PATIENCE)
        assert [s['key'] for s in listed('request', a.dir, b.dir, '--text', 'x', '--need', 2)] == [a.public, b.public]
        facts('retire', a.signer, 'ecdsa', '--reason', 'retired', '--key', a.key, *WAIT)
        assert sign(a.dir, b'x', b.dir)['key'] == b.public
    for check, signed in zip(('transaction', 'bip340'), both):
        stock(check, signed.key.hex(), TRANSACTION.hex(), signed.value.hex())


def demo(folder):
    """the demonstration: four owners make a key, sign, and replace a host"""
    assert 'One key, four owners' in watch('signer.sh')


main(rules, ed25519, again, secp256k1, demo)
