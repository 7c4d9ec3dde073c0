"""The imports behind crypto.py, which has checked their arguments."""
from __future__ import annotations

import struct
from typing import Callable, NoReturn, Optional

import _coalition as host

from ._errors import MosaikError, Refused

_VALUE, _ERROR = 3, 4  # enum wasm_slot
_REFUSED = -11         # WASM_REFUSED
_PROVEN = struct.Struct('<QQQ32sQ')  # struct wasm_proven


def _checked(result: int) -> int:
    if result < 0:
        raise (Refused if result == _REFUSED else MosaikError)(result, host.read(_ERROR).decode(errors='replace'))
    return result


def _hash(function: Callable[[bytearray, bytes, int], None], data: bytes) -> bytes:
    out = bytearray(32)
    function(out, data, len(data))
    return bytes(out)


def blake3(data: bytes) -> bytes:
    return _hash(host.blake3, data)


def sha256(data: bytes) -> bytes:
    return _hash(host.sha256, data)


def keccak256(data: bytes) -> bytes:
    return _hash(host.keccak256, data)


def digest(layout: bytes, value: bytes) -> bytes:
    out = bytearray(32)
    _checked(host.digest(out, layout, len(layout), value, len(value)))
    return bytes(out)


def sign(seed: bytes, domain: bytes, layout: bytes, value: bytes) -> NoReturn:
    raise RuntimeError('a WebAssembly module cannot sign, since every host could read its key; sign in a client')


def verify(signer: bytes, domain: bytes, layout: bytes, value: bytes, signature: bytes) -> bool:
    return bool(_checked(host.verify(signer, domain, layout, len(layout), value, len(value), signature, len(signature))))


def verify_ed25519(key: bytes, message: bytes, signature: bytes) -> bool:
    return bool(host.verify_ed25519(key, len(key), message, len(message), signature, len(signature)))


def verify_secp256k1(signer: bytes, digest: bytes, signature: bytes) -> bool:
    return bool(host.verify_secp256k1(signer, len(signer), digest, len(digest), signature, len(signature)))


def verify_proof(proof: bytes, anchor: bytes, name: bytes, layout: bytes, key: bytes,
                 ordered: bool) -> tuple[Optional[bytes], int, int, int, bytes]:
    """The value or None, the version, the time, the epoch and the deployment."""
    out = bytearray(_PROVEN.size)
    _checked(host.verify_proof(out, proof, len(proof), anchor, len(anchor), name, len(name), layout, len(layout), key,
                               len(key), ordered))
    version, time_ms, epoch, deployment, present = _PROVEN.unpack(out)
    return host.read(_VALUE) if present else None, version, time_ms, epoch, deployment
