"""Certified writes of four members with trust = "majority". Each client has its own key and one write outstanding."""
import os
import signal
from statistics import median

import bounds
from cometbft import VALIDATORS, CometBft, FarCometBft
from far_servers import Ours, network
from harness import Bench, Figures
from servers import WARM_S, Committee

TARGETS = {1: '>= 7', 64: '>= 2.8'}  # by the number of clients
TUNINGS = [(2, 5), (1, 0), (1, 2), (2, 15)]  # CometBFT's gossip sleep and commit timeout, in ms
STOPS = {'frozen': signal.SIGSTOP, 'killed': signal.SIGKILL}
# CometBFT waits for a proposer as long as we do. With its defaults, each missed turn would cost 4 s.
TIMEOUTS_MS = {'timeout_propose': 300, 'timeout_prevote': 10, 'timeout_precommit': 10}
FAR_MS = 80
FAR_TUNING = (2, 0)
FAR_WARM_S = 1.5


def who(clients: int) -> str:
    return f'{clients} client{"s" * (clients > 1)}'


def writes(servers: Committee | CometBft, clients: int) -> Figures:
    return servers.client('load', clients, WARM_S, servers.bench.seconds, KV_CLIENTS=str(clients))


def certified(b: Bench, clients: int) -> Figures:
    with Committee(b, members=VALIDATORS, KV_TRUST='1', KV_CERTIFIED='1') as committee:
        return writes(committee, clients)


def rows_certified_cpu(b: Bench) -> None:
    """The plain write is that of the other rows: three members under trust = "all", on Raft."""
    def plain() -> Figures:
        with Committee(b) as committee:
            return writes(committee, 64)

    b.compare('certified with trust, 64 clients: server CPU against a plain write (us)',
              b.alternate(lambda: certified(b, 64), plain), 'srv_cpu_us_per_op', '<= 3.5')


def signature_limit(b: Bench, members: int = VALIDATORS) -> Figures:
    """The rate at which a writer's signature and each member's verification of it fill all processors."""
    times = b.run('sign_bench')
    return {'rate': len(os.sched_getaffinity(0)) * 1e6 / (members * times['verify_us'] + times['sign_us'])}


def rows_signature_limit(b: Bench) -> None:
    b.compare('certified with trust, 64 clients: rate against the signature limit',
              b.alternate(lambda: certified(b, 64), lambda: signature_limit(b)), 'rate', '>= 0.6')


def bound(b: Bench, clients: int, members: int = VALIDATORS) -> bounds.Bound:
    signatures = bounds.Bound(median(signature_limit(b, members)['rate'] for _ in range(b.rounds)), 'signatures')
    return min(signatures, bounds.writes(b, clients))


def trial(b: Bench, tuning: tuple[int, int]) -> dict[int, float]:
    with CometBft(b, *tuning) as peer:
        return {clients: writes(peer, clients)['rate'] for clients in TARGETS}


def rows_cometbft(b: Bench) -> None:
    """CometBFT's kvstore verifies no writer, and a write's answer has no proof."""
    trials = {tuning: trial(b, tuning) for tuning in TUNINGS[:1 if b.quick else None]}
    for clients, needed in TARGETS.items():
        best = max(trials, key=lambda tuning: trials[tuning][clients])
        for (gossip_ms, commit_ms), rates in trials.items():
            b.row(f'CometBFT, {who(clients)}: gossip {gossip_ms} ms, commit {commit_ms} ms, against its best',
                  [(rates[clients], trials[best][clients])], '')

        def baseline() -> Figures:
            with CometBft(b, *best) as peer:  # anew, since idle validators keep making blocks
                return writes(peer, clients)

        rounds = b.alternate(lambda: certified(b, clients), baseline)
        b.compare(f'certified with trust, {who(clients)}: rate against CometBFT', rounds, 'rate', needed)
        bounds.row(b, f'certified with trust, {who(clients)}', rounds, bound(b, clients))
        b.compare(f'certified with trust, {who(clients)}: server CPU against CometBFT (us)', rounds, 'srv_cpu_us_per_op', '')


def rates(servers: Committee | CometBft, case: str) -> Figures:
    return {f'{case}, {who(clients)}': writes(servers, clients)['rate'] for clients in TARGETS}


def rates_without_one(servers: Committee | CometBft) -> Figures:
    """The last member is frozen, which leaves its connections open, and then killed. Clients connect after that."""
    found: Figures = {}
    for case, signo in STOPS.items():
        servers.processes[-1].send_signal(signo)
        found |= rates(servers, case)
    return found


def rows_stopped(b: Bench) -> None:
    def ours() -> Figures:
        with Committee(b, members=VALIDATORS, KV_TRUST='1', KV_CERTIFIED='1') as committee:
            return rates(committee, 'healthy') | rates_without_one(committee)

    def baseline() -> Figures:
        with CometBft(b, *TUNINGS[0], **TIMEOUTS_MS) as peer:
            return rates_without_one(peer)

    rounds = b.alternate(ours, baseline)
    limits = {who(clients): bound(b, clients, VALIDATORS - 1) for clients in TARGETS}
    for case in STOPS:
        for clients, limit in limits.items():
            name = f'{case}, {clients}'
            b.row(f'one of four {name}: rate against all four',
                  [(mine[name], mine[f'healthy, {clients}']) for mine, _ in rounds], '>= 0.5')
            b.compare(f'one of four {name}: rate against CometBFT', rounds, name, '>= 1')
            bounds.row(b, f'one of four {name}', rounds, limit, name)


def far_writes(b: Bench, servers: Ours | CometBft) -> dict[int, Figures]:
    return {clients: servers.client('load', clients, FAR_WARM_S, max(1, 4 * b.seconds), KV_CLIENTS=str(clients))
            for clients in TARGETS}


def rows_apart(b: Bench) -> None:
    """All members and the clients' host are equally far apart. It measures once, and needs root."""
    with network(b, VALIDATORS, FAR_MS) as wan:
        ours = far_writes(b, Ours(b, wan, VALIDATORS, FAR_MS, KV_TRUST='1', KV_CERTIFIED='1'))
    b.row(f'certified with trust, {FAR_MS} ms: round trips of a lone write', [(ours[1]['p50_us'] / 1e3 / FAR_MS, 3.2)], '<= 1')
    with network(b, VALIDATORS, FAR_MS) as wan, FarCometBft(b, wan, *FAR_TUNING) as peer:
        theirs = far_writes(b, peer)
    for clients in TARGETS:  # from the latency, since few writes end in that time
        name = f'certified with trust, {FAR_MS} ms, {who(clients)}'
        rounds = [({'rate': clients * 1e6 / ours[clients]['mean_us']}, {'rate': clients * 1e6 / theirs[clients]['mean_us']})]
        b.compare(f'{name}: rate against CometBFT', rounds, 'rate', '>= 1.35')
        bounds.row(b, name, rounds, bounds.distance(clients, FAR_MS))
