"""Hashes, signatures and proofs for the rules of an organism, and for its clients.

    signature = crypto.sign(read_key('alice.key'), bond.deployment, permit)  # a client
    crypto.verify(permit.owner, self.deployment, permit, signature)          # a rule

Each result depends only on the arguments, and is the same in C and Rust (docs/spec/cryptography.md).
Public keys, signatures and ids are bytes or lowercase hex. A malformed one is rejected like a wrong one.
"""
from __future__ import annotations

import ctypes
import functools
import re
from ctypes import byref, c_bool, c_char_p, c_int, c_size_t, c_uint8, c_uint64, c_void_p
from dataclasses import dataclass
from typing import Any, Generic, Optional, TypeVar, Union, get_args, get_origin

from ._library import Bytes, Refused, bind_for_rules as _bind, check_for_rules as _call, take_given, text
from .layout import _put_at
from .organism import Map, OrderedMap, Refusal
from .organism._hints import Shape, _is_record, shape_of

__all__ = ['Proven', 'blake3', 'digest', 'keccak256', 'sha256', 'sign', 'verify', 'verify_ed25519', 'verify_proof',
           'verify_secp256k1']

K = TypeVar('K')
V = TypeVar('V')
BytesOrHex = Union[bytes, str]


class _Proven(ctypes.Structure):
    """struct mkf_proven"""
    _fields_ = [('value', Bytes), ('version', c_uint64), ('time_ms', c_uint64), ('epoch', c_uint64),
                ('deployment', c_uint8 * 32), ('present', c_bool)]


_A, _S, _N = c_void_p, c_char_p, c_size_t
_blake3, _sha256, _keccak256 = (_bind(name, None, _S, _S, _N) for name in ('blake3', 'sha256', 'keccak256'))
_digest = _bind('digest', c_int, _S, _S, _S, _N, _S)
_sign = _bind('sign', c_int, _S, _S, _S, _S, _S, _N, _S)
_verify = _bind('verify', c_int, _A, _S, _S, _S, _S, _N, _S, _N, _S)
_ed25519, _secp256k1 = (_bind(name, c_bool, _S, _N, _S, _N, _S, _N) for name in ('verify_ed25519', 'verify_secp256k1'))
_verify_proof = {kind: _bind(name, c_int, _A, _S, _N, _S, _N, _S, _S, _S, _N, _S)
                 for kind, name in ((Map, 'verify_proof'), (OrderedMap, 'verify_ordered_proof'))}


def _sized(name: str, data: bytes) -> tuple[bytes, int]:
    if not isinstance(data, (bytes, bytearray)):
        raise TypeError(f'{name}: expected bytes, got {type(data).__name__}')
    return bytes(data), len(data)


def _unhex(name: str, data: BytesOrHex) -> tuple[bytes, int]:
    """Other text gives no bytes. With several spellings, one signer could be several keys of a map."""
    if isinstance(data, str):
        data = bytes.fromhex(data) if len(data) % 2 == 0 and re.fullmatch('[0-9a-f]*', data) else b''
    return _sized(name, data)


@functools.lru_cache(maxsize=256)
def _shape(hint: Any) -> Shape:
    return shape_of(hint, getattr(hint, '__name__', 'the type'))


def _typed(value: object) -> tuple[Optional[bytes], bytes, int]:
    """The layout, the encoding and its length."""
    cls: Any = type(value)
    if not _is_record(cls):
        raise TypeError(f'value: expected a dataclass or NamedTuple, got {cls.__name__}')
    shape = _shape(cls)
    raw = _put_at(cls.__name__, shape.codec, value)
    return text(shape.layout), raw, len(raw)


def _hash(function: Any, data: bytes) -> bytes:
    out = ctypes.create_string_buffer(32)
    function(out, *_sized('data', data))
    return out.raw


def blake3(data: bytes) -> bytes:
    """The 32-byte BLAKE3 hash."""
    return _hash(_blake3, data)


def sha256(data: bytes) -> bytes:
    """The SHA-256 hash."""
    return _hash(_sha256, data)


def keccak256(data: bytes) -> bytes:
    """Ethereum's hash, which differs from SHA3-256."""
    return _hash(_keccak256, data)


def digest(value: object) -> bytes:
    """The 32-byte hash of a dataclass, with the names of its class and fields. It stays the same when the
    type gains a variant, or an optional field that is None. An Id is hex, so compare it with digest(...).hex()."""
    out = ctypes.create_string_buffer(32)
    _call(_digest, out, *_typed(value))
    return out.raw


def sign(key: bytes, domain: BytesOrHex, value: object) -> bytes:
    """Signs a dataclass with a secret key of read_key(). domain is normally the deployment id, which a rule has
    as self.deployment. The runtime never accepts such a signature for a message of its own."""
    (seed, n_seed), (scope, n_scope) = _sized('key', key), _unhex('domain', domain)
    if n_seed != 32 or n_scope != 32:
        raise ValueError('sign(): a key has 32 bytes, and a domain 32 bytes or 64 lowercase hex digits')
    out = ctypes.create_string_buffer(64)
    _call(_sign, out, seed, scope, *_typed(value))
    return out.raw


def verify(signer: BytesOrHex, domain: BytesOrHex, value: object, signature: BytesOrHex) -> bool:
    """Did that peer make the signature with sign(), for this domain and value?"""
    (peer, n_peer), (scope, n_scope), valid = _unhex('signer', signer), _unhex('domain', domain), c_bool()
    if n_peer == n_scope == 32:
        _call(_verify, byref(valid), peer, scope, *_typed(value), *_unhex('signature', signature))
    return valid.value


def verify_ed25519(key: BytesOrHex, message: bytes, signature: BytesOrHex) -> bool:
    """Ed25519 (RFC 8032). Non-canonical encodings and points of small order are rejected."""
    return bool(_ed25519(*_unhex('key', key), *_sized('message', message), *_unhex('signature', signature)))


def verify_secp256k1(signer: BytesOrHex, digest: bytes, signature: BytesOrHex) -> bool:
    """ECDSA on secp256k1.

    signer: an Ethereum address (20 bytes), or a compressed (33) or uncompressed (65) key.
    digest: 32 bytes. The rule must compute it: anybody can sign a digest of their own choice.
    signature: r, s and v, with a low s, and a v of 0, 1, 27 or 28. With a key, v is optional.
    """
    return bool(_secp256k1(*_unhex('signer', signer), *_sized('digest', digest), *_unhex('signature', signature)))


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
    if kind not in _verify_proof:
        raise TypeError("verify_proof(): types: give the map's types as Map[K, V] or OrderedMap[K, V]")
    keys, values = map(_shape, get_args(types))
    raw, (data, n), out = _put_at(f'a key of {name}', keys.codec, key), _sized('proof', proof), _Proven()
    try:
        _call(_verify_proof[kind], byref(out), data, n, *_unhex('anchor', anchor), text(name),
              text(f'{keys.layout}>{values.layout}'), raw, len(raw))
    except Refused as refused:
        raise Refusal(str(refused)) from None
    stored = take_given(out.value)
    value = values.decode(stored) if out.present else None
    return Proven(out.present, value, out.version, out.time_ms, out.epoch, bytes(out.deployment).hex())
