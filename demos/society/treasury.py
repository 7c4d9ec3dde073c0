"""An Ethereum account whose key is that of a threshold signer."""
from society_bed import NAME, coalition

FIELD = 2**256 - 2**32 - 977  # of secp256k1
GWEI = 10**9
GAS = 200_000


def big_endian(number):
    return number.to_bytes((number.bit_length() + 7) // 8, 'big')


def rlp(value):
    if isinstance(value, list):
        body, base = b''.join(map(rlp, value)), 0xc0
    else:
        body, base = big_endian(value) if isinstance(value, int) else value, 0x80
        if len(body) == 1 and body[0] < base:
            return body
    if len(body) <= 55:
        return bytes([base + len(body)]) + body
    length = big_endian(len(body))
    return bytes([base + 55 + len(length)]) + length + body


def uncompressed(key):
    x = int(key[2:], 16)
    y = pow(x**3 + 7, (FIELD + 1) // 4, FIELD)
    return f'0x{x:064x}{y if y % 2 == int(key[:2], 16) % 2 else FIELD - y:064x}'


class Treasury:
    def __init__(self, society):
        """Waits until the members have generated the key."""
        self.chain, self.file = society.chain, society.up.organism(f'{NAME}.treasury')
        self.key = coalition('signer', 'create', self.file, '--key', society.up.key,
                             '--ticket', society.state / f'operator.{NAME}.treasury.ticket')['key']
        self.address = '0x' + self.chain.rpc('web3_sha3', uncompressed(self.key))[-40:]

    def sign(self, to, wei, data, *credentials):
        """Returns a signed EIP-1559 transaction in hex, and the id of the request for its signature."""
        nonce = int(self.chain.rpc('eth_getTransactionCount', self.address, 'latest'), 16)
        fields = [self.chain.chain_id, nonce, GWEI, 3 * GWEI, GAS, bytes.fromhex(to[2:]), wei, bytes.fromhex(data[2:]), []]
        signed = coalition('signer', 'request', self.file, '--body', '02' + rlp(fields).hex(), *credentials)
        r, s, parity = (int(signed['signature'][at:at + 64], 16) for at in (0, 64, 128))
        return '0x02' + rlp([*fields, parity, r, s]).hex(), signed['request']
