"""Ends an agent's life: it chooses a successor, says why it retires, and commits the marker."""
from __future__ import annotations

import contextlib
from typing import Optional

from ._context import Part
from ._door import rule
from ._library import MosaikError
from ._memory import Json
from ._senses import log
from .streams import MEMBER_DIGITS

_REASONS = {'low': 'its score stayed under its floor', 'broke': 'it could not pay for itself',
            'alone': 'its partner fell silent', 'unread': 'nobody cites it',
            'evicted': 'its grant ends, and it has found no other machine'}


class Retirement(Part):
    async def ranks(self, reputation: str) -> list[Json]:
        with contextlib.suppress(MosaikError, LookupError):
            newest = await self.me.read(self.ctx.about['components'][reputation] + ':ranks', limit=1)
            return list(newest[0].value['entries'])
        return []

    async def successor(self) -> Optional[Json]:
        m, known = self.memory, {stable_id[:MEMBER_DIGITS]: stable_id for stable_id in self.ctx.about['components']}
        gone = [card['member_id'] for card in await self.senses.entries('atlas:cards')
                if card['status'] in ('Retiring', 'Retired')]
        has_shadow = m.adopted and m.adopted == m.shadow and m.window['retire'] != 'evicted'
        for choice in self.ctx.about['content']['successor']:
            ranks = await self.ranks(choice['Leader']['ranks']) if 'Leader' in choice else []
            word = choice['Named']['stable_id'] if 'Named' in choice else 'leader' if 'Leader' in choice else 'adopted'
            heir = rule('successor', successor=[word], me=self.ctx.member, gone=gone,
                        running=[self.ctx.shadow['deployment']] if has_shadow else [],
                        ranks=[entry for entry in ranks if entry['member'] in known])
            if 'deployment' in heir:
                return {key: self.ctx.shadow[key] for key in ('stable_id', 'deployment')}
            if heir['reason'] == 'Rotation':
                return {'stable_id': heir.get('stable_id') or known[heir['member']]}
        return None

    async def announce(self, successor: Optional[Json], retired: bool) -> None:
        if 'atlas:cards' in self.senses.holds:
            try:
                await self.me._call('announce', retired=retired, successor=successor and successor['stable_id'])
            except MosaikError as e:  # a module gates nobody
                log.warning('its card in Atlas is unchanged; start the agent again to retry: %s', e)

    async def retire(self) -> None:
        m, why = self.memory, self.memory.window['retire']
        if m.farewell is None:
            m.commit('retiring', successor=await self.successor())
        successor = (m.farewell or {})['successor']
        await self.announce(successor, False)
        await self.ctx.say(self.ctx.once('retired'), f'retired: {why}: {_REASONS[why]}'.encode(), [])
        await self.me._call('retire', deployment=self.ctx.about['deployment'], successor=successor)
        await self.announce(successor, True)
        log.info('window %d: retired, since %s; successor: %s', m.window['number'], _REASONS[why],
                 successor['stable_id'] if successor else 'none')
