"""Whether a successor would pass a reputation floor in the agent's own ACL (clients/gateway/directory/floor.c)."""
from __future__ import annotations

from typing import Optional

from ._client import Client
from ._library import NotFound
from ._machine import Failed
from ._memory import Json
from ._policy import _items
from ._senses import now_ms


async def _score(me: Client, surface: str, key: str) -> Optional[int]:
    try:
        page = await me._call('read', surface=surface, key='hex:' + key, limit=1)
    except NotFound:
        return None
    card, = _items(page)
    return int(card.value['score_bps']) if card.value['valid_until_ms'] > now_ms() - page.get('clock_ahead_ms', 0) else None


async def scored_key(me: Client, plan: Json, earlier: Optional[str]) -> str:
    """The key whose card counts for the successor until it has its own. earlier: that of this agent."""
    if not plan['keeps_name']:
        raise Failed('an agent with a reputation floor can move only under its own name, with keep_name = true in '
                     'move.toml, since another name has no score')
    floors = (await me._call('floor'))['floors']
    if not all('surface' in floor for floor in floors):
        raise Failed("the coalition lacks the reputation that its `acl` names; put that organism's file into HOME/with")
    for key in filter(None, ((await me.overview())['you']['peer'], earlier)):
        scores = [await _score(me, floor['surface'], key) for floor in floors]
        if None in scores:
            continue
        if any((score or 0) < floor['floor_bps'] for score, floor in zip(scores, floors)):
            raise Failed('its score is under the floor of its `acl`, so a successor could publish nothing')
        return key
    raise Failed('it has no card at the reputation that its `acl` names, so a successor could publish nothing')
