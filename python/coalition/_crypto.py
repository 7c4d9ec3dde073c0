"""The library's functions behind crypto.py, which has checked their arguments."""
from __future__ import annotations

import ctypes
from ctypes import byref, c_bool, c_char_p, c_int, c_size_t, c_uint8, c_uint64, c_void_p
from typing import Any, Optional

from ._library import Bytes, bind_for_rules as _bind, check_for_rules as _call, take_given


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
_verify_proof, _verify_ordered_proof = (_bind(name, c_int, _A, _S, _N, _S, _N, _S, _S, _S, _N, _S)
                                        for name in ('verify_proof', 'verify_ordered_proof'))


def _hash(function: Any, data: bytes) -> bytes:
    out = ctypes.create_string_buffer(32)
    function(out, data, len(data))
    return out.raw


def blake3(data: bytes) -> bytes:
    return _hash(_blake3, data)


def sha256(data: bytes) -> bytes:
    return _hash(_sha256, data)


def keccak256(data: bytes) -> bytes:
    return _hash(_keccak256, data)


def digest(layout: bytes, value: bytes) -> bytes:
    out = ctypes.create_string_buffer(32)
    _call(_digest, out, layout, value, len(value))
    return out.raw


def sign(seed: bytes, domain: bytes, layout: bytes, value: bytes) -> bytes:
    out = ctypes.create_string_buffer(64)
    _call(_sign, out, seed, domain, layout, value, len(value))
    return out.raw


def verify(signer: bytes, domain: bytes, layout: bytes, value: bytes, signature: bytes) -> bool:
    valid = c_bool()
    _call(_verify, byref(valid), signer, domain, layout, value, len(value), signature, len(signature))
    return valid.value


def verify_ed25519(key: bytes, message: bytes, signature: bytes) -> bool:
    return bool(_ed25519(key, len(key), message, len(message), signature, len(signature)))


def verify_secp256k1(signer: bytes, digest: bytes, signature: bytes) -> bool:
    return bool(_secp256k1(signer, len(signer), digest, len(digest), signature, len(signature)))


def verify_proof(proof: bytes, anchor: bytes, name: Optional[bytes], layout: bytes, key: bytes,
                 ordered: bool) -> tuple[Optional[bytes], int, int, int, bytes]:
    """The value or None, the version, the time, the epoch and the deployment."""
    out = _Proven()
    _call(_verify_ordered_proof if ordered else _verify_proof, byref(out), proof, len(proof), anchor, len(anchor), name,
          layout, key, len(key))
    stored = take_given(out.value)
    return stored if out.present else None, out.version, out.time_ms, out.epoch, bytes(out.deployment)
