"""Signatures of a committee that shares one key (organisms/signer/README.md).

    with Agent(key=key) as agent:
        signer = Signer(agent, 'signer.toml')
        signature = signer.sign(b'hello')
        assert signer.verify(b'hello', signature.value)
"""
from __future__ import annotations

import os
from ctypes import byref
from dataclasses import dataclass
from typing import Any, Optional, Sequence

from ._checked import checked, whole
from ._library import OUT, Bytes, Handles, check, handle, library, text
from .agent import Agent, Part, Path, milliseconds, opening
from .layout import type_of
from .values import decode

__all__ = ['Signature', 'Signer', 'admissible', 'sign_any']

_ANSWERS = '*Answer{value:bytes,request:id,level:u8,epoch:u64}'


@dataclass(frozen=True)
class Signature:
    """A verified signature under `key`. level: the attestation of its least attested signer."""
    key: bytes
    value: bytes
    request: str
    level: int
    epoch: int


class Signer(Part):
    """The signer of a file, as Agent.bind_file() finds it. The agent's key and tickets must satisfy
    its ACL. `key` is its public key."""

    @checked
    @opening
    def __init__(self, agent: Agent, file: Path, component: Optional[str] = None, *,
                 expect: Optional[str] = None) -> None:
        key = Bytes()
        super().__init__(agent, handle(library.signer_open, agent.handle, OUT, text(os.fspath(file)),
                                       text(component), text(expect), byref(key)))
        self.key = key.take()

    def _free(self, value: int) -> None:
        library.signer_close(value)

    @checked
    def sign(self, body: bytes, *, floor: int = 0, timeout: float = 10) -> Signature:
        """Has the body signed by holders that are attested at `floor` or above. Refused names the
        rule; after TimedOut a signature may exist all the same."""
        return sign_any([self], body, floor=floor, timeout=timeout)[0]

    @checked
    def verify(self, body: bytes, signature: bytes) -> bool:
        """Needs no network."""
        return bool(library.signer_verify(self.handle, body, len(body), signature, len(signature)))


@checked
def sign_any(signers: Sequence[Signer], body: bytes, *, need: int = 1, floor: int = 0,
             timeout: float = 10) -> list[Signature]:
    """Asks a fleet of signers at once, and returns when at least `need` of them have signed."""
    if not 1 <= need <= len(signers) or any(s.agent is not signers[0].agent for s in signers):
        raise ValueError('sign_any(): it takes at least `need` signers, all of one agent')
    agent, out = signers[0].agent, Bytes()
    handles = Handles([s.handle for s in signers])
    check(library.signer_request, agent.handle, handles, len(signers), need, body, len(body),
          whole('sign_any', 'floor', floor, 8), milliseconds(timeout), byref(out))
    answers = decode(agent, type_of(_ANSWERS), out.take())
    return [Signature(signer.key, **answer) for signer, answer in zip(signers, answers) if answer['value']]


def admissible(outcome: dict[str, Any], floor: int) -> bool:
    """Whether an item of the stream `outcomes` was signed at that level of attestation or above."""
    return 'Signed' in outcome['result'] and bool(outcome['result']['Signed']['level'] >= floor)
