"""A policy that does what the file `mode` in its bot's directory says."""
import os
import signal
import time
from pathlib import Path

from coalition import searcher


class Unruly(searcher.Policy):
    def decide(self, view):
        mode, trade = Path('mode').read_text(), searcher.detect(view.pools)
        if mode == 'hang':
            signal.pause()
        elif mode == 'wait' and trade:
            print('it waits', flush=True)
            while Path('mode').read_text() == 'wait':
                time.sleep(0.01)
        elif mode == 'half':
            os.write(1, b'{"slot":')
        elif mode == 'stale':
            view.slot -= 1
        elif mode == 'slow':
            time.sleep(view.left_ms * 0.82 / 1000)
        elif mode == 'huge':
            return searcher.Bid(1, [searcher.Call(view.contract, bytes(17_000), 200_000)])
        if mode in ('half', 'crash'):
            os._exit(1)
        if trade and mode == 'stingy':
            return searcher.Bid(2, trade.paying(1).calls)
        if trade and mode in ('all', 'more'):
            return trade.paying(trade.gross + (mode == 'more'))
        return trade and trade.bid()


searcher.serve(Unruly())
