"""The methods of coalition.aio.Agent for the board (docs/reference/work.md)."""
from __future__ import annotations

import contextlib
import secrets
from dataclasses import dataclass, field
from typing import Any, AsyncIterator, Mapping, Optional, Sequence

from ._library import MosaikError, NotFound

_WAIT_S = 50  # the most that one call allows


def _text(words: Any) -> Any:
    """Bytes that are no UTF-8 come as hex."""
    return bytes.fromhex(words['hex']).decode(errors='replace') if isinstance(words, dict) else words


@dataclass(frozen=True)
class TaskInfo:
    """A task as the board certifies it. Its title, tags, text and result were written by others."""
    task: str  # its short id
    state: str  # ready, blocked, held, review, done, failed or cancelled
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


def _info(row: dict[str, Any]) -> TaskInfo:
    words = row['untrusted']
    return TaskInfo(row['task'], row['state'], row['by'], row.get('worker'), words.get('title'), words.get('tags', ()),
                    row.get('after', row.get('waits_for', ())), row.get('stuck', ()),
                    _text(words.get('text')), _text(words.get('result')),
                    row.get('attachments', ()), row.get('result_attachments', ()), row)


class Tasks:
    """A part of Agent. A task is named by its short id, its id or a ref. Acts return the ref of their trace."""

    async def _call(self, tool: str, **arguments: Any) -> dict[str, Any]:
        raise NotImplementedError

    async def _on_board(self, tool: str, once: Optional[str], **arguments: Any) -> dict[str, Any]:
        answer = await self._call(tool, once=secrets.token_hex(16) if once is None else once, **arguments)
        return {'ref': answer.get('task'), **answer}  # where the trace is kept no more

    async def _trace(self, tool: str, once: Optional[str], **arguments: Any) -> str:
        return str((await self._on_board(tool, once, **arguments))['ref'])

    async def tasks(self, state: str = 'open', *, tag: Optional[str] = None) -> list[TaskInfo]:
        """All tasks in a state of TaskInfo, or those that are open (unfinished), mine, posted, or all."""
        page = await self._call('tasks', state=state, tag=tag)
        rows = page['items']
        while page['more']:
            page = await self._call('tasks', state=state, tag=tag, after=page['next'])
            rows += page['items']
        return [_info(row) for row in rows]

    async def task_counts(self) -> dict[str, int]:
        """How many tasks the board has in each state that has any."""
        return dict((await self._call('tasks'))['counts'])

    async def show_task(self, task: str) -> TaskInfo:
        """The whole task, and its result."""
        return _info(await self._call('tasks', task=task))

    async def post_task(self, text: str, *, cites: Sequence[str] = (), once: Optional[str] = None,
                        after: Sequence[str] = (), tags: Sequence[str] = (), review: bool = False,
                        attachments: Sequence[str] = ()) -> str:
        """Puts a task on the board. It is ready once those of `after` are done. With `review`, its result
        waits for accept_task() or redo_task(). Its result is a trace that cites this ref."""
        return await self._trace('post_task', once, text=text, cites=cites, after=after, tags=tags, review=review,
                                 attachments=attachments)

    async def accept_task(self, ref: str, text: str = '', *, once: Optional[str] = None) -> str:
        """Accepts the result of a task that this agent posted. The mandate must allow `review_task`."""
        return await self._trace('review_task', once, task=ref, verdict='accept', text=text)

    async def redo_task(self, ref: str, reason: str = '', *, once: Optional[str] = None) -> str:
        """Opens it again instead, or a task that has failed."""
        return await self._trace('review_task', once, task=ref, verdict='redo', text=reason)

    async def cancel_task(self, ref: str, reason: str = '', *, once: Optional[str] = None) -> str:
        """Ends a task that this agent posted, for good."""
        return await self._trace('review_task', once, task=ref, verdict='cancel', text=reason)

    async def _take(self, ref: Optional[str], minutes: int, tags: Sequence[str]) -> dict[str, Any]:
        while ref is None:
            try:
                return await self._on_board('take_task', None, minutes=minutes, tags=tags, wait_s=_WAIT_S)
            except NotFound as e:
                if 'none is open' not in str(e):
                    raise
        return await self._on_board('take_task', None, task=ref, minutes=minutes)

    @contextlib.asynccontextmanager
    async def task(self, ref: Optional[str] = None, *, minutes: int = 10, tags: Sequence[str] = ()) -> AsyncIterator[Task]:
        """Takes that task for `minutes`, or waits for one with any of `tags`. Unless the block calls done(),
        fail() or give_back(), it has failed if the block raised an Exception, and is given back otherwise.
        With the behaviour of 0.2.0 (docs/reference/compatibility.md) it is given back in both cases."""
        taken = await self._take(ref, minutes, tags)
        task = Task(self, taken['ref'], _text(taken['untrusted']), id=taken['task'], after=taken.get('after', ()),
                    attachments=taken.get('attachments', ()), redo=taken.get('redo', {}).get('untrusted'))
        try:
            yield task
        except Exception as e:
            if not task.finished and taken.get('compatibility') != '0.2':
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

    async def _finish(self, once: Optional[str], **arguments: Any) -> str:
        ref = await self.agent._trace('finish_task', once, task=self.id or self.ref, **arguments)
        self.finished = True
        return str(ref)

    async def extend(self, minutes: int = 10) -> None:
        """Keeps the task for at least so long from now. Stale: it has gone to another."""
        await self.agent._on_board('take_task', None, task=self.id or self.ref, minutes=minutes, extra={'extend': True})

    async def done(self, result: str, *, cites: Sequence[str] = (), once: Optional[str] = None,
                   attachments: Sequence[str] = ()) -> str:
        """Hands in the result. Stale: the claim ended and the task went to another."""
        return await self._finish(once, outcome='done', result=result, cites=cites, attachments=attachments)

    async def fail(self, reason: str = '', *, once: Optional[str] = None) -> str:
        """Gives the task up, which counts as one of its attempts."""
        return await self._finish(once, outcome='failed', result=reason)

    async def give_back(self, reason: str = '', *, once: Optional[str] = None) -> str:
        """Leaves the task to others. This agent is offered it last."""
        return await self._finish(once, outcome='give_back', result=reason)
