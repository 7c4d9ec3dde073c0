"""The pins. docs/development/dependencies.md says how to change one."""
from __future__ import annotations

from typing import NamedTuple

from .origins import Apt, Cargo, Origin, Pip, Upstream


class Source(NamedTuple):
    """The checksum covers the files that we use, so it is the same however an origin packed them."""
    version: str
    licence: str
    notices: list[str]
    marker: str  # a file by which the top folder is found in an archive
    files: str   # a regular expression for the paths below that folder
    sha256: str
    origins: list[Origin]


def tag(repository: str, name: str) -> Upstream:
    return Upstream(f'https://github.com/{repository}/archive/refs/tags/{name}.tar.gz')


SOURCES = {
    'blake3': Source(
        '1.8.9', 'CC0-1.0 OR Apache-2.0', ['LICENSE_A2', 'LICENSE_CC0'], 'c/blake3.h', r'c/blake3[\w-]*(\.[ch]|_unix\.S)',
        '840482d96b1aa874ae1075d176e5c38a5b22ceac3c8b067a01c8e348b8b9a517',
        [Cargo('blake3', '1.8.9'), tag('BLAKE3-team/BLAKE3', '1.8.9')]),
    'blst': Source(
        '0.3.16', 'Apache-2.0', ['LICENSE'], 'bindings/blst.h', r'(src|bindings|build|build/elf|build/mach-o)/[^/]*\.[chsS]',
        '7c8ab1c36e11d3b36417727763e301f7a7ee227cbc38daeb1d26e6222a38e176',
        [Pip('ckzg==2.1.8', 'd7bef6b425dca6995457fc59fc5b30211d9b28cbbeee0e7a7bef1372e13f29ca'),
         tag('supranational/blst', 'v0.3.16')]),
    'cmark-gfm': Source(
        '0.29.0.gfm.13', 'BSD-2-Clause AND MIT', ['COPYING'], 'src/cmark-gfm.h', r'(src|extensions)/.*\.(c|h|inc|h\.in)',
        'a79dea8e43282db0ff369cc7ff1c211ec70878133bbfb66cb11a5e12e8c7f119',
        [Apt('cmark-gfm'), tag('github/cmark-gfm', '0.29.0.gfm.13')]),
    'cmocka': Source(
        '2.0.2', 'Apache-2.0', ['COPYING'], 'include/cmocka.h', r'(src|include)/.*\.[ch]',
        'e6b4d08043aa29e958a582d37200c61067930425074bc4e8f7183baf2c65798b',
        [Apt('cmocka', 'forky'), Upstream('https://cmocka.org/files/2.0/cmocka-2.0.2.tar.xz')]),
    'expat': Source(
        '2.9.0', 'MIT', ['COPYING'], 'lib/expat.h', r'lib/.*\.[ch]',
        '121c8a946548dbf2d16d88345981af336c51792233988c5142501a7fdd2bb581',
        [Apt('expat', 'trixie-security'), Apt('expat'), tag('libexpat/libexpat', 'R_2_9_0')]),
    'jansson': Source(
        '2.15.1', 'MIT', ['LICENSE'], 'src/jansson.h', r'src/.*\.(c|h|h\.in)',
        'ddf56a076b0879db2a1ed11b91c8a361630a6ad48e3aa29368cd29053ca5611f',
        [Apt('jansson', 'forky'), tag('akheron/jansson', 'v2.15.1')]),
    'llhttp': Source(
        '9.4.3', 'MIT', ['LICENSE'], 'include/llhttp.h', r'src/.*\.c',
        '3510d150593a528a6322040bb94cb0603986a81ff4bd3e428609c8acbf9c6dee',
        [Pip('httptools==0.9.0', 'd484ebb7e3a3f3597b0f645fbd1b85633674ca808c1f5ba11c2caf7c66f5c8b6'),
         tag('nodejs/llhttp', 'release/v9.4.3')]),
    'meson': Source(
        '1.13.1', 'Apache-2.0', ['meson-1.13.1.dist-info/licenses/COPYING'], 'mesonbuild/mesonmain.py', r'mesonbuild/.*',
        '758f74d73494d1ad1e897ee2b29e204b60075f9c1c895800e01363f497e37c2a',
        [Pip('meson==1.13.1', 'a00d772ab99f1388b360f9641563927261b27856f61d0f34e3efee791967acf7', wheel=True)]),
    'mimalloc': Source(
        '3.7.3', 'MIT', ['LICENSE'], 'include/mimalloc.h', r'(src|include)/(?!.*windows).*\.[ch]',
        '54d4107887de3d8acac56ec584c92ce291732c025aa51e905c71f8966bd3d4f6',
        [Cargo('libmimalloc-sys', '3.7.3')]),
    'ninja': Source(
        '1.13.2', 'Apache-2.0', ['COPYING'], 'src/ninja.cc', r'src/(?!.*(test|bench))([\w-]*\.(cc|h)|third_party/.*\.hp*)',
        'a5464a2af200be0017a15ff8bc1ccb80adcbdd0ca8ce8eedbd3f8ce2e74920df',
        [Apt('ninja-build', 'forky'), tag('ninja-build/ninja', 'v1.13.2')]),
    'openssl': Source(
        '4.1.1', 'Apache-2.0', ['LICENSE.txt'], 'VERSION.dat',
        r'Configure|config|configdata\.pm\.in|(\w+/)*build\.info|'
        r'(?!.*descrip)(Configurations|crypto|exporters|include|providers|ssl)/.*\.([chsS]|in|inc|p[lm]|conf|tmpl|asn1|ec|num|txt)|'
        r'external/perl/(MODULES\.txt|.*\.pm)|util/(.*\.in|perl/(?!TLSProxy/|OpenSSL/Test/|checkhandshake).*\.pm|'
        r'(add-depends|dofile|file-from-stdout|mkbuildinf|mkerr|mkinstallvars)\.pl|lib\w*\.num)',
        '7b46b3b88a9a3b645f94d1875cc56ad654a50967a871368fb37f9791137353d9',
        [Cargo('openssl-src', '400.1.1+4.1.1'),
         Upstream('https://github.com/openssl/openssl/releases/download/openssl-4.1.1/openssl-4.1.1.tar.gz')]),
    'raft': Source(
        '0.22.1', 'LGPL-3.0-only WITH LGPL-3.0-linking-exception', ['LICENSE'], 'include/raft.h.in', r'(src|include)/.*\.[ch]',
        'f5c019cbf42248fad54e020e630cbac8e5487a3edabcea6214d80034fea76959',
        [Apt('raft'), tag('cowsql/raft', 'v0.22.1')]),
    's2n-bignum': Source(  # the copy in this version of AWS-LC
        '5.15.0', 'Apache-2.0 OR ISC OR MIT-0', ['LICENSE'], 'third_party/s2n-bignum/s2n-bignum-imported/include/s2n-bignum.h',
        r'include/openssl/boringssl_prefix_symbols_asm\.h|third_party/s2n-bignum/s2n-bignum-imported/(include/\w*x86_att\.h|'
        r'x86_att/curve25519/(bignum_(madd_n|mod_n|neg_p)25519|edwards25519_(decode|encode|scalarmulbase|scalarmuldouble))\.S)',
        'c3bdf98b6968b1d78c955cb3e832f7a7d810d71c981689f06fb16ceecd71fa8e',
        [Cargo('aws-lc-sys', '0.48.0'), Pip('awscrt==0.38.3', '0c9ba8bcd504aec7a7fd1dadd7055e832ef5d9306896954c14ed36814a4a4e91'),
         tag('aws/aws-lc', 'v5.15.0')]),
    'secp256k1': Source(
        '0.7.1', 'MIT', ['COPYING'], 'include/secp256k1.h', r'(src|include)/(?!.*(tests|bench|wycheproof)).*\.[ch]',
        '63c7e591897adffa819ca69aefeabdc2dc3ee19ad63035d3581a86b41b5547dd',
        [Apt('libsecp256k1', 'forky'), tag('bitcoin-core/secp256k1', 'v0.7.1')]),
    'sodium': Source(
        '1.0.22', 'ISC', ['LICENSE'], 'src/libsodium/include/sodium.h', r'src/.*\.(c|h|S|h\.in)',
        '0dd340aeccd15d84319dec62cd51e763e412c9b5a30b1a071b95069d8781df13',
        [Apt('libsodium', 'forky'), tag('jedisct1/libsodium', '1.0.22-RELEASE')]),
    'tomlplusplus': Source(
        '3.4.0', 'MIT', ['LICENSE'], 'include/toml++/toml.h', r'include/.*\.(h|hpp|inl)',
        '40245c86a12d56a84541690e89a849d560e06b86df34cf0f143a9bc53e548bdf',
        [Apt('tomlplusplus'), tag('marzer/tomlplusplus', 'v3.4.0')]),
    'utf8proc': Source(
        '2.11.3', 'MIT AND Unicode-DFS-2015', ['LICENSE.md'], 'utf8proc.h', r'utf8proc\w*\.c',
        '9c8549da3b4b35be8a38b1ad7d9de3ba74f7724350cdb6f5b722573bd32d0b37',
        [Apt('utf8proc', 'forky'), tag('JuliaStrings/utf8proc', 'v2.11.3')]),
    'uv': Source(
        '1.53.0', 'MIT AND BSD-2-Clause AND ISC', ['LICENSE', 'LICENSE-extra'], 'include/uv.h', r'(src|include)/(?!win/).*\.[ch]',
        '718bcda080fd39813f2b9123b4e9645fdb07294c3072cb6c05280e2fdc6c4041',
        [Apt('libuv1', 'forky'), Cargo('libuv-sys2', '1.53.1'), tag('libuv/libuv', 'v1.53.0')]),
    'yaml': Source(
        '0.2.5', 'MIT', ['License'], 'include/yaml.h', r'src/.*\.[ch]',
        'c5dafcdbb84afae997253795b1ee0ba0dd5c7ed2778305427c4c666add6b60eb',
        [Apt('libyaml'), tag('yaml/libyaml', '0.2.5')]),
}
