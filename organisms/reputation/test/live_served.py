#!/usr/bin/env python3
"""The rule `served` on a real Compute module.

  live_served.py PROGRAM
"""
import json
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from live_bed import ask, run
from prometheus_bed import PANELS, prometheus
from service_bed import Running, example, organism
from tap import PATIENCE, play, until

from coalition import Agent, NotFound, Refused, TimedOut
from coalition.compute import Compute, Workload
from coalition.reputation import Reputation


def scored(up, seller, buyer):
    """a provider that logs three quarters of a grant gets a sample of 7500, and a card for its key"""
    provider, requester = (Compute(agent.bind_file(up.file, 'compute'), PATIENCE) for agent in (seller, buyer))
    reputation = Reputation(buyer.bind_file(up.file, 'served'), PATIENCE)
    ranks = reputation.bond.open('ranks', PATIENCE)
    until(lambda: ask('enrol', up.file, 'served', f'{up.dir}/compute.deployment', '--as', 'market', '--key', up.key),
          'the enrolment')

    def serve():
        """Maps are observed from their present state, so the first card and grant may be missed."""
        with suppress(Refused, TimedOut):
            provider.register(1000, 1024, core_hour_microusd=3600)
            grant = requester.submit_and_await(Workload('job', 'ab' * 32, 100, 64), 2)['grant']
            provider.log(grant['request_id'], grant['valid_from'], grant['valid_from'] + 1500, final=True, net_bytes=1)
            return ranks.next(6).value['entries'][0]['fresh_bps'] == 7500 and reputation.of(seller.peer)
    assert until(serve, 'a card')['key'] == seller.peer


def reported(up, seller, buyer):
    """a requester's report lowers the sample; the command takes one from the requester alone"""
    provider, requester = (Compute(agent.bind_file(up.file, 'compute'), PATIENCE) for agent in (seller, buyer))
    reputation = Reputation(buyer.bind_file(up.file, 'served'), PATIENCE)
    ranks = reputation.bond.open('ranks', PATIENCE)

    def dispute():
        """The report must come after the grant is observed, and before it is scored."""
        provider.register(1000, 1024, core_hour_microusd=3600)
        grant = requester.submit_and_await(Workload('job', 'ab' * 32, 100, 64), 3)['grant']
        provider.log(grant['request_id'], grant['valid_from'], grant['valid_to'], final=True, net_bytes=1000)
        with suppress(Refused, TimedOut):
            reputation.report(requester.bond, grant['request_id'], net_bytes=200)
            while ranks.next(8).value['entries'][0]['fresh_bps'] != 6000:
                pass
            return grant['request_id']
    report = 'reputation', 'report', up.file, 'served', '--key', up.key, '--grant'
    assert 'the key that signed the request' in run(*report, until(dispute, 'a lower sample'), '--served', '0s')[2]
    job = str(Path(__file__).parents[2] / 'compute/example.workload.toml')
    own = ask('compute', 'request', up.file, '--workload', job, '--for', '1h', '--key', up.key)['grant']['request_id']
    assert 'at least one measurement' in run(*report, own)[2]

    def accepted():
        status, out, err = run(*report, own, '--served', '2m', '--json')
        assert status == 0 or 'not observed yet' in err, err
        return status == 0 and json.loads(out)
    assert until(accepted, 'the report')['seconds'] == 120


def dashboard(up, seller, buyer):
    """in Prometheus, the dashboard's panels give the share of requests that were granted, and the age of the scores"""
    requester = Compute(buyer.bind_file(up.file, 'compute'), PATIENCE)

    def value(title):
        return float(until(lambda: query(PANELS[title]['expr']), title)[0]['value'][1])

    def granted(millicores):
        with suppress(NotFound, Refused, TimedOut):
            requester.submit_and_await(Workload('job', 'ab' * 32, millicores, 64), 1, wait=1)
        return value('Grants per request')

    with prometheus(Path(up.dir), [member['http'].removeprefix('http://').rstrip('/') for member in up.members.values()]) as query:
        assert 0 <= value('Age of the last scores') < 10 * PATIENCE
        Compute(seller.bind_file(up.file, 'compute'), PATIENCE).register(1000, 1024, core_hour_microusd=3600)
        until(lambda: query('rate(coalition_compute_grants_total[1m])'), 'two scrapes')
        until(lambda: granted(100) > 0, 'a grant')
        until(lambda: 0 < granted(2000) < 1, 'a request that no card fits')


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, Agent() as one, Agent() as other:
    served = organism(folder, 'served', 'reputation', 'rule = "served"\nenrol = "curated"\nwindow = "1s"\nleast = 1')
    with open(example(folder, 'compute'), 'a', encoding='utf-8') as file:
        file.write(f'[[organism]]\nrole = "served"\nstable_id = "{ask("organism", served)["stable_id"]}"\n')
    with Running(folder, file.name, '--with', served, '--http') as running:
        sys.exit(1 if play([scored, reported, dashboard], running, one, other) else 0)
