"""An integrator that pledges 1 under a new name again and again, and reads each acknowledged pledge back.

  integrator.py HANDSHAKE KEY PREFIX

It keeps one connection, and prints `acknowledged NAME`, `failed NAME ...` or `wrong NAME ...` for each pledge.
"""
import itertools
import select
import sys

import coalition

PACE_S = 0.1
handshake, key, prefix = sys.argv[1:]
with coalition.Agent(key=coalition.read_key(key)) as agent:
    pledges = agent.bind_file(handshake, 'pledges')
    for number in itertools.count():
        if select.select([sys.stdin], [], [], PACE_S)[0]:
            break
        name = f'{prefix}{number}'
        try:
            pledges.call('add', {'name': name, 'amount': 1}, timeout=30)
            print('acknowledged', name, flush=True)
            total = pledges.call('total', {'name': name}, timeout=30)
        except coalition.MosaikError as e:
            print('failed', name, e, flush=True)
            continue
        if total != 1:
            print('wrong', name, total, flush=True)
