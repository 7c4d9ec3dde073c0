#!/usr/bin/env python3
"""A searcher that learns its share: it bids more after losing an auction, and less after winning one.

    adaptive.py bot/node.toml                                        runs the bot
    coalition searcher backtest bot/data --policy exec:./adaptive.py      asks it about the past
"""
import sys

from coalition import searcher


class Adaptive(searcher.Policy):
    share = 0.85

    def decide(self, view: searcher.View) -> searcher.Answer:
        trade = searcher.detect(view.pools)
        return trade.bid(self.share) if trade else None

    def report(self, r: searcher.Report) -> None:
        if r.result == 'outbid':
            self.share = min(self.share + 0.03, 0.99)
        elif r.result == 'landed' and r.final:
            self.share = max(self.share - 0.01, 0.5)
        print(f'slot {r.slot}: {r.result}; the share is {self.share:.2f}', flush=True)


if len(sys.argv) > 1:
    searcher.run(sys.argv[1], Adaptive())
else:
    searcher.serve(Adaptive())
