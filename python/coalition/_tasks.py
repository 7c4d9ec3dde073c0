"""The methods of coalition.aio.Agent for the board (docs/reference/work.md)."""
from __future__ import annotations

import contextlib
import datetime
import secrets
import warnings
from dataclasses import dataclass, field
from typing import Any, AsyncIterator, Mapping, Optional, Sequence, Union

from ._library import MosaikError, NotFound
from ._members import Member, member_in
from ._queued import ref_of

_PRIORITY = 2  # the default; 0 is the most urgent
_WAIT_S = 50  # the most that one call allows


def _text(words: Any) -> Any:
    """Bytes that are no UTF-8 come as hex."""
    return bytes.fromhex(words['hex']).decode(errors='replace') if isinstance(words, dict) else words


@dataclass(frozen=True)
class HistoryEntry:
    """Something that happened to a task. Its text was written by others."""
    cause: str  # note, edited, claimed, result, redo, accepted, given_back, failed, lapsed, expired or cancelled
    by: str
    at: Optional[str]  # such as 2027-01-31T12:00:00Z
    text: str
    attachments: Sequence[str] = ()
    row: Mapping[str, Any] = field(default_factory=dict, repr=False)  # an edit has `changed` and `was`

    def member(self) -> Optional[Member]:
        """Who did it."""
        return member_in(self.row, 'by')


def _history(task: dict[str, Any]) -> Sequence[HistoryEntry]:
    return tuple(HistoryEntry(row['cause'], row['by'], row.get('at'), _text(row.get('untrusted', '')), row.get('attachments', ()), row)
                 for row in task.get('history', ()))


def _given(**arguments: Any) -> dict[str, Any]:
    return {name: value for name, value in arguments.items() if value is not None}


@dataclass(frozen=True)
class TaskInfo:
    """A task as the board certifies it. Its title, tags, text and result were written by others."""
    task: str  # its short id
    state: str  # ready, blocked, withheld, held, review, done, failed or cancelled
    by: str
    worker: Optional[str] = None
    title: Optional[str] = None  # in lists
    tags: Sequence[str] = ()
    after: Sequence[str] = ()  # in lists, only those that are not done
    stuck: Sequence[str] = ()  # those of them that have failed, were cancelled, or are stuck
    # Only show_task() fills in these.
    text: Optional[str] = None
    result: Optional[str] = None
    attachments: Sequence[str] = ()
    result_attachments: Sequence[str] = ()
    row: Mapping[str, Any] = field(default_factory=dict, repr=False)  # all that the tool gave
    priority: int = _PRIORITY
    parent: Optional[str] = None
    assignee: Optional[str] = None
    reviewer: Optional[str] = None
    version: Optional[int] = None  # only show_task() fills in this and the history
    history: Sequence[HistoryEntry] = ()  # oldest first
    withheld: Optional[str] = None  # why it is not handed out, such as "postponed"

    def member(self, role: str = 'by') -> Optional[Member]:
        """Its author; or its `worker`, `assignee` or `reviewer`."""
        return member_in(self.row, role)


def _info(row: dict[str, Any]) -> TaskInfo:
    words = row['untrusted']
    return TaskInfo(row['task'], row['state'], row['by'], row.get('worker'), words.get('title'), words.get('tags', ()),
                    row.get('after', row.get('waits_for', ())), row.get('stuck', ()),
                    _text(words.get('text')), _text(words.get('result')),
                    row.get('attachments', ()), row.get('result_attachments', ()), row, row.get('priority', _PRIORITY),
                    row.get('parent'), row.get('assignee'), row.get('reviewer'), row.get('version'), _history(row),
                    row.get('withheld'))


