"""Physical bounds: the rate of one part of a row's work, if this machine did nothing else."""
from collections.abc import Sequence
from statistics import median
from typing import NamedTuple

from harness import Bench, Round

VALUE_BYTES = 128
WARM_S = 0.1
STREAM_WINDOW = 4096  # items
WRITE_ROUND_TRIPS = 2  # between the client and a leader, and between that and a quorum


class Bound(NamedTuple):
    rate: float
    kind: str


def measured(b: Bench, program: str, *args: object, **env: str) -> float:
    return median(b.run(program, *args, WARM_S, b.seconds / 4, **env)['rate'] for _ in range(b.rounds))


def echo(b: Bench, outstanding: int, clients: int = 1, value_bytes: int = VALUE_BYTES) -> Bound:
    return Bound(measured(b, 'echo', 'answer', clients, outstanding // clients, value_bytes), 'TLS')


def push(b: Bench, clients: int, outstanding: int = 1) -> Bound:
    """Values that reach all clients."""
    return Bound(measured(b, 'echo', 'push', clients, outstanding, VALUE_BYTES), 'TLS')


def deliveries(b: Bench, clients: int) -> Bound:
    return Bound(clients * push(b, clients, STREAM_WINDOW).rate, 'TLS')


def writes(b: Bench, outstanding: int, clients: int = 1) -> Bound:
    """The floor has one client, so many may be bound by their connections instead."""
    disk = Bound(measured(b, 'floor', b.dir, outstanding, FLOOR_MAJORITY='1'), 'disk')
    return disk if clients == 1 else min(disk, echo(b, outstanding, clients))


def distance(outstanding: int, rtt_ms: float) -> Bound:
    return Bound(outstanding * 1e3 / (WRITE_ROUND_TRIPS * rtt_ms), 'distance')


def row(b: Bench, name: str, rounds: Sequence[Round], bound: Bound, figure: str = 'rate') -> None:
    b.row(f'{name}: against its bound ({bound.kind})', [(ours[figure], bound.rate) for ours, _ in rounds], '')
