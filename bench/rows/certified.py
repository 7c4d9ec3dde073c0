"""Certified writes of four members with trust = "majority". Each client has its own key and one write outstanding."""
from cometbft import VALIDATORS, CometBft
from harness import Bench, Figures
from servers import WARM_S, Committee

TARGETS = {1: '>= 10', 64: '>= 4'}  # by the number of clients
TUNINGS = [(2, 5), (1, 0), (1, 2), (2, 15)]  # CometBFT's gossip sleep and commit timeout, in ms


def writes(servers: Committee | CometBft, clients: int) -> Figures:
    return servers.client('load', clients, WARM_S, servers.bench.seconds, KV_CLIENTS=str(clients))


def certified(b: Bench, clients: int) -> Figures:
    with Committee(b, members=VALIDATORS, KV_TRUST='1', KV_CERTIFIED='1') as committee:
        return writes(committee, clients)


def rows_certified_cpu(b: Bench) -> None:
    """The plain write is that of the other rows: three members with the default trust."""
    def plain() -> Figures:
        with Committee(b) as committee:
            return writes(committee, 64)

    b.compare('certified with trust, 64 clients: server CPU against a plain write (us)',
              b.alternate(lambda: certified(b, 64), plain), 'srv_cpu_us_per_op', '<= 3.5')


def trial(b: Bench, tuning: tuple[int, int]) -> dict[int, float]:
    with CometBft(b, *tuning) as peer:
        return {clients: writes(peer, clients)['rate'] for clients in TARGETS}


def rows_cometbft(b: Bench) -> None:
    """CometBFT's kvstore verifies no writer, and a write's answer has no proof."""
    trials = {tuning: trial(b, tuning) for tuning in TUNINGS[:1 if b.quick else None]}
    for clients, needed in TARGETS.items():
        who = f'{clients} client{"s" * (clients > 1)}'
        best = max(trials, key=lambda tuning: trials[tuning][clients])
        for (gossip_ms, commit_ms), rates in trials.items():
            b.row(f'CometBFT, {who}: gossip {gossip_ms} ms, commit {commit_ms} ms, against its best',
                  [(rates[clients], trials[best][clients])], '')

        def baseline() -> Figures:
            with CometBft(b, *best) as peer:  # anew, since idle validators keep making blocks
                return writes(peer, clients)

        rounds = b.alternate(lambda: certified(b, clients), baseline)
        b.compare(f'certified with trust, {who}: rate against CometBFT', rounds, 'rate', needed)
        b.compare(f'certified with trust, {who}: server CPU against CometBFT (us)', rounds, 'srv_cpu_us_per_op', '')
