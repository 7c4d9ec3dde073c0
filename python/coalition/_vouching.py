"""An answer together with who vouches for it (mosaik/query.h, mosaik/receipt.h)."""
from __future__ import annotations

import ctypes
from dataclasses import dataclass
from typing import Generic, Optional, TypeVar, Union

from ._datum import _Reader
from ._library import ERR_ROOM, MosaikError, failure_in

T = TypeVar('T', covariant=True)
_CERTIFIED, _ONE_MEMBER, _PROOF = 1, 2, 4  # enum mkf_query_option


@dataclass(frozen=True)
class QueryResult(Generic[T]):
    """vouched: 'certified', or why the value is one member's claim: 'trusted' or 'one_member'.
    entry, time_ms: of the log and of the committee when it answered; 0 unless it is certified.
    proof: for check_answer(), if it was requested."""
    value: T
    vouched: str
    entry: int = 0
    time_ms: int = 0
    proof: Optional[bytes] = None

    @property
    def certified(self) -> bool:
        """Have so many members given this answer that one of them is honest?"""
        return self.vouched == 'certified'


@dataclass(frozen=True)
class Receipt(Generic[T]):
    """A command's answer. proof: for check_receipt(). It is empty only if it would exceed the limits of a proof."""
    value: T
    proof: bytes


def options_of(certified: bool, one_member: bool, proof: bool) -> int:
    if one_member and (certified or proof):
        raise ValueError("query_with(): one member's answer is not certified and has no proof, so leave one_member out")
    return _CERTIFIED * certified | _ONE_MEMBER * one_member | _PROOF * proof


def note(refusal: Optional[BaseException], vouched: Optional[str], proof: Optional[bytes]) -> None:
    """Tells a refusal who vouches for it."""
    if refusal is not None and vouched:
        vars(refusal).update(certified=vouched == 'certified', vouched=vouched, proof=proof)


def take_reply(said: _Reader) -> Union[bytes, MosaikError]:
    code, data = -said.varint(), said.take(said.varint())
    return failure_in(code, ctypes.create_string_buffer(data, ERR_ROOM)) if code else data


def result_of(data: bytes) -> QueryResult[bytes]:
    """Of what mkf_query_ask() gave. It raises the query's error."""
    said = _Reader(data)
    reply = take_reply(said)
    vouched = said.take(said.varint()).decode()
    entry, time_ms, proof = said.varint(), said.varint(), said.take(said.varint()) or None
    note(reply if isinstance(reply, MosaikError) else None, vouched, proof)
    if isinstance(reply, MosaikError):
        raise reply
    return QueryResult(reply, vouched, entry, time_ms, proof)


def receipt_of(data: bytes) -> Receipt[bytes]:
    """Of what mkf_execute_proven() gave. It raises a refusal, which has the proof."""
    said = _Reader(data)
    reply, proof = take_reply(said), said.take(said.varint())
    if isinstance(reply, MosaikError):
        vars(reply).update(proof=proof)
        raise reply
    return Receipt(reply, proof)
