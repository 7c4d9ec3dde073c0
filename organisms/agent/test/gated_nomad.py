"""The policy of live_move_gated.py. It expects rain, and moves once for each rainy day, up to `hops` times.

    python3 gated_nomad.py COALITION HOME SURFACE
"""
import json
import sys
from pathlib import Path

from coalition.aio import Policy, Successor, live


class Nomad(Policy):
    follows = [sys.argv[3]]

    def __init__(self, hops):
        arrival = Path(sys.argv[2], 'arrival.json')
        self.hops, self.rains, self.cites = hops, 0, []
        self.hop = json.loads(arrival.read_text())['hop'] if arrival.exists() else 1

    def see(self, item):
        self.rains += item.value['rain']
        self.cites = [item.ref]

    def forecast(self, question):
        return [0, 100], self.cites

    def successor(self):
        return Successor() if self.hop <= min(self.rains, self.hops) else None


if __name__ == '__main__':
    live(Nomad, sys.argv[1], home=sys.argv[2])
