"""Anonymous messages through zipnet, and sealed orders through zipnet and unseal.

    with Client('mix/coalition.toml') as client:
        slot = client.send(b'hello')
        slot = client.order(signed_transaction, refund='0x...')

Messages come out on zipnet's stream `broadcasts`, and orders on unseal's stream `pool`.
"""
from __future__ import annotations

import json
import os
import threading
import time
from ctypes import byref
from typing import Any, Callable, Optional, Sequence, Union

from ._checked import checked
from ._library import OUT, Bytes, check, fail, handle, library, text
from .agent import Agent, Part, Path

__all__ = ['Client']

_POLL_S = 0.02  # between two looks at a message that is being sent
_TIMED_OUT = -7


class Client(Part):
    """A client of the zipnet that a file names, with an agent and a thread of its own.

    It sends an envelope in every round until it is closed, whatever the program does meanwhile.
    Everybody sees when it joins and leaves, so open it early and keep it open.

    component: its role or name; None for zipnet's own file. key, tickets: as for Agent, where the
    ACL asks for them. expect: the pin that the file must have.
    """

    @checked
    def __init__(self, file: Path, component: Optional[str] = 'zipnet', *, key: Optional[bytes] = None,
                 tickets: Sequence[bytes] = (), expect: Optional[str] = None) -> None:
        agent = Agent(key=key, tickets=tickets)
        try:
            bond = agent.bind_file(file, component, expect=expect)
            super().__init__(agent, handle(library.zipnet_open, agent.handle, bond.handle, OUT,
                                           text(os.fspath(file)), text(component), text(expect)))
        except BaseException:
            agent.close()
            raise
        self._closing, self._sending = threading.Event(), threading.Lock()
        agent._background.count('duties', +1)

    def _free(self, value: int) -> None:
        library.zipnet_close(value)
        self.agent._background.count('duties', -1)

    def close(self) -> None:
        """Leaves zipnet. A send() in another thread ends with ValueError."""
        self._closing.set()
        with self._sending:
            super().close()
        self.agent.close()

    def status(self) -> dict[str, Any]:
        """payload: bytes of a message. slot: the newest round. crowd: clients in the newest broadcast.
        envelopes: rounds in which it took part. why: what it did last, or what it waits for."""
        out = Bytes()
        library.zipnet_status(self.handle, byref(out))
        return dict(json.loads(out.take()))

    def _deliver(self, post: Callable[[], None], timeout: float) -> int:
        deadline = time.monotonic() + timeout
        with self._sending:
            try:
                post()
                while not self._closing.wait(_POLL_S):
                    status = self.status()
                    if not status['sending'] and status['sent']:
                        return int(status['sent'])
                    if time.monotonic() >= deadline:
                        raise fail(_TIMED_OUT, f'no broadcast has the message yet ({status["why"]})')
                    if not status['sending']:
                        post()
                raise ValueError('it was closed')
            finally:
                library.zipnet_cancel(self.handle)

    def send(self, message: Union[bytes, Callable[[], bytes]], timeout: float = 120) -> int:
        """Sends it, padded with zeros, until a broadcast has it, and returns that slot.

        A function is called for each attempt. Let it encrypt afresh: whoever sees the same bytes in
        two rounds knows that their sender was in both. After TimedOut it may still come out.
        """
        def post() -> None:
            data = message() if callable(message) else message
            if not isinstance(data, bytes):
                raise TypeError(f'send(): message: expected bytes, got {type(data).__name__}')
            check(library.zipnet_post, self.handle, data, len(data))
        return self._deliver(post, timeout)

    @checked
    def order(self, tx: bytes, *, refund: Optional[str] = None, unseal: str = 'unseal', timeout: float = 120) -> int:
        """As send(), sealed to the file's unseal. It is in that slot's pool unless unseal is Late."""
        return self._deliver(lambda: check(library.zipnet_post_order, self.handle, text(unseal), tx, len(tx),
                                           text(refund)), timeout)
