"""One client's certified writes in the tenth second after the leader of four became faulty, against those before."""
import signal
from threading import Timer

from harness import Bench
from servers import WARM_S, Committee

FAULTS = {'syncs take 100 ms': signal.SIGRTMIN, 'drops its writes': signal.SIGRTMIN + 1}  # see kv_faults.c
TRUSTS: dict[str, dict[str, str]] = {'default': {}, 'majority': {'KV_TRUST': '1'}}
WITHIN_S = 10
WINDOW_S = 1


class FaultyCommittee(Committee):
    program = 'kv_faulty'


def latencies(b: Bench, fault: int, env: dict[str, str]) -> tuple[float, float]:
    """The median latency in ms, after the fault and before it."""
    with FaultyCommittee(b, 1, 4, KV_CERTIFIED='1', **env) as committee:
        usual = committee.client('load', 1, WARM_S, WINDOW_S)
        leader = committee.leader()
        Timer(WARM_S, committee.processes[leader].send_signal, [fault]).start()
        after = committee.client('load', 1, WARM_S + WITHIN_S - WINDOW_S, WINDOW_S)
        if not b.quick and (after['done'] == 0 or committee.leader() == leader):
            raise RuntimeError(f'the faulty leader was not replaced within {WITHIN_S} s')
    return after['p50_us'] / 1000, usual['p50_us'] / 1000


def rows_leaders(b: Bench) -> None:
    cases = [(trust, fault) for trust in TRUSTS for fault in FAULTS]
    for trust, fault in cases[-1:] if b.quick else cases:
        b.row(f'faulty leader, {trust} trust, {fault}: p50 ms after {WITHIN_S} s',
              [latencies(b, FAULTS[fault], TRUSTS[trust]) for _ in range(b.rounds)], '< 2')
