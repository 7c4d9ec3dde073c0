#!/usr/bin/env python3
"""Tokens, keys, certificates and names as other tools write them, through the program.

  test_formats.py PROGRAM
"""
import base64
import json
import os
import subprocess
import sys
import tempfile
import textwrap
import urllib.parse
from pathlib import Path

sys.dont_write_bytecode = True
from frame import PROGRAM, ROOT, facts, refused, run
from tap import Missing, play

TDX = Path(ROOT, '../shared/vectors/open/tdx')
QUOTE = TDX / 'quotes/phala-sgx.v3.dat'
BOM = '\ufeff'


def save(name, content):
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).write_bytes(content.encode() if isinstance(content, str) else content)
    return name


def openssl(*args):
    return subprocess.check_output(['openssl', *args])


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b'=').decode()


def new_jwk():
    openssl('genpkey', '-algorithm', 'ed25519', '-out', 'ed.pem')
    public = openssl('pkey', '-in', 'ed.pem', '-pubout', '-outform', 'DER')
    return {'kty': 'OKP', 'crv': 'Ed25519', 'x': b64(public[-32:])}


def jwt(key, *options, alg='EdDSA', status=0, **claims):
    """The reason that `check jwt` gives at the time 1000, for a token that openssl signs."""
    text = '.'.join(b64(json.dumps(o).encode()) for o in ({'alg': alg}, {'exp': 2000, **claims}))
    signature = openssl('pkeyutl', '-sign', '-rawin', '-inkey', 'ed.pem', '-in', save('text', text))
    return facts('check', 'jwt', f'{text}.{b64(signature)}', '--at', 1000, *options,
                 '--key', save('jwk', BOM + json.dumps(key)), status=status)['reason']


def test_key_sets():
    """unusable keys of a JWK set are skipped, and never used"""
    key = new_jwk()
    unusable = [{**key, 'use': 'enc'}, {**key, 'crv': 'X25519'}, {**key, 'alg': 'RSA-OAEP'},
                {'kty': 'AKP'}, {'kty': 'RSA'}, 7]
    jwt({'keys': [*unusable, key, *unusable]})
    jwt({'keys': unusable}, status=1)


def test_claims():
    """fractional dates and the name Ed25519 are accepted; an aud must be expected"""
    key = new_jwk()
    jwt(key, exp=1001.5, nbf=999.25, iat=9.99e2)
    assert 'expired' in jwt(key, exp=999.9, status=1)
    jwt(key, '--alg', 'EdDSA', alg='Ed25519')
    jwt({**key, 'alg': 'Ed25519'}, '--alg', 'Ed25519', alg='Ed25519')
    jwt(key, alg='Ed448', status=1)
    assert '--any-aud' in jwt(key, aud=['shop'], status=1)
    jwt(key, '--any-aud', aud='shop')
    jwt(key, '--aud', 'shop', aud='shop')


def bundle():
    if not QUOTE.exists():
        raise Missing('../shared/vectors is not there')
    return json.loads((TDX / 'collateral/phala-sgx_quote_collateral.json').read_bytes())


def tdx(*options, quote=QUOTE, at=1751000000, status=0):
    return facts('check', 'tdx', quote, '--at', at, *options, status=status)


def test_hex():
    """a quote in hex may be broken into lines; what cannot be read says why"""
    bundle()
    raw, want = QUOTE.read_bytes(), tdx()
    for text in raw.hex('\n', -30), f'{BOM}0x{raw.hex().upper()}\r\n\r\n', ' ' + raw.hex(' '):
        assert tdx(quote=save('quote', text)) == want
    for text, cause in ((raw.hex()[:-1], 'odd number'), (raw.hex().encode('utf-16'), 'UTF-16'),
                        ('00000000: 0300 0200', 'xxd -p')):
        refused(2, cause, 'check', 'tdx', save('quote', text))


def test_pem():
    """an operator's PEM may have comments and blanks; a quote's may not"""
    root = '-----BEGIN' + bundle()['tcb_info_issuer_chain'].split('-----BEGIN')[-1]
    for text in (openssl('x509', '-text', '-in', save('root', root)), f'{BOM}# 100%\n{root}\nend',
                 root.replace('\n', ' \t\r\n  ')):
        tdx('--root', save('root', text))
    refused(2, 'PEM', 'check', 'tdx', QUOTE, '--root', save('root', root[:300]))
    tdx(quote=save('quote', QUOTE.read_bytes().replace(b'-----\nM', b'----- M', 1)), status=1)


def test_collateral():
    """collateral is read as Intel sends it and as folded YAML; a README hides no reason"""
    b = bundle()
    want = tdx('--collateral', save('all', BOM + json.dumps(b)))
    folded = ''.join(f'{k}: >-\n' + textwrap.indent(v.replace('\n', '\n\n').replace(' ', '\n'), '  ')
                     + '\n' for k, v in b.items() if v)
    for text in folded, folded.replace('\n', '\r\n'):
        assert tdx('--collateral', save('all', text)) == want
    save('sent/README', 'Fetched on Monday\n')
    save('sent/headers', 'HTTP/1.1 200 OK\r\n' + ''.join(
        f'Issuer-Chain: {urllib.parse.quote(v, safe="")}\r\n' for k, v in b.items() if 'issuer' in k))
    for name in 'root_ca_crl', 'pck_crl':
        save(f'sent/{name}', textwrap.fill(b[name], 60))
    for name, member in ('tcb_info', 'tcbInfo'), ('qe_identity', 'enclaveIdentity'):
        save(f'sent/{name}', f'{{"{member}":{b[name]},"signature":"{b[name + "_signature"]}"}}')
    assert tdx('--collateral', 'sent') == want
    assert 'expired' in tdx('--collateral', 'sent', at=1790000000, status=1)['reason']


def coalition(name):
    return save('c.toml', f'schema_version = 1\ninstance_name = "{name}"\n')


def test_names():
    """different names give different files and C identifiers"""
    names = ['東京', '京都', 'a-b', 'a b', 'a/b', '/' * 128]
    pages = [facts('handshake', coalition(name))['files'][0] for name in names]
    assert len(set(pages)) == len(names) and {'./東京.html', './a-b.html'} < set(pages), pages
    guards = {run('freeze', '--c', coalition(name))[1].split('#define')[1].split()[0]
              for name in names[:2]}
    assert len(guards) == 2, guards


def test_json():
    """JSON is whole where a name is not UTF-8, or a text is cut inside a character"""
    latin = os.fsdecode(b'caf\xe9')
    history = save(latin, '{:process 1, :type :invoke, :f :write, :value 4}\n')
    assert facts('check', 'history', history, '--model', 'cas-register')['file'] == 'caf\ufffd'
    assert facts('handshake', coalition('a'), '-o', latin + 's')['files'][0] == 'caf\ufffds/a.html'
    for shift in '', 'x':
        path = shift + '/'.join(['é' * 100] * 4)
        p = subprocess.run([PROGRAM, 'host', 'start', '--unsupervised', path, '--log', 'json'], capture_output=True)
        assert 'é' * 100 in p.stderr.decode(), p


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    sys.exit(1 if play([test_key_sets, test_claims, test_hex, test_pem, test_collateral, test_names,
                        test_json]) else 0)
