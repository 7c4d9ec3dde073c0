"""A searcher's strategy in Python. organisms/searcher/README.md is the manual.

    from coalition import searcher

    class Mine(searcher.Policy):
        def decide(self, view):
            trade = searcher.detect(view.pools)
            return trade and trade.bid(share=0.85)

    searcher.run('bot/node.toml', Mine())

Amounts are integers, and addresses are lower-case hex with 0x. The bot is another process, so a policy has no key.
"""
from __future__ import annotations

import contextlib
import json
import math
import os
import socket
import subprocess
import sys
import traceback
from collections import defaultdict
from dataclasses import dataclass, field
from fractions import Fraction
from typing import IO, Any, Iterable, Optional, Sequence, Union

from ._library import find_program

BPS = 10_000
_RESERVE_LIMIT = 2**112
_WEI_A_COIN = 10**18
_RUN_SELECTOR = bytes.fromhex('df047636')  # of Arbitrage.run


@dataclass(frozen=True)
class Pool:
    """A pool of Uniswap V2's kind, with its reserves behind all orders of the slot."""
    address: str
    token: str
    coin: int
    amount: int
    fee_bps: int = 30
    view: Optional[View] = field(default=None, repr=False, compare=False)

    @property
    def usable(self) -> bool:
        return 0 < self.coin < _RESERVE_LIMIT and 0 < self.amount < _RESERVE_LIMIT and self.fee_bps < BPS

    @property
    def kept_bps(self) -> int:
        return BPS - self.fee_bps

    def cost(self, tokens: int) -> int:
        """The least wei for which it gives so many tokens."""
        return math.ceil(Fraction(self.coin * tokens * BPS, (self.amount - tokens) * self.kept_bps))

    def proceeds(self, tokens: int) -> int:
        """The most wei that it gives for so many tokens."""
        counted = tokens * self.kept_bps
        return self.coin * counted // (counted + self.amount * BPS)


@dataclass(frozen=True)
class Order:
    hash: str
    pools: list[Pool]  # those that it touches


@dataclass(frozen=True)
class Report:
    slot: int
    result: str  # landed, outbid, left_out, failed, reorged or shadow
    offered: int  # this and the next are the winner's, whoever that was
    price: int
    gain: int
    final: bool


@dataclass(frozen=True)
class Call:
    to: str
    data: bytes
    gas: int  # what it expects to use; the limit is twice that


@dataclass(frozen=True)
class Bid:
    pay: int  # what the calls send to view.settlement
    calls: Sequence[Call]


@dataclass(frozen=True)
class Quote:
    """Up to `most` units of `gives`, all of them for `price` units of `takes`."""
    gives: str
    takes: str
    most: int
    price: int


Answer = Union[Bid, Sequence[Quote], None]


