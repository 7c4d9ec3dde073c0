"""The season with a dishonest host, whose lies ../sim/generated draws from seeds."""
import re
import sys
from pathlib import Path

import access
from host import Host
from operators import Operators
from tap import note, until

PLANS, SEASON = 9, 90  # days


def honest_host_fails(ops: Operators) -> None:
    """The liar can now stop the committees, but they must lose nothing, and continue when that host returns."""
    host = ops.anyone()
    host.lose_power()
    ops.users.try_writes()
    host.wake()
    host.start_node()


def customers_pry(ops: Operators) -> None:
    ops.users.bank.pry()


def lies_told(liar: Host, seed: int) -> list[str]:
    return re.findall(rf'misbehaves: {seed} (\S+)', liar.log())


def follow_plan(ops: Operators, liar: Host, seed: int) -> None:
    liar.write('lies', str(seed).encode())
    until(lambda: f'misbehaves: plan {seed}:' in liar.log(), 'the plan to begin')
    for _ in range(2):
        ops.pass_days(SEASON // PLANS // 2)
    note(f'{liar.name} follows plan {seed}: {" ".join(lies_told(liar, seed))}')


def host_lies(ops: Operators) -> None:
    """An intruder replaces its library. After a season its owner sets up another host, while the old one keeps lying."""
    events = honest_host_fails, access.crowd_changes, access.writer_joins, customers_pry
    seeds = ops.random.sample(range(1, 10**6), PLANS)
    during = dict(zip(ops.random.sample(seeds, len(events)), events))
    with ops.without(ops.a_founder()) as liar:
        liar.coalition('host', 'stop', 'node')
        liar.receive(Path(sys.argv[4]), 'dishonest.so')
        liar.must('env', f'MISBEHAVIOUR={liar.home}/lies', f'MOSAIK_LIBRARY={liar.home}/dishonest.so', 'coalition', 'host', 'start', 'node')
        ops.wait_for_hosts()
        for seed in seeds:
            follow_plan(ops, liar, seed)
            if seed in during:
                note(f'meanwhile: {during[seed].__name__}')
                during[seed](ops)
        told = {lie for seed in seeds for lie in lies_told(liar, seed)}
        assert len(told) >= 2 * PLANS, told
        ops.replace(liar)
    ops.publish()
    ops.pass_days(3)
    liar.lose_power()
