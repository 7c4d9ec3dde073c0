"""The organism that live_rewrite.py fills: 32 maps of numbered keys."""
from coalition.organism import Map, Organism, command, u8, u32

MAPS = 32


class ManyMaps(Organism):
    __annotations__ = {f'm{number}': Map[u32, bytes] for number in range(MAPS)}

    @command
    def put(self, maps: tuple[u8, ...], first: u32, count: u32, size: u32, stamp: u32) -> None:
        for number in maps:
            for key in range(first, first + count):
                getattr(self, f'm{number}')[key] = stamp.to_bytes(4, 'big').ljust(size)

    @command
    def delete(self, maps: tuple[u8, ...]) -> None:
        for number in maps:
            getattr(self, f'm{number}').clear()


if __name__ == '__main__':
    ManyMaps.main()