class Desk:
    """A market maker's inventory and settings. `rate` is the oracle's price, in units of the token for one wei."""

    def __init__(self, fields: dict[str, Any], wrapped: str) -> None:
        self.wrapped, self.token = wrapped, '0x' + str(fields['token'])
        self.coin, self.amount = int(fields['coin']), int(fields['amount'])
        self.half_bps, self.skew_bps, self.size_bps = (int(fields[key]) for key in ('half_bps', 'skew_bps', 'size_bps'))
        price = fields['price']
        self.rate = Fraction(int(price['mantissa']) * 10**fields['decimals'], 10**price['scale'] * _WEI_A_COIN)

    def quotes(self) -> list[Quote]:
        """The reference: both sides of the price, leaning towards an even inventory."""
        coins = math.floor(self.coin * self.rate)
        coins_bps = coins * BPS // (coins + self.amount) if coins + self.amount else BPS // 2
        mid_bps = BPS - math.trunc(Fraction(2 * coins_bps - BPS, BPS) * self.skew_bps)
        if mid_bps <= self.half_bps:
            return []
        ask, bid = (self.rate * (mid_bps + side * self.half_bps) / BPS for side in (1, -1))
        coin, amount = (held * self.size_bps // BPS for held in (self.coin, self.amount))
        both = (Quote(self.wrapped, self.token, coin, math.ceil(coin * ask)),
                Quote(self.token, self.wrapped, amount, math.ceil(amount / bid)))
        return [quote for quote in both if quote.most]


class View:
    """One slot as the bot sees it, from its line of JSON."""

    def __init__(self, line: str) -> None:
        v = json.loads(line)
        self.slot, self.number, self.time = int(v['slot']), int(v['number']), int(v['time'])
        self.base_fee, self.reserve, self.left_ms = int(v['base_fee']), int(v['reserve']), int(v['left_ms'])
        self.pools = [Pool(address.lower(), token.lower(), int(coin), int(amount), fee_bps, self)
                      for address, token, coin, amount, fee_bps in v.get('pools', [])]
        self.orders = [Order(tx, [self.pools[i] for i in touched]) for tx, touched in v.get('orders', [])]
        terms = v.get('terms', {})
        self.contract, self.wrapped, self.settlement = (
            '0x' + str(terms.get(key, '00' * 20)) for key in ('contract', 'wrapped', 'settlement'))
        self.gas, self.least = int(terms.get('gas', 200_000)), int(terms.get('least', 0))
        self.share = int(terms.get('share_bps', 9000)) / BPS
        self.desk = Desk(v['desk'], self.wrapped) if v.get('desk') else None
        self.reports = [Report(int(r['slot']), r['result'].replace('LeftOut', 'left_out').lower(), int(r['offered']),
                               int(r['price']), int(r['gain']), r['final']) for r in v.get('reports', [])]


@dataclass(frozen=True)
class Trade:
    """Buys t of the token in one pool for x wei, and sells it in another for y."""
    buy: Pool
    sell: Pool
    t: int
    x: int
    y: int

    @property
    def gross(self) -> int:
        return self.y - self.x

    @property
    def view(self) -> View:
        if self.buy.view is None:
            raise ValueError('only a trade between the pools of a view can be bid for')
        return self.buy.view

    def paying(self, pay: int) -> Bid:
        """The bid of exactly so many wei."""
        view, token = self.view, self.buy.token
        arguments: list[Union[str, int]] = [self.buy.address, self.sell.address, token, view.wrapped < token,
                                            self.t, self.x, self.y, pay, view.settlement]
        words = ((int(a, 16) if isinstance(a, str) else a).to_bytes(32, 'big') for a in arguments)
        return Bid(pay, [Call(view.contract, _RUN_SELECTOR + b''.join(words), view.gas)])

    def bid(self, share: Optional[float] = None) -> Optional[Bid]:
        """Bids that share (by default the settings') of what gas leaves. None: it is not worth it."""
        if share is not None and not 0 <= share <= 1:
            raise ValueError(f'share is {share}; it must be from 0 to 1')
        view = self.view
        left = self.gross - view.gas * view.base_fee
        pay = max(view.reserve, left * round((view.share if share is None else share) * BPS) // BPS)
        return self.paying(pay) if 0 < pay <= left - view.least else None


def _crosses(buy: Pool, sell: Pool) -> bool:
    """Does the first unit sell for more than it costs?"""
    return sell.coin * sell.kept_bps * buy.amount * buy.kept_bps > buy.coin * sell.amount * BPS**2


def _greatest(trades: Iterable[Optional[Trade]]) -> Optional[Trade]:
    gaining = [trade for trade in trades if trade and trade.gross > 0]
    gaining.sort(key=lambda trade: (-trade.gross, trade.buy.address, trade.sell.address))
    return gaining[0] if gaining else None


def best(buy: Pool, sell: Pool) -> Optional[Trade]:
    """The best trade in this direction; None if none gains."""
    if not (buy.usable and sell.usable and _crosses(buy, sell)):
        return None
    invariant = buy.coin * buy.amount
    root = math.isqrt(invariant * buy.kept_bps * sell.coin * sell.amount * sell.kept_bps)
    level = (root * buy.amount - invariant * sell.amount * BPS) // (root + invariant * sell.kept_bps)
    trades = (Trade(buy, sell, t, buy.cost(t), sell.proceeds(t)) for t in range(max(level, 1), min(level + 2, buy.amount)))
    return _greatest(trades)


def detect(pools: Iterable[Pool]) -> Optional[Trade]:
    """The best trade over all pairs of one token; of equal ones, that with the lesser addresses."""
    by_token: dict[str, list[Pool]] = defaultdict(list)
    for pool in pools:
        if pool.usable:
            by_token[pool.token].append(pool)
    trades = []
    for group in by_token.values():
        group.sort(key=lambda pool: Fraction(pool.coin * pool.kept_bps, pool.amount), reverse=True)
        for buy in group:
            for sell in group:  # the highest bid comes first
                if not _crosses(buy, sell):
                    break
                trades.append(best(buy, sell))
    return _greatest(trades)


class Policy:
    """The base of a strategy."""

    def decide(self, view: View) -> Answer:
        """Returns a Bid, a market maker's quotes, or None, within view.left_ms."""
        return None

    def report(self, r: Report) -> None:
        """Called with each new report before the next decision. One that landed comes again when it is final."""


class TwoPools(Policy):
    """The reference."""

    def decide(self, view: View) -> Answer:
        if view.desk:
            return view.desk.quotes()
        trade = detect(view.pools)
        return trade.bid() if trade else None


def _ask(policy: Policy, view: View) -> dict[str, Any]:
    for report in view.reports:
        policy.report(report)
    answer = policy.decide(view)
    if not answer:
        return {}
    if isinstance(answer, Bid):
        return {'slot': view.slot, 'pay': str(answer.pay),
                'calls': [{'to': c.to, 'data': '0x' + c.data.hex(), 'gas': c.gas} for c in answer.calls]}
    return {'slot': view.slot,
            'quotes': [{'gives': q.gives, 'takes': q.takes, 'most': str(q.most), 'price': str(q.price)} for q in answer]}


def _answer_all(policy: Policy, views: IO[str], answers: IO[str]) -> None:
    for line in views:
        try:
            answer = json.dumps(_ask(policy, View(line)))
        except Exception:  # a mistake costs one slot, not the bot
            traceback.print_exc()
            answer = '{}'
        print(answer, file=answers, flush=True)


def serve(policy: Policy) -> None:
    """Answers views on standard input, for `exec:` and for `backtest`. What the policy prints goes to standard error.

    An exception ends it: a backtest then fails, and a bot starts it again.
    """
    answers = sys.stdout
    with contextlib.redirect_stdout(sys.stderr):
        for line in sys.stdin:
            print(json.dumps(_ask(policy, View(line))), file=answers, flush=True)


def run(node_file: Union[str, os.PathLike[str]], policy: Policy, program: str = 'coalition') -> None:
    """Runs the bot of a node file until it ends or Ctrl-C is pressed. CalledProcessError: it failed, and said why."""
    ours, theirs = socket.socketpair()
    command = [find_program() if program == 'coalition' else program, 'searcher', 'run', os.fspath(node_file), '--policy', 'fd:0']
    with ours, theirs, subprocess.Popen(command, stdin=theirs.fileno()) as bot:
        theirs.close()
        # The bot ends when the socket closes.
        with contextlib.suppress(KeyboardInterrupt, ConnectionError), ours, ours.makefile('r') as views, \
                ours.makefile('w') as answers:
            _answer_all(policy, views, answers)
    if bot.returncode != 0:
        raise subprocess.CalledProcessError(bot.returncode, bot.args)
