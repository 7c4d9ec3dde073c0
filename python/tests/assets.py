"""The organism behind test_organism_indexes.py, which also builds it as a module."""
from dataclasses import dataclass, replace
from typing import Annotated, Optional

from coalition.organism import AddedIn, Index, Map, On, OrderedMap, Organism, Refusal, Since, command, i32, query, u32


@dataclass(frozen=True)
class Asset:
    owner: str
    size: i32
    serial: Optional[u32]
    colour: Annotated[Optional[str], AddedIn(1)] = None


@dataclass(frozen=True, order=True)
class Holding:
    owner: str
    asset: str


class Assets(Organism, revision=1):
    by_owner: Annotated[Index[str, str], On('assets', 'owner')]
    assets: Map[str, Asset]
    by_serial: Annotated[Index[Optional[u32], str], On('assets', 'serial', unique=True)]
    by_size: Annotated[Index[tuple[Optional[str], i32], str], On('assets', 'colour', 'size'), Since(1)]
    shares: OrderedMap[Holding, i32]
    holders: Annotated[Index[str, Holding], On('shares', 'asset')]
    by_amount: Annotated[Index[i32, Holding], On('shares'), Since(1)]

    def on_upgrade(self) -> None:
        for key in list(self.by_size.find((None,), limit=3)):
            self.assets[key] = replace(self.assets[key], colour='first')

    @command
    def put(self, key: str, asset: Asset, then: str) -> None:
        self.shares[Holding(asset.owner, key)] = asset.size
        try:
            self.assets[key] = asset
        except Refusal:
            if then != 'catch':
                raise
        if then == 'refuse':
            raise Refusal('asked to')
        if then == 'fail':
            raise KeyError('asked to')
        if then == 'skip':
            raise MemoryError('asked to')

    @command
    def remove(self, key: str, how: str) -> None:
        if how == 'pop':
            self.assets.pop(key, None)
        elif how == 'owner' and key in self.assets:
            for other in self.by_owner.find(self.assets[key].owner):
                del self.assets[other]
        elif how == 'item' and self.shares:
            self.shares.popitem()
        elif how == 'clear':
            self.shares.clear()
        elif how == 'update':
            self.assets.update({key: replace(self.assets.setdefault(key, Asset('new', 0, None)), size=7)})

    @command
    def load(self, first: u32, n: u32) -> None:
        for i in range(first, first + n):
            self.assets[f'k{i}'] = Asset(f'o{i % 200}', i, i)

    @query
    def owned(self, owner: str) -> list[i32]:
        return sorted(self.assets[key].size for key in self.by_owner.find(owner))

    @query
    def scanned(self, owner: str) -> list[i32]:
        return sorted(asset.size for asset in self.assets.values() if asset.owner == owner)


if __name__ == '__main__':
    Assets.main()
