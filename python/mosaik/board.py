"""A task board (organisms/board/README.md).

    with Board(bond).take() as task:
        task.done(work(task.body))
"""
from __future__ import annotations

import functools
import secrets
import threading
from contextlib import suppress
from typing import Any, Optional, Sequence

from ._checked import checked
from ._library import MosaikError, Refused, fail, library
from ._society import POINTER, REFUSED, ask, poll, refused_for
from .agent import Bond, hash_of
from .layout import type_of
from .values import decode

__all__ = ['Board', 'Task']

_CITES = 'cites:*' + POINTER
_COMMAND = type_of('BoardCommand(Post=0{nonce:u64,body:bytes,%s},Mark=1{task:id,amount:u32,%s},Claim=2{task:id},'
                   'Renew=3{task:id,fence:u32},Release=4{task:id,fence:u32},'
                   'Done=5{task:id,fence:u32,result:bytes,%s})' % (_CITES, _CITES, _CITES))
_QUERY = type_of('BoardQuery(Next=0{peer:peer},Show=1{task:id},Terms=2)')
_ENTRY = type_of('BoardEntry{id:id,seq:u64,author:peer,state:(Open=0,Held=1{by:peer,until_ms:u64},'
                 'Done=2{by:peer,result:id},Parked=3),fence:u32,lapsed:u8,strength:u64,at_ms:u64,'
                 'posted:u64,body:bytes}')
_TERMS = type_of('Board{half_life:u64,lease:u64,attempts:u8,claims:u16,open:u32,mark:u32,keep:u64}')
_NOT_FOUND = -5
_RENEWALS_PER_LEASE = 3


class Board:
    """The board behind a bond. timeout: seconds for each command."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout

    def _send(self, command: str, **fields: Any) -> dict[str, Any]:
        outcome = self.bond.execute(_COMMAND.encode({command: fields}), self.timeout)
        return dict(decode(self.bond.agent, _ENTRY, outcome.answer))

    @functools.cached_property
    def terms(self) -> dict[str, int]:
        """The board's content; times are in ms."""
        return dict(ask(self.bond, _QUERY.encode('Terms'), _TERMS, self.timeout))

    @checked
    def post(self, body: bytes, *, cites: Sequence[Any] = (), nonce: Optional[int] = None) -> str:
        """Returns the task's id. Posting again with the same nonce changes nothing."""
        nonce = secrets.randbits(64) if nonce is None else nonce
        return str(self._send('Post', nonce=nonce, body=body, cites=cites)['id'])

    @checked
    def mark(self, task: str, amount: int, *, cites: Sequence[Any] = ()) -> int:
        """Draws agents to a task, and returns its strength."""
        return int(self._send('Mark', task=task, amount=amount, cites=cites)['strength'])

    @checked
    def reopen(self, task: str) -> None:
        """Opens a parked task of one's own."""
        self._send('Release', task=task, fence=0)

    @checked
    def show(self, task: str) -> dict[str, Any]:
        """The task's fields in the map `tasks`, with id and body. Once it is done, body is its result."""
        return dict(ask(self.bond, _QUERY.encode({'Show': {'task': task}}), _ENTRY, self.timeout))

    @checked
    def result(self, task: str, timeout: float = 10) -> bytes:
        """Waits until the task is done. Refused: it is parked. NotFound: the result is no longer retained."""
        def look() -> Optional[bytes]:
            entry = self.show(task)
            if entry['state'] == 'Parked':
                raise fail(REFUSED, f'parked: {entry["lapsed"]} leases of this task lapsed')
            if 'Done' not in entry['state']:
                return None
            if entry['state']['Done']['result'] != hash_of(entry['body']):
                raise fail(_NOT_FOUND, 'the task is done, but its trace is no longer retained')
            return bytes(entry['body'])
        return poll(self.bond, look, timeout, 'the task is not done')

    @checked
    def claim(self, task: str) -> Task:
        """Takes this task. Refused says who has it."""
        entry = self._send('Claim', task=task)
        if entry['state'] == 'Parked':
            raise fail(REFUSED, "parked: the task's last attempt has lapsed")
        return Task(self, entry)

    @checked
    def take(self, timeout: float = 10) -> Task:
        """Takes the strongest task, and of equal ones the nearest. TimedOut: none came."""
        return poll(self.bond, self._try_take, timeout, 'no task is open')

    def _try_take(self) -> Optional[Task]:
        query = _QUERY.encode({'Next': {'peer': self.bond.agent.peer}})
        for task in ask(self.bond, query, type_of('*id'), self.timeout):
            try:
                return self.claim(task)
            except Refused as e:
                if not refused_for(e, 'held', 'done', 'parked', 'task'):
                    raise
        return None


class Task:
    """A claimed task: id, body, author and fence.

    Inside `with`, a thread renews the lease, and a task that is not done is released at the end.
    held becomes False when the task is done, released, or lost to another agent.
    """

    def __init__(self, board: Board, entry: dict[str, Any]) -> None:
        self.board, self.held = board, True
        self.id: str = entry['id']
        self.body: bytes = entry['body']
        self.author: str = entry['author']
        self.fence: int = entry['fence']
        self._left = threading.Event()

    def _send(self, command: str, **fields: Any) -> None:
        try:
            self.board._send(command, task=self.id, fence=self.fence, **fields)
        except Refused as e:
            if refused_for(e, 'held', 'open', 'done', 'parked', 'task'):
                self.held = False
            raise

    def renew(self) -> None:
        """Starts the lease again."""
        self._send('Renew')

    def release(self) -> None:
        """Gives the task back."""
        self._send('Release')
        self.held = False

    @checked
    def done(self, result: bytes = b'', *, cites: Sequence[Any] = ()) -> None:
        """Refused: the lease lapsed and another agent took the task."""
        self._send('Done', result=result, cites=cites)
        self.held = False

    def _keep(self, every: float) -> None:
        while not self._left.wait(every) and self.held:
            with suppress(MosaikError):
                self.renew()

    def __enter__(self) -> Task:
        every = self.board.terms['lease'] / 1000 / _RENEWALS_PER_LEASE
        library.serialize()
        self._keeper = threading.Thread(target=self._keep, args=(every,), name='mosaik task', daemon=True)
        self._keeper.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._left.set()
        self._keeper.join()
        if self.held:
            with suppress(MosaikError):  # then the lease runs out
                self.release()
