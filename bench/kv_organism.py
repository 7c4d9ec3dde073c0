"""kv_organism.c in Python, for rows/organisms.py."""
from coalition.organism import Map, Organism, command


class Kv(Organism):
    kv: Map[bytes, bytes]

    @command
    def put(self, key: bytes, value: bytes) -> None:
        self.kv[key] = value


if __name__ == '__main__':
    Kv.main()
