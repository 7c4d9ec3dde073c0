"""A candidate to succeed packer.py. It puts at most two parcels into a box."""
import sys

from coalition.aio import live
from packer import Packer


class Pairs(Packer):
    def answer(self, sizes: list[int]) -> list[list[int]]:
        return [box for i in range(0, len(sizes), 2) for box in Packer.answer(self, sizes[i:i + 2])]


if __name__ == '__main__':
    live(Pairs, sys.argv[1], home=sys.argv[2])
