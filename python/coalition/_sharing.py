"""The methods of coalition.aio.Agent for memory, holds, news and artifacts (docs/reference/work.md)."""
from __future__ import annotations

import contextlib
import os
import pathlib
import secrets
from dataclasses import dataclass, field, replace
from typing import Any, AsyncIterator, Mapping, Optional, Sequence, Union

from ._library import MosaikError
from ._members import Member, member_in
from .agent import Path


@dataclass(frozen=True)
class News:
    """Something that concerns the agent. `kind` is "mail", "hold_lost", "key_changed", "missed", or what became of a task."""
    kind: str
    ref: Optional[str] = None
    sender: Optional[str] = None  # of a message, a note or an edit
    text: Optional[str] = None  # of a message or a note; written by others
    attachments: Sequence[str] = ()
    task: Optional[str] = None
    name: Optional[str] = None  # of a hold, or of the member whose key has changed
    row: Mapping[str, Any] = field(default_factory=dict, repr=False)  # all that the tool gave

    @property
    def private(self) -> bool:
        """The message was encrypted for this agent."""
        return bool(self.row.get('private'))

    @property
    def key_changed(self) -> bool:
        """The sender has another key than the one pinned for that name."""
        return bool(self.row.get('key_changed') or self.row.get('from_key_changed'))

    def member(self, role: str = 'from') -> Optional[Member]:
        """The sender; or the task's `by`, `worker`, `assignee` or `reviewer`."""
        return member_in(self.row, role, '' if self.kind == 'mail' else None)


@dataclass(frozen=True)
class NoteVersion:
    """A version of a shared note. `state` is "current", "replaced" or "deleted"."""
    key: str
    value: str  # written by others
    state: str
    author: Optional[str] = None  # None: it was written before the hosts recorded authors
    at: Optional[str] = None
    changed_by: Optional[str] = None  # who replaced or deleted it
    changed_at: Optional[str] = None
    row: Mapping[str, Any] = field(default_factory=dict, repr=False, compare=False)  # all that the tool gave

    def member(self, role: str = 'author') -> Optional[Member]:
        """Its `author`, or `changed_by`."""
        return member_in(self.row, role)


def _note_version(row: dict[str, Any]) -> NoteVersion:
    key, value = (text if isinstance(text, str) else bytes.fromhex(text['hex']).decode(errors='replace')
                  for text in (row['untrusted']['key'], row['untrusted']['value']))
    return NoteVersion(key, value, row['state'], row.get('author'), row.get('at'), row.get('changed_by'), row.get('changed_at'), row)


def _news(row: dict[str, Any]) -> News:
    words = row.get('untrusted')
    words = words.get('note') if isinstance(words, dict) else words
    return News(row['news'], row.get('ref'), row.get('from'), words if isinstance(words, str) else None,
                row.get('attachments', ()), row.get('task'), row.get('name'), row)


class Sharing:
    """A part of Agent. A Stale from these methods has the tool's error as `details`."""

    async def _call(self, tool: str, **arguments: Any) -> dict[str, Any]:
        raise NotImplementedError

    async def _share(self, tool: str, once: Optional[str], **arguments: Any) -> dict[str, Any]:
        return await self._call(tool, once=secrets.token_hex(16) if once is None else once, **arguments)

    async def wait(self, wait: int = 50, *, after: Optional[str] = None) -> list[News]:
        """What is new since this HOME last asked; empty after `wait` seconds without news."""
        return [_news(row) for row in (await self._call('wait', wait_s=wait, after=after))['items']]

    async def write(self, key: str, value: Optional[str], *, surface: Optional[str] = None,
                    if_version: Optional[int] = None, once: Optional[str] = None) -> int:
        """Sets an entry of the memory and returns its version. None removes it, and needs if_version.
        Stale: it has changed since that version; 0 means that it must be absent."""
        answer = await self._share('write', once, key=key, value=value, surface=surface, if_version=if_version)
        return int(answer['version'])

    async def note_history(self, key: Optional[str] = None, *, prefix: Optional[str] = None) -> list[NoteVersion]:
        """The versions of one note of a society, or of all, newest first."""
        versions: list[NoteVersion] = []
        after, text = None, ''
        while True:
            page = await self._call('read', surface='memory:notes', history=True, key=key, prefix=prefix, after=after, limit=50)
            for row in page['items']:
                version = _note_version(row)
                text = (text if row.get('offset') else '') + version.value
                if len(text.encode()) >= row.get('bytes', 0):  # else it continues on the next page
                    versions.append(replace(version, value=text))
            if not (after := page['next']):
                return versions

    async def hold(self, names: Union[str, Sequence[str]], minutes: int = 30, *, wait: int = 0,
                   once: Optional[str] = None) -> int:
        """Holds all of these paths or globs, or none (Stale, after up to `wait` seconds). Returns the fence.
        0 minutes gives them back."""
        answer = await self._share('hold', once, names=[names] if isinstance(names, str) else names, minutes=minutes,
                                   wait_s=wait)
        return int(answer.get('fence', 0))

    @contextlib.asynccontextmanager
    async def holding(self, names: Union[str, Sequence[str]], minutes: int = 30) -> AsyncIterator[int]:
        """hold() for the time of a block, and for `minutes` at most."""
        fence = await self.hold(names, minutes)
        try:
            yield fence
        finally:
            with contextlib.suppress(MosaikError):  # then they run out
                await self.hold(names, 0)

    async def attach(self, path: Path, *, once: Optional[str] = None, private: bool = False, public: bool = False) -> str:
        """Takes a file from one of the mandate's folders. Returns its id, "blake3:...", for `attachments`.
        It is uploaded when it is first sent, and a private message encrypts it. With `public` it is uploaded
        now, for every member to fetch; with `private` too, but only a private message can carry it."""
        return str((await self._share('attach', once, path=os.path.abspath(os.fsdecode(path)),
                                      **({'private': True} if private else {}),
                                      **({'public': True} if public else {})))['artifact'])

    async def fetch(self, artifact: str, *, once: Optional[str] = None) -> pathlib.Path:
        """Saves an artifact in HOME/inbox, once its hash is verified."""
        return pathlib.Path((await self._share('fetch', once, artifact=artifact))['path'])

    async def detach(self, artifact: str, *, missing_ok: bool = False) -> None:
        """Removes this agent's copy of an artifact, which frees its quota. The copies of other members stay.
        It raises an error if the agent has none, unless missing_ok."""
        await self._call('detach', artifact=artifact, missing_ok=missing_ok)
