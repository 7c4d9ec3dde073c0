"""An organism with every kind of argument, for test_web_pages.py."""
from dataclasses import dataclass
from typing import Optional, Union

from coalition.organism import Map, OrderedMap, Organism, Peer, Refusal, Stream, command, i8, query, u32, u64


@dataclass(frozen=True)
class Pickup:
    pass


@dataclass(frozen=True)
class Post:
    street: str


class Shop(Organism):
    """Keeps <b>stock</b> & orders."""
    stock: Map[str, u64]
    deliveries: Stream[str]
    lots: OrderedMap[u64, str]

    @command
    def deliver(self, item: str, amount: u64) -> u64:
        """Adds to the stock of an <img src=x> item."""
        self.stock[item] = self.stock.get(item, 0) + amount
        self.deliveries.append(item)
        self.lots[amount] = item
        return self.stock[item]

    @command
    def drop(self, name: str) -> None:
        if name not in self.stock:
            raise Refusal(f'there is no {name}')
        del self.stock[name]

    @command
    def fill(self, start: u32, stop: u32) -> None:
        for i in range(start, stop):
            self.stock[f'part {i}'] = i

    @query
    def size(self) -> u32:
        return len(self.stock)

    @query
    def echo(self, floor: i8, gift: bool, buyer: Peer, code: bytes, memo: Optional[str], coupon: Optional[u32],
             sizes: list[u64], way: Union[Pickup, Post]) -> str:
        return repr((floor, gift, buyer[:4], code, memo, coupon, list(sizes), way))


if __name__ == '__main__':
    Shop.main()
