#!/usr/bin/env python3
"""A committee whose members are 400 ms apart, one of them behind NAT. Speaks TAP.

  live_distance.py COALITION WIRE

It judges what happens, not how soon: times are rows of `make bench`.
"""
import json
import sys

from program import PROGRAM
from tap import PATIENCE, Missing, play, skip_all, until
from wan import Wan
from wan_bed import PORT, Committee

RTT_MS = 400


def put(committee, value):
    ran = committee.run('desk', 'put', 'key', value, '--timeout', PATIENCE)
    assert ran.status == 0, ran
    return ran


def founding(wan, committee):
    """it is founded, and commits a far client's write"""
    committee.found()
    assert put(committee, 'first').seconds > 2 * RTT_MS / 1e3, 'the wire does not delay'


def reporting(wan, committee):
    """status needs no route to the member behind NAT, and tells the round trips"""
    hidden = committee.peer['c']
    ran = committee.run('desk', 'status', '--json', '--timeout', 3600)  # it must not wait that out
    nodes = {node['peer']: node for node in json.loads(ran.out)['nodes']}
    assert nodes[hidden]['through'] in (committee.peer['a'], committee.peer['b']) and 'links' not in nodes[hidden], ran
    for peer, node in nodes.items():
        component, = node['components']
        others = [m for m in component['members'] if m['peer'] != peer]
        assert [(m['path'], m['rtt_us'] >= 1000 * RTT_MS) for m in others] == [('direct', True)] * 2, others
        assert component['election_timeout_ms'] > 2 * RTT_MS, component


def operating(wan, committee):
    """committee needs no route to the leader behind NAT"""
    wan.path('*', '*', 20)
    committee.lead('c')
    ran = committee.run('desk', 'committee', '--wait')
    assert ran.status == 0 and f'{committee.peer["c"]}  voter    linked, leads, reached through ' in ran.out, ran
    ran = committee.run('desk', 'committee', '--check', '--key', committee.key, '--timeout', PATIENCE)
    assert ran.status == 0, ran


def single_points(wan, committee):
    """a committee is not healthy while two members are linked only through the third"""
    committee.lead('a')
    wan.cut('b', 'gateway')
    until(lambda: f'relayed by {committee.peer["a"][:16]}' in committee.run('desk', 'status').out, 'a relayed link')
    until(lambda: f'without {committee.peer["a"][:16]} too few' in committee.run('desk', 'committee').out, 'the verdict')
    wan.cut('b', 'gateway', False)


def forgetting(wan, committee):
    """the majority needs the member behind NAT, and links to it again when the NAT forgets"""
    committee.stop('b')
    wan.forget('gateway')
    put(committee, 'second')


def main():
    cases = [founding, reporting, operating, single_points, forgetting]
    try:
        with Wan(sys.argv[2], 'a b gateway desk', RTT_MS) as wan:
            wan.behind('gateway', 'c')
            committee = Committee(wan, PROGRAM, 'a b c', address={'c': f'{wan.ip["gateway"]}:{PORT}'},
                                  node='relay = { peers = 0 }\n')  # no guests, so the desk's questions are passed on
            sys.exit(1 if play(cases, wan, committee, go_on=False) else 0)
    except Missing as e:
        skip_all(cases, e)


main()
