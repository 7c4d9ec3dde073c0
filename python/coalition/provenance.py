"""Which WebAssembly module runs an organism's rules, and which one wrote a result (docs/spec/code.md).

    history(bond).modules[-1].id                        # the module in force
    origin = prove(bond, 'votes', 'alice')              # a reader
    check_proof(origin.proof, 'poll.toml').module.id    # a verifier, without a network

No id covers the code of a native organism, so these functions raise Refused for one.
"""
from __future__ import annotations

import json
import os
import time
from ctypes import byref
from dataclasses import dataclass, field
from typing import Any, Optional, Union

from . import proofs
from ._checked import checked
from ._library import Bytes, check, fail, library, text
from .agent import Bond, Path, Surface, milliseconds

__all__ = ['History', 'Module', 'Origin', 'check_proof', 'history', 'prove']


@dataclass(frozen=True)
class Module:
    """id and interpreter are BLAKE3 hashes of files. The times are None unless it has begun, or ended."""
    id: str
    revision: int
    interpreter: Optional[str]
    state_limit: int
    began_ms: Optional[int] = None
    ended_ms: Optional[int] = None


@dataclass(frozen=True)
class History:
    """modules: oldest first; the last is in force. approvals: by member. failed: the last failed upgrade."""
    modules: list[Module]
    approvals: dict[str, Module]
    failed: Optional[Module]


@dataclass(frozen=True)
class Origin:
    """A map's value or a stream's item, and the module that wrote it.

    Unless `exact`, it was that module or an earlier one: members retain only a map's recent commits.
    version is the map's, or the item's index. written is the commit, if the proof shows it.
    """
    stable_id: str
    deployment: str
    surface: str
    key: Any
    value: Any
    version: int
    written: Optional[int]
    time_ms: int
    module: Module
    exact: bool
    proof: bytes = field(repr=False, compare=False)


def _module(said: dict[str, Any], began_ms: Optional[int] = None, ended_ms: Optional[int] = None) -> Module:
    interpreter = said['interpreter'] and said['interpreter']['hash']
    return Module(said['file']['hash'], said['revision'], interpreter, int(said['state_limit']), began_ms, ended_ms)


def _period(said: dict[str, Any]) -> Module:
    return _module(said['module'], said['began']['time_ms'], said['ended'] and said['ended']['time_ms'])


def _origin(said: dict[str, Any], of: Surface, proof: bytes) -> Origin:
    key = proofs._decode(of.key, said['key']) if of.kind != 'stream' and of.key else None
    return Origin(said['stable_id'], said['deployment'], said['surface'], key, proofs._decode(of.value, said['value']),
                  said['version'], said['written'] or None, said['time_ms'], _period(said['period']), said['exact'],
                  proof)


def _require_module(bond: Bond) -> None:
    if not bond._has_code:
        raise fail(proofs._REFUSED, 'no id covers its code: it was not bound by a file that names a WebAssembly module')


@checked
def history(bond: Bond, *, max_age: float = 0, timeout: float = 10) -> History:
    """The certified code map. max_age is in seconds; 0: any age."""
    _require_module(bond)
    out = Bytes()
    check(library.code_history, bond.agent.handle, bond.handle, milliseconds(max_age), milliseconds(timeout),
          byref(out))
    said = json.loads(out.take())
    return History([_period(p) for p in said['periods']], {a['member']: _module(a['module']) for a in said['approvals']},
                   said['failure'] and _module(said['failure']['module']))


@checked
def prove(bond: Bond, surface: Union[Surface, str], key: Any, *, max_age: float = 0, timeout: float = 10) -> Origin:
    """The value of a map's key, or the item of a stream whose index is `key`, counting from 1.

    Raises NotFound if the key is absent, or the item is no longer retained.
    """
    _require_module(bond)
    end = time.monotonic() + timeout
    of = bond.surface(surface) if isinstance(surface, str) else surface
    if of.kind != 'stream':
        lookup, item = proofs.prove(bond, of, key, max_age=max_age, timeout=timeout), 0
    elif isinstance(key, int) and 0 < key < 2**64:
        lookup, item = b'', key
    else:
        raise ValueError(f'prove(): stream "{of.name}": {key!r} is not the index of an item; the first is 1')
    out = Bytes()
    check(library.code_prove, bond.agent.handle, bond.handle, of.handle, lookup, len(lookup), item,
          milliseconds(max(end - time.monotonic(), 0.001)), byref(out))
    said = json.loads(out.take())
    return _origin(said, of, bytes.fromhex(said['proof']))


@checked
def check_proof(proof: Union[bytes, str], trust: Path, *, component: Optional[str] = None, max_age: float = 0,
                now: Optional[float] = None) -> Origin:
    """Verifies such a proof, or its hex, as coalition.check_proof() does. Look at the result's surface and key.

    It also raises Stale if the code map was read before the result.
    """
    data, out = proof.encode() if isinstance(proof, str) else proof, Bytes()
    check(library.code_proof_check, data, len(data), text(os.fspath(trust)), text(component),
          proofs._ms('max_age', max_age), proofs._ms('now', time.time() if now is None else now), byref(out))
    said = json.loads(out.take())
    library.free(out.p)
    of = Surface.of_layout(said['kind'], said['surface'], said['grown'] or said['layout'])
    return _origin(said, of._skipping_later_fields() if said['grown'] else of, data)
