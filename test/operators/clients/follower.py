"""An integrator's program, which runs all year and prints a stream's items: follower.py HANDSHAKE ROLE."""
import contextlib
import sys

import coalition

with coalition.Agent() as agent:
    names = agent.bind_file(*sys.argv[1:]).open('names', 60)
    while True:
        with contextlib.suppress(coalition.TimedOut):
            print(names.next(60).value, flush=True)
