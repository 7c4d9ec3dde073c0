"""What a living agent reads. It takes the door's copies as they are, so no outage makes it wait."""
from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from typing import Any, AsyncIterator, Optional

from ._client import OLDEST, Client, _Cursor
from ._library import MosaikError, NotFound
from ._memory import Json, Memory
from ._policy import Item, _items

log = logging.getLogger('mosaik.life')
_SURFACES = {'reputation': 'scores', 'market': 'rounds', 'watchdog': 'reports'}
_WORDS = ('Forecast', 'Opinion', 'Act')


def now_ms() -> int:
    return int(time.time() * 1000)


class Senses:
    def __init__(self, me: Client, memory: Memory, life: Json, overview: Json) -> None:
        self.me, self.memory, self.peer = me, memory, overview['you']['peer']
        self.holds = {s['surface']: s['holds'] for s in overview['items']}
        self.judges = [s['surface'] for s in overview['items'] if s['holds'] == 'Question' and 'forecast' in s['can']]
        self.reputation, self.market, self.watchdog = (
            self._choose(key, life[key], [f'{life[key] or key}:{name}']) for key, name in _SURFACES.items())
        self.clock = self._choose('clock', life['clock'], [life['clock']])
        self.partner = self._choose('partner', life['partner'], [
            s for s, holds in self.holds.items() if s.startswith(life['partner'] + ':') and holds in _WORDS])
        self.scored_key: Optional[str] = None  # a predecessor's, whose card counts until this key has one
        self.missing: set[str] = set()  # surfaces that could not be read last time
        self._cursors: dict[str, _Cursor] = {}
        self._ahead_of: dict[str, int] = {}  # ms by which this host's clock is far off, by component

    def time_ms(self, surface: Optional[str]) -> int:
        """The time of the committee behind a surface or a ref, as of the last reading."""
        return now_ms() - self._ahead_of.get((surface or '').partition(':')[0], 0)

    async def sure_time_ms(self, surface: str) -> int:
        """The same, once it is known whether this host's clock is right."""
        self._note_clock(surface, await self.me._call('read', surface=surface, limit=1, extra={'timed': True}))
        return self.time_ms(surface)

    def _note_clock(self, surface: str, page: Json) -> None:
        component, ahead = surface.partition(':')[0], page.get('clock_ahead_ms', 0)
        if ahead and not self._ahead_of.get(component):
            log.warning("this host's clock is %+d s from the time of %s; set the clock", ahead / 1000, component)
        self._ahead_of[component] = ahead

    def _choose(self, key: str, stated: str, surfaces: list[str]) -> Optional[str]:
        found = next((s for s in surfaces if s in self.holds), None)
        if stated and found is None:
            raise ValueError(f'agent.toml: life.{key}: the coalition has no {key} "{stated}"; it has '
                             + ', '.join(self.holds))
        return found

    async def warm_up(self) -> None:
        """Gives the copies time to arrive, so that a restart is not taken for an outage."""
        surfaces = [self.reputation, self.market, self.watchdog, self.memory.partner and self.partner]
        await asyncio.gather(*(self.me.read(s, limit=1) for s in surfaces if s), return_exceptions=True)

    def cursor(self, reader: str, surface: str) -> _Cursor:
        key = f'{reader} {surface}'
        if key not in self._cursors:
            self._cursors[key] = cursor = _Cursor(self.me, surface, OLDEST)
            if key in self.memory.places:
                cursor.after, cursor.deployment = self.memory.places[key]
        return self._cursors[key]

    async def pages(self, reader: str, surface: str) -> AsyncIterator[Json]:
        """The pages that are new to that reader. An event with a page's `place` remembers it as read."""
        cursor = self.cursor(reader, surface)
        while True:
            try:
                page = cursor.advance(await cursor.read(held=True))
            except MosaikError as e:
                if isinstance(e, NotFound):
                    log.warning('%s; reading on from the oldest item', e)
                    cursor.after = surface + OLDEST
                self.missing.add(surface)
                return
            self.missing.discard(surface)
            self._note_clock(surface, page)
            if page['items']:
                yield {**page, 'place': [f'{reader} {surface}', page['next'], page['deployment']]}
            if not cursor.more:
                return

    async def news(self, surface: Optional[str]) -> AsyncIterator[tuple[Item, list[str]]]:
        """The new items of a stream that are well formed, each with its place."""
        if surface is not None:
            async for page in self.pages('life', surface):
                for item in _items(page):
                    if isinstance(item.value, dict):
                        yield item, [page['place'][0], item.ref, page['deployment']]

    async def newest(self, surface: Optional[str], key: Optional[str] = None) -> Optional[Item]:
        """A stream's last item, or the entry of a key in hex."""
        if surface is not None:
            with contextlib.suppress(MosaikError):
                page = await self.me._call('read', surface=surface, limit=1, key=key and 'hex:' + key,
                                           extra={'held': True})
                self._note_clock(surface, page)
                return next(iter(_items(page)), None)
        return None

    async def has_reached(self, surface: str, index: int) -> bool:
        """Does the copy hold that commit? If not, it waits a moment for the next one."""
        if surface not in self.holds:
            return True
        head = (await self.me._call('read', surface=surface, limit=1))['next'].partition('@')[0]
        if int(head.partition('#')[2].partition('~')[0]) >= index:
            return True
        await self.me.read(surface, after=head, limit=1, wait=1)
        return False

    async def score(self) -> Optional[int]:
        card = await self.newest(self.reputation, self.peer)
        if card is None and self.scored_key:
            card = await self.newest(self.reputation, self.scored_key)
        return card.value['score_bps'] if card and card.value['valid_until_ms'] > self.time_ms(self.reputation) else None

    async def partner_age(self) -> Optional[int]:
        """Since this agent first saw the partner's newest word; a certificate's time moves on without one."""
        word = await self.newest(self.partner)
        if word is not None and word.ref != (self.memory.partner or {}).get('ref'):
            self.memory.note('partner', ref=word.ref, at_ms=now_ms())
        return max(now_ms() - self.memory.partner['at_ms'], 0) if word and self.memory.partner else None

    async def is_alone(self, fresh_ms: int) -> bool:
        age = await self.partner_age()
        return bool(self.partner and self.memory.partner) and (age is None or age > fresh_ms)

    async def tick(self) -> int:
        """The Almanac's time."""
        return max((item.value['seq'] for item in await self.me.read('almanac:ticks', limit=1)), default=0)

    async def entries(self, surface: str) -> list[Any]:
        """The values of a map, as far as it can be read."""
        cursor, values = _Cursor(self.me, surface, OLDEST), []
        cursor.more = surface in self.holds
        with contextlib.suppress(MosaikError):
            while cursor.more:
                values += [item.value for item in _items(cursor.advance(await cursor.read()))]
        return values
