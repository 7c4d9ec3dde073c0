"""Verifies, without a network, the proof that a command was accepted or refused (mosaik/receipt.h).

    proof = bank.call_with_receipt('pay', {'amount': 5}).proof          # a client
    check_receipt(proof, 'site', 'pay', {'amount': 5}).value            # anybody
"""
from __future__ import annotations

import json
import os
import time
from ctypes import byref
from dataclasses import dataclass
from typing import Any, Optional, Union

from . import _calls, _vouching
from ._checked import checked
from ._datum import _Reader
from ._library import OUT, Bytes, MosaikError, check, fail, handle, library, take_given, text
from .agent import Path
from .proofs import _REFUSED, _ms
from .ranges import _take_sized

__all__ = ['ProvenReceipt', 'check_receipt']


@dataclass(frozen=True)
class ProvenReceipt:
    """What became of a command of `sender`, no later than time_ms. refusal: the error, if it was refused.
    Receipts with the same sender and command_id are of one command, which was retried."""
    stable_id: str
    deployment: str
    sender: str
    command_id: str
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


def _verify(proof: Union[bytes, str], trust: Path, component: Optional[str], max_age: float, now: Optional[float]) -> _Reader:
    data, out = proof.encode() if isinstance(proof, str) else proof, Bytes()
    file = handle(library.file_new, OUT, text(os.fspath(trust)))
    try:
        check(library.file_check_receipt, file, data, len(data), text(component), _ms('max_age', max_age),
              _ms('now', time.time() if now is None else now), byref(out))
    finally:
        library.file_free(file)
    return _Reader(take_given(out))


@checked
def check_receipt(proof: Union[bytes, str], trust: Path, command: Union[str, bytes], arguments: Any = None, *,
                  component: Optional[str] = None, sender: Optional[str] = None, max_age: float = 0,
                  now: Optional[float] = None) -> ProvenReceipt:
    """Verifies that a proof, or its hex, shows that the committee accepted or refused this command.

    command, arguments: as for Bond.call_with_receipt(). sender: the peer id that must have sent it; None: anybody.
    The other arguments and the errors are those of check_proof()."""
    said = _verify(proof, trust, component, max_age, now)
    stable_id, deployment, peer = (said.take(32).hex() for _ in range(3))
    session, number, time_ms, epoch = (said.varint() for _ in range(4))
    sent, reply = _take_sized(said), _vouching.take_reply(said)
    call = _calls.find_command(json.loads(_take_sized(said)), command, arguments)
    is_sent = sent in _calls.encodings(call, {} if arguments is None else arguments) if call else sent == command
    if not is_sent:
        raise fail(_REFUSED, 'it is for another command, or for other arguments')
    if sender is not None and sender.lower() != peer:
        raise fail(_REFUSED, f'it is for another sender, {peer}')
    refusal, value = (reply, None) if isinstance(reply, MosaikError) else (None, _calls.answer(call, reply) if call else reply)
    return ProvenReceipt(stable_id, deployment, peer, f'{session:016x}-{number}', time_ms, epoch, refusal, value)
