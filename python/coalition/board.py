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

from ._board_archive import Archive
from ._checked import checked
from ._library import MosaikError, Refused, fail
from ._society import POINTER, REFUSED, ask, poll
from .agent import Bond, hash_of
from .codec import Type
from .layout import type_of
from .values import decode

__all__ = ['Board', 'Task']

_CITES = 'cites:*' + POINTER
_COMMAND = type_of('BoardCommand(Post=0{nonce:u64,body:bytes,%s},Mark=1{task:id,amount:u32,%s},Claim=2{task:id},'
                   'Renew=3{task:id,fence:u32},Release=4{task:id,fence:u32},'
                   'Done=5{task:id,fence:u32,result:bytes,%s},Fail=6{task:id,fence:u32,reason:str},'
                   'Cancel=7{task:id,reason:str},CancelAll=8{author:peer,reason:str},'
                   'Plan=9{nonce:u64,body:bytes,%s,after:*id,tags:*str,review:bool,attachments:*id},'
                   'Take=10{task:id,ms:u64},Submit=11{task:id,fence:u32,result:bytes,%s,attachments:*id},'
                   'GiveBack=12{task:id,fence:u32,reason:str},Accept=13{task:id,fence:u32,reason:str},'
                   'Redo=14{task:id,fence:u32,reason:str},Evict=15{worker:peer,reason:str},'
                   'Explain=16{task:id,fence:u32,cause:(GivenBack=0,Failed=1,Cancelled=4,Redo=5,Accepted=6),text:str,%s,'
                   'attachments:*id},Restore=28{subject:id,size:u32,index:u32,bytes:bytes})' % ((_CITES,) * 6))
_CAUSES = {'GiveBack': 'GivenBack', 'Fail': 'Failed', 'Cancel': 'Cancelled', 'Redo': 'Redo', 'Accept': 'Accepted'}
_QUERY = type_of('BoardQuery(Next=0{peer:peer},Show=1{task:id},Terms=2,Outcome=3{task:id},'
                 'Pick=4{peer:peer,tags:*str},Texts=5{task:id},Heads=6,HeadsV3=9,HeadsV5=10)')
_TEXTS = type_of('BoardTexts{body:bytes,result:bytes}')
_HEADS = type_of('BoardHeads{revision:u16,tasks:u64,traces:u64,backlog:u64,finished:u64,tallies:u64}')
_HEADS_V3 = type_of('BoardHeadsV3{revision:u16,tasks:u64,traces:u64,backlog:u64,finished:u64,tallies:u64,history:u64,'
                    'details:u64,texts:u64,timeline:u64,admins:u64}')
_HEADS_V5 = type_of('BoardHeadsV5{%s,roles:u64,segments:u64,sealed:u64,index:u64,sources:u64,archived:u64,children:u64,'
                    'transfers:u64,claims:u64,erasures:u64}' % _HEADS_V3.name.removeprefix('BoardHeadsV3')[1:-1])
_CUT = b'\n[The text is cut here. A newer coalition gateway shows all of it.]'
_OUTCOME = type_of('?BoardOutcome{seq:u64,cause:(GivenBack=0,Failed=1,Lapsed=2,Expired=3,Cancelled=4,Redo=5,Accepted=6),'
                   'by:peer,reason:str}')
_ENTRY = type_of('BoardEntry{id:id,seq:u64,author:peer,state:(Open=0,Held=1{by:peer,until_ms:u64},'
                 'Done=2{by:peer,result:id},Parked=3),fence:u32,lapsed:u8,strength:u64,at_ms:u64,'
                 'posted:u64,body:bytes}')
_TERMS = type_of('Board{half_life:u64,lease:u64,attempts:u8,claims:u16,open:u32,mark:u32,keep:u64}')
_NOT_FOUND = -5
_RENEWALS_PER_LEASE = 3
_REASON_BYTES, _BATCH = 1024, 256
_STATES = {'Open': 'ready', 'Blocked': 'blocked', 'Held': 'held', 'Submitted': 'review', 'Done': 'done',
           'Failed': 'failed', 'Cancelled': 'cancelled'}
