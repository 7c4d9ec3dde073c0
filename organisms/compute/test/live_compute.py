#!/usr/bin/env python3
"""The market with real processes: commands, Python, the admission clauses, kill -9, replay.

  live_compute.py PROGRAM
"""
import os
import re
import sys
import tempfile

from frame import write
from live_bed import answered, ask, checked, run
from service_bed import Running
from tap import PATIENCE, play, until

import mosaik
from mosaik.compute import Compute, Workload

FILE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'example.workload.toml')
JOB = Workload('job', 'ab' * 32, 1000, 1024, region='north')
GATED = '[almanac]\ninstance = "default"\nacl = [{ require = "own-requesters" }, { require = "own-compute" }]\n'


def failure(kind, call):
    try:
        call()
    except kind as e:
        return str(e)
    raise AssertionError(f'no {kind}')


def bind(agent, up):
    return Compute(agent.bind_file(up.file, 'compute'), PATIENCE)


def commands(up, *_):
    """a card, a request at its price, and the card withdrawn"""
    card = until(lambda: ask('compute', 'register', up.file, '--key', up.key, '--cpu', '500', '--ram', '256',
                             '--core-hour', '0.02', '--gib-hour', '0.004'), 'the card')
    rental = ask('compute', 'request', up.file, '--workload', FILE, '--for', '1h')
    assert rental['cost_microusd'] == 11000 and card['provider_id'].startswith(rental['grant']['provider']), rental
    assert ask('compute', 'show', up.file, rental['grant']['request_id'])['provider_key'] == card['operator']
    listed = rental['grant']['request_id'] + r'.* from \d{4}-\S+Z to '
    until(lambda: re.search(listed, checked('compute', 'list', up.file, 'grants')), 'the list')
    shown = checked('compute', 'show', up.file, rental['grant']['request_id'])
    assert shown.startswith('Granted: 500 millicores') and 'no usage is logged yet' in shown, shown
    assert 'core-hour $0.020000' in checked('compute', 'list', up.file, 'providers')
    checked('compute', 'deregister', up.file, '--key', up.key)
    status, _, err = answered('compute', 'request', up.file, '--workload', FILE, '--for', '1h', '--wait', '1s')
    assert status == 1 and 'deadline' in err, (status, err)


def survives(up, seller, buyer):
    """held capacity outlasts kill -9 of all members; a final log frees it for the top-up loop"""
    seller.register(1000, 1024, core_hour_microusd=3600, regions=['north'])
    with buyer.top_up(JOB, 3600, wait=PATIENCE) as renter:
        grant = renter.next(PATIENCE)['grant']
        up.kill([m for m in up.members if 'compute' in m] or list(up.members))
        assert [(j['id'], j['phase']) for j in seller.jobs()] == [(grant['request_id'], 'granted')]
        assert 'deadline' in failure((mosaik.NotFound, mosaik.Refused), lambda: buyer.submit_and_await(JOB, 5, wait=2))
        window = grant['request_id'], grant['valid_from'], grant['valid_from'] + 1
        assert 'provider' in failure(mosaik.Refused, lambda: buyer.log(*window))
        seller.log(*window, final=True, net_bytes=7)
        assert renter.next(PATIENCE)['grant']['request_id'] != grant['request_id']
    assert buyer.jobs(grant['request_id'])[0]['used']['net_bytes'] == 7
    seller.deregister()


def admits(up, seller, buyer):
    """a gated component hears the two parties of a grant, and no stranger"""
    def refusal(agent):
        with agent.bind_file(up.file, 'almanac') as almanac:
            return failure(mosaik.Refused, lambda: almanac.execute(b'\xff', PATIENCE))

    for party in (seller, buyer):
        until(lambda: 'command:' in refusal(party.agent), 'the machine itself to answer')
    with mosaik.Agent() as stranger:
        until(lambda: 'no valid grant' in refusal(stranger), 'the clause to refuse')


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        file = write(folder, 'market.toml', checked('services', 'compute', '--example') + GATED)
        with Running(folder, file) as up, mosaik.Agent() as seller, mosaik.Agent() as buyer:
            up.wait_for_clocks()
            failed = play([commands, survives, admits], up, bind(seller, up), bind(buyer, up))
        replayed = run('replay', up.dir, '--snapshots')
        assert replayed[0] == 0, replayed
    return 1 if failed else 0


sys.exit(main())
