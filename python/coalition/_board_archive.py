"""The archived tasks of a society's board (organisms/board/archive.h), for board.Board.

Only certified records are read. A host's statement is not a card that the board certifies.
"""
from __future__ import annotations

import functools
from ctypes import byref
from typing import Any, Callable, Iterator, Optional

from ._library import Bytes, NotFound, check, fail, library
from .agent import Bond, milliseconds
from .layout import type_of
from .values import decode

_NOT_FOUND = -5
_BUCKET_SHIFT = 2  # of the first 16 bits of an id


def _records_of(segment: bytes) -> Iterator[bytes]:
    """Each follows its length, which is a varint."""
    at = 0
    while at < len(segment):
        size = shift = 0
        while True:
            byte, at = segment[at], at + 1
            size, shift = size | (byte & 0x7f) << shift, shift + 7
            if byte < 0x80:
                break
        yield segment[at:at + size]
        at += size


class Archive:
    """copy() gives the certified copy of one of the board's maps."""

    def __init__(self, bond: Bond, copy: Callable[[str], Any], timeout: float) -> None:
        self._bond, self._copy, self._timeout = bond, copy, timeout

    @functools.cached_property
    def _record_type(self) -> Any:
        card, task, detail, entry = ('{' + self._bond.surface(name).value.name.partition('{')[2]
                                     for name in ('finished', 'tasks', 'details', 'timeline'))
        return type_of(f'BoardArchived{{card:{card},task:{task},detail:{detail},origin:?id,text:?bytes,result:bytes,'
                       f'timeline:*{entry}}}')

    def _fetch(self, number: int, file: dict[str, Any], piece: dict[str, Any]) -> bytes:
        out = Bytes()
        try:
            check(library.fetch_piece, self._bond.agent.handle, self._bond.handle, bytes.fromhex(file['hash']), file['size'],
                  bytes.fromhex(piece['hash']), piece.get('offset', 0), piece['size'], milliseconds(self._timeout), byref(out))
        except NotFound:
            raise fail(_NOT_FOUND, f"segment {number} of the board's archive cannot be fetched: no host that answers has it") from None
        return out.take()

    def _decode(self, data: bytes, segment: int, transfers: list[dict[str, Any]]) -> dict[str, Any]:
        record = dict(decode(self._bond.agent, self._record_type, data))
        for change in transfers:
            if segment < change['segments'] and record['card']['author'] == change['from']:
                record['card']['author'] = change['to']
        return record

    def _transfers(self) -> list[dict[str, Any]]:
        return [change for _, change in sorted(self._copy('transfers').items())]

    def _places(self, digits: str) -> Iterator[dict[str, Any]]:
        index, key = self._copy('index'), {'bucket': int(digits[:4], 16) >> _BUCKET_SHIFT, 'page': 0}
        while (page := index.get(key)) is not None:
            yield from page['places']
            key['page'] += 1

    def find(self, task: str) -> Optional[dict[str, Any]]:
        """The record of the task with this id or short id. `stored` has its bytes."""
        digits = task.removeprefix('t-')
        if len(digits) < 4 or digits.strip('0123456789abcdef'):
            return None
        for place in self._places(digits):
            if place['standing'] == 'Certified' and digits in (place['task'], place['task'][:2 * place['name_bytes']]):
                file = self._copy('segments')[place['segment']]['file']
                stored = self._fetch(place['segment'], file, place)
                record = self._decode(stored, place['segment'], self._transfers())
                record['stored'] = stored
                record['card']['name_bytes'] = place['name_bytes']
                return record
        return None

    def cards(self, done: bool, cancelled: bool) -> Iterator[dict[str, Any]]:
        """Those of the segments that have a task in one of these states."""
        transfers = self._transfers()
        for number, segment in sorted(self._copy('segments').items()):
            if (done and segment['done']) or (cancelled and segment['cancelled']):
                superseded = int.from_bytes(bytes.fromhex(segment['superseded']), 'little')
                for position, data in enumerate(_records_of(self._fetch(number, segment['file'], segment['file']))):
                    if not superseded >> position & 1 and not any(segment['stated'][position:position + 1]):
                        yield self._decode(data, number, transfers)['card']
