"""A candidate to succeed packer.py. It takes the largest parcel first, and the first box with room."""
import sys

from coalition.aio import live
from packer import BOX, Packer


class Sorted(Packer):
    def answer(self, sizes: list[int]) -> list[list[int]]:
        boxes: list[list[int]] = [[] for _ in sizes]
        for size in sorted(sizes, reverse=True):
            next(box for box in boxes if sum(box) + size <= BOX).append(size)
        return [box for box in boxes if box]


if __name__ == '__main__':
    live(Sorted, sys.argv[1], home=sys.argv[2])
