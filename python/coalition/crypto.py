"""Hashes, signatures and proofs for the rules of an organism, and for its clients.

    signature = crypto.sign(read_key('alice.key'), bond.deployment, permit)  # a client
    crypto.verify(permit.owner, self.deployment, permit, signature)          # a rule

Each result depends only on the arguments, and is the same in C and Rust (docs/spec/cryptography.md).
Public keys, signatures and ids are bytes or lowercase hex. A malformed one is rejected like a wrong one.
"""
from __future__ import annotations

import functools
import re
from dataclasses import dataclass
from typing import Any, Generic, Optional, TypeVar, Union, get_args, get_origin

from . import _crypto
from ._library import Refused, text
from .layout import _put_at
from .organism import Map, OrderedMap, Refusal
from .organism._hints import Shape, _is_record, shape_of

__all__ = ['Proven', 'blake3', 'digest', 'keccak256', 'sha256', 'sign', 'verify', 'verify_ed25519', 'verify_proof',
           'verify_secp256k1']

K = TypeVar('K')
V = TypeVar('V')
BytesOrHex = Union[bytes, str]


def _bytes(name: str, data: bytes) -> bytes:
    if not isinstance(data, (bytes, bytearray)):
        raise TypeError(f'{name}: expected bytes, got {type(data).__name__}')
    return bytes(data)


def _unhex(name: str, data: BytesOrHex) -> bytes:
    """Other text gives no bytes. With several spellings, one signer could be several keys of a map."""
    if isinstance(data, str):
        data = bytes.fromhex(data) if len(data) % 2 == 0 and re.fullmatch('[0-9a-f]*', data) else b''
    return _bytes(name, data)


@functools.lru_cache(maxsize=256)
def _shape(hint: Any) -> Shape:
    return shape_of(hint, getattr(hint, '__name__', 'the type'))


def _typed(value: object) -> tuple[bytes, bytes]:
    """The layout and the encoding."""
    cls: Any = type(value)
    if not _is_record(cls):
        raise TypeError(f'value: expected a dataclass or NamedTuple, got {cls.__name__}')
    shape = _shape(cls)
    return shape.layout.encode(), _put_at(cls.__name__, shape.codec, value)


def blake3(data: bytes) -> bytes:
    """The 32-byte BLAKE3 hash."""
    return _crypto.blake3(_bytes('data', data))


def sha256(data: bytes) -> bytes:
    """The SHA-256 hash."""
    return _crypto.sha256(_bytes('data', data))


def keccak256(data: bytes) -> bytes:
    """Ethereum's hash, which differs from SHA3-256."""
    return _crypto.keccak256(_bytes('data', data))


def digest(value: object) -> bytes:
    """The 32-byte hash of a dataclass, with the names of its class and fields. It stays the same when the
    type gains a variant, or an optional field that is None. An Id is hex, so compare it with digest(...).hex()."""
    return _crypto.digest(*_typed(value))


def sign(key: bytes, domain: BytesOrHex, value: object) -> bytes:
    """Signs a dataclass with a secret key of read_key(). domain is normally the deployment id, which a rule has
    as self.deployment. The runtime never accepts such a signature for a message of its own."""
    seed, scope = _bytes('key', key), _unhex('domain', domain)
    if len(seed) != 32 or len(scope) != 32:
        raise ValueError('sign(): a key has 32 bytes, and a domain 32 bytes or 64 lowercase hex digits')
    return _crypto.sign(seed, scope, *_typed(value))


def verify(signer: BytesOrHex, domain: BytesOrHex, value: object, signature: BytesOrHex) -> bool:
    """Did that peer make the signature with sign(), for this domain and value?"""
    peer, scope = _unhex('signer', signer), _unhex('domain', domain)
    return len(peer) == len(scope) == 32 and _crypto.verify(peer, scope, *_typed(value), _unhex('signature', signature))


def verify_ed25519(key: BytesOrHex, message: bytes, signature: BytesOrHex) -> bool:
    """Ed25519 (RFC 8032). Non-canonical encodings and points of small order are rejected."""
    return _crypto.verify_ed25519(_unhex('key', key), _bytes('message', message), _unhex('signature', signature))


def verify_secp256k1(signer: BytesOrHex, digest: bytes, signature: BytesOrHex) -> bool:
    """ECDSA on secp256k1.

    signer: an Ethereum address (20 bytes), or a compressed (33) or uncompressed (65) key.
    digest: 32 bytes. The rule must compute it: anybody can sign a digest of their own choice.
    signature: r, s and v, with a low s, and a v of 0, 1, 27 or 28. With a key, v is optional.
    """
    return _crypto.verify_secp256k1(_unhex('signer', signer), _bytes('digest', digest), _unhex('signature', signature))


@dataclass(frozen=True)
class Proven(Generic[V]):
    """What a valid proof says. It may be old, so compare time_ms with the rule's own."""
    present: bool
    value: Optional[V]  # None if the key is absent
    version: int        # of the map: its commits so far
    time_ms: int        # that committee's time when it signed
    epoch: int          # of the roster that signed
    deployment: str


def verify_proof(proof: bytes, anchor: BytesOrHex, name: str, types: type[Map[K, V]], key: K) -> Proven[V]:
    """Verifies the proof of one key of another committee's map, or raises a Refusal whose text never changes.

        verify_proof(proof, self.content.bank, 'balances', Map[Peer, u64], self.sender)

    anchor: whom to trust, from `coalition anchor`. Take it from the content or the state, never from the sender.
    """
    kind: Any = get_origin(types)
    if kind not in (Map, OrderedMap):
        raise TypeError("verify_proof(): types: give the map's types as Map[K, V] or OrderedMap[K, V]")
    keys, values = map(_shape, get_args(types))
    raw = _put_at(f'a key of {name}', keys.codec, key)
    try:
        stored, version, time_ms, epoch, deployment = _crypto.verify_proof(
            _bytes('proof', proof), _unhex('anchor', anchor), text(name), f'{keys.layout}>{values.layout}'.encode(), raw,
            kind is OrderedMap)
    except Refused as refused:
        raise Refusal(str(refused)) from None
    value = None if stored is None else values.decode(stored)
    return Proven(stored is not None, value, version, time_ms, epoch, deployment.hex())