_UNFINISHED = ('ready', 'blocked', 'held', 'review')
_ARTIFACT = 'blake3:'
_RETRIES = 3  # while a task moves between the board and its archive
_BODY_BYTES, _PART_BYTES = 16 << 10, 240 << 10


def _utf8(reason: str) -> str:
    return reason.encode(errors='replace').decode()


def _hashes(attachments: Sequence[str]) -> list[str]:
    return [artifact.removeprefix(_ARTIFACT) for artifact in attachments]


def _archived_task(refusal: Refused) -> Optional[str]:
    """Such a refusal has the task's whole id in parentheses (organisms/board/archive.h)."""
    return str(refusal).partition('(')[2].partition(')')[0] if refusal.cause == 'archived' else None


def _result_of(record: dict[str, Any]) -> bytes:
    position = record['detail']['result']
    return bytes(record['timeline'][position - 1]['text'] if position else record['result'])


def _excerpt(text: bytes) -> bytes:
    """As board_excerpt() of board.h."""
    if len(text) <= _BODY_BYTES:
        return text
    end = _BODY_BYTES - len(_CUT)
    for _ in range(3):
        end -= text[end] & 0xc0 == 0x80
    return text[:end] + _CUT


class Board:
    """The board behind a bond. timeout: seconds for each command. A task is named by its id or its short id."""

    @checked
    def __init__(self, bond: Bond, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout
        self._copies: dict[str, Any] = {}

    def _send(self, command: str, **fields: Any) -> dict[str, Any]:
        if 'task' in fields:
            fields['task'] = self._id(fields['task'])
        if len(fields.get('reason', '').encode()) > _REASON_BYTES:  # only the task's history can store it
            command, fields = 'Explain', {'task': fields['task'], 'fence': fields.get('fence', 0), 'cause': _CAUSES[command],
                                          'text': fields['reason'], 'cites': (), 'attachments': ()}
        return dict(decode(self.bond.agent, _ENTRY, self._execute(_COMMAND.encode({command: fields}))))

    def _execute(self, command: bytes) -> bytes:
        """If its task is archived, this brings the task back and repeats the command."""
        for _ in range(_RETRIES):
            try:
                return self.bond.execute(command, self.timeout).answer
            except Refused as e:
                if (task := _archived_task(e)) is None:
                    raise
            stored = record['stored'] if (record := self._record(task)) else b''
            for index, at in enumerate(range(0, len(stored), _PART_BYTES)):
                part = {'subject': task, 'size': len(stored), 'index': index, 'bytes': stored[at:at + _PART_BYTES]}
                self.bond.execute(_COMMAND.encode({'Restore': part}), self.timeout)
        return self.bond.execute(command, self.timeout).answer

    def _ask(self, query: str, task: str, answer: Type) -> tuple[Any, Optional[dict[str, Any]]]:
        """The answer to a query about a task; or if that is archived, its record instead."""
        encoded = _QUERY.encode({query: {'task': task}})
        try:
            return ask(self.bond, encoded, answer, self.timeout), None
        except Refused as e:
            if _archived_task(e) is None:
                raise
        record = self._record(task)
        return (None, record) if record else (ask(self.bond, encoded, answer, self.timeout), None)

    def _record(self, task: str) -> Optional[dict[str, Any]]:
        archive = self._archive()
        return archive.find(task) if archive else None

    @functools.cached_property
    def terms(self) -> dict[str, int]:
        """The board's content; times are in ms."""
        return dict(ask(self.bond, _QUERY.encode('Terms'), _TERMS, self.timeout))

    def _copy(self, name: str) -> Any:
        """The certified copy of a map, with all that happened before this call."""
        heads = ask(self.bond, _QUERY.encode('Heads'), _HEADS, self.timeout)
        if name not in heads:
            heads = ask(self.bond, _QUERY.encode('HeadsV3'), _HEADS_V3, self.timeout)
        if name not in heads:
            heads = ask(self.bond, _QUERY.encode('HeadsV5'), _HEADS_V5, self.timeout)
        if name not in self._copies:
            self._copies[name] = self.bond.open(name, self.timeout)
        self._copies[name].wait(heads[name], self.timeout)
        return self._copies[name]

    def _archive(self) -> Optional[Archive]:
        if ask(self.bond, _QUERY.encode('Heads'), _HEADS, self.timeout)['revision'] < 5 or not self._copy('archived'):
            return None
        return Archive(self.bond, self._copy, self.timeout)

    def _shown(self, card: dict[str, Any], now_ms: int) -> dict[str, Any]:
        lapsed = card['stage'] == 'Held' and card['until_ms'] <= now_ms
        return {**card, 'task': 't-' + card['id'][:2 * card['name_bytes']],
                'state': 'ready' if lapsed else _STATES[card['stage']],
                **{bits: [task for i, task in enumerate(card['after']) if card[bits] >> i & 1]
                   for bits in ('waiting', 'stuck')}}

    def _id(self, task: str) -> str:
        return str(self.card(task)['id']) if task.startswith('t-') else task

    @checked
    def card(self, task: str) -> dict[str, Any]:
        """The task's certified card (board.h), with its short id as `task`, its `state` as tasks() names it,
        and `waiting` and `stuck` as lists of ids. NotFound: the board has none."""
        return self._find(task)[0]

    def _find(self, task: str) -> tuple[dict[str, Any], Optional[dict[str, Any]]]:
        """Its card; and if it is archived, its record."""
        for name in 'backlog', 'finished':
            copy = self._copy(name)
            if task.startswith('t-'):
                card = next((c for c in copy.values() if task[2:] == c['id'][:2 * c['name_bytes']]), None)
            else:
                card = copy.get(task)
            if card is not None:
                return self._shown(card, self.bond.time_ms()), None
        if record := self._record(task):
            return self._shown(record['card'], self.bond.time_ms()), record
        raise fail(_NOT_FOUND, f'the board has no task {task}')

    @checked
    def tasks(self, state: str = 'open', *, tag: Optional[str] = None) -> list[dict[str, Any]]:
        """The cards, oldest first, of the tasks that are ready, blocked, held, in review, done, failed or
        cancelled; or open (the first four), mine (held or handed in), posted (by this key), or all."""
        wanted = {'open': _UNFINISHED, 'mine': _UNFINISHED, 'posted': _STATES.values(), 'all': _STATES.values(),
                  **{name: (name,) for name in _STATES.values()}}
        if state not in wanted:
            raise ValueError(f'tasks(): state is one of {", ".join(wanted)}')
        found = {card['id']: card for name in ['backlog'] + ['finished'] * ('done' in wanted[state])
                 for card in self._copy(name).values()}
        ended = ['done' in wanted[state], 'cancelled' in wanted[state]]
        if any(ended) and (archive := self._archive()):
            found = {card['id']: card for card in archive.cards(*ended)} | found
        now_ms, role = self.bond.time_ms(), {'mine': 'worker', 'posted': 'author'}.get(state)
        cards = (self._shown(card, now_ms) for card in sorted(found.values(), key=lambda card: int(card['posted'])))
        return [card for card in cards if card['state'] in wanted[state] and (tag is None or tag in card['tags'])
                and (role is None or card[role] == self.bond.agent.peer)]

    @checked
    def texts(self, task: str) -> tuple[Optional[bytes], Optional[bytes]]:
        """The task's body and its result, also one that waits for a review; both checked against its card.
        None: there is none, or it is kept no more."""
        card, record = self._find(task)
        if record is None:
            said, record = self._ask('Texts', card['id'], _TEXTS)
        if record is not None:
            return record['text'], card['result'] and _result_of(record)
        body = said['body'] if hash_of(said['body']) == card['text'] else None
        result = said['result'] if card['result'] and hash_of(said['result']) == card['result']['hash'] else None
        return body and self._whole_body(card['id'], body), result and self._whole_result(card['id'], result)

    def _whole_body(self, task: str, start: bytes) -> bytes:
        return bytes(self._copy('texts').get(task, start)) if start.endswith(_CUT) else start

    def _whole_result(self, task: str, start: bytes) -> bytes:
        position = start.endswith(_CUT) and self._copy('details').get(task, {}).get('result')
        record = position and self._copy('timeline').get({'task': task, 'index': position - 1})
        return bytes(record['text']) if record else start

    @checked
    def history(self, task: str) -> list[dict[str, Any]]:
        """The task's notes, edits, claims, results and outcomes, whole and oldest first. Each has `kind`, `by`,
        `at_ms`, `text` and the other fields of a board_record (board.h)."""
        task, copy = self._id(task), self._copy('timeline')
        records: list[dict[str, Any]] = []
        while (record := copy.get({'task': task, 'index': len(records)})) is not None:
            records.append(record)
        if not records and (archived := self._record(task)):
            return list(archived['timeline'])
        return records

    @checked
    def post(self, body: bytes, *, cites: Sequence[Any] = (), nonce: Optional[int] = None, after: Sequence[str] = (),
             tags: Sequence[str] = (), review: bool = False, attachments: Sequence[str] = ()) -> str:
        """Returns the task's id. The same post again changes nothing; another with its nonce is Refused. It is
        ready once the tasks of `after` are done. With `review`, its result waits for accept() or redo()."""
        post = {'nonce': secrets.randbits(64) if nonce is None else nonce, 'body': body, 'cites': cites}
        if not (after or tags or review or attachments):
            return str(self._send('Post', **post)['id'])
        return str(self._send('Plan', **post, after=[self._id(task) for task in after], tags=tags, review=review,
                              attachments=_hashes(attachments))['id'])

    @checked
    def accept(self, task: str, text: str = '') -> None:
        """Accepts the result that waits for the review of its author."""
        self._send('Accept', task=task, fence=self.show(task)['fence'], reason=_utf8(text))

    @checked
    def redo(self, task: str, reason: str = '') -> None:
        """Opens the task again instead. Its next worker finds the reason in its card."""
        self._send('Redo', task=task, fence=self.show(task)['fence'], reason=_utf8(reason))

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
        """Ends a task. Its author, its reviewer, admins and the operator may."""
        self._send('Cancel', task=task, reason=_utf8(reason))

    @checked
    def cancel_all(self, author: Optional[str] = None, reason: str = '') -> int:
        """Cancels one's own unfinished tasks or, as the operator, that peer's. Returns how many."""
        command = _COMMAND.encode({'CancelAll': {'author': author or self.bond.agent.peer, 'reason': _utf8(reason)}})
        total, last = 0, _BATCH
        while last == _BATCH:
            last = decode(self.bond.agent, type_of('u32'), self.bond.execute(command, self.timeout).answer)
            total += last
        return total

    @checked
    def outcome(self, task: str) -> Optional[dict[str, Any]]:
        """What last kept a task from being done, if anything: `cause` (GivenBack, Failed, Lapsed, Expired,
        Cancelled or Redo), `by` and `reason`. Refused: the board has no such task."""
        found, record = self._ask('Outcome', self._id(task), _OUTCOME)
        if record and record['card']['stage'] == 'Cancelled':
            found = record['card']['last']
        return dict(found) if found else None

    def _why_parked(self, entry: dict[str, Any]) -> str:
        with suppress(MosaikError):  # a member of the first release does not know the query
            if (last := self.outcome(entry['id'])) and last['cause'] != 'Lapsed':
                return f'the task has ended as {last["cause"]}' + (f', {last["reason"]!r}' if last['reason'] else '')
        return f'{entry["lapsed"]} leases of this task lapsed'

    @checked
    def show(self, task: str) -> dict[str, Any]:
        """The task's fields in the map `tasks`, with id and body. Once it is done, body is its result."""
        return self._show(self._id(task))[0]

    def _show(self, task: str) -> tuple[dict[str, Any], Optional[dict[str, Any]]]:
        entry, record = self._ask('Show', task, _ENTRY)
        if record:
            entry = {'id': record['card']['id'], **record['task'], 'posted': record['card']['posted'],
                     'body': _excerpt(_result_of(record))}
        return dict(entry), record

    @checked
    def result(self, task: str, timeout: float = 10) -> bytes:
        """Waits until the task is done. Refused: it is parked or cancelled. NotFound: the result is gone."""
        task = self._id(task)

        def look() -> Optional[bytes]:
            entry, record = self._show(task)
            if entry['state'] == 'Parked':
                raise fail(REFUSED, f'parked: {self._why_parked(entry)}')
            if 'Done' not in entry['state']:
                return None
            if entry['state']['Done']['result'] != hash_of(entry['body']):
                raise fail(_NOT_FOUND, 'the task is done, but newer results have displaced its result')
            return _result_of(record) if record else self._whole_result(entry['id'], entry['body'])
        return poll(self.bond, look, timeout, 'the task is not done')

    @checked
    def claim(self, task: str, *, seconds: Optional[float] = None) -> Task:
        """Takes this task for one lease, or for so long. Refused says who has it."""
        entry = self._send('Claim', task=task) if seconds is None else self._send('Take', task=task, ms=round(1000 * seconds))
        if entry['state'] == 'Parked':
            raise fail(REFUSED, "parked: the task's last attempt has lapsed")
        return Task(self, entry)

    @checked
    def take(self, timeout: float = 10, *, tags: Sequence[str] = (), seconds: Optional[float] = None) -> Task:
        """Takes the strongest task with any of the tags, and of equal ones the nearest. TimedOut: none came."""
        return poll(self.bond, lambda: self._try_take(tags, seconds), timeout, 'no task is open')

    def _try_take(self, tags: Sequence[str], seconds: Optional[float]) -> Optional[Task]:
        peer = self.bond.agent.peer
        query = _QUERY.encode({'Pick': {'peer': peer, 'tags': tags}} if tags else {'Next': {'peer': peer}})
        for task in ask(self.bond, query, type_of('*id'), self.timeout):
            if tags and not set(tags) & set(self._copy('backlog').get(task, {}).get('tags', ())):
                continue  # a suggestion is one member's word
            try:
                return self.claim(task, seconds=seconds)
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
        self.body: bytes = board._whole_body(self.id, entry['body'])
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

    @checked
    def extend(self, seconds: float) -> None:
        """Keeps the task for at least so long from now, without renewals."""
        self._send('Renew')  # which is refused if the task was lost; Take would claim it anew
        self.board.claim(self.id, seconds=seconds)

    @checked
    def release(self, reason: str = '') -> None:
        """Gives the task back."""
        if reason:
            self._send('GiveBack', reason=_utf8(reason))
        else:
            self._send('Release')
        self.held = False

    @checked
    def fail(self, reason: str = '') -> None:
        """Gives the task up, which counts as one of its attempts. Whoever may read the board sees the reason."""
        self._send('Fail', reason=_utf8(reason))
        self.held = False

    @checked
    def done(self, result: bytes = b'', *, cites: Sequence[Any] = (), attachments: Sequence[str] = ()) -> None:
        """Refused: the lease lapsed and another agent took the task."""
        if attachments:
            self._send('Submit', result=result, cites=cites, attachments=_hashes(attachments))
        else:
            self._send('Done', result=result, cites=cites)
        self.held = False

    def _keep(self, every: float) -> None:
        while not self._left.wait(every) and self.held:
            with suppress(MosaikError):
                self.renew()

    def __enter__(self) -> Task:
        every = self.board.terms['lease'] / 1000 / _RENEWALS_PER_LEASE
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