class Tasks:
    """A part of Agent. A task is named by its short id, its id or a ref. Actions return the ref of their trace."""

    async def _call(self, tool: str, **arguments: Any) -> dict[str, Any]:
        raise NotImplementedError

    async def _on_board(self, tool: str, once: Optional[str], **arguments: Any) -> dict[str, Any]:
        answer = await self._call(tool, once=secrets.token_hex(16) if once is None else once, **arguments)
        return {'ref': answer.get('task'), **answer}  # where the trace is kept no more

    async def _trace(self, tool: str, once: Optional[str], **arguments: Any) -> str:
        return ref_of(await self._on_board(tool, once, **arguments))

    async def _list(self, **arguments: Any) -> list[TaskInfo]:
        page = await self._call('tasks', **_given(**arguments))
        rows = page['items']
        while page['more']:
            page = await self._call('tasks', **_given(**arguments), after=page['next'])
            rows += page['items']
        if 'left_out' in page or 'unavailable' in page:
            warnings.warn(page['note'], stacklevel=3)
        return [_info(row) for row in rows]

    async def tasks(self, state: str = 'open', *, tag: Optional[str] = None, parent: Optional[str] = None,
                    assignee: Optional[str] = None, query: Optional[str] = None, archive: bool = False,
                    priority: Optional[int] = None, since: Optional[datetime.date] = None) -> list[TaskInfo]:
        """All tasks in a state of TaskInfo, or those that are open (unfinished), mine, posted, or all. A filter
        covers the newest 40,960 archived tasks, and warns if there are more; with `archive` it covers all.
        `priority` leaves out less urgent tasks, and `since` those that last changed before that day in UTC."""
        return await self._list(state=state, tag=tag, parent=parent, assignee=assignee, query=query, archive=archive or None,
                                priority=priority, since=since and since.isoformat()[:10])

    async def search_tasks(self, query: str, *, archive: bool = False) -> list[TaskInfo]:
        """The tasks in any state that contain all of these words, best match first. `archive` is as in tasks()."""
        return await self._list(query=query, archive=archive or None)

    async def task_counts(self) -> dict[str, int]:
        """How many tasks the board has in each state that has any."""
        return dict((await self._call('tasks'))['counts'])

    async def show_task(self, task: str) -> TaskInfo:
        """The whole task, with its result and history."""
        return _info(await self._call('tasks', task=task))

    async def post_task(self, text: str, *, cites: Sequence[str] = (), once: Optional[str] = None,
                        after: Sequence[str] = (), tags: Sequence[str] = (), review: bool = False,
                        attachments: Sequence[str] = (), priority: Optional[int] = None, parent: Optional[str] = None,
                        assignee: Optional[str] = None, reviewer: Optional[str] = None) -> str:
        """Puts a task on the board. It is ready once those of `after` are done. With `review`, its result
        waits for accept_task() or redo_task(). Its result is a trace that cites this ref."""
        return await self._trace('post_task', once, text=text, cites=cites, after=after, tags=tags, review=review,
                                 attachments=attachments,
                                 **_given(priority=priority, parent=parent, assignee=assignee, reviewer=reviewer))

    async def update_task(self, task: str, *, note: Optional[str] = None, text: Optional[str] = None,
                          priority: Optional[int] = None, parent: Optional[str] = None, assignee: Optional[str] = None,
                          reviewer: Optional[str] = None, after: Optional[Sequence[str]] = None,
                          tags: Optional[Sequence[str]] = None, if_version: Optional[int] = None,
                          check: Sequence[int] = (), uncheck: Sequence[int] = (), hand_to: Optional[str] = None,
                          postpone: Union[bool, datetime.date, None] = None, attachments: Sequence[str] = (),
                          add_tags: Sequence[str] = (), remove_tags: Sequence[str] = (),
                          question: Optional[str] = None, answer: Optional[str] = None, keep: bool = False,
                          once: Optional[str] = None) -> int:
        """Adds a note or edits the task, and returns its version, or 0 if the change was queued.
        None leaves a field as it is; '' or [] clears it. `add_tags` and `remove_tags` keep the other tags.
        `check` and `uncheck` name checklist items, from 1. `hand_to` passes a task that this agent holds to that member.
        `postpone` withholds the task and its subtasks, or does so until that day in UTC; False resumes it.
        `question` puts a held task aside until its `answer`. `keep` ends the claim, and keeps the task for this agent for a day.
        Stale: its version is not `if_version`."""
        when = postpone.isoformat()[:10] if isinstance(postpone, datetime.date) else None if postpone is None else str(postpone)
        result = await self._on_board('update_task', once, task=task, note=note, text=text, priority=priority, parent=parent,
                                      assignee=assignee, reviewer=reviewer, after=after, tags=tags, if_version=if_version,
                                      check=check or None, uncheck=uncheck or None, hand_to=hand_to,
                                      **_given(postpone=when, attachments=attachments or None,
                                               add_tags=add_tags or None, remove_tags=remove_tags or None,
                                               question=question, answer=answer, keep=keep or None))
        return 0 if result.get('queued') else int(result['version'])

    async def accept_task(self, ref: str, text: str = '', *, once: Optional[str] = None) -> str:
        """Accepts the result of a task that this agent posted or reviews. The mandate must allow `review_task`.
        Only a person accepts this agent's own result, unless the mandate has `answers = "agent"`."""
        return await self._trace('review_task', once, task=ref, verdict='accept', text=text)

    async def redo_task(self, ref: str, reason: str = '', *, once: Optional[str] = None) -> str:
        """Sends the result back, or reopens a task that is done, failed or cancelled."""
        return await self._trace('review_task', once, task=ref, verdict='redo', text=reason)

    async def cancel_task(self, ref: str, reason: str = '', *, once: Optional[str] = None) -> str:
        """Cancels a task that this agent posted or reviews."""
        return await self._trace('review_task', once, task=ref, verdict='cancel', text=reason)

    async def close_task(self, ref: str, result: str = '', *, once: Optional[str] = None) -> str:
        """Ends a task as done without claiming it, as its author, an editor or an admin. Stale: somebody holds it."""
        return await self._trace('review_task', once, task=ref, verdict='close', text=result)

    async def _take(self, ref: Optional[str], minutes: int, tags: Sequence[str]) -> dict[str, Any]:
        while ref is None:
            try:
                return await self._on_board('take_task', None, minutes=minutes, tags=tags, wait_s=_WAIT_S)
            except NotFound as e:
                if not (e.details or {}).get('none_ready'):
                    raise
        return await self._on_board('take_task', None, task=ref, minutes=minutes)

    @contextlib.asynccontextmanager
    async def task(self, ref: Optional[str] = None, *, minutes: int = 10, tags: Sequence[str] = ()) -> AsyncIterator[Task]:
        """Takes that task for `minutes`, or waits for one with any of `tags`. Unless the block calls done(),
        fail() or give_back(), it has failed if the block raised an Exception, and is given back otherwise."""
        taken = await self._take(ref, minutes, tags)
        task = Task(self, taken['ref'], _text(taken['untrusted']), id=taken['task'], after=taken.get('after', ()),
                    attachments=taken.get('attachments', ()), redo=taken.get('redo', {}).get('untrusted'),
                    history=_history(taken), author=member_in(taken, 'by'),
                    tags=taken.get('tags', {}).get('untrusted', ()), withheld=taken.get('withheld'))
        try:
            yield task
        except Exception as e:
            if not task.finished:
                with contextlib.suppress(MosaikError):
                    await task.fail(type(e).__name__)  # its message may hold a secret
            raise
        finally:
            if not task.finished:
                with contextlib.suppress(MosaikError):  # then its claim runs out
                    await task.give_back()


