#!/usr/bin/env python3
"""The market with real processes: commands, Python, the admission clauses, kill -9, replay.

  live_compute.py PROGRAM
"""
import glob
import json
import os
import re
import select
import signal
import subprocess
import sys
import tempfile

from frame import write
from live_bed import answered, ask, checked, run
from service_bed import Running
from tap import PATIENCE, play, until

import coalition
from coalition.compute import Compute, Workload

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


def attests(up, _, buyer):
    """a card's TDX wins only after the module has verified a quote"""
    def request(wait):
        return answered('compute', 'request', up.file, '--workload', job, '--for', '1s', '--wait', wait, '--trust-provider')

    folder = os.path.dirname(up.dir)
    emulator = os.path.join(folder, 'emulator')
    mrtd = ask('emulator', emulator)['mr_td']
    with open(FILE) as example:
        job = write(folder, 'tdx.toml', f'{example.read()}tdx = true\nmrtd = "{mrtd}"\n')
    assert 'add --trust-provider' in answered('compute', 'request', up.file, '--workload', job, '--for', '1s')[2]
    seller = up.file, '--key', up.key
    status, _, err = answered('compute', 'register', *seller, '--cpu', '1000', '--ram', '512', '--tdx', '--attest', f'{emulator}/attest.toml')
    assert status == 0 and 'compute collateral' in err, err
    assert 'deadline' in request('1s')[2]
    until(lambda: 'TDX (not verified)' in checked('compute', 'list', up.file, 'providers'), 'the claim')
    checked('compute', 'trust', *seller, '--root', f'{emulator}/root.pem')
    checked('compute', 'collateral', up.file, '--docs', *glob.glob(f'{emulator}/collateral/*'))
    until(lambda: answered('compute', 'attest', *seller, '--attest', f'{emulator}/attest.toml')[0] == 0, 'the quote to count')
    guest = Workload('job', 'ab' * 32, 10, 8, mrtd=mrtd, rtmr1='11' * 48, rtmr2='22' * 48)
    assert 'deadline' in failure((coalition.NotFound, coalition.Refused), lambda: buyer.submit_and_await(guest, 1, wait=1))
    assert request(f'{PATIENCE}s')[0] == 0
    until(lambda: "TDX (not under Intel's root)" in checked('compute', 'list', up.file, 'providers'), 'the proof')
    checked('compute', 'deregister', *seller)


def survives(up, seller, buyer):
    """held capacity outlasts kill -9 of all members; a final log frees it for the top-up loop"""
    seller.register(1000, 1024, core_hour_microusd=3600, regions=['north'])
    with buyer.top_up(JOB, 3600, wait=PATIENCE) as renter:
        grant = renter.next(PATIENCE)['grant']
        up.kill([m for m in up.members if 'compute' in m] or list(up.members))
        assert [(j['id'], j['phase']) for j in seller.jobs()] == [(grant['request_id'], 'granted')]
        assert 'deadline' in failure((coalition.NotFound, coalition.Refused), lambda: buyer.submit_and_await(JOB, 5, wait=2))
        window = grant['request_id'], grant['valid_from'], grant['valid_from'] + 1
        assert 'provider' in failure(coalition.Refused, lambda: buyer.log(*window))
        seller.log(*window, final=True, net_bytes=7)
        assert renter.next(PATIENCE)['grant']['request_id'] != grant['request_id']
    assert buyer.jobs(grant['request_id'])[0]['used']['net_bytes'] == 7
    seller.deregister()


def withdraws(up, seller, buyer):
    """Ctrl-C, closing a renter and the operator each take a request back; needs pass over a card"""
    def waiting(seconds):
        with buyer.bond.open('requests', PATIENCE) as requests:
            return [id for id, r in requests.items() if r['duration_sec'] == seconds]

    def phase(request):
        return buyer.jobs(request)[0]['phase']

    with subprocess.Popen([sys.argv[1], 'compute', 'request', up.file, '--workload', FILE, '--for', '71s',
                           '--wait', '1h'], stderr=subprocess.PIPE, text=True) as asking:
        try:
            request, = until(lambda: waiting(71), 'the request')
            until(lambda: request in checked('compute', 'list', up.file, 'requests'), 'whichever member answers to list it')
            assert select.select([asking.stderr], [], [], PATIENCE)[0] and request in asking.stderr.readline()
        finally:
            asking.send_signal(signal.SIGINT)
        assert 'withdrawn' in asking.communicate()[1] and asking.returncode == 130
    assert phase(request) == 'expired'

    seller.register(8000, 8192, regions=['north'], schemes=['own.v1 here'], max_seconds=75)
    with buyer.top_up(JOB, 72, wait=3600, schemes=['direct.v1']), buyer.top_up(JOB, 76, wait=3600):
        closed, = until(lambda: waiting(72), 'the request')
        long, = until(lambda: waiting(76), 'the request')
        assert 'signer' in failure(coalition.Refused, lambda: seller.withdraw(long))
        assert ask('compute', 'withdraw', up.file, long, '--key', up.key)['withdrawn'] == 1
        report = json.loads(run('compute', 'withdraw', up.file, 'ab' * 32, '--key', up.key, '--json')[1])
        assert report['unknown'] == 1 and 'error' in report, report
        grant = buyer.submit_and_await(JOB, 73, wait=PATIENCE, schemes=['own.v1'])['grant']
        assert not buyer.withdraw(grant['request_id'])
    assert phase(closed) == phase(long) == 'expired'
    assert 'deadline' in failure(coalition.NotFound, lambda: buyer.submit_and_await(JOB, 5, wait=1, avoid=[grant['provider']]))
    checked('compute', 'deregister', up.file, '--provider', grant['provider'][:16], '--key', up.key)


def admits(up, seller, buyer):
    """a gated component hears the two parties of a grant, and no stranger"""
    def refusal(agent):
        with agent.bind_file(up.file, 'almanac') as almanac:
            return failure(coalition.Refused, lambda: almanac.execute(b'\xff', PATIENCE))

    for party in (seller, buyer):
        until(lambda: 'command:' in refusal(party.agent), 'the machine itself to answer')
    with coalition.Agent() as stranger:
        until(lambda: 'no valid grant' in refusal(stranger), 'the clause to refuse')


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        file = write(folder, 'market.toml', checked('services', 'compute', '--example') + GATED)
        with Running(folder, file) as up, coalition.Agent() as seller, coalition.Agent() as buyer:
            up.wait_for_clocks()
            failed = play([commands, attests, survives, withdraws, admits], up, bind(seller, up), bind(buyer, up))
        replayed = run('replay', up.dir, '--snapshots')
        assert replayed[0] == 0, replayed
    return 1 if failed else 0


sys.exit(main())
