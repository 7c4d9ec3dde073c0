#!/usr/bin/env python3
"""A cloud that refuses every call for five minutes.

  long_throttled.py PROGRAM
"""
import time

from clouds import made, opens, rent
from market import main
from tap import PATIENCE, note, until

SECONDS, GRANTS, CALLS_A_GRANT = 300, 3, 30


def throttled(m):
    """calls are spread, later grants wait, and none is lost"""
    m.cloud.throttle_every, began, waiting = 1, time.monotonic(), []
    for n in range(1, GRANTS + 1):
        rental = rent(m, 'aws')
        waiting.append((rental, rental.start('echo in; kill 1')))
        until(lambda: time.monotonic() > began + n * SECONDS / GRANTS, 'the outage to go on', SECONDS)
    m.cloud.throttle_every = 0
    note(f'{m.cloud.calls["aws.RunInstances"]} calls')
    assert GRANTS < m.cloud.calls['aws.RunInstances'] < GRANTS * CALLS_A_GRANT
    for rental, shell in waiting:
        assert 'in' in shell.communicate(timeout=2 * PATIENCE)[0].splitlines() and len(made(m, rental)) == 1


main(opens, throttled)
