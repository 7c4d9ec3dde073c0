"""Atlas, a coalition's directory of member cards (organisms/atlas/README.md).

    atlas = Atlas(agent.bind_file('local.toml', 'atlas'))
    for card in atlas.cards():
        print(card['role'], card['endpoint_hints'])

A card is a dict with the fields of MemberCard. A member is given by its name in the coalition file,
or by its stable id in hex.
"""
from __future__ import annotations

import json
import math
import os
import time
from ctypes import byref
from typing import Any, Iterator, Union

from ._checked import checked
from ._library import Bytes, NotFound, TimedOut, Unreachable, check, fail, library, text
from .agent import Bond, Path, Surface, _key, milliseconds
from .collections import Map, lookup
from .layout import type_of
from .streams import MEMBER_DIGITS
from .values import decode

__all__ = ['Atlas', 'verify_directory']

Card = dict[str, Any]
_HOPS_MAX = 16
_OBSERVED_S = 2
_REFUSED, _STALE = -11, -15  # of mosaik/error.h


class Atlas:
    @checked
    def __init__(self, bond: Bond, *, timeout: float = 10) -> None:
        self.bond, self.timeout = bond, timeout
        self._surface = bond.surface('cards')

    def _id(self, member: str) -> str:
        named = [stable_id for stable_id, name in self.bond._catalogue.items() if name == member]
        return named[0] if len(named) == 1 else member

    def _expect_newest(self) -> None:
        library.expect_newest(self.bond.wait(self.timeout).handle, self._surface.handle, milliseconds(self.timeout))

    def _revised(self, name: str) -> list[Any]:
        """The values of a map that came with a revision; none from a committee that works by an older one."""
        if name not in self.bond._revised:
            return []
        surface = Surface.of_layout('map', name, self.bond._revised[name])
        with Map(self.bond.wait(self.timeout), surface, timeout=self.timeout) as values:
            try:
                values.wait(0, min(self.timeout, _OBSERVED_S))
            except (TimedOut, Unreachable):
                return []
            return [value for _, value in values.items()]

    def members(self) -> list[dict[str, Any]]:
        """Every member of the file, with or without a card, as `atlas list --json` has them: name,
        stable_id, has_card, status, successor, observed, earlier. A certified marker overrules the card."""
        cards = {card['stable_id']: card for card in self.cards()}
        observed = {seen['report']['member']: seen['report'] for seen in self._revised('observed') if seen['report']}
        kept = self._revised('earlier') if self.bond._catalogue.keys() - cards.keys() else []
        earlier = {e['card']['card']['stable_id']: e['card'] for e in kept if e['card']}
        members = []
        for stable_id, name in {**{i: card['role'] for i, card in cards.items()}, **self.bond._catalogue}.items():
            card, seen = cards.get(stable_id, {}), observed.get(stable_id)
            retired = seen and seen['retired']
            following = retired and retired['marker']['replacement']
            members.append({'name': name, 'stable_id': stable_id, 'has_card': bool(card),
                            'status': 'Retired' if retired else card.get('status', 'Active'),
                            'successor': following['stable_id'] if following else card.get('successor_hint'),
                            'observed': seen, 'earlier': earlier.get(stable_id)})
        return members

    def cards(self) -> list[Card]:
        """All cards, under one certificate."""
        self._expect_newest()
        with self.bond.open('cards', self.timeout) as cards:
            return [card for _, card in cards.items()]

    @checked
    def get(self, member: str, *, max_age: float = 0) -> Card:
        """One card, with a proof. NotFound: the committee proved that there is none.
        It is the newest while a majority answers; else one member's, max_age old at most if that is given."""
        self._expect_newest()
        return dict(lookup(self.bond.wait(self.timeout), self._surface, self._id(member)[:MEMBER_DIGITS],
                           max_age=max_age, timeout=self.timeout))

    @checked
    def watch(self, timeout: float = math.inf) -> Iterator[Card]:
        """All cards, then the newest version of each that changes, until none does for so long."""
        seen: dict[str, int] = {}
        with self.bond.open('cards', self.timeout) as cards:
            cards.allow_stale = True  # it waits through an outage
            while True:
                version = cards.version
                for member, card in list(cards.items()):
                    if seen.get(member) != card['version']:
                        seen[member] = card['version']
                        yield card
                try:
                    cards.wait(version + 1, timeout)
                except TimedOut:
                    return

    @checked
    def successors(self, member: str) -> list[str]:
        """The stable ids that a member's successor hints lead through; the last may have no card.
        Refused: they form a loop, or are more than 16."""
        hints = {m['stable_id']: m['successor'] for m in self.members()}
        chain = [self._id(member).lower()]
        while following := hints.get(chain[-1]):
            if following in chain:
                raise fail(_REFUSED, 'the successor hints form a loop')
            if len(chain) > _HOPS_MAX:
                raise fail(_REFUSED, f'more than {_HOPS_MAX} successors in a row')
            chain.append(following)
        return chain[1:]

    def publish(self, member: str, key: bytes, **changes: Any) -> int:
        """Publishes the stored card with these fields changed, and returns its version.

        key: the secret key of the member's operator. A first card needs role= as in the coalition
        file, or role='lattice'. Stale: somebody else published at the same time.
        """
        member = self._id(member)
        member_id = type_of('id').encode(member)[:MEMBER_DIGITS // 2]
        try:
            card = decode(self.bond.agent, self._surface.value, self.bond.query(member_id, self.timeout).answer)
        except NotFound:
            card = {'member_id': member_id.hex(), 'stable_id': member, 'kind': int(changes.get('role') != 'lattice'),
                    'endpoint_hints': [], 'status': 'Active', 'version': 0,
                    'operator': bytes(32).hex(), 'signature': bytes(64).hex()}
        card = {**card, 'version': card['version'] + 1, **changes}
        encoded = self._surface.encode_value(card)
        check(library.atlas_publish, self.bond.handle, _key(key), encoded, len(encoded), milliseconds(self.timeout))
        return int(card['version'])

    @checked
    def set_operator(self, member: str, key: bytes, to: str) -> None:
        """Hands a member's card to the peer `to`. key: the secret key of its present operator."""
        member = self._id(member)
        check(library.atlas_set_operator, self.bond.wait(self.timeout).handle, _key(key),
              type_of('id').encode(member), type_of('peer').encode(to), milliseconds(self.timeout))


@checked
def verify_directory(document: Union[bytes, str], trust: Path, *, max_age: float = 0) -> list[Card]:
    """The cards of a downloaded /atlas.json, verified offline by the coalition file `trust`.

    max_age: seconds; 0: any age. Raises Malformed, BadSignature, Refused (it is of another Atlas) or Stale.
    """
    raw = document.encode() if isinstance(document, str) else document
    out = Bytes()
    check(library.atlas_directory_check, raw, len(raw), text(os.fspath(trust)), byref(out))
    directory = json.loads(out.take())
    library.free(out.p)
    age = time.time() - int(directory['proof']['certificate']['head']['time_ms']) / 1000
    if 0 < max_age < age:
        raise fail(_STALE, f'the directory is valid, but {age:.0f} s old')
    return list(directory['cards'])
