"""Verifies, without a network, the proof of a query's answer or of a read transaction's moment (mosaik/query.h).

    proof = bank.query_with('balance', {'account': 'ann'}, proof=True).proof       # a client
    check_answer(proof, 'site', 'balance', {'account': 'ann'}).value               # anybody
"""
from __future__ import annotations

import json
import os
import time
from ctypes import byref
from dataclasses import dataclass, replace
from typing import Any, Optional, Union

from . import _calls, _vouching
from ._checked import checked
from ._datum import _Reader
from ._library import OUT, Bytes, MosaikError, check, fail, handle, library, take_given, text
from .agent import Path
from .proofs import _REFUSED, Proven, _ms
from .ranges import ProvenRange, _take_sized

__all__ = ['ProvenAnswer', 'ProvenRead', 'check_answer', 'check_read']


@dataclass(frozen=True)
class ProvenAnswer:
    """What the committee answered to `caller` at one entry of its log. refusal: the error, if it refused."""
    stable_id: str
    deployment: str
    caller: str
    entry: int
    time_ms: int
    epoch: int
    refusal: Optional[MosaikError]
    _value: Any

    @property
    def value(self) -> Any:
        """The answer. It raises the refusal if there is one, which could otherwise pass for an empty answer."""
        if self.refusal is not None:
            raise self.refusal
        return self._value


@dataclass(frozen=True)
class ProvenRead:
    """The versions that a component's collections had at one entry of its log, by name. One that the file
    does not declare is listed by its id."""
    stable_id: str
    deployment: str
    entry: int
    time_ms: int
    epoch: int
    versions: dict[str, int]

    def includes(self, read: Union[Proven, ProvenRange]) -> bool:
        """Is a result of check_proof() or check_range() of this moment?"""
        return (read.stable_id, read.deployment, read.version) == (self.stable_id, self.deployment, self.versions.get(read.surface))


@dataclass(frozen=True)
class _Verified:
    answer: ProvenAnswer  # still encoded
    query: bytes
    versions: Optional[dict[str, int]]
    calls: list[_calls.Call]


def _verify(proof: Union[bytes, str], trust: Path, component: Optional[str], max_age: float, now: Optional[float]) -> _Verified:
    data, out = proof.encode() if isinstance(proof, str) else proof, Bytes()
    file = handle(library.file_new, OUT, text(os.fspath(trust)))
    try:
        check(library.file_check_answer, file, data, len(data), text(component), _ms('max_age', max_age),
              _ms('now', time.time() if now is None else now), byref(out))
    finally:
        library.file_free(file)
    said = _Reader(take_given(out))
    stable_id, deployment, caller = (said.take(32).hex() for _ in range(3))
    entry, time_ms, epoch, query = said.varint(), said.varint(), said.varint(), _take_sized(said)
    reply, is_read = _vouching.take_reply(said), said.varint()
    listed = [(said.take(32).hex(), _take_sized(said).decode(), said.varint()) for _ in range(said.varint())]
    refusal = reply if isinstance(reply, MosaikError) else None
    _vouching.note(refusal, 'certified', None)
    return _Verified(ProvenAnswer(stable_id, deployment, caller, entry, time_ms, epoch, refusal, None if refusal else reply), query,
                     {name or surface: version for surface, name, version in listed} if is_read else None,
                     json.loads(_take_sized(said)))


@checked
def check_answer(proof: Union[bytes, str], trust: Path, query: Union[str, bytes], arguments: Any = None, *,
                 component: Optional[str] = None, caller: Optional[str] = None, max_age: float = 0,
                 now: Optional[float] = None) -> ProvenAnswer:
    """Verifies that a proof, or its hex, is the committee's answer to this query, or its refusal of it.

    query, arguments: as for Bond.query_with(). caller: the peer id that must have asked, since a query can answer
    each caller differently; None: anybody. The other arguments and the errors are those of check_proof()."""
    found = _verify(proof, trust, component, max_age, now)
    call = _calls.find_query(found.calls, query, arguments)
    is_asked = found.query in _calls.encodings(call, {} if arguments is None else arguments) if call else found.query == query
    if not is_asked:
        raise fail(_REFUSED, 'it is for another query, or for other arguments')
    if caller is not None and caller.lower() != found.answer.caller:
        raise fail(_REFUSED, f'it is for another caller, {found.answer.caller}')
    if call is None or found.answer.refusal is not None:
        return found.answer
    return replace(found.answer, _value=_calls.answer(call, found.answer.value))


@checked
def check_read(proof: Union[bytes, str], trust: Path, *, component: Optional[str] = None, max_age: float = 0,
               now: Optional[float] = None) -> ProvenRead:
    """Verifies the `proof` of a read transaction, as check_proof() does a key's."""
    found = _verify(proof, trust, component, max_age, now)
    if found.versions is None:
        raise fail(_REFUSED, "it is the proof of a query's answer, which check_answer() verifies")
    p = found.answer
    return ProvenRead(p.stable_id, p.deployment, p.entry, p.time_ms, p.epoch, found.versions)
