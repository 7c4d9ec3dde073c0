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
from ._society import POINTER, REFUSED, ask, poll
from .agent import Bond, hash_of
from .layout import type_of
from .values import decode

__all__ = ['Board', 'Task']

_CITES = 'cites:*' + POINTER
_COMMAND = type_of('BoardCommand(Post=0{nonce:u64,body:bytes,%s},Mark=1{task:id,amount:u32,%s},Claim=2{task:id},'
                   'Renew=3{task:id,fence:u32},Release=4{task:id,fence:u32},'
                   'Done=5{task:id,fence:u32,result:bytes,%s},Fail=6{task:id,fence:u32,reason:str},'
                   'Cancel=7{task:id,reason:str},CancelAll=8{author:peer,reason:str})' % (_CITES, _CITES, _CITES))
_QUERY = type_of('BoardQuery(Next=0{peer:peer},Show=1{task:id},Terms=2,Outcome=3{task:id})')
_OUTCOME = type_of('?BoardOutcome{seq:u64,cause:(GivenBack=0,Failed=1,Lapsed=2,Expired=3,Cancelled=4),'
                   'by:peer,reason:str}')
_ENTRY = type_of('BoardEntry{id:id,seq:u64,author:peer,state:(Open=0,Held=1{by:peer,until_ms:u64},'
                 'Done=2{by:peer,result:id},Parked=3),fence:u32,lapsed:u8,strength:u64,at_ms:u64,'
                 'posted:u64,body:bytes}')
_TERMS = type_of('Board{half_life:u64,lease:u64,attempts:u8,claims:u16,open:u32,mark:u32,keep:u64}')
_NOT_FOUND = -5
_RENEWALS_PER_LEASE = 3
_REASON_BYTES, _BATCH = 1024, 256


def _cut(reason: str) -> str:
    return reason.encode(errors='replace')[:_REASON_BYTES].decode(errors='ignore')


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
        """Returns the task's id. The same post again changes nothing; another with its nonce is Refused."""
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
    def cancel(self, task: str, reason: str = '') -> None:
        """Ends a task for good. Its author and the operator may."""
        self._send('Cancel', task=task, reason=_cut(reason))

    @checked
    def cancel_all(self, author: Optional[str] = None, reason: str = '') -> int:
        """Cancels one's own unfinished tasks or, as the operator, that peer's. Returns how many."""
        command = _COMMAND.encode({'CancelAll': {'author': author or self.bond.agent.peer, 'reason': _cut(reason)}})
        total, last = 0, _BATCH
        while last == _BATCH:
            last = decode(self.bond.agent, type_of('u32'), self.bond.execute(command, self.timeout).answer)
            total += last
        return total

    @checked
    def outcome(self, task: str) -> Optional[dict[str, Any]]:
        """What last kept a task from being done, if anything: `cause` (GivenBack, Failed, Lapsed, Expired or
        Cancelled), `by` and `reason`. Refused: the board has no such task."""
        found = ask(self.bond, _QUERY.encode({'Outcome': {'task': task}}), _OUTCOME, self.timeout)
        return dict(found) if found else None

    def _why_parked(self, entry: dict[str, Any]) -> str:
        with suppress(MosaikError):  # a member of the first release does not know the query
            if (last := self.outcome(entry['id'])) and last['cause'] != 'Lapsed':
                return f'the task has ended as {last["cause"]}' + (f', {last["reason"]!r}' if last['reason'] else '')
        return f'{entry["lapsed"]} leases of this task lapsed'

    @checked
    def show(self, task: str) -> dict[str, Any]:
        """The task's fields in the map `tasks`, with id and body. Once it is done, body is its result."""
        return dict(ask(self.bond, _QUERY.encode({'Show': {'task': task}}), _ENTRY, self.timeout))

    @checked
    def result(self, task: str, timeout: float = 10) -> bytes:
        """Waits until the task is done. Refused: it is parked or cancelled. NotFound: the result is gone."""
        def look() -> Optional[bytes]:
            entry = self.show(task)
            if entry['state'] == 'Parked':
                raise fail(REFUSED, f'parked: {self._why_parked(entry)}')
            if 'Done' not in entry['state']:
                return None
            if entry['state']['Done']['result'] != hash_of(entry['body']):
                raise fail(_NOT_FOUND, 'the task is done, but newer results have displaced its result')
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
                if e.rule not in ('held', 'done', 'parked', 'task'):
                    raise
        return None


class Task:
    """A claimed task: id, body, author and fence.

    Inside `with`, a thread renews the lease. A task that is not done at the end has failed if the block
    raised an Exception, and is given back otherwise. held becomes False when the task is done, failed, given
    back, cancelled or lost to another agent.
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
            if e.rule in ('held', 'open', 'done', 'parked', 'task'):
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
    def fail(self, reason: str = '') -> None:
        """Gives the task up, which counts as one of its attempts. Whoever may read the board sees the reason."""
        self._send('Fail', reason=_cut(reason))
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
        raised = _[1] if len(_) > 1 else None
        self._left.set()
        self._keeper.join()
        if self.held and isinstance(raised, Exception):
            with suppress(MosaikError):  # a board before revision 1 only knows giving back
                self.fail(type(raised).__name__)  # its message may hold a secret
        if self.held:
            with suppress(MosaikError):  # then the lease runs out
                self.release()
