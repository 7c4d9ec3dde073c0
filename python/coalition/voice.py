"""What an agent publishes under its own name, for societies to observe (lib/voice/README.md).

    me = Voice(agent, 'example.seer-7', 'forecasts')
    me.enrol(reputation_bond)
    me.say(question=q, p=[7000, 3000], cites=[asked.pointer])
"""
from __future__ import annotations

import threading
from ctypes import byref
from typing import Any, Optional

from . import span
from ._checked import checked, whole
from ._library import OUT, Bytes, check, handle, library, text
from .agent import Agent, Bond, Part, Surface, _key, milliseconds, opening
from .layout import type_of
from .streams import MEMBER_DIGITS
from .values import decode

__all__ = ['Voice', 'surface']

_ID_SIZE = 32


@checked
def surface(agent: Agent, stream: str) -> Surface:
    """One of the streams that agents publish, for a Feed on another agent's component."""
    out = Bytes()
    check(library.voice_layout, agent.handle, text(stream), byref(out))
    return Surface.of_layout('stream', stream, out.take().decode())


class Voice(Part):
    """A committee of one that the agent runs, with a signed Deployment. The agent needs
    components=True. A thread serves observers while the agent's own thread is busy.

    stream: where say() publishes. operator: the key that signs the Deployment, by default the
    agent's. version: of the Deployment; raise it when the agent's key changes.

    record is the Deployment, for `coalition enrol`. member is the id by which societies name the
    participant. Another agent reads it through agent.bind(**voice.reference, members=[address]).
    """

    @checked
    @opening
    def __init__(self, agent: Agent, name: str, stream: str, *, operator: Optional[bytes] = None,
                 version: int = 1) -> None:
        self.surface, self.peer = surface(agent, stream), agent.peer
        out = Bytes()
        super().__init__(agent, handle(library.voice_add, agent.handle, OUT, text(name),
                                       None if operator is None else _key(operator),
                                       whole('Voice', 'version', version), byref(out)))
        self.record = out.take()
        self.reference = {'label': name}
        for i, field in enumerate(('stable_id', 'deployment', 'content')):
            self.reference[field] = self.record[i * _ID_SIZE:(i + 1) * _ID_SIZE].hex()
        self.member = self.reference['stable_id'][:MEMBER_DIGITS]
        self._saying = threading.RLock()  # C has room for one item at a time
        agent._background.count('duties', +1)

    def _free(self, value: int) -> None:
        self.agent._background.count('duties', -1)  # the component runs until the agent closes

    @checked
    def enrol(self, bond: Bond, role: str = 'voice', timeout: float = 10) -> None:
        """Asks the bond's organism to observe this participant. Doing so again changes nothing."""
        span.enrol(bond, self.record, role, timeout)

    def say(self, *, stream: Optional[str] = None, timeout: float = 10, **fields: Any) -> dict[str, Any]:
        """Publishes an item and returns its pointer once it is on disk. `seq` is filled in, and
        `cites` may be left out. Malformed: observers would pass the item over."""
        on = self.surface if stream is None else surface(self.agent, stream)
        if 'cites:' in on.value.name:
            fields.setdefault('cites', [])
        item, out = on.encode_value({**fields, 'seq': 0}), Bytes()
        with self._saying:
            check(library.voice_say, self.handle, text(on.name), item, len(item), milliseconds(timeout), byref(out))
        return dict(decode(self.agent, type_of('EvidencePointer' + span.POINTER), out.take()))