@dataclass
class Task:
    """A task that the agent holds. Its text and `redo` were written by others."""
    agent: Any  # an aio.Agent
    ref: str
    text: str
    finished: bool = False
    id: Optional[str] = None  # its short id
    after: Sequence[str] = ()
    attachments: Sequence[str] = ()
    redo: Optional[str] = None  # why its author sent the last result back
    history: Sequence[HistoryEntry] = ()
    author: Optional[Member] = None
    tags: Sequence[str] = ()
    withheld: Optional[str] = None  # why it would not have been handed out

    async def _finish(self, once: Optional[str], **arguments: Any) -> str:
        ref: str = await self.agent._trace('finish_task', once, task=self.id or self.ref, **arguments)
        self.finished = True
        return ref

    async def extend(self, minutes: int = 10) -> None:
        """Keeps the task for at least so long from now, and refreshes `text`. Stale: it has gone to another."""
        taken = await self.agent._on_board('take_task', None, task=self.id or self.ref, minutes=minutes)
        self.text, self.history = _text(taken['untrusted']), _history(taken)

    async def note(self, text: str, *, once: Optional[str] = None) -> None:
        """Adds a note to the task's history."""
        await self.agent.update_task(self.id or self.ref, note=text, once=once)

    async def check(self, *items: int, once: Optional[str] = None) -> None:
        """Checks these items of the checklist in the task's text, counted from 1."""
        await self.agent.update_task(self.id or self.ref, check=items, once=once)

    async def hand_to(self, member: str, note: Optional[str] = None, *, once: Optional[str] = None) -> None:
        """Ends the claim, at the cost of no attempt, and assigns the task to that member."""
        await self.agent.update_task(self.id or self.ref, hand_to=member, note=note, once=once)
        self.finished = True

    async def done(self, result: str, *, cites: Sequence[str] = (), once: Optional[str] = None,
                   attachments: Sequence[str] = (), price: int = 0) -> str:
        """Hands in the result. A price, in micro-dollars, adds an invoice of the agent's wallet as the last line.
        Stale: the claim ended and the task went to another."""
        if price:
            result += '\n' + await self.agent.wallet.invoice(f'task {self.id} {self.ref} {price}', price)
        return await self._finish(once, outcome='done', result=result, cites=cites, attachments=attachments)

    async def fail(self, reason: str = '', *, once: Optional[str] = None) -> str:
        """Gives the task up, which counts as one of its attempts."""
        return await self._finish(once, outcome='failed', result=reason)

    async def give_back(self, reason: str = '', *, once: Optional[str] = None) -> str:
        """Leaves the task to others. This agent is offered it last."""
        return await self._finish(once, outcome='give_back', result=reason)
