"""Opens a node's share file and combines shares, independently of the C code."""
import struct
from pathlib import Path

from coalition import read_key
from coalition.crypto import blake3
from frame import Reader

BLS_ORDER = 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001
QUARTERS = (0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15), (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)


def chacha20_block(key, counter):
    first = [*struct.unpack('<12I', b'expand 32-byte k' + key), counter, 0, 0, 0]
    x = list(first)
    for a, b, c, d in QUARTERS * 10:
        for p, q, r, bits in (a, b, d, 16), (c, d, b, 12), (a, b, d, 8), (c, d, b, 7):
            x[p] = (x[p] + x[q]) % 2**32
            x[r] ^= x[p]
            x[r] = (x[r] << bits | x[r] >> 32 - bits) % 2**32
    return struct.pack('<16I', *((u + v) % 2**32 for u, v in zip(first, x)))


def tagged(tag, *parts):
    return blake3(b''.join(len(part).to_bytes(8, 'little') + part for part in (tag + b'|\1', *parts)))


def share_file(node):
    file, = Path(node).rglob('shares/' + '[0-9a-f]' * 64)
    return file


def held(node):
    """The BLS shares in that node's directory, as (number, value)."""
    salt, fresh, sealed = map(bytes.fromhex, share_file(node).read_text().split()[2:])
    secret = blake3(b'signer.share|\1|' + read_key(Path(node, 'node.key')) + b'\0')
    key = tagged(b'signer-file', tagged(b'signer-master', salt, secret), fresh)
    stream = b''.join(chacha20_block(key, 1 + i) for i in range(len(sealed) // 64 + 1))
    plain = Reader(bytes(a ^ b for a, b in zip(sealed[:-16], stream)))
    plain.take(32 + 1)
    assert len(plain.text()) in (0, 48), 'the file did not open'  # the twin writes no key
    shares = []
    for _ in range(plain.varint()):
        plain.varint()
        shares.append((plain.varint(), int.from_bytes(plain.take(32), 'big')))
    return shares


def combine(shares):
    """The secret that these shares would have. None: two have the same number."""
    if len({number for number, _ in shares}) < len(shares):
        return None
    secret = 0
    for number, value in shares:
        for other, _ in shares:
            if other != number:
                value = value * other * pow(other - number, -1, BLS_ORDER)
        secret += value
    return secret % BLS_ORDER
