"""OpenSSL's recipe is recorded from its own build system, which needs Perl and make.

The record depends on the platform alone. The source archive includes it, so its users need neither."""
from __future__ import annotations

import json
import os
import shutil
import tempfile
from pathlib import Path

from .common import CACHE, JOBS, Failure, cached, key_of, run, say
from .recipes import Recipe, Target

PLATFORMS = {
    Target('linux', 'x86_64'): 'linux-x86_64', Target('linux', 'aarch64'): 'linux-aarch64',
    Target('darwin', 'x86_64'): 'darwin64-x86_64', Target('darwin', 'aarch64'): 'darwin64-arm64',
    Target('wasi', 'other'): 'linux-generic32',
}
# What remains is TLS 1.2 and 1.3, X.509, RSA, elliptic curves, AES, ChaCha20, SHA and scrypt.
# The system's configuration file is for the system's OpenSSL, and may name modules that this one cannot load.
UNUSED = """apps argon2 aria async autoload-config bf blake2 camellia cast cmac cmp cms comp ct des dgram dh docs
    dsa dso dtls ec2m ech gost http idea legacy lms makedepend md4 mdc2 ml-dsa module nextprotoneg ocb ocsp psk quic rc2 rc4
    rfc3779 rmd160 seed shared siphash siv slh-dsa sm2 sm3 sm4 srp srtp ssl-trace tests thread-pool tls1 tls1_1 ts
    ui-console whirlpool""".split()
OPTIONS = ['--prefix=/nonexistent', '--libdir=lib', '--openssldir=/etc/ssl', *(f'no-{name}' for name in UNUSED)]
# In WebAssembly only a link uses it: TLS 1.3 with Ed25519 and X25519, and no system but a clock and entropy.
WASI_UNUSED = """asm autoerrinit deprecated err filenames ktls ml-kem multiblock posix-io
    scrypt secure-memory sock stdio threads tls1_2""".split()
WASI_OPTIONS = [*OPTIONS, *(f'no-{name}' for name in WASI_UNUSED), '--with-rand-seed=getrandom']
# It takes the compiler's place. The generators of assembly code choose instructions by the version that it prints.
RECORDER = """#!/bin/sh
case "$*" in
-v | --version) echo 'clang version 12.0.0' ;;
*' -c -o '*.o' '*) echo "$*" >>commands ;;
esac
"""


def record(tree: Path, platform: str, options: list[str]) -> Recipe:
    if not (shutil.which('perl') and shutil.which('make')):
        raise Failure('install the development files of OpenSSL and pkg-config, or else perl and make to compile it')
    say(f'configuring openssl for {platform}')
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder, 'openssl')
        shutil.copytree(tree, work)
        (work / 'cc').write_text(RECORDER)
        env = {'PATH': os.environ['PATH'], 'SOURCE_DATE_EPOCH': '1', 'CC': 'sh cc', 'AR': 'true', 'RANLIB': 'true'}
        run('perl', 'Configure', platform, *options, cwd=work, env=env)
        for goals in ['build_generated'], ['libcrypto.a', 'libssl.a']:
            run('make', f'-j{JOBS}', *goals, cwd=work, env=env)
        commands = [line.split() for line in sorted((work / 'commands').read_text().splitlines())]
        made = [path.relative_to(work) for path in sorted(work.rglob('*')) if path.suffix in ('.c', '.h', '.inc', '.s', '.S')]
        return Recipe({words[-1]: [word for word in words if word.startswith(('-I', '-D'))] for words in commands},
                      ['include'], {str(path): (work / path).read_text('utf-8') for path in made if not (tree / path).exists()},
                      'openssl/*')


def recorded(tree: Path, target: Target) -> Path:
    platform = PLATFORMS.get(target, 'linux-generic64')
    options = WASI_OPTIONS if target.system == 'wasi' else OPTIONS

    def fill(folder: Path) -> None:
        (folder / 'recipe.json').write_text(json.dumps(record(tree, platform, options)))

    return cached(CACHE / 'src' / f'openssl-{platform}-{key_of(tree.name, options, RECORDER)}', fill)


def for_links(whole: Recipe) -> Recipe:
    here = Path(__file__).parent
    rows = [line.split() for line in (here / 'openssl_link.txt').read_text().splitlines() if not line.startswith('#')]
    flags = ['-Os', '-DNO_SYSLOG', '-DOPENSSL_SMALL_FOOTPRINT']
    units = {unit: whole.units[unit] + flags for unit in (f'{row[0]}/{name}.c' for row in rows for name in row[1:])}
    return whole._replace(units=units, generated=whole.generated | {
        'crypto/provider_predefined.c': (here / 'openssl_link.c.in').read_text(),
        'crypto/asn1/standard_methods.h':
            'static const EVP_PKEY_ASN1_METHOD *standard_methods[] = {&ossl_ecx25519_asn1_meth, &ossl_ed25519_asn1_meth};'})


def recipe(tree: Path, target: Target) -> Recipe:
    found = Recipe(*json.loads((recorded(tree, target) / 'recipe.json').read_text()))
    found.units.pop('/dev/null', None)  # a probe of the assembler
    found.units['crypto/o_str.c'].append('-U_GNU_SOURCE')  # or it expects glibc's strerror_r on every system
    if target.cpu == 'x86_64':  # zig cannot compile the AVX-512 code for AES-CBC, a mode that we hardly use
        header = 'include/crypto/aes_platform.h'
        found.generated[header] = (tree / header).read_text('utf-8').replace('VAES_CBC_ELIGIBLE 1', 'VAES_CBC_ELIGIBLE 0')
    if target.system == 'darwin':  # zig lacks CommonCrypto's headers, so the seed comes from /dev/urandom
        for flags in found.units.values():
            flags.append('-DOPENSSL_NO_APPLE_CRYPTO_RANDOM')
    return for_links(found) if target.system == 'wasi' else found
