"""Write an organism: a replicated, certified service. docs/reference/python-organisms.md is the manual.

    class Tally(Organism):
        votes: Map[str, u64]

        @command
        def vote(self, option: str) -> None:
            self.votes[option] = self.votes.get(option, 0) + 1

    Tally.main()
"""
from typing import Annotated

from ._base import Organism
from ._definition import added, command, observe, observe_gap, query
from ._driver import Driver
from ._hints import AddedIn, Closed, OwnKey, Places, Since
from ._indexes import Index, On
from ._kinds import Refusal
from ._replica import Replica
from ._state import Map, OrderedMap, Stream

u8 = Annotated[int, 'u8']
u16 = Annotated[int, 'u16']
u32 = Annotated[int, 'u32']
u64 = Annotated[int, 'u64']
u128 = Annotated[int, 'u128']
i8 = Annotated[int, 'i8']
i16 = Annotated[int, 'i16']
i32 = Annotated[int, 'i32']
i64 = Annotated[int, 'i64']
i128 = Annotated[int, 'i128']
Id = Annotated[str, 'id']
Peer = Annotated[str, 'peer']

__all__ = ['AddedIn', 'Closed', 'Driver', 'Id', 'Index', 'Map', 'On', 'OrderedMap', 'Organism', 'OwnKey', 'Peer',
           'Places', 'Refusal', 'Replica', 'Since', 'Stream',
           'added', 'command', 'observe', 'observe_gap', 'query', 'i8', 'i16', 'i32', 'i64', 'i128',
           'u8', 'u16', 'u32', 'u64', 'u128']
