"""Tickets from a coalition's running issuer (docs/how-to/tickets.md).

    agent.renew([tickets.request(agent, 'local.toml', 'atlas')])
"""
from __future__ import annotations

import os
from ctypes import byref

from ._checked import checked, whole
from ._library import Bytes, check, library, text
from .agent import Agent, Path, milliseconds

__all__ = ['request']


@checked
def request(agent: Agent, path: Path, component: str, *, scope: str = 'read write', seconds: int = 86400,
            expect: str | None = None, timeout: float = 10) -> bytes:
    """A ticket that admits this agent to a component: a module, a role or a stable id.

    In place of read, the scope may list surfaces: 'read:refunds read:pool'.
    path and expect are as in Agent.bind_file(), but a trust fingerprint is refused: it does not cover the issuer.
    Refused gives a signer's reason.
    """
    if scope not in ('read', 'write', 'read write') and not scope.startswith('read:'):
        raise ValueError(f'request(): scope: "read", "write" or "read write", not "{scope}"')
    out = Bytes()
    check(library.ticket_request, agent.handle, text(os.fspath(path)), text(expect), text(component),
          text(scope), whole('request', 'seconds', seconds), milliseconds(timeout), byref(out))
    return out.take()
