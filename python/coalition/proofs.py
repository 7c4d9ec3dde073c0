"""The answer to a look-up as bytes that anybody can verify offline (mosaik/proof.h).

    proof = prove(bond, 'notes', 'greeting')            # a reader
    check_proof(proof, 'demo.toml').value               # a verifier, without a network
"""
from __future__ import annotations

import json
import math
import os
import time
from ctypes import byref
from dataclasses import dataclass
from typing import Any, Optional, Union

from . import _growth
from ._checked import checked
from ._library import Bytes, MosaikError, check, fail, library, text
from .agent import Bond, Path, Surface, milliseconds
from .codec import Type

__all__ = ['Proven', 'prove', 'check_proof']

_MALFORMED, _REFUSED = -3, -11  # of mosaik/error.h


@dataclass(frozen=True)
class Proven:
    """What a valid proof says. value is None where the key is not present; priority is a queue's."""
    stable_id: str
    deployment: str
    kind: str
    surface: str
    key: Any
    present: bool
    value: Any
    priority: Optional[int]
    version: int
    time_ms: int
    epoch: int


@checked
def prove(bond: Bond, surface: Union[Surface, str], key: Any = None, *, max_age: float = 0,
          timeout: float = 10) -> bytes:
    """The proof that a key has its value, or that it is absent. surface may be a name that the
    bond's file declares; key is as in lookup(). Without max_age its time is recent if the committee
    renews it within two seconds."""
    if isinstance(surface, str):
        surface = bond.surface(surface)
    if surface.kind == 'vec':
        raise ValueError(f'vec "{surface.name}": an index has no proof; read it from a Vec')
    if max_age == 0:
        began = time.monotonic()
        try:
            return prove(bond, surface, key, max_age=1, timeout=min(2, timeout / 2))
        except MosaikError:
            timeout = max(timeout / 2, timeout - (time.monotonic() - began))
    encoded, out = surface.encode_lookup(key), Bytes()
    check(library.prove, bond.agent.handle, bond.handle, surface.handle, encoded, len(encoded),
          milliseconds(max_age), milliseconds(timeout), byref(out))
    return out.take()


def _decode(kind: Type, digits: str) -> Any:
    assert kind.decode is not None
    try:
        return kind.decode(bytes.fromhex(digits))
    except ValueError as e:
        raise fail(_MALFORMED, f'the proof is valid, but what was written is no {kind.name}: {e}') from None


def _ms(name: str, seconds: float) -> int:
    if not 0 <= seconds < 2**53:
        raise ValueError(f'check_proof(): {name}: {seconds} is no time in seconds')
    return math.ceil(seconds * 1000)


@checked
def check_proof(proof: Union[bytes, str], trust: Path, *, component: Optional[str] = None,
                surface: Optional[str] = None, key: Any = None, max_age: float = 0,
                now: Optional[float] = None) -> Proven:
    """Verifies a proof, or its hex, by the committee or operator that the file `trust` states.

    component, surface, key: what the proof must be about; None: anything, so look at the result.
    max_age: seconds before `now` (unix seconds; the clock), 0: any age.
    Like `coalition check proof`, it refuses a proof that contradicts the roster changes which this user has stored.
    Raises Malformed, BadSignature, Refused (it is about something else) or Stale.
    """
    if isinstance(proof, str):
        proof = proof.encode()
    out = Bytes()
    check(library.proof_check, proof, len(proof), text(os.fspath(trust)), text(component),
          _ms('max_age', max_age), _ms('now', time.time() if now is None else now), byref(out))
    said = json.loads(out.take())
    library.free(out.p)
    layout = said.pop('layout')
    grown = _growth.can_grow(layout) and _growth.layouts_in(os.fspath(trust), said['stable_id']).get(said['surface'])
    of = Surface.of_layout(said['kind'], said['surface'], grown or layout)
    if grown:
        of = of._skipping_later_fields()
    if surface not in (None, of.name):
        raise fail(_REFUSED, f'it is for another surface, "{of.name}"')
    key_type = {'map': of.key, 'ordered': of.key, 'queue': of.key, 'set': of.value}.get(of.kind)
    if key is not None and (key_type is None or of.encode_lookup(key).hex() != said['key']):
        raise fail(_REFUSED, 'it is for another key')
    said['key'] = _decode(key_type, said['key']) if key_type else said['key'] or None
    said['value'] = _decode(of.value, said['value']) if said['present'] else None
    if of.kind != 'queue' or not said['present']:
        said['priority'] = None
    return Proven(**said)
