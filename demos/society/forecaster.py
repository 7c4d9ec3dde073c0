"""A whole agent. live() answers the judge's questions with this policy, and retires when its score is too low.

  forecaster.py COALITION HOME
"""
import sys

from coalition.aio import Policy, live


class Conviction(Policy):
    """Always gives a fall the same percentage, and cites the price that it saw last."""

    follows = ['oracle:ETH/USDC']

    def __init__(self, falls):
        self.falls, self.cites = falls, []

    def see(self, item):
        self.cites = [item.ref]

    def forecast(self, question):
        return [self.falls, 100 - self.falls], self.cites


if __name__ == '__main__':
    live(Conviction, sys.argv[1], home=sys.argv[2])
